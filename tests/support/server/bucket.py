"""A watched worker of a team with a bucket. The test writes the marker and the members' reports, and copies files."""

from __future__ import annotations

from contextlib import contextmanager
from dataclasses import replace
from hashlib import sha256

import msgspec
import pytest

from raftchat.chat.commands import Command
from raftchat.chat.files.bucket import Claim, NoteMarked, NoteObjects
from raftchat.chat.files.marker import ABSENT, Marker
from raftchat.datadir.file_store import FileStore
from raftchat.ipc.file_requests import Holding
from raftchat.server.core.services.link.raft_link import RaftLink
from raftchat.server.jobs.bucket.job import BucketWork
from tests.support.rest import bearer
from tests.support.server.health import DAY_MS, Watched
from tests.support.server.people import FAST
from tests.support.server.worker import running

URL, TEAM = "https://s3.example.org/chat/team", "team1"


class WithBucket(Watched):
    def __init__(self, worker):
        super().__init__(worker)
        self.marker: Marker | None = ABSENT
        """None: the store is down."""
        self.inquiry = None
        self.epoch = worker.server._replica.epoch
        usual = worker.raft.status
        worker.raft.status = lambda: usual() | {"Epoch": self.epoch}

    def _member(self, node):
        member = super()._member(node)
        if self.reports[node] is None:
            return member
        own = {"URL": URL, "KeepMs": 8 * DAY_MS, "CacheMaxBytes": 1 << 30}
        own |= msgspec.to_builtins(self.marker) if self.marker else {"Fault": "unreachable", "Error": "no answer"}
        given = member.pop("Bucket", {})
        return {"Files": {"Missing": 0}} | member | ({} if given is None else {"Bucket": own | given})

    async def answer(self, request):
        if request["Want"] == "keep":
            for digest, temporary in request["New"].items():
                FileStore(self.worker.directory).place(temporary, digest)
            return Holding.STORED, b""
        if request["Act"] in ("inquiry", "inquire"):
            self.inquiry = request.get("Inquiry", self.inquiry)
            return Holding.STORED, msgspec.json.encode(self.inquiry if request["Act"] == "inquiry" else None)
        assert (request["Want"], request["Act"]) == ("bucket", "marker")
        return (Holding.STORED, msgspec.json.encode(self.marker)) if self.marker else (Holding.FAILED, b"no answer")

    @property
    def use(self):
        return self.worker.server._replica.state.bucket.use

    def move_in(self, *, is_copy=False):
        """`is_copy`: the claim is that of a cluster with another epoch, which still runs."""
        self.commit(Claim(URL, TEAM, self.epoch + is_copy, "claim1", "", 0, 8 * DAY_MS).command())
        self.mark()

    def mark(self):
        """Do what the leader does after a claim."""
        self.marker = Marker(TEAM, self.use.claim, 1, self.worker.server._services.time_ms())
        self.commit(NoteMarked(self.marker.claim).command())

    def share(self, data: bytes) -> Command:
        """Post a file. Returns the command that records its copy."""
        self.worker.client.post("/files", content=data, headers=bearer(self.ada)).raise_for_status()
        self.ask("POST", "/rooms/hall", self.ada, {"Files": [digest := sha256(data).hexdigest()]}).raise_for_status()
        return NoteObjects([(digest, self.use.starts_ms[-1][0], len(data), 0)]).command()

    def bucket(self):
        return self.ask("GET", "/team/bucket", self.ada).raise_for_status().json()

    def change(self, act, **body):
        """Returns the error's code, or the status."""
        answer = self.ask("POST", f"/team/bucket/{act}", self.ada, body or None)
        return answer.json()["code"] if answer.is_error else answer.status_code


@contextmanager
def team_with_bucket(directory, url=URL):
    async def idle(_):
        pass

    with pytest.MonkeyPatch.context() as monkeypatch:
        monkeypatch.setattr(BucketWork, "run", idle)
        with running(directory, config=replace(FAST, files_bucket=url)) as worker:
            team = WithBucket(worker)
            monkeypatch.setattr(RaftLink, "files", team.answer)
            yield team


@pytest.fixture
def team(tmp_path):
    with team_with_bucket(tmp_path) as team:
        yield team

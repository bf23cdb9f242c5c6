"""A team that uploads files to a worker in process."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from hashlib import sha256
from pathlib import Path
from typing import Any

import httpx2
import pytest

from raftchat.datadir.file_store import FileStore
from raftchat.ipc.file_requests import PIECE_MAX_BYTES, Holding
from raftchat.server.core.services.link.raft_link import RaftLink
from tests.support.rest import bearer
from tests.support.server.people import FAST
from tests.support.server.team import Team
from tests.support.server.worker import Worker, running

UPLOAD_MAX_BYTES = 4 * PIECE_MAX_BYTES


class Archive(Team):
    """Also answers the worker's requests about files, in place of the Raft process."""

    def __init__(self, worker: Worker) -> None:
        super().__init__(worker)
        self.store = FileStore(worker.directory)
        self.not_kept: dict[str, Holding] = {}
        """What is answered for the files that no majority promises to keep."""
        self.at_peer: dict[str, bytes] = {}
        self.checked: list[str] = []
        """The files that the worker reported as damaged."""

    async def answer(self, request: dict[str, Any]) -> tuple[Holding, bytes]:
        if request["Want"] == "check":
            self.checked.append(request["Hash"])
        if request["Want"] == "piece":
            if request["Hash"] not in self.at_peer:
                return Holding.FAILED, b""
            return Holding.STORED, self.at_peer[request["Hash"]][request["Offset"] :][: request["Size"]]
        if request["Want"] == "keep":
            for digest, temporary in request["New"].items():
                self.store.place(temporary, digest)
            return max(self.not_kept.get(digest, Holding.STORED) for digest in request["Hashes"]), b""
        return Holding.STORED, b""

    def upload(self, data: bytes, token: str = "") -> httpx2.Response:
        return self.worker.client.post("/files", content=data, headers=bearer(token or self.yan))

    def uploaded(self, data: bytes) -> str:
        assert self.upload(data).status_code == 201
        return sha256(data).hexdigest()

    def name(self, *files: Any) -> httpx2.Response:
        return self.ask("POST", "/rooms/hall", self.yan, {"Files": files})


@contextmanager
def running_archive(directory: Path, **settings) -> Iterator[Archive]:
    config = replace(FAST, upload_max_bytes=UPLOAD_MAX_BYTES, unposted_max_bytes=2 * UPLOAD_MAX_BYTES, **settings)
    with running(directory, config=config) as worker, pytest.MonkeyPatch.context() as monkeypatch:
        archive = Archive(worker)
        monkeypatch.setattr(RaftLink, "files", archive.answer)
        yield archive


@pytest.fixture
def archive(tmp_path: Path) -> Iterator[Archive]:
    with running_archive(tmp_path) as archive:
        yield archive

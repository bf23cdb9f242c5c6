"""Files on one worker, where the test decides what the other members store and send."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from hashlib import sha256
from pathlib import Path
from random import Random
from typing import Any

import httpx2
import pytest

from raftchat.chat.feature_level import raise_level
from raftchat.datadir.file_store import FileStore
from raftchat.ipc.file_requests import PIECE_MAX_BYTES, Holding
from raftchat.server.services.link.raft_link import RaftLink
from tests.server.test_login import FAST, bearer
from tests.server.test_own_rooms import Team
from tests.server.test_posts import problem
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
def running_archive(directory: Path) -> Iterator[Archive]:
    config = replace(FAST, upload_max_bytes=UPLOAD_MAX_BYTES, unposted_max_bytes=2 * UPLOAD_MAX_BYTES)
    with running(directory, config=config) as worker, pytest.MonkeyPatch.context() as monkeypatch:
        archive = Archive(worker)
        monkeypatch.setattr(RaftLink, "files", archive.answer)
        archive.commit(raise_level(2))
        yield archive


@pytest.fixture
def archive(tmp_path: Path) -> Iterator[Archive]:
    with running_archive(tmp_path) as archive:
        yield archive


@pytest.mark.parametrize("lacking", ["Hash", "Preview"])
def test_an_earlier_upload_is_posted_only_while_a_majority_keeps_it(archive: Archive, lacking: str) -> None:
    """A day may lie between upload and post, in which members lose their disks or are replaced."""
    file = {"Hash": archive.uploaded(b"photo"), "Preview": archive.uploaded(b"small")}
    archive.not_kept[file[lacking]] = Holding.FAILED
    problem(archive.name(file), 503, "file_not_stored", retryable=True)
    archive.not_kept[file[lacking]] = Holding.NOWHERE
    problem(archive.name(file), 422, "file_unknown", retryable=False)
    assert archive.texts(room="hall") == []
    archive.not_kept.clear()
    assert archive.name(file).status_code == 201


@pytest.mark.parametrize("pieces", [1, 3])
def test_a_damaged_copy_of_a_peer_is_not_served(archive: Archive, pieces: int) -> None:
    data = Random(1).randbytes(pieces * PIECE_MAX_BYTES)
    digest = archive.uploaded(data)
    assert archive.name(digest).status_code == 201
    archive.store.remove(digest)
    path = f"/files/{digest}/a"
    archive.at_peer[digest] = data
    assert archive.ask("GET", path).content == data
    archive.at_peer[digest] = bytes([data[0] ^ 1]) + data[1:]
    problem(archive.ask("GET", path), 503, "file_unavailable", retryable=True)


def test_unposted_files_of_an_account_have_a_total_size(archive: Archive) -> None:
    first, _ = (archive.uploaded(bytes([number]) * UPLOAD_MAX_BYTES) for number in range(2))
    assert archive.upload(b"x").status_code == 409
    # Without a Content-Length, the size is known only at the end.
    chunked = archive.worker.client.post("/files", content=iter([b"x"]), headers=bearer(archive.yan))
    assert (chunked.status_code, chunked.json()["code"]) == (409, "too_many_uploads")
    assert not archive.store.has(sha256(b"x").hexdigest())
    assert archive.upload(b"x", archive.bob).status_code == 201
    assert archive.name(first).status_code == 201
    assert archive.upload(b"x").status_code == 201

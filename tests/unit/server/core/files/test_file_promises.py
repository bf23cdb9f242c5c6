"""Files on one worker, where the test decides what the other members store and send."""

from __future__ import annotations

from hashlib import sha256
from random import Random

import pytest

from raftchat.ipc.file_requests import PIECE_MAX_BYTES, Holding
from tests.support.rest import bearer, problem
from tests.support.server.files import UPLOAD_MAX_BYTES, Archive, archive

__all__ = ["archive"]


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

"""No request gets a wrong byte of a file, wherever and whenever it was damaged; and a seek reads little."""

from __future__ import annotations

import os
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from hashlib import sha256
from pathlib import Path
from random import Random

import httpx2
import pytest

from raftchat.chat.files.commands import LOGO, set_picture
from raftchat.chat.files.objects import BucketObject, Objects
from raftchat.ipc.file_requests import PIECE_MAX_BYTES
from raftchat.server.core.files import reading
from raftchat.server.core.files.checksums import Checksums, KnownFiles
from raftchat.server.core.services.link.raft_link import RaftLink
from tests.support.rest import bearer, problem
from tests.support.server.files import Archive, archive

__all__ = ["archive"]

FILM = Random(2).randbytes(3 * PIECE_MAX_BYTES + 1000)
SPOT = PIECE_MAX_BYTES + 50
REQUESTS: list[tuple[dict[str, str], slice]] = [
    ({}, slice(None)),
    ({"Range": f"bytes={SPOT}-{SPOT}"}, slice(SPOT, SPOT + 1)),
    ({"Range": f"bytes=7-{SPOT + 9}"}, slice(7, SPOT + 10)),
    ({"Range": f"bytes={SPOT - 1}-"}, slice(SPOT - 1, None)),
    ({"Range": f"bytes=-{len(FILM) - SPOT}"}, slice(SPOT, None)),
    ({"Range": f"bytes=0-1,{SPOT}-{SPOT + 1}"}, slice(None)),
    ({"Range": f"bytes={SPOT}-", "If-Range": f'"{sha256(FILM).hexdigest()}"'}, slice(SPOT, None)),
    ({"Range": "bytes=0-0", "If-Range": '"another"'}, slice(None)),
]


def flipped(data: bytes, spot: int = SPOT) -> bytes:
    return data[:spot] + bytes([data[spot] ^ 1]) + data[spot + 1 :]


def posted(archive: Archive, data: bytes) -> Path:
    digest = archive.uploaded(data)
    assert archive.name(digest).status_code == 201
    return Path(archive.store.path(digest))


def overwrite(copy: Path, data: bytes) -> None:
    before = copy.stat()
    copy.write_bytes(data)
    os.utime(copy, ns=(before.st_atime_ns, before.st_mtime_ns))
    while copy.stat().st_ctime_ns == before.st_ctime_ns:  # The kernel's clock has steps of milliseconds.
        os.utime(copy, ns=(before.st_atime_ns, before.st_mtime_ns))


def received(archive: Archive, copy: Path, headers: dict[str, str]) -> bytes:
    """The bytes of the file that arrive, also in an answer that breaks off."""
    data = b""
    with suppress(httpx2.TransportError), archive.worker.client.stream("GET", url(copy), headers=headers) as response:
        assert response.status_code in (200, 206, 503)
        for piece in response.iter_raw() if response.is_success else ():
            data += piece
    return data


def url(copy: Path) -> str:
    return f"/files/{copy.name}/a"


@pytest.fixture
def silent_disk(monkeypatch: pytest.MonkeyPatch) -> None:
    """Bytes change as on a failing disk: not even the change time shows it."""
    monkeypatch.setattr(reading, "_stamp", lambda stat: (stat.st_ino, 0))


@pytest.fixture
def reads(monkeypatch: pytest.MonkeyPatch) -> list[int]:
    sizes, pread = [], os.pread

    def counted(descriptor: int, size_bytes: int, offset: int) -> bytes:
        sizes.append(size_bytes)
        return pread(descriptor, size_bytes, offset)

    monkeypatch.setattr(os, "pread", counted)
    return sizes


@pytest.mark.slow
@pytest.mark.parametrize("was_served", [False, True])
@pytest.mark.parametrize(
    "damage", [flipped, lambda data: data[:-1], lambda data: data + b"x"], ids=["flipped", "shorter", "longer"]
)
def test_a_damaged_copy_is_refused_until_a_peer_has_the_file(
    archive: Archive, damage: Callable[[bytes], bytes], was_served: bool
) -> None:
    copy = posted(archive, FILM)
    if was_served:
        assert received(archive, copy, {}) == FILM
    overwrite(copy, damage(FILM))
    for headers, _ in REQUESTS:
        problem(archive.worker.client.get(url(copy), headers=headers), 503, "file_unavailable", retryable=True)
    assert archive.checked == [copy.name]
    archive.at_peer[copy.name] = FILM
    for headers, part in REQUESTS:
        assert received(archive, copy, headers) == FILM[part]


@pytest.mark.usefixtures("silent_disk")
@pytest.mark.parametrize(("headers", "part"), REQUESTS)
def test_silent_damage_after_a_good_download_is_not_served(
    archive: Archive, headers: dict[str, str], part: slice
) -> None:
    copy = posted(archive, FILM)
    assert received(archive, copy, {}) == FILM
    overwrite(copy, flipped(FILM))
    assert FILM[part].startswith(received(archive, copy, headers))
    assert archive.checked == [copy.name]
    archive.at_peer[copy.name] = FILM
    assert received(archive, copy, headers) == FILM[part]


@pytest.mark.slow
@pytest.mark.parametrize("was_served", [False, True])
def test_no_range_comes_from_a_damaged_copy_of_a_peer(archive: Archive, was_served: bool) -> None:
    copy = posted(archive, FILM)
    if was_served:
        assert received(archive, copy, {}) == FILM
    copy.unlink()
    archive.at_peer[copy.name] = flipped(FILM)
    for headers, part in REQUESTS:
        assert FILM[part].startswith(received(archive, copy, headers))
    archive.at_peer[copy.name] = FILM
    assert received(archive, copy, {}) == FILM


@pytest.mark.parametrize("data", [FILM[:100], FILM[: PIECE_MAX_BYTES + 100]], ids=["one piece", "two pieces"])
def test_read_is_repeated_if_its_damaged_object_is_recorded_as_lost_meanwhile(archive, monkeypatch, data):
    copy = posted(archive, data)
    copy.unlink()
    archive.at_peer[copy.name] = flipped(data, 0)
    objects = {copy.name: BucketObject(copy.name, 0, len(data))}
    monkeypatch.setattr(Objects, "get", lambda _, digest: objects.get(digest))

    async def answer_once_wrongly(link, request):
        answer = await archive.answer(request)
        archive.at_peer[copy.name] = data
        objects.clear()
        return answer

    monkeypatch.setattr(RaftLink, "files", answer_once_wrongly)
    assert archive.worker.client.get(url(copy)).content == data


def test_damaged_previews_avatars_and_logos_are_not_served(archive: Archive) -> None:
    client, pictures = archive.worker.client, [b"\x89PNG\r\n\x1a\n%d" % number for number in range(3)]
    assert archive.name({"Hash": archive.uploaded(b"photo"), "Preview": archive.uploaded(pictures[0])}).is_success
    assert client.put("/me/avatar", content=pictures[1], headers=bearer(archive.yan)).is_success
    archive.commit(set_picture(LOGO, archive.uploaded(pictures[2]), len(pictures[2])))
    copies = [Path(archive.store.path(sha256(picture).hexdigest())) for picture in pictures]
    for path, copy, picture in zip([url(copies[0]), url(copies[1]), "/team/logo"], copies, pictures, strict=True):
        assert client.get(path).content == picture
        overwrite(copy, flipped(picture, 8))
        for headers in ({}, {"Range": "bytes=8-8"}, {"Range": "bytes=0-3"}):
            problem(client.get(path, headers=headers), 503, "file_unavailable", retryable=True)
        copy.write_bytes(picture)
        assert client.get(path, headers={"Range": "bytes=8-"}).content == picture[8:]


@pytest.mark.slow
def test_requests_share_one_pass_and_each_seek_reads_one_piece(archive: Archive, reads: list[int]) -> None:
    copy, starts = posted(archive, FILM), range(0, 3 * PIECE_MAX_BYTES, 100_000)
    reads.clear()
    with ThreadPoolExecutor(len(starts)) as threads:
        parts = threads.map(lambda start: received(archive, copy, {"Range": f"bytes={start}-{start + 9}"}), starts)
        assert list(parts) == [FILM[start : start + 10] for start in starts]
    assert sum(reads) == len(FILM) + len(starts) * PIECE_MAX_BYTES


def test_a_damaged_copy_is_not_hashed_again_for_each_seek(archive: Archive, reads: list[int]) -> None:
    overwrite(copy := posted(archive, FILM), flipped(FILM))
    reads.clear()
    for headers, _ in REQUESTS:
        assert received(archive, copy, headers) == b""
    assert sum(reads) == len(FILM)


def test_a_copy_that_was_misread_once_gets_another_chance() -> None:
    now_s = 0.0
    known = KnownFiles(lambda: now_s)
    known.note_damaged("a", (1, 1))
    assert known.damaged_copy("a") == (1, 1)
    now_s = 60.0
    assert (known.damaged_copy("a"), known.intact_copy("a")) == (None, None)


def test_the_checksums_that_were_not_used_for_longest_make_room() -> None:
    known, large = KnownFiles(size_max_bytes=350_000), Checksums(bytes(100_000), is_utf8=False)
    for digest in "abcd":
        known.note_intact(digest, None, large)
        known.checksums("a")
    assert [digest for digest in "abcd" if known.checksums(digest)] == ["a", "c", "d"]

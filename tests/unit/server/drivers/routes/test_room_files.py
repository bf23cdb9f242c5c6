"""A room's list of files, the dimensions of posted pictures, and which files open in a tab."""

from __future__ import annotations

import asyncio
import struct
from collections.abc import Iterator
from hashlib import sha256
from itertools import islice

import pytest

from raftchat.chat.files import references
from raftchat.chat.files.dimensions import HEADER_BYTES, dimensions
from raftchat.client import Client
from raftchat.table.table import Table
from tests.support.rest import bearer
from tests.support.server.files import Archive, running_archive
from tests.support.server.team import NAME

PNG = b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR" + struct.pack(">II", 640, 480)
WEBP = b"RIFF\0\0\0\0WEBP"


def jpeg(orientation: int, order: str = ">") -> bytes:
    exif = b"Exif\0\0" + (b"MM" if order == ">" else b"II")
    exif += struct.pack(f"{order}HIH HHIH2x", 42, 8, 1, 0x0112, 3, 1, orientation)
    segments = ((0xE1, exif), (0xE2, bytes(60_000)), (0xC2, struct.pack(">BHH", 8, 480, 640)))
    return b"\xff\xd8" + b"".join(struct.pack(">BBH", 0xFF, marker, len(data) + 2) + data for marker, data in segments)


@pytest.fixture(scope="module")
def archive(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Archive]:
    with running_archive(tmp_path_factory.mktemp("files")) as archive:
        yield archive


def share(archive: Archive, room: str, *files: tuple[str, bytes]) -> int:
    parts = [("file", file) for file in files]
    response = archive.worker.client.post(f"/rooms/{room}", files=parts, headers=bearer(archive.zoe))
    assert response.status_code == 201, response.text
    return int(response.json()["ID"])


def test_files_are_listed_newest_first_in_pages_without_deleted_messages(archive: Archive) -> None:
    ids = [share(archive, "büro 1", (f"{n}.txt", b"%d" % n), ("same.txt", b"same")) for n in range(4)]
    archive.post(archive.zoe, "no file", "büro 1")
    share(archive, "elsewhere", ("other.txt", b"other"))
    archive.ask("DELETE", f"/rooms/büro 1/messages/{ids.pop(2)}", archive.zoe)

    first = archive.ask("GET", "/rooms/büro 1/files?limit=2")
    rest = archive.ask("GET", first.links["next"]["url"])
    assert [[each["ID"] for each in page.json()] for page in (first, rest)] == [[ids[2], ids[1]], [ids[0]]]
    assert "link" not in rest.headers
    assert rest.json() == [archive.ask("GET", f"/rooms/büro 1/messages/{ids[0]}").json()]

    async def names() -> list[str]:
        async with Client(str(archive.worker.client.base_url)) as chat:
            return [message.files[0].name async for message in chat.room_files("büro 1", before=ids[2])]

    assert asyncio.run(names()) == ["1.txt", "0.txt"]


def test_the_files_of_a_private_room_are_listed_only_for_its_members(archive: Archive) -> None:
    shared = share(archive, NAME, ("plan.txt", b"plan"))
    assert [each["ID"] for each in archive.ask("GET", f"/rooms/{NAME}/files", archive.zoe).json()] == [shared]
    for room, token in ((NAME, archive.bob), (NAME, ""), ("nowhere", archive.bob)):
        assert archive.ask("GET", f"/rooms/{room}/files", token).json() == []


def test_a_page_of_files_reads_only_its_own_rows(monkeypatch: pytest.MonkeyPatch) -> None:
    all_files, read, first = references.References(Table()), [], references._first
    for message_id in range(1, 2001):
        all_files.add(b"room", message_id, sha256(b"%d" % message_id).hexdigest(), 1)
    monkeypatch.setattr(references, "_first", lambda row: read.append(row) or first(row))
    assert list(islice(all_files.messages_below(b"room", 1000), 3)) == [999, 998, 997]
    assert 3 <= len(read) < 20


@pytest.mark.parametrize(
    "head",
    [
        PNG,
        b"GIF89a" + struct.pack("<HH", 640, 480),
        WEBP + b"VP8 " + bytes(10) + struct.pack("<HH", 640, 480),
        WEBP + b"VP8L" + bytes(5) + struct.pack("<I", 639 | 479 << 14),
        WEBP + b"VP8X" + bytes(8) + (639).to_bytes(3, "little") + (479).to_bytes(3, "little"),
        jpeg(1),
    ],
    ids=["png", "gif", "lossy", "lossless", "extended", "jpeg"],
)
def test_dimensions_come_from_a_whole_header_only(head: bytes) -> None:
    assert dimensions(head) == {"Width": 640, "Height": 480}
    assert not any(dimensions(head[:size]) for size in range(min(len(head), 100)))


def test_absurd_headers_have_no_dimensions() -> None:
    for head in (PNG[:16] + bytes(8), PNG[:16] + b"\xff" * 8, b"\xff\xd8" + b"\xff\xe0\0\0" * (HEADER_BYTES // 4)):
        assert dimensions(head) == {}


def test_a_posted_photo_has_the_dimensions_in_which_it_is_shown(archive: Archive) -> None:
    posted = share(archive, "photos", ("a.png", PNG), ("b.jpg", jpeg(6)), ("c.jpg", jpeg(8, "<")), ("d.png", b"text"))
    files = archive.ask("GET", f"/rooms/photos/messages/{posted}").json()["Files"]
    sizes = [(file.get("Width"), file.get("Height")) for file in files]
    assert sizes == [(640, 480), (480, 640), (480, 640), (None, None)]
    assert archive.upload(PNG).json()["File"]["Width"] == 640


@pytest.mark.parametrize(
    ("name", "data", "disposition", "sandbox"),
    [
        ("a.pdf", b"%PDF-1.4", "inline", None),
        ("b.pdf", b"<html>%PDF-1.4", "attachment", "sandbox"),
        ("a.mp4", b"video", "inline", "sandbox allow-same-origin"),
        ("a.mp3", b"audio", "inline", "sandbox allow-same-origin"),
        ("a.png", PNG, "inline", "sandbox"),
        ("a.html", b"%PDF-<html>", "attachment", "sandbox"),
        ("a.svg", b"<svg/>", "attachment", "sandbox"),
    ],
)
def test_only_players_and_real_pdfs_get_a_looser_sandbox(
    archive: Archive, name: str, data: bytes, disposition: str, sandbox: str | None
) -> None:
    share(archive, "tabs", (name, data))
    path = f"/files/{sha256(data).hexdigest()}/{name}"
    headers = archive.ask("GET", path).headers
    policy = headers["content-security-policy"].split("; ")
    assert headers["content-disposition"].startswith(disposition)
    assert next((each for each in policy if each.startswith("sandbox")), None) == sandbox
    assert "default-src 'none'" in policy
    assert "script" not in headers["content-security-policy"]
    assert headers["x-content-type-options"] == "nosniff"
    assert archive.ask("GET", f"{path}?download=true").headers["content-disposition"].startswith("attachment")

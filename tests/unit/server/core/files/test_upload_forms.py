"""Uploads as real senders make them: no file is dropped, names arrive as meant, and a refusal is heard."""

from __future__ import annotations

import asyncio
import socket
from collections.abc import Iterator
from hashlib import sha256
from pathlib import Path
from typing import Any
from urllib.parse import quote

import httpx2
import pytest

from raftchat.chat.files.attachments import attachment, shortened_name
from raftchat.client import Client, Refused
from raftchat.ipc.file_requests import PIECE_MAX_BYTES
from raftchat.server.core.files.form_parts import disposition_of
from tests.support.rest import bearer
from tests.support.server.files import UPLOAD_MAX_BYTES, Archive, running_archive
from tests.support.server.worker import read_answer

FORM = {"Content-Type": "multipart/form-data; boundary=B"}
MANY_BYTES = 40 << 20
"""More than the limit, than the kernel's buffers, and than a node reads of other refused bodies."""


@pytest.fixture(scope="module")
def archive(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Archive]:
    with running_archive(tmp_path_factory.mktemp("forms")) as archive:
        yield archive


def part(parameters: str, data: bytes = b"nails", content_type: str = "") -> bytes:
    kind = f"Content-Type: {content_type}\r\n" if content_type else ""
    return f"--B\r\nContent-Disposition: form-data{parameters}\r\n{kind}\r\n".encode() + data + b"\r\n"


def send(archive: Archive, path: str, *parts: bytes) -> httpx2.Response:
    return archive.worker.client.post(path, content=b"".join(parts) + b"--B--\r\n", headers=FORM | bearer(archive.yan))


def message_of(archive: Archive, response: httpx2.Response) -> dict[str, Any]:
    assert response.status_code == 201, response.text
    return dict(archive.ask("GET", response.headers["location"]).json()[0])


def files_of(archive: Archive, *parts: bytes) -> list[tuple[str, int]]:
    message = message_of(archive, send(archive, "/rooms/hall", part("; name=Message", b"hello"), *parts))
    assert message["Message"] == "hello"
    return [(file["Name"], file["Size"]) for file in message.get("Files", ())]


@pytest.mark.parametrize(
    ("parameters", "name"),
    [
        (b"filename=\"=?utf-8?B?w5xiZXJzaWNodC50eHQ=?=\"; filename*=utf-8''%C3%9Cbersicht.txt", "Übersicht.txt"),
        (b"filename*=UTF-8''%E6%97%A5%20a%3B%2522.txt", "日 a;%22.txt"),
        (b"FILENAME*=utf-8'de'gr%C3%BCn.txt; filename=gruen.txt", "grün.txt"),
        (b"filename*0*=utf-8''gr%C3; filename*1*=%BCn.txt", "grün.txt"),
        (b"filename*=\"utf-8''gr%C3%BCn.txt\"", "grün.txt"),
        (b"filename*=unheard-of''gr%C3%BCn.txt", "grün.txt"),
        (b"filename*=gr%C3%BCn.txt", "grün.txt"),
        (b"filename*=utf-7''+2AA-", "+2AA-"),
        (b"filename*=utf-8''; filename=a.txt", "a.txt"),
        (b"filename=\"a; filename*=utf-8''b\"", "a; filename*=utf-8''b"),
        ('filename="grün %22à%22%0A"'.encode(), 'grün "à"\n'),
        (b'filename="gr\xfcn \x80.txt"', "gr\ufffdn \ufffd.txt"),
        (b'filename="C:\\Users\\ann\\a.txt"', "a.txt"),
        (b'filename="a%20b%C3%BC.txt"', "a%20b%C3%BC.txt"),
    ],
)
def test_a_name_is_read_as_its_sender_meant_it(parameters: bytes, name: str) -> None:
    assert disposition_of({b"content-disposition": b"form-data; name=file; " + parameters}) == ("file", name)


@pytest.mark.parametrize(
    ("parameters", "content_type", "name"),
    [
        ("; name=file; filename=\"=?utf-8?B?w5wudHh0?=\"; filename*=utf-8''%C3%9C.txt", "", "Ü.txt"),
        ("; name=other; filename*=utf-8''%C3%9C.txt", "", "Ü.txt"),
        ('; name="other"; filename=""', "text/plain", "file"),
        ("; name=file", "", "file"),
        ('; name="files[]"', "text/plain; charset=utf-8", "file"),
        ("; name=photo", "Image/PNG", "file"),
        ("", "", "file"),
    ],
)
def test_no_file_of_a_form_is_dropped(archive: Archive, parameters: str, content_type: str, name: str) -> None:
    file = part(parameters, content_type=content_type)
    assert files_of(archive, file) == [(name, 5)]
    uploaded = send(archive, "/files", file).json()["File"]
    assert (uploaded["Name"], uploaded["Hash"]) == (name, sha256(b"nails").hexdigest())


def test_several_files_in_one_part_arrive_one_by_one(archive: Archive) -> None:
    """As `curl -F file=@a.txt,b.bin` sends them."""
    inner = b'--C\r\nContent-Disposition: attachment; filename="%b"\r\n\r\n%b\r\n'
    both = inner % (b"a.txt", b"nails") + inner % (b"b.bin", bytes(1_000_000))
    kind = "multipart/mixed; boundary=C"
    assert files_of(archive, part("; name=file", both + b"--C--\r\n", kind)) == [("a.txt", 5), ("b.bin", 1_000_000)]
    for data, code in ((both, "invalid_form"), (inner % (b"a", b"a") * 11 + b"--C--\r\n", "files_too_many")):
        assert send(archive, "/rooms/hall", part("; name=file", data, kind)).json()["code"] == code


def test_fields_and_an_input_without_a_choice_are_no_files(archive: Archive) -> None:
    parts = [
        part('; name="file"; filename=""', b"", "application/octet-stream"),
        part('; name="User"; filename=""', b"yan", "application/octet-stream"),
        part("; name=submit", b"Send"),
        part("; name=details", b"{}", "application/json"),
    ]
    assert files_of(archive, *parts) == []
    assert "filename" in send(archive, "/rooms/hall", part("; name=photo", b"\xff\xd8\xff")).json()["detail"]


@pytest.mark.parametrize(
    ("name", "short"),
    [
        ("a" * 255, "a" * 255),
        ("b" + "a" * 300, "b" + "a" * 254),
        ("日" * 200 + ".txt", "日" * 83 + ".txt"),
        ("a" * 300 + ".tar.gz", "a" * 248 + ".tar.gz"),
        ("1." + "😀" * 70, "1." + "😀" * 63),
    ],
    ids=range(5),
)
def test_a_long_name_keeps_its_beginning_and_its_ending(name: str, short: str) -> None:
    assert shortened_name(name) == attachment("", name, 0)["Name"] == short


def test_a_long_name_is_shortened_wherever_it_is_given(archive: Archive) -> None:
    name, short, client = "ü" * 300 + ".txt", "ü" * 125 + ".txt", archive.worker.client
    file = client.post("/files", params={"name": name}, content=b"long", headers=bearer(archive.yan)).json()["File"]
    assert (file["Name"], file["Type"]) == (short, "text/plain")
    assert message_of(archive, archive.name(file | {"Name": name}))["Files"] == [file]
    assert files_of(archive, part(f'; name=file; filename="{name}"')) == [(short, 5)]
    assert client.get(f"/files/{file['Hash']}/{name}").headers["content-disposition"].endswith(quote(short))


@pytest.mark.parametrize(
    ("data", "is_utf8"),
    [
        (b"", True),
        ("grün".encode("utf-8-sig"), True),
        (b"a" + "ü".encode() * PIECE_MAX_BYTES, True),
        ("grün".encode("cp1252"), False),
        ("grün".encode("utf-16"), False),
        ("green".encode("utf-16-le"), False),
        ("日本".encode("shift-jis"), False),
        ("grü".encode()[:-1], False),
        (b"a" * 2 * PIECE_MAX_BYTES + b"\xfc", False),
    ],
    ids=range(9),
)
def test_text_is_declared_utf8_only_if_all_of_it_is(archive: Archive, data: bytes, is_utf8: bool) -> None:
    files_of(archive, part("; name=file; filename=a.csv", data, "text/csv; charset=utf-8"))
    for method, headers in [("GET", {}), ("HEAD", {}), *([("GET", {"Range": "bytes=0-0"})] if data else [])]:
        response = archive.ask(method, f"/files/{sha256(data).hexdigest()}/a.csv", **headers)
        assert response.headers["content-type"] == ("text/plain; charset=utf-8" if is_utf8 else "text/plain")


@pytest.mark.parametrize(
    ("line", "token", "status"),
    [
        ("POST /files?name=a", "", 413),
        ("POST /files", "wrong", 401),
        ("PUT /me/avatar", "", 413),
        ("POST /rooms/a", "", 413),
    ],
)
def test_a_sender_that_reads_only_after_sending_hears_the_refusal(
    archive: Archive, line: str, token: str, status: int
) -> None:
    kind = FORM["Content-Type"] if line == "POST /rooms/a" else "image/png"
    head = f"Host: a\r\nAuthorization: Bearer {token or archive.yan}\r\nContent-Type: {kind}"
    with socket.create_connection(("127.0.0.1", archive.worker.port), 30) as connection:
        connection.sendall(f"{line} HTTP/1.1\r\n{head}\r\nContent-Length: {MANY_BYTES}\r\n\r\n".encode())
        connection.sendall(bytes(MANY_BYTES))
        assert read_answer(connection).startswith(b"HTTP/1.1 %d" % status)


def test_the_python_client_sends_nothing_of_a_file_that_is_too_large(archive: Archive, tmp_path: Path) -> None:
    with (film := tmp_path / "film.mp4").open("wb") as file:
        file.truncate(10 << 30)
    steps: list[int] = []

    async def run() -> None:
        async with Client([f"http://127.0.0.1:{archive.worker.port}"], token=archive.yan) as chat:
            with pytest.raises(Refused, match="413 file_too_large"):
                await chat.upload(film, on_progress=lambda done, total: steps.append(done))
            with pytest.raises(Refused, match="413 file_too_large"):
                await chat.set_avatar(bytes(MANY_BYTES))
            assert (await chat.upload(bytes(UPLOAD_MAX_BYTES))).size_bytes == UPLOAD_MAX_BYTES

    asyncio.run(run())
    assert steps == []

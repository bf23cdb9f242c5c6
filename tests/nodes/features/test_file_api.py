"""Files on one real node: uploads, rights, headers, ranges, limits, retention, pictures, and the clients."""

from __future__ import annotations

import asyncio
import io
import json
import os
import socket
import subprocess
import sys
import time
from collections.abc import Iterator
from dataclasses import replace
from hashlib import sha256
from pathlib import Path
from urllib.parse import unquote, urlsplit

import httpx2
import pytest
from websockets.sync.client import connect

from raftchat.client import Client
from tests.nodes.frames import next_frame
from tests.support.nodejs import NODEJS
from tests.support.nodes.cluster import HOST, Cluster, Node, with_limits
from tests.support.nodes.files import PNG, Person, code, path_of
from tests.support.nodes.people import PASSWORD, account
from tests.support.repository import ROOT
from tests.support.waiting import wait_for

UPLOAD_MAX_BYTES = 40 << 20


@pytest.fixture(scope="module")
def node() -> Iterator[Node]:
    with Cluster(1, "--max-upload", "40MiB") as cluster:
        with_limits(cluster[1], unposted_max=5, request_header_timeout_ms=2_000, retention_interval_ms=200)
        with_limits(cluster[1], socket_heartbeat_ms=50)  # A test that trips over a heartbeat then fails every time.
        cluster.start()
        httpx2.post(f"{cluster[1].url}/users", json={"User": "zoe", "Password": PASSWORD, "Role": "admin"})
        yield cluster[1]
        assert '"ERROR"' not in cluster[1].output.read_text()
        wait_for("no temporary file is left", lambda: not list(cluster[1].data_dir.glob("files/incoming/*")), 30)


@pytest.fixture(scope="module")
def zoe(node: Node) -> Iterator[Person]:
    with Person(node, account(node, "zoe")) as person:
        yield person


@pytest.fixture(scope="module")
def yan(node: Node) -> Iterator[Person]:
    with Person(node, account(node, "yan")) as person:
        yield person


@pytest.fixture
def guest(node: Node) -> Iterator[Person]:
    with Person(node) as person:
        yield person


def test_a_form_posts_text_and_files_once(guest: Person) -> None:
    large = os.urandom(3_000_000)
    files = [("file", ('grün "1"\n.jpg', large)), ("other", ("empty.txt", b""))]
    form = {"files": files, "data": {"Message": "the new office"}, "headers": {"Idempotency-Key": "form"}}
    assert guest.post("/rooms/form", **form).json() == guest.post("/rooms/form", **form).json()
    (message,) = guest.get("/rooms/form").json()
    assert (message["User"], message["Message"]) == ("guest", "the new office")
    assert message["Files"] == [
        {"Hash": sha256(large).hexdigest(), "Name": 'grün "1"\n.jpg', "Type": "image/jpeg", "Size": len(large)},
        {"Hash": sha256().hexdigest(), "Name": "empty.txt", "Type": "text/plain", "Size": 0},
    ]
    assert [guest.sees(large), guest.sees(b"")] == [True, True]


def test_a_served_message_can_be_edited_and_posted_back(node: Node, zoe: Person) -> None:
    chosen = {"Alt": "a desk", "Width": 4, "Height": 3, "Preview": zoe.upload(PNG + b"small")["Hash"]}
    file = zoe.upload(b"large", "desk.jpg") | chosen
    number = zoe.name("files", file | {"Size": 1, "Type": "text/html"}).json()["ID"]
    assert zoe.patch(f"/rooms/files/messages/{number}", json={"Message": "mine"}).is_success
    (message,) = zoe.get("/rooms/files").json()
    assert message["Files"] == [file | {"PreviewSize": 13}]
    with connect(f"{node.url.replace('http', 'ws')}/ws") as stream:
        stream.send(json.dumps({"RoomName": "again", "User": "bot", "Files": message["Files"], "Key": "back"}))
        while "Post" not in (frame := json.loads(stream.recv(30))):
            assert "Error" not in frame
    assert frame["Post"]["Files"] == message["Files"]
    assert zoe.get(path_of(PNG + b"small")).headers["content-type"] == "image/png"
    assert zoe.get("/files").is_redirect, "the room of this name"


def test_a_hash_opens_nothing(node: Node, zoe: Person, yan: Person, guest: Person) -> None:
    file = zoe.upload(secret := b"salaries")
    with Person(node, zoe.post("/me/tokens", json={"Label": "bot", "Rooms": ["hall"]}).json()["Token"]) as bot:
        zoe.put("/rooms/board", json={"Private": True})
        for _ in ("uploaded", "posted"):
            assert [person.sees(secret) for person in (zoe, yan, guest, bot)] == [True, False, False, False]
            for person in (yan, bot):
                assert code(person.name("hall", file)) == (422, "file_unknown")
            assert code(guest.post("/rooms/hall", json={"User": "guest", "Files": [file]})) == (422, "file_unknown")
            assert code(yan.name("hall", yan.upload(b"own") | {"Preview": file["Hash"]})) == (422, "file_unknown")
            assert zoe.name("board", file["Hash"]).status_code == 201
    assert code(yan.post("/rooms/board", files={"file": b"x"})) == (403, "room_private")
    guest.upload(b"unmoderated")
    assert not guest.sees(b"unmoderated")


def test_leaving_a_room_ends_even_a_running_download(zoe: Person, yan: Person) -> None:
    zoe.put("/rooms/club", json={"Private": True})
    zoe.put("/rooms/club/members/yan", json={"Role": "member"})
    file = yan.upload(data := bytes(UPLOAD_MAX_BYTES))
    assert yan.name("club", file).status_code == 201
    with yan.stream("GET", path_of(data)) as running:
        zoe.delete("/rooms/club/members/yan")
        with pytest.raises(httpx2.TransportError):
            running.read()
    assert yan.get(path_of(data), headers={"If-None-Match": f'"{file["Hash"]}"'}).status_code == 404


def test_max_file_bytes_removes_the_oldest_files_and_leaves_their_messages(zoe: Person) -> None:
    files = [bytes([number]) * 100 for number in range(4)]
    for data in files[:3]:
        zoe.share("small", data)
    assert zoe.put("/rooms/small/retention?dry_run=true", json={"MaxFileBytes": 200}).json()["FileBytes"] == 100
    assert zoe.put("/rooms/small/retention", json={"MaxFileBytes": 200}).json()["MaxFileBytes"] == 200
    assert list(map(zoe.sees, files)) == [False, True, True, False]
    zoe.share("small", files[3])
    assert list(map(zoe.sees, files)) == [False, False, True, True]
    assert code(zoe.post("/rooms/small", files={"file": bytes(201)})) == (413, "file_too_large")
    zoe.put("/retention", json={"MaxFileBytes": "100B"})
    zoe.delete("/retention")
    assert list(map(zoe.sees, files)) == [False, False, False, True]
    assert len(zoe.get("/rooms/small").json()) == 4


@pytest.mark.parametrize(
    ("name", "declared", "served"),
    [
        ("a.html", "", "attachment application/octet-stream"),
        ("a.png", "image/svg+xml", "attachment application/octet-stream"),
        ("a.js", "text/javascript", "attachment application/octet-stream"),
        ("a.mp4", "video/a+xml", "attachment application/octet-stream"),
        ("b", "image/png,text/html", "attachment application/octet-stream"),
        ("a.pdf", "", "attachment application/pdf"),
        ("b.html", "image/png", "inline image/png"),
        ('../"a"; b\r\nSet-Cookie: c=\u202egnp.txt', "", "inline text/plain; charset=utf-8"),
    ],
)
def test_only_harmless_types_are_inline(zoe: Person, name: str, declared: str, served: str) -> None:
    zoe.name("types", zoe.upload(data := b"<script>alert(1)</script>", name, declared))
    headers = zoe.get(path_of(data, name)).headers
    disposition, _, exact = headers["content-disposition"].split("; ")
    assert f"{disposition} {headers['content-type']}" == served
    assert unquote(exact) == f"filename*=UTF-8''{name}"
    assert (headers["x-content-type-options"], headers["content-security-policy"][:8]) == ("nosniff", "sandbox;")
    assert zoe.get(f"{path_of(data, name)}?download=true").headers["content-disposition"].startswith("attachment")


def test_ranges_and_tags(zoe: Person) -> None:
    zoe.share("ranges", data := os.urandom(1_200_000))
    for wanted, start, stop in (
        ("0-0", 0, 1),
        ("5-", 5, len(data)),
        ("-7", len(data) - 7, len(data)),
        ("9-9999999", 9, len(data)),
    ):
        part = zoe.get(path_of(data), headers={"Range": f"bytes={wanted}"})
        assert (part.status_code, part.headers["content-range"]) == (206, f"bytes {start}-{stop - 1}/{len(data)}")
        assert part.content == data[start:stop]
    for wanted, status in (("1200000-", 416), ("-0", 416), ("5-1", 200), ("0-1,4-5", 200), ("-", 200)):
        assert zoe.get(path_of(data), headers={"Range": f"bytes={wanted}"}).status_code == status
    head = zoe.head(path_of(data)).headers
    assert (head["content-length"], head["cache-control"]) == ("1200000", "private, max-age=31536000, immutable")
    assert zoe.get(path_of(data), headers={"If-None-Match": head["etag"]}).status_code == 304
    assert zoe.get(path_of(data), headers={"Range": "bytes=0-0", "If-Range": '"other"'}).status_code == 200


def begun(node: Node, size_bytes: int) -> socket.socket:
    sock = socket.create_connection((HOST, urlsplit(node.url).port), 30)
    sock.sendall(b"POST /files HTTP/1.1\r\nHost: a\r\nContent-Length: %d\r\n\r\n" % size_bytes)
    return sock


def test_an_upload_may_be_slow_but_not_stalled_or_too_large(node: Node) -> None:
    with begun(node, 32 << 12) as slow, begun(node, 3 << 20) as stalled, begun(node, UPLOAD_MAX_BYTES + 1) as large:
        stalled.sendall(bytes(2 << 20))
        for _ in range(32):
            time.sleep(0.1)
            slow.sendall(bytes(1 << 12))
        assert [sock.recv(12)[9:] for sock in (slow, stalled, large)] == [b"201", b"408", b"413"]


def test_bad_uploads_are_refused_and_store_nothing(node: Node, zoe: Person, guest: Person) -> None:
    zoe.name("bad", file := zoe.upload(b"good"))
    before = sorted(node.data_dir.glob("files/*"))
    form = {"Content-Type": "multipart/form-data; boundary=b"}
    cut = b'--b\r\nContent-Disposition: form-data; name="a"; filename="a"\r\n\r\nhalf'
    for response, expected in (
        (zoe.post("/files", content=iter([bytes(UPLOAD_MAX_BYTES), b"x"])), "file_too_large"),
        (zoe.post("/files?name=..", content=b"x"), "file_name_invalid"),
        (zoe.post("/files", content=b"x", headers={"Content-Encoding": "gzip"}), "body_encoded"),
        (zoe.post("/rooms/bad", content=cut, headers=form), "invalid_form"),
        (zoe.post("/rooms/bad", content=b"no form", headers=form), "invalid_form"),
        (zoe.post("/rooms/bad", files=[("file", b"x")] * 11), "files_too_many"),
        (zoe.post("/rooms/bad", files={"file": b"x"}, data={"Other": "x" * 200_000}), "body_too_large"),
        (guest.post("/rooms/bad", files={"file": b"x"}, data={"User": "zoe"}), "name_registered"),
        (zoe.name("bad", *[file] * 11), "files_too_many"),
        (zoe.name("bad", file, "../identity"), "files_invalid"),
        (zoe.name("bad", file | {"Width": "1"}), "files_invalid"),
        (zoe.get("/files/..%2Fidentity/a"), "file_not_found"),
        (zoe.post("/rooms/bad", json={"Message": "a program's own member", "Files": ["a.txt"]}), ""),
    ):
        assert code(response)[1] == expected
    assert sorted(node.data_dir.glob("files/*")) == before


def test_posting_frees_the_quota(node: Node) -> None:
    with Person(node, account(node, "hoarder")) as hoarder:
        files = [hoarder.upload(b"%d" % number) for number in range(5)]
        assert code(hoarder.post("/files", content=b"more")) == (409, "too_many_uploads")
        hoarder.name("quota", files[0])
        hoarder.upload(b"more")


def test_the_cookie_uploads_only_from_the_own_origin(node: Node, guest: Person) -> None:
    guest.post("/login", json={"User": "zoe", "Password": PASSWORD})
    for headers, status in (({}, 403), ({"Origin": "http://other.example"}, 403), ({"Origin": node.url}, 201)):
        for path in ("/files", "/rooms/cookie"):
            assert guest.post(path, files={"file": b"by cookie"}, headers=headers).status_code == status


def test_avatars_and_the_logo(node: Node, zoe: Person, guest: Person) -> None:
    with Person(node, account(node, "ida")) as ida, connect(f"{node.url.replace('http', 'ws')}/ws?pictures=true") as ws:
        assert next_frame(ws, 30) == {"Pictures": {"Logo": None, "Avatars": {}, "MaxUpload": UPLOAD_MAX_BYTES}}
        assert code(ida.put("/me/avatar", content=b"<svg/>")) == (422, "picture_invalid")
        assert code(ida.put("/me/avatar", content=PNG + bytes(512 << 10))) == (413, "file_too_large")
        digest = ida.put("/me/avatar", content=PNG + b"ida").json()["Hash"]
        assert next_frame(ws, 30)["Pictures"]["Avatars"] == {"ida": digest}
        assert [who.put("/team/logo", content=PNG).status_code for who in (guest, ida, zoe)] == [401, 403, 200]
        assert [who.delete("/users/ida/avatar").status_code for who in (guest, ida, zoe)] == [401, 403, 204]
        ida.put("/me/avatar", content=PNG + b"new")
    assert (guest.get("/team/logo").content, guest.sees(PNG + b"ida"), guest.sees(PNG + b"new")) == (PNG, False, True)
    zoe.delete("/users/ida")
    zoe.delete("/team/logo")
    assert (guest.get("/team/logo").status_code, guest.sees(PNG + b"new")) == (404, False)
    assert guest.get("/team/pictures").json()["Avatars"] == {}


@pytest.fixture
def dead_url() -> Iterator[str]:
    with socket.socket() as unheard:
        unheard.bind((HOST, 0))
        yield f"http://{HOST}:{unheard.getsockname()[1]}"


def test_the_python_client_and_its_example(node: Node, dead_url: str, tmp_path: Path) -> None:
    (path := tmp_path / "film.mp4").write_bytes(os.urandom(5_000_000))
    example = [sys.executable, ROOT / "examples/send_file.py", "python", path, dead_url, node.url]
    assert "100 %" in subprocess.run(example, capture_output=True, text=True, timeout=60, check=True).stderr

    async def fetch() -> None:
        async with Client([dead_url, node.url]) as chat:
            (file,), copy, steps = (await chat.messages("python")).messages[0].files, io.BytesIO(), []
            await chat.download(file, copy, on_progress=lambda done, total: steps.append(done))
            assert (file.name, file.media_type, steps) == ("film.mp4", "video/mp4", [4 << 20, 5_000_000])
            assert copy.getvalue() == path.read_bytes()
            await chat.post("python", "", user="bot", files=[replace(file, alt="a film")])
            assert (await chat.messages("python")).messages[1].files[0].alt == "a film"

    asyncio.run(fetch())


def test_the_javascript_client(node: Node, dead_url: str) -> None:
    script = f"""
      const {{ RaftChat }} = await import("{(ROOT / "web/raftchat.js").as_uri()}");
      const chat = new RaftChat({{ nodes: ["{dead_url}", "{node.url}"], token: "{account(node, "script")}" }});
      let last;
      const file = await chat.upload(new Blob(["hello"]), {{ name: "a/../b&.txt", onProgress: (...n) => (last = n) }});
      const aborted = await chat.upload(new Blob([]), {{ signal: AbortSignal.abort() }}).catch((error) => error.name);
      const large = new Blob([new Uint8Array({UPLOAD_MAX_BYTES + 1})]);
      const refused = await chat.upload(large, {{ onProgress: (...n) => (last = n) }}).catch((error) => error.code);
      console.log(JSON.stringify([file.Name, last, await (await chat.download(file)).text(), aborted, refused]));
    """
    done = subprocess.run([NODEJS, "--input-type=module", "-e", script], capture_output=True, text=True, timeout=60)
    assert json.loads(done.stdout or "0") == ["a/../b&.txt", [5, 5], "hello", "AbortError", "file_too_large"], (
        done.stderr
    )

"""The fast path gives the same answers for small files as ASGI does, and skips no check."""

from __future__ import annotations

import asyncio
from hashlib import sha256
from pathlib import Path
from unittest.mock import Mock, patch

import pytest

from raftchat._log import CorruptLog
from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.commands import KIND_POST, Command, delete_message
from raftchat.chat.files.attachments import attachment
from raftchat.chat.messages.message import encode_post
from raftchat.chat.rooms.access_commands import make_private
from raftchat.datadir.cached_files import read_if_cached
from raftchat.ipc.file_requests import PIECE_MAX_BYTES
from raftchat.server.core.files import download
from raftchat.server.core.files.reading import FileReader
from raftchat.server.core.files.worker_files import WorkerFiles
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.fast_path.downloads import DownloadCycle
from tests.support.server.posting_team import TOKEN, Team, with_team
from tests.support.server.socketless_worker import Connection, Worker

PICTURE = b"\x89PNG\r\n\x1a\n and its pixels"
DIGEST = sha256(PICTURE).hexdigest()
TAG = f'"{DIGEST}"'


def get(*fields: str, login: str = TOKEN, digest: str = DIGEST, name: str = "a.png") -> bytes:
    return "\r\n".join((f"GET /files/{digest}/{name} HTTP/1.1", "Host: chat", login, *fields, "", "")).encode()


async def post(team: Team, data: bytes = PICTURE) -> int:
    store, digest = WorkerFiles.of(team.worker.services).store, sha256(data).hexdigest()
    store.create()
    await asyncio.to_thread(Path(store.path(digest)).write_bytes, data)
    files = [attachment(digest, "a.png", len(data), "image/png")]
    return await team.worker.commit(Command(KIND_POST, b"a", encode_post("ann", "m", {"Files": files})))


async def answer(team: Team, connection: Connection) -> tuple[bytes, list[bytes], bytes]:
    """Wait for the response, since a thread may be reading the file. Return its status, sorted headers and body."""
    async with asyncio.timeout(30):
        while not connection.protocol.cycle.response_complete:
            await team.worker.settle()
            team.raft.commit()
    head, _, body = connection.take().partition(b"\r\n\r\n")
    status, *headers = head.split(b"\r\n")
    return status.split()[1], sorted(headers), body


async def ask(team: Team, request: bytes) -> tuple[bytes, list[bytes], bytes]:
    return await answer(team, *await team.send(request))


REQUESTS = [
    get(),
    get(name="other%20%C3%A9%ff"),
    get(login="Cookie: raftchat=ann"),
    get("Origin: https://other.example"),
    get("Origin: https://foreign.example", login="Cookie: raftchat=ann"),
    get("Connection: close"),
    get(f"If-None-Match: {TAG}"),
    get('If-None-Match: "another"'),
    get("Range: bytes=2-5"),
    get("Range: bytes=2-5", 'If-Range: "another"'),
    get("Range: bytes=999-"),
    get(login="Authorization: Bearer unknown"),
    get(login="Cookie: raftchat=unknown"),
    get(login="Authorization: Bearer reader"),
    get(login="Authorization: Bearer elsewhere"),
    get(f"If-None-Match: {TAG}", login="Authorization: Bearer elsewhere"),
]


@pytest.mark.slow
def test_a_download_gets_the_same_answer_on_the_fast_path_as_through_asgi(tmp_path: Path) -> None:
    async def answers(way: str) -> list[object]:
        (tmp_path / way).mkdir()
        team, found = Team(Worker(tmp_path / way / "log", way, allow_origins=("https://other.example",))), []
        try:
            await team.set_up()
            await post(team)
            for token, limits in ((b"reader", {"read_only": True}), (b"elsewhere", {"rooms": ["b"]})):
                kind, digest = accounts.SessionKind.API, sha256(token).digest()
                await team.worker.commit(accounts.begin_session(team.ann, digest, kind, lifetime_ms=60_000, **limits))
            for request in REQUESTS * 2:  # The second time, the heads are cached.
                (connection,) = await team.send(request)
                found.append((await answer(team, connection), connection.transport.closing))
                is_fast = way == "C" and b"foreign" not in request
                assert isinstance(connection.protocol.cycle, DownloadCycle) == is_fast, request
        finally:
            team.worker.close()
        return found

    assert asyncio.run(answers("C")) == asyncio.run(answers("ASGI"))


@pytest.mark.slow  # Needs a real disk: tmpfs cannot read without waiting.
@with_team
async def test_a_small_cached_file_needs_no_parsing_no_thread_and_only_one_check_of_rights(team: Team) -> None:
    await post(team)
    await post(team, other := PICTURE + b"2")
    if read_if_cached(WorkerFiles.of(team.worker.services).store.path(DIGEST), len(PICTURE)) is None:
        pytest.skip("This kernel or file system cannot read without waiting.")
    await ask(team, get())
    connection = await team.worker.connect()
    with pytest.MonkeyPatch.context() as patch:
        for owner, name in ((connection.protocol, "parse"), (asyncio, "to_thread"), (download, "readable_file")):
            patch.setattr(owner, name, None)
        connection.send(get(digest=sha256(other).hexdigest()))
        assert (await answer(team, connection))[::2] == (b"200", other)


@with_team
async def test_a_large_or_unknown_file_goes_through_asgi_even_if_the_headers_are_cached(team: Team) -> None:
    await post(team)
    await post(team, large := bytes(PIECE_MAX_BYTES + 1))
    await ask(team, get())
    for digest, status in ((sha256(large).hexdigest(), b"200"), ("0" * 64, b"404"), ("x", b"404")):
        (connection,) = await team.send(get(digest=digest))
        assert not isinstance(connection.protocol.cycle, DownloadCycle)
        assert (await answer(team, connection))[0] == status


@pytest.mark.parametrize("fields", [(), (f"If-None-Match: {TAG}",)], ids=["200", "304"])
@pytest.mark.parametrize(("change", "status"), [("revocation", b"401"), ("deletion", b"404"), ("privacy", b"404")])
def test_a_lagging_worker_refuses_a_file_whose_access_was_ended_on_another_node(
    tmp_path, change, status, fields
) -> None:
    async def scenario(team: Team) -> None:
        message, bob = await post(team), await team.worker.commit(accounts.register("bob", "hash"))
        kind, login = accounts.SessionKind.API, "Authorization: Bearer bob"
        await team.worker.commit(accounts.begin_session(bob, sha256(b"bob").digest(), kind, lifetime_ms=60_000))
        assert (await ask(team, get(*fields, login=login)))[0] in (b"200", b"304")
        changes = {
            "revocation": accounts.revoke(bob, None),
            "deletion": delete_message(b"a", message, 0),
            "privacy": make_private(b"a", accounts.By(team.ann, "")),
        }
        connection = await team.worker.connect()
        team.worker.append(changes[change])
        connection.send(get(*fields, login=login))
        assert isinstance(connection.protocol.cycle, DownloadCycle)
        assert (await answer(team, connection))[0] == status

    with_team(scenario)(tmp_path)


@with_team
async def test_a_file_is_refused_if_its_message_is_deleted_while_it_is_read(team: Team) -> None:
    message, read = await post(team), FileReader.read

    async def read_and_delete(reader: FileReader, wanted: range) -> bytes:
        data = await read(reader, wanted)
        await team.worker.commit(delete_message(b"a", message, 0))
        return data

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(FileReader, "read", read_and_delete)
        assert (await ask(team, get()))[0] == b"404"


@pytest.mark.parametrize("is_head_cached", [False, True])
def test_a_download_is_answered_with_503_if_the_table_is_damaged(tmp_path: Path, is_head_cached: bool) -> None:
    async def scenario(team: Team) -> None:
        await post(team)
        if is_head_cached:
            await ask(team, get())
        damaged = Mock(**{"scan.side_effect": CorruptLog("table", 0, "a page is damaged")})
        services = team.worker.services
        with (
            patch.object(services.replica.state.files.references, "_uses", damaged),
            patch.object(services.faults, "note"),
        ):
            assert (await ask(team, get()))[0] == b"503"

    with_team(scenario)(tmp_path)


@with_team
async def test_an_origin_gets_cors_headers_as_soon_as_it_belongs_to_a_node(team: Team) -> None:
    await post(team)
    request, allowed = get("Origin: https://n4.example"), b"access-control-allow-origin: https://n4.example"
    assert allowed not in (await ask(team, request))[1]
    with patch.object(Services, "node_urls", ["https://n4.example"]):
        assert allowed in (await ask(team, request))[1]

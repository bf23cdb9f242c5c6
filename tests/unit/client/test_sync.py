"""`SyncClient` against a worker: its calls, its streams, its thread, and Ctrl-C."""

from __future__ import annotations

import asyncio
import gc
import io
import itertools
import json
import signal
import subprocess
import sys
import threading
import weakref
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import nullcontext
from dataclasses import replace
from pathlib import Path
from unittest import mock

import httpx2
import pytest

from raftchat.client import (
    Arrival,
    Client,
    Deleted,
    Edited,
    Presence,
    Refused,
    SyncClient,
    SyncStream,
    Unknown,
    Unreachable,
)
from raftchat.client.loop_thread import LoopThread
from tests.support.nodes.cluster import free_port
from tests.support.repository import ROOT
from tests.support.server.files import running_archive
from tests.support.server.people import FAST, PASSWORD, member
from tests.support.server.worker import running
from tests.support.waiting import wait_for
from tests.unit.client.support import Ceiling, Clock, Rest, problem


@pytest.fixture
def url(tmp_path: Path) -> Iterator[str]:
    with running(tmp_path, config=FAST) as worker:
        member(worker, "root", Role="admin")
        yield f"http://127.0.0.1:{worker.port}"


@pytest.fixture
def author(tmp_path: Path) -> Iterator[SyncClient]:
    """At a worker that takes files and reactions."""
    with (
        running_archive(tmp_path) as archive,
        SyncClient(f"http://127.0.0.1:{archive.worker.port}", token=archive.yan) as chat,
    ):
        yield chat


@pytest.fixture
def chat(url: str) -> Iterator[SyncClient]:
    with SyncClient(url) as chat:
        chat.login("root", PASSWORD)
        yield chat


@pytest.mark.slow
def test_a_message_is_posted_changed_and_deleted(author: SyncClient) -> None:
    chat = author
    with chat.stream("general") as stream:
        file = chat.upload(b"abc", "a.txt")
        posted = chat.post("general", "helo", files=[file])
        assert next(stream) == Arrival("general", chat.message("general", posted.id))
        assert stream.position == posted.id
        edited_at = chat.edit("general", posted.id, "hello")
        assert isinstance(stream.next(), Edited)
        chat.react("general", posted.id, "👍")
        chat.pin("general", posted.id)
        (message,) = chat.history("general")
        assert (message.text, message.edited_at, message.pinned, len(message.reactions)) == (
            "hello",
            edited_at,
            True,
            1,
        )
        chat.download(message.files[0], copy := io.BytesIO())
        assert copy.getvalue() == b"abc"
        chat.unreact("general", posted.id, "👍")
        chat.unpin("general", posted.id)
        assert (chat.message("general", posted.id).reactions, chat.pins("general")) == ((), ())
        chat.delete("general", posted.id)
        assert isinstance(stream.next(), Deleted)
    assert list(stream) == list(chat.history("general")) == []


@pytest.mark.slow
def test_an_administrator_manages_accounts_and_tokens(chat: SyncClient, url: str) -> None:
    bob = chat.create_user("bob", PASSWORD)
    assert list(chat.users()) == [bob, chat.me()]
    assert list(chat.users("bo")) == [chat.user("bob")]
    new = chat.create_token("bot", rooms="ops", expires_in="1d", user="bob")
    assert (new.session.rooms, new.token in repr(new)) == (("ops",), False)
    assert chat.sessions(user="bob") == (replace(new.session, created_by=chat.me().user),)
    with SyncClient(url, token=new.token) as bot:
        bot.post("ops", "hello")
        chat.revoke_session(new.session.id, user="bob")
        with pytest.raises(Refused, match="token_invalid"):
            bot.post("ops", "hello")
        chat.set_password("bob", PASSWORD + "2")
    with SyncClient(url) as other:
        other.login("bob", PASSWORD + "2")
        other.change_password(PASSWORD + "2", PASSWORD + "3")
        link = chat.create_reset_link("bob", expires_in="1h", address="https://chat.example.org")
        assert (other.check_reset_link(link.url), link.url in repr(link)) == ("bob", False)
        other.logout()
        other.use_reset_link(link.url, PASSWORD + "4")
        assert other.me().user == "bob"
        chat.unlink_user("bob")
        chat.revoke_sessions(user="bob")
    assert chat.sessions(user="bob") == ()
    chat.set_role("bob", "admin")
    chat.disable_user("bob")
    assert (chat.user("bob").role, chat.user("bob").disabled) == ("admin", True)
    chat.enable_user("bob")
    chat.set_private("board")
    chat.add_member("board", "bob", owner=True)
    assert chat.member("board", "bob").role == "owner"
    chat.remove_member("board", "bob")
    chat.delete_user("bob")
    assert set(chat.people()) - {"raft-chat"} == {"root"}, "only the sender of bob's security alerts may have come"
    assert chat.audit()[-1]["By"] == "root"


@pytest.mark.slow
def test_a_dry_run_removes_nothing(chat: SyncClient) -> None:
    for text in "ab":
        chat.post("general", text)
    assert chat.set_retention({"MaxMessages": 1}, room="general", dry_run=True)["Messages"] == 1
    assert (chat.delete_room("general", dry_run=True) or {})["Messages"] == 2
    assert chat.set_retention({"MaxAge": "1d"})["MaxAge"] == chat.retention()["MaxAge"] == 86_400
    assert chat.delete_retention(dry_run=True) is not None
    assert (len(list(chat.history("general"))), chat.retention()["MaxAge"]) == (2, 86_400)
    chat.delete_retention()
    chat.trash_room("general")
    assert [room["Name"] for room in chat.trash()] == ["general"]
    chat.restore_room("general")
    assert (len(list(chat.history("general"))), chat.health()["Survives"]) == (2, 0)
    chat.delete_room("general")
    assert (list(chat.all_rooms()), chat.retention()["MaxAge"]) == ([], None)


def test_an_id_cannot_lead_to_another_path(chat: SyncClient) -> None:
    """`/rooms/general/messages/..` is the room."""
    chat.post("general", "hello")
    with pytest.raises(ValueError, match="int"):
        chat.delete("general", "..")  # type: ignore[arg-type]
    assert len(chat.messages("general").messages) == 1


def test_post_takes_the_released_order_of_arguments_too(url: str) -> None:
    async def work() -> list[tuple[str, str]]:
        async with Client(url) as chat:
            await chat.post("r", "hi", user="ada")
            await chat.post("r", "hi", user="ada")
            await chat.post("r", user="ada", text="hi")
            await chat.post(room="r", user="ada", text="hi")
            return [(message.user, message.text) async for message in chat.history("r")]

    assert asyncio.run(work()) == [("ada", "hi")] * 4


def test_an_edit_is_repeated_with_one_key_but_a_new_token_is_not_repeated() -> None:
    unknown = problem(503, "outcome_unknown", retryable=True)
    rest = Rest(unknown, httpx2.Response(200, json={"ID": 7, "EditedAt": "2026-01-31T12:00:00.000Z"}), unknown)
    with SyncClient(
        ["http://a:1", "http://b:1"], transport=httpx2.MockTransport(rest), clock=Clock(), random=Ceiling()
    ) as chat:
        chat.edit("r", 7, "new")
        assert len({request.headers["Idempotency-Key"] for request in rest.requests}) == 1
        with pytest.raises(Unknown):
            chat.create_token()
    assert rest.hosts == ["a", "b", "b"]


def test_it_works_inside_a_running_loop_and_from_many_threads(chat: SyncClient) -> None:
    async def work(text: str) -> int:
        with chat.stream(["quiet"]) as stream, pytest.raises(TimeoutError):
            stream.next(0.01)
        return chat.post("general", text).id

    with ThreadPoolExecutor(4) as pool:
        ids = list(pool.map(lambda text: asyncio.run(work(text)), "abcd"))
    assert sorted(ids) == [message.id for message in chat.history("general")]


@pytest.mark.parametrize("reenters", [False, True])
def test_an_event_that_comes_after_a_timeout_is_not_lost(chat: SyncClient, reenters: bool) -> None:
    with chat.stream(["general"]) as stream:
        before = stream.position
        with pytest.raises(TimeoutError):
            stream.next(0)
        posted = chat.post("general", "hello")
        wait_for("the event", lambda: stream._coming is not None and stream._coming.ended, 10)
        assert stream.position == before
        if reenters:
            stream.__enter__()
        assert stream.next(10) == Arrival("general", chat.message("general", posted.id))


def test_an_iterator_calls_the_loop_thread_once_for_each_page_and_reads_no_page_ahead(monkeypatch) -> None:
    accounts = [{"ID": id, "User": f"user{id}", "Role": "member"} for id in range(1, 4)]
    first = httpx2.Response(200, json=accounts, headers={"Link": '</users?after=3>; rel="next"'})
    rest, calls, begin = Rest(first, httpx2.Response(200, json=accounts)), [], LoopThread.begin
    monkeypatch.setattr(LoopThread, "begin", lambda loop, call: begin(loop, calls.append(call) or call))
    with SyncClient("http://a:1", transport=httpx2.MockTransport(rest)) as chat:
        users = chat.users()
        assert [each.id for each in itertools.islice(users, 3)] == [1, 2, 3]
        assert (len(calls), len(rest.requests)) == (1, 1)
        assert next(users).id == 1
        users.close()
        assert (len(calls), len(rest.requests)) == (2, 2)


def users_page(link: str = "") -> httpx2.Response:
    return httpx2.Response(200, json=[{"ID": 1, "User": "ada", "Role": "member"}], headers={"Link": link})


def test_an_iterator_that_ctrl_c_interrupted_raises_instead_of_ending_early() -> None:
    rest = Rest(users_page('</users?after=1>; rel="next"'), users_page())
    with SyncClient("http://a:1", transport=httpx2.MockTransport(rest)) as chat:
        next(users := chat.users())
        with mock.patch.object(LoopThread, "begin", side_effect=KeyboardInterrupt), pytest.raises(KeyboardInterrupt):
            next(users)
        for _ in range(2):
            with pytest.raises(RuntimeError, match="cannot go on"):
                list(users)


def test_an_asynchronous_iterator_that_failed_raises_instead_of_ending_early() -> None:
    rest = Rest(users_page('</users?after=1>; rel="next"'), problem(403, "forbidden", retryable=False))

    async def work() -> None:
        async with Client("http://a:1", transport=httpx2.MockTransport(rest)) as chat:
            await anext(users := chat.users())
            with pytest.raises(Refused):
                await anext(users)
            with pytest.raises(RuntimeError, match="cannot go on"):
                await anext(users)

    asyncio.run(work())


def test_closing_the_client_quietly_ends_a_dropped_stream_that_has_a_backlog(chat: SyncClient, caplog) -> None:
    first, *_ = [chat.post("r", str(number)).id for number in range(40)]
    inner = (stream := chat.stream(["r"], since=first - 1, presence=True))._stream
    next(stream)
    wait_for("the backlog", inner._frames.full, 10)
    reader = weakref.ref(inner._reader)
    del stream, inner
    gc.collect()
    assert reader() is not None, "collecting a pending task prints tracebacks"
    chat.close()
    gc.collect()
    assert (reader(), [record.message for record in caplog.records if record.name == "asyncio"]) == (None, [])


def arrive(stream: SyncStream, *frames: dict | Exception) -> None:
    """Queue the frames as if the stream's connection had delivered them together."""

    async def queue() -> None:
        for frame in frames:
            stream._stream._frames.put_nowait(frame)

    stream._loop.run(queue)


def test_events_that_arrive_together_are_read_together_and_delivered_before_a_later_error(chat: SyncClient) -> None:
    with chat.stream(["r"]) as stream:
        first = stream.position + 10
        deletions = [{"RoomName": "r", "Deleted": {"ID": 1}, "Index": first + number} for number in range(3)]
        arrive(stream, deletions[0], {"Heartbeat": first}, *deletions[1:], Unreachable("no more"))
        assert (stream.next(10), stream.position, len(stream._ahead)) == (Deleted("r", 1, first), first, 2)
        assert [(stream.next(0).index, stream.position) for _ in range(2)] == [(first + 1,) * 2, (first + 2,) * 2]
        with pytest.raises(Unreachable, match="no more"):
            stream.next(10)


def test_events_that_were_read_ahead_count_as_undelivered(chat: SyncClient, tmp_path: Path) -> None:
    with chat.stream(["r"], position_file=(file := tmp_path / "position")) as stream:
        ids = [chat.post("r", text).id for text in "abc"]
        wait_for("the frames", lambda: stream._stream._frames.qsize() >= 3, 10)
        assert [stream.next(10).message.id for _ in "ab"] == ids[:2]
        assert json.loads(file.read_text())["since"] == ids[0], "the second event is still being handled"
    assert (list(stream), json.loads(file.read_text())["since"]) == ([], ids[1])
    with stream:
        assert stream.next(10).message.id == ids[2]
        with pytest.raises(TimeoutError):
            stream.next(0.01)


def test_closing_the_client_ends_a_stream_that_has_read_ahead(chat: SyncClient) -> None:
    with chat.stream(["r"]) as stream:
        first = stream.position + 10
        arrive(stream, *({"RoomName": "r", "Deleted": {"ID": 1}, "Index": first + number} for number in range(3)))
        stream.next(10)
        chat.close()
        assert (list(stream), stream.position) == ([], first)


def test_online_reflects_only_the_events_that_were_delivered(chat: SyncClient) -> None:
    with chat.stream(["r"], presence=True) as stream:
        arrive(stream, *({"Presence": {"User": user, "Online": True}} for user in ("ada", "bob")))
        while stream.next(10) != Presence("ada", True):
            pass
        assert stream.online & {"ada", "bob"} == {"ada"}


@pytest.mark.parametrize("what", ["stream", "client"])
def test_closing_ends_the_iteration_of_another_thread(chat: SyncClient, what: str) -> None:
    with ThreadPoolExecutor(1) as pool, chat.stream() as stream:
        events = pool.submit(list, stream)
        wait_for("the reader", lambda: stream._coming, 10)
        (stream if what == "stream" else chat).close()
        assert events.result(10) == []


def test_entering_a_stream_gives_up_when_no_node_answers() -> None:
    nowhere = f"http://127.0.0.1:{free_port()}"
    with SyncClient(nowhere, patience_s=0.1) as chat, pytest.raises(Unreachable, match=nowhere), chat.stream():
        pass


def test_a_call_that_could_never_end_is_refused(author: SyncClient) -> None:
    chat = author
    with pytest.raises(RuntimeError, match="callback"):
        chat.upload(b"abc", "a.txt", on_progress=lambda *_: print(chat.me()))
    chat.close()
    with pytest.raises(RuntimeError, match="closed"):
        chat.me()


def test_the_thread_ends_with_its_client_even_if_nobody_closes_it() -> None:
    before = set(threading.enumerate())
    closed, forgotten = SyncClient("http://a:1"), SyncClient("http://a:1")
    threads = set(threading.enumerate()) - before
    assert len(threads) == 2
    closed.close()
    del forgotten
    gc.collect()
    wait_for("the threads' end", lambda: not any(thread.is_alive() for thread in threads), 10)


WAITING = """
import asyncio, os, signal, sys
from raftchat.client import SyncClient

signal.signal(signal.SIGINT, signal.default_int_handler)

async def in_a_loop(stream):
    wait(stream)

def wait(stream):
    asyncio.run_coroutine_threadsafe(say(), chat._loop._loop)
    next(stream)

async def say():
    await asyncio.sleep(0.1)
    print("waiting", flush=True)

with SyncClient(sys.argv[1]) as chat, chat.stream() as stream:
    for way in (wait, lambda stream: asyncio.run(in_a_loop(stream))):
        try:
            way(stream)
        except KeyboardInterrupt:
            chat.post("r", "after", user="ada")
            print(next(stream).message.text, flush=True)
    if not os.fork():
        try:
            chat.rooms()
        except RuntimeError as error:
            print(error, flush=True)
        os._exit(0)
    os.wait()
"""


@pytest.mark.slow
def test_one_ctrl_c_ends_a_wait_with_and_without_a_loop_and_a_fork_does_not_hang(url: str) -> None:
    command = [sys.executable, "-W", "error::ResourceWarning", "-W", "ignore::DeprecationWarning", "-c", WAITING, url]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as program:
        assert program.stdout is not None
        for _ in range(2):
            assert program.stdout.readline() == "waiting\n"
            program.send_signal(signal.SIGINT)
            assert program.stdout.readline() == "after\n"
        program.wait(30)
        # Not `communicate`, which would miss what `readline` has buffered.
        rest, errors = program.stdout.read(), program.stderr.read()
    assert (program.returncode, errors) == (0, "")
    assert "fork" in rest


def interrupt_at(line: int):
    """A trace function that raises KeyboardInterrupt before the client's line with this number, counted as they run."""
    lines = itertools.count()

    def trace(frame, event, _):
        if event == "line" and "raftchat/client/" in frame.f_code.co_filename and next(lines) == line:
            raise KeyboardInterrupt
        return trace

    return trace


@pytest.mark.slow
def test_ctrl_c_at_any_line_of_a_wait_loses_no_event_and_warns_of_nothing(chat: SyncClient, recwarn) -> None:
    with chat.stream(["r"]) as stream:
        for line in itertools.count():
            sys.settrace(interrupt_at(line))
            try:
                stream.next(timeout_s=0.01)
            except KeyboardInterrupt:
                pass
            except TimeoutError:
                break
            finally:
                sys.settrace(None)
            assert [str(warning.message) for warning in recwarn if warning.category is RuntimeWarning] == []
            chat.post("r", f"after {line}")
            assert stream.next(timeout_s=30).message.text == f"after {line}"
    assert line > 10


TYPED = """
from collections.abc import Iterator
from typing import assert_type
from raftchat.client import Client, Event, Message, Posted, SyncClient

chat = SyncClient("http://a:1")
assert_type(chat.post("r", "hello", reply_to=7), Posted)
assert_type(chat.history("r", after=7), Iterator[Message])
assert_type(next(chat.stream(["r"], since=7)), Event)
chat.edit("r", "7", "hello")  # type: ignore[arg-type]
chat.post("r", "hello", reply=7)  # type: ignore[call-arg]

async def asynchronous(chat: Client) -> None:
    assert_type(await chat.post("r", "hello"), Posted)
    assert_type(await chat.topic("r"), str)
    await chat.add_member("r", "bob", owner=True)
"""


@pytest.mark.deep
def test_a_type_checker_knows_arguments_and_results(tmp_path: Path) -> None:
    (program := tmp_path / "program.py").write_text(TYPED)
    done = subprocess.run([sys.executable, "-m", "mypy", program], cwd=ROOT, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.parametrize(
    ("settings", "error"), [({}, nullcontext()), ({"interactivity": {"request_url": "x"}}, pytest.raises(Unknown))]
)
def test_a_manifest_is_not_sent_again_if_its_lost_answer_may_have_had_a_signing_secret(settings, error) -> None:
    requests = []

    def answer(request: httpx2.Request) -> httpx2.Response:
        requests.append(request)
        if len(requests) == 1:
            raise httpx2.ReadError("reset")
        return httpx2.Response(200, json={"ID": 1, "Name": "a", "Commands": [], "Disabled": False, "HasTokens": True})

    with SyncClient("http://a:1", transport=httpx2.MockTransport(answer)) as chat, error:
        assert chat.set_bot("a", manifest={"settings": settings}).id == 1

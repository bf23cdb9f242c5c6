"""Streamed answers and hints on one worker. `test_cluster.py` has them through a failover."""

from __future__ import annotations

import asyncio
import json
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest
from msgspec.structs import replace

from raftchat.client import Client, Edited, Growth
from raftchat.server.core.feeds import answers as feed
from raftchat.server.core.feeds.answers import AnswersFeed
from raftchat.server.core.services.answer_tails import AnswerTails, Tail
from raftchat.server.jobs.timer import answers as duties
from tests.support.blocks import actions, button, next_frame
from tests.support.rest import problem
from tests.support.server.slack_workspace import Workspace, error_of, running_workspace
from tests.support.server.team import NAME
from tests.support.timing import limits
from tests.support.waiting import wait_for


def start(space: Workspace, text: str = "", room: str = "hall") -> int:
    answer = space.ask("POST", f"/rooms/{room}/answers", space.made.token, {"Text": text})
    assert answer.status_code == 201, answer.text
    return answer.json()["ID"]


def add(space: Workspace, id: int, text: str, *, key: str = "", room: str = "hall", **members: Any) -> Any:
    headers = {"Idempotency-Key": key} if key else {}
    return space.ask("POST", f"/rooms/{room}/answers/{id}", space.made.token, {"Text": text, **members}, **headers)


def test_slacks_streamer_makes_one_message_that_is_not_marked_as_edited(space: Workspace) -> None:
    space.post(space.zoe, "a question", "hall")
    root = space.bot.conversations_history(channel=space.hall)["messages"][0]["ts"]
    with space.socket(space.zoe, "?answers=true") as page:
        space.wait_subscribed(1)
        stream = space.bot.chat_stream(channel=space.hall, thread_ts=root, buffer_size=1)
        for piece in ("Hello ", f"<@{space.user('zoe')}> :ta", "da: and <@", f"{space.user('yan')}>"):
            stream.append(markdown_text=piece)
        post = next_frame(page, "Post")
        assert (post["Message"], post["Streaming"], post["ThreadOnly"]) == ("Hello ", "open", True)
        stream.stop(markdown_text=".", blocks=[actions(button("good"))])
        last = next_frame(page, "Edited")
    assert (last["ID"], last["Message"], last["Streaming"]) == (post["ID"], "Hello @zoe 🎉 and @yan.", "ended")
    assert (sorted(last["Mentions"]), last["Layout"][0]["Type"]) == (["yan", "zoe"], "controls")
    assert not {"EditedAt", "Fallback"} & last.keys()
    assert not space.state.answers


def test_a_reader_gets_each_piece_and_a_late_one_all_so_far(space: Workspace) -> None:
    async def watch() -> None:
        async with Client(space.url, token=space.made.token) as bot, Client(space.url, token=space.zoe) as zoe:
            id = await bot.start_answer("hall", "one")
            await bot.add_to_answer("hall", id, " two 🙂")
            async with zoe.stream(["hall"], answers=True) as stream, asyncio.timeout(20):
                assert await anext(stream) == Growth("hall", id, "one two 🙂", is_whole=True)
                await bot.add_to_answer("hall", id, " three")
                assert await anext(stream) == Growth("hall", id, " three", is_whole=False)
                await bot.add_to_answer("hall", id, end=True)
                assert isinstance(ended := await anext(stream), Edited)
                assert (ended.message.text, ended.message.streaming) == ("one two 🙂 three", "ended")

    asyncio.run(watch())


@pytest.mark.slow
def test_the_log_gets_an_entry_for_hundreds_of_bytes_and_no_piece_twice(space: Workspace) -> None:
    id, pieces = start(space), [f"ü{number} " for number in range(300)]
    for number, piece in enumerate(pieces):
        for _ in range(1 + (number % 7 == 0)):
            assert add(space, id, piece, key=f"piece-{number}").status_code == 204
    assert space.state.applied_index - id == len("".join(pieces).encode()) // 515
    for _ in range(2):
        assert add(space, id, "end", End=True, key="last").status_code == 204
    assert space.latest()["Message"] == "".join(pieces) + "end"
    problem(add(space, id, "more"), 409, "answer_ended", retryable=False)
    problem(add(space, id, "more", End=True, key="another"), 409, "answer_ended", retryable=False)


def test_a_bot_is_warned_of_what_the_end_of_an_answer_leaves_out(space: Workspace) -> None:
    place = {"channel": space.hall, "ts": space.bot.chat_startStream(channel=space.hall, thread_ts=None)["ts"]}

    def stop(key: str, **arguments: Any) -> str:
        answer = space.bot.api_call("chat.stopStream", json=place | arguments, headers={"Idempotency-Key": key})
        return answer.get("warning", "")

    assert stop("first", markdown_text="a", attachments=[{"text": "b"}]) == "attachments_ignored"
    assert stop("second", markdown_text="c") == "message_not_in_streaming_state"
    assert space.latest()["Message"] == "a"


def test_only_its_bot_continues_an_answer_and_within_the_limit_of_a_message(space: Workspace) -> None:
    problem(space.ask("POST", "/rooms/hall/answers", space.zoe, {}), 403, "bots_only", retryable=False)
    theirs = space.post(space.zoe, "mine", "hall").json()["ID"]
    problem(add(space, theirs, "x"), 403, "not_author", retryable=False)
    ts = space.bot.chat_startStream(channel=space.hall, thread_ts=None, markdown_text="a" * 32_000)["ts"]
    place = {"channel": space.hall, "ts": ts}
    assert error_of(space.bot.chat_appendStream, **place, markdown_text="b" * 1000) == "msg_too_long"
    assert error_of(space.bot.chat_update, **place, text="c") == "streaming_state_conflict"
    ended = space.bot.chat_stopStream(**place, markdown_text="b" * 1000)["message"]["text"]
    assert (ended.startswith("a" * 32_000), ended.endswith("(shortened)")) == (True, True)
    assert error_of(space.bot.chat_appendStream, **place, markdown_text="b") == "message_not_in_streaming_state"


@pytest.mark.parametrize("is_archived", [False, True])
def test_an_answer_whose_bot_died_ends_by_itself(
    space: Workspace, monkeypatch: pytest.MonkeyPatch, is_archived: bool
) -> None:
    add(space, id := start(space, "So far"), " so good")
    space.as_operator(lambda: space.ask("PUT", "/rooms/hall/settings", body={"Archived": is_archived}))
    if is_archived:
        problem(add(space, id, "!"), 403, "room_archived", retryable=False)
    monkeypatch.setattr(duties, "IDLE_S", 0.1)
    wait_for("its end", lambda: not space.state.answers)
    assert (space.latest()["Message"], space.latest()["Streaming"]) == ("So far so good", "interrupted")


def test_an_answer_that_is_only_kept_alive_ends_too(space: Workspace, monkeypatch: pytest.MonkeyPatch) -> None:
    start(space, "a")
    monkeypatch.setattr(duties, "AGE_MAX_MS", 0)
    wait_for("its end", lambda: not space.state.answers)


@pytest.mark.parametrize("fence", ["```", "````", "~~~"])
def test_code_that_spans_pieces_stays_as_it_is(space: Workspace, fence: str) -> None:
    pieces = f"{fence}\n", "<https://a.example|a> <!here>", f"\n{fence}\n`<!here>", "` ", "<!here>"
    stream = space.bot.chat_stream(channel=space.hall, thread_ts=None, buffer_size=1)
    for piece in pieces:
        stream.append(markdown_text=piece)
    stream.stop()
    assert space.latest()["Message"] == "".join(pieces[:-1]) + "@here"


def test_a_piece_or_a_beginning_that_may_have_been_added_is_not_called_safe_to_repeat(tmp_path: Path) -> None:
    with running_workspace(tmp_path) as space, pytest.MonkeyPatch.context() as monkeypatch:
        place = {"channel": space.hall, "ts": space.bot.chat_startStream(channel=space.hall, thread_ts=None)["ts"]}
        send = AnswerTails._send
        monkeypatch.setattr(AnswerTails, "_send", lambda tails, reply: reply.round[2] and send(tails, reply))
        with limits(space.worker.config, leader_wait_max_ms=300):
            assert error_of(space.bot.chat_appendStream, **place, markdown_text="a") == "fatal_error"
            assert error_of(space.bot.chat_startStream, channel=space.hall, thread_ts=None) == "fatal_error"


def test_an_answer_whose_tail_is_forgotten_ends_with_what_the_log_has_and_the_bot_is_told(space: Workspace) -> None:
    id = start(space, "a")
    add(space, id, "b" * 600)
    add(space, id, "lost")
    space.worker.call(AnswerTails.of(space.worker.server._services)._registers.clear)
    problem(add(space, id, "more"), 409, "answer_ended", retryable=False)
    assert (space.latest()["Message"], space.latest()["Streaming"]) == ("a" + "b" * 600, "interrupted")


def test_an_answer_ends_with_the_tail_that_only_a_minority_still_has(
    space: Workspace, monkeypatch: pytest.MonkeyPatch
) -> None:
    add(space, id := start(space, "a"), "b")
    send = AnswerTails._send

    async def three_voters(_: AnswerTails) -> frozenset[int]:
        return frozenset((1, 2, 3))

    def with_peers(tails: AnswerTails, forgotten: Any) -> None:
        for each in (forgotten, replace(forgotten, node=2), replace(forgotten, node=3, verdict="yes", tail=Tail("ab"))):
            send(tails, each)

    space.worker.call(AnswerTails.of(space.worker.server._services)._registers.clear)
    monkeypatch.setattr(AnswerTails, "_current_voters", three_voters)
    monkeypatch.setattr(AnswerTails, "_send", with_peers)
    problem(add(space, id, "more"), 409, "answer_ended", retryable=False)
    assert (space.latest()["Message"], space.latest()["Streaming"]) == ("ab", "interrupted")


def test_pieces_share_frames_for_longer_the_more_readers_they_have(
    space: Workspace, monkeypatch: pytest.MonkeyPatch
) -> None:
    pauses = []

    def call_later(pause_s: float, send: Any) -> None:
        pauses.append(pause_s)
        asyncio.get_running_loop().call_later(pause_s, send)

    monkeypatch.setattr(feed, "asyncio", Mock(get_running_loop=lambda: Mock(call_later=call_later)))
    monkeypatch.setattr(AnswersFeed, "tick", lambda _: None)
    monkeypatch.setattr(feed, "_PACE_S", 0)
    monkeypatch.setattr(feed, "_PACE_PER_FRAME_S", 3600)
    with space.socket(space.zoe, "?answers=true") as page, space.socket(space.yan, "?answers=true"):
        space.wait_subscribed(2)
        id = start(space, "a")
        assert next_frame(page, "Growth")["Text"] == "a"
        add(space, id, "b")
        add(space, id, "c", End=True)
        assert json.loads(page.recv(20))["Edited"]["Message"] == "abc"
    assert pauses[-1] == 2 * 3600


def test_a_deleted_answer_leaves_no_text_behind(space: Workspace) -> None:
    add(space, id := start(space), "secret " * 100)
    assert b"secret" in space.state.encode()
    assert space.ask("DELETE", f"/rooms/hall/messages/{id}", space.made.token).is_success
    assert b"secret" not in space.state.encode()
    problem(add(space, id, "more"), 404, "message_not_found", retryable=False)


def test_growth_and_hints_of_a_private_room_reach_only_its_members(space: Workspace) -> None:
    space.let_in("robot")
    with space.socket(space.yan, "?answers=true") as member, space.socket(space.bob, "?answers=true") as other:
        space.wait_subscribed(2)
        add(space, id := start(space, "a", NAME), "b", room=NAME)
        assert next_frame(member, "Growth")["ID"] == id
        ts = space.bot.conversations_history(channel=space.vault)["messages"][-1]["ts"]
        space.bot.assistant_threads_setStatus(
            channel_id=space.vault, thread_ts=ts, status="is thinking", loading_messages=["a, b"]
        )
        hint = {
            "RoomName": NAME,
            "User": "robot",
            "Thread": space.message,
            "Status": "is thinking",
            "Loading": ["a, b"],
        }
        assert next_frame(member, "Hint") == hint
        space.post(space.zoe, "end", "hall")
        assert json.loads(other.recv(20))["Post"]["Message"] == "end"


@pytest.mark.parametrize(
    ("states", "shown"),
    [(["in_progress", "pending"], "step 0"), (["complete", "in_progress"], "step 1"), (["complete"], "")],
)
def test_the_task_that_runs_is_the_status_of_an_answer(space: Workspace, states: list[str], shown: str) -> None:
    place = {"channel": space.hall, "ts": space.bot.chat_startStream(channel=space.hall, thread_ts=None)["ts"]}
    chunks = [
        {"type": "task_update", "id": str(at), "title": f"step {at}", "status": state}
        for at, state in enumerate(states)
    ]
    with space.socket(space.zoe, "?answers=true") as page:
        space.wait_subscribed(1)
        space.bot.chat_appendStream(**place, chunks=chunks)
        assert next_frame(page, "Hint")["Status"] == shown

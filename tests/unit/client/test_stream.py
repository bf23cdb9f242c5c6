"""Client streams over broken connections: where they resume, what is repeated, and what is no longer available."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Awaitable, Callable
from typing import Any

import pytest
from websockets.asyncio.server import ServerConnection

from raftchat.client import (
    Access,
    Arrival,
    Client,
    Deleted,
    Edited,
    Event,
    MarkRefused,
    Presence,
    Reacted,
    Refused,
    Reset,
    stream,
)
from tests.unit.client.support import Ceiling, Clock, hello, node, post, run


def says(*frames: str, then: Callable[[ServerConnection], Awaitable[None]] | None = None) -> Any:
    async def handle(socket: ServerConnection) -> None:
        for frame in frames:
            await socket.send(frame)
        if then is not None:
            await then(socket)

    return handle


async def stay(socket: ServerConnection) -> None:
    await socket.wait_closed()


async def restart(socket: ServerConnection) -> None:
    await socket.close(1012)


async def break_off(socket: ServerConnection) -> None:
    socket.transport.abort()


async def take(chat: Client, count: int, rooms: tuple[str, ...] = (), **given: Any) -> list[Event]:
    async with chat.stream(rooms, **given) as stream:
        return [await anext(stream) for _ in range(count)]


def ids(events: list[Event]) -> list[int]:
    return [event.message.id for event in events if isinstance(event, Arrival)]


def test_it_goes_on_after_the_last_id_wherever_it_gets_hold_of_a_node() -> None:
    async def work() -> None:
        clock = Clock()
        async with (
            node(says(post(5), post(8), then=break_off), says(post(12), then=stay)) as (first, asked_first),
            node(says(post(8), post(9), then=restart)) as (second, asked_second),
            Client([first, second], clock=clock, random=Ceiling()) as chat,
        ):
            events = await take(chat, 4, ("a b",), since=3, epoch=2)
            assert ids(events) == [5, 8, 9, 12]
            assert asked_first == ["/ws?room=a+b&since=3&epoch=2", "/ws?room=a+b&since=9&epoch=2"]
            assert asked_second == ["/ws?room=a+b&since=8&epoch=2"]
            assert clock.slept == [0.1, 0.1]  # whoever spoke has not failed

    run(work())


def test_nodes_that_are_not_there_are_gone_round_with_longer_and_longer_waits() -> None:
    async def work() -> None:
        clock = Clock()
        async with node(says(post(1), then=stay)) as (url, _):
            async with Client(["http://127.0.0.1:1", "http://127.0.0.1:2", url], clock=clock, random=Ceiling()) as chat:
                (event,) = await take(chat, 1)
            assert isinstance(event, Arrival)
            assert (event.room, event.message.user, event.message.text) == ("r", "ada", "m1")
            assert clock.slept == [0.1, 0.2]

    run(work())


def test_what_becomes_of_messages_later_is_told_once_and_counts_where_it_goes_on() -> None:
    message = {"ID": 3, "PostedAt": "2026-01-31T12:00:00.000Z", "User": "ada", "Message": "new"}
    edited_message = {**message, "EditedAt": "2026-01-31T12:05:00.000Z"}
    edited = json.dumps({"RoomName": "r", "Edited": edited_message, "Index": 5})
    deleted = json.dumps({"RoomName": "r", "Deleted": {"ID": 1}, "Index": 6})

    async def work() -> None:
        async with (
            node(says(post(4), edited, then=break_off), says(edited, deleted, post(7), then=stay)) as (url, asked),
            Client([url], clock=Clock(), random=Ceiling()) as chat,
        ):
            first, second, third, last = await take(chat, 4, since=3, epoch=1)
            assert isinstance(second, Edited)
            assert (second.room, second.index, second.message.to_json()) == ("r", 5, edited_message)
            assert third == Deleted("r", 1, 6)
            assert ids([first, last]) == [4, 7]
            assert asked[1] == "/ws?since=5&epoch=1"

    run(work())


def test_a_reset_is_told_and_what_follows_counts_from_there() -> None:
    reset = json.dumps({"Reset": {"Reason": "epoch", "Epoch": 9, "Since": 2}})

    async def work() -> None:
        async with (
            node(says(reset, post(3), then=break_off), says(post(4), then=stay)) as (url, asked),
            Client([url], clock=Clock(), random=Ceiling()) as chat,
        ):
            told, *events = await take(chat, 3, since=50, epoch=1)
            assert isinstance(told, Reset)
            assert (told.reason, told.since, told.epoch) == ("epoch", 2, 9)
            assert ids(events) == [3, 4]
            assert asked[1] == "/ws?since=3&epoch=9"

    run(work())


@pytest.mark.parametrize("epoch", [None, 1])
def test_a_stream_learns_where_it_stands_before_anything_comes(epoch: int | None) -> None:
    """An epoch without a position says nothing: that of another life of the cluster stayed beside a number of this."""

    async def work() -> None:
        async with (
            node(says(hello(2, epoch=9), then=break_off), says(post(4), then=stay)) as (url, asked),
            Client([url], clock=Clock(), random=Ceiling()) as chat,
        ):
            assert ids(await take(chat, 1, epoch=epoch)) == [4]
            assert asked == ["/ws?epoch=0", "/ws?since=2&epoch=9"]

    run(work())


def test_heartbeats_and_frames_of_kinds_to_come_are_no_events() -> None:
    async def work() -> None:
        frames = [hello(3), '{"Heartbeat":4}', '{"Poll":{"User":"x"}}', post(5)]
        async with node(says(*frames, then=stay)) as (url, _), Client([url], clock=Clock()) as chat:
            assert ids(await take(chat, 1)) == [5]

    run(work())


def test_a_stream_has_begun_once_it_is_entered() -> None:
    async def work() -> None:
        asked_for = asyncio.Event()

        async def answer(socket: ServerConnection) -> None:
            await socket.send(hello(7))
            await asked_for.wait()
            await says(post(8), then=stay)(socket)

        async with (
            node(break_off, answer) as (url, asked),
            Client([url], clock=Clock()) as chat,
            chat.stream() as stream,
        ):
            assert (stream.position, stream.epoch, stream.node) == (7, 1, url)
            asked_for.set()
            assert ids([await anext(stream)]) == [8]
            assert len(asked) == 2

    run(work())


def test_a_heartbeat_says_that_nothing_is_missing_up_to_there() -> None:
    async def work() -> None:
        async with (
            node(says(hello(7), '{"Heartbeat":9}', then=break_off), says(post(12), then=stay)) as (url, asked),
            Client([url], clock=Clock()) as chat,
        ):
            await take(chat, 1, ("r",))
            assert asked[1] == "/ws?room=r&since=9&epoch=1"

    run(work())


def test_what_is_given_up_between_hello_and_a_reset_is_reset_later() -> None:
    reset = json.dumps({"Reset": {"Reason": "epoch", "Epoch": 9, "Since": 60}})

    async def work() -> None:
        again = says(hello(60, epoch=9), reset, then=stay)
        async with (
            node(says(hello(60, epoch=9), then=break_off), again) as (url, asked),
            Client([url], clock=Clock()) as chat,
        ):
            (told,) = await take(chat, 1, since=50, epoch=1)
            assert isinstance(told, Reset)
            assert asked == ["/ws?since=50&epoch=1"] * 2

    run(work())


def test_a_room_that_becomes_private_or_is_opened_is_told() -> None:
    frames = ['{"RoomName":"r","Role":null}', '{"RoomName":"r","Role":"member"}', '{"RoomName":"r","Private":false}']

    async def work() -> None:
        async with node(says(hello(7), *frames, then=stay)) as (url, _), Client([url], clock=Clock()) as chat:
            events = await take(chat, 3)
            assert events == [Access("r", True, None), Access("r", True, "member"), Access("r", False, None)]

    run(work())


def test_whoever_waits_for_less_than_a_node_that_hangs_takes_is_sent_to_the_next_one(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("raftchat.client.stream._OPEN_TIMEOUT_S", 0.4)

    async def work() -> None:
        async def hang(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            await reader.read()
            writer.close()

        async with (
            await asyncio.start_server(hang, "127.0.0.1", 0) as hung,
            node(says(hello(7), then=break_off)) as (first, _),
            node(says(post(8), then=stay)) as (last, _),
        ):
            middle = f"http://127.0.0.1:{hung.sockets[0].getsockname()[1]}"
            async with Client([first, middle, last], clock=Clock()) as chat, chat.stream() as stream:
                for _ in range(3):
                    with pytest.raises(TimeoutError):
                        await asyncio.wait_for(anext(stream), 0.1)
                assert ids([await asyncio.wait_for(anext(stream), 4)]) == [8]

    run(work())


def test_whoever_waits_for_the_next_event_can_be_cancelled_and_the_connection_goes() -> None:
    async def work() -> None:
        gone = asyncio.Event()

        async def until_closed(socket: ServerConnection) -> None:
            await socket.wait_closed()
            gone.set()

        async with node(says(post(5), then=until_closed)) as (url, _), Client([url], clock=Clock()) as chat:
            seen = asyncio.Event()

            async def follow() -> None:
                async with chat.stream() as stream:
                    async for _ in stream:
                        seen.set()

            task = asyncio.create_task(follow())
            await seen.wait()
            task.cancel()
            with pytest.raises(asyncio.CancelledError):
                await task
            await gone.wait()

    run(work())


def test_after_a_wait_that_was_cancelled_it_goes_on_without_a_gap() -> None:
    async def work() -> None:
        may_go_on = asyncio.Event()

        async def go_on(socket: ServerConnection) -> None:
            await may_go_on.wait()
            await says(post(6), then=stay)(socket)

        async with (
            node(says(post(5), then=go_on)) as (url, asked),
            Client([url], clock=Clock()) as chat,
            chat.stream(since=4, epoch=1) as stream,
        ):
            events = [await anext(stream)]
            with pytest.raises(TimeoutError):
                await asyncio.wait_for(anext(stream), 0.05)
            may_go_on.set()
            async for event in stream:
                events.append(event)
                break
            assert ids(events) == [5, 6]
            assert asked == ["/ws?since=4&epoch=1"]

    run(work())


def test_whoever_asks_while_another_task_waits_disturbs_nobody() -> None:
    async def work() -> None:
        ready = asyncio.Event()

        async def later(socket: ServerConnection) -> None:
            await socket.send(hello(4))
            await ready.wait()
            await socket.send(post(5))
            await stay(socket)

        async with node(later) as (url, asked), Client([url], clock=Clock()) as chat, chat.stream() as stream:
            first = asyncio.ensure_future(anext(stream))
            await asyncio.sleep(0)  # it begins
            with pytest.raises(RuntimeError):
                await anext(stream)
            ready.set()
            assert ids([await first]) == [5]
            assert len(asked) == 1

    run(work())


def test_a_stream_that_was_left_ends() -> None:
    async def work() -> None:
        async with node(says(post(5), then=stay)) as (url, _), Client([url], clock=Clock()) as chat:
            async with chat.stream() as stream:
                await anext(stream)
            assert stream.node is None
            assert [event async for event in stream] == []

    run(work())


@pytest.mark.parametrize("status", [414, 422, 431])
def test_what_every_node_would_refuse_is_raised(status: int) -> None:
    from websockets.asyncio.server import serve

    def refuse(socket: ServerConnection, request: Any) -> Any:
        return socket.respond(status, "no such room name")

    async def work() -> None:
        async with serve(stay, "127.0.0.1", 0, process_request=refuse) as server:
            port = next(iter(server.sockets)).getsockname()[1]
            async with Client([f"http://127.0.0.1:{port}"], clock=Clock()) as chat:
                with pytest.raises(Refused) as refused:
                    await take(chat, 1)
                assert refused.value.problem.status == status

    run(work())


def test_a_token_that_is_missing_or_over_is_raised_each_time_it_is_asked() -> None:
    async def forbid(socket: ServerConnection) -> None:
        await socket.close(1008, "login_required")

    async def work() -> None:
        async with (
            node(says(hello(4), then=forbid), forbid, forbid) as (url, asked),
            Client([url], clock=Clock()) as chat,
            chat.stream() as stream,
        ):
            for times in (1, 2, 3):
                with pytest.raises(Refused) as refused:
                    await anext(stream)
                assert (refused.value.problem.status, refused.value.problem.code) == (1008, "login_required")
                assert len(asked) == times

    run(work())


def test_a_heartbeat_is_no_step_back() -> None:
    """That of a node which is behind the last one: what came from there would come again."""

    async def work() -> None:
        beat = json.dumps({"Heartbeat": 5})
        async with (
            node(says(hello(0), post(8), beat, then=break_off), says(post(8), post(9), then=stay)) as (url, asked),
            Client([url], clock=Clock(), random=Ceiling()) as chat,
        ):
            assert ids(await take(chat, 2, since=0)) == [8, 9]
            assert asked[1].endswith("since=8&epoch=1")

    run(work())


def test_a_node_that_falls_silent_is_left(monkeypatch: pytest.MonkeyPatch) -> None:
    """Its connection looks open: it was cut off without a word."""
    monkeypatch.setattr(stream, "SILENCE_MAX_S", 0.3)

    async def work() -> None:
        async with (
            node(says(hello(0), post(1), then=stay)) as (silent, _),
            node(says(post(2), then=stay)) as (other, asked),
            Client([silent, other], clock=Clock(), random=Ceiling()) as chat,
        ):
            assert ids(await take(chat, 2, since=0)) == [1, 2]
            assert asked[0].endswith("since=1&epoch=1")

    run(work())


def test_a_compact_stream_unpacks_lists_and_marks_only_at_a_node_that_takes_marks() -> None:
    async def refuse(socket: ServerConnection) -> None:
        mark = json.loads(await socket.recv())
        await socket.send(json.dumps({"Error": {"code": "overloaded", "retryable": True}, "Key": None, **mark}))
        await socket.close(1012)

    frames = [
        {"Hello": {"Epoch": 1, "Since": 5, "Compact": True}},
        {"Present": {"Online": ["ada"], "Offline": ["bob"]}},
        {"RoomName": "r", "Reacted": {"ID": 2, "Emoji": "👍", "Added": ["ada"], "Removed": []}, "AsOf": 9},
    ]

    async def work() -> None:
        async with (
            node(says(*map(json.dumps, frames), then=refuse), says(hello(5), post(6), then=stay)) as (url, asked),
            Client([url], clock=Clock(), random=Ceiling()) as chat,
            chat.stream(compact=True) as events,
        ):
            assert await events.mark_read("r", 4)
            assert [await anext(events) for _ in range(4)] == [
                Presence("ada", True),
                Presence("bob", False),
                Reacted("r", 2, "👍", ("ada",), ()),
                MarkRefused("r", 4, "overloaded", True),
            ]
            assert ids([await anext(events)]) == [6]
            assert not await events.mark_read("r", 6)
            assert asked[1] == "/ws?since=5&epoch=1&compact=true"

    run(work())

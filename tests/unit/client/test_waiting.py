"""Waiting for a stream's next event with any timeout, however short, and closing a stream during a wait."""

from __future__ import annotations

import asyncio
from typing import Any

import pytest
from websockets.asyncio.server import ServerConnection

from raftchat.client import Access, Arrival, Client, Event, Stream
from tests.unit.client.support import Clock, hello, node, post, run


async def poll(stream: Stream, wait_s: float, times: int) -> Event | None:
    for _ in range(times):
        try:
            return await asyncio.wait_for(anext(stream), wait_s)
        except TimeoutError:
            pass
    return None


def test_short_waits_hear_a_node_that_takes_longer_to_answer() -> None:
    """Each wait that ended took its connection along, so the next one began anew, and none heard anything ever."""

    async def work() -> None:
        async def break_off(socket: ServerConnection) -> None:
            await socket.send(hello(7))
            socket.transport.abort()

        async def slow(socket: ServerConnection) -> None:
            await asyncio.sleep(0.2)
            await socket.send(post(8))
            await socket.wait_closed()

        async with (
            node(break_off, *[slow] * 40) as (url, asked),
            Client([url], clock=Clock()) as chat,
            chat.stream() as stream,
        ):
            event = await poll(stream, 0.05, 40)
            assert isinstance(event, Arrival)
            assert asked == ["/ws?epoch=0", "/ws?since=7&epoch=1"]

    run(work())


def test_who_may_see_a_room_is_told_also_between_two_waits() -> None:
    """No node repeats it over another connection."""

    async def work() -> None:
        may_tell = asyncio.Event()

        async def tell(socket: ServerConnection) -> None:
            await socket.send(hello(7))
            await may_tell.wait()
            await socket.send('{"RoomName":"r","Role":null}')
            await socket.wait_closed()

        async def greet(socket: ServerConnection) -> None:
            await socket.send(hello(7))
            await socket.wait_closed()

        async with node(tell, greet) as (url, _), Client([url], clock=Clock()) as chat, chat.stream() as stream:
            assert await poll(stream, 0.05, 1) is None
            may_tell.set()
            await asyncio.sleep(0.05)
            assert await poll(stream, 1, 1) == Access("r", True, None)

    run(work())


def test_what_came_while_nobody_waited_does_not_count_as_given() -> None:
    async def work() -> None:
        may_tell = asyncio.Event()

        async def tell(socket: ServerConnection) -> None:
            await socket.send(hello(7))
            await may_tell.wait()
            await socket.send(post(8))
            await socket.wait_closed()

        async with node(tell) as (url, _), Client([url], clock=Clock()) as chat:
            async with chat.stream() as stream:
                assert await poll(stream, 0.05, 1) is None
                may_tell.set()
                await asyncio.sleep(0.05)
            assert (stream.position, stream.node) == (7, None)

    run(work())


def test_a_stream_that_is_closed_ends_for_who_waits() -> None:
    """Its closing failed, and the wait went on."""

    async def work() -> None:
        async def greet(socket: ServerConnection) -> None:
            await socket.send(hello(7))
            await socket.wait_closed()

        async with node(greet) as (url, _), Client([url], clock=Clock()) as chat:
            async with chat.stream() as stream:
                waiting = asyncio.ensure_future(anext(stream, None))
                await asyncio.sleep(0.05)
            assert await asyncio.wait_for(waiting, 1) is None

    run(work())


def test_a_stream_that_is_entered_again_goes_on() -> None:
    """It connected, and ended at once without a word."""

    async def work() -> None:
        async def tell(socket: ServerConnection) -> None:
            await socket.send(hello(7))
            await socket.send(post(8))
            await socket.send(post(9))
            await socket.wait_closed()

        async with node(tell, tell) as (url, asked), Client([url], clock=Clock()) as chat:
            stream = chat.stream()
            ids = []
            for _ in range(2):
                async with stream:
                    async for event in stream:
                        assert isinstance(event, Arrival)
                        ids.append(event.message.id)
                        break
            assert ids == [8, 9]
            assert asked[1] == "/ws?since=8&epoch=1"

    run(work())


def test_nothing_is_lost_if_a_stream_is_entered_after_its_first_event() -> None:
    """To enter it took the second one, and gave it to nobody."""

    async def work() -> None:
        async def tell(socket: ServerConnection) -> None:
            assert socket.request is not None
            await socket.send(hello(7))
            for id in (8, 9):
                if f"since={id}" not in socket.request.path:
                    await socket.send(post(id))
            await socket.wait_closed()

        async with node(tell, tell) as (url, _), Client([url], clock=Clock()) as chat:
            stream = chat.stream(since=7, epoch=1)
            events = [await anext(stream)]
            async with stream:
                events.append(await asyncio.wait_for(anext(stream), 1))
            assert [event.message.id for event in events if isinstance(event, Arrival)] == [8, 9]

    run(work())


@pytest.mark.parametrize("rooms", ["general", ["general"]])
def test_one_room_may_be_named_by_itself(rooms: Any) -> None:
    """Its letters were taken for rooms, in which nobody ever says anything."""

    async def work() -> None:
        async def greet(socket: ServerConnection) -> None:
            await socket.send(hello(7))

        async with node(greet) as (url, asked), Client([url], clock=Clock()) as chat, chat.stream(rooms):
            assert asked == ["/ws?room=general&epoch=0"]

    run(work())

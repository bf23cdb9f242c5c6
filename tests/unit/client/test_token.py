"""A client with an API token, against a worker: what it may do, and what it sees when the token is revoked."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from pathlib import Path

import pytest

from raftchat.client import Access, Arrival, Client, Refused
from tests.support.rest import bearer
from tests.support.server.fixtures import worker
from tests.support.server.people import FAST, PASSWORD, member
from tests.support.server.worker import Worker, running

__all__ = ["worker"]


def test_a_program_posts_under_its_own_name_until_its_token_is_revoked(worker: Worker) -> None:
    token = member(worker, "bot")

    async def work() -> None:
        url = f"http://127.0.0.1:{worker.port}"
        async with Client([url], token=token) as chat, Client([url]) as guest:
            async with chat.stream(since=0) as stream:
                await chat.post("a", "hello")
                event = await anext(stream)
                assert isinstance(event, Arrival)
                assert (event.message.user, event.message.text) == ("bot", "hello")
                with pytest.raises(Refused) as refused:
                    await guest.post("a", "not me", user="bot")
                assert refused.value.problem.code == "name_registered"
                worker.client.post("/logout", headers=bearer(token))
                # The socket is closed, and no node takes it back.
                with pytest.raises(Refused) as refused:
                    await anext(stream)
                assert refused.value.problem.code == "token_invalid"
            with pytest.raises(Refused):
                await chat.messages("a")

    asyncio.run(asyncio.wait_for(work(), 60))


def test_a_name_of_dots_is_that_of_nobody_and_its_room_stays(worker: Worker) -> None:
    token = member(worker, "zoe")

    async def work() -> None:
        async with Client([f"http://127.0.0.1:{worker.port}"], token=token) as chat:
            await chat.set_private("board")
            for user in (".", ".."):
                with pytest.raises(Refused) as refused:
                    await chat.remove_member("board", user)
                assert refused.value.problem.code == "account_not_found"
            assert [one.user for one in await chat.members("board")] == ["zoe"]
            # The second time, the node recognises the head.
            for ask in (chat.messages, chat.messages, lambda room: chat.post(room, "x")):
                for room in (".", ".."):
                    with pytest.raises(Refused) as refused:
                        await ask(room)
                    assert refused.value.problem.code == "room_dot"

    asyncio.run(asyncio.wait_for(work(), 60))


def test_whoever_watches_a_room_hears_that_it_becomes_private_and_is_opened(worker: Worker) -> None:
    token = member(worker, "root", Role="admin")

    async def work() -> None:
        url = f"http://127.0.0.1:{worker.port}"
        async with Client([url], token=token) as admin, Client([url]) as guest:
            await guest.post("open", "hello", user="ada")
            async with guest.stream(["open", "closed"]) as stream:
                await admin.set_private("open")
                assert await anext(stream) == Access("open", True, None)
                await admin.set_private("closed")
                await admin.set_private("closed", False)
                assert await anext(stream) == Access("closed", False, None)

    asyncio.run(asyncio.wait_for(work(), 60))


def test_a_guest_is_told_where_there_are_none(tmp_path: Path) -> None:
    async def work(url: str) -> None:
        async with Client([url]) as guest:
            with pytest.raises(Refused) as refused:
                await guest.stream().__aenter__()
            assert refused.value.problem.code == "login_required"

    with running(tmp_path, config=replace(FAST, auth="required", socket_login_timeout_ms=100)) as worker:
        asyncio.run(asyncio.wait_for(work(f"http://127.0.0.1:{worker.port}"), 60))


def test_a_login_counts_for_requests_and_streams_until_the_logout(worker: Worker) -> None:
    member(worker, "zoe")

    async def work() -> None:
        async with Client([f"http://127.0.0.1:{worker.port}"]) as chat:
            await chat.login("zoe", PASSWORD)
            await chat.set_private("board")
            async with chat.stream(since=0) as stream:
                posted = await chat.post("board", "between us")
                event = await anext(stream)
                assert isinstance(event, Arrival)
                assert (event.message.id, event.message.user, posted.before) == (posted.id, "zoe", False)
                await chat.logout()
                # The node ends it with the login, and a guest may hear nothing of that room.
                with pytest.raises(Refused, match="token_invalid"):
                    await anext(stream)
            with pytest.raises(Refused, match="room_private"):
                await chat.post("board", "x", user="guest")
            with pytest.raises(Refused, match="login_failed"):
                await chat.login("zoe", "wrong")

    asyncio.run(asyncio.wait_for(work(), 60))

"""The peer transport on real loopback sockets: peers connect and reconnect, and a misbehaving one harms no other."""

from __future__ import annotations

import asyncio
import contextlib
import gc
import logging
import os
import re
import socket
from dataclasses import replace
from typing import Any

import pytest

from raftchat.config import Config
from raftchat.peers import local_users
from raftchat.peers.codec import Forward, WireMessage, encode
from raftchat.peers.handshake import Dialled
from raftchat.raft.messages import AppendReply, TimeoutNow
from tests.support.raft.transport import CONFIG, Node, listen, run, two, urls
from tests.support.timing import limits
from tests.support.waiting import until


def test_messages_arrive_in_order_with_their_sender() -> None:
    async def scenario() -> None:
        one, other = await two()
        messages: list[WireMessage] = [AppendReply(1, term, True, term * 7) for term in range(1, 400)]
        messages.insert(200, Forward(3, b"x" * 1_000_000))
        for message in messages:
            assert one.send(2, message)
        await until("all there", lambda: len(other.got) == len(messages))
        assert other.got == [(1, message) for message in messages]
        await one.peers.close()
        await other.peers.close()

    run(scenario())


def test_a_node_that_comes_back_is_found_again_and_the_loss_is_told() -> None:
    async def scenario() -> None:
        one, other = await two()
        members = one.members
        port = int(members[2].rsplit(":", 1)[1])
        await other.peers.close()
        await until("loss noticed", lambda: not one.peers.connected(2))
        assert 2 in one.broken
        assert not one.send(2, TimeoutNow(1, 1))
        again = Node(2, members)
        sock = socket.create_server(("127.0.0.1", port))
        sock.setblocking(False)
        await again.peers.start([sock])
        await until("found again", lambda: one.peers.connected(2) and again.peers.connected(1))
        assert one.send(2, TimeoutNow(1, 5))
        await until("arrived", lambda: again.got == [(1, TimeoutNow(1, 5))])
        await one.peers.close()
        await again.peers.close()

    run(scenario())


async def connected_as(node: int, to: int, url: str) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
    """A connection that claims to be `node`, its handshake done."""
    reader, writer = await asyncio.open_connection("127.0.0.1", int(url.rsplit(":", 1)[1]))
    writer.write(Dialled("c1", node, to, "localhost").request)
    head = await reader.readuntil(b"\r\n\r\n")
    assert b" 101 " in head
    return reader, writer


def test_a_bad_frame_closes_the_connection_with_one_line(caplog: pytest.LogCaptureFixture) -> None:
    async def scenario() -> None:
        sock = listen()
        node = Node(1, {1: "http://127.0.0.1:1", **urls({2: sock})})
        mine = listen()
        await node.peers.start([mine])
        url = urls({1: mine})[1]
        good = b"".join(encode(TimeoutNow(2, 3)))
        bad = bytearray(good)
        bad[-1] ^= 1
        reader, writer = await connected_as(2, 1, url)
        writer.write(good + bytes(bad) + good + bytes(bad))
        assert await reader.read() == b""
        assert node.got == [(2, TimeoutNow(2, 3))]
        writer.close()
        # Others are served on, and so is the same peer when it comes back.
        reader, writer = await connected_as(2, 1, url)
        writer.write(good)
        await until("served again", lambda: len(node.got) == 2)
        writer.close()
        await node.peers.close()
        sock.close()

    with caplog.at_level(logging.ERROR):
        run(scenario())
    assert len([r for r in caplog.records if "bad frame" in r.getMessage()]) == 1


@pytest.mark.parametrize("gives_up", [True, False], ids=["peer that gave up", "other user who waits"])
def test_a_request_from_before_the_start_is_refused_and_warned_of_only_if_its_caller_still_waits(
    caplog: pytest.LogCaptureFixture, monkeypatch: pytest.MonkeyPatch, gives_up: bool
) -> None:
    async def scenario() -> None:
        mine = listen()
        node = Node(1, urls({1: mine, 2: listen()}))
        with socket.create_connection(mine.getsockname()) as early:
            early.sendall(Dialled("c1", 2, 1, "localhost").request)
            if gives_up:
                early.close()
            else:
                monkeypatch.setattr(local_users, "owner_of_peer", lambda sock: os.geteuid() + 1)
            await node.peers.start([mine])
            await until("refused", lambda: "Refused" in caplog.text)
        await node.peers.close()

    with caplog.at_level(logging.INFO):
        run(scenario())
    (refusal,) = (record for record in caplog.records if "Refused" in record.message)
    assert (refusal.levelname, "key" in refusal.message) == (("INFO", False) if gives_up else ("WARNING", True))


def test_who_connects_again_owes_nothing_any_more() -> None:
    """An answer may have been dropped while there was no connection to send it on: it is not waited for."""

    async def scenario() -> None:
        mine = listen()
        node = Node(1, urls({1: mine, 2: listen()}))
        await node.peers.start([mine])
        url = urls({1: mine})[1]
        _, writer = await connected_as(2, 1, url)
        writer.close()
        await until("lost", lambda: node.broken == [2, 2])
        _, writer = await connected_as(2, 1, url)
        await until("told", lambda: node.broken == [2, 2, 2])
        writer.close()
        await node.peers.close()

    run(scenario())


def test_a_newer_connection_of_a_peer_replaces_the_older(caplog: pytest.LogCaptureFixture) -> None:
    async def scenario() -> None:
        other = listen()
        node = Node(1, {1: "http://127.0.0.1:1", **urls({2: other})})
        mine = listen()
        await node.peers.start([mine])
        url = urls({1: mine})[1]
        old_reader, old = await connected_as(2, 1, url)
        _, new = await connected_as(2, 1, url)
        assert await old_reader.read() == b""
        assert node.broken == [2, 2], "each connection is a new beginning"
        new.write(b"".join(encode(TimeoutNow(2, 3))))
        await until("heard", lambda: node.got == [(2, TimeoutNow(2, 3))])
        old.close()
        new.close()
        await node.peers.close()
        other.close()

    run(scenario())


def test_a_peer_that_does_not_read_costs_bounded_memory_and_is_cut_off_at_last() -> None:
    config = replace(CONFIG, peer_send_buffer_max_bytes=1_000_000, election_timeout_ms=10_000)

    async def scenario() -> None:
        deaf = listen()
        node = Node(1, {1: "http://127.0.0.1:1", **urls({2: deaf})}, config)
        await node.peers.start([listen()])
        loop = asyncio.get_running_loop()
        accepted, _ = await loop.sock_accept(deaf)
        accepted.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        request = b""
        while b"\r\n\r\n" not in request:
            request += await loop.sock_recv(accepted, 4096)
        await loop.sock_sendall(
            accepted,
            b"HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: raft-chat/1\r\n"
            b"Raft-Chat-Cluster: c1\r\nRaft-Chat-Node: 2\r\nRaft-Chat-Level: 6\r\n\r\n",
        )
        await until("connected", lambda: node.peers.connected(2))
        connection = node.peers._diallers[2].connection
        assert connection is not None
        refused = 0
        for _ in range(300):
            refused += not node.send(2, Forward(1, b"x" * 100_000))
            assert connection.waiting_bytes <= config.peer_send_buffer_max_bytes
            await asyncio.sleep(0)
        assert refused > 100
        assert node.peers.connected(2), "it may only be slow"
        assert node.send(2, AppendReply(1, 1, True, 1)), "small messages still have room"
        for _ in range(100_000):
            if not node.send(2, AppendReply(1, 1, True, 1)):
                break
        await until("cut off", lambda: 2 in node.broken)
        accepted.close()
        deaf.close()
        await node.peers.close()

    run(scenario())


def test_whoever_does_not_say_who_he_is_is_closed(caplog: pytest.LogCaptureFixture) -> None:
    async def scenario() -> None:
        mine = listen()
        node = Node(1, {1: "http://127.0.0.1:1"})
        await node.peers.start([mine])
        port = mine.getsockname()[1]
        # More than may shake hands at a time are closed at once, the others when their time is over.
        with limits(CONFIG, peer_handshake_timeout_ms=100):
            silent = [await asyncio.open_connection("127.0.0.1", port) for _ in range(10)]
            began = asyncio.get_running_loop().time()
            for reader, writer in silent:
                with contextlib.suppress(ConnectionResetError):
                    assert await reader.read() == b""
                writer.close()
        assert asyncio.get_running_loop().time() - began < 5
        assert not node.peers._all_incoming
        reader, writer = await asyncio.open_connection("127.0.0.1", port)
        writer.write(b"GET / HTTP/1.1\r\nHost: a\r\n\r\n")
        assert (await reader.read()).startswith(b"HTTP/1.1 404 ")
        writer.close()
        await node.peers.close()

    run(scenario())


def test_more_than_may_shake_hands_at_a_time_are_closed_at_once() -> None:
    async def scenario() -> None:
        mine = listen()
        node = Node(1, {1: "http://127.0.0.1:1"})
        await node.peers.start([mine])
        silent = [await asyncio.open_connection("127.0.0.1", mine.getsockname()[1]) for _ in range(10)]
        await until("the rest closed", lambda: len(node.peers._all_incoming) == CONFIG.peer_handshakes_max)
        for _, writer in silent:
            writer.close()
        await node.peers.close()

    run(scenario())


def test_a_second_node_with_an_id_does_not_displace_the_one_at_its_url(caplog: pytest.LogCaptureFixture) -> None:
    """As when a command line is copied to another machine. Once the first is gone, the second may come."""

    async def scenario() -> None:
        one, other = await two()
        second = Node(2, one.members)
        second.peers._process = 4711
        await second.peers.start([listen()])
        await until("it is refused, and told", lambda: "Two were started with --id 2" in caplog.text)
        for _ in range(20):
            assert one.peers.connected(2)
            assert other.send(1, TimeoutNow(2, 5))
            await asyncio.sleep(0.01)
        assert not second.peers.connected(1)
        assert 2 not in one.broken[1:], "the connection was never another's"
        await other.peers.close()
        await until("it takes its place", lambda: second.peers.connected(1))
        await one.peers.close()
        await second.peers.close()

    run(scenario())


def test_one_peer_alone_sends_nobody_away() -> None:
    """Its files may be those of another cluster. Once no other takes this node for a member, it is believed."""

    async def scenario() -> None:
        sockets = {number: listen() for number in (1, 2, 3)}
        one, two, three = (Node(number, urls(sockets)) for number in sockets)
        told: list[tuple[int, int]] = []
        one.peers._events.on_not_member = lambda peer, index: told.append((peer, index))
        three.members = {number: url for number, url in three.members.items() if number != 1}
        three.peers._node.members_at = lambda: 57
        refusals = 0
        not_member = one.peers.not_member

        def counted(peer: int, index: int) -> None:
            nonlocal refusals
            refusals += 1
            not_member(peer, index)

        one.peers.not_member = counted  # type: ignore[method-assign]
        await two.peers.start([sockets[2]])
        await one.peers.start([sockets[1]])
        await until("one of them takes it for a member", lambda: one.peers.connected(2))
        await three.peers.start([sockets[3]])
        await until("the other does not, again and again", lambda: refusals > 3)
        assert told == []
        await two.peers.close()
        await until("nobody does", lambda: told)
        assert set(told) == {(3, 57)}
        await one.peers.close()
        await three.peers.close()

    run(scenario())


def test_nodes_of_two_clusters_tell_each_other_why_not_once(caplog: pytest.LogCaptureFixture) -> None:
    async def scenario() -> None:
        sockets = {1: listen(), 2: listen()}
        one, other = Node(1, urls(sockets), cluster="c1"), Node(2, urls(sockets), cluster="c2")
        await one.peers.start([sockets[1]])
        await other.peers.start([sockets[2]])
        told = lambda: [r for r in caplog.records if "Cannot connect" in r.getMessage() and "403" in r.getMessage()]  # noqa: E731
        await until("told", lambda: len(told()) == 2)
        await asyncio.sleep(0.2)
        assert len(told()) == 2
        assert not one.peers.connected(2)
        await one.peers.close()
        await other.peers.close()

    with caplog.at_level(logging.INFO):
        run(scenario())


def test_whoever_is_refused_again_and_again_is_told_once_with_a_plain_address(
    caplog: pytest.LogCaptureFixture,
) -> None:
    async def scenario() -> None:
        one, other = await two()
        for _ in range(5):
            url = one.members[1].removeprefix("http://")
            host, port = url.split(":")
            reader, writer = await asyncio.open_connection(host, int(port))
            writer.write(b"GET / HTTP/1.1\r\nHost: x\r\n\r\n")
            assert b"404" in await reader.readline()
            writer.close()
        await one.peers.close()
        await other.peers.close()

    run(scenario())
    (refused,) = [r for r in caplog.records if "Refused a connection" in r.getMessage()]
    assert re.fullmatch(r"127\.0\.0\.1:\d+", vars(refused)["from"])


def test_a_peer_that_is_down_or_ending_is_told_in_plain_words_and_is_no_warning(
    caplog: pytest.LogCaptureFixture,
) -> None:
    async def scenario() -> None:
        mine, other = listen(), listen()
        node = Node(1, urls({1: mine, 2: other}))

        def said(words: str) -> bool:
            return any(words in record.getMessage() for record in caplog.records)

        # It accepts and hangs up at once, as a node does that is ending; then it is gone.
        ending = await asyncio.get_running_loop().create_server(_HangsUp, sock=other)
        await node.peers.start([mine])
        await until("hung up", lambda: said("closed during the handshake"))
        ending.close()
        await ending.wait_closed()
        await until("gone", lambda: said("Connection refused"))
        await node.peers.close()

    with caplog.at_level(logging.INFO):
        run(scenario())
    told = [record for record in caplog.records if "Cannot connect" in record.getMessage()]
    assert {record.levelname for record in told} == {"INFO"}
    assert all(record.getMessage().startswith("Cannot connect to a peer, will keep trying: ") for record in told)
    assert not [record for record in told if "event" in record.getMessage() or "Errno" in record.getMessage()]


class _HangsUp(asyncio.Protocol):
    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        transport.close()


def test_a_name_that_turns_out_to_be_unknown_after_the_time_out_is_no_failure_of_the_node() -> None:
    """As when name servers are down: what nobody waits for any more went to the loop's handler, which ends a node."""

    async def scenario() -> None:
        loop = asyncio.get_running_loop()
        unexpected: list[dict[str, Any]] = []
        loop.set_exception_handler(lambda _, context: unexpected.append(context))
        node = Node(1, {1: "http://127.0.0.1:1"})
        for _ in range(20):
            dialling = asyncio.create_task(node.peers.dial(2, "http://nobody.invalid:1", lambda addresses: None))
            await asyncio.sleep(0)
            dialling.cancel()
            with contextlib.suppress(asyncio.CancelledError):
                await dialling
        with contextlib.suppress(OSError):
            await loop.getaddrinfo("nobody.invalid", 1)
        await asyncio.sleep(0.05)
        gc.collect()
        assert not unexpected

    run(scenario())


def test_a_member_that_is_gone_is_let_go_and_a_new_one_dialled() -> None:
    async def scenario() -> None:
        one, other = await two()
        third = listen()
        newcomer = Node(3, {**one.members, **urls({3: third})})
        await newcomer.peers.start([third])
        one.members = {1: one.members[1], **urls({3: third})}
        one.peers.refresh()
        await until("connected to the new one", lambda: one.peers.connected(3) and newcomer.peers.connected(1))
        await until("let go", lambda: not one.peers.connected(2) and 2 not in one.peers._incoming)
        assert not one.send(2, TimeoutNow(1, 1))
        for node in (one, other, newcomer):
            await node.peers.close()

    run(scenario())


def test_delays_between_attempts_grow_and_are_jittered() -> None:
    async def scenario() -> None:
        node = Node(1, {1: "http://127.0.0.1:1"}, Config())
        delays = [[node.peers.redial_delay_s(attempt) for _ in range(50)] for attempt in range(30)]
        for attempt, sample in enumerate(delays):
            full = min(1.0, 0.05 * 2**attempt)
            assert full / 2 <= min(sample) < max(sample) <= full
            assert len(set(sample)) == 50
        await node.peers.close()

    run(scenario())

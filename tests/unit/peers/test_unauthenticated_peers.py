"""Connections without the cluster key at the peer port: nothing they send is delivered, and each is logged once."""

from __future__ import annotations

import asyncio
import contextlib
import gc
import logging
import random
import socket
import tracemalloc
from collections.abc import AsyncIterator
from dataclasses import replace

import pytest

from raftchat.peers.codec import Forward, WireMessage, encode
from raftchat.peers.handshake import Accepted, Continue, Dialled, Welcome
from raftchat.peers.key_proof import ClusterKeys
from raftchat.peers.sealed_frames import opening, seal
from raftchat.peers.security import PeerSecurity
from raftchat.raft.messages import AppendReply, RequestVote, TimeoutNow
from tests.support.raft.transport import CONFIG, Node, listen, run, two, urls
from tests.support.timing import limits
from tests.support.waiting import until

KEYED, STRANGE = PeerSecurity(ClusterKeys([b"k" * 32])), PeerSecurity(ClusterKeys([b"s" * 32]))
FORGED: list[WireMessage] = [TimeoutNow(2, 7), RequestVote(2, (1 << 61), 9, 9, False, False)]


def refusals(caplog: pytest.LogCaptureFixture) -> list[str]:
    return [r.getMessage() for r in caplog.records if "Refused a conn" in r.getMessage() or "bad fr" in r.getMessage()]


async def exchange(port: int, *sent: bytes) -> bytes:
    """Each after an answer came; all that came until the connection was closed."""
    reader, writer = await asyncio.open_connection("127.0.0.1", port)
    came = b""
    with contextlib.suppress(ConnectionError):
        for data in sent:
            writer.write(data)
            came += await reader.read(4096)
        async with asyncio.timeout(30):
            came += await reader.read()
    writer.close()
    return came


def as_member(security: PeerSecurity | None, cluster: str = "c1") -> Dialled:
    keys = security.keys if security else None
    return Dialled(cluster, 2, 1, "h", keys=keys, nonce=KEYED.nonce() if keys else b"")


async def proved(port: int, dialled: Dialled) -> tuple[asyncio.StreamReader, asyncio.StreamWriter, Welcome]:
    """A connection of somebody who has the key."""
    reader, writer = await asyncio.open_connection("127.0.0.1", port)
    writer.write(dialled.request)
    while True:
        outcome = dialled.feed(await reader.read(4096))
        if isinstance(outcome, Continue):
            writer.write(outcome.data)
        elif isinstance(outcome, Welcome):
            return reader, writer, outcome


@contextlib.asynccontextmanager
async def node_alone(security: PeerSecurity | None = KEYED) -> AsyncIterator[tuple[Node, int]]:
    """Node 1, whose node 2 never answers."""
    mine, silent = listen(), listen()
    node = Node(1, urls({1: mine, 2: silent}), security=security)
    await node.peers.start([mine])
    yield node, mine.getsockname()[1]
    await node.peers.close()
    silent.close()


NONCE_LINE = b"Raft-Chat-Nonce: %b\r\n" % (b"0" * 64)


@pytest.mark.parametrize("security", [None, KEYED], ids=["no key", "key"])
@pytest.mark.parametrize(
    "said",
    [
        b"HEAD / HTTP/1.1\r\nHost: h\r\n\r\n",
        b"HEAD /raft HTTP/1.1\r\nHost: h\r\n\r\n",
        b"HEAD /raft/cluster HTTP/1.0\r\n\r\n",
        b"GET /raft HTTP/1.1\r\nHost: h\r\n" + NONCE_LINE + b"Transfer-Encoding: chunked\r\n\r\nzz\r\n",
        b"GET /raft HTTP/1.1\r\nHost: h\r\n" + NONCE_LINE + b"Content-Length: 3\r\n\r\nabcdef",
    ],
)
def test_nobody_ends_a_node_with_one_request(security: PeerSecurity | None, said: bytes) -> None:
    """An exception in a callback of the loop does: a load balancer that looked whether the port answers was enough."""
    failures: list[object] = []

    async def scenario() -> None:
        asyncio.get_running_loop().set_exception_handler(lambda loop, context: failures.append(context))
        async with node_alone(security) as (_, port):
            assert (await exchange(port, said)).startswith(b"HTTP/1.1 4")
            assert (await exchange(port, b"GET / HTTP/1.1\r\nHost: h\r\n\r\n")).startswith(b"HTTP/1.1 404 ")

    run(scenario())
    assert failures == []


def test_a_fault_in_answering_a_stranger_costs_that_connection_alone(
    monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    def fault(*_: object) -> None:
        raise RuntimeError("nobody thought of it")

    failures: list[object] = []

    async def scenario() -> None:
        asyncio.get_running_loop().set_exception_handler(lambda loop, context: failures.append(context))
        async with node_alone(None) as (_, port):
            monkeypatch.setattr(Accepted, "_refuse", fault)
            assert await exchange(port, b"GET / HTTP/1.1\r\nHost: h\r\n\r\n") == b""

    run(scenario())
    assert failures == []
    assert "nobody thought of it" in caplog.text


def test_a_member_whose_url_makes_no_sense_is_tried_again_and_said(caplog: pytest.LogCaptureFixture) -> None:
    async def scenario() -> None:
        mine = listen()
        node = Node(1, {1: urls({1: mine})[1], 2: "http://node4..lan:1"})
        await node.peers.start([mine])
        await until("said", lambda: "Cannot connect to a peer" in caplog.text)
        assert not node.peers._diallers[2].task.done()
        await node.peers.close()

    run(scenario())


def test_two_that_have_the_key_talk_in_both_directions() -> None:
    async def scenario() -> None:
        one, other = await two(security=KEYED)
        messages: list[WireMessage] = [AppendReply(1, term, True, term * 7) for term in range(1, 400)]
        messages.insert(200, Forward(3, b"x" * 1_000_000))
        for message in messages:
            assert one.send(2, message)
            assert other.send(1, TimeoutNow(2, 1))
        await until("all there", lambda: len(other.got) == len(messages) and len(one.got) == len(messages))
        assert other.got == [(1, message) for message in messages]
        await one.peers.close()
        await other.peers.close()

    run(scenario())


@pytest.mark.parametrize(
    ("what", "words"),
    [
        ("no key", "This cluster has a key"),
        ("wrong key", "another key than this cluster's"),
        ("other cluster", "This cluster has a key"),
        ("random bytes", "not a request of HTTP"),
        ("frames at once", "not a request of HTTP"),
    ],
)
def test_strangers_change_nothing_and_are_told_once(caplog: pytest.LogCaptureFixture, what: str, words: str) -> None:
    rng = random.Random(4)
    forged = b"".join(b"".join(encode(message)) for message in FORGED)

    async def attack(port: int) -> None:
        if what == "no key":
            await exchange(port, as_member(None).request + forged)
        elif what == "other cluster":
            await exchange(port, as_member(None, "c2").request)
        elif what == "random bytes":
            await exchange(port, rng.randbytes(40) + b"\r\n\r\n")
        elif what == "frames at once":
            await exchange(port, forged + b"\r\n\r\n")
        else:
            dialled = as_member(STRANGE)
            reader, writer = await asyncio.open_connection("127.0.0.1", port)
            writer.write(dialled.request)
            challenge = dialled.feed(await reader.read(4096))
            assert isinstance(challenge, Continue)
            writer.write(challenge.data + forged)
            assert (await reader.read()).startswith(b"HTTP/1.1 401 ")
            writer.close()

    async def scenario() -> None:
        async with node_alone() as (node, port):
            for _ in range(20):
                await attack(port)
            assert node.got == []
            assert node.broken == []
            assert not node.peers._incoming
            await until("all gone", lambda: not node.peers._all_incoming)

    with caplog.at_level(logging.INFO):
        run(scenario())
    assert len(refusals(caplog)) == 1
    assert words in refusals(caplog)[0]


def test_frames_of_somebody_in_between_end_the_connection(caplog: pytest.LogCaptureFixture) -> None:
    """Certificates do not tell members apart, so even with them only the session's next sealed record is accepted."""
    beside_certificates = PeerSecurity(ClusterKeys([b"k" * 32]))
    beside_certificates.keys.tls = None
    frames = [b"".join(encode(AppendReply(2, term, True, term))) for term in range(1, 4)]

    async def scenario() -> None:
        async with node_alone(beside_certificates) as (node, port):
            for number, order in enumerate(([0, 1, 1], [0, 2], [1], ["forged"], [0, "other session"])):
                node.got.clear()
                reader, writer, welcome = await proved(port, as_member(beside_certificates))
                assert welcome.session is not None
                records = [b"".join(seal(welcome.session.dialled, [frame])) for frame in frames]
                other = b"".join(seal(KEYED.keys.first.session(b"x").dialled, [frames[1]]))  # type: ignore[union-attr]
                wire = {"forged": frames[0], "other session": other, **dict(enumerate(records))}
                writer.write(b"".join(wire[what] for what in order))
                with contextlib.suppress(ConnectionError):
                    assert await reader.read() == b"", f"attack {number}"
                good = [what for at, what in enumerate(order) if what == at]
                assert [message.term for _, message in node.got] == [1 + what for what in good]  # type: ignore[union-attr]
                writer.close()

    with caplog.at_level(logging.INFO):
        run(scenario())
    assert len(refusals(caplog)) == 1, "they all come from one host"


@pytest.mark.parametrize("opened_by", ["this session", "another session", "nobody"])
def test_plain_frames_count_only_after_the_opening_of_their_own_session(opened_by: str) -> None:
    reply = AppendReply(2, 1, True, 1)

    async def scenario() -> None:
        async with node_alone() as (node, port):
            reader, writer, welcome = await proved(port, as_member(KEYED))
            session = welcome.session if opened_by == "this session" else KEYED.keys.first.session(b"x")
            stream = b"".join(([] if opened_by == "nobody" else opening(session.dialled)) + encode(reply))
            await writer.start_tls(welcome.tls, server_hostname="any")
            writer.write(stream[:7])
            await asyncio.sleep(0.01)
            writer.write(stream[7:])
            if opened_by == "this session":
                await until("the frame", lambda: node.got == [(2, reply)])
            else:
                with contextlib.suppress(ConnectionError):
                    assert await reader.read() == b""
                assert node.got == []
            writer.close()

    run(scenario())


def test_a_session_that_was_recorded_cannot_be_had_again(caplog: pytest.LogCaptureFixture) -> None:
    """All bytes of a connection, played to the same node once more."""

    async def scenario() -> None:
        sockets = {1: listen(), 2: listen()}
        recorder = listen()
        known = urls(sockets)
        node = Node(1, known, security=KEYED)
        sender = Node(2, {**known, 1: urls({1: recorder})[1]}, security=KEYED)
        recorded: list[bytes] = []

        async def relay(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            back, forth = await asyncio.open_connection("127.0.0.1", sockets[1].getsockname()[1])

            async def pump(source: asyncio.StreamReader, sink: asyncio.StreamWriter, keep: bool) -> None:
                while data := await source.read(65536):
                    if keep:
                        recorded.append(data)
                    sink.write(data)
                sink.close()

            with contextlib.suppress(ConnectionError):
                await asyncio.gather(pump(reader, forth, True), pump(back, writer, False))

        server = await asyncio.start_server(relay, sock=recorder)
        await node.peers.start([sockets[1]])
        await sender.peers.start([sockets[2]])
        await until("connected", lambda: sender.peers.connected(1))
        for term in range(1, 50):
            sender.send(1, AppendReply(2, term, True, term))
        await until("heard", lambda: len(node.got) == 49)
        await sender.peers.close()
        server.close()
        node.got.clear()
        port = sockets[1].getsockname()[1]
        assert b" 101 " not in await exchange(port, *recorded[:2], b"".join(recorded[2:]))
        assert b" 101 " not in await exchange(port, b"".join(recorded[1:]))
        with limits(CONFIG, peer_handshake_timeout_ms=300):  # The node waits for an answer to its challenge.
            assert b" 101 " not in await exchange(port, b"".join(recorded))
        assert node.got == []
        await node.peers.close()

    run(scenario())
    assert any("made for another connection" in text for text in refusals(caplog))


@pytest.mark.deep
def test_a_thousand_strangers_leave_nothing_behind(caplog: pytest.LogCaptureFixture) -> None:
    """Neither memory nor log lines grow with them."""
    rng = random.Random(9)

    async def some(port: int, count: int) -> None:
        for _ in range(count):
            kind = rng.randrange(4)
            if kind == 0:
                sent = [as_member(None, f"c{rng.random()}").request]
            elif kind == 1:
                sent = [as_member(STRANGE).request, as_member(STRANGE).request + rng.randbytes(3000)]
            elif kind == 2:
                sent = [rng.randbytes(rng.randrange(1, 5000)) + b"\r\n\r\n"]
            else:
                sent = [b"GET /%d HTTP/1.1\r\nHost: x\r\n\r\n" % rng.randrange(10**9)]
            await exchange(port, *sent)

    async def scenario() -> None:
        async with node_alone() as (node, port):
            tracemalloc.start()
            held_bytes = []
            for count in (200, 200, 600):
                await some(port, count)
                await until("all gone", lambda: not node.peers._all_incoming)
                gc.collect()
                held_bytes.append(tracemalloc.get_traced_memory()[0])
            tracemalloc.stop()
            assert held_bytes[2] - held_bytes[1] < 60_000, "100 bytes each would be more"
            assert node.got == []

    with caplog.at_level(logging.INFO):
        run(scenario())
    assert len(refusals(caplog)) <= 8, "a few kinds, each told before"


@pytest.mark.slow
def test_strangers_who_stay_do_not_keep_a_member_out() -> None:
    """They hold every place there is for who has not said who he is; a member that comes still gets in."""
    config = replace(CONFIG, peer_handshakes_max=64)

    async def scenario() -> None:
        sockets = {1: listen(), 2: listen()}
        node = Node(1, urls(sockets), config, security=KEYED)
        await node.peers.start([sockets[1]])
        port = sockets[1].getsockname()[1]
        held: list[socket.socket] = []
        count = 0

        async def hold() -> None:
            nonlocal count
            while True:
                sock = socket.socket()
                sock.setblocking(False)
                await asyncio.get_running_loop().sock_connect(sock, ("127.0.0.1", port))
                held.append(sock)
                count += 1
                if len(held) > 2 * config.peer_handshakes_max:
                    held.pop(config.peer_handshakes_max).close()  # The first ones are held as long as they can be.

        holding = asyncio.create_task(hold())
        await until("full", lambda: count > 300)
        member = Node(2, urls(sockets), config, security=KEYED)
        await member.peers.start([sockets[2]])
        await until("in", lambda: member.peers.connected(1))
        assert len(node.peers._handshaking) <= config.peer_handshakes_max + 1
        assert not holding.done()
        holding.cancel()
        for sock in held:
            sock.close()
        await member.peers.close()
        await node.peers.close()

    run(scenario())

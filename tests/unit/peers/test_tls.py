"""Mutual TLS between peers: a peer is refused without a certificate from the cluster's authority for its own host."""

from __future__ import annotations

import asyncio
import datetime
import logging
import random
import ssl
from pathlib import Path

import pytest
from trustme import KeyType

from raftchat.console.exits import CANNOT_START, NodeFailed
from raftchat.peers.codec import Forward, WireMessage
from raftchat.peers.handshake import HandshakeFailed
from raftchat.peers.security import PeerFiles, PeerSecurity
from raftchat.peers.tls import Tls, TlsFailed, peer_contexts
from raftchat.raft.messages import AppendReply, TimeoutNow
from tests.support.certificates import Authority, Certificate
from tests.support.raft.transport import CONFIG, Node, listen, run, urls
from tests.support.waiting import until

REFUSED = "Refused a connection to the peer port: no mutual TLS"


@pytest.fixture
def authority(tmp_path: Path) -> Authority:
    return Authority(tmp_path)


def security(own: Certificate) -> PeerSecurity:
    return PeerSecurity(tls=peer_contexts(own.cert, own.key, own.ca))


def talk(one: Tls, other: Tls, step: int = 1 << 20) -> tuple[bytes, bytes]:
    """Until neither has anything to send: what each was told."""
    heard = {id(one): b"", id(other): b""}
    quiet = 0
    while quiet < 2:
        for sender, receiver in ((one, other), (other, one)):
            data = sender.outgoing()
            quiet = 0 if data else quiet + 1
            for at in range(0, len(data), step):
                heard[id(receiver)] += receiver.receive(data[at : at + step])
    return heard[id(one)], heard[id(other)]


@pytest.mark.parametrize("step", [1, 100, 1 << 20])
def test_what_is_said_before_the_handshake_and_after_arrives_however_it_is_cut(authority: Authority, step: int) -> None:
    mine = security(authority.issue()).tls
    assert mine is not None
    dials, accepts = Tls(mine.dials, "127.0.0.1"), Tls(mine.accepts)
    said = random.Random(1).randbytes(50_000)
    dials.send([b"early ", b"words"])
    assert talk(dials, accepts, step) == (b"", b"early words")
    dials.send([said[:9], memoryview(said)[9:]])
    accepts.send([b"answer"])
    wire = dials.outgoing()
    assert said[:100] not in wire
    accepts.receive(b"")
    assert b"".join(accepts.receive(wire[at : at + step]) for at in range(0, len(wire), step)) == said
    assert dials.receive(accepts.outgoing()) == b"answer"


def test_what_was_changed_on_the_way_ends_the_connection(authority: Authority) -> None:
    mine = security(authority.issue()).tls
    assert mine is not None
    dials, accepts = Tls(mine.dials, "127.0.0.1"), Tls(mine.accepts)
    talk(dials, accepts)
    dials.send([b"x" * 100])
    wire = bytearray(dials.outgoing())
    wire[30] ^= 1
    with pytest.raises(TlsFailed, match=r"mac|record layer failure"):  # By the version of OpenSSL.
        accepts.receive(bytes(wire))


def test_only_certificates_of_the_clusters_authority_and_of_that_host_count(
    authority: Authority, tmp_path: Path
) -> None:
    mine = security(authority.issue()).tls
    stranger = security(Authority(tmp_path, "other").issue()).tls
    elsewhere = security(authority.issue("elsewhere", "10.9.9.9")).tls
    old = authority.issue("old", ends=datetime.datetime.now(datetime.UTC) - datetime.timedelta(hours=1))
    assert mine is not None
    assert stranger is not None
    assert elsewhere is not None
    nobody = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    nobody.load_verify_locations(authority.path)
    for dials, accepts, words in (
        (stranger.dials, mine.accepts, "certificate verify failed"),
        (mine.dials, stranger.accepts, "certificate verify failed"),
        (nobody, mine.accepts, "did not return a certificate"),
        (mine.dials, elsewhere.accepts, "IP address mismatch"),
        (peer_contexts(old.cert, old.key, old.ca).dials, mine.accepts, "certificate has expired"),
    ):
        with pytest.raises(TlsFailed, match=words):
            talk(Tls(dials, "127.0.0.1"), Tls(accepts))
    with pytest.raises(TlsFailed, match=r"no TLS|wrong version number|http request"):
        Tls(mine.accepts).receive(b"GET /raft HTTP/1.1\r\nHost: x\r\n\r\n")


async def members(one: PeerSecurity, other: PeerSecurity) -> tuple[Node, Node]:
    sockets = {1: listen(), 2: listen()}
    known = {number: url.replace("http:", "https:") for number, url in urls(sockets).items()}
    nodes = [Node(number, known, CONFIG, security=own) for number, own in ((1, one), (2, other))]
    for node, sock in zip(nodes, sockets.values(), strict=True):
        await node.peers.start([sock])
    return nodes[0], nodes[1]


def test_two_members_talk_and_see_each_other_leave(authority: Authority) -> None:
    async def scenario() -> None:
        own = security(authority.issue())
        one, other = await members(own, own)
        await until("connected", lambda: one.peers.connected(2) and other.peers.connected(1))
        messages: list[WireMessage] = [AppendReply(1, term, True, term * 7) for term in range(1, 400)]
        messages.insert(200, Forward(3, b"x" * 1_000_000))
        for message in messages:
            assert one.send(2, message)
            assert other.send(1, TimeoutNow(2, 1))
        await until("all there", lambda: len(other.got) == len(messages) and len(one.got) == len(messages))
        assert other.got == [(1, message) for message in messages]
        await one.peers.close()
        await until("gone", lambda: not other.peers.connected(1) and 1 in other.broken)
        await other.peers.close()

    run(scenario())


@pytest.mark.slow
def test_a_member_of_another_authority_never_gets_in_and_both_are_told(
    authority: Authority, tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    async def scenario() -> None:
        one, other = await members(security(authority.issue()), security(Authority(tmp_path, "other").issue()))
        await until("both are told", lambda: caplog.text.count(REFUSED) >= 2 and "verify failed" in caplog.text)
        await asyncio.sleep(0.2)
        assert not one.peers.connected(2)
        assert not other.peers.connected(1)
        assert (one.got, one.broken, other.got, other.broken) == ([], [], [], [])
        await one.peers.close()
        await other.peers.close()

    with caplog.at_level(logging.INFO):
        run(scenario())
    told = [r.getMessage() for r in caplog.records]
    assert 2 <= len([text for text in told if REFUSED in text]) <= 4
    assert any("Cannot connect to a peer, will keep trying: TLS: certificate verify failed" in text for text in told)


def test_plain_peers_and_plain_urls_are_refused(authority: Authority) -> None:
    encrypted = security(authority.issue())
    assert encrypted.wants_tls("https")
    with pytest.raises(HandshakeFailed, match="connects to https:// only"):
        encrypted.wants_tls("http")
    with pytest.raises(HandshakeFailed, match="connects to http:// only"):
        PeerSecurity().wants_tls("https")

    async def scenario() -> None:
        mine = listen()
        node = Node(1, {1: "https://127.0.0.1:1"}, security=encrypted)
        await node.peers.start([mine])
        reader, writer = await asyncio.open_connection("127.0.0.1", mine.getsockname()[1])
        writer.write(b"GET /raft/cluster HTTP/1.1\r\nHost: x\r\n\r\n")
        assert b"HTTP" not in await reader.read()
        writer.close()
        await node.peers.close()

    run(scenario())


@pytest.mark.parametrize(
    ("change", "words"),
    [
        ("cert gone", "No such file"),
        ("key gone", "No such file"),
        ("ca gone", "No such file"),
        ("key open", "can be read by all users: chmod 600"),
        ("another key", "no certificate and its key"),
        ("rubbish", "no certificate and its key"),
        ("ca rubbish", "--peer-ca"),
    ],
)
def test_files_that_cannot_be_used_are_named(authority: Authority, change: str, words: str) -> None:
    own, other = authority.issue(), authority.issue("other")
    match change:
        case "cert gone" | "key gone" | "ca gone":
            Path(getattr(own, change.split()[0])).unlink()
        case "key open":
            Path(own.key).chmod(0o644)
        case "another key":
            own = Certificate(own.cert, other.key, own.ca)
        case "rubbish":
            Path(own.cert).write_text("rubbish")
        case "ca rubbish":
            Path(own.ca).write_text("rubbish")
    with pytest.raises(NodeFailed) as failed:
        PeerFiles(cert=own.cert, key=own.key, ca=own.ca).load()
    assert failed.value.code == CANNOT_START
    assert words in str(failed.value)


RSA, ECDSA = KeyType.RSA, KeyType.ECDSA
DAY = datetime.timedelta(days=1)


def shown(mine: PeerSecurity) -> list[bytes]:
    """The certificates that a connection is shown that comes now: by who accepts, and by who dials."""
    assert mine.tls is not None
    dials, accepts = Tls(mine.tls.dials, "127.0.0.1"), Tls(mine.tls.accepts)
    talk(dials, accepts)
    certificates = [end._object.getpeercert(binary_form=True) for end in (dials, accepts)]
    return [certificate for certificate in certificates if certificate]


def in_file(own: Certificate) -> bytes:
    return ssl.PEM_cert_to_DER_cert(Path(own.cert).read_text().partition("-----END")[0] + ssl.PEM_FOOTER)


@pytest.mark.slow
@pytest.mark.parametrize("kinds", [(RSA, ECDSA, RSA), (ECDSA, RSA, ECDSA), (ECDSA, ECDSA)])
def test_both_sides_show_new_certificates_after_a_reload_whatever_their_keys(
    authority: Authority, kinds: tuple[KeyType, ...]
) -> None:
    own = authority.issue(kind=kinds[0])
    files = PeerFiles(cert=own.cert, key=own.key, ca=own.ca)
    mine = files.load()
    assert mine.tls is not None
    open_before = Tls(mine.tls.dials, "127.0.0.1"), Tls(mine.tls.accepts)
    talk(*open_before)
    for kind in kinds[1:]:
        before = in_file(own)
        authority.issue(kind=kind)
        assert shown(mine) == [before] * 2
        files.reload(mine)
        assert shown(mine) == [in_file(own)] * 2 != [before] * 2
    open_before[0].send([b"still here"])
    assert talk(*open_before) == (b"", b"still here")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("change", "words"),
    [
        ("rubbish", "no certificate and its key"),
        ("key of another type", "no certificate and its key"),
        ("expired", "expired on"),
        ("not good yet", "is not valid before"),
        ("half a chain", "in the middle of a certificate"),
        ("ca gone", "No such file"),
    ],
)
def test_files_that_are_no_good_leave_the_certificate_in_use(
    authority: Authority, caplog: pytest.LogCaptureFixture, change: str, words: str
) -> None:
    own = authority.issue(kind=RSA)
    files = PeerFiles(cert=own.cert, key=own.key, ca=own.ca)
    mine = files.load()
    before, now = shown(mine), datetime.datetime.now(datetime.UTC)
    match change:
        case "rubbish":
            Path(own.key).write_text("rubbish")
        case "key of another type":
            Path(own.cert).write_bytes(Path(authority.issue("other").cert).read_bytes())
        case "expired":
            authority.issue(ends=now - DAY)
        case "not good yet":
            authority.issue(begins=now + DAY, ends=now + 9 * DAY)
        case "half a chain":
            authority.issue()
            Path(own.cert).write_text(Path(own.cert).read_text() + "-----BEGIN CERTI")
        case "ca gone":
            Path(own.ca).unlink()
    files.reload(mine)
    assert shown(mine) == before
    assert "The peers' certificate stays as it was: --peer-" in caplog.text
    assert words in caplog.text


def test_a_new_authority_counts_beside_the_one_before(authority: Authority, tmp_path: Path) -> None:
    """Members get their new certificates one after the other."""
    own, later = authority.issue(), Authority(tmp_path, "later")
    files = PeerFiles(cert=own.cert, key=own.key, ca=own.ca)
    mine = files.load()
    before = Path(own.ca).rename(tmp_path / "before.pem")
    Path(own.ca).write_bytes(later.path.read_bytes())
    files.reload(mine)
    assert mine.tls is not None
    for other in (authority.issue("other"), later.issue("other")):
        dials = peer_contexts(other.cert, other.key, str(before)).dials
        assert talk(Tls(dials, "127.0.0.1"), Tls(mine.tls.accepts)) == (b"", b"")

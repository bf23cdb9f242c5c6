"""The peer handshake with a cluster key: both sides prove the key, and a peer without it learns and changes nothing."""

from __future__ import annotations

import itertools
import random
import re

import pytest

from raftchat.peers.handshake import (
    CLUSTER,
    Accepted,
    Answered,
    ClusterInfo,
    Continue,
    Dialled,
    HandshakeFailed,
    Refused,
    Welcome,
)
from raftchat.peers.key_proof import ClusterKeys

KEY, OLD = ClusterKeys([b"k" * 32]), ClusterKeys([b"o" * 32])
_nonces = itertools.count(1)


def nonce() -> bytes:
    return next(_nonces).to_bytes(32, "big")


def dialled(keys: ClusterKeys | None = KEY, node: int = 1, to: int = 2, target: str = "/raft", at: int = 0) -> Dialled:
    own = nonce() if keys else b""
    return Dialled("c1", node, to, "h:1", target, url="http://h:2", members_at=at, keys=keys, nonce=own)


def accepted(keys: ClusterKeys | None = KEY, node: int = 2, cluster: str = "c1") -> Accepted:
    own = nonce() if keys else b""
    return Accepted(cluster, node, lambda: {1, 2, 3}, lambda: 5, lambda: b'{"Secret":1}', keys=keys, nonce=own)


def feed(side: Accepted | Dialled, data: bytes, step: int = 1 << 20) -> object:
    outcome: object = None
    for at in range(0, len(data), step):
        outcome = side.feed(data[at : at + step])
        assert outcome is None or at + step >= len(data)
    return outcome


def challenged(one: Dialled, other: Accepted, step: int = 1 << 20) -> bytes:
    """The request with the proof."""
    challenge = feed(other, one.request, step)
    assert isinstance(challenge, Continue)
    proof = feed(one, challenge.data, step)
    assert isinstance(proof, Continue)
    return proof.data


def met(one: Dialled, other: Accepted, step: int = 1 << 20) -> tuple[Welcome, Welcome]:
    theirs = feed(other, challenged(one, other, step), step)
    assert isinstance(theirs, Welcome), theirs
    mine = feed(one, theirs.reply, step)
    assert isinstance(mine, Welcome)
    return mine, theirs


@pytest.mark.parametrize("step", [1, 7, 10_000])
def test_two_members_prove_the_key_and_have_a_session_however_the_bytes_are_cut(step: int) -> None:
    mine, theirs = met(dialled(), accepted(), step)
    assert (mine.peer, theirs.peer) == (2, 1)
    assert mine.session is not None
    assert theirs.session is not None
    assert theirs.session.dialled.verify(mine.session.dialled.of(b"frame"), b"frame")
    assert mine.session.accepted.verify(theirs.session.accepted.of(b"answer"), b"answer")
    assert mine.session.dialled.of(b"x") != theirs.session.accepted.of(b"x")


def test_no_two_sessions_have_one_key() -> None:
    marks = set()
    for _ in range(20):
        mine, _ = met(dialled(), accepted())
        assert mine.session is not None
        marks |= {mine.session.dialled.of(b"x"), mine.session.accepted.of(b"x")}
    assert len(marks) == 40


def test_keys_are_changed_one_node_after_the_other() -> None:
    new, both_old, both_new = (
        ClusterKeys([b"n" * 32]),
        ClusterKeys([b"o" * 32, b"n" * 32]),
        ClusterKeys([b"n" * 32, b"o" * 32]),
    )
    for steps in ((OLD, both_old), (both_old, both_new), (both_new, new)):
        for one, other in itertools.product(steps, repeat=2):
            met(dialled(one), accepted(other))
    with pytest.raises(AssertionError):
        met(dialled(OLD), accepted(new))


def refusal(outcome: object) -> tuple[int, Refused]:
    assert isinstance(outcome, Refused)
    return int(outcome.reply.split()[1]), outcome


def test_another_key_is_refused_and_nothing_is_learned() -> None:
    one, other = dialled(OLD), accepted()
    status, refused = refusal(other.feed(challenged(one, other)))
    assert (status, refused.kind) == (401, "another key")
    with pytest.raises(HandshakeFailed, match="another key than this cluster's"):
        one.feed(refused.reply)
    assert b"c1" not in refused.reply


def failure(one: Dialled, other: Accepted) -> HandshakeFailed:
    """Run a handshake that `other` refuses."""
    outcome = other.feed(one.request)
    if isinstance(outcome, Continue):
        outcome = other.feed(one.feed(outcome.data).data)
    with pytest.raises(HandshakeFailed) as failed:
        one.feed(outcome.reply)
    return failed.value


@pytest.mark.parametrize(
    ("ours", "theirs", "status", "differs_in"),
    [
        (OLD, {}, 401, "key"),
        (KEY, {"cluster": "c2"}, 403, "cluster"),
        (None, {"keys": None, "cluster": "c2"}, 403, "cluster"),
        (None, {}, 401, ""),
        (KEY, {"keys": None}, 403, ""),
        (KEY, {"node": 3}, 421, ""),
    ],
)
def test_dialler_learns_whether_its_peer_has_another_key_or_cluster(ours, theirs, status, differs_in) -> None:
    failed = failure(dialled(ours), accepted(**theirs))
    assert (failed.status, failed.differs_in) == (status, differs_in)


def test_who_has_no_key_is_told_what_to_do() -> None:
    one = dialled(None)
    status, refused = refusal(accepted().feed(one.request))
    assert (status, refused.kind) == (401, "no key there")
    assert b"c1" not in refused.reply
    with pytest.raises(
        HandshakeFailed, match="401 This cluster has a key: start your node with its --cluster-key-file"
    ):
        one.feed(refused.reply)


def test_who_has_a_key_does_not_talk_to_who_has_none() -> None:
    one = dialled()
    status, refused = refusal(accepted(None).feed(one.request))
    assert (status, refused.kind) == (403, "no key here")
    with pytest.raises(HandshakeFailed, match="start it with the --cluster-key-file of the others"):
        one.feed(refused.reply)


@pytest.mark.parametrize("target", ["/raft", "/raft/snapshot", "/raft/cluster"])
def test_a_recorded_handshake_proves_nothing_on_another_connection(target: str) -> None:
    one, other = dialled(target=target), accepted()
    first, second = one.request, challenged(one, other)
    assert not isinstance(other.feed(second), Refused)
    for fresh, sent in ((accepted(), [second]), (accepted(), [first, second])):
        outcomes = [fresh.feed(data) for data in sent]
        assert refusal(outcomes[-1])[1].kind == "replayed"


def test_a_proof_is_for_one_target_and_one_node() -> None:
    one, other = dialled(), accepted()
    stolen = challenged(one, other).replace(b"GET /raft ", b"GET /raft/snapshot ")
    assert refusal(other.feed(stolen))[1].kind == "another key"
    # A node that is asked to speak to itself does not take its own words for another's.
    one, mirror = dialled(node=1, to=2), accepted(node=1)
    assert refusal(mirror.feed(challenged(one, mirror)))[0] == 421
    challenge = accepted().feed(dialled().request)
    assert isinstance(challenge, Continue)
    victim = dialled()
    proof = victim.feed(challenge.data)
    assert isinstance(proof, Continue)
    said = re.search(rb"(?i)raft-chat-proof: (\w+)", proof.data)
    assert said is not None
    forged = (
        b"HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: raft-chat/1\r\n"
        b"Raft-Chat-Cluster: c1\r\nRaft-Chat-Node: 2\r\nRaft-Chat-Proof: " + said[1] + b"\r\n\r\n"
    )
    with pytest.raises(HandshakeFailed, match="did not prove the cluster key"):
        victim.feed(forged)


@pytest.mark.slow
def test_no_byte_of_what_was_proved_can_be_changed() -> None:
    """The target and the values of all headers that are ours."""
    rng = random.Random(7)
    for _ in range(400):
        one, other = dialled(at=12), accepted()
        data = bytearray(challenged(one, other))
        places = [*range(4, 9)]
        for header in re.finditer(rb"(?i)\r\nraft-chat-[a-z-]+: ([^\r]+)", data):
            places += range(*header.span(1))
        data[rng.choice(places)] ^= 1 << rng.randrange(8)
        try:
            outcome = other.feed(bytes(data))
        except HandshakeFailed:
            continue
        assert isinstance(outcome, Refused), bytes(data)


def test_a_reply_that_was_tampered_with_is_none() -> None:
    one, other = dialled(), accepted()
    theirs = other.feed(challenged(one, other))
    assert isinstance(theirs, Welcome)
    with pytest.raises(HandshakeFailed, match="did not prove"):
        one.feed(theirs.reply.replace(b"Raft-Chat-Node: 2", b"Raft-Chat-Node: 2\r\nRaft-Chat-New: 1"))


def test_nobody_can_send_a_node_away_without_the_key() -> None:
    """A node that believes that it was removed writes that down and ends."""
    forged = b"HTTP/1.1 403 Forbidden\r\nRaft-Chat-Not-Member-At: 999999\r\nContent-Length: 4\r\n\r\nnope"
    for proved in (False, True):
        one, other = dialled(), accepted()
        if proved:
            challenged(one, other)
        with pytest.raises(HandshakeFailed, match="403 nope") as failed:
            one.feed(forged)
        assert failed.value.not_member_at is None
    # The cluster itself can.
    one, other = dialled(node=9), accepted()
    status, refused = refusal(other.feed(challenged(one, other)))
    assert (status, refused.kind) == (403, "no member")
    with pytest.raises(HandshakeFailed) as failed:
        one.feed(refused.reply)
    assert failed.value.not_member_at == 5
    one, other = dialled(node=9), accepted()
    _, refused = refusal(other.feed(challenged(one, other)))
    with pytest.raises(HandshakeFailed) as failed:
        one.feed(refused.reply.replace(b"-at: 5", b"-at: 7"))
    assert failed.value.not_member_at is None


def test_who_the_cluster_is_only_its_nodes_are_told_and_only_by_its_nodes() -> None:
    def asking(keys: ClusterKeys | None = KEY) -> Dialled:
        return Dialled("", 4, 0, "h:1", CLUSTER, keys=keys, nonce=nonce())

    one, other = asking(), accepted()
    answer = other.feed(challenged(one, other))
    assert isinstance(answer, Answered)
    assert one.feed(answer.reply) == ClusterInfo(b'{"Secret":1}')
    assert refusal(accepted().feed(b"GET /raft/cluster HTTP/1.1\r\nHost: x\r\n\r\n"))[0] == 401
    one, other = asking(OLD), accepted()
    assert refusal(other.feed(challenged(one, other)))[0] == 401
    one, other = asking(), accepted()
    answer = other.feed(challenged(one, other))
    assert isinstance(answer, Answered)
    with pytest.raises(HandshakeFailed, match="did not prove"):
        one.feed(answer.reply.replace(b"Secret", b"Simple"))
    # Without a key anybody is told, as before.
    plain = asking(None)
    answer = accepted(None).feed(plain.request)
    assert isinstance(answer, Answered)
    assert plain.feed(answer.reply) == ClusterInfo(b'{"Secret":1}')


def test_who_has_not_proved_the_key_is_not_listened_to_for_long() -> None:
    side = accepted()
    assert isinstance(side.feed(dialled().request), Continue)
    assert side.feed(b"GET /raft HTTP/1.1\r\n") is None
    _, refused = refusal(side.feed(b"A: b\r\n" * 10_000))
    assert refused.kind == "too much"
    for end in (b"Content-Length: 5\r\n", b"Connection: close\r\n"):
        side, first = accepted(), dialled().request
        outcome = side.feed(first.replace(b"\r\n\r\n", b"\r\n" + end + b"\r\n"))
        assert isinstance(outcome, Refused)


@pytest.mark.slow
def test_any_bytes_are_answered_or_left() -> None:
    rng = random.Random(5)
    for _ in range(300):
        one, other = dialled(), accepted()
        data = bytearray(challenged(one, other) if rng.random() < 0.5 else one.request)
        for _ in range(rng.randint(1, 6)):
            data[rng.randrange(len(data))] = rng.randrange(256)
        try:
            outcome = other.feed(bytes(data))
        except HandshakeFailed:
            continue
        assert isinstance(outcome, Refused | Continue | None | Welcome)


@pytest.mark.parametrize(
    "answer",
    [
        b"HTTP/1.1 401 Unauthorized\r\nContent-Length: 0\r\n\r\n",
        b"HTTP/1.1 401 Unauthorized\r\nRaft-Chat-Nonce: 00\r\nContent-Length: 0\r\nConnection: close\r\n\r\n",
        b"HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: raft-chat/1\r\n"
        b"Raft-Chat-Cluster: c1\r\nRaft-Chat-Node: 2\r\n\r\n",
        b"HTTP/1.1 200 OK\r\n\r\n" + b"x" * 2_000_000,
        b"HTTP/1.1 404 Non trouv\xe9\r\nContent-Length: 0\r\n\r\n",
    ],
)
def test_whoever_does_not_challenge_as_a_node_does_is_left(answer: bytes) -> None:
    with pytest.raises(HandshakeFailed):
        dialled().feed(answer)


def beside_certificates() -> ClusterKeys:
    keys = ClusterKeys([b"k" * 32])
    keys.tls = None
    return keys


def test_cluster_key_encrypts_a_connection_unless_certificates_do() -> None:
    for keys, encrypts in ((KEY, True), (beside_certificates(), False)):
        assert [welcome.tls is not None for welcome in met(dialled(keys), accepted(keys))] == [encrypts] * 2


def test_nobody_in_between_can_turn_encryption_off() -> None:
    one, other = dialled(), accepted()
    assert isinstance(feed(other, re.sub(rb"raft-chat-tls: 2\r\n", b"", challenged(one, other))), Refused)
    one, other = dialled(), accepted()
    reply = feed(other, challenged(one, other)).reply
    with pytest.raises(HandshakeFailed, match="did not prove"):
        feed(one, re.sub(rb"raft-chat-tls: 2\r\n", b"", reply))


def test_node_that_encrypts_refuses_a_peer_that_does_not() -> None:
    one, other = dialled(beside_certificates()), accepted()
    assert "offers to encrypt" in feed(other, challenged(one, other)).reason
    with pytest.raises(HandshakeFailed, match="offers to encrypt"):
        met(dialled(), accepted(beside_certificates()))


def test_a_client_of_the_http_api_is_told_of_its_port_and_not_of_the_key() -> None:
    refused = accepted().feed(b"GET /raft HTTP/1.1\r\nHost: h\r\n\r\n")
    assert isinstance(refused, Refused)
    assert "the HTTP API is on --port" in refused.reason

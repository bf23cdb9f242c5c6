"""The peer handshake: two nodes of one cluster connect, and anybody else gets a readable reason for the refusal."""

from __future__ import annotations

import random

import pytest

from raftchat.chat.cluster.feature_level import KNOWN
from raftchat.config import FEATURE_LEVEL_OLDEST
from raftchat.peers.address_book import Announcement
from raftchat.peers.handshake import Accepted, Answered, Dialled, HandshakeFailed, Refused, Welcome
from raftchat.peers.handshake_messages import CLUSTER, FILES, JOIN, RAFT, SNAPSHOT


def accepted(cluster: str = "c1", node: int = 2) -> Accepted:
    return Accepted(cluster, node, lambda: {1, 2, 3})


def request(cluster: str = "c1", node: int = 1, to: int = 2) -> bytes:
    return Dialled(cluster, node, to, "localhost:1").request


def refusal(data: bytes, side: Accepted | None = None) -> tuple[int, str]:
    outcome = (side or accepted()).feed(data)
    assert isinstance(outcome, Refused)
    head, _, body = outcome.reply.partition(b"\r\n\r\n")
    assert body.decode().strip() == outcome.reason
    return int(head.split()[1]), outcome.reason


@pytest.mark.parametrize("step", [1, 7, 10_000])
def test_two_members_meet_however_the_bytes_are_cut(step: int) -> None:
    dialled, side = Dialled("c1", 1, 2, "localhost:1"), accepted()
    sent = dialled.request
    outcomes = [side.feed(sent[at : at + step]) for at in range(0, len(sent), step)]
    welcome = outcomes[-1]
    assert isinstance(welcome, Welcome)
    assert welcome.peer == 1
    assert outcomes[:-1] == [None] * (len(outcomes) - 1)
    reply = welcome.reply
    answers = [dialled.feed(reply[at : at + step]) for at in range(0, len(reply), step)]
    assert answers[-1] == Welcome(2, b"", b"", level=KNOWN)
    assert welcome.level == KNOWN


def announcing(level: int | None, said: bytes) -> bytes:
    """Return a handshake's bytes with this feature level. None removes the header, which 0.1.0 does not send."""
    line = b"raft-chat-level: %d\r\n" % KNOWN
    assert said.count(line) == 1
    return said.replace(line, b"" if level is None else b"raft-chat-level: %d\r\n" % level)


@pytest.mark.parametrize("level", [None, 2, FEATURE_LEVEL_OLDEST - 1])
def test_too_old_node_is_refused_on_both_sides_with_the_remedy(level: int | None) -> None:
    for target in (RAFT, SNAPSHOT, FILES, CLUSTER, JOIN):
        status, reason = refusal(announcing(level, Dialled("c1", 1, 2, "localhost:1", target).request))
        assert status == 403
        assert reason.startswith("Node 1 runs a version before 0.6.0")
    with pytest.raises(HandshakeFailed, match=r"Node 2 runs a version before 0\.6\.0.*stop all nodes, upgrade all"):
        Dialled("c1", 1, 2, "localhost:1").feed(announcing(level, accepted().feed(request()).reply))


def test_node_of_the_oldest_level_is_welcome_on_both_sides() -> None:
    welcome = accepted().feed(announcing(FEATURE_LEVEL_OLDEST, request()))
    answer = Dialled("c1", 1, 2, "localhost:1").feed(announcing(FEATURE_LEVEL_OLDEST, welcome.reply))
    assert welcome.level == answer.level == FEATURE_LEVEL_OLDEST


def test_frames_sent_behind_the_handshake_are_not_lost() -> None:
    outcome = accepted().feed(request() + b"frames")
    assert isinstance(outcome, Welcome)
    assert outcome.trailing == b"frames"


@pytest.mark.parametrize(
    ("data", "status", "words"),
    [
        (request(cluster="c2"), 403, "different --cluster lists"),
        (request(to=3), 421, "This is node 2, not 3"),
        (request(node=2), 409, "two nodes were started with the same --id"),
        (request(node=9), 403, "Node 9 is not a member"),
        (request().replace(b"/raft ", b"/rooms "), 404, "--port"),
        (request().replace(b"GET ", b"PUT "), 405, "GET"),
        (request().replace(b"raft-chat/1", b"websocket"), 426, "raft-chat/1"),
        (request().replace(b"raft-chat-node: 1", b"raft-chat-node: x").replace(b"Raft-Chat-Node: 1", b"A: b"), 400, ""),
        (b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03\r\n\r\n", 400, "HTTP"),
        (b"GET /raft HTTP/1.1\r\n" + b"A: b\r\n" * 2000, 431, "HTTP"),
    ],
)
def test_strangers_are_told_why_not(data: bytes, status: int, words: str) -> None:
    got, reason = refusal(data)
    assert got == status
    assert words in reason


def test_the_refusals_words_reach_the_other_sides_log() -> None:
    dialled = Dialled("c2", 1, 2, "localhost:1")
    outcome = accepted().feed(dialled.request)
    assert isinstance(outcome, Refused)
    with pytest.raises(HandshakeFailed, match="403 This node is of cluster c1, not c2"):
        dialled.feed(outcome.reply)


@pytest.mark.parametrize(
    "answer",
    [
        b"HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: raft-chat/1\r\n"
        b"Raft-Chat-Cluster: c9\r\nRaft-Chat-Node: 2\r\n\r\n",
        b"HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: raft-chat/1\r\n"
        b"Raft-Chat-Cluster: c1\r\nRaft-Chat-Node: 3\r\n\r\n",
        b"HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n\r\n",
        b"SSH-2.0-OpenSSH_9.2\r\n\r\n",
        b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nhi",
        b"",
    ],
)
def test_whoever_is_not_the_node_that_was_dialled_is_left(answer: bytes) -> None:
    dialled = Dialled("c1", 1, 2, "localhost:1")
    with pytest.raises(HandshakeFailed):
        dialled.feed(answer)


def test_any_bytes_are_answered_or_left() -> None:
    rng = random.Random(5)
    for _ in range(300):
        data = bytearray(request())
        for _ in range(rng.randint(1, 6)):
            data[rng.randrange(len(data))] = rng.randrange(256)
        side = accepted()
        try:
            side.feed(bytes(data))
        except HandshakeFailed:
            continue


# Members that come and go


def knowing(at: int, node: int = 2) -> Accepted:
    return Accepted("c1", node, lambda: {1, 2, 3}, lambda: at, lambda: b'{"ClusterID":"c1"}')


def dialled(node: int, at: int, url: str = "http://127.0.0.1:4") -> Dialled:
    return Dialled("c1", node, 2, "localhost:1", url=url, members_at=at)


def test_whoever_knows_a_later_membership_is_a_guest() -> None:
    """This node is behind, or has just joined and knows nobody: the entries will say who that is."""
    outcome = knowing(5).feed(dialled(9, 6).request)
    assert isinstance(outcome, Welcome)
    assert (outcome.peer, outcome.announcement) == (9, Announcement("http://127.0.0.1:4", 6))


@pytest.mark.parametrize(("at", "announcement"), [(6, Announcement("http://127.0.0.1:4", 6)), (5, None)])
def test_a_members_url_counts_only_if_it_knows_a_later_membership(at: int, announcement: object) -> None:
    member = knowing(5).feed(dialled(3, at).request)
    assert isinstance(member, Welcome)
    assert member.announcement == announcement


@pytest.mark.parametrize(("at", "url"), [(5, "http://127.0.0.1:4"), (4, "http://127.0.0.1:4"), (6, ""), (6, "x:y")])
def test_others_are_told_as_of_when_they_are_no_members(at: int, url: str) -> None:
    side = dialled(9, at, url)
    outcome = knowing(5).feed(side.request)
    assert isinstance(outcome, Refused)
    assert "not a member of this cluster as of entry 5" in outcome.reason
    with pytest.raises(HandshakeFailed) as failed:
        side.feed(outcome.reply)
    assert failed.value.not_member_at == 5


def test_node_without_members_tells_nobody_of_a_removal() -> None:
    side = dialled(1, 0)
    outcome = Accepted("c1", 2, set, lambda: 5).feed(side.request)
    with pytest.raises(HandshakeFailed, match="not a member") as failed:
        side.feed(outcome.reply)
    assert failed.value.not_member_at is None


def test_other_refusals_say_nothing_of_membership() -> None:
    side = Dialled("c2", 9, 2, "localhost:1")
    outcome = knowing(5).feed(side.request)
    assert isinstance(outcome, Refused)
    with pytest.raises(HandshakeFailed) as failed:
        side.feed(outcome.reply)
    assert failed.value.not_member_at is None


def test_anybody_may_ask_what_cluster_this_is() -> None:
    outcome = knowing(5).feed(b"GET /raft/cluster HTTP/1.1\r\nHost: x\r\n\r\n")
    assert isinstance(outcome, Answered)
    head, _, body = outcome.reply.partition(b"\r\n\r\n")
    assert head.startswith(b"HTTP/1.1 200")
    assert body == b'{"ClusterID":"c1"}'


def test_another_epoch_is_another_life_of_the_cluster() -> None:
    side = Accepted("c1", 2, lambda: {1, 2, 3}, epoch=8)
    status, words = refusal(Dialled("c1", 1, 2, "localhost:1", epoch=7).request, side)
    assert status == 403
    assert "epoch 8" in words
    assert "7" in words
    dialled = Dialled("c1", 1, 2, "localhost:1", epoch=7)
    welcome = Accepted("c1", 2, lambda: {1, 2, 3}).feed(dialled.request)
    assert isinstance(welcome, Welcome), "who says none is not asked"
    answer = welcome.reply.replace(b"\r\n\r\n", b"\r\nRaft-Chat-Epoch: 8\r\n\r\n")
    with pytest.raises(HandshakeFailed, match="epoch 7, not 8"):
        dialled.feed(answer)


@pytest.mark.parametrize("new", [True, False])
def test_either_side_says_whether_it_is_new(new: bool) -> None:
    dialled = Dialled("c1", 1, 2, "localhost:1", is_new=new)
    outcome = Accepted("c1", 2, lambda: {1, 2, 3}, is_new=lambda: not new).feed(dialled.request)
    assert isinstance(outcome, Welcome)
    assert outcome.is_new is new
    answer = dialled.feed(outcome.reply)
    assert isinstance(answer, Welcome)
    assert answer.is_new is not new

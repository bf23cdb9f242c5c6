"""One sample of each frame between processes and between peers, and a listener that ignores all."""

from __future__ import annotations

from collections.abc import Callable

from raftchat.chat.accounts.attempts import LoginSource
from raftchat.ipc import frames
from raftchat.ipc.file_requests import Holding, decode_answer, decode_request, encode_answer, encode_request
from raftchat.ipc.frames import Accepted, FrameType, Hello, Leader, Refusal, decode_propose_keyed, encode_propose_keyed
from raftchat.ipc.membership_requests import DONE, Action, Change, ChangeResult
from raftchat.peers.codec import (
    AnyMessage,
    Attempt,
    AttemptAnswer,
    AttemptEvent,
    ChangeAnswer,
    ChangeRequest,
    Forward,
    ForwardAccepted,
    ForwardRefused,
    Signal,
    ViewAnswer,
    ViewRequest,
)
from raftchat.raft.membership import Membership
from raftchat.raft.messages import (
    AppendEntries,
    AppendReply,
    InstallSnapshot,
    ReadIndexReply,
    ReadIndexRequest,
    Recovered,
    RequestVote,
    RolledBack,
    TimeoutNow,
    VoteReply,
)
from raftchat.server.core.services.link.raft_link import Listener

CHANGE = Change(Action.ADD, 4, "http://127.0.0.1:42379", learner=True)
ENDED = ChangeResult("member_exists", "Node 4 is a member already.")
CASES: list[tuple[FrameType, bytes, Callable[[memoryview], object], object]] = [
    (FrameType.PROPOSE, frames.encode_propose(7, [b"abc", memoryview(b"def")]), frames.decode_propose, (7, b"abcdef")),
    (
        FrameType.PROPOSE_KEYED,
        encode_propose_keyed(7, [b"abc", b"def"], [b"k" * 16, b"l" * 16]),
        decode_propose_keyed,
        (7, b"abcdef", b"k" * 16 + b"l" * 16),
    ),
    (
        FrameType.PROPOSE_NEXT,
        frames.encode_propose_next(5, 7, b"abc", b"k" * 16),
        lambda body: (frames.decode_numbered(body)[0], *decode_propose_keyed(body[8:])),
        (5, 7, b"abc", b"k" * 16),
    ),
    (FrameType.READ, frames.encode_read(8), frames.decode_u64, 8),
    (FrameType.STATUS, frames.encode_status(9), frames.decode_u64, 9),
    (FrameType.VIEW, frames.encode_status(9, view=True), frames.decode_u64, 9),
    (FrameType.COUNTERS, frames.encode_counters({"Posts": 3}), frames.decode_counters, {"Posts": 3}),
    (FrameType.HELLO, frames.encode_hello(Hello("d/log", 2, 1, "c")), frames.decode_hello, Hello("d/log", 2, 1, "c")),
    (
        FrameType.HELLO,
        frames.encode_hello(Hello("d/log", 2, 1, "c", "d/snapshots/9-1.snapshot")),
        frames.decode_hello,
        Hello("d/log", 2, 1, "c", "d/snapshots/9-1.snapshot"),
    ),
    (FrameType.SEGMENT, frames.encode_segment(3, 2**63, 2), frames.decode_segment, (3, 2**63, 2)),
    (FrameType.INDEXED, frames.encode_indexed(3), frames.decode_u64, 3),
    (FrameType.DROPPED, frames.encode_dropped(2**63), frames.decode_u64, 2**63),
    (FrameType.BAD_INDEX, frames.encode_bad_index(3), frames.decode_u64, 3),
    (FrameType.JOIN_PORT, frames.encode_numbered(FrameType.JOIN_PORT, 7), frames.decode_u64, 7),
    (FrameType.JOIN, frames.encode_numbered(FrameType.JOIN, 7, b"{}"), frames.decode_numbered, (7, b"{}")),
    (
        FrameType.FIND_POST,
        frames.encode_find_post(7, b"m" * 24, b"o" * 16),
        frames.decode_find_post,
        (7, b"m" * 24, b"o" * 16),
    ),
    (FrameType.SUSPECT, frames.encode_suspect("log/é.log"), bytes, "log/é.log".encode()),
    (FrameType.FAULT, frames.encode_fault("KeyError while testing"), bytes, b"KeyError while testing"),
    (FrameType.COMMIT, frames.encode_commit(2**64 - 1), frames.decode_u64, 2**64 - 1),
    (FrameType.LEADER, frames.encode_leader(Leader(2, 5, True)), frames.decode_leader, Leader(2, 5, True)),
    (
        FrameType.LEADER,
        frames.encode_leader(Leader(2, 5, False, True)),
        frames.decode_leader,
        Leader(2, 5, False, True),
    ),
    (FrameType.ACCEPTED, frames.encode_accepted(Accepted(1, 2, 3, 4)), frames.decode_accepted, Accepted(1, 2, 3, 4)),
    (FrameType.REFUSED, frames.encode_refused(4, Refusal.LOST), frames.decode_refused, (4, Refusal.LOST)),
    (FrameType.READ_AT, frames.encode_read_at(5, 6), frames.decode_read_at, (5, 6)),
    (FrameType.STATUS_IS, frames.encode_status_is(6, b"{}"), frames.decode_numbered, (6, b"{}")),
    (FrameType.CHANGE, frames.encode_change(7, CHANGE), frames.decode_change, (7, CHANGE)),
    (
        FrameType.ATTEMPT,
        frames.encode_attempt(9, b"n" * 16, b"a" * 16, near=True),
        frames.decode_attempt,
        (9, b"n" * 16, b"a" * 16, True),
    ),
    (
        FrameType.RIGHT,
        frames.encode_attempt(0, b"n" * 16, b"a" * 16, near=False, right=True),
        frames.decode_attempt,
        (0, b"n" * 16, b"a" * 16, False),
    ),
    (FrameType.SIGNAL, frames.encode_signal(b"[1]", ordered=True), frames.decode_signal, (True, b"[1]")),
    (FrameType.FILES, encode_request(3, {"Want": "check"}), decode_request, (3, {"Want": "check"})),
    (FrameType.FILES_ARE, encode_answer(3, Holding.STORED, b"ab"), decode_answer, (3, (Holding.STORED, b"ab"))),
    (FrameType.TIME, frames.encode_time(-5), frames.decode_time, -5),
    (FrameType.ATTEMPTED, frames.encode_attempted(9, 60_000), frames.decode_attempted, (9, 60_000)),
    (FrameType.CHANGED, frames.encode_changed(8, ENDED), frames.decode_changed, (8, ENDED)),
]
MEMBERSHIP = Membership({1: "http://one:1", 2: "https://[::1]:2"}, {3: "http://three"}).encode()
MESSAGES: list[AnyMessage] = [
    RequestVote(7, 3, 10, 2),
    RequestVote(7, 3, 10, 2, pre=True),
    RequestVote(7, 3, 0, 0, transfer=True),
    VoteReply(7, 3, True),
    VoteReply(7, 0, False, pre=True),
    AppendEntries(7, 3, 10, 2, 9, 5),
    AppendReply(7, 3, True, 2**62 - 1, 5),
    AppendReply(7, 3, False, 8, 5, 9, 6, 1),
    AppendReply(7, 3, False, 8, 5, 9, 6, 1, 2**62 - 1, True),
    AppendReply(7, 3, True, 8, 5, incarnation=1),
    AppendReply(7, 3, True, 8, 5, incarnation=1, full=True),
    Recovered(7, 3, 2**62 - 1, 12),
    RolledBack(7, 3, 2**62 - 1, 12),
    InstallSnapshot(7, 3, 10, 2, 1_700_000_000_000, MEMBERSHIP, 4),
    TimeoutNow(7, 2**62 - 1),
    ReadIndexRequest(7, 3, 2**62),
    ReadIndexRequest(7, 3, 1, True),
    ReadIndexReply(7, 3, 2**62, 0),
    Forward(12, b"records"),
    ForwardAccepted(12, 100, 3, 1_700_000_000_000),
    ForwardRefused(12, Refusal.DISK_FULL),
    ChangeRequest(2**64 - 1, Change(Action.ADD, 4, "http://127.0.0.1:42379", True)),
    ChangeRequest(1, Change(Action.TRANSFER)),
    ChangeAnswer(12, DONE),
    ChangeAnswer(12, ChangeResult("last_voter", "Node 1 is the only voter.")),
    ViewRequest(2**64 - 1),
    ViewAnswer(12, {}),
    ViewAnswer(12, {"1": {"MatchIndex": 7, "State": "probe", "Recovering": False, "LastContactMs": None}, "2": {}}),
    Attempt(2**64 - 1, AttemptEvent.ASKED, LoginSource(b"n" * 16, b"a" * 16, True)),
    Attempt(0, AttemptEvent.RIGHT, LoginSource(bytes(16), b"\xff" * 16, False)),
    AttemptAnswer(12, 60_000),
    Signal(True, b"[1]"),
]
DEAF = Listener(*[lambda *_: None] * len(Listener._fields))

"""Outcomes, headers and proof transcripts of the peer handshake. `handshake.py` has the order of its steps."""

from __future__ import annotations

from typing import TYPE_CHECKING, Literal
from urllib.parse import urlsplit

from msgspec import Struct

from raftchat.config import FEATURE_LEVEL, FEATURE_LEVEL_OLDEST, RELEASE_OLDEST
from raftchat.peers.address_book import Announcement
from raftchat.peers.key_proof import Session, transcript

if TYPE_CHECKING:
    import ssl

    import h11

PROTOCOL = "raft-chat/1"
RAFT, SNAPSHOT, CLUSTER = "/raft", "/raft/snapshot", "/raft/cluster"
"""Request targets: frames (`codec.py`), a snapshot (`snapshot_protocol.py`), the members (`cluster_info.py`)."""
FILES = "/raft/files"
"""The request target for uploaded files (`file_transfer.py`)."""
JOIN = "/raft/join"
"""The request target of a server that has a join token, and no key yet (`join_port.py`)."""
LOOKS_FOR_ITS_CLUSTER = "looks for its cluster"
"""A harmless `Refused.kind`: one of the two nodes is new and has not found its cluster yet."""
ABANDONED = "abandoned"
"""A harmless `Refused.kind`: the caller gave up waiting, as peers do while this node starts."""
REFUSAL_TEXT_MAX_BYTES = 1000
UNPROVED_MAX_BYTES = 16 * 1024
"""The most that is read from a client before it proves the key."""

NONCE, CHALLENGE, PROOF = b"raft-chat-nonce", b"raft-chat-challenge", b"raft-chat-proof"
NOT_MEMBER_AT = b"raft-chat-not-member-at"
EPOCH_ENDED = b"raft-chat-epoch-ended"
OTHER_CLUSTER = b"raft-chat-other-cluster"
HISTORY = b"raft-chat-history"
LEVEL = b"raft-chat-level"
TLS = b"raft-chat-tls"
TLS_VERSION = "2"
"""The value of `TLS`. It says that one MAC opens a stream of frames (`sealed_frames.py`)."""

Headers = list[tuple[bytes, bytes]]


class HandshakeFailed(Exception):
    """The peer refused, or is not a node. The message includes the peer's reason, if it gave one."""

    def __init__(
        self,
        reason: str,
        *,
        closed: bool = False,
        status: int = 0,
        differs_in: Literal["key", "cluster", ""] = "",
        not_member_at: int | None = None,
        has_epoch_ended: bool = False,
    ) -> None:
        """`closed`: the failure is temporary, as when the peer is stopping. `status`: of the peer's refusal.
        `differs_in`: the peer has refused because it has another key, or is of another cluster.

        `not_member_at`: index of a committed membership without this node, according to the peer. `has_epoch_ended`:
        the peer says that the cluster was recovered without this node. With a cluster key, the peer must have proved
        these two."""
        super().__init__(reason)
        self.closed = closed
        self.status = status
        self.differs_in = differs_in
        self.not_member_at = not_member_at
        self.has_epoch_ended = has_epoch_ended


def hung_up() -> HandshakeFailed:
    return HandshakeFailed("the connection was closed during the handshake", closed=True)


class Welcome(Struct, frozen=True):
    """The handshake succeeded. `trailing` arrived after it and belongs to the first frames."""

    peer: int
    reply: bytes
    trailing: bytes
    target: str = RAFT
    announcement: Announcement | None = None
    """The peer's URL, if the peer knows a later membership than this node."""
    is_new: bool = False
    """The peer has no term and no entry yet."""
    level: int = FEATURE_LEVEL_OLDEST
    """Highest feature level that the peer understands."""
    process: int = 0
    """The random number that identifies the peer's process."""
    session: Session | None = None
    """The MACs for all later data; None without a cluster key."""
    tls: ssl.SSLContext | None = None
    """A TLS handshake with this context follows the reply (`tls.begin_tls`)."""


class Refused(Struct, frozen=True):
    """Write `reply`, then close."""

    reply: bytes
    reason: str
    kind: str = ""
    """The category of `reason`, free of text that the peer sent."""


class Call(Struct, frozen=True):
    """A refused handshake from a running cluster that expects one of its members here, with this node's id."""

    node: int
    """The caller's id."""
    url: str
    """The caller's peer URL."""
    is_proved: bool
    """The caller has this node's credentials. Otherwise anybody may have sent this."""


class Answered(Struct, frozen=True):
    """The answer to `GET /raft/cluster`. Write `reply`, then close."""

    reply: bytes


class Continue(Struct, frozen=True):
    """The handshake continues: write `data`, and feed the answer."""

    data: bytes


class ClusterInfo(Struct, frozen=True):
    """The peer's answer to `GET /raft/cluster`."""

    body: bytes


def proof_transcript(start: bytes, headers: Headers, body: bytes = b"", before: bytes = b"") -> bytes:
    """What a proof covers: the transcript `before`, target or status, the `Raft-Chat-*` headers, and the body."""
    ours = sorted((name.lower(), value) for name, value in headers if name.lower().startswith(b"raft-chat-"))
    parts = [part for header in ours if header[0] != PROOF for part in header]
    return transcript([before, start, transcript(parts), body])


def level_of(headers: dict[bytes, bytes]) -> int:
    return number(headers.get(LEVEL)) or 0


def too_old(node: str) -> str:
    """Return the sentence that tells the operator what to do about a node below `FEATURE_LEVEL_OLDEST`."""
    return (
        f"{node} runs a version before {RELEASE_OLDEST}, which cannot run beside this one: "
        "stop all nodes, upgrade all of them, and then start them again."
    )


def node_headers(epoch: int, is_new: bool, process: int) -> list[tuple[str, str]]:
    """The headers with which both sides describe themselves."""
    return [
        (LEVEL.decode(), str(FEATURE_LEVEL)),
        *([("Raft-Chat-Epoch", str(epoch))] if epoch else []),
        *([("Raft-Chat-New", "1")] if is_new else []),
        *([("Raft-Chat-Process", str(process))] if process else []),
    ]


def other_epoch(epoch: int, headers: dict[bytes, bytes]) -> str | None:
    """The refusal text if the epochs differ, else None."""
    theirs = number(headers.get(b"raft-chat-epoch"))
    if not epoch or not theirs or epoch == theirs:
        return None
    return (
        f"This cluster is in epoch {epoch}, not {theirs}: the cluster with the later epoch was restored from a "
        "copy. Stop the one that is not wanted; a learner that stays starts again with an empty directory."
    )


def is_peer_url(url: str) -> bool:
    try:
        parts = urlsplit(url)
        return parts.scheme in ("http", "https") and bool(parts.hostname) and bool(parts.port)
    except ValueError:
        return False


def raw(headers: list[tuple[str, str]]) -> Headers:
    return [(name.encode(), value.encode()) for name, value in headers]


def fields(event: h11.Request | h11.Response | h11.InformationalResponse) -> dict[bytes, bytes]:
    return dict(event.headers)  # h11 has lowered the names


def number(value: bytes | None) -> int | None:
    return int(value) if value is not None and value.isdigit() and len(value) <= 18 else None

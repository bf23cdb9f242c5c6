"""The outcome of a proposal, as reported to the request that made it."""

from __future__ import annotations

from enum import Enum, auto
from typing import NamedTuple


class Posted(NamedTuple):
    """Committed."""

    id: int
    posted_at: bytes
    """RFC 3339, UTC, milliseconds."""
    before: bool = False
    """An earlier request had already posted it with the same idempotency key."""


class Failure(Enum):
    """Why a proposal is not known to be committed. Except with UNKNOWN, it never will be."""

    NOT_COMMITTED = auto()
    """Accepted, then overwritten by a new leader."""
    UNKNOWN = auto()
    NO_LEADER = auto()
    OVERLOADED = auto()
    DISK_FULL = auto()
    SHUTTING_DOWN = auto()
    BAD = auto()
    KEY_REUSED = auto()
    """Its idempotency key was used for another message."""
    ROOM_ARCHIVED = auto()
    ANNOUNCEMENTS_ONLY = auto()
    ROOM_PRIVATE = auto()
    ROOM_IN_TRASH = auto()
    MESSAGE_NOT_FOUND = auto()
    TOKEN_INVALID = auto()
    FACTOR_REQUIRED = auto()
    LOGIN_REQUIRED = auto()
    NAME_REGISTERED = auto()
    ADMIN_ONLY = auto()
    ACCOUNT_DISABLED = auto()
    HOOK_NOT_FOUND = auto()
    ROOM_NOT_FOUND = auto()

    @property
    def is_refusal(self) -> bool:
        """Whether the entry is in the log, but lacked a right there (`ChatState.refused_writes`).

        These failures are ROOM_ARCHIVED and all after it. Each is named after its error code.
        """
        return self.value >= Failure.ROOM_ARCHIVED.value


Outcome = Posted | Failure

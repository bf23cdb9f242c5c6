"""The chat's exceptions: invalid input, and entries or snapshots that this version cannot read."""

from __future__ import annotations

from collections.abc import Iterable
from itertools import islice

_CHECKED_MEMBERS_MAX = 20
_MEMBER_NAME_MAX = 40


class Refused(ValueError):
    """Input that breaks a rule: `code` is stable and for programs, `detail` for people."""

    def __init__(self, code: str, detail: str) -> None:
        super().__init__(detail)
        self.code = code
        self.detail = detail


def missing_member_detail(name: str, body: Iterable[str]) -> str:
    """Say that a JSON body lacks this member, and name one that differs only in case, spaces or separators."""
    for written in islice(body, _CHECKED_MEMBERS_MAX):
        if len(written) <= _MEMBER_NAME_MAX and "".join(filter(str.isalnum, written)).lower() == name.lower():
            return f"The body has no member {name}. It has {written!r}, but the spelling must be exact."
    return f"The body has no member {name}."


class UnknownKind(Exception):
    """A committed entry that this version cannot interpret. Skipping it would make this node diverge."""

    def __init__(self, kind: int, index: int, reason: str | None = None) -> None:
        super().__init__(
            reason
            or f"entry {index} is of kind {kind}, which this version does not know: it was written by a newer one. "
            f"Install that version on this node."
        )
        self.kind = kind
        self.index = index


class BadCommand(UnknownKind):
    """A committed command of a known kind whose key or value this version cannot read. Every node halts at it alike."""

    def __init__(self, kind: int, index: int, reason: str) -> None:
        super().__init__(
            kind,
            index,
            f"entry {index} of kind {kind} cannot be interpreted ({reason}): it was written by a newer version. "
            f"Install that version on this node.",
        )


class NewerState(Exception):
    """An encoded state that a newer version wrote."""

    def __init__(self, version: int) -> None:
        super().__init__(f"the chat state is of format {version}, written by a newer version of raft-chat")
        self.version = version

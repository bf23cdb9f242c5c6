"""The chat's exceptions: invalid input, and entries or snapshots that this version cannot use."""

from __future__ import annotations

import re
from collections.abc import Iterable
from itertools import islice
from typing import NoReturn

from raftchat.table.layers import CorruptLog

_CHECKED_MEMBERS_MAX = 20
_MEMBER_NAME_MAX = 40
_INSTALL = "Install that version on this node"
_LEAVE_OUT = "restore the directory with --without-entry {} (docs/admin/troubleshooting.md)"

ErrorValue = str | int | float


def filled(template: str, values: dict[str, ErrorValue]) -> str:
    """Replace each value's `{name}`, and a number's `{name:,}`. Other braces stay: a client may have sent them."""
    if not values:
        return template
    shown = {f"{{{name}}}": str(value) for name, value in values.items()}
    shown |= {f"{{{name}:,}}": f"{value:,}" for name, value in values.items() if not isinstance(value, str)}
    return re.sub(r"\{[\w:,]+\}", lambda found: shown.get(found[0], found[0]), template)


class Refused(ValueError):
    """Input that breaks a rule. `code` and `values` are for programs and for translations, and `detail` is English.

        Refused("title_too_long", "A title has at most {max_characters} characters.", max_characters=80)

    Where a code has several causes that a person must tell apart, the value `cause` names one. The usual names of
    values are listed in docs/reference/requests.md.
    """

    def __init__(self, code: str, detail: str, /, **values: ErrorValue) -> None:
        self.code = code
        self.detail = filled(detail, values)
        self.values = values
        super().__init__(self.detail)


def missing_member_detail(name: str, body: Iterable[str]) -> str:
    """Say that a JSON body lacks this member, and name one that differs only in case, spaces or separators."""
    for written in islice(body, _CHECKED_MEMBERS_MAX):
        if len(written) <= _MEMBER_NAME_MAX and "".join(filter(str.isalnum, written)).lower() == name.lower():
            return f"The body has no member {name}. It has {written!r}, but the spelling must be exact."
    return f"The body has no member {name}."


class BadEntry(Exception):
    """A committed entry that cannot be applied. A node halts there, since skipping it would make that node diverge."""

    def __init__(self, kind: int, index: int, reason: str, remedy: str) -> None:
        super().__init__(f"{reason}. {remedy}.")
        self.kind = kind
        self.index = index
        self.reason = reason
        self.remedy = remedy


class UnknownKind(BadEntry):
    """An entry that this version cannot interpret."""

    def __init__(self, kind: int, index: int, reason: str = "", remedy: str = _INSTALL) -> None:
        unknown = f"entry {index} is of kind {kind}, which this version does not know: it was written by a newer one"
        super().__init__(kind, index, reason or unknown, remedy)


class BadCommand(UnknownKind):
    """A command of a known kind whose key or value this version cannot read. Every node halts at it alike."""

    def __init__(self, kind: int, index: int, reason: str) -> None:
        super().__init__(
            kind,
            index,
            f"entry {index} of kind {kind} cannot be interpreted ({reason}): a newer version may have written it",
            f"{_INSTALL}. If no node ran a newer one, {_LEAVE_OUT.format(index)}",
        )


class EntryFailed(BadEntry):
    """Applying an entry raised. The state may be half changed, and must not be used any more."""

    def __init__(self, kind: int, index: int, error: Exception) -> None:
        super().__init__(
            kind,
            index,
            f"entry {index} of kind {kind} cannot be applied because of a bug ({type(error).__name__}: {error})",
            f"To go on without that entry, {_LEAVE_OUT.format(index)}",
        )


def blame_entry(kind: int, index: int, error: Exception) -> NoReturn:
    """Raise EntryFailed for an error in applying this entry. A fault of the disk or the machine is raised as it is."""
    if isinstance(error, (CorruptLog, OSError, MemoryError)):
        raise error
    raise EntryFailed(kind, index, error) from error


class NewerState(Exception):
    """An encoded state that a newer version wrote."""

    def __init__(self, version: int) -> None:
        super().__init__(f"the chat state is of format {version}, written by a newer version of raft-chat")
        self.version = version

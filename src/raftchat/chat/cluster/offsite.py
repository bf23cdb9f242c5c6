"""Which members copy their backups off the machine (kind 82).

`--after-backup` is an option of one server, and its outcome is a file there. Without this part, nobody would notice
that the copies have ended when that server is lost.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import msgspec

from raftchat.chat.entries import Entry
from raftchat.chat.events import OF_EVERY_PART, Dismissed
from raftchat.chat.journal import Journal
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Positive, Value

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_OFFSITE = 82


class NoteOffsite(Value):
    kind = KIND_OFFSITE
    copying: list[Positive]
    """The members that copy their backups, or did so until they fell silent."""
    lost: list[Positive]
    """The members that did so until they were removed or got a new directory. Empty while any member copies."""


class OffsiteCopies(Part):
    member = "OffsiteCopies"
    # An export leaves it out: it is about this cluster's servers. A restore keeps it, since a backup lacks the option.
    unaffected_by = OF_EVERY_PART

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.noted = NoteOffsite([], [])

    def __bool__(self) -> bool:
        return bool(self.noted.copying or self.noted.lost)

    @command(KIND_OFFSITE, may_change_rights=False)
    def _apply(self, state: ChatState, entry: Entry) -> None:
        self.noted = NoteOffsite.parse(entry)

    @on(Dismissed)
    def _forget_lost(self, state: ChatState, dismissed: Dismissed) -> None:
        if dismissed.code == "offsite_ended":
            self.noted = NoteOffsite(self.noted.copying, [])

    def to_json(self) -> Any:
        return [self.noted.copying, self.noted.lost]

    def load(self, value: Any, state: ChatState) -> None:
        self.noted = NoteOffsite(*msgspec.convert(value, tuple[list[Positive], list[Positive]]))

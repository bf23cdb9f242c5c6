"""Finds the message that a mail became, so that its answers join its thread and a redelivery is not posted again.

It has no command of its own. A mail's post carries digests in `Hook.Mail.Keys` (`mail_text/header.py` makes them), so
the rows follow from the posts, also from imported ones, and go with them.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, Annotated, Any

import msgspec
from msgspec import Meta

from raftchat.chat.dead_rows import DeadRows
from raftchat.chat.events import (
    AccountDeleted,
    Exported,
    MessageDeleted,
    MessageMoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
    VacuumMessages,
)
from raftchat.chat.journal import Journal
from raftchat.chat.keyspaces import Space
from raftchat.chat.migrations import rules
from raftchat.chat.part import TablePart, on
from raftchat.chat.rooms.rooms import RichPost
from raftchat.chat.salvage import SalvageSource
from raftchat.table.keyspace import Keyspace
from raftchat.table.table import Table

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

_KEYS_MAX = 5
"""The digests by which one mail is found."""


class Mail(msgspec.Struct, frozen=True, rename="pascal", omit_defaults=True):
    """`Hook.Mail` of a message that was made of a mail."""

    sender: str = msgspec.field(name="From")
    keys: Annotated[list[Annotated[str, Meta(pattern=r"\A[0-9a-f]{32}\Z")]], Meta(max_length=_KEYS_MAX)]
    automatic: bool = False
    quoted_lines: Annotated[int, Meta(ge=0, lt=2**31)] = 0

    def to_member(self) -> dict[str, Any]:
        member: dict[str, Any] = msgspec.to_builtins(self)
        return member


def mail_of(hook: dict[str, Any]) -> Mail | None:
    """Return the mail in a message's `Hook`. None if it has none, or a malformed one."""
    try:
        return msgspec.convert(hook["Mail"], Mail) if "Mail" in hook else None
    except msgspec.ValidationError:
        return None


class MailThreads(TablePart):
    unaffected_by = (AccountDeleted, ReadersChanged, RoomRemoved, Restored, Exported)
    spaces = range(100, 104)

    def __init__(self, journal: Journal, table: Table, dead: DeadRows) -> None:
        super().__init__(journal, table, dead)
        self._by_digest = Keyspace(table, Space.MAIL_BY_DIGEST)
        """Room key, digest, message ID."""
        self._by_message = Keyspace(table, Space.DIGESTS_OF_MAIL)
        """Room key, message ID, digest."""

    def __bool__(self) -> bool:
        return any(self._by_message.scan())

    def newest(self, key: bytes, digests: Iterable[str]) -> Iterator[int]:
        """Yield for each digest the ID of the room's newest mail that has it, if there is one."""
        for digest in digests:
            rows = self._by_digest.scan(key, bytes.fromhex(digest), start=(self._dead.below(key),), reverse=True)
            yield from next(rows, ())

    def messages(self) -> Iterable[tuple[int, bytes]]:
        return ((message_id, key) for key, message_id, _ in self._by_message.scan())

    def salvage(self, state: ChatState, source: SalvageSource) -> str:
        for row in source.rows(Space.DIGESTS_OF_MAIL):
            self._add(*row)
        has_lost = source.has_lost(Space.DIGESTS_OF_MAIL, Space.DIGESTS_OF_MAIL)
        return "perhaps which threads the answers to some mails would join" if has_lost else ""

    @on(RichPost)
    def _add_mail(self, state: ChatState, post: RichPost) -> None:
        if "Hook" in post.members and (mail := mail_of(post.members["Hook"])) and rules.MAIL_THREADS.holds(state):
            for digest in mail.keys:
                self._add(post.entry.key, post.entry.index, bytes.fromhex(digest))

    def _add(self, key: bytes, message_id: int, digest: bytes) -> None:
        self._by_digest.put((key, digest, message_id))
        self._by_message.put((key, message_id, digest))

    @on(MessageMoved)
    def _carry(self, state: ChatState, moved: MessageMoved) -> None:
        for (digest,) in list(self._by_message.scan(moved.key, moved.id)):
            self._add(moved.target, moved.copy, digest)

    @on(MessageDeleted)
    def _forget_message(self, state: ChatState, deleted: MessageDeleted) -> None:
        """Drop a deleted mail's rows. A moved mail keeps them until its copy is deleted: answers reach the old room."""
        if state.moves.redirect(deleted.key, deleted.id) is None:
            self._forget(deleted.key, deleted.id)
            for id, earlier in state.moves.rows.originals(deleted.key, deleted.id).items():
                self._forget(earlier.key, id)

    def _forget(self, key: bytes, message_id: int) -> None:
        for (digest,) in self._by_message.scan(key, message_id):
            self._by_digest.remove(key, digest, message_id)
            self._by_message.remove(key, message_id, digest)

    @on(VacuumMessages)
    def _vacuum_messages(self, state: ChatState, vacuum: VacuumMessages) -> None:
        key, below, budget = vacuum
        stop: tuple[int | bytes, ...] | None = None
        for message_id, digest in self._by_message.scan(key, stop=(below,)):
            if not budget:
                stop = message_id, digest
                break
            budget.spend(1)
            self._by_digest.remove(key, digest, message_id)
            stop = (below,)
        if stop is not None:
            self._by_message.cut(key, stop=stop)

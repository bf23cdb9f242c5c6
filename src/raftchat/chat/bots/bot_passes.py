"""Passes: the short-lived secrets in the URLs that a bot is given (kind 51). Knows only their hashes.

A *ticket* opens one socket. A *reply pass* lets the bot answer one use of a slash command; the command's text is never
stored. Both are in the log so that any node honours them, also one that has just started. A signed URL would need a
key in the log instead, with which a backup could be turned into access.

The limits below are not settings: nodes with different values would diverge.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from itertools import takewhile
from typing import TYPE_CHECKING, Any, NamedTuple

from msgspec import convert

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    Exported,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
    TimeSetBack,
)
from raftchat.chat.journal import Journal
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Digest, Natural, Positive, Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_BOT_PASS = 51
TICKET_MS = 60_000
REPLY_MS = 30 * 60_000
PASSES_MAX = 10_000
"""Of all bots together. A further one ends the oldest."""


class IssuePass(Requested):
    """The key is the room in which a command was used. A ticket has none."""

    kind, in_room = KIND_BOT_PASS, None
    digest: Digest
    bot: Positive
    person: Natural = 0
    """The account that used the command."""
    thread: Natural = 0


class Pass(NamedTuple):
    bot: int
    login: int
    """The ID of the bot's session. New tokens and disabling end the pass with it."""
    issued_ms: int
    room: str
    person: int
    thread: int

    @property
    def is_ticket(self) -> bool:
        return not self.room

    @property
    def expires_ms(self) -> int:
        return self.issued_ms + (TICKET_MS if self.is_ticket else REPLY_MS)


class TicketUsed(NamedTuple):
    """An event."""

    digest: str


def _looks_like_pass(key_size: int, body: bytes) -> bool:
    return b'{"Digest":"' in body and b'","Bot":' in body


class BotPasses(Part):
    member = "BotPasses"
    # A pass gives no right to its room: that is checked when it is used.
    unaffected_by = (ReadersChanged, MessageDeleted, MessagesRemoved, Exported)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self._by_digest: dict[str, Pass] = {}
        """Oldest first."""

    def __len__(self) -> int:
        return len(self._by_digest)

    def find(self, state: ChatState, digest: str, now_ms: float) -> tuple[Pass, Session] | None:
        """A valid pass, with the session of its bot."""
        found = self._by_digest.get(digest)
        if found is None or found.expires_ms <= now_ms:
            return None
        session = state.bots.by_id[found.bot].session
        return (found, session) if session is not None and session.id == found.login else None

    @command(KIND_BOT_PASS, may_change_rights=False, dispensable_if=_looks_like_pass)
    def _issue(self, state: ChatState, entry: Entry) -> str | None:
        given, room, passes = IssuePass.parse(entry), entry.key.decode(), self._by_digest
        if state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if (bot := state.bots.by_id.get(given.bot)) is None or bot.session is None:
            return "bot_not_found"
        for digest in list(takewhile(lambda each: passes[each].issued_ms + REPLY_MS <= entry.time_ms, passes)):
            del passes[digest]
        passes.setdefault(given.digest, Pass(bot.id, bot.session.id, entry.time_ms, room, given.person, given.thread))
        if len(passes) > PASSES_MAX:
            del passes[next(iter(passes))]
        return None

    def _drop(self, is_gone: Callable[[Pass], bool]) -> None:
        self._by_digest = {digest: each for digest, each in self._by_digest.items() if not is_gone(each)}

    @on(TicketUsed)
    def _forget_ticket(self, state: ChatState, used: TicketUsed) -> None:
        del self._by_digest[used.digest]

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        self._drop(lambda each: deleted.account in (each.bot, each.person))

    @on(RoomRemoved)
    def _forget_room(self, state: ChatState, removed: RoomRemoved) -> None:
        room = removed.key.decode()
        self._drop(lambda each: each.room == room)

    @on(TimeSetBack)
    def _move_times(self, state: ChatState, back: TimeSetBack) -> None:
        for digest, each in self._by_digest.items():
            self._by_digest[digest] = each._replace(issued_ms=back.shifted(each.issued_ms))

    @on(Restored)
    def _forget_all(self, state: ChatState, restored: Restored) -> None:
        self._by_digest.clear()

    def to_json(self) -> Iterable[Any]:
        return ((digest, tuple(each)) for digest, each in self._by_digest.items())

    def load(self, value: Any, state: ChatState) -> None:
        self._by_digest = dict(convert(value, list[tuple[Digest, Pass]]))
        if any(each.bot not in state.bots.by_id for each in self._by_digest.values()):
            raise ValueError("not a chat state: a pass has no bot")

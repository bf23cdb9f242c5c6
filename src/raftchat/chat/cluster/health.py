"""What administrators were told of the cluster's problems, and each member's last backup (kind 57).

With this in the log, a new leader repeats no notice, and finishes one that was delivered only in part. Does not know
what counts as a problem (`server/jobs/health/`).
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Annotated, Any, Literal, NamedTuple

import msgspec

from raftchat.chat.accounts.account_commands import Register, Role, requester
from raftchat.chat.accounts.accounts import Account
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    AccountExported,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
    TakenOver,
    TimeSetBack,
)
from raftchat.chat.journal import Journal
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Filled, Natural, Positive, Value
from raftchat.common.units import rfc3339

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_HEALTH = 57

# The notices below that level. They are part of the state, so their wording is fixed.
_SET_BACK_NOTICE = (
    "**Time corrected:** A wrong clock had dated the chat ahead, up to {time}. New messages have the right date "
    "again, and earlier ones keep theirs.\nLogins, API tokens, invites and external people's access that had expired "
    "by that date stay ended. Create them again where they are needed."
)
_TAKEOVER_NOTICE = (
    "**Recovered:** The chat goes on with node {node} alone, because `raft-chat recover` was run there. It has "
    "everything up to {time}.\nWhat the other nodes accepted after that may be lost. If you have since deleted a "
    "message, changed a password, or ended somebody's access, do that again.\nAdd two servers with "
    "`raft-chat member invite`, and take the lost ones out of your DNS records or your proxy."
)
_LINKS_ENDED = "\nOpen invites and reset links have ended, because they may have been used or revoked. Make new ones."
_UNDELIVERED_MAX = 3_000
"""How many characters of an undelivered notice are kept before `_SET_BACK_NOTICE`, so that both fit in a message."""

ProblemID = tuple[str, int]
"""A problem's code, and its member or 0."""


class OpenProblem(NamedTuple):
    code: Filled
    node: Natural
    since_ms: Natural
    """Log time."""
    detail: str
    is_critical: bool


class Paragraph(NamedTuple):
    """A part of a notice. It is worded on delivery, in each reader's language (`server/jobs/health/templates.py`)."""

    code: Literal[
        "critical",
        "warning",
        "unresolved",
        "resolved",
        "healthy",
        "no_spare_node",
        "shortened",
        "recovered",
        "links_ended",
        "time_corrected",
        "english",
    ]
    values: dict[str, str]

    @staticmethod
    def all_of(text: NoticeText) -> list[Paragraph]:
        return [Paragraph("english", {"text": text})] * bool(text) if isinstance(text, str) else text


NoticeText = str | list[Paragraph]


class Notice(NamedTuple):
    id: int
    """Index of the entry that ordered it."""
    text: NoticeText


class GoodBackup(NamedTuple):
    time_ms: Natural
    last_index: Natural
    """The index of the backup's last entry. 0: the backup was deleted, or lost with its server."""

    def lost(self) -> GoodBackup:
        return GoodBackup(self.time_ms, 0)


class HealthAct(Value, tag_field="Act"):
    kind = KIND_HEALTH


class CreateSender(HealthAct, tag="sender"):
    """Has no effect if there is a sender."""

    user: Filled
    guards: Annotated[tuple[str, ...], msgspec.Meta(min_length=1)]


class Announce(HealthAct, tag="announce"):
    """Orders a notice. Has no effect unless `after` is the ID of the latest one, so a former leader's is dropped."""

    after: Natural
    text: Filled | Annotated[list[Paragraph], msgspec.Meta(min_length=1)]
    open: list[OpenProblem]
    """All problems that administrators know of from now on."""
    reminds: bool
    """The text names all of them."""


class Delivered(HealthAct, tag="delivered"):
    id: Positive


class NoteBackup(HealthAct, tag="backup"):
    node: Positive
    backup: GoodBackup


_STORED = tuple[Natural, Natural, NoticeText, Natural, list[OpenProblem], list[tuple[Positive, GoodBackup]]]


class Health(Part):
    member = "Health"
    unaffected_by = (ReadersChanged, MessageDeleted, MessagesRemoved, RoomRemoved)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.sender: Account | None = None
        """It counts as a bot, so it can have no password or session. `bots.py` does not list it, so it has no token."""
        self.notice = Notice(0, "")
        """The latest one. Its text is dropped once every administrator has it."""
        self.reminded_ms = 0
        """Log time of the latest notice that named all open problems."""
        self.open: dict[ProblemID, OpenProblem] = {}
        self.backups: dict[int, GoodBackup] = {}
        """By member, former ones included."""

    def __bool__(self) -> bool:
        return bool(self.sender or self.notice.id or self.backups)

    @command(KIND_HEALTH)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        match given := HealthAct.parse(entry):
            case CreateSender() if self.sender is None:
                registration = Register(given.user, given.guards, "", Role.MEMBER, **requester(None))
                if (refusal := state.accounts.apply(entry, registration)) is not None:
                    return refusal
                self._set_sender(state.accounts.by_id[entry.index])
            case Announce() if given.after == self.notice.id:
                self.notice = Notice(entry.index, given.text)
                self.open = _by_id(given.open)
                if given.reminds:
                    self.reminded_ms = entry.time_ms
            case Delivered() if given.id == self.notice.id:
                self.notice = Notice(given.id, "")
            case NoteBackup():
                self.backups[given.node] = given.backup
        return None

    def _set_sender(self, account: Account) -> None:
        self.sender, account.is_bot = account, True

    @on(AccountDeleted)
    def _forget_sender(self, state: ChatState, deleted: AccountDeleted) -> None:
        if self.sender is not None and self.sender.id == deleted.account:
            self.sender = None

    @on(Restored)
    def _forget_members(self, state: ChatState, restored: Restored) -> None:
        self.notice, self.reminded_ms, self.open, self.backups = Notice(0, ""), 0, {}, {}

    @on(TakenOver)
    def _tell_of_takeover(self, state: ChatState, taken: TakenOver) -> None:
        # The problems of the lost members must not be announced as resolved. Those of an undelivered notice are
        # announced again if they last.
        told = [] if self.notice.text else self.open.values()
        self.open = _by_id([each for each in told if each.node in (0, taken.node) and each.code != "two_voters"])
        self.notice = Notice(taken.entry_index, _takeover_text(state, taken))

    @on(TimeSetBack)
    def _tell_of_set_back(self, state: ChatState, back: TimeSetBack) -> None:
        self.reminded_ms = back.past(self.reminded_ms)
        lasting = (each for each in self.open.values() if each.code != "log_time_ahead")
        self.open = _by_id([each._replace(since_ms=back.past(each.since_ms)) for each in lasting])
        time, undelivered = f"{rfc3339(back.from_ms)[:16].decode().replace('T', ' ')} UTC", self.notice.text
        if not rules.NOTICES_AS_PARAGRAPHS.holds(state):
            text = f"{undelivered[:_UNDELIVERED_MAX]}\n\n{_SET_BACK_NOTICE.format(time=time)}".lstrip()
            self.notice = Notice(back.entry_index, text)
        else:
            # Only the latest correction stays, so that the notice always fits in a message.
            kept = [each for each in Paragraph.all_of(undelivered) if each.code != "time_corrected"]
            self.notice = Notice(back.entry_index, [*kept, Paragraph("time_corrected", {"time": time})])

    @on(AccountExported)
    def _export(self, state: ChatState, exported: AccountExported) -> None:
        if self.sender is not None and self.sender.id == exported.account:
            exported.line["Bot"] = {"Commands": [], "Cluster": True}

    def to_json(self) -> Any:
        sender = 0 if self.sender is None else self.sender.id
        stored = sender, *self.notice, self.reminded_ms, [*self.open.values()], sorted(self.backups.items())
        return msgspec.to_builtins(stored)

    def load(self, value: Any, state: ChatState) -> None:
        sender, notice, text, self.reminded_ms, problems, backups = msgspec.convert(value, _STORED)
        self.notice, self.open, self.backups = Notice(notice, text), _by_id(problems), dict(backups)
        if sender:
            self._set_sender(state.accounts.by_id[sender])


def _takeover_text(state: ChatState, taken: TakenOver) -> NoticeText:
    values = {"node": str(taken.node), "time": f"{rfc3339(taken.complete_time_ms)[:19].decode().replace('T', ' ')} UTC"}
    if not rules.NOTICES_AS_PARAGRAPHS.holds(state):
        return _TAKEOVER_NOTICE.format(**values) + _LINKS_ENDED * taken.ends_links
    return [Paragraph("recovered", values), *[Paragraph("links_ended", {})] * taken.ends_links]


def _by_id(problems: list[OpenProblem]) -> dict[ProblemID, OpenProblem]:
    return {(problem.code, problem.node): problem for problem in problems}

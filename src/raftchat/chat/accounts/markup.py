"""Which accounts type Slack's marks (kind 78). Only the web client acts on it: stored messages are always Markdown."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Literal, NamedTuple

import msgspec

from raftchat.chat.entries import Entry
from raftchat.chat.events import OF_EVERY_PART, AccountDeleted, AccountExported, Exported
from raftchat.chat.journal import Journal
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Positive, Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_MARKUP = 78

Marks = Literal["markdown", "slack"]


class SetMarkup(Requested):
    kind = KIND_MARKUP
    by: Positive
    marks: Marks


class MarkupChanged(NamedTuple):
    """An event: an account has chosen between Markdown's and Slack's formatting marks."""

    account: int


class Markup(Part):
    member = "Writing"
    unaffected_by = tuple(event for event in OF_EVERY_PART if event not in (AccountDeleted, Exported))

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self._with_slack_marks: set[int] = set()

    def __len__(self) -> int:
        return len(self._with_slack_marks)

    def marks_of(self, account: int) -> Marks:
        return "slack" if account in self._with_slack_marks else "markdown"

    @command(KIND_MARKUP, may_change_rights=False, needs_space=True)
    def _set(self, state: ChatState, entry: Entry) -> str | None:
        given = SetMarkup.parse(entry)
        if given.by not in state.accounts.by_id or state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if given.marks == "slack":
            self._with_slack_marks.add(given.by)
        else:
            self._with_slack_marks.discard(given.by)
        self._journal.note(MarkupChanged(given.by))
        return None

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        self._with_slack_marks.discard(deleted.account)

    @on(AccountExported)
    def _export(self, state: ChatState, exported: AccountExported) -> None:
        if exported.is_whole and exported.account in self._with_slack_marks:
            exported.line["Marks"] = "slack"

    def to_json(self) -> list[int]:
        return sorted(self._with_slack_marks)

    def load(self, value: Any, state: ChatState) -> None:
        self._with_slack_marks = {msgspec.convert(account, int) for account in value}

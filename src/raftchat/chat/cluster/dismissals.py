"""What a restore has turned off, and which hints of health the administrators have dismissed (kind 74).

A feature counts as off since the restore until it is turned on once, or until an administrator dismisses the problem.
So turning it off later is no problem.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Literal, get_args

import msgspec

from raftchat.chat.accounts.accounts import Granted
from raftchat.chat.entries import Entry
from raftchat.chat.events import OF_EVERY_PART, AccountDeleted, Dismissed, Pausable, Restored, Restoring, TurnedOn
from raftchat.chat.journal import Journal
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_DISMISSAL = 74

Dismissible = Literal[
    "backups_on_same_disk",
    "no_alarm",
    "off_since_restore",
    "offsite_ended",
    "paused_since_recover",
    "clock_not_synchronized",
    "metrics_public",
    "proxy_misconfigured",
    "calls_failing",
    "backups_outlive_files",
    "bucket_versioned",
    "offsite_lacks_files",
]
DISMISSIBLE = get_args(Dismissible)
"""The codes of the hints and problems that can be dismissed."""
RECURRING = ("offsite_ended", "paused_since_recover")
"""The codes of problems that are reported again after a dismissal if their cause recurs."""


class Dismiss(Requested):
    kind = KIND_DISMISSAL
    by: int
    code: Dismissible


class Dismissals(Part):
    member = "Dismissals"
    # An export leaves it out: it is about this cluster's servers.
    unaffected_by = tuple(event for event in OF_EVERY_PART if event not in (AccountDeleted, Restored))

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.hints: set[Dismissible] = set()
        """The codes of the dismissed hints."""
        self.features_off: set[Pausable] = set()
        """The features that a restore has turned off, and about which nobody has decided yet."""
        self.bots_off: set[int] = set()
        """The accounts of the bots whose tokens a restore has ended, and about which nobody has decided yet."""

    def __bool__(self) -> bool:
        return bool(self.hints or self.features_off or self.bots_off)

    @command(KIND_DISMISSAL, may_change_rights=False)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        given = Dismiss.parse(entry)
        if state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if not state.accounts.may_administer(given.by):
            return "admin_only"
        if given.code == "off_since_restore":
            self.features_off, self.bots_off = set(), set()
        elif given.code not in RECURRING:
            self.hints.add(given.code)
        state.tell(Dismissed(given.code))
        return None

    @on(Restoring)
    def _note_what_is_on(self, state: ChatState, restoring: Restoring) -> None:
        if not rules.RESTORE_NOTES_WHAT_WAS_ON.holds(state):
            return
        hooks = state.hooks
        if any(hooks.epoch == restoring.epoch if hook.url else not hook.stopped for hook in hooks.by_id.values()):
            self.features_off.add("hooks")
        if state.bot_endpoints and hooks.epoch == restoring.epoch:  # Their switch is that of hooks.
            self.features_off.add("hooks")
        if state.push.is_on and state.push.key:
            self.features_off.add("pushes")
        if state.link_previews.is_on:
            self.features_off.add("link previews")
        if state.mail_settings.is_on:
            self.features_off.add("mail")
        self.bots_off |= {bot.id for bot in state.bots.by_id.values() if bot.session is not None}

    @on(Restored)
    def _show_hints_again(self, state: ChatState, restored: Restored) -> None:
        self.hints = set()

    @on(TurnedOn)
    def _forget_feature(self, state: ChatState, turned: TurnedOn) -> None:
        self.features_off.discard(turned.feature)

    @on(Granted)
    def _forget_bot_with_tokens(self, state: ChatState, granted: Granted) -> None:
        self.bots_off.discard(granted.account)

    @on(AccountDeleted)
    def _forget_deleted_bot(self, state: ChatState, deleted: AccountDeleted) -> None:
        self.bots_off.discard(deleted.account)

    def to_json(self) -> Any:
        return [sorted(self.hints), sorted(self.features_off), sorted(self.bots_off)]

    def load(self, value: Any, state: ChatState) -> None:
        stored = msgspec.convert(value, tuple[set[Dismissible], set[Pausable], set[int]])
        self.hints, self.features_off, self.bots_off = stored

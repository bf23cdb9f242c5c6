"""What a restore has turned off, and which hints of health the administrators have dismissed (kind 74).

A feature counts as off since the restore until it is turned on once, or until an administrator dismisses the problem.
So turning it off later is no problem.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Literal, get_args

import msgspec

from raftchat.chat.accounts.accounts import Granted
from raftchat.chat.cluster.feature_level import LevelRaised
from raftchat.chat.entries import Entry
from raftchat.chat.events import OF_EVERY_PART, AccountDeleted, Dismissed, Pausable, Restored, Restoring, TurnedOn
from raftchat.chat.hooks.commands import OFF
from raftchat.chat.journal import Journal
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_DISMISSAL = 74
LEVEL = 5
_NEW_SESSION_MS = 86_400_000

_SinceLevel5 = Literal["backups_on_same_disk", "no_alarm", "off_since_restore", "offsite_ended"]
_SinceLevel6 = Literal[
    "paused_since_recover",
    "clock_not_synchronized",
    "metrics_public",
    "proxy_misconfigured",
    "calls_failing",
    "backups_outlive_files",
    "bucket_versioned",
    "offsite_lacks_files",
]
Dismissible = Literal[_SinceLevel5, _SinceLevel6]
DISMISSIBLE = get_args(Dismissible)
"""The codes of the hints and problems that can be dismissed."""
RECURRING = ("offsite_ended", "paused_since_recover")
"""The codes of problems that are reported again after a dismissal if their cause recurs."""


def level_for(code: str) -> int:
    """Return the feature level from which all members can apply a dismissal of `code`."""
    return 6 if code in get_args(_SinceLevel6) else LEVEL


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
        if state.level < LEVEL:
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

    @on(LevelRaised)
    def _infer_what_was_on(self, state: ChatState, raised: LevelRaised) -> None:
        """Note what the restore of an older backup has turned off, for which a state below level 5 has no place.

        A restore ends all sessions, so such a cluster is recognised by having no old one. People may log in before
        the level rises, which waits for the last restored member.
        """
        if not raised.before < LEVEL <= state.level:
            return
        if any(each.created_ms < raised.entry.time_ms - _NEW_SESSION_MS for each in state.accounts.sessions.values()):
            return
        # An outgoing hook looks the same after a restore and an upgrade, so it counts only without any session.
        was_sending = state.hooks.epoch != OFF and not state.accounts.sessions
        if any(was_sending if hook.url else hook.stopped for hook in state.hooks.by_id.values()):
            self.features_off.add("hooks")
        if state.push.key and not state.push.is_on:
            self.features_off.add("pushes")
        self.bots_off |= {bot.id for bot in state.bots.by_id.values() if not (bot.session or bot.account.disabled)}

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

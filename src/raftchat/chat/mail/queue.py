"""The mails that wait for the leader (kind 110), and the server's last failure.

A mail names what it is about, and is written only when it is sent. So it holds no message, and one whose reason has
gone meanwhile is dropped. It stays until the log has its outcome, so a new leader loses none, and may repeat a few.

The code of a mail's link is derived from a secret outside the log, so a new leader sends the same link, and no backup
has it.
"""

from __future__ import annotations

from collections.abc import Callable
from enum import StrEnum
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from raftchat.chat.accounts.reset_links import CreateLink
from raftchat.chat.entries import Entry
from raftchat.chat.events import OF_EVERY_PART, AccountDeleted, EntriesLost, Restored, TimeSetBack
from raftchat.chat.journal import Journal
from raftchat.chat.mail import quotas
from raftchat.chat.mail.commands import (
    KIND_MAIL_QUEUE,
    FailuresTold,
    NoteOutcomes,
    NoteTestPassed,
    Outcome,
    QueueAct,
    QueueConfirmation,
    QueueInvite,
    QueueMissed,
    QueueNotice,
    QueueReset,
    QueueWelcome,
    Result,
)
from raftchat.chat.mail.mailboxes import AddressLeft, Unconfirmed
from raftchat.chat.mail.quotas import DAY_MS, Quotas, address_quota
from raftchat.chat.mail.settings import MailSettingsChanged
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, command, on
from raftchat.common.multidict import MultiDict

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

LINK_LIFETIME_MS = DAY_MS
"""Of the links that people ask for themselves."""
RESET_PAUSE_MS = 300_000
"""A mailed reset link is not replaced within this time, in which an impatient person would open the first mail."""
QUEUE_MAX = 20_000
"""Beyond so many waiting mails, invites and imported people's links are refused."""
NOTICES_MAX = 20
"""That wait for one account. A further one replaces the oldest."""
REJECTIONS_MAX = 3
"""Before `REFUSED_MAILS_WAIT`, so many rejections in a row ended their mails, and only later ones were kept."""
_LABELS_KEPT = 100


class Purpose(StrEnum):
    """The values are stored. Mails are sent in this order."""

    RESET = "reset"
    CONFIRMATION = "confirmation"
    ALERT = "alert"
    NOTICE = "notice"
    ADDRESS_LEFT = "address left"
    INVITE = "invite"
    WELCOME = "welcome"
    MISSED = "missed"


class Mail(msgspec.Struct, array_like=True):
    purpose: Purpose
    key: str
    """Its `Message-ID` and its link's code follow from this."""
    to: str
    account: int
    """Whom it is for. 0 for an invite."""
    by: int
    """Who is told if it is given up, as `By.account`."""
    digest: str = ""
    """Of its link's code."""
    text: str = ""
    """A notice's or an alert's, in Markdown."""
    language: str = ""
    """For somebody whose own is unknown."""
    last_id: int = 0
    """Of the missed messages."""
    id: int = 0
    queued_ms: int = 0
    deferrals: int = 0
    tried_ms: int = 0
    error: str = ""
    """The server's last answer about this mail."""


REFUSED = "The mail was refused."
"""Begins the error of a mail that is `REJECTED`."""
OVERDUE = "It has waited too long."
NO_REASON = "No reason is known."
SERVER_REMOVED = "An administrator removed the mail server."
ENDED_BY_RECOVERY = "Its link ended when the chat was recovered."


class Failure(NamedTuple):
    """A mail that was given up, until somebody is told."""

    by: int
    account: int
    to: str
    error: str
    """Empty: no mail failed, but a change of the profile has ended the account's confirmed address."""


class Trouble(NamedTuple):
    """The attempts that have failed in the same way since the server last took a mail."""

    result: Result
    error: str
    attempts: int
    since_ms: int
    tried_ms: int


_Stored = tuple[
    int, list[Mail], list[tuple[int, Failure]], Trouble | None, list[str], list[tuple[str, tuple[int, int]]], int
]


class MailQueue(Part):
    member = "MailQueue"
    unaffected_by = tuple(event for event in OF_EVERY_PART if event not in (AccountDeleted, Restored))

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.mails: dict[int, Mail] = {}
        """By ID, oldest first."""
        self.missed: dict[int, Mail] = {}
        """By account: its one waiting mail about missed messages."""
        self.failures: dict[int, Failure] = {}
        """By the mail's ID."""
        self.trouble: Trouble | None = None
        self.sent_ms = 0
        """When the server last took a mail."""
        self.last_id = 0
        self._by_account = MultiDict[int, int]()
        """Maps an account's ID to the IDs of its waiting mails, oldest first."""
        self._labels: list[str] = []
        """The keys of the latest notices."""
        self._quotas = Quotas()

    def __bool__(self) -> bool:
        return bool(self.last_id or self.sent_ms)

    @command(KIND_MAIL_QUEUE, may_change_rights=False)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        given = QueueAct.parse(entry)
        if state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        match given:
            case NoteOutcomes():
                self._quotas.expire(entry.time_ms)
                for outcome in given.outcomes:
                    self._note(state, entry, outcome)
            case NoteTestPassed():
                self.trouble, self.sent_ms = None, entry.time_ms
                if rules.REFUSED_MAILS_WAIT.holds(state):
                    self._end_pauses()
            case FailuresTold():
                for id in given.mails:
                    self.failures.pop(id, None)
            case QueueNotice(is_alert=True) if state.mail_settings.is_suspended(state):
                self._queue_notice(state, entry, given)
            case _ if not state.mail_settings.is_on:
                return "mail_off"
            case QueueConfirmation():
                return self._queue_confirmation(state, entry, given)
            case QueueReset():
                self._queue_reset(state, entry, given)
            case QueueWelcome():
                return self._queue_welcome(state, entry, given)
            case QueueInvite():
                return self._queue_invite(state, entry, given)
            case QueueNotice():
                self._queue_notice(state, entry, given)
            case QueueMissed():
                self._queue_missed(state, entry, given)
        return None

    # Queueing

    def _queue_confirmation(self, state: ChatState, entry: Entry, given: QueueConfirmation) -> str | None:
        if (account := state.accounts.by_id.get(given.account)) is None:
            return "account_not_found"
        limits = {f"confirmations {account.id}": quotas.CONFIRMATIONS_MAX}
        if given.to != state.profiles.of(account.id).email:
            limits[address_quota(given.to)] = quotas.TO_ADDRESS_MAX
            limits |= {} if account.is_admin else {"members": quotas.OF_MEMBERS_MAX}
        if not self._quotas.allow(limits, entry.time_ms):
            return "too_many_mails"
        self._quotas.take(limits, entry.time_ms)
        link = Unconfirmed(given.to, given.digest, entry.time_ms + LINK_LIFETIME_MS)
        state.mailboxes.change(account.id, unconfirmed=link, error="")
        self._add(entry, Mail(Purpose.CONFIRMATION, given.key, given.to, account.id, account.id, given.digest))
        return None

    def _queue_reset(self, state: ChatState, entry: Entry, given: QueueReset) -> None:
        """A request that gets no mail queues one without an address. So all add as many entries to the public index."""
        account, to = given.account, state.mailboxes.reachable(state, given.account)
        if to and self._grant_reset(state, entry, given, to):
            self._add(entry, Mail(Purpose.RESET, given.key, to, account, account, given.digest or ""))
        else:
            self._add(entry, Mail(Purpose.RESET, given.key, "", 0, 0))

    def _grant_reset(self, state: ChatState, entry: Entry, given: QueueReset, to: str) -> bool:
        """Count the request and create its link, unless the account has had too many or a very recent one."""
        account, expires_ms = given.account, entry.time_ms + LINK_LIFETIME_MS
        limits = {f"resets {account}": quotas.RESETS_MAX}
        is_recent = expires_ms < state.reset_links.own_expiry_ms(account) + RESET_PAUSE_MS
        if is_recent or not self._quotas.allow(limits, entry.time_ms):
            return False
        if given.digest is not None:
            link = CreateLink(account, given.digest, expires_ms, account, given.address)
            if state.reset_links.create_mailed(state, entry, link, to):
                return False
        self._quotas.take(limits, entry.time_ms)
        return True

    def _queue_welcome(self, state: ChatState, entry: Entry, given: QueueWelcome) -> str | None:
        link = given.link
        if not state.accounts.may_administer(link.by):
            return "forbidden"
        if not (to := state.profiles.of(link.account).email):
            return "account_not_found"
        if len(self.mails) >= QUEUE_MAX:
            return "mail_queue_full"
        if state.reset_links.has_mailed(state, link.account, entry.time_ms):
            return None  # Two administrators have asked at once.
        if refusal := state.reset_links.create_mailed(state, entry, link, to):
            return refusal
        mail = Mail(Purpose.WELCOME, given.key, to, link.account, link.by, link.digest, language=given.language)
        self._add(entry, mail)
        return None

    def _queue_invite(self, state: ChatState, entry: Entry, given: QueueInvite) -> str | None:
        invite, limits = given.invite, {address_quota(given.to): quotas.TO_ADDRESS_MAX}
        if not state.accounts.may_administer(invite.by):
            limits |= {f"invites {invite.by}": quotas.MEMBER_INVITES_MAX, "members": quotas.OF_MEMBERS_MAX}
        if len(self.mails) >= QUEUE_MAX:
            return "mail_queue_full"
        if not self._quotas.allow(limits, entry.time_ms):
            return "too_many_mails"
        if refusal := state.team.create_mailed(state, entry, invite, given.to):
            return refusal
        self._quotas.take(limits, entry.time_ms)
        self._add(entry, Mail(Purpose.INVITE, given.key, given.to, 0, invite.by, invite.digest, "", given.language))
        return None

    def _queue_notice(self, state: ChatState, entry: Entry, given: QueueNotice) -> None:
        account, key = given.account, f"notice {given.account} {given.label}"
        if key not in self._labels and (to := state.mailboxes.reachable(state, account)):
            self._labels = [*self._labels, key][-_LABELS_KEPT:]
            purpose = Purpose.ALERT if given.is_alert else Purpose.NOTICE
            waiting = [each for each in self._waiting_for(account) if each.purpose is purpose]
            if len(waiting) >= NOTICES_MAX:
                self._remove(waiting[0])
            self._add(entry, Mail(purpose, key, to, account, account, text=given.text))

    def _queue_missed(self, state: ChatState, entry: Entry, given: QueueMissed) -> None:
        for account, last_id in given.last_ids:
            own = state.mailboxes.of(account)
            if own.address and own.mailed_id < last_id < entry.index and account not in self.missed:
                key = f"missed {account} {last_id}"
                self._add(entry, Mail(Purpose.MISSED, key, own.address, account, account, last_id=last_id))

    @on(AddressLeft)
    def _tell_former_address(self, state: ChatState, left: AddressLeft) -> None:
        """A thief who has the password would first divert the owner's mail."""
        state.reset_links.end_mailed(left.account, left.former)
        if state.mail_settings.is_on or state.mail_settings.is_suspended(state):
            key = f"address left {left.entry.index}"
            self._add(left.entry, Mail(Purpose.ADDRESS_LEFT, key, left.former, left.account, left.account))
            if left.by_profile:
                self.failures[self.last_id] = Failure(left.account, left.account, left.former, "")

    def _add(self, entry: Entry, mail: Mail) -> None:
        self.last_id += 1
        mail.id, mail.queued_ms = self.last_id, entry.time_ms
        self._index(mail)

    def _index(self, mail: Mail) -> None:
        self.mails[mail.id] = mail
        self._by_account.add(mail.account, mail.id)
        if mail.purpose is Purpose.MISSED:
            self.missed[mail.account] = mail

    def _remove(self, mail: Mail) -> None:
        del self.mails[mail.id]
        self._by_account.discard(mail.account, mail.id)
        if mail.purpose is Purpose.MISSED:
            del self.missed[mail.account]

    def _waiting_for(self, account: int) -> list[Mail]:
        return [self.mails[id] for id in self._by_account.get(account, ())]

    def _remove_if(self, is_gone: Callable[[Mail], bool]) -> None:
        for mail in list(filter(is_gone, self.mails.values())):
            self._remove(mail)

    # Outcomes

    def _note(self, state: ChatState, entry: Entry, outcome: Outcome) -> None:
        if (mail := self.mails.get(outcome.mail)) is None:
            return
        self._note_server(entry, outcome)
        in_a_row = self.trouble.attempts if self.trouble else 0
        keeps_rejected = rules.REFUSED_MAILS_WAIT.holds(state) or in_a_row > REJECTIONS_MAX
        if outcome.result is Result.DEFERRED or (outcome.result is Result.REJECTED and keeps_rejected):
            mail.deferrals, mail.tried_ms, mail.error = mail.deferrals + 1, entry.time_ms, outcome.error
            return
        if outcome.result is Result.UNAVAILABLE:
            return
        self._remove(mail)
        if outcome.result is Result.DROPPED:
            return
        own = state.mailboxes.of(mail.account)
        if mail.purpose is Purpose.MISSED:
            state.mailboxes.change(mail.account, mailed_id=max(own.mailed_id, mail.last_id))
        if outcome.result is not Result.SENT:
            self._give_up(state, mail, outcome.error)
        elif mail.to == own.address and own.unconfirmed is None:
            state.mailboxes.change(mail.account, error="")

    def _note_server(self, entry: Entry, outcome: Outcome) -> None:
        result, before = outcome.result, self.trouble
        if result is Result.SENT:
            self.trouble, self.sent_ms = None, entry.time_ms
        elif result in (Result.UNAVAILABLE, Result.DEFERRED, Result.REJECTED):
            is_same = before is not None and before.result is result
            attempts, since_ms = (before.attempts, before.since_ms) if before and is_same else (0, entry.time_ms)
            self.trouble = Trouble(result, outcome.error, attempts + 1, since_ms, entry.time_ms)

    def _end_pauses(self) -> None:
        self.trouble = None
        for mail in self.mails.values():
            mail.deferrals = 0

    def _give_up(self, state: ChatState, mail: Mail, error: str) -> None:
        """End the mail's link, which nobody has, and note who must be told."""
        own = state.mailboxes.of(mail.account)
        error = error or NO_REASON
        if mail.purpose is Purpose.ADDRESS_LEFT or not mail.to:
            return  # People often leave an address because it no longer works.
        if mail.purpose is Purpose.INVITE:
            state.team.invites.pop(mail.digest, None)
        elif mail.purpose is Purpose.WELCOME:
            state.reset_links.end_mailed(mail.account, mail.to)
        else:
            state.mailboxes.change(mail.account, error=error)
            if own.unconfirmed is not None and own.unconfirmed.digest == mail.digest:
                state.mailboxes.change(mail.account, unconfirmed=None)
            if own.error:
                return  # The owner knows already.
        self.failures[mail.id] = Failure(mail.by, mail.account, mail.to, error)

    # Events

    @on(MailSettingsChanged)
    def _follow_settings(self, state: ChatState, changed: MailSettingsChanged) -> None:
        """Mails that wait try the new settings at once."""
        now = state.mail_settings.current
        if now.secret != changed.before.secret or now.url != changed.before.url or now.sender != changed.before.sender:
            self._end_pauses()
        if not now.url:
            self._give_up_links(state, SERVER_REMOVED)
            self._remove_if(lambda mail: True)
        elif not (now.is_on or state.mail_settings.is_suspended(state)):
            self._remove_if(lambda mail: mail.purpose is Purpose.MISSED)

    @on(EntriesLost)
    def _tell_of_ended_links(self, state: ChatState, lost: EntriesLost) -> None:
        self._give_up_links(state, ENDED_BY_RECOVERY)

    def _give_up_links(self, state: ChatState, why: str) -> None:
        for mail in [mail for mail in self.mails.values() if mail.digest]:
            self._remove(mail)
            self._give_up(state, mail, why)

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        for mail in self._waiting_for(deleted.account):
            self._remove(mail)
        self.failures = {id: each for id, each in self.failures.items() if each.account != deleted.account}

    @on(Restored)
    def _forget_originals(self, state: ChatState, restored: Restored) -> None:
        """The original cluster has sent them, and their links have ended."""
        self._remove_if(lambda mail: True)
        self.failures, self.trouble = {}, None

    @on(TimeSetBack)
    def _move_times(self, state: ChatState, back: TimeSetBack) -> None:
        for mail in self.mails.values():
            mail.queued_ms, mail.tried_ms = back.past(mail.queued_ms), back.past(mail.tried_ms)
        if (trouble := self.trouble) is not None:
            self.trouble = trouble._replace(since_ms=back.past(trouble.since_ms), tried_ms=back.past(trouble.tried_ms))
        self.sent_ms = back.past(self.sent_ms)
        self._quotas.used = {name: (back.past(ms), count) for name, (ms, count) in self._quotas.used.items()}

    def to_json(self) -> Any:
        waiting = list(self.mails.values()), list(self.failures.items())
        stored = self.last_id, *waiting, self.trouble, self._labels, list(self._quotas.used.items()), self.sent_ms
        return msgspec.to_builtins(stored)

    def load(self, value: Any, state: ChatState) -> None:
        self.last_id, mails, failures, self.trouble, self._labels, used, self.sent_ms = msgspec.convert(value, _Stored)
        self.failures, self._quotas.used = dict(failures), dict(used)
        for mail in mails:
            self._index(mail)

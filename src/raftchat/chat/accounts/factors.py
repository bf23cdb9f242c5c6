"""Each account's second factors, and of whom the team requires one (kind 68).

A worker checks a code or a signature. The log then decides whether it is the first use, the same on every node. A login
follows in a command of its own, which says that it has a proof. Only an account with a password has factors: for the
others, their provider of single sign-on is responsible.

The limits below are not settings: nodes with different values would diverge.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Any

import msgspec

from raftchat.chat.accounts import factor_commands as acts
from raftchat.chat.accounts.account_commands import BeginSession, Revoke, SessionKind, requester
from raftchat.chat.accounts.accounts import Account, AccountReset, Requesting
from raftchat.chat.accounts.alerts import Alert, Alerting
from raftchat.chat.accounts.factor_commands import KIND_FACTOR, Challenge, Credential, FactorAct, Required
from raftchat.chat.audit.record import AuditRecord
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    AccountExported,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
    TeamExported,
    TimeSetBack,
)
from raftchat.chat.journal import Journal
from raftchat.chat.long_json import in_order
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, command, on

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

PASSKEYS_MAX = 20
FREE_GUESSES_MAX = 10
"""Wrong codes in a row, before each further one has to wait."""
_FIRST_WAIT_MS, _WAIT_MAX_MS = 60_000, 3_600_000
"""The wait doubles. One guess an hour succeeds once in 38 years, with three valid codes at a time."""
_ALERT_AT_GUESSES = 5
SETUP_AGE_MS = 3_600_000
LOGIN_CODE_AGE_MS = 600_000


class Passkey(msgspec.Struct, array_like=True):
    id: int
    """Index of the entry that added it."""
    credential: Credential
    created_ms: int
    used_ms: int = 0


class Totp(msgspec.Struct, array_like=True):
    id: int
    """Index of the entry that brought the secret."""
    secret: str
    created_ms: int
    last_step: int = 0


class OwnFactors(msgspec.Struct, array_like=True):
    totp: Totp | None = None
    unconfirmed: Totp | None = None
    passkeys: list[Passkey] = []
    recovery: list[str] = []
    login_code: tuple[str, int] = ("", 0)
    """Its digest, and the log time at which it expires."""
    guesses: tuple[int, int, int] = (0, 0, 0)
    """The `password_id` that they were made with, their number, and the log time of the last."""

    @property
    def is_on(self) -> bool:
        return self.totp is not None or bool(self.passkeys)

    def wrong_guesses(self, account: Account) -> int:
        """A new password ends the wait, so whoever knew the old one cannot keep the owner out."""
        return self.guesses[1] if self.guesses[0] == account.password_id else 0

    def wait_ms(self, account: Account, time_ms: float) -> float:
        """Until the next code of TOTP is looked at."""
        if (beyond := self.wrong_guesses(account) - FREE_GUESSES_MAX) < 0:
            return 0
        return max(0, self.guesses[2] + min(_FIRST_WAIT_MS << min(beyond, 10), _WAIT_MAX_MS) - time_ms)


class Factors(Part):
    member = "Factors"
    # Like passwords, they outlast a restore: without them, a password alone would open the account.
    unaffected_by = (ReadersChanged, MessageDeleted, MessagesRemoved, RoomRemoved, Restored)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.required = Required.NOBODY
        self.by_account: dict[int, OwnFactors] = {}
        self.owners: dict[str, int] = {}
        """Accounts by the IDs of their passkeys' credentials."""
        self._challenges: dict[str, int] = {}
        """The used ones, until they expire."""

    def __bool__(self) -> bool:
        return bool(self.by_account or self._challenges) or self.required is not Required.NOBODY

    def of(self, account: int) -> OwnFactors:
        """Do not change the result."""
        return self.by_account.get(account) or OwnFactors()

    def is_on(self, account: int) -> bool:
        return account in self.by_account and self.by_account[account].is_on

    def is_required(self, account: Account, required: Required | None = None) -> bool:
        """`required`: in place of the team's rule."""
        rule = required or self.required
        applies = rule is Required.EVERYBODY or (rule is Required.ADMINISTRATORS and account.is_admin)
        return applies and bool(account.password_hash)

    @command(KIND_FACTOR)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        given, accounts = FactorAct.parse(entry), state.accounts
        if accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if (by := getattr(given, "by", None)) is not None and not accounts.may_administer(by):
            return "forbidden"
        if isinstance(given, acts.RequireFactor):
            self.required = given.required
            accounts.revision += 1
            _audit(
                state,
                entry,
                by,
                given.address,
                f"require second factor of {given.required}",
                None,
                Required=given.required.value,
            )
            return None
        assert isinstance(given, acts.OfAccount)
        if (account := accounts.by_id.get(given.account)) is None:
            return "account_not_found"
        if not account.password_hash:
            return "no_password"
        own = self.by_account.setdefault(account.id, OwnFactors())
        refusal = _HANDLERS[type(given)](_Change(state, entry, account, own, given), given)
        if not own.is_on:
            self._drop(account.id)
            if own.unconfirmed is not None:
                self.by_account[account.id] = OwnFactors(unconfirmed=own.unconfirmed)
        return refusal

    def spend(self, challenge: Challenge, time_ms: int) -> bool:
        """False if it is used or has expired."""
        if challenge.expires_ms <= time_ms or challenge.nonce in self._challenges:
            return False
        self._challenges = {nonce: ends_ms for nonce, ends_ms in self._challenges.items() if ends_ms > time_ms}
        self._challenges[challenge.nonce] = challenge.expires_ms
        return True

    def _drop(self, account: int) -> None:
        for passkey in self.by_account.pop(account, OwnFactors()).passkeys:
            del self.owners[passkey.credential.id]

    @on(Requesting)
    def _require_proof(self, state: ChatState, requesting: Requesting) -> None:
        """The node that checked the password may not have known of the factor yet."""
        given = requesting.given
        is_login = isinstance(given, BeginSession) and given.session is None and given.session_kind is SessionKind.LOGIN
        if isinstance(given, BeginSession) and is_login and not given.proved and self.is_on(given.account):
            requesting.refusals.append("code_required")

    @on(AccountReset)
    def _follow_password(self, state: ChatState, reset: AccountReset) -> None:
        """A reset link that connects single sign-on leaves no password."""
        if not state.accounts.by_id[reset.account].password_hash:
            self._drop(reset.account)

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        self._drop(deleted.account)

    @on(AccountExported)
    def _export_account(self, state: ChatState, exported: AccountExported) -> None:
        if exported.is_whole and (own := self.of(exported.account)).is_on:
            exported.line["Factors"] = {
                "TOTP": own.totp.secret if own.totp else "",
                "Passkeys": msgspec.to_builtins([passkey.credential for passkey in own.passkeys]),
                "RecoveryHashes": own.recovery,
            }

    @on(TeamExported)
    def _export_rule(self, state: ChatState, exported: TeamExported) -> None:
        if self.required is not Required.NOBODY:
            exported.line["RequireFactor"] = self.required

    @on(TimeSetBack)
    def _move_times(self, state: ChatState, back: TimeSetBack) -> None:
        for own in self.by_account.values():
            own.login_code = own.login_code[0], back.shifted(own.login_code[1])
            own.guesses = own.guesses[0], own.guesses[1], back.shifted(own.guesses[2])
            if own.unconfirmed is not None:
                own.unconfirmed.created_ms = back.shifted(own.unconfirmed.created_ms)
            for passkey in own.passkeys:
                passkey.created_ms, passkey.used_ms = back.past(passkey.created_ms), back.past(passkey.used_ms)

    def to_json(self) -> dict[str, Any]:
        return {
            "Required": self.required,
            "Accounts": ((id, msgspec.to_builtins(self.by_account[id])) for id in in_order(self.by_account)),
            "Challenges": sorted(self._challenges.items()),
        }

    def load(self, value: Any, state: ChatState) -> None:
        self.required = Required(value["Required"])
        self.by_account = dict(msgspec.convert(row, tuple[int, OwnFactors]) for row in value["Accounts"])
        self.owners = {key.credential.id: id for id, own in self.by_account.items() for key in own.passkeys}
        self._challenges = dict(msgspec.convert(value["Challenges"], list[tuple[str, int]]))
        if not self.by_account.keys() <= state.accounts.by_id.keys():
            raise ValueError("corrupt snapshot: second factor of an unknown account")


def _audit(
    state: ChatState, entry: Entry, by: int | None, address: str, what: str, of: Account | None, **values: str
) -> None:
    """`by`: None for the account itself. Its records stand apart, so that nobody pushes out the administrators'."""
    actor = of if by is None else state.accounts.by_id.get(by)
    record = AuditRecord(entry.index, entry.time_ms, actor.name if actor else "", address, what, of.name if of else "")
    state.audit.append(record._replace(values=values, actor=actor.id if actor else 0), is_of_admin=by is not None)


class _Change:
    """One command about one account. Each handler returns None, or a refusal code without having changed anything."""

    def __init__(
        self, state: ChatState, entry: Entry, account: Account, own: OwnFactors, given: acts.OfAccount
    ) -> None:
        self.state, self.entry, self.account, self.own, self.given = state, entry, account, own, given

    def _tell(self, alert: Alert, detail: str = "", by: int | None = None) -> None:
        _audit(self.state, self.entry, by, self.given.address, alert, self.account)
        self.state.tell(Alerting(self.account.id, alert, self.entry, self.given.address, detail))
        self.state.accounts.revision += 1

    def _end_other_logins(self) -> None:
        """They never passed a factor, or a lost device or a thief has them."""
        keep = self.given.session[1] if self.given.session else 0
        ids = [id for id, each in self.account.sessions.items() if each.kind is SessionKind.LOGIN and id != keep]
        self.state.accounts.apply(self.entry, Revoke(self.account.id, ids, **requester(None)))

    def _must_keep_last(self) -> bool:
        own = self.own
        return len(own.passkeys) + (own.totp is not None) == 1 and self.state.factors.is_required(self.account)

    def begin_totp(self, given: acts.BeginTotp) -> str | None:
        self.own.unconfirmed = Totp(self.entry.index, given.secret, self.entry.time_ms)
        return None

    def confirm_totp(self, given: acts.ConfirmTotp) -> str | None:
        own, totp = self.own, self.own.unconfirmed
        if totp is None or totp.id != given.begun or totp.created_ms + SETUP_AGE_MS <= self.entry.time_ms:
            return "totp_not_begun"
        if not own.is_on:
            self._end_other_logins()
        totp.last_step = given.step
        own.totp, own.unconfirmed, own.guesses = totp, None, (0, 0, 0)
        can_keep = rules.RECOVERY_CODES_KEPT.holds(self.state)
        ended = len(own.recovery) if can_keep and given.recovery else 0
        if given.recovery or not can_keep:
            own.recovery = given.recovery
        self._tell(Alert.TOTP_ADDED, str(ended or ""))
        return None

    def remove_totp(self, given: acts.RemoveTotp) -> str | None:
        if self.own.totp is None:
            return None
        if self._must_keep_last():
            return "last_factor"
        self.own.totp = None
        self._tell(Alert.TOTP_REMOVED)
        return None

    def add_passkey(self, given: acts.AddPasskey) -> str | None:
        if refusal := self._why_not_added(given.credential):
            return refusal
        if not self.state.factors.spend(given.challenge, self.entry.time_ms):
            return "passkey_invalid"
        if not self.own.is_on:
            self._end_other_logins()
            self.own.recovery = given.recovery
        self._add(given.credential)
        self._tell(Alert.PASSKEY_ADDED, given.credential.label)
        return None

    def _why_not_added(self, credential: Credential) -> str | None:
        if credential.id in self.state.factors.owners:
            return "passkey_exists"
        return "too_many_passkeys" if len(self.own.passkeys) >= PASSKEYS_MAX else None

    def _add(self, credential: Credential) -> None:
        self.own.passkeys.append(Passkey(self.entry.index, credential, self.entry.time_ms))
        self.state.factors.owners[credential.id] = self.account.id

    def _passkey(self, id: int) -> Passkey | None:
        return next((passkey for passkey in self.own.passkeys if passkey.id == id), None)

    def remove_passkey(self, given: acts.RemovePasskey) -> str | None:
        if (passkey := self._passkey(given.passkey)) is None:
            return "passkey_not_found"
        if given.by is None and self._must_keep_last():
            return "last_factor"
        self.own.passkeys.remove(passkey)
        del self.state.factors.owners[passkey.credential.id]
        if given.by is not None:
            self._end_other_logins()
        self._tell(Alert.PASSKEY_REMOVED, passkey.credential.label, given.by)
        return None

    def set_recovery_codes(self, given: acts.SetRecoveryCodes) -> str | None:
        if not self.own.is_on:
            return "no_factor"
        self.own.recovery = given.recovery
        self._tell(Alert.RECOVERY_REPLACED)
        return None

    def set_login_code(self, given: acts.SetLoginCode) -> str | None:
        if not self.own.is_on:
            return "no_factor"
        self.own.login_code = given.digest, self.entry.time_ms + LOGIN_CODE_AGE_MS
        return None

    def remove_all(self, given: acts.RemoveFactors) -> str | None:
        if self.own.is_on:
            for passkey in self.own.passkeys:
                del self.state.factors.owners[passkey.credential.id]
            self.own.totp, self.own.unconfirmed, self.own.passkeys = None, None, []
            self._end_other_logins()
            self._tell(Alert.ALL_REMOVED, by=given.by)
        return None

    def prove_totp(self, given: acts.ProveTotp) -> str | None:
        """A wrong code is not refused here, because it has an effect: it is counted."""
        own, account, time_ms = self.own, self.account, self.entry.time_ms
        if own.totp is None or own.totp.id != given.begun:
            return "code_wrong"
        if own.wait_ms(account, time_ms):
            return "too_many_codes"
        if not given.step:
            own.guesses = account.password_id, own.wrong_guesses(account) + 1, time_ms
            if own.guesses[1] == _ALERT_AT_GUESSES:
                self._tell(Alert.WRONG_CODES, str(_ALERT_AT_GUESSES))
        elif given.step <= own.totp.last_step:
            return "code_used"
        else:
            own.totp.last_step, own.guesses = given.step, (0, 0, 0)
        return None

    def prove_code(self, given: acts.ProveCode) -> str | None:
        own = self.own
        if given.digest == own.login_code[0] and self.entry.time_ms < own.login_code[1]:
            own.login_code = "", 0
        elif given.digest in own.recovery:
            own.recovery = [digest for digest in own.recovery if digest != given.digest]
            self._tell(Alert.RECOVERY_USED, str(len(own.recovery)))
        else:
            return "code_wrong"
        return None

    def prove_passkey(self, given: acts.ProvePasskey) -> str | None:
        passkey = self._passkey(given.passkey)
        if passkey is None or not self.state.factors.spend(given.challenge, self.entry.time_ms):
            return "passkey_invalid"
        passkey.used_ms = self.entry.time_ms
        return None

    def import_factor(self, given: acts.ImportFactor) -> str | None:
        if given.credential is not None:
            if refusal := self._why_not_added(given.credential):
                return refusal
            self._add(given.credential)
        if given.secret:
            self.own.totp = Totp(self.entry.index, given.secret, self.entry.time_ms)
        self.own.recovery = given.recovery
        return None


_HANDLERS: dict[type[FactorAct], Callable[[_Change, Any], str | None]] = {
    acts.BeginTotp: _Change.begin_totp,
    acts.ConfirmTotp: _Change.confirm_totp,
    acts.RemoveTotp: _Change.remove_totp,
    acts.AddPasskey: _Change.add_passkey,
    acts.RemovePasskey: _Change.remove_passkey,
    acts.SetRecoveryCodes: _Change.set_recovery_codes,
    acts.SetLoginCode: _Change.set_login_code,
    acts.RemoveFactors: _Change.remove_all,
    acts.ProveTotp: _Change.prove_totp,
    acts.ProveCode: _Change.prove_code,
    acts.ProvePasskey: _Change.prove_passkey,
    acts.ImportFactor: _Change.import_factor,
}

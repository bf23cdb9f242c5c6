"""Which account belongs to which person of an OpenID Connect provider (kind 38), and the logins through it.

A person is an issuer and a subject, never a name or an address: those change, and are given to others. An account has
at most one such identity. Does not know the protocol: `server/drivers/oidc/` has checked the provider's word before.
"""

from __future__ import annotations

from collections.abc import Iterable
from hashlib import sha256
from itertools import takewhile
from typing import TYPE_CHECKING, Annotated, Any, NamedTuple

from msgspec import Meta, convert, field

from raftchat.chat.accounts.account_commands import (
    LOCAL_ADMIN,
    By,
    Disable,
    Enable,
    Register,
    Revoke,
    Role,
    SetRole,
    requester,
)
from raftchat.chat.accounts.accounts import Account, AccountDisabled, AccountEnabled, AdminGained, AdminLost, Session
from raftchat.chat.accounts.alerts import Alert, Alerting
from raftchat.chat.accounts.grant_kinds import GrantKind
from raftchat.chat.accounts.profiles import SetProfile
from raftchat.chat.accounts.reset_links import NewLogin
from raftchat.chat.audit.record import AuditRecord
from raftchat.chat.commands import Command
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
from raftchat.chat.values import Digest, Filled, Omittable, Positive, Requested, Value

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_SIGN_ON = 38
SUBJECT_MAX_CHARACTERS = 255
ATTEMPT_MEMORY_MS = 3_600_000
"""A finished attempt is refused for this long, which is well beyond the life of its cookie."""


class Arrival(Value):
    """A person whom the provider has vouched for."""

    issuer: Filled
    subject: Filled
    name: str
    email: str
    """Both as a profile takes them. Empty: the provider told none."""
    attempt: Filled
    login: NewLogin
    address: str = field(name="From")
    role: Omittable[Role] = None
    """None: the provider has no say in it."""
    former_issuer: str = ""
    """The same provider's earlier URL, under which the person may be known."""


class NewAccount(Value):
    user: Filled
    guards: Annotated[tuple[str, ...], Meta(min_length=1)]


class SignOnAct(Requested, tag_field="Act"):
    kind = KIND_SIGN_ON


class Arriving(SignOnAct):
    person: Arrival


class LogIn(Arriving, tag="login"):
    new: Omittable[NewAccount] = None
    """The account to create if the person has none."""
    tells_admins: bool = False
    """Whether to tell the administrators of the new account, which may be an external person's second one."""
    invite: Omittable[Digest] = None
    """The digest of an invite for members, of which the new account takes one use. Only an administrator's lets in a
    person who seems to be external. Below feature level 7, it must be an administrator's, and gives no rooms."""


class Continue(Arriving, tag="continue"):
    """Bound to a login, which from now on is one through the provider."""

    may_link: bool
    """False: the person must be linked to the login's account already."""
    extend: bool
    """The login lasts for `login.lifetime_ms` from now. False: `login` begins beside it."""


class LinkByCode(Arriving, tag="link"):
    digest: Digest
    """Of a reset link's code."""


class Unlink(SignOnAct, tag="unlink"):
    account: Positive
    by: int
    address: str = field(name="From")


class Import(SignOnAct, tag="import"):
    account: Positive
    issuer: Filled
    subject: Filled


class Bar(SignOnAct, tag="bar"):
    """Bars identities from getting a new account. An import writes it to carry over `SignOn.barred`."""

    digests: list[Digest]


def _digest(issuer: str, subject: str) -> str:
    return sha256(f"{issuer}\n{subject}".encode()).hexdigest()


def unlink(account: int, by: By) -> Command:
    """Also ends the account's logins through the provider."""
    return Unlink(account, by.account, by.address).command()


class Identity(NamedTuple):
    issuer: str
    subject: str
    name: str = ""
    email: str = ""
    """Both as the provider last told them. Only a change there replaces what the profile has."""
    logins: tuple[int, ...] = ()
    """The IDs of the sessions that came through the provider. Some may have ended."""


class SignOn(Part):
    member = "SignOn"
    unaffected_by = (ReadersChanged, MessageDeleted, MessagesRemoved, RoomRemoved, Restored)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.identities: dict[int, Identity] = {}
        """By account."""
        self._accounts: dict[tuple[str, str], int] = {}
        """By issuer and subject."""
        self._attempts: dict[str, int] = {}
        """The finished ones, oldest first, with their log time."""
        self.barred: set[str] = set()
        """Digests of the identities that were taken from external accounts. They get no new account, which would be a
        member's. Linking one to an account ends that."""
        self.suspended: set[int] = set()
        """The linked accounts that are disabled only because the provider refused their person."""

    def __bool__(self) -> bool:
        return bool(self.identities or self._attempts or self.barred)

    def is_barred(self, person: Arrival) -> bool:
        return any(_digest(issuer, person.subject) in self.barred for issuer in (person.issuer, person.former_issuer))

    def account_of(self, person: Arrival) -> int | None:
        accounts = self._accounts
        return accounts.get((person.issuer, person.subject)) or accounts.get((person.former_issuer, person.subject))

    def has_login(self, session: Session) -> bool:
        """Whether the session came through the provider."""
        identity = self.identities.get(session.account.id)
        return identity is not None and session.id in identity.logins

    def update(self, state: ChatState, entry: Entry, id: int, name: str, email: str, role: Role | None) -> None:
        """Take over what the provider says about a linked account between two sign-ons."""
        if state.suspensions.has(GrantKind.SIGN_ON, id):
            return  # The person may be a thief.
        state.lapses.note_vouched(state, id, entry.time_ms)
        account = state.accounts.by_id[id]
        self._set_profile(state, entry, id, name, email)
        if _set_role(state, entry, account, role):
            _audit(state, entry, account.name, "", f"role {role} by sign-on", account, role)

    def suspend(self, state: ChatState, entry: Entry, id: int) -> None:
        """Disable a linked account until its person signs on again. The last administrator stays enabled."""
        account = state.accounts.by_id[id]
        was_admin = account.is_admin
        if state.accounts.lock(state, entry, Disable(id, by=LOCAL_ADMIN, address="")):
            return
        state.audit.append(state.audit.pop()._replace(what=Alert.SUSPENDED.value))
        if was_admin:
            state.tell(AdminLost(entry))
        state.tell(AccountDisabled(id))
        state.tell(Alerting(id, Alert.SUSPENDED, entry, ""))
        self.suspended.add(id)

    def _set_profile(self, state: ChatState, entry: Entry, account: int, name: str, email: str) -> None:
        before = self.identities[account]
        self.identities[account] = before._replace(name=name, email=email)
        new_name = name if name not in ("", before.name) else None
        new_email = email if email not in ("", before.email) else None
        state.profiles.change(SetProfile(account, display_name=new_name))
        state.profiles.set_email(state, entry, account, new_email)

    @command(KIND_SIGN_ON)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        given = SignOnAct.parse(entry)
        if state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if isinstance(given, Arriving):
            return self._arrive(state, entry, given)
        if isinstance(given, Bar):
            self.barred.update(given.digests)
            return None
        assert isinstance(given, Unlink | Import)
        account = state.accounts.by_id.get(given.account)
        if account is None:
            return "account_not_found"
        if isinstance(given, Import):
            if account.id in self.identities or (given.issuer, given.subject) in self._accounts:
                return "sign_on_other_person"
            self._add(account.id, Identity(given.issuer, given.subject))
        elif not state.accounts.may_administer(given.by) and (
            given.by != account.id or not rules.OWN_UNLINKING.holds(state)
        ):
            return "forbidden"
        elif account.id in self.identities:
            self._unlink(state, entry, account.id)
            by = state.accounts.by_id[given.by].name if given.by in state.accounts.by_id else ""
            _audit(state, entry, by, given.address, "unlink sign-on", account)
        return None

    def _arrive(self, state: ChatState, entry: Entry, given: Arriving) -> str | None:
        accounts, person = state.accounts, given.person
        if person.attempt in self._attempts or bytes.fromhex(person.login.digest) in accounts.sessions:
            return "sign_on_expired"
        known = accounts.by_id.get(self.account_of(person) or 0)
        account = self._enter(state, entry, given, known)
        if isinstance(account, str):
            return account
        done = []
        if account is known and account.disabled:
            _resume(state, entry, account)
            done.append("enable by sign-on")
        if account is not known:
            if known is not None:
                self._unlink(state, entry, known.id)
            self._unlink(state, entry, account.id)
            if not isinstance(given, LogIn):
                done.append("link sign-on" if known is None else f"move sign-on from {known.name}")
                who = person.email or person.subject
                state.tell(Alerting(account.id, Alert.SIGN_ON_LINKED, entry, person.address, who))
            elif given.tells_admins:
                state.tell(Alerting(account.id, Alert.SIGNED_UP, entry, person.address, person.email or person.subject))
            self.barred -= {_digest(issuer, person.subject) for issuer in (person.issuer, person.former_issuer)}
        state.suspensions.lift(GrantKind.SIGN_ON, account.id)
        state.lapses.note_vouched(state, account.id, entry.time_ms)
        before = self._drop(account.id) or Identity(person.issuer, person.subject)
        login = _begin_or_extend(state, entry, given, account)
        logins = (*(id for id in before.logins if id in account.sessions and id != login), login)
        self._add(account.id, Identity(person.issuer, person.subject, before.name, before.email, logins))
        self._set_profile(state, entry, account.id, person.name, person.email)
        if has_new_role := _set_role(state, entry, account, person.role):
            done.append(f"role {person.role} by sign-on")
        if done:
            _audit(
                state,
                entry,
                account.name,
                person.address,
                " and ".join(done),
                account,
                person.role if has_new_role else None,
            )
        self._remember(person.attempt, entry.time_ms)
        return None

    def _enter(self, state: ChatState, entry: Entry, given: Arriving, known: Account | None) -> Account | str:
        """The account that the person gets into, or a refusal code if nothing was changed."""
        accounts = state.accounts
        if known is not None and isinstance(given, LogIn) and state.suspensions.has(GrantKind.SIGN_ON, known.id):
            return "sign_on_suspended"
        if known is not None and known.disabled:
            # An external person's access has rules of its own, so only an administrator gives it back.
            may_return = isinstance(given, LogIn) and known.id in self.suspended and not known.is_external
            return known if may_return else "account_disabled"
        if isinstance(given, LogIn):
            if known is not None or given.new is None:
                return known or "sign_on_other_person"
            return self._register(state, entry, given, given.new) or accounts.by_id[entry.index]
        if isinstance(given, LinkByCode):
            if refusal := state.reset_links.use_refusal(state, given.digest, given.person.login, entry.time_ms):
                return refusal
            account = accounts.by_id[state.reset_links.links[given.digest].account]
        elif isinstance(given, Continue) and given.session is not None:
            account = accounts.by_id[given.session[0]]
            if account is not known and not given.may_link:
                return "sign_on_other_person"
        else:
            return "token_invalid"
        # The freed identity would get a new account, as a member.
        is_bound = account.is_external and account.id in self.identities and not isinstance(given, LinkByCode)
        if account is not known and (is_bound or (known is not None and known.is_external)):
            return "sign_on_other_person"
        # Who has proved both may move, as after signing on before opening the link to an imported account.
        is_left = known is not None and known is not account and known.is_admin and not known.password_hash
        if is_left and accounts.admins == 1 and given.person.role is not Role.ADMIN:
            return "last_admin"
        if isinstance(given, LinkByCode):
            state.reset_links.spend(state, entry, given.digest, given.person.address)
        return account

    def _register(self, state: ChatState, entry: Entry, given: LogIn, new: NewAccount) -> str | None:
        """Create a member's account. Returns a refusal code if nothing was changed."""
        invites, digest, is_barred = state.team.invites, given.invite, self.is_barred(given.person)
        needs_administrators = is_barred or not rules.INVITES_KNOW_THEIR_PEOPLE.holds(state)
        if digest is None:
            refusal = "sign_on_external" if is_barred else None
        elif digest not in invites or invites[digest].external or (invites[digest].by_member and needs_administrators):
            refusal = "sign_on_external"
        else:
            refusal = invites[digest].refusal(state.accounts, entry.time_ms)
        registration = Register(new.user, new.guards, "", Role.MEMBER, **requester(None))
        if (refusal := refusal or state.accounts.apply(entry, registration)) is not None or digest is None:
            return refusal
        invite = state.team.spend(state, digest, entry.index)
        if rules.INVITES_KNOW_THEIR_PEOPLE.holds(state):
            state.team.admit(state, entry, invite, given.person.address)
        return None

    def _remember(self, attempt: str, time_ms: int) -> None:
        for old in list(takewhile(lambda each: self._attempts[each] + ATTEMPT_MEMORY_MS < time_ms, self._attempts)):
            del self._attempts[old]
        self._attempts[attempt] = time_ms

    def _add(self, account: int, identity: Identity) -> None:
        self.identities[account] = identity
        self._accounts[identity.issuer, identity.subject] = account

    def _drop(self, account: int) -> Identity | None:
        identity = self.identities.pop(account, None)
        if identity is not None:
            del self._accounts[identity.issuer, identity.subject]
        self.suspended.discard(account)
        return identity

    def _unlink(self, state: ChatState, entry: Entry, account: int) -> None:
        self._bar_if_external(state, account)
        state.suspensions.lift(GrantKind.SIGN_ON, account)
        state.lapses.note_unlinked(state, entry, account)
        if (identity := self._drop(account)) is not None:
            state.accounts.apply(entry, Revoke(account, list(identity.logins), **requester(None)))

    def _bar_if_external(self, state: ChatState, account: int) -> None:
        # `Externals` is a later part, so it still knows an account that is being deleted.
        is_external = account in state.externals.rooms
        if (
            is_external
            and rules.EXTERNALS_BARRED_FROM_SIGN_ON.holds(state)
            and (identity := self.identities.get(account))
        ):
            self.barred.add(_digest(identity.issuer, identity.subject))

    @on(AccountDisabled)
    def _keep_disabled(self, state: ChatState, disabled: AccountDisabled) -> None:
        self.suspended.discard(disabled.account)

    @on(AccountEnabled)
    def _end_suspension(self, state: ChatState, enabled: AccountEnabled) -> None:
        self.suspended.discard(enabled.account)

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        self._bar_if_external(state, deleted.account)
        self._drop(deleted.account)

    @on(AccountExported)
    def _export(self, state: ChatState, exported: AccountExported) -> None:
        if exported.is_whole and (identity := self.identities.get(exported.account)):
            exported.line["SignOn"] = {"Issuer": identity.issuer, "Subject": identity.subject}

    @on(TeamExported)
    def _export_barred(self, state: ChatState, exported: TeamExported) -> None:
        if exported.is_whole and self.barred:
            exported.line["BarredSignOns"] = sorted(self.barred)

    @on(TimeSetBack)
    def _move_times(self, state: ChatState, back: TimeSetBack) -> None:
        self._attempts = {attempt: back.past(time_ms) for attempt, time_ms in self._attempts.items()}

    def to_json(self) -> dict[str, Iterable[Any]]:
        return {
            "Identities": ((account, *self.identities[account]) for account in in_order(self.identities)),
            "Attempts": list(self._attempts.items()),
            **({"Barred": sorted(self.barred)} if self.barred else {}),
            **({"Suspended": sorted(self.suspended)} if self.suspended else {}),
        }

    def load(self, value: Any, state: ChatState) -> None:
        for account, *members in value["Identities"]:
            identity = convert(members, Identity)
            if account not in state.accounts.by_id or account in self.identities or identity[:2] in self._accounts:
                raise ValueError("not a chat state: an identity has no account, or is there twice")
            self._add(account, identity)
        self._attempts = dict(convert(value["Attempts"], list[tuple[str, int]]))
        self.barred = set(convert(value.get("Barred", []), list[Digest]))
        self.suspended = set(convert(value.get("Suspended", []), list[Positive]))


def _resume(state: ChatState, entry: Entry, account: Account) -> None:
    """Enable a suspended account. The caller writes the audit record."""
    state.accounts.apply(entry, Enable(account.id, by=LOCAL_ADMIN, address=""))
    state.audit.pop()
    if account.is_admin:
        state.tell(AdminGained(entry))
    state.tell(AccountEnabled(account.id, entry))


def _begin_or_extend(state: ChatState, entry: Entry, given: Arriving, account: Account) -> int:
    """Returns the session's ID."""
    login = given.person.login
    if isinstance(given, Continue) and given.extend and given.session and given.session[1] in account.sessions:
        state.accounts.set_expiry(account.sessions[given.session[1]], entry.time_ms + login.lifetime_ms)
        return given.session[1]
    state.accounts.apply(entry, login.of(account.id))
    return entry.index


def _set_role(state: ChatState, entry: Entry, account: Account, role: Role | None) -> bool:
    """Whether it changed. The last administrator stays one, and only an administrator lets an external person in."""
    if role is None or role is account.role or Role.EXTERNAL in (role, account.role):
        return False
    if state.accounts.apply(entry, SetRole(account.id, role, by=LOCAL_ADMIN, address="")):
        return False
    state.audit.pop()  # The caller's says more.
    state.tell(AdminGained(entry) if role is Role.ADMIN else AdminLost(entry))
    return True


def _audit(
    state: ChatState, entry: Entry, by: str, address: str, what: str, account: Account, role: Role | None = None
) -> None:
    values, actor = {"Role": role.value} if role else {}, account.id if by == account.name else 0
    state.audit.join(AuditRecord(entry.index, entry.time_ms, by, address, what, account.name, values, actor=actor))

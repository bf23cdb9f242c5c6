"""Accounts and sessions as clients get them."""

from __future__ import annotations

from typing import Annotated, Any, Self

from msgspec import UNSET, UnsetType

from raftchat.chat.accounts.account_commands import Role, SessionKind
from raftchat.chat.accounts.accounts import Account, Session
from raftchat.chat.accounts.grantors import UNKNOWN
from raftchat.chat.accounts.logins import lacks_factor, login_of
from raftchat.chat.rooms.visibility import is_in_room
from raftchat.chat.state import ChatState
from raftchat.server.core.http import api
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.link.pending import rfc3339
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.web_sessions import listed

UserName = Annotated[
    str, Rule(lambda config: f"At most {config.name_size_max_bytes} bytes of UTF-8.", schema=api.name_shape)
]
Token = Annotated[str, Rule("For `Authorization: Bearer`. It is shown only once.")]


EndOfAccess = Annotated[
    api.Time | UnsetType, Rule("When the external account is disabled. Left out if it has no such end.")
]
Day = Annotated[str, Rule(schema={"format": "date"})]
FactorRequired = Annotated[bool | UnsetType, Rule("Only while the login can do nothing but set up a second factor.")]


def end_of_access(until_ms: int) -> str | UnsetType:
    return rfc3339(until_ms).decode() if until_ms else UNSET


class AccountShape(Shape):
    id: int
    user: UserName
    role: Role
    disabled: bool
    created_at: api.Time

    @classmethod
    def of(cls, account: Account, **more: Any) -> Self:
        """`more`: the members that a subclass adds."""
        return cls(
            account.id, account.name, account.role, account.disabled, rfc3339(account.created_ms).decode(), **more
        )


class SessionShape(Shape):
    id: int
    kind: SessionKind
    label: str
    rooms: Annotated[list[str] | None, Rule("The rooms to which the token is limited. null: all.")]
    created_at: api.Time
    expires_at: api.Time
    current: Annotated[bool, Rule("The session of this request.")]
    read_only: Annotated[bool, Rule("The token changes nothing.")]

    @classmethod
    def of(cls, session: Session, own: Session | None = None, **more: Any) -> Self:
        """`more`: the members that a subclass adds."""
        rooms = None if session.rooms is None else sorted(room.decode() for room in session.rooms)
        created_at, expires_at = rfc3339(session.created_ms).decode(), rfc3339(session.expires_ms).decode()
        return cls(
            session.id,
            session.kind,
            session.label,
            rooms,
            created_at,
            expires_at,
            session is own,
            session.read_only,
            **more,
        )


class AssistantNetwork(Shape):
    network: Annotated[str, Rule("A range of IP addresses, such as 192.0.2.0/24.")]
    last_at: Annotated[api.Time, Rule("When the assistant last got tokens from there.")]


class ListedSession(SessionShape):
    created_by: Annotated[
        str | UnsetType,
        Rule("Who made the token, if that was somebody else. Empty: a deleted account, or a local client."),
    ] = UNSET
    networks: Annotated[
        list[AssistantNetwork] | UnsetType,
        Rule("Where an assistant got its OAuth tokens, the latest first. Only a login of the same account sees this."),
    ] = UNSET


def sessions_of(state: ChatState, account: Account, own: Session | None, now_ms: float) -> list[ListedSession]:
    grantors, by_id = state.grantors, state.accounts.by_id
    sessions = [ListedSession.of(session, own) for session in listed(account) if session.expires_ms > now_ms]
    is_owner = own is not None and own.account is account and own.kind is SessionKind.LOGIN
    for session in sessions:
        if is_owner and (consent := state.assistants.of(account.sessions[session.id])) and consent.networks:
            session.networks = [AssistantNetwork(name, rfc3339(ms).decode()) for name, ms in consent.networks]
        if (by := grantors.of_token(account.id, session.id)) not in (None, UNKNOWN):
            session.created_by = by_id[by].name if by in by_id else ""
    return sessions


StartRoom = Annotated[
    str | UnsetType, Rule("The default room to open first. Only if the account has joined one, but not `general`.")
]


SuspendedGrants = Annotated[
    int | UnsetType, Rule("Only for a login, if a reset has suspended some of `GET /me/grants`: how many.")
]


def suspended_grants_of(state: ChatState, session: Session) -> int | UnsetType:
    return (session.kind is SessionKind.LOGIN and state.suspensions.count_for(state, session.account)) or UNSET


class Me(AccountShape):
    session: SessionShape
    until: EndOfAccess = UNSET
    factor_required: FactorRequired = UNSET
    start_room: StartRoom = UNSET
    suspended_grants: SuspendedGrants = UNSET
    password_known: Annotated[bool | UnsetType, Rule("Only if an administrator chose the present password.")] = UNSET


def start_room_of(state: ChatState, session: Session) -> str | UnsetType:
    """Return the default room that the page should open instead of `general`, if there is one."""
    account = session.account
    if not state.default_rooms or account.is_external or session.rooms is not None or lacks_factor(state, session):
        return UNSET
    if state.is_listed(b"general") and is_in_room(state, account.id, b"general"):
        return UNSET
    rooms = state.default_rooms.in_effect(state)
    return next((name for name in rooms if is_in_room(state, account.id, name.encode())), UNSET)


def me_of(state: ChatState, session: Session) -> Me:
    login = login_of(session) or session
    return Me.of(
        session.account,
        session=SessionShape.of(login, login),
        until=end_of_access(session.account.until_ms),
        factor_required=lacks_factor(state, session) or UNSET,
        start_room=start_room_of(state, session),
        suspended_grants=suspended_grants_of(state, login),
        password_known=state.known_passwords.is_present_known(session.account.id) or UNSET,
    )


def settings_json(services: Services, account: int) -> dict[str, Any]:
    """The answer of `GET /me/settings`."""
    state = services.replica.state
    quiet_from, quiet_to, until_ms, _ = quiet = state.quiet.of(account)
    return {
        "TimeZone": state.profiles.of(account).time_zone,
        "QuietFrom": quiet_from,
        "QuietTo": quiet_to,
        "PausedUntil": rfc3339(until_ms).decode() if until_ms > services.time_ms() else None,
        **({"QuietDays": quiet.day_names} if quiet.quiet_days else {}),
        **state.person_settings.of(account).in_brief(),
    }

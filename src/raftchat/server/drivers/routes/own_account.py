"""The client's own account: registration (`POST /users`), `/login`, `/logout`, `/me` and `/me/password`.

Does not know how administrators manage accounts (`user_admin.py`), or password hashing
(`server/core/http/passwords.py`).
"""

from __future__ import annotations

from typing import Annotated, ClassVar
from urllib.parse import quote

from msgspec import UNSET
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts import account_commands as commands
from raftchat.chat.accounts.account_commands import REGISTER_UNTIL_LEVEL, By, Role
from raftchat.chat.accounts.accounts import SESSIONS_MAX, Session
from raftchat.chat.accounts.logins import lacks_factor, login_of
from raftchat.chat.accounts.names import check_account_name
from raftchat.chat.errors import Refused
from raftchat.chat.team.commands import set_up
from raftchat.config import Config
from raftchat.server.core.access.administration import administrator, require_password_login
from raftchat.server.core.access.caller import Place
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.guests import NOT_SET_UP, is_too_early
from raftchat.server.core.access.identity import (
    caller_of,
    cookies_in,
    credential_in,
    digest_of,
    forget_cookies,
    identify,
    login_cookies,
    session_of,
)
from raftchat.server.core.access.proxy_check import ProxyCheck
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.access.rights import how_to_open, login_required, require_writable
from raftchat.server.core.actions.credential_checks import confirm_password
from raftchat.server.core.actions.login import log_in, name_taken
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.body import read_object, read_shape
from raftchat.server.core.http.cookies import has_own, is_borrowed
from raftchat.server.core.http.passwords import ChosenPassword, TypedPassword
from raftchat.server.core.http.problems import Problem, refused_name
from raftchat.server.core.http.rate_limits import RegistrationLimit
from raftchat.server.core.http.security import Headers
from raftchat.server.core.http.shape import Rule, Shape, parse
from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.link.pending import rfc3339
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.web_sessions import together
from raftchat.server.core.views.accounts import (
    AccountShape,
    FactorRequired,
    Me,
    StartRoom,
    SuspendedGrants,
    Token,
    UserName,
    me_of,
    start_room_of,
    suspended_grants_of,
)
from raftchat.server.drivers.routes.end_of_access import Until, checked_end_ms
from raftchat.server.drivers.routes.request import own_session, settle_read
from raftchat.server.drivers.routes.second_factor import FactorCode, OptionalPasskey, second_factor
from raftchat.server.drivers.routes.team.closing import Closing, closed_of
from raftchat.server.drivers.routes.team.invite_links import LinkCode, has_code, register_by_link, require_valid


def check_name(name: str, config: Config) -> None:
    try:
        check_account_name(name, config)
    except Refused as refused:
        raise refused_name(refused) from None


class NewAccount(Shape):
    user: Annotated[UserName, Rule(check=check_name)]
    password: ChosenPassword
    role: Role = Role.MEMBER
    until: Until = None

    extra_schema: ClassVar[Json] = {
        "description": "`Closed` is only for the first administrator, who closes the team unless it is false."
    }


class Credentials(Shape):
    user: Annotated[str, Rule("An account's name, its confirmed mail address, or the address in its profile.")]
    password: TypedPassword
    code: FactorCode = None
    passkey: OptionalPasskey = None


class NewPassword(Shape):
    password: TypedPassword
    new_password: Annotated[ChosenPassword, Rule(code="newpassword_{}")]


class Login(AccountShape):
    token: Token
    expires_at: api.Time
    factor_required: FactorRequired = UNSET
    start_room: StartRoom = UNSET
    suspended_grants: SuspendedGrants = UNSET


class _Registrations(Feature):
    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self.limit = RegistrationLimit(services.config, services.clock_s)


@api.Route(
    "POST /users",
    "register",
    "Create an account",
    call=None,
    answers=api.answer(AccountShape, status=201),
    errors=(400, 401, 403, 404, 409, 413, 415, 422, 429, 503, 507),
    description=(
        "Anybody may register with a valid `Setup` or `Invite`; an invalid one gets 403 `setup_…` or `invite_…`."
        " Without such a code, only administrators may give a `Role`, and an API token may not give `admin`. In a"
        " closed team, only administrators create accounts (403 `registration_closed`).\n\n"
        "Names are kept as written. Names that differ only in case, composed forms (NFKC), similar letters, or the"
        " quotes and hyphens that phones insert (`O'Neil`, `O’Neil`) collide: 409 `name_taken`. Letters of several"
        " scripts in one name are refused, except Japanese, Chinese and Korean combinations; so are white space at the"
        " ends, `.` and `..`. The password is hashed with argon2id on the node that gets it."
    ),
    body=api.json_body(NewAccount, LinkCode, Closing),
    access=api.Access.GUESTS,
)
async def _register(services: Services, request: Request) -> Response:
    body = await read_object(request, services.config)
    new = parse(NewAccount, body, services.config)
    name, password, role = new.user, new.password, new.role
    state = services.replica.state
    may_close = body.get("Setup") is not None or (role is Role.ADMIN and not state.accounts.admins)
    if parse(Closing, body, services.config).closed is True and not (may_close or state.team.closed):
        detail = "Closed is for the first administrator. Later, PUT /team/profile closes the team."
        raise Problem("closed_invalid", detail, kind="invalid_body")
    if services.config.oidc_only and role is Role.MEMBER and not has_code(body):
        raise Problem("passwords_off")
    if has_code(body):
        if new.until is not None:
            raise Problem(
                "until_invalid", "The link decides when the access ends. Leave Until out.", kind="invalid_body"
            )
        invite = await require_valid(services, body)
        # Links are exempt from `--registrations`, since a whole office may come from one address. But in an open team
        # a stranger can become a member, and could then invite themselves without end.
        is_limited = invite is not None and invite.by_member and services.auth != "required"
        with _Registrations.of(services).limit.one(request.scope.get("client") if is_limited else None):
            return _created(services, await register_by_link(services, request.scope, body, invite, name, password))
    by = _registrar(services, request, role)
    if until_ms := checked_end_ms(services, session_of(request.scope), role, new.until):
        await services.require_level(REGISTER_UNTIL_LEVEL)
    if by is None:
        services.post_limit.check(request.scope.get("client"), session_of(request.scope))
    if services.replica.state.accounts.is_taken(name):
        raise name_taken(services, name)
    is_first = role is Role.ADMIN and not services.replica.state.accounts.admins
    closed = closed_of(services, body) if is_first else None
    with _Registrations.of(services).limit.one(request.scope.get("client") if by is None else None):
        password_hash = await services.passwords.hash(password)
        if by is None or closed is None:
            command = commands.register(name, password_hash, role, by, until_ms)
        else:
            command = set_up(name, password_hash, by, closed=closed)
        index = await commit_account_change(services, session_of(request.scope), command)
    return _created(services, index)


def _created(services: Services, index: int) -> Response:
    account = services.replica.state.accounts.by_id.get(index)
    if account is None:
        raise Problem("account_not_found", "The account was created, but somebody else deleted it at once.")
    location = (b"location", f"/users/{quote(account.name, safe='')}".encode())
    return json_response(services, AccountShape.of(account), 201, [location])


def _registrar(services: Services, request: Request, role: Role) -> By | None:
    """The administrator who creates the account; None if the client registers itself. Raises Problem."""
    session = session_of(request.scope)
    is_admin = session is not None and session.account.is_admin and session.rooms is None
    is_operator = session is None and caller_of(request.scope).place is Place.ADMIN_SOCKET
    if role is not Role.MEMBER or is_admin or is_operator:
        by = administrator(services, caller_of(request.scope))
        if role is Role.ADMIN:
            require_password_login(by, caller_of(request.scope))
        return by
    if services.auth != "required":
        if is_too_early(services, request.scope):
            raise Problem("registration_closed", NOT_SET_UP)
        return None
    try:
        return administrator(services, caller_of(request.scope))
    except Problem as problem:
        if problem.code == "loopback_only" and caller_of(request.scope).place is not Place.ELSEWHERE:
            raise
        detail = f"Only administrators can create accounts here. {how_to_open(services)}"
        raise Problem("registration_closed", detail) from None


@api.Route(
    "POST /login",
    "login",
    "Log in",
    call=None,
    answers=api.answer(Login),
    errors=(400, 401, 403, 409, 413, 415, 422, 429, 503, 507),
    description=lambda config: (
        f"The token is valid on every node, for {config.session_age_ms // 86_400_000} days. The answer also sets a"
        " cookie. A wrong name and a wrong password get the same answer after the same time: 401 `login_failed`."
        " An account's name and addresses share its limit of wrong passwords. A request past the limit gets 429 if its"
        " own `User` has reached it, and otherwise `login_failed`, so that nobody learns whose address it is."
        f" An account has at most {SESSIONS_MAX} logins; one more ends the one that would expire first. The label"
        " of the login is the readable part of the first 100 characters of `User-Agent`. With the right password, an"
        " account that has a second factor gets 401 `code_required` unless the body has `Code` or `Passkey`."
    ),
    body=api.json_body(Credentials),
    access=api.Access.LOGIN,
    exclusive=True,
)
async def _login(services: Services, request: Request) -> Response:
    config = services.config
    credentials, agent = await read_shape(request, config, Credentials), request.headers.get("user-agent", "")
    factor = second_factor(services, request, credentials.code, credentials.passkey)
    login = await log_in(services, caller_of(request.scope), credentials.user, credentials.password, agent, factor)
    return logged_in(services, request, login)


def logged_in(services: Services, request: Request, login: tuple[str, Session]) -> Response:
    """The answer with a new login's token and cookies."""
    token, session = login
    ProxyCheck.of(services).examine(request.scope, session)
    cookies = login_cookies(services, request.scope, token, services.config.session_age_ms // 1000)
    value = Login.of(session.account, token=token, expires_at=rfc3339(session.expires_ms).decode())
    value.factor_required = lacks_factor(services.replica.state, session) or UNSET
    value.start_room = start_room_of(services.replica.state, session)
    value.suspended_grants = suspended_grants_of(services.replica.state, session)
    return json_response(services, value, headers=cookies)


@api.Route(
    "POST /logout",
    "logout",
    "End the login of the token",
    call=None,
    answers=api.COMMITTED,
    errors=(401, 403, 503, 507),
    description="204 also if the token was invalid. A read-only token cannot end itself.",
    access=api.Access.LOGIN,
    exclusive=True,
)
async def _logout(services: Services, request: Request) -> Response:
    """Answers 204 and deletes the cookies even if the token is invalid: the client is logged out either way."""
    credential = credential_in(services, request.scope)
    if credential is None:
        raise login_required()
    session = None
    try:
        session = await identify(services, credential, before_factor=True)
    except Problem as problem:
        if problem.code != "token_invalid":
            raise
    else:
        require_writable(session)
        # The command is not tied to the session: it must succeed even if the session has ended meanwhile.
        ended = together(login_of(session) or session)
        await commit_account_change(services, None, commands.revoke(session.account.id, ended))
    headers = forget_cookies(credential, session)
    if is_borrowed(request.scope["headers"]):  # Its cache has the pictures and files that were shown.
        headers.append((b"clear-site-data", b'"cache"'))
    return no_content(services, headers)


@api.Route(
    "GET /me",
    "me",
    "The account and the session of the token",
    answers=api.answer(Me),
    errors=(400, 401, 503),
    before_factor=True,
)
async def _me(services: Services, request: Request) -> Response:
    session = own_session(request)
    await settle_read(services, request)
    return json_response(
        services, me_of(services.replica.state, session), headers=_own_cookie(services, request, session)
    )


def _own_cookie(services: Services, request: Request, session: Session) -> Headers:
    """Add this cluster's own cookie to a login that has only the cookie which all clusters on the host share.
    Logins from before there was a cookie per cluster are like that."""
    tokens = cookies_in(services, request.scope)
    token = next((token for token in tokens if digest_of(token) == session.digest), None)
    if token is None or has_own(tokens[token]):
        return []
    age_s = int(session.expires_ms - services.replica.log_time_ms) // 1000
    return login_cookies(services, request.scope, token.decode(), age_s)[1:]


@api.Route(
    "PUT /me/password",
    "changePassword",
    "Change one's own password",
    call=api.Call(is_repeatable=False, only="python"),
    answers=api.COMMITTED,
    errors=(400, 401, 403, 409, 413, 415, 422, 429, 503, 507),
    description=(
        "All other logins of the account end. An API token may not do this. Wrong passwords count for"
        " `--login-attempts`."
    ),
    body=api.json_body(NewPassword),
)
async def _change_password(services: Services, request: Request) -> Response:
    """Ends all other logins of the account."""
    session = own_session(request, login=True)
    account = session.account
    change = await read_shape(request, services.config, NewPassword)
    password_id = account.password_id
    await confirm_password(services, caller_of(request.scope), account, change.password)
    password_hash = await services.passwords.hash(change.new_password)
    command = commands.set_password(account.id, password_hash, if_password=password_id, keep=session.id)
    await commit_account_change(services, session, command)
    return no_content(services)

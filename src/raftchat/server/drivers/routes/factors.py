"""One's own second factors: their list, TOTP and recovery codes. `passkeys.py` has the passkeys."""

from __future__ import annotations

from typing import Annotated

from msgspec import field
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts import factor_commands as acts
from raftchat.chat.accounts.accounts import Session
from raftchat.chat.accounts.factors import FREE_GUESSES_MAX, LOGIN_CODE_AGE_MS, SETUP_AGE_MS, Passkey
from raftchat.common.units import rfc3339
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.actions.credential_checks import TypedCode, confirm_password
from raftchat.server.core.factors import codes
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.passwords import TypedPassword
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.http.qr import QrRows, qr_rows
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.request import account_session, own_session, query_of, settle_read

declare("totp_not_begun", Kind(409, False, "The setup of this authenticator app has expired. Begin it again."))
declare("no_factor", Kind(409, False, "This account has no second factor."))
declare("last_factor", Kind(409, False, "The team requires a second factor. Add another before you remove this one."))

CHANGE_ERRORS = (400, 401, 403, 409, 413, 415, 422, 429, 503, 507)
NEEDS_PASSWORD = "It needs a login and the password, which counts for `--login-attempts`."
TELLS_OWNER = "The account gets a direct message about it."
FIRST_FACTOR = "The account's first factor ends its other logins."


class Confirmation(Shape):
    password: TypedPassword


class TotpSecret(Shape, kw_only=True):
    secret: Annotated[str, Rule("The app's secret, in base32. Codes have 6 digits, last 30 seconds and use SHA-1.")]
    uri: Annotated[str, Rule("The secret as an `otpauth://` link, which sets up an authenticator app.")] = field(
        name="URI"
    )
    qr: QrRows


class TotpCode(Shape):
    code: TypedCode
    keep_recovery_codes: Annotated[
        bool, Rule("Unused recovery codes stay valid, and the answer then has no new ones. False replaces them.")
    ] = True


RecoveryList = Annotated[list[str], Rule("Each works once as `Code` of `POST /login`. They are shown only once.")]


class RecoveryCodes(Shape):
    recovery_codes: RecoveryList


class ConfirmedTotp(RecoveryCodes):
    ended_recovery_codes: Annotated[int, Rule("How many unused recovery codes of the account no longer work.")]


class LoginCode(Shape):
    code: str
    expires_at: api.Time


class PasskeyShape(Shape):
    id: api.Id
    label: str
    site: Annotated[str, Rule("The host name at which it works, with the names of the nodes below it.")]
    created_at: api.Time
    used_at: api.Time | None

    @classmethod
    def of(cls, passkey: Passkey) -> PasskeyShape:
        created_at, used_at = rfc3339(passkey.created_ms).decode(), rfc3339(passkey.used_ms).decode()
        credential = passkey.credential
        return cls(passkey.id, credential.label, credential.site, created_at, used_at if passkey.used_ms else None)


class MyFactors(Shape, kw_only=True):
    totp: bool = field(name="TOTP")
    passkeys: list[PasskeyShape]
    recovery_codes_left: int
    required: Annotated[bool, Rule("The team requires a factor of this account.")]
    has_password: Annotated[bool, Rule("False: the account uses only single sign-on, and can have no factor here.")]


async def confirmed_login(services: Services, request: Request) -> Session:
    """The client's login, after a fresh proof of its password. Raises Problem."""
    session = own_session(request, login=True)
    password = (await read_shape(request, services.config, Confirmation)).password
    if not session.account.password_hash:
        raise Problem("no_password")
    await confirm_password(services, caller_of(request.scope), session.account, password)
    return session


def subject(request: Request, session: Session) -> tuple[int, str]:
    """The first fields of a command about one's own factors."""
    return session.account.id, caller_of(request.scope).host


@api.Route(
    "GET /me/factors",
    "getMyFactors",
    "Your second factors",
    call=api.Call("factors()"),
    answers=api.answer(MyFactors),
    errors=(400, 401, 403, 503),
    parameters=api.CONSISTENCY,
    before_factor=True,
)
async def _get_factors(services: Services, request: Request) -> Response:
    session = account_session(request)
    await settle_read(services, request)
    factors, account = services.replica.state.factors, session.account
    own = factors.of(account.id)
    mine = MyFactors(
        totp=own.totp is not None,
        passkeys=list(map(PasskeyShape.of, own.passkeys)),
        recovery_codes_left=len(own.recovery),
        required=factors.is_required(account),
        has_password=bool(account.password_hash),
    )
    return json_response(services, mine)


@api.Route(
    "POST /me/totp",
    "beginTotp",
    "Begin to set up an authenticator app",
    call=api.Call(is_repeatable=True),
    answers=api.answer(TotpSecret, status=201),
    errors=CHANGE_ERRORS,
    description=f"{NEEDS_PASSWORD} Nothing changes until `PUT /me/totp`, within {SETUP_AGE_MS // 60_000} minutes.",
    parameters=[api.flag("qr", "`true`: also the QR code of `URI`.")],
    body=api.json_body(Confirmation),
    before_factor=True,
)
async def _begin_totp(services: Services, request: Request) -> Response:
    wants_qr = query_of(services, request).flag("qr", strict=True)
    session, secret = await confirmed_login(services, request), codes.new_secret(services.random_bytes)
    await commit_account_change(services, session, acts.BeginTotp(*subject(request, session), secret).command())
    uri = codes.totp_uri(secret, session.account.name, services.replica.state.team.name)
    return json_response(services, TotpSecret(secret=secret, uri=uri, qr=await qr_rows(uri, is_wanted=wants_qr)), 201)


@api.Route(
    "PUT /me/totp",
    "confirmTotp",
    "Turn the authenticator app on, with its first code",
    call=api.Call("confirm_totp(code, *, keep_recovery_codes=True) -> RecoveryCodes", is_repeatable=False),
    answers=api.answer(ConfirmedTotp),
    errors=CHANGE_ERRORS,
    description=(
        "It replaces an earlier app."
        f" {FIRST_FACTOR} {TELLS_OWNER} From then on"
        f" `POST /login` needs `Code`. Each code works once. After {FREE_GUESSES_MAX} wrong ones in a row, each further"
        " one waits longer, from a minute to an hour (429 `too_many_codes`)."
    ),
    body=api.json_body(TotpCode),
    before_factor=True,
)
async def _confirm_totp(services: Services, request: Request) -> Response:
    session, given = own_session(request, login=True), await read_shape(request, services.config, TotpCode)
    await services.wait_current()
    own = services.replica.state.factors.of(session.account.id)
    keeps = given.keep_recovery_codes and bool(own.recovery)
    if (totp := own.unconfirmed) is None:
        raise Problem("totp_not_begun")
    if not (step := codes.step_of(totp.secret, given.code, services.time_ms())):
        raise Problem(
            "code_wrong", "This code is wrong. If that repeats, check the clock of your phone.", cause="wrong_app_code"
        )
    recovery, digests = ([], []) if keeps else codes.new_recovery_codes(services.random_bytes)
    ended = 0 if keeps else len(own.recovery)
    confirmation = acts.ConfirmTotp(*subject(request, session), totp.id, step, digests)
    await commit_account_change(services, session, confirmation.command())
    return json_response(services, ConfirmedTotp(recovery, ended))


@api.Route(
    "DELETE /me/totp",
    "removeTotp",
    "Turn the authenticator app off",
    answers=api.COMMITTED,
    errors=CHANGE_ERRORS,
    description=f"{NEEDS_PASSWORD} Recovery codes end with the last factor. {TELLS_OWNER}",
    body=api.json_body(Confirmation),
)
async def _remove_totp(services: Services, request: Request) -> Response:
    session = await confirmed_login(services, request)
    await commit_account_change(services, session, acts.RemoveTotp(*subject(request, session)).command())
    return no_content(services)


@api.Route(
    "POST /me/recovery-codes",
    "replaceRecoveryCodes",
    "Replace your recovery codes",
    call=api.Call("replace_recovery_codes(password) -> RecoveryCodes", is_repeatable=True),
    answers=api.answer(RecoveryCodes),
    errors=CHANGE_ERRORS,
    description=f"{NEEDS_PASSWORD} {TELLS_OWNER}",
    body=api.json_body(Confirmation),
)
async def _replace_recovery_codes(services: Services, request: Request) -> Response:
    session = await confirmed_login(services, request)
    recovery, digests = codes.new_recovery_codes(services.random_bytes)
    await commit_account_change(services, session, acts.SetRecoveryCodes(*subject(request, session), digests).command())
    return json_response(services, RecoveryCodes(recovery))


@api.Route(
    "POST /me/login-code",
    "createLoginCode",
    "Create a code for one login where your passkey does not work",
    call=api.Call("create_login_code(password) -> Code", is_repeatable=True),
    answers=api.answer(LoginCode, status=201),
    errors=CHANGE_ERRORS,
    description=(
        f"{NEEDS_PASSWORD} The code works once as `Code` of `POST /login`, within {LOGIN_CODE_AGE_MS // 60_000}"
        " minutes. It replaces an earlier one."
    ),
    body=api.json_body(Confirmation),
)
async def _create_login_code(services: Services, request: Request) -> Response:
    session, code = await confirmed_login(services, request), codes.new_code(services.random_bytes)
    command = acts.SetLoginCode(*subject(request, session), codes.digest_of(code)).command()
    await commit_account_change(services, session, command)
    expires_ms = services.replica.state.factors.of(session.account.id).login_code[1]
    return json_response(services, LoginCode(code, rfc3339(expires_ms).decode()), 201)

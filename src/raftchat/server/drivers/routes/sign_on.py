"""Single sign-on: `/login/oidc` sends the browser to the provider, and `/login/oidc/callback` takes it back.

Browsers are led to the web client in the end, also after a failure. Other clients get the problem itself.
"""

from __future__ import annotations

import logging
import re
from contextlib import suppress
from functools import cached_property
from typing import Annotated, Any

from msgspec.structs import replace
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts import renewals, sign_on
from raftchat.chat.accounts.accounts import Session
from raftchat.chat.accounts.logins import login_of
from raftchat.chat.rate_limit import RateLimit
from raftchat.chat.team.commands import code_digest
from raftchat.server.core.access.administration import require_password_login
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of, credential_in, identify, login_cookies, session_of
from raftchat.server.core.access.origins import is_own
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.access.rights import login_required, refuse_api_token
from raftchat.server.core.actions.credential_checks import confirm_password, pass_second_factor
from raftchat.server.core.actions.login import account_of_link
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.host_and_tls import request_origin, uses_tls
from raftchat.server.core.http.passwords import TypedPassword
from raftchat.server.core.http.paths import proxy_prefix
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.http.security import POPUP_QUERY, Headers
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.job_failures import JobFailures, Work
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.oidc.attempt import AGE_S, Attempt, Jar, Purpose, new_secret
from raftchat.server.drivers.oidc.claims import Person
from raftchat.server.drivers.oidc.failures import Failed, quoted
from raftchat.server.drivers.oidc.login import Entered, cookie_age_ms, enter
from raftchat.server.drivers.oidc.provider import Claims, Provider, refresh_token_in
from raftchat.server.drivers.oidc.vault import Secret, Vault
from raftchat.server.drivers.routes.request import own_session, query_of, settle_read
from raftchat.server.drivers.routes.second_factor import FactorCode, OptionalPasskey, second_factor
from raftchat.server.drivers.routes.user_admin import admin_and_account

log = logging.getLogger(__name__)

_RETURN = re.compile(r"(?:(https?://[\w.:\[\]-]{1,260})((?:/[\w~%-][\w.~%-]*)*/))?(#[!-~]*)?", re.ASCII)
"""The web client's origin, path and fragment."""
_ADDRESS_MAX, _FRAGMENT_MAX = 400, 400
"""They must fit into the cookie. A longer fragment is left out."""
_WARNINGS_PER_S, _WARNINGS_BURST = 1, 60
"""Anybody can cause a failure."""
_ABOUT_RETURN = "The web client's URL on this host, or only its `#fragment`. The browser ends there."
_REDIRECT: api.Json = {"303": {"description": "To the provider or the web client"}}
_TEXT: api.Json = {"type": "string"}
_FRESH_MINUTES = 10

declare("proof_required", Kind(403, False, "This adds a way into your account. Give your password, or log in again."))


class NewSignOn(Shape):
    return_: Annotated[str, Rule(_ABOUT_RETURN)] = ""
    purpose: Annotated[
        Purpose,
        Rule(
            "`link`: connect the person to the account of the login, or of `Code`. `renew`: do not prompt, create no"
            " account, and return silently on failure."
        ),
    ] = Purpose.LOGIN
    code: Annotated[str, Rule("For `link`: the end of a reset link.")] = ""
    invite: Annotated[
        str,
        Rule(
            "For `login`: the end of an invite for members. A new account takes one use, and joins its rooms. An"
            " administrator's overrules `sign_on_external` and `sign_on_has_account`."
        ),
    ] = ""
    factor_code: FactorCode = None
    passkey: OptionalPasskey = None
    password: Annotated[
        TypedPassword | None,
        Rule(
            f"For `link` without `Code`: the account's, unless the login is at most {_FRESH_MINUTES} minutes old (403"
            " `proof_required`)."
        ),
    ] = None


class ProviderAddress(Shape):
    url: Annotated[str, Rule("Where to send the browser.")]


class OwnSignOn(Shape):
    linked: Annotated[bool, Rule("The account belongs to a person at the provider.")]
    has_password: bool
    renew_in: Annotated[int | None, Rule("Seconds until this login should be renewed. null: it is not from sign-on.")]
    expires_in: Annotated[int, Rule("Seconds until this login ends.")]
    not_renewed: Annotated[
        int | None, Rule("For administrators: how many people have a sign-on that the server cannot renew.")
    ]


class SignOnRoutes:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._warnings = RateLimit(_WARNINGS_PER_S, _WARNINGS_BURST)

    @cached_property
    def _provider(self) -> Provider:
        if not self._services.config.oidc_issuer:
            raise Problem("sign_on_off")
        return Provider(self._services.config, self._services.clock_s, self._services.time_ms)

    @api.Route(
        "GET /login/oidc",
        "signOn",
        "Send a browser to the provider of single sign-on",
        answers=_REDIRECT,
        errors=(400, 404, 409, 503),
        parameters=[
            api.query("return", _TEXT, _ABOUT_RETURN),
            api.query("extend", {"type": "boolean"}, "Extend the browser's login, if it has one. Its devices stay."),
        ],
        access=api.Access.LOGIN,
    )
    async def _redirect(self, request: Request) -> Response:
        try:
            query = query_of(self._services, request)
            url, cookies = await self._begin(request, NewSignOn(query.text("return") or ""), query.flag("extend"))
        except Problem as problem:
            self._report(request, problem)
            return self._show_failure(request, problem, "../", [])
        return _SeeOther(url, cookies)

    @api.Route(
        "POST /login/oidc",
        "beginSignOn",
        "Begin to sign on, to link an account, or to renew a login",
        call=None,
        answers=api.answer(ProviderAddress),
        errors=(400, 401, 403, 404, 409, 413, 415, 422, 429, 503, 507),
        description=f"For the web client. The answer sets a cookie that lasts {AGE_S // 60} minutes.",
        body=api.json_body(NewSignOn),
        access=api.Access.LOGIN,
    )
    async def _post(self, request: Request) -> Response:
        wish = await read_shape(request, self._services.config, NewSignOn)
        try:
            url, cookies = await self._begin(request, wish)
        except Failed as failed:
            self._report(request, failed)
            raise
        return json_response(self._services, ProviderAddress(url), headers=cookies)

    async def _begin(self, request: Request, wish: NewSignOn, extend: bool = False) -> tuple[str, Headers]:
        services, provider = self._services, self._provider
        address, fragment = _place_of(services, request, wish.return_)
        login, reset_link, proved = "", "", False
        if wish.purpose is Purpose.LINK and wish.code:
            account = await account_of_link(services, wish.code)
            factor = second_factor(services, request, wish.factor_code, wish.passkey)
            proved = await pass_second_factor(services, caller_of(request.scope), account, factor)
            reset_link = code_digest(wish.code)
        elif extend or wish.purpose is not Purpose.LOGIN:
            session = await _own_login(services, request, wish.purpose)
            login = session.digest.hex() if session else ""
            if session and wish.purpose is Purpose.LINK:
                await _require_fresh_proof(services, request, session, wish.password)
        elif (session := await _external_login(services, request)) is not None:
            login = session.digest.hex()  # So this attempt can create no account.
        # A silent renewal cannot ask for consent, so its refresh token would replace a better one.
        is_wanted = wish.purpose is not Purpose.RENEW and not services.config.oidc_no_offline_access
        offline = is_wanted and await provider.offers_offline_access()
        attempt = Attempt("", "", "", 0, wish.purpose, address, fragment, login, reset_link, offline, proved)
        return await self._start(request, replace(attempt, invite=wish.invite and code_digest(wish.invite)))

    async def _start(self, request: Request, attempt: Attempt) -> tuple[str, Headers]:
        """Give the attempt new secrets. Returns the provider's URL, and the attempt's cookie."""
        services = self._services
        state, nonce, verifier = (new_secret(services.random_bytes) for _ in range(3))
        expires_ms = services.time_ms() + AGE_S * 1000
        attempt = replace(attempt, state=state, nonce=nonce, verifier=verifier, expires_ms=expires_ms)
        return await self._provider.authorization_url(attempt), self._jar(request).keep(attempt, services.random_bytes)

    @api.Route(
        "GET /login/oidc/callback",
        "endSignOn",
        "Finish a sign-on when the provider redirects the browser back",
        answers=_REDIRECT,
        errors=(400, 401, 403, 404, 409, 503, 507),
        description="The redirect URI to register at the provider. It sets the same cookie as `POST /login`.",
        parameters=[api.query(name, _TEXT, "From the provider.") for name in ("state", "code", "iss", "error")],
        access=api.Access.LOGIN,
    )
    async def _callback(self, request: Request) -> Response:
        services, attempt = self._services, None
        cookies: Headers = []
        try:
            jar, state = self._jar(request), query_of(services, request).text("state") or ""
            attempt = jar.find(state, services.time_ms())
            cookies += jar.drop(state)
            try:
                entered = await self._finish(request, attempt)
            except Failed as failed:
                if not attempt.offline or failed.code != "sign_on_refused":
                    raise
                # No provider tells beforehand whether this client and this person may have offline access.
                self._report(request, failed, logging.INFO, "A sign-on is repeated without offline_access")
                url, kept = await self._start(request, replace(attempt, offline=False))
                return _SeeOther(url, cookies + kept)
        except Problem as problem:
            if attempt is None or attempt.purpose is not Purpose.RENEW:
                self._report(request, problem)
                return self._show_failure(request, problem, _web_client(attempt), cookies)
            # The login lasts until it expires. That the provider wants to see the person again is no fault.
            self._report(request, problem, logging.INFO if problem.code == "sign_on_refused" else logging.WARNING)
            entered = Entered("")
        if entered.token:
            cookies += login_cookies(services, request.scope, entered.token, cookie_age_ms(services) // 1000)
        fragment = "#//sign-on/name_taken" if entered.is_name_taken else attempt.fragment
        return _SeeOther(_web_client(attempt) + fragment, cookies)

    async def _finish(self, request: Request, attempt: Attempt) -> Entered:
        services = self._services
        query = query_of(services, request)
        if query.text("error") or not (code := query.text("code")):
            said = f"{quoted(query.text('error'))} {quoted(query.text('error_description') or '')}"
            raise Failed("sign_on_refused", f"the provider answered {said}")
        tokens = await self._provider.redeem(attempt, code, query.text("iss"))
        claims = await self._provider.claims(tokens, attempt.nonce)
        JobFailures.of(self._services).succeeded(Work.SIGN_ON)
        refresh = await self._sealed(tokens, claims) if attempt.purpose is not Purpose.RENEW else None
        person, label = Person(claims, services.config), request.headers.get("user-agent", "")
        return await enter(services, caller_of(request.scope), attempt, person, label, refresh)

    async def _sealed(self, tokens: dict[str, Any], claims: Claims) -> renewals.Token | None:
        if token := refresh_token_in(tokens):
            vault = await Vault.open(self._services, self._provider)
            return vault.seal(Secret(token, claims.id_token["sub"], claims.has_profile), tokens)
        if not self._services.config.oidc_no_offline_access:
            log.warning(
                "The provider gave no refresh token, so this login and its pushes end after --oidc-login-age. Allow the"
                " client the scope offline_access and the grant type refresh_token. If the provider does not list that"
                " scope, add it to --oidc-scopes",
                extra={"sub": claims.id_token["sub"]},
            )
        return None

    def _jar(self, request: Request) -> Jar:
        replica = self._services.replica
        # With the cluster's own random code, a cookie does not help to guess a weak client secret.
        secrets = (self._provider.client_secret(), replica.cluster_id, replica.state.team.setup_code)
        return Jar(request.cookies, secrets, https=uses_tls(self._services.config, request.scope))

    def _report(
        self, request: Request, problem: Problem, level: int = logging.WARNING, what: str = "A sign-on failed"
    ) -> None:
        if problem.code != "sign_on_off" and not self._warnings.take(None, self._services.clock_s()):
            reason = problem.reason if isinstance(problem, Failed) else problem.detail
            fields = {"code": problem.code, "from": caller_of(request.scope).host}
            log.log(level, "%s: %s", what, reason, extra=fields)

    def _show_failure(self, request: Request, problem: Problem, web_client: str, cookies: Headers) -> Response:
        if "text/html" not in request.headers.get("accept", ""):
            raise problem
        return _SeeOther(f"{web_client}#//sign-on/{problem.code}", cookies)


class _SeeOther(Response):
    def __init__(self, url: str, cookies: Headers) -> None:
        headers = {"Location": url, "Cache-Control": "no-store", "Referrer-Policy": "no-referrer"}
        super().__init__(status_code=303, headers=headers)
        self.raw_headers += cookies


def _web_client(attempt: Attempt | None) -> str:
    """The page's URL from the callback. It is relative, so it fits any prefix, and leads to no other host."""
    is_for_assistant = attempt is not None and attempt.fragment.startswith("#//connect/")
    return f"../../{POPUP_QUERY if is_for_assistant else ''}"


def _place_of(services: Services, request: Request, wanted: str) -> tuple[str, str]:
    """The web client's address and fragment. Raises Failed `sign_on_return_invalid`."""
    config, scope = services.config, request.scope
    found = _RETURN.fullmatch(wanted)
    origin, path, fragment = found.groups("") if found else ("", "", "")
    address = origin + path or f"{request_origin(config, scope)}{proxy_prefix(scope['headers']).decode()}/"
    is_elsewhere = origin and not is_own(scope, origin.encode()) and origin not in config.public_urls
    if found is None or is_elsewhere or len(address) > _ADDRESS_MAX:
        raise Failed("sign_on_return_invalid", f"the return address {quoted(wanted.partition('#')[0])} is elsewhere")
    return address, fragment if len(fragment) <= _FRAGMENT_MAX else ""


async def _own_login(services: Services, request: Request, purpose: Purpose) -> Session | None:
    """Only a renewal may do without: its login may have expired while the computer slept. Raises Problem."""
    credential = credential_in(services, request.scope)
    try:
        if credential is None:
            raise login_required()
        session = await identify(services, credential, to_change=True)
    except Problem as problem:
        if purpose is not Purpose.LINK and (problem.status == 401 or problem.code == "factor_required"):
            return None
        raise
    refuse_api_token(session)
    return session


async def _external_login(services: Services, request: Request) -> Session | None:
    """The browser's login, if it is an external person's."""
    with suppress(Problem):
        if (session := await _own_login(services, request, Purpose.LOGIN)) and session.account.is_external:
            return session
    return None


async def _require_fresh_proof(services: Services, request: Request, login: Session, password: str | None) -> None:
    """Otherwise a stolen cookie would become a way in that outlasts it. Raises Problem."""
    if password:
        await confirm_password(services, caller_of(request.scope), login.account, password)
    elif login.created_ms + _FRESH_MINUTES * 60_000 < services.replica.log_time_ms:
        raise Problem("proof_required")


@api.Route(
    "GET /me/sign-on",
    "getMySignOn",
    "The single sign-on status of your account and login",
    call=None,
    answers=api.answer(OwnSignOn),
    errors=(400, 401, 503),
    parameters=api.CONSISTENCY,
)
async def _get_own(services: Services, request: Request) -> Response:
    session = own_session(request)
    await settle_read(services, request)
    config, account, login = services.config, session.account, login_of(session) or session
    identity = services.replica.state.sign_on.identities.get(account.id)
    is_linked = identity is not None and identity.issuer in (config.oidc_issuer, config.oidc_former_issuer)
    left_ms = int(login.expires_ms - services.replica.log_time_ms)
    # The leader renews a login earlier, so this reaches 0 only if it cannot.
    due_s = max(0, left_ms - config.oidc_login_age_ms // 2) // 1000
    renew_in = due_s if is_linked and services.replica.state.sign_on.has_login(login) else None
    not_renewed = _not_renewed(services) if account.is_admin else None
    own = OwnSignOn(is_linked, bool(account.password_hash), renew_in, left_ms // 1000, not_renewed)
    return json_response(services, own)


def _not_renewed(services: Services) -> int:
    """The people with a live sign-on that has no refresh token, or one that has failed for half of a login's age."""
    state, now_ms, count = services.replica.state, int(services.replica.log_time_ms), 0
    for account, identity in state.sign_on.identities.items():
        renewal = state.renewals.by_account.get(account)
        renewed = (
            renewal.logins if renewal and renewal.until_ms - now_ms > services.config.oidc_login_age_ms // 2 else {}
        )
        others = (id for id in identity.logins if id not in renewed)
        count += any(not state.accounts.session_ended((account, id), now_ms) for id in others)
    return count


@api.Route(
    "DELETE /users/{user}/sign-on",
    "unlinkUser",
    "Unlink an account from its single sign-on identity",
    answers=api.COMMITTED,
    errors=(400, 401, 403, 404, 409, 503, 507),
    description=(
        f"{api.ADMINISTRATORS} An API token may not do this. Its logins through the provider end. If that person signs"
        " on again, they get a new account, unless this one is external."
    ),
)
async def _unlink(services: Services, request: Request) -> Response:
    by, account = await admin_and_account(services, request)
    require_password_login(by, caller_of(request.scope))
    await commit_account_change(services, session_of(request.scope), sign_on.unlink(account.id, by))
    return no_content(services)

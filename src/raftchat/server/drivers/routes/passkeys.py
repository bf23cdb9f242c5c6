"""Passkeys: adding and removing one's own, and logging in with one. `server/core/factors/passkeys.py` has the
protocol."""

from __future__ import annotations

import asyncio
from importlib import import_module
from typing import Annotated, Any

from msgspec import UNSET, UnsetType
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts import factor_commands as acts
from raftchat.chat.accounts.factors import PASSKEYS_MAX
from raftchat.chat.text import check_label
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.actions.login import log_in_by_passkey
from raftchat.server.core.factors import codes, passkeys
from raftchat.server.core.factors.site import site_of
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.http.query import whole_number
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.factors import (
    CHANGE_ERRORS,
    FIRST_FACTOR,
    NEEDS_PASSWORD,
    TELLS_OWNER,
    Confirmation,
    RecoveryList,
    confirmed_login,
    subject,
)
from raftchat.server.drivers.routes.own_account import Login, logged_in
from raftchat.server.drivers.routes.request import own_session
from raftchat.server.drivers.routes.second_factor import PasskeyAnswer

declare("passkey_not_found", Kind(404, False, "The account has no such passkey."))
declare("passkey_exists", Kind(409, False, "This passkey is registered already."))
declare("too_many_passkeys", Kind(409, False, "This account has {max} passkeys: remove one first.", max=PASSKEYS_MAX))

_ANY_NODE = f"Any node takes the answer, once, within {passkeys.CHALLENGE_AGE_MS // 60_000} minutes."


class PasskeyOptions(Shape):
    options: Annotated[dict[str, Any], Rule("For `navigator.credentials`, in WebAuthn's JSON form.")]


class PasskeyLogin(Shape):
    credential: PasskeyAnswer


class NewPasskey(PasskeyLogin):
    label: Annotated[api.Label, Rule(check=check_label)] = ""


class AddedPasskey(Shape):
    id: api.Id
    recovery_codes: Annotated[RecoveryList | UnsetType, Rule("Only with the account's first factor.")] = UNSET


async def _load_library() -> None:
    """Import `webauthn` in a thread, because importing it in the event loop would stall all requests for 0.1 s."""
    await asyncio.to_thread(import_module, "webauthn")


@api.Route(
    "POST /me/passkeys/options",
    "beginPasskey",
    "Begin to add a passkey",
    call=api.Call(only="javascript"),
    answers=api.answer(PasskeyOptions),
    errors=CHANGE_ERRORS,
    description=f"{NEEDS_PASSWORD} The page needs HTTPS and a host name (409 `passkeys_unavailable`). {_ANY_NODE}",
    body=api.json_body(Confirmation),
    before_factor=True,
    exclusive=True,
)
async def _begin_passkey(services: Services, request: Request) -> Response:
    await _load_library()
    session, site = await confirmed_login(services, request), site_of(services, request.scope)
    await passkeys.wait_for_key(services)
    options = passkeys.registration_options(services, site, session)
    return json_response(services, PasskeyOptions(options))


@api.Route(
    "POST /me/passkeys",
    "addPasskey",
    "Add a passkey",
    call=api.Call(only="javascript"),
    answers=api.answer(AddedPasskey, status=201),
    errors=CHANGE_ERRORS,
    description=f"For the login that asked for the options. {FIRST_FACTOR} {TELLS_OWNER}",
    body=api.json_body(NewPasskey),
    before_factor=True,
)
async def _add_passkey(services: Services, request: Request) -> Response:
    await _load_library()
    session, new = own_session(request, login=True), await read_shape(request, services.config, NewPasskey)
    site, label = site_of(services, request.scope), new.label or "Passkey"
    credential, challenge = passkeys.verify_registration(services, site, session, new.credential, label)
    recovery, digests = codes.new_recovery_codes(services.random_bytes)
    command = acts.AddPasskey(*subject(request, session), credential, challenge, digests).command()
    id = await commit_account_change(services, session, command)
    is_first = services.replica.state.factors.of(session.account.id).recovery == digests
    return json_response(services, AddedPasskey(id, recovery if is_first else UNSET), 201)


@api.Route(
    "DELETE /me/passkeys/{id}",
    "removePasskey",
    "Remove a passkey",
    call=api.Call("remove_passkey(passkey_id: id, password)"),
    answers=api.COMMITTED,
    errors=(*CHANGE_ERRORS, 404),
    description=f"{NEEDS_PASSWORD} Recovery codes end with the last factor. {TELLS_OWNER}",
    parameters=[api.path("id", api.INDEX | api.ID, "The passkey's ID.")],
    body=api.json_body(Confirmation),
)
async def _remove_passkey(services: Services, request: Request) -> Response:
    session = await confirmed_login(services, request)
    if not (id := whole_number(request.path_params["id"])):
        raise Problem("passkey_not_found")
    await commit_account_change(services, session, acts.RemovePasskey(*subject(request, session), id).command())
    return no_content(services)


@api.Route(
    "POST /login/passkey/options",
    "beginPasskeyLogin",
    "Begin to log in with a passkey",
    call=api.Call(only="javascript"),
    answers=api.answer(PasskeyOptions),
    errors=(403, 409, 503),
    description=_ANY_NODE,
    access=api.Access.LOGIN,
)
async def _begin_login(services: Services, request: Request) -> Response:
    await _load_library()
    site = site_of(services, request.scope)
    await passkeys.wait_for_key(services)
    return json_response(services, PasskeyOptions(passkeys.login_options(services, site)))


@api.Route(
    "POST /login/passkey",
    "loginWithPasskey",
    "Log in with a passkey",
    call=None,
    answers=api.answer(Login),
    errors=(400, 401, 403, 409, 413, 415, 422, 503, 507),
    description="It needs no name and no password, and answers as `POST /login`.",
    body=api.json_body(PasskeyLogin),
    access=api.Access.LOGIN,
)
async def _log_in(services: Services, request: Request) -> Response:
    await _load_library()
    answer, agent = (
        (await read_shape(request, services.config, PasskeyLogin)).credential,
        request.headers.get("user-agent", ""),
    )
    login = await log_in_by_passkey(services, caller_of(request.scope), site_of(services, request.scope), answer, agent)
    return logged_in(services, request, login)

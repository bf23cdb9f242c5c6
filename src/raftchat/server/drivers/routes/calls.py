"""Calls: the team's settings, the message that invites a room to a meeting service, and who is in a built-in call."""

from __future__ import annotations

import re
from hashlib import sha256
from typing import Annotated

from msgspec import UNSET, UnsetType
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.logins import login_of
from raftchat.chat.audit.record import Values
from raftchat.chat.errors import Refused
from raftchat.chat.team.built_in_calls import SERVERS_MAX, USERNAME_LEVEL, SetBuiltInCalls, is_login_part
from raftchat.chat.team.calls import PLACEHOLDER, TEMPLATE_MAX_CHARACTERS, set_calls
from raftchat.server.core.access.administration import Manager, cluster_manager, settled_administrator
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of, require_current
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.actions import posting
from raftchat.server.core.actions.new_post import Draft, NewPost
from raftchat.server.core.actions.read_access import reach_room
from raftchat.server.core.actions.writers import admit
from raftchat.server.core.bot_endpoints.secrets import SigningSecrets
from raftchat.server.core.calls.ice_servers import IceServer, checked_servers, ice_servers, relay_secret
from raftchat.server.core.calls.rosters import PARTICIPANTS_MAX, Rosters
from raftchat.server.core.calls.view import RoomCall, shown_call
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_object
from raftchat.server.core.http.idempotency import idempotency_key, key_parameter
from raftchat.server.core.http.problems import Kind, Problem, as_problem, declare
from raftchat.server.core.http.shape import Rule, Shape, given, missing, parse
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.request import destination_of, own_session, query_of, room_of
from raftchat.slack_text.markdown import finished, link

declare("calls_off", Kind(409, False, "No administrator has set up this kind of call."))
declare("call_url_invalid", Kind(422, False, f"The URL of a meeting service is `https` and has `{PLACEHOLDER}`."))
declare(
    "call_secret_missing",
    Kind(422, False, "A TURN server needs its secret (coturn's `static-auth-secret`), or a username and a password."),
)
declare(
    "call_login_invalid",
    Kind(422, False, "A fixed login has a username and a password of up to 256 ASCII characters each, and no secret."),
)
declare("call_secret_invalid", Kind(422, False, "The secret has 16 to 256 ASCII characters, without spaces."))

_NAME_BYTES = 16
_SECRET = re.compile(r"[!-~]{16,256}")


_URL = Rule(
    f"The meeting service's URL, such as `https://meet.example.org/{PLACEHOLDER}`."
    f" Each call puts 128 random bits in place of `{PLACEHOLDER}`."
    " Empty: there is none.",
    schema={"maxLength": TEMPLATE_MAX_CHARACTERS},
)
_BUILT_IN = Rule(f"Up to {PARTICIPANTS_MAX} people can talk in the page itself.")
_SERVERS = Rule(
    "STUN and TURN servers for built-in calls, such as `turn:turn.example.org:3478`.", schema={"maxItems": SERVERS_MAX}
)
_RELAY_ONLY = Rule("Built-in calls go only through a TURN server, so participants do not learn each other's addresses.")
_USERNAME = Rule("The name of a fixed login at the TURN servers, as hosted services have. A new one needs `Password`.")


class CallService(Shape, omit_defaults=True):
    url: Annotated[str, _URL]
    built_in: Annotated[bool, _BUILT_IN] = False
    servers: Annotated[list[str] | UnsetType, _SERVERS] = UNSET
    has_secret: Annotated[bool, Rule("The TURN servers' secret or password is stored.")] = False
    relay_only: Annotated[bool, _RELAY_ONLY] = False
    username: Annotated[str, _USERNAME] = ""


class CallServiceChange(Shape):
    url: Annotated[str | UnsetType, _URL] = UNSET
    built_in: Annotated[bool | UnsetType, _BUILT_IN] = UNSET
    servers: Annotated[list[str] | UnsetType, _SERVERS] = UNSET
    secret: Annotated[
        str | UnsetType,
        Rule("coturn's `static-auth-secret`. It replaces a fixed login. No answer, backup or export has it."),
    ] = UNSET
    relay_only: Annotated[bool | UnsetType, _RELAY_ONLY] = UNSET
    username: Annotated[str | UnsetType, _USERNAME] = UNSET
    password: Annotated[
        str | UnsetType, Rule("The fixed login's password. Whoever joins a call gets it. No backup or export has it.")
    ] = UNSET


class CallCredentials(Shape):
    ice_servers: list[IceServer]
    relay_only: bool


class StartedCall(Shape):
    id: Annotated[int, Rule("Of its message.")]
    url: str


@api.Route(
    "GET /team/calls",
    "getCallService",
    "The team's settings for calls",
    call=api.Call("call_settings()"),
    answers=api.answer(CallService),
    errors=(400, 401, 403, 503),
    description=api.ADMINISTRATORS,
    parameters=api.CONSISTENCY,
)
async def _get_service(services: Services, request: Request) -> Response:
    await settled_administrator(services, caller_of(request.scope), query_of(services, request))
    return json_response(services, _shown(services))


def _shown(services: Services) -> CallService:
    is_on, servers, _, is_relay_only, username = services.replica.state.built_in_calls.settings
    has_secret = relay_secret(services) is not None
    template = services.replica.state.calls.template
    return CallService(template, is_on, list(servers) or UNSET, has_secret, is_relay_only, username)


@api.Route(
    "PUT /team/calls",
    "putCallService",
    "Choose the team's meeting service, or set up built-in calls",
    call=api.Call("set_calls()"),
    answers=api.answer(CallService, "Committed"),
    errors=(400, 401, 403, 408, 409, 413, 415, 422, 503, 507),
    description=f"{api.ADMINISTRATORS} What is left out stays as it is. The service must open a meeting for any new"
    " name, as Jitsi Meet does.",
    body=api.json_body(CallServiceChange),
)
async def _put_service(services: Services, request: Request) -> Response:
    manager = cluster_manager(services, caller_of(request.scope))
    body = await read_object(request, services.config)
    change = parse(CallServiceChange, body, services.config)
    if change == CallServiceChange():
        raise missing("URL", body)
    try:
        link_calls = None if change.url is UNSET else set_calls(change.url.strip())
    except Refused as refused:
        raise as_problem(refused) from None
    if change != CallServiceChange(change.url):
        await _set_built_in(services, manager, change)
    if link_calls is not None:
        await manager.audit(services, "set calls", link_calls.template[:200], {"URL": link_calls.template})
        command = link_calls.command()
        await commit_account_change(services, manager.session, command, principal=manager.principal())
    return json_response(services, _shown(services))


def _new_credentials(change: CallServiceChange, stored_name: str) -> tuple[str | None, str | None]:
    """Return the new username, and the new password or shared secret. None: there is no new one. Raises Problem."""
    name = stored_name if change.username is UNSET else change.username.strip()
    if change.secret is not UNSET:
        if change.password is not UNSET or (name and change.username is not UNSET):
            raise Problem("call_login_invalid")
        if not _SECRET.fullmatch(secret := change.secret.strip().removeprefix("static-auth-secret=")):
            raise Problem("call_secret_invalid")
        return None, secret
    if change.password is not UNSET:
        if not (is_login_part(name) and is_login_part(password := change.password.strip())):
            raise Problem("call_login_invalid")
        return name, password
    return None, None


async def _set_built_in(services: Services, manager: Manager, change: CallServiceChange) -> None:
    servers = None if change.servers is UNSET else checked_servers(change.servers)
    await services.wait_current()
    stored_name = services.replica.state.built_in_calls.settings.username
    username, secret = _new_credentials(change, stored_name)
    if username:
        await services.require_level(USERNAME_LEVEL)
    command = SetBuiltInCalls(services.random_bytes(32).hex(), given(change.built_in), servers)
    command.is_relay_only, command.username = given(change.relay_only), username
    after = command.applied_to(services.replica.state.built_in_calls.settings)
    if after.is_relay_only and not after.relays:
        raise Problem("call_relay_missing", "Relay only needs a server whose URL begins with turn: or turns:.")
    if after.relays and not secret and change.username is not UNSET and change.username.strip() != stored_name:
        raise Problem("call_secret_missing")
    # After a restore the secret is missing, and calls can still be turned off.
    if after.relays and not (after.secret or secret) and (servers or command.is_relay_only):
        raise Problem("call_secret_missing")
    if secret and not after.relays:
        raise Problem(
            "call_servers_invalid",
            "The secret needs a server whose URL begins with turn: or turns:.",
            cause="secret_without_turn",
        )
    shown: Values = {"BuiltIn": after.is_on, "Servers": " ".join(after.servers), "RelayOnly": after.is_relay_only}
    shown |= {"NewSecret": bool(secret)} | ({"Username": username} if username else {})
    await manager.audit(services, "set built-in calls", "", shown)
    if username:  # People choose passwords, so the digest in the log could be reversed without a salt.
        secret = f"{services.random_bytes(16).hex()}:{secret}"
    command.secret = secret and await SigningSecrets.of(services).store(secret)
    await commit_account_change(services, manager.session, command.command(), principal=manager.principal())


@api.Route(
    "POST /team/calls/credentials",
    "createCallCredentials",
    "Get the STUN and TURN servers with credentials, to check them",
    call=api.Call("call_credentials()", is_repeatable=True),
    answers=api.answer(CallCredentials),
    errors=(400, 401, 403, 409, 503),
    description=f"{api.ADMINISTRATORS} Participants get theirs by the frame `CallJoined`.",
)
async def _create_credentials(services: Services, request: Request) -> Response:
    caller = caller_of(request.scope)
    await settled_administrator(services, caller, query_of(services, request))
    servers = ice_servers(services, caller.session.account.id if caller.session else 0)
    is_relay_only = services.replica.state.built_in_calls.settings.is_relay_only
    return json_response(services, CallCredentials(servers, is_relay_only))


@api.Route(
    "GET /rooms/{room}/call",
    "getRoomCall",
    "Who is in a room's built-in call",
    call=api.Call(takes_address=True, only="javascript"),
    answers=api.answer(RoomCall),
    errors=(400, 401, 403, 404, 503),
    description="For accounts. The flag `built_in_calls` of `/ws` streams the changes.",
    parameters=api.CONSISTENCY,
)
async def _get_call(services: Services, request: Request) -> Response:
    own_session(request)
    room = room_of(services, request)
    await reach_room(services, caller_of(request.scope), room, query_of(services, request))
    return json_response(services, shown_call(services, Rosters.of(services).calls.get(room)))


@api.Route(
    "POST /rooms/{room}/calls",
    "startCall",
    "Start a call",
    call=api.Call("start_call(room) -> URL", takes_address=True),
    answers=api.answer(StartedCall, "Committed", status=201),
    errors=(400, 401, 403, 409, 422, 429, 503, 507),
    description="For accounts. It posts a message whose `Call` is a new meeting's URL. In a direct room, that rings.",
    parameters=lambda config: [key_parameter(config)],
)
async def _start_call(services: Services, request: Request) -> Response:
    session, writer = own_session(request), admit(services, caller_of(request.scope))
    key, room = (
        idempotency_key(request.scope["headers"], services.config.key_size_max_bytes),
        await destination_of(services, request),
    )
    await services.wait_current()
    require_current(services, session)
    if not (template := services.replica.state.calls.template):
        raise Problem("calls_off", "No administrator has chosen a meeting service.")
    # A repeated request must make the same message. The login's digest keeps a weak key from giving a weak name.
    secret = (login_of(session) or session).digest
    name = services.random_bytes(_NAME_BYTES) if key is None else sha256(secret + key).digest()
    url = template.replace(PLACEHOLDER, name[:_NAME_BYTES].hex())
    draft = Draft(f"📞 Call: {finished(link(url, ''))}", mentioning="", members={"Call": url})
    posted = await posting.post(services, writer, room, NewPost(draft), key)
    return json_response(services, StartedCall(posted.id, url), status=201)

"""`/rooms/{room}/hooks`: creates, lists and removes a room's hooks."""

from __future__ import annotations

import base64
from collections.abc import Awaitable, Callable
from typing import Annotated, Any

from msgspec import UNSET, Meta, UnsetType
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.addresses import URL_SIZE_MAX, target_of
from raftchat.chat.errors import Refused
from raftchat.chat.hooks.commands import SetUrgentGroup, audited_values, create_hook, remove_hook, retry_hook
from raftchat.chat.hooks.registry import DELIVERIES_MAX, HOOKS_MAX, OUTGOING_MAX, OWN_HOOKS_MAX, ROOM_HOOKS_MAX, Hook
from raftchat.chat.migrations import rules
from raftchat.chat.text import check_label
from raftchat.chat.urgent.alerts import SILENT_MS
from raftchat.chat.urgent.limits import HOUR_MS, PEOPLE_MAX
from raftchat.config import Config
from raftchat.server.core.access.administration import administers_by_socket, administrator, room_manager
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import TOKEN_SIZE_BYTES, caller_of, digest_of, session_of
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.access.rights import (
    is_api_token,
    login_required,
    refuse_external,
    require_room,
    require_visible,
)
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_object, read_shape
from raftchat.server.core.http.host_and_tls import request_origin
from raftchat.server.core.http.paths import proxy_prefix
from raftchat.server.core.http.problems import Kind, Problem, declare, refused_body
from raftchat.server.core.http.query import whole_number
from raftchat.server.core.http.shape import Rule, Shape, parse
from raftchat.server.core.services.link.pending import rfc3339
from raftchat.server.core.services.room_addresses import refuse_new_room
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.hooks.incoming import HOOK_ID
from raftchat.server.drivers.hooks.request_log import ROWS_MAX, RequestLogs, Result
from raftchat.server.drivers.routes.request import addressed_room_of, settle_read
from raftchat.server.jobs.outgoing.hook_status import STATUSES, hook_status
from raftchat.server.jobs.outgoing.hooks import SECRET_PREFIX, OutgoingHooks, awaited_answer
from raftchat.server.jobs.outgoing.request import TIMEOUT_S
from raftchat.server.jobs.outgoing.sender import ATTEMPTS_MAX, PAUSE_MAX_S

declare("urgent_group_unknown", Kind(422, False, "The team has no group of this name."))
declare("urgent_group_outside", Kind(422, False, "Nobody in this group can read the room."))

_WORD_MAX = 64


_CHANGE_ERRORS = (400, 401, 403, 404, 422, 429, 503, 507)
_MANAGERS = "For its creator, the room's owners and administrators."


_Word = Annotated[
    str, Rule("Outgoing: send only messages that begin with it, in any case.", schema={"maxLength": _WORD_MAX})
]
_STATUS = Rule(
    "; ".join(f"`{status}`: {meaning}" for status, meaning in STATUSES.items()) + ".", schema={"enum": list(STATUSES)}
)
_URGENT_FOR = Rule(
    f"Incoming: a group of at most {PEOPLE_MAX} people. A firing alert of Alertmanager or Grafana whose `severity` is"
    f" `critical` or `page` is an urgent message for them, at most once in {SILENT_MS // HOUR_MS} hours. Empty: none."
)


class HookUrgency(Shape):
    urgent_for: Annotated[str, _URGENT_FOR]


class NewHook(Shape):
    label: api.Label = ""
    target: Annotated[
        str | UnsetType,
        Rule("The receiver's URL. Missing: an incoming hook.", schema={"maxLength": URL_SIZE_MAX}),
    ] = UNSET
    word: _Word = ""
    urgent_for: Annotated[str, _URGENT_FOR] = ""


class DeliveryShape(Shape):
    message_id: api.Id
    tried_at: api.Time
    attempts: Annotated[int, Meta(ge=1)]
    status: Annotated[int | None, Rule("The HTTP status of the last answer, if there was one.")]
    error: Annotated[str | None, Rule("Why the last attempt failed. null: the message was taken.")]


class HookRequests(Shape):
    """The requests to an incoming hook that had the same result and detail."""

    result: Annotated[Result, Rule("`repeated`: it was posted before. `skipped`: a forge's event that is not shown.")]
    detail: Annotated[str, Rule("The format and the event, or why they were refused. It quotes no payload.")]
    count: Annotated[int, Meta(ge=1)]
    last_at: api.Time


class HookShape(Shape):
    id: api.Id
    label: api.Label
    created_by: Annotated[str | None, Rule("The name of its creator. null: a client on a node's machine.")]
    created_at: api.Time
    status: Annotated[str, _STATUS]
    url: Annotated[str | UnsetType, Rule("Incoming: where to post. Its path works on every node.")] = UNSET
    secret: Annotated[str | UnsetType, Rule("Outgoing: the key of the signatures.")] = UNSET
    target: Annotated[
        str | UnsetType, Rule("Outgoing: the receiver's URL. Others than the creator get only its origin.")
    ] = UNSET
    word: _Word | UnsetType = UNSET
    urgent_for: Annotated[str | UnsetType, _URGENT_FOR] = UNSET
    deliveries: (
        Annotated[
            list[DeliveryShape], Meta(max_length=DELIVERIES_MAX), Rule("Outgoing: the last deliveries, newest first.")
        ]
        | UnsetType
    ) = UNSET
    waits_for: Annotated[api.Id | UnsetType, Rule("Outgoing: a streamed answer that must end first.")] = UNSET
    requests: (
        Annotated[
            list[HookRequests],
            Meta(max_length=ROWS_MAX),
            Rule(
                "Incoming: the last requests to any node, newest first. They are lost when all nodes stop at once. A"
                " node that was restarted or cut off gets them from the others."
            ),
        ]
        | UnsetType
    ) = UNSET


@api.Route(
    "GET /rooms/{room}/hooks",
    "getHooks",
    "A room's hooks, with their last deliveries or requests",
    call=api.Call("list_hooks(room)"),
    answers=api.answer(api.array(HookShape), "Oldest first"),
    errors=(400, 401, 403, 422, 503),
    description="For accounts that see the room, and for administrators who would if it were not in the trash.",
    parameters=api.CONSISTENCY,
)
async def _get_hooks(services: Services, request: Request) -> Response:
    key = _key(services, request)
    await settle_read(services, request)
    by = _requester(services, request)
    if _hides_hooks(services, session_of(request.scope), key):
        return json_response(services, [])
    return json_response(services, [_shown(services, hook, by) for hook in services.replica.state.hooks.of_room(key)])


@api.Route(
    "POST /rooms/{room}/hooks",
    "createHook",
    "Create an incoming or outgoing hook",
    call=api.Call("create_hook(room, label='')"),
    answers=api.answer(HookShape, "Committed. Only this answer has `URL` or `Secret`.", status=201),
    errors=(400, 401, 403, 404, 408, 409, 413, 415, 422, 429, 503, 507),
    description=(
        "For accounts that may write in the room, but not with an API token. A hook ends with its room, its"
        f" creator's account, or that account's membership. Limits: {ROOM_HOOKS_MAX} a room, {OWN_HOOKS_MAX} an"
        f" account, {HOOKS_MAX:,} in all, {OUTGOING_MAX} of them outgoing. For an outgoing hook, the leader posts"
        ' `{"RoomName","Post"}` of each new message to `Target`, in order, signed as Standard Webhooks. Without a'
        f" 2xx in {TIMEOUT_S} s it repeats the message with the same `webhook-id`, after 1 s to {PAUSE_MAX_S} s;"
        f" later messages wait. 410, or {ATTEMPTS_MAX:,} failures, stop the hook. Deleted messages are not sent."
        f" All hooks together send at most {OutgoingHooks.steps_per_s} requests a second."
    ),
    body=api.json_body(NewHook),
)
async def _create_hook(services: Services, request: Request) -> Response:
    key, session = _key(services, request), session_of(request.scope)
    by = _requester(services, request)
    if is_api_token(session):
        raise Problem("api_token", "A hook would outlast this token. Create it after a login with a password.")
    services.post_limit.check(request.scope.get("client"), session)
    label, target, word, group = _new_hook_members(await read_object(request, services.config), services.config)
    await services.wait_current()
    require_visible(services, session, key := addressed_room_of(services, request))
    refuse_new_room(services, session, key)
    if target and (origin := target_of(target).origin) not in services.replica.state.hooks.allowed:
        raise Problem(
            "address_not_allowed",
            "An administrator has to allow {origin} first: `raft-chat hook outgoing --allow {origin}`.",
            origin=origin,
        )
    group = group and await _group_to_ring(services, key, group, is_outgoing=bool(target))
    random = services.random_bytes(TOKEN_SIZE_BYTES)
    secret = SECRET_PREFIX + base64.b64encode(random).decode() if target else random.hex()
    stored = secret if target else digest_of(secret.encode()).hex()
    command = create_hook(key, by, label, stored, target, word, group, address=_address(services, request))
    if session is None:  # Only an administrator's right lets a client without an account do this.
        manager = await room_manager(services, caller_of(request.scope), key)
        await manager.audit(services, "create hook", key.decode(), audited_values(target))
    hook_id = await commit_account_change(services, session, command)
    if (hook := services.replica.state.hooks.by_id.get(hook_id)) is None:
        raise Problem("room_private", "You lost access to the room while the hook was created.")
    shown = _shown(services, hook, by)
    if target:
        shown.secret = secret
    else:
        shown.url = f"{_base_url(services, request)}/hooks/{hook_id}/{secret}"
    return json_response(services, shown, 201)


@api.Route(
    "DELETE /rooms/{room}/hooks/{id}",
    "removeHook",
    "Remove a hook",
    call=api.Call("delete_hook(room, hook_id: id)"),
    answers=api.COMMITTED,
    errors=_CHANGE_ERRORS,
    description=_MANAGERS,
    parameters=[HOOK_ID],
)
async def _remove_hook(services: Services, request: Request) -> Response:
    hook = await _managed(services, request, "remove hook")
    command = remove_hook(hook.key, hook.id, address=_address(services, request))
    await commit_account_change(services, session_of(request.scope), command)
    return no_content(services)


@api.Route(
    "POST /rooms/{room}/hooks/{id}/retry",
    "retryHook",
    "Retry a failing or stopped hook now",
    call=api.Call("retry_hook(room, hook_id: id)", is_repeatable=True),
    answers=api.COMMITTED,
    errors=_CHANGE_ERRORS,
    description=_MANAGERS,
    parameters=[HOOK_ID],
)
async def _retry_hook(services: Services, request: Request) -> Response:
    hook = await _managed(services, request, "retry hook")
    command = retry_hook(hook.key, hook.id, address=_address(services, request))
    await commit_account_change(services, session_of(request.scope), command)
    return no_content(services)


@api.Route(
    "PUT /rooms/{room}/hooks/{id}/urgent",
    "putHookUrgency",
    "Choose the group that an incoming hook's critical alerts ring",
    call=api.Call("set_hook_urgency(room, hook_id: id)"),
    answers=api.COMMITTED,
    errors=(*_CHANGE_ERRORS, 408, 413, 415),
    description=_MANAGERS,
    parameters=[HOOK_ID],
    body=api.json_body(HookUrgency),
)
async def _set_urgency(services: Services, request: Request) -> Response:
    typed, group = (await read_shape(request, services.config, HookUrgency)).urgent_for, ""

    async def check(hook: Hook) -> None:
        nonlocal group
        await services.require_level(rules.URGENT_MESSAGES.since_level)
        group = typed and await _group_to_ring(services, hook.key, typed, is_outgoing=bool(hook.url))

    hook = await _managed(services, request, "change hook", check)
    command = SetUrgentGroup(hook.id, group, address=_address(services, request)).command(hook.key)
    await commit_account_change(services, session_of(request.scope), command)
    return no_content(services)


async def _group_to_ring(services: Services, key: bytes, typed: str, *, is_outgoing: bool) -> str:
    """Return the exact name of a group that a hook in this room could ring now. Raises Problem."""
    if is_outgoing:
        raise Problem("body_unknown_member", "Only an incoming hook has UrgentFor.", kind="invalid_body")
    await services.require_level(rules.URGENT_MESSAGES.since_level)
    state = services.replica.state
    if (group := state.groups.resolve(typed.removeprefix("@"))) is None:
        raise Problem("urgent_group_unknown")
    if len(group.accounts) > PEOPLE_MAX:
        raise Problem("urgent_for_too_many")
    if not any(state.may_read(id, key) for id in group.accounts):
        raise Problem("urgent_group_outside")
    return group.name


def _address(services: Services, request: Request) -> str:
    """The client's address for the audit log, once all nodes know that field."""
    return (
        caller_of(request.scope).acting_as(0).address if rules.OWN_HOOKS_AUDITED.holds(services.replica.state) else ""
    )


def _base_url(services: Services, request: Request) -> str:
    """This node as the client reached it, unless `--public-urls` knows better."""
    config = services.config
    own = request_origin(config, request.scope)
    if config.public_urls and own not in config.public_urls:
        return config.public_urls[0]
    return own + proxy_prefix(request.scope["headers"]).decode("latin-1")


def _key(services: Services, request: Request) -> bytes:
    key = addressed_room_of(services, request)
    require_room(session_of(request.scope), key)
    if services.visibility.is_hidden(None, key) and administers_by_socket(services, caller_of(request.scope)):
        raise login_required()  # A private room's hooks are its members'. An empty list would mislead root.
    return key


def _hides_hooks(services: Services, session: Session | None, key: bytes) -> bool:
    state = services.replica.state
    if session is not None and session.account.is_admin and state.trash.gives_back(state, session.account.id, key):
        return False
    return services.visibility.is_hidden(session, key)


def _requester(services: Services, request: Request) -> int:
    """An account's ID, or `By.account` of a guest who administers. Raises Problem."""
    if (session := session_of(request.scope)) is not None:
        refuse_external(session)
        return session.account.id
    try:
        return administrator(services, caller_of(request.scope)).account
    except Problem:
        raise login_required() from None


async def _managed(
    services: Services, request: Request, what: str, check: Callable[[Hook], Awaitable[None]] | None = None
) -> Hook:
    """The hook of the path, if the client may change it. Acts on one's own hook audit themselves. Raises Problem.

    `check` may refuse the act before it is audited.
    """
    key, session = _key(services, request), session_of(request.scope)
    by = _requester(services, request)
    if (hook_id := whole_number(request.path_params["id"])) is None:
        raise Problem("invalid_path", "The ID of a hook is a number.")
    services.post_limit.check(request.scope.get("client"), session)
    await services.wait_current()
    hook = services.replica.state.hooks.by_id.get(hook_id)
    if hook is None or hook.key != key or _hides_hooks(services, session, key):
        raise Problem("hook_not_found")
    is_own = hook.by == by and session is not None
    manager = None if is_own else await room_manager(services, caller_of(request.scope), key)
    if check is not None:
        await check(hook)
    if manager is not None:
        await manager.audit(services, what, f"{hook.room} {hook.id}", hook.audited(services.replica.state))
    return hook


def _shown(services: Services, hook: Hook, reader: int) -> HookShape:
    creator = services.replica.state.accounts.by_id.get(hook.by)
    name, created_at = None if creator is None else creator.name, rfc3339(hook.created_ms).decode()
    shown = HookShape(hook.id, hook.label, name, created_at, hook_status(services, hook))
    if hook.url:
        # The path of a receiver is often its password.
        shown.target = hook.url if reader == hook.by else target_of(hook.url).origin
        shown.word, shown.waits_for = hook.word, awaited_answer(services, hook) or UNSET
        shown.deliveries = [
            DeliveryShape(
                one.message, rfc3339(one.time_ms).decode(), one.attempts, one.status or None, one.error or None
            )
            for one in reversed(hook.deliveries)
        ]
    else:
        shown.urgent_for = hook.urgent_for or UNSET
        rows = reversed(RequestLogs.of(services).rows(hook.id))
        shown.requests = [
            HookRequests(row.result, row.detail, row.times, rfc3339(row.time_ms).decode()) for row in rows
        ]
    return shown


def _new_hook_members(body: dict[str, Any], config: Config) -> tuple[str, str, str, str]:
    """Label, target, word and group of a new hook. Raises Problem."""
    new = parse(NewHook, body, config)
    label, target, word = new.label, new.target or "", new.word
    try:
        check_label(label, config)
        if new.target is not UNSET:
            target_of(target)
        elif word:
            raise Refused("target_missing", "An outgoing hook needs its receiver's URL as Target.")
        if len(word) > _WORD_MAX or " " in word or not word.isprintable():
            raise Refused(
                "word_invalid",
                "Give one word of at most {max_characters} characters.",
                cause="not_one_word",
                max_characters=_WORD_MAX,
            )
    except Refused as refused:
        raise refused_body(refused) from None
    return label, target, word, new.urgent_for

"""Retention policies and their dry runs: `/retention` and `/rooms/{room}/retention`.

Does not know which policies are valid or what they remove (`chat/retention/retention.py`), nor when the leader enforces
them (`maintenance/`).
"""

from __future__ import annotations

import logging
from dataclasses import replace
from typing import Any

from starlette.requests import Request
from starlette.responses import Response

from raftchat import _log
from raftchat.chat.commands import set_retention
from raftchat.chat.errors import Refused
from raftchat.chat.retention import retention
from raftchat.chat.retention.policy import KEEP_LEVEL, POLICY_MAX, Policy, limit_names
from raftchat.chat.retention.retention import Plan
from raftchat.chat.retention.retention_clock import RetentionClock
from raftchat.common.steps import Steps
from raftchat.common.units import format_duration
from raftchat.config import EMPTY_ROOM_AGE_DEFAULT_MS, Config
from raftchat.server.core.access.administration import Manager, cluster_manager, room_manager
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.access.identity import caller_of, require_current
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.body import read_body
from raftchat.server.core.http.json_body import json_of
from raftchat.server.core.http.problems import Problem, refused_body, unreadable
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.core.views.retention import LISTED_MAX, NOTABLE, dry_run_json
from raftchat.server.drivers.routes.cluster import raft_status
from raftchat.server.drivers.routes.request import query_of, room_of

log = logging.getLogger(__name__)

_EXAMINED_MAX = 2_000
"""The most rooms that a dry run examines in detail. Each takes about 50 µs."""
_CLUSTER = b""
"""Key of the cluster's policy; no room has it."""
_EFFECTIVE = "Effective"
_HELD_BACK = "RemovalHeldBack"


def _removal_order(config: Config) -> str:
    return (
        "Retention removes in this order: rooms without messages beyond `EmptyRoomAge`, rooms beyond `MaxRooms`, each"
        " room's own limits and `MaxAge`, then the oldest messages of all rooms. The leader checks every"
        f" {format_duration(config.retention_interval_ms)} and changes at most {config.retention_rooms_max} rooms at a"
        " time. A page never shows a partly applied removal. A room's policy stays when retention removes the room,"
        " but not when a client does."
    )


def _put_answer(schema: str) -> Json:
    policy_or_losses = {"oneOf": [api.ref(schema), api.ref("DryRun")]}
    return api.answer(policy_or_losses, "Committed: the policy as it is now. With `dry_run`: what would be removed")


DRY_RUN: Json = api.flag(
    "dry_run",
    "`true`: change nothing, and show what would be removed now. Owners see only what their room's policy removes.",
)
DRY_RUN_ANSWER = api.answer(api.ref("DryRun"), "With `dry_run`: what would be removed")
_MANAGERS = f"{api.ADMINISTRATORS} The owners of a private room may do this for their room, too."
_PUT_RULES = (
    "Limits that are left out keep their values, and null removes one. The answer has the policy in seconds and bytes."
    " The answer of GET can be given to PUT. Removal begins at once, and is repeated whenever a limit is exceeded."
)


def _key_of(services: Services, request: Request) -> bytes:
    return room_of(services, request) if "room" in request.path_params else _CLUSTER


async def _manager(services: Services, request: Request, key: bytes) -> Manager:
    return (
        await room_manager(services, caller_of(request.scope), key, erases=True)
        if key
        else cluster_manager(services, caller_of(request.scope))
    )


@api.Route(
    "GET /retention",
    "getRetention",
    "The retention policy of the cluster",
    call=None,
    answers=api.answer(api.ref("Retention"), "The policy"),
    errors=(400, 401, 403, 503),
    description=api.ADMINISTRATORS,
    parameters=api.CONSISTENCY,
)
@api.Route(
    "GET /rooms/{room}/retention",
    "getRoomRetention",
    "The retention policy of the room",
    call=None,
    answers=api.answer(api.ref("RoomRetention"), "The policy"),
    errors=(400, 401, 403, 422, 503),
    description=_MANAGERS,
    parameters=api.CONSISTENCY,
)
async def _get(services: Services, request: Request) -> Response:
    query, key = query_of(services, request), _key_of(services, request)
    await services.wait_readable(query.local(), query.min_index())
    await _manager(services, request, key)
    return json_response(services, _policy_json(services, key))


@api.Route(
    "PUT /retention",
    "putRetention",
    "Set the retention policy of the cluster",
    call=None,
    answers=_put_answer("Retention"),
    errors=(400, 401, 403, 409, 413, 415, 422, 503, 507),
    description=lambda config: f"{api.ADMINISTRATORS} {_PUT_RULES} {_removal_order(config)}",
    parameters=[DRY_RUN],
    body=api.json_body("NewRetention"),
)
@api.Route(
    "PUT /rooms/{room}/retention",
    "putRoomRetention",
    "Set the retention policy of the room",
    call=None,
    answers=_put_answer("RoomRetention"),
    errors=(400, 401, 403, 409, 413, 415, 422, 503, 507),
    description=f"{_MANAGERS} {_PUT_RULES} The room need not exist.",
    parameters=[DRY_RUN],
    body=api.json_body("NewRoomRetention"),
)
async def _put(services: Services, request: Request) -> Response:
    query, key = query_of(services, request), _key_of(services, request)
    manager = await _manager(services, request, key)
    dry_run = query.flag("dry_run", strict=True)
    body = await read_body(request.scope, request.receive, services.config.body_size_max_bytes)
    policy, keep = _change(body, key)
    await services.wait_current()
    stored = _stored(services, key)
    if manager.owner_of is not None:
        # An owner may send back the age that an administrator has set.
        if stored is not None and policy.max_age_ms == stored.max_age_ms and "MaxAge" not in keep:
            keep.append("MaxAge")
        policy = replace(policy, by_owner=True)
        _check_owner_age(services, Policy() if "MaxAge" in keep else policy)
    policy = policy.keeping(stored, keep)
    if dry_run:
        return await _dry_run(services, request, key, policy)
    await manager.audit(services, "set retention", key.decode(), dict(policy.shown(cluster=not key)))
    # The log merges again, since another change may come first.
    command = set_retention(key, policy, keep=keep if services.replica.state.level >= KEEP_LEVEL else ())
    await commit_change(services, command, principal=manager.principal())
    return json_response(services, {**_policy_json(services, key), **await _held_back(services, key, policy)})


async def _dry_run(services: Services, request: Request, key: bytes, policy: Policy | None) -> Response:
    """Answer what would be removed under this policy, or without one (None)."""
    await services.wait_current()
    manager = await _manager(services, request, key)  # The right may have ended meanwhile.
    require_current(services, manager.session)
    try:
        steps = _plan(services, key, policy, alone=manager.owner_of is not None)
        plan = await TimeSlices(services.clock_s).complete(steps)
    except (_log.LogError, OSError) as error:
        log.error("A retention dry run cannot read the log: %s", error)
        raise unreadable() from None
    shown = await dry_run_json(services, manager.session, plan)
    if policy is not None and policy.max_file_bytes is not None:
        references = services.replica.state.files.references
        size_bytes = references.bytes_in(key) if key else references.size_bytes
        shown["FileBytes"] = max(0, size_bytes - policy.max_file_bytes)
    shown |= await _held_back(services, key, policy)
    if (await _manager(services, request, key)).owner_of != manager.owner_of:
        return await _dry_run(services, request, key, policy)  # The role has changed, and an owner sees no other rooms.
    return json_response(services, shown)


async def _held_back(services: Services, key: bytes, policy: Policy | None) -> dict[str, Any]:
    """`RemovalHeldBack`, if a MaxAge is in force under this policy and the leader does not enforce it yet."""
    in_force = policy or Policy()
    if key:
        in_force = in_force.effective(_stored(services, _CLUSTER) or Policy())
    if in_force.max_age_ms is None:
        return {}
    try:
        status = await raft_status(services, services.config.status_timeout_ms, "raft_process_silent", view=True)
    except Problem:
        return {}  # The request itself has succeeded.
    held = [member[_HELD_BACK] for member in status["Members"] if member.get(_HELD_BACK)]
    return {_HELD_BACK: held[0]} if held else {}


def _check_owner_age(services: Services, policy: Policy) -> None:
    """Raises Problem `admin_only` if an owner's MaxAge exceeds the cluster's, instead of ignoring it silently."""
    if policy.own_age_ms(_stored(services, _CLUSTER) or Policy()) != policy.max_age_ms:
        raise Problem(
            "admin_only",
            "Only an administrator may have messages kept longer than the cluster does.",
            cause="longer_than_cluster",
        )


@api.Route(
    "DELETE /retention",
    "deleteRetention",
    "Remove the retention policy of the cluster",
    call=None,
    answers=DRY_RUN_ANSWER | api.COMMITTED,
    errors=(400, 401, 403, 503, 507),
    description=api.ADMINISTRATORS,
    parameters=[DRY_RUN],
)
@api.Route(
    "DELETE /rooms/{room}/retention",
    "deleteRoomRetention",
    "Remove the retention policy of the room",
    call=None,
    answers=DRY_RUN_ANSWER | api.COMMITTED,
    errors=(400, 401, 403, 422, 503, 507),
    description=_MANAGERS,
    parameters=[DRY_RUN],
)
async def _delete(services: Services, request: Request) -> Response:
    query, key = query_of(services, request), _key_of(services, request)
    manager = await _manager(services, request, key)
    if query.flag("dry_run", strict=True):
        return await _dry_run(services, request, key, None)
    if _stored(services, key) is None:
        # This worker may be behind. A linearizable read confirms that there is no policy, without a log entry.
        await services.wait_current()
    if _stored(services, key) is not None:
        await manager.audit(services, "remove retention", key.decode())
        await commit_change(services, set_retention(key, None), principal=manager.principal())
    return no_content(services)


def _stored(services: Services, key: bytes) -> Policy | None:
    policies = services.replica.state.policies
    return policies.rooms.get(key) if key else policies.cluster


def _policy_json(services: Services, key: bytes) -> dict[str, Any]:
    own = _stored(services, key) or Policy()
    if not key:
        return own.shown(cluster=True)
    effective = own.effective(_stored(services, _CLUSTER) or Policy())
    return {**own.shown(cluster=False), _EFFECTIVE: effective.shown(cluster=False)}


def _plan(services: Services, key: bytes, policy: Policy | None, *, alone: bool) -> Steps[Plan]:
    """`alone`: plan only by this room's policy, and reveal nothing about other rooms."""
    replica = services.replica
    state = replica.state
    wall_ms, config = services.time_ms(), services.config
    # Only the leader knows whether its clock leapt. A dry run trusts the local clock.
    clock = RetentionClock(wall_ms, 0, clock_leap_max_ms=config.clock_leap_max_ms)
    now_ms = clock.read(wall_ms, 0, state.applied_time_ms).now_ms
    cluster, rooms = state.policies.cluster, state.policies.rooms
    if alone:
        rooms = {key: (policy or Policy()).effective(cluster or Policy())}
        cluster = Policy(empty_room_age_ms=None)
    elif key:
        rooms = {**rooms, key: policy or Policy()}
    else:
        cluster = policy
    return retention.dry_run(state, replica.reader, now_ms, cluster=cluster, rooms=rooms, rooms_max=_EXAMINED_MAX)


def _change(body: bytes, key: bytes) -> tuple[Policy, list[str]]:
    """The limits that a body sets, and the names of those that it leaves out."""
    value = json_of(body)
    if isinstance(value, dict):
        value.pop(_HELD_BACK, None)  # A client may send back what it was shown.
        if key:
            value.pop(_EFFECTIVE, None)
    try:
        policy = Policy.from_json(value, cluster=not key)
    except Refused as refused:
        raise refused_body(refused) from None
    return policy, [name for name in limit_names(cluster=not key) if name not in value]


_NUMBER_PATTERN = r"\s*[0-9]{1,18}(\.[0-9]{1,18})?\s*"
_AGE_PATTERN = rf"^{_NUMBER_PATTERN}([mM][sS]|[sSmhHdD])\s*$"
_AGE: Json = {
    "type": ["string", "number", "null"],
    "minimum": 0.001,
    "maximum": POLICY_MAX / 1000,
    "pattern": _AGE_PATTERN,
    "description": (
        'Seconds as a number, or a text with its unit: `500ms`, `90s`, `5m`, `12h`, `30d`. At least 1 ms. `"30"` and'
        ' `"30M"` are refused.'
    ),
}
_SIZE: Json = {
    "type": ["string", "integer", "null"],
    "minimum": 1,
    "maximum": POLICY_MAX,
    "pattern": rf"^{_NUMBER_PATTERN}([kKmMgGtT][iI]?[bB]|[bB])?\s*$",
    "description": (
        "Bytes, or a text with a unit (KiB, MiB, GiB, kB, MB, GB): `64MiB`, `1.5GB`. At least 1. It counts what `Bytes`"
        " of `GET /rooms?details=true` shows."
    ),
}
_FILES = (
    "A size as `MaxBytes`. Beyond it, the files of the oldest messages are removed, but the messages stay. Equal files"
    " count once."
)
_FILES_SERVED: Json = {"type": "integer", "description": "Only if it is set."}
_COUNT: Json = {"type": ["integer", "null"], "minimum": 1, "maximum": POLICY_MAX}
_LIMITS = {"MaxAge": _AGE, "MaxMessages": _COUNT, "MaxBytes": _SIZE}
_CLUSTER_LIMITS: Json = {
    **_LIMITS,
    "MaxRooms": _COUNT,
    "EmptyRoomAge": (
        _AGE
        | {
            "minimum": 0,
            "pattern": rf"{_AGE_PATTERN}|^\s*0\s*$",
            "description": (
                "An age as `MaxAge`; may be 0. It counts from the last post or removal by retention, whichever was"
                f" later. At first {format_duration(EMPTY_ROOM_AGE_DEFAULT_MS)}. null: such rooms stay."
            ),
        }
    ),
}


@api.schemas
def _schemas(config: Config) -> Json:
    cluster, room = _served_limits(_CLUSTER_LIMITS), _served_limits(_LIMITS)
    held_back = api.ref("RemovalHeldBack")
    effective = api.shape(room, MaxFileBytes=_FILES_SERVED) | {
        "description": "What is in force, including the cluster's `MaxAge`."
    }
    return {
        "NewRetention": _new_policy(_CLUSTER_LIMITS),
        "NewRoomRetention": _new_policy(_LIMITS, Effective={"description": "Ignored."}),
        "Retention": api.shape(cluster, MaxFileBytes=_FILES_SERVED, RemovalHeldBack=held_back),
        "RoomRetention": api.shape(
            {**room, "Effective": effective}, MaxFileBytes=_FILES_SERVED, RemovalHeldBack=held_back
        ),
        "RoomLimits": _room_limits_shape(),
        "DryRun": _dry_run_shape(config),
        "RemovalHeldBack": {
            "type": "object",
            "required": ["Reason", "Until"],
            "properties": {
                "Reason": {"type": "string"},
                "Until": {
                    "type": ["string", "null"],
                    "format": "date-time",
                    "description": "null: until a clock is set.",
                },
            },
            "description": (
                "The leader distrusts its clock, and keeps messages that only this clock shows as too old. Present"
                " only where a `MaxAge` is in force."
            ),
        },
    }


def _room_limits_shape() -> Json:
    number = {"type": "integer"}
    shared = {
        "type": "array",
        "items": {"type": "string", "enum": ["messages", "files", "rooms"]},
        "description": "What the cluster limits for all rooms together. Only administrators get those values.",
    }
    age = {"type": "number", "description": "In seconds: the room's own, or the cluster's."}
    limits = api.shape({}, MaxAge=age, MaxMessages=number, MaxBytes=number, MaxFileBytes=number, Shared=shared)
    return limits | {"description": "The retention limits in force. Only if there are any, and you may read the room."}


def _dry_run_shape(config: Config) -> Json:
    number = {"type": "integer"}
    notable = {name: number | {"description": f"Only if any are removed: {text}"} for name, text in NOTABLE.items()}
    loss = {
        "Name": api.room_shape(config),
        "Messages": number,
        "Bytes": number,
        "Removed": {"type": "boolean", "description": "The whole room is removed."},
    }
    rooms = {
        "type": "array",
        "items": api.shape(loss, **notable),
        "description": f"At most {LISTED_MAX} rooms, the greatest losses first.",
    }
    truncated = {
        "type": "boolean",
        "description": f"There are more rooms. The sums are of at most {_EXAMINED_MAX} rooms.",
    }
    return api.shape(
        {"Messages": number, "Bytes": number, "Rooms": rooms, "Truncated": truncated},
        **notable,
        FileBytes=number | {"description": "With `MaxFileBytes`: at least this much of files is removed."},
        RemovalHeldBack=api.ref("RemovalHeldBack"),
    )


def _new_policy(limits: Json, **more: Json) -> Json:
    return {
        "type": "object",
        "properties": {**limits, "MaxFileBytes": _SIZE | {"description": _FILES}, **more},
        "additionalProperties": False,
        "description": (
            "null means no limit, and a missing field keeps its value. The `MaxAge` of a room replaces"
            " the cluster's. But a `MaxAge` that is longer than the cluster's counts only if an administrator set it."
            " This also holds if the cluster's becomes shorter later."
        ),
    }


def _served_limits(limits: Json) -> Json:
    """Ages in seconds, sizes in bytes."""
    return {name: {"type": ["number" if name in ("MaxAge", "EmptyRoomAge") else "integer", "null"]} for name in limits}

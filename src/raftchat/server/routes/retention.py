"""Retention policies and their dry runs: `/retention` and `/rooms/{room}/retention`.

Does not know which policies are valid or what they remove (`chat/retention.py`), nor when the leader enforces them
(`maintenance/`).
"""

from __future__ import annotations

import logging
from dataclasses import replace
from typing import Any

from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route

from raftchat import _log
from raftchat.chat import retention
from raftchat.chat.commands import set_retention
from raftchat.chat.errors import Refused
from raftchat.chat.files.commands import LEVEL as FILES_LEVEL
from raftchat.chat.policy import EMPTY_ROOM_AGE_DEFAULT_MS, POLICY_MAX, Policy
from raftchat.chat.retention import Plan
from raftchat.chat.retention_clock import RetentionClock
from raftchat.config import Config
from raftchat.server.access.administration import Manager, cluster_manager, room_manager
from raftchat.server.access.commits import commit_change
from raftchat.server.access.origins import SAFE_METHODS
from raftchat.server.access.respond import json_response, no_content
from raftchat.server.http.body import read_body
from raftchat.server.http.description import (
    ADMINISTRATORS,
    ROOM,
    Described,
    Json,
    answer,
    committed,
    consistency,
    json_body,
    operation,
    query,
    ref,
    room_shape,
    shape,
)
from raftchat.server.http.json_body import json_of
from raftchat.server.http.problems import Problem, refused_body, unreadable
from raftchat.server.http.query import Query
from raftchat.server.routes.cluster import status_of
from raftchat.server.services.services import Services
from raftchat.units import format_duration

log = logging.getLogger(__name__)

_EXAMINED_MAX = 2_000
"""Rooms that a dry run examines in detail. Each takes about 50 µs, during which other requests wait."""
_LISTED_MAX = 1000
"""Rooms that a dry run lists by name."""
_CLUSTER = b""
"""Key of the cluster's policy; no room has it."""
_EFFECTIVE = "Effective"
_HELD_BACK = "RemovalHeldBack"


def routes(services: Services) -> list[Route]:
    """These routes must come before `/{room}`."""
    answer = _Retention(services).answer
    methods = ["DELETE", "GET", "PUT"]
    return [Route(path, answer, methods=methods) for path in ("/retention", "/rooms/{room}/retention")]


def described(config: Config) -> Described:
    cluster, room = _shown_limits(_CLUSTER_LIMITS), _shown_limits(_LIMITS)
    held_back = ref("RemovalHeldBack")
    effective = shape(room, MaxFileBytes=_FILES_SHOWN) | {
        "description": "What is in force, including the cluster's `MaxAge`."
    }
    return Described(
        {
            "/retention": _operations(config, "cluster", "Retention"),
            "/rooms/{room}/retention": {"parameters": [ROOM], **_operations(config, "room", "RoomRetention", 422)},
        },
        {
            "NewRetention": _new_policy(_CLUSTER_LIMITS),
            "NewRoomRetention": _new_policy(_LIMITS, Effective={"description": "Ignored."}),
            "Retention": shape(cluster, MaxFileBytes=_FILES_SHOWN, RemovalHeldBack=held_back),
            "RoomRetention": shape(
                {**room, "Effective": effective}, MaxFileBytes=_FILES_SHOWN, RemovalHeldBack=held_back
            ),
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
        },
    )


def _order(config: Config) -> str:
    return (
        "Retention removes in this order: rooms without messages beyond `EmptyRoomAge`, rooms beyond `MaxRooms`, each"
        " room's own limits and `MaxAge`, then the oldest messages of all rooms. The leader checks every"
        f" {format_duration(config.retention_interval_ms)} and changes at most {config.retention_rooms_max} rooms at a"
        " time. A page never shows a partly applied removal. A room's policy stays when retention removes the room,"
        " but not when a client does."
    )


def _operations(config: Config, whose: str, schema: str, *statuses: int) -> Json:
    name = schema.replace("Retention", "")
    policies = {"oneOf": [ref(schema), ref("DryRun")]}
    who = ADMINISTRATORS if whose == "cluster" else f"{ADMINISTRATORS} Owners may do it for their private room, too."
    return {
        "get": operation(
            f"get{name}Retention",
            f"The retention policy of the {whose}",
            answer(ref(schema), "The policy"),
            (400, 401, 403, 503, *statuses),
            description=who,
            parameters=consistency(),
        ),
        "put": operation(
            f"put{name}Retention",
            f"Set the retention policy of the {whose}",
            answer(policies, "Committed: the policy as it is now. With `dry_run`: what would be removed"),
            (400, 401, 403, 409, 413, 415, 422, 503, 507),
            description=(
                f"{who} The request replaces the whole policy. The answer has it in seconds and bytes. The answer of"
                " GET can be given to PUT. Removal begins at once and goes on."
            )
            + (" The room need not exist." if whose == "room" else f" {_order(config)}"),
            parameters=[DRY_RUN],
            body=json_body(f"New{schema}"),
        ),
        "delete": operation(
            f"delete{name}Retention",
            f"Remove the retention policy of the {whose}",
            dry_run_answer() | committed(),
            (400, 401, 403, 503, 507, *statuses),
            description=who,
            parameters=[DRY_RUN],
        ),
    }


DRY_RUN: Json = query(
    "dry_run",
    {"type": "boolean", "default": False},
    "`true`: change nothing, and show what would be removed now. Owners see only what their room's policy removes.",
)


def dry_run_answer() -> Json:
    return answer(ref("DryRun"), "With `dry_run`: what would be removed")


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
_FILES = "A size as `MaxBytes`. Beyond it, the oldest messages lose their files, and stay. Equal files count once."
_FILES_SHOWN: Json = {"type": "integer", "description": "Only if it is set."}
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
            "default": EMPTY_ROOM_AGE_DEFAULT_MS // 1000,
            "description": (
                "An age as `MaxAge`; may be 0. It counts from the last post or removal by retention, whichever was"
                " later. null: such rooms stay."
            ),
        }
    ),
}


def _new_policy(limits: Json, **more: Json) -> Json:
    return {
        "type": "object",
        "properties": {**limits, "MaxFileBytes": _SIZE | {"description": _FILES}, **more},
        "additionalProperties": False,
        "description": (
            "null: no limit. A missing member means the same, if it has no default. The `MaxAge` of a room replaces the"
            " cluster's. One that is longer than the cluster's counts only if an administrator set it, also if the"
            " cluster's becomes shorter later."
        ),
    }


def _shown_limits(limits: Json) -> Json:
    """Ages in seconds, sizes in bytes."""
    return {name: {"type": ["number" if name in ("MaxAge", "EmptyRoomAge") else "integer", "null"]} for name in limits}


def _dry_run_shape(config: Config) -> Json:
    number = {"type": "integer"}
    loss = {
        "Name": room_shape(config),
        "Messages": number,
        "Bytes": number,
        "Removed": {"type": "boolean", "description": "The whole room is removed."},
    }
    rooms = {
        "type": "array",
        "items": shape(loss),
        "description": f"At most {_LISTED_MAX} rooms, the greatest losses first.",
    }
    truncated = {
        "type": "boolean",
        "description": f"There are more rooms. The sums are of at most {_EXAMINED_MAX} rooms.",
    }
    return shape(
        {"Messages": number, "Bytes": number, "Rooms": rooms, "Truncated": truncated},
        FileBytes=number | {"description": "With `MaxFileBytes`: at least this much of files is removed."},
        RemovalHeldBack=ref("RemovalHeldBack"),
    )


class _Retention:
    def __init__(self, services: Services) -> None:
        self._services = services

    async def answer(self, request: Request) -> Response:
        services = self._services
        query = Query(request.scope["query_string"], services.config)
        segment = request.path_params.get("room")
        key = _CLUSTER if segment is None else services.room_of_segment(segment.encode("latin-1"))
        if request.method in SAFE_METHODS:
            await services.settle(query.local(), query.min_index())
        manager = await room_manager(services, request.scope, key) if key else cluster_manager(services, request.scope)
        match request.method:
            case "PUT":
                return await self._put(request, key, manager, dry_run=query.flag("dry_run", strict=True))
            case "DELETE":
                return await self._delete(key, manager, dry_run=query.flag("dry_run", strict=True))
        return json_response(self._services, self._shown(key))

    async def _put(self, request: Request, key: bytes, manager: Manager, *, dry_run: bool) -> Response:
        services = self._services
        body = await read_body(request.scope, request.receive, services.config.body_size_max_bytes)
        policy = _policy(body, key)
        if manager.owner_of is not None:
            policy = replace(policy, by_owner=True)
            self._check_owner_age(policy)
        if dry_run:
            return await self._dry_run(key, policy, manager)
        if policy.max_file_bytes is not None:
            await services.require_level(FILES_LEVEL)
        await manager.audit(services, "set retention", key.decode())
        await commit_change(services, set_retention(key, policy))
        return json_response(self._services, {**self._shown(key), **await self._held_back(key, policy)})

    async def _dry_run(self, key: bytes, policy: Policy | None, manager: Manager) -> Response:
        """Answer what would be removed under this policy, or without one (None)."""
        await self._services.settle(local=False, min_index=0)
        try:
            plan = self._plan(key, policy, alone=manager.owner_of is not None)
        except (_log.LogError, OSError) as error:
            log.error("A retention dry run cannot read the log: %s", error)
            raise unreadable() from None
        shown = shown_plan(plan)
        if policy is not None and policy.max_file_bytes is not None:
            references = self._services.replica.state.files.references
            size_bytes = references.bytes_in(key) if key else references.size_bytes
            shown["FileBytes"] = max(0, size_bytes - policy.max_file_bytes)
        return json_response(self._services, {**shown, **await self._held_back(key, policy)})

    async def _held_back(self, key: bytes, policy: Policy | None) -> dict[str, Any]:
        """`RemovalHeldBack`, if a MaxAge is in force under this policy and the leader does not enforce it yet."""
        in_force = policy or Policy()
        if key:
            in_force = in_force.effective(self._stored(_CLUSTER) or Policy())
        if in_force.max_age_ms is None:
            return {}
        services = self._services
        try:
            status = await status_of(services, services.config.status_timeout_ms, "raft_process_silent", view=True)
        except Problem:
            return {}  # The request itself has succeeded.
        held = [member[_HELD_BACK] for member in status["Members"] if member.get(_HELD_BACK)]
        return {_HELD_BACK: held[0]} if held else {}

    def _check_owner_age(self, policy: Policy) -> None:
        """Raises Problem `admin_only` if an owner's MaxAge exceeds the cluster's, instead of ignoring it silently."""
        if policy.own_age_ms(self._stored(_CLUSTER) or Policy()) != policy.max_age_ms:
            raise Problem("admin_only", "Only an administrator may have messages kept longer than the cluster does.")

    async def _delete(self, key: bytes, manager: Manager, *, dry_run: bool) -> Response:
        services = self._services
        if dry_run:
            return await self._dry_run(key, None, manager)
        if self._stored(key) is None:
            # This worker may be behind. A linearizable read confirms that there is no policy, without a log entry.
            await services.settle(local=False, min_index=0)
        if self._stored(key) is not None:
            await manager.audit(services, "remove retention", key.decode())
            await commit_change(services, set_retention(key, None))
        return no_content(services)

    def _stored(self, key: bytes) -> Policy | None:
        policies = self._services.replica.state.policies
        return policies.rooms.get(key) if key else policies.cluster

    def _shown(self, key: bytes) -> dict[str, Any]:
        own = self._stored(key) or Policy()
        if not key:
            return own.shown(cluster=True)
        effective = own.effective(self._stored(_CLUSTER) or Policy())
        return {**own.shown(cluster=False), _EFFECTIVE: effective.shown(cluster=False)}

    def _plan(self, key: bytes, policy: Policy | None, *, alone: bool) -> Plan:
        """`alone`: plan only by this room's policy, and reveal nothing about other rooms."""
        replica = self._services.replica
        state = replica.state
        wall_ms, config = self._services.time_ms(), self._services.config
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
        return retention.plan(
            state,
            replica.reader,
            now_ms,
            cluster=cluster,
            rooms=rooms,
            record_size_max_bytes=config.record_size_max_bytes,
            rooms_max=_EXAMINED_MAX,
        )


def _policy(body: bytes, key: bytes) -> Policy:
    value = json_of(body)
    if isinstance(value, dict):
        value.pop(_HELD_BACK, None)  # A client may send back what it was shown.
        if key:
            value.pop(_EFFECTIVE, None)
    try:
        return Policy.from_json(value, cluster=not key)
    except Refused as refused:
        raise refused_body(refused) from None


def shown_plan(plan: Plan) -> dict[str, Any]:
    """The answer of a dry run: at most `_LISTED_MAX` rooms, the greatest losses first."""
    shown = plan.to_json()
    shown["Rooms"].sort(key=lambda room: (-room["Messages"], room["Name"]))
    shown["Truncated"] = plan.more or len(shown["Rooms"]) > _LISTED_MAX
    del shown["Rooms"][_LISTED_MAX:]
    return shown

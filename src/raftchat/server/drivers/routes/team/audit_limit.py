"""`/team/audit-limit`: administrators choose after how many days records leave the audit log."""

from __future__ import annotations

from typing import Annotated

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.audit.limit import DAYS_MAX, DAYS_MIN, SetAuditLimit
from raftchat.chat.errors import Refused
from raftchat.config import Config
from raftchat.server.core.access.administration import administrator, settled_administrator
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.request import query_of


def _checked_days(days: int | None, config: Config) -> None:
    if days is not None and not DAYS_MIN <= days <= DAYS_MAX:
        raise Refused("max_days_invalid", f"MaxDays must be from {DAYS_MIN} to {DAYS_MAX}, or null.")


_DAYS = Rule(
    "Records that are older than this many days are removed. `null`: they stay.",
    check=_checked_days,
    schema={"minimum": DAYS_MIN, "maximum": DAYS_MAX},
)


class AuditLimitChoice(Shape):
    max_days: Annotated[int | None, _DAYS]


class AuditLimit(AuditLimitChoice):
    paused: Annotated[bool, Rule("Nothing is removed since `raft-chat recover`, until the limit is set again.")]


def _answer(services: Services) -> Response:
    limit = services.replica.state.audit_limit
    return json_response(services, AuditLimit(limit.days, limit.is_paused))


@api.Route(
    "GET /team/audit-limit",
    "getAuditLimit",
    "How long the audit log keeps its records",
    call=api.Call("audit_limit() -> MaxDays"),
    answers=api.answer(AuditLimit),
    errors=(400, 401, 403, 503),
    description=api.ADMINISTRATORS,
    parameters=api.CONSISTENCY,
)
async def _get_audit_limit(services: Services, request: Request) -> Response:
    await settled_administrator(services, caller_of(request.scope), query_of(services, request))
    return _answer(services)


@api.Route(
    "PUT /team/audit-limit",
    "putAuditLimit",
    "Set how long the audit log keeps its records",
    call=api.Call("set_audit_limit(max_days) -> None"),
    answers=api.answer(AuditLimit, "Committed"),
    errors=(400, 401, 403, 408, 409, 413, 415, 422, 503, 507),
    description=f"{api.ADMINISTRATORS} Older records are removed soon afterwards, and do not come back.",
    body=api.json_body(AuditLimitChoice),
)
async def _put_audit_limit(services: Services, request: Request) -> Response:
    by = administrator(services, caller := caller_of(request.scope))
    days = (await read_shape(request, services.config, AuditLimitChoice)).max_days
    await commit_account_change(services, caller.session, SetAuditLimit(by.account, days, by.address).command())
    return _answer(services)

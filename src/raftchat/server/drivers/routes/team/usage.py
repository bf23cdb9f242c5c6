"""`GET /team/usage`: how many people were active in each month, and how many messages were posted."""

from __future__ import annotations

from typing import Annotated

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.team.usage import Figures, day_of, month_of
from raftchat.server.core.access.administration import settled_administrator
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.http import api
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.request import query_of

_MONTHS_MAX = 120


class MonthOfUse(Shape):
    month: Annotated[str, Rule("Such as `2027-01`, in UTC.")]
    active_people: Annotated[int, Rule("Those who logged in, or read, joined or left a room. Bots do not count.")]
    messages: Annotated[int, Rule("How many were posted, also by programs or since removed.")]


@api.Route(
    "GET /team/usage",
    "getUsage",
    "Active people and messages by month",
    answers=api.answer(api.array(MonthOfUse), f"The last {_MONTHS_MAX} months at most, oldest first"),
    errors=(400, 401, 403, 503),
    description=(
        f"{api.ADMINISTRATORS} Counting begins with version 0.7.0. A month's messages are counted from the moment at"
        " which the first person is active in it."
    ),
    parameters=api.CONSISTENCY,
)
async def _get_usage(services: Services, request: Request) -> Response:
    await settled_administrator(services, caller_of(request.scope), query_of(services, request))
    state = services.replica.state
    months = state.usage.months(state)
    last = _number(max([month_of(day_of(int(services.replica.log_time_ms))), *months]))
    numbers = range(max(_number(min(months)), last + 1 - _MONTHS_MAX), last + 1) if months else ()
    names = (f"{number // 12:04}-{number % 12 + 1:02}" for number in numbers)
    return json_response(services, [MonthOfUse(name, *months.get(name, Figures())) for name in names])


def _number(month: str) -> int:
    return int(month[:4]) * 12 + int(month[5:]) - 1

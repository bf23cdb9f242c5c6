"""Reads from a request's body when a reminder comes: once `At` a time, or by the rule `Repeat`."""

from __future__ import annotations

import re
from typing import Annotated, Any

from msgspec import UNSET, Meta, UnsetType
from starlette.requests import Request

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.accounts.profile_texts import fitted_time_zone
from raftchat.chat.attention.quiet import DAYS, TIME_OF_DAY
from raftchat.chat.schedule.repeat import INTERVAL_MAX, START_PATTERN, Every, Repeat, Week, Weekday
from raftchat.server.core.actions.scheduling import NOTE_MAX_CHARACTERS, When, first_time
from raftchat.server.core.http.body import read_object
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.http.shape import Rule, Shape, missing, parse, schema_of
from raftchat.server.core.http.times import FUTURE, time_ms_of
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.request import own_time_ms

_ANY_START = "2000-01-01"
"""A placeholder for a `Start` that was left out. `first_time` replaces it."""

declare("repeat_invalid", Kind(422, False, "`Repeat` is malformed, or this item cannot repeat."))


class RepeatShape(Shape):
    every: Annotated[Every, Rule("How often it repeats. The plurals, such as `weeks`, need `Interval`.")]
    time: Annotated[
        str,
        Rule(
            "Such as `09:00`. An hour that daylight saving skips counts as the next, and one that it repeats as the"
            " first.",
            schema={"pattern": f"^{TIME_OF_DAY}$"},
        ),
    ]
    time_zone: Annotated[str | UnsetType, Rule("Such as Europe/Berlin. Without it, that of the account.")] = UNSET
    days: Annotated[
        Annotated[list[Weekday], Meta(max_length=len(DAYS))] | UnsetType, Rule("With `week`, `weeks` or `Week`.")
    ] = UNSET
    day: Annotated[
        Annotated[int, Meta(ge=1, le=31)] | UnsetType,
        Rule("The day of the month, with `month`, `months` or `year`. A shorter month takes its last day."),
    ] = UNSET
    week: Annotated[
        Week | UnsetType, Rule("In place of `Day`: the first to fourth of `Days` in the month, or -1 for the last.")
    ] = UNSET
    month: Annotated[Annotated[int, Meta(ge=1, le=12)] | UnsetType, Rule("With `year`.")] = UNSET
    interval: Annotated[
        Annotated[int, Meta(ge=2, le=INTERVAL_MAX)] | UnsetType, Rule("How many `days`, `weeks` or `months`.")
    ] = UNSET
    start: Annotated[
        str | UnsetType,
        Rule(
            "With `Interval`: the date from which that is counted. Weeks begin on Monday. Without it, the next date"
            " that fits.",
            schema={"pattern": f"^{START_PATTERN}$"},
        ),
    ] = UNSET


class NewRepeat(RepeatShape):
    from_: Annotated[str | UnsetType, Rule("It does not come before this date and time.")] = UNSET


# `read_when` parses it, so that a refusal can name the member inside.
REPEAT = Rule(
    "In place of `At`: a rule by which the reminder repeats. After downtime, it comes once for all missed times.",
    schema=lambda config: {name: schema_of(config, NewRepeat)[name] for name in ("required", "properties")},
    code="repeat_invalid",
)


class NewReminder(Shape):
    message: Annotated[str, Rule(schema={"minLength": 1, "maxLength": NOTE_MAX_CHARACTERS})]
    at: Annotated[str | UnsetType, Rule(f"Needed without `Repeat`. {FUTURE}")] = UNSET
    repeat: Annotated[dict[str, Any] | UnsetType | None, REPEAT] = UNSET


async def read_reminder(services: Services, session: Session, request: Request) -> tuple[str, When]:
    """Read a new reminder's note and time from the request's body. Raises Problem."""
    new = parse(NewReminder, body := await read_object(request, services.config), services.config)
    if new.at is UNSET and not isinstance(new.repeat, dict):
        raise missing("At", body)
    return new.message, await read_when(services, session, new.at, new.repeat)


async def read_when(
    services: Services, session: Session, at: str | UnsetType | None, repeat: dict[str, Any] | UnsetType | None
) -> When:
    """Check a body's `At` or `Repeat`, and return when the reminder comes first. Raises Problem."""
    if not isinstance(repeat, dict):
        assert isinstance(at, str)
        return When(await own_time_ms(services, session, "At", at))
    if at is not UNSET:
        raise Problem("repeat_invalid", "Give either At or Repeat. For a later start, Repeat has From.")
    try:
        new = parse(NewRepeat, repeat, services.config)
    except Problem as problem:
        raise Problem("repeat_invalid", f"In Repeat: {problem.detail}") from None
    await services.wait_current()
    rule = _checked(new, new.time_zone or services.replica.state.profiles.of(session.account.id).time_zone)
    from_ms = 0 if new.from_ is UNSET else time_ms_of("From", new.from_, rule.time_zone, services.time_ms())
    return first_time(services, rule, from_ms, is_start=bool(new.interval and not new.start))


def _checked(new: NewRepeat, time_zone: str) -> Repeat:
    try:
        if not re.fullmatch(TIME_OF_DAY, new.time):
            raise ValueError("Time must be a time of day such as 09:00")
        if not (time_zone := fitted_time_zone(time_zone)):
            raise ValueError("TimeZone must be the name of an IANA time zone, such as Europe/Berlin")
        if new.start and not re.fullmatch(START_PATTERN, new.start):
            raise ValueError("Start must be a date such as 2027-04-01")
        days = tuple(sorted(set(new.days or ()), key=DAYS.index)), new.day or 0, new.week or None, new.month or 0
        start = new.start or (_ANY_START if new.interval else None)
        return Repeat(new.every, new.time, time_zone, *days, new.interval or 0, start)
    except ValueError as error:
        raise Problem("repeat_invalid", f"In Repeat: {error}.") from None

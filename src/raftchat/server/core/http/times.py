"""Reads the times in request bodies that lie ahead, such as that of a scheduled message."""

from __future__ import annotations

from datetime import datetime
from typing import Annotated

from raftchat.chat.time_zones import zone_named
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.http.shape import Rule

YEARS_MAX = 10
_AHEAD_MAX_MS = YEARS_MAX * 366 * 86_400_000

declare("time_invalid", Kind(422, False, f"A time is malformed, lacks its zone, or is over {YEARS_MAX} years ahead."))
declare("time_in_past", Kind(422, False, "This time has passed. Choose a later one."))

FUTURE = (
    "Such as `2030-12-01T09:00:00Z`. Without an offset, it is in the account's `TimeZone`; there, an hour that daylight"
    " saving skips counts as the next, and one that it repeats as the first."
)
FutureTime = Annotated[str, Rule(FUTURE, schema={"examples": ["2030-12-01T09:00:00Z"]})]


def time_ms_of(member: str, text: str, time_zone: str, now_ms: int) -> int:
    """It may be past, which only the log's time can tell. `time_zone`: the account's. Raises Problem."""
    try:
        time = datetime.fromisoformat(text.upper())
    except ValueError:
        time = None
    if time is None or ":" not in text:
        raise Problem("time_invalid", f"{member} must be a date with a time, such as 2030-12-01T09:00:00Z.")
    if time.tzinfo is None and not time_zone:
        raise Problem("time_invalid", f"{member} needs an offset such as Z or +01:00: your account has no time zone.")
    time_ms = round(time.replace(tzinfo=time.tzinfo or zone_named(time_zone)).timestamp() * 1000)
    if time_ms > now_ms + _AHEAD_MAX_MS:
        raise Problem("time_invalid", f"{member} is more than {{max_years}} years ahead.", max_years=YEARS_MAX)
    return max(1, time_ms)

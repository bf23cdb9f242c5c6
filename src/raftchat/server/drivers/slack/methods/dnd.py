"""`dnd.info`: a person's quiet hours, quiet days and pause, as Slack's Do Not Disturb."""

from __future__ import annotations

from datetime import datetime, time, timedelta
from itertools import pairwise

from raftchat.chat.attention.quiet import Quiet
from raftchat.chat.time_zones import zone_named
from raftchat.server.core.access.rights import require_all_rooms
from raftchat.server.drivers.slack.errors import SlackError
from raftchat.server.drivers.slack.shapes import Json
from raftchat.server.drivers.slack.web_api import Call, method

_NO_SPAN = 1, 1
"""The start and end that Slack reports for a person without quiet times."""
_PAUSE_BEGAN_S = 60
"""A pause's start is not stored. It is dated back, so that it has begun by the bot's clock too."""


@method("dnd.info")
async def _info(call: Call) -> Json:
    require_all_rooms(call.session)
    state, reader, now_s = call.services.replica.state, call.session.account, call.services.time_ms() // 1000
    if (person := call.person(user) if (user := call.text("user")) else reader) is None:
        raise SlackError("user_not_found")
    if person.id != reader.id and not reader.is_bot:
        raise SlackError("missing_scope", "Only a bot can ask for the quiet times of somebody else.")
    quiet = state.quiet.of(person.id)
    span = next_quiet_span(quiet, state.profiles.of(person.id).time_zone, now_s)
    start_s, end_s = span or _NO_SPAN
    shown: Json = {"dnd_enabled": span is not None, "next_dnd_start_ts": start_s, "next_dnd_end_ts": end_s}
    if person.id != reader.id:
        return shown
    if (left_s := quiet.paused_until_ms // 1000 - now_s) <= 0:
        return shown | {"snooze_enabled": False}
    return shown | {"snooze_enabled": True, "snooze_endtime": now_s + left_s, "snooze_remaining": left_s}


def next_quiet_span(quiet: Quiet, time_zone: str, now_s: int) -> tuple[int, int] | None:
    """Return the start and end of the present or next quiet time. Hours and days count for a week around `now_s`."""
    zone, weekly = zone_named(time_zone), quiet._replace(paused_until_ms=0)
    today = datetime.fromtimestamp(now_s, zone).date()
    edges = {
        int(datetime.combine(today + timedelta(days), time.fromisoformat(clock or "00:00"), zone).timestamp())
        for days in range(-7, 9)
        for clock in ("00:00", quiet.quiet_from, quiet.quiet_to)
    }
    spans = [span for span in pairwise(sorted(edges)) if weekly.covers(sum(span) // 2 * 1000, time_zone)]
    if quiet.paused_until_ms // 1000 > now_s:
        spans.append((now_s - _PAUSE_BEGAN_S, quiet.paused_until_ms // 1000))
    joined: list[tuple[int, int]] = []
    for start, end in sorted(spans):
        if joined and start <= joined[-1][1]:
            joined[-1] = joined[-1][0], max(joined[-1][1], end)
        else:
            joined.append((start, end))
    return next((span for span in joined if span[1] > now_s), None)

"""`--until`, the end of an external person's access."""

from __future__ import annotations

import contextlib
import re
from datetime import datetime, timedelta

import click

NEVER = "never"
_DAY = r"\d{4}-?(?:\d\d-?\d\d|W\d\d-?\d)"
_DAY_OR_TIME = re.compile(rf"{_DAY}(?P<time>[^\d+-]\d.*)?")
"""Python would also read a week as its Monday, and the offset in 2030-03-31+02:00 as two o'clock."""


def _as_time(ctx: click.Context, param: click.Parameter, text: str | None) -> str | None:
    """A day is included, and both forms are in this machine's time zone unless they name one."""
    if text is None or text == NEVER:
        return text
    if found := _DAY_OR_TIME.fullmatch(text):
        with contextlib.suppress(ValueError, OverflowError):
            return (datetime.fromisoformat(text) + timedelta(days=not found["time"])).astimezone().isoformat()
    raise click.BadParameter("give a day such as 2030-03-31, a time such as 2030-03-31T18:00, or never")


def end_text(until: str | None) -> str:
    """An end at midnight is shown as the last day, as it is typed."""
    if until is None:
        return "with no last day"
    try:
        end = datetime.fromisoformat(until).astimezone()
    except TypeError, ValueError, OverflowError:
        return f"until {until}"
    return f"until {end:%Y-%m-%d %H:%M}" if end.hour or end.minute else f"until {(end - timedelta(hours=1)).date()}"


until_option = click.option(
    "--until", metavar="DAY", callback=_as_time, help="The last day of an external person's access, a time, or never."
)

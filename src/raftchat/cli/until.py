"""`--until`, the end of an external person's access."""

from __future__ import annotations

from datetime import datetime, timedelta

import click


def _as_time(ctx: click.Context, param: click.Parameter, text: str | None) -> str | None:
    """A day is included, and both forms are in this machine's time zone unless they name one."""
    if text is None:
        return None
    try:
        return (datetime.fromisoformat(text) + timedelta(days=":" not in text)).astimezone().isoformat()
    except (ValueError, OverflowError):
        raise click.BadParameter("give a day such as 2030-03-31, or a time such as 2030-03-31T18:00") from None


def end_text(until: str | None) -> str:
    """An end at midnight is shown as the last day, as it is typed."""
    if until is None:
        return "with no last day"
    try:
        end = datetime.fromisoformat(until).astimezone()
    except (TypeError, ValueError, OverflowError):
        return f"until {until}"
    return f"until {end:%Y-%m-%d %H:%M}" if end.hour or end.minute else f"until {(end - timedelta(hours=1)).date()}"


until_option = click.option(
    "--until", metavar="DAY", callback=_as_time, help="The last day of an external person's access, or a time."
)

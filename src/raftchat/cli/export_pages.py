"""The options by which `raft-chat export` chooses conversations, and writes them as web pages."""

from __future__ import annotations

import os
import time
from collections.abc import Callable
from datetime import UTC, datetime, tzinfo
from typing import Any

import click

from raftchat.chat.accounts.profile_texts import fitted_time_zone
from raftchat.chat.time_zones import zone_named
from raftchat.import_export.readable import Wanted
from raftchat.languages.catalog import catalog_of
from raftchat.languages.choice import SOURCE, closest, offered
from raftchat.transcript.period import BadPeriod, period_of

_ZONE_LINK = "/etc/localtime"


def page_options[F: Callable[..., Any]](function: F) -> F:
    for add in (
        click.option("--language", metavar="CODE", help="Of the pages' own words, such as de.  [default: en]"),
        click.option("--time-zone", metavar="NAME", help="Such as Europe/Berlin.  [default: this machine's]"),
        click.option("--html", is_flag=True, help="Pages of everything, unless other options narrow it."),
        click.option("--to", "last", metavar="DATE", help="Pages up to and including this day, month or minute."),
        click.option("--from", "first", metavar="DATE", help="Pages from this day on, such as 2030-03-31."),
        click.option(
            "--person",
            "people",
            metavar="NAME",
            multiple=True,
            help="Pages of this account's conversations. Repeatable.",
        ),
        click.option("--room", "rooms", metavar="NAME", multiple=True, help="Pages of this room. Repeatable."),
    ):
        function = add(function)
    return function


def wanted_pages(
    destination: str,
    seen_by: str | None,
    *,
    rooms: tuple[str, ...],
    people: tuple[str, ...],
    first: str | None,
    last: str | None,
    html: bool,
    time_zone: str | None,
    language: str | None,
    **others: Any,
) -> tuple[Wanted | None, dict[str, Any]]:
    """Return the pages that were asked for, if any, and the options that are about other things. Raises UsageError."""
    if not (rooms or people or html or first is not None or last is not None):
        if time_zone is not None or language is not None:
            raise click.UsageError("--time-zone and --language are for web pages: add --html")
        return None, others
    if destination == "-" or destination.lower().endswith((".jsonl", ".json", ".gz", ".tgz", ".tar", ".html", ".pdf")):
        raise click.UsageError("these options write several web pages; name a new folder, or a file like pages.zip")
    if language is not None and closest(language) is None:
        raise click.UsageError(f"there is no language {language}; choose one of {', '.join(offered())}")
    if time_zone is not None and not fitted_time_zone(time_zone):
        raise click.UsageError(f"there is no time zone {time_zone}; name one like Europe/Berlin or UTC")
    zone = zone_named(time_zone) if time_zone else _machine_zone()
    try:
        period = period_of(first, last, zone, int(time.time() * 1000))
    except BadPeriod as error:
        raise click.UsageError(str(error)) from None
    return Wanted(zone, rooms, people, period, seen_by, catalog_of(language or SOURCE)), others


def _machine_zone() -> tzinfo:
    """Return this machine's time zone. Raises UsageError if it has no name that the pages could state."""
    name = os.environ.get("TZ", os.path.realpath(_ZONE_LINK)).removeprefix(":").rpartition("zoneinfo/")[2]
    if fitted_time_zone(name):
        return zone_named("UTC" if name == "Etc/UTC" else name)
    if time.timezone or datetime.now().astimezone().utcoffset():
        raise click.UsageError("this machine's time zone has no name; give --time-zone, such as Europe/Berlin")
    return UTC

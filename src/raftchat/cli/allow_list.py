"""The options and requests of commands that change a list of allowed addresses, and a switch beside it."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import click

from raftchat.chat.addresses import allow_list
from raftchat.chat.errors import Refused
from raftchat.cli import api


def _entries(ctx: click.Context, param: click.Parameter, given: tuple[str, ...]) -> set[str]:
    try:
        return set(allow_list(list(given)))
    except Refused as refused:
        raise click.BadParameter(refused.detail, ctx, param) from None


def allow_options(function: Callable[..., None]) -> Callable[..., None]:
    """Add --allow and --deny to a command."""
    for name, help in (
        ("--deny", "Take an entry off the list."),
        ("--allow", "Allow an origin, or an internal network that an allowed name leads to. May be repeated."),
    ):
        function = click.option(name, metavar="ADDRESS", multiple=True, callback=_entries, help=help)(function)
    return function


def change_settings(
    url: str, path: str, switch: str, on: bool | None, allow: set[str], deny: set[str]
) -> tuple[bool, list[str]]:
    """Send the changes, if there are any, and return the switch and the list. `switch`: the name of its field."""
    change: dict[str, Any] = {} if on is None else {switch: on}
    with api.exit_on_error():
        settings = api.require_object(url, api.ask(url, path), "Allowed", switch)
        if missing := deny - set(settings["Allowed"]):
            raise api.RequestFailed(f"{min(missing)} is not on the list")
        change |= {name: sorted(entries) for name, entries in (("Allow", allow), ("Deny", deny)) if entries}
        if change:
            settings = api.require_object(url, api.send(url, path, "PUT", change), "Allowed", switch)
    return settings[switch], settings["Allowed"]

"""`raft-chat hook …`: incoming and outgoing webhooks, over REST."""

from __future__ import annotations

from typing import Any
from urllib.parse import quote

import click

from raftchat.cli import api, lookalikes, output
from raftchat.cli.allow_list import allow_options, change_settings
from raftchat.cli.api import example
from raftchat.cli.param_types import Number
from raftchat.console import terminal

EPILOG = """
\b
Examples:
  raft-chat hook create ops --label Grafana
  raft-chat hook outgoing --allow https://bot.example.org
  raft-chat hook create ops --to https://bot.example.org/chat --word deploy
  raft-chat hook log ops 4711

Root on a server needs no token for the hooks of public rooms. Otherwise RAFTCHAT_TOKEN_FILE names the file of a token
from `raft-chat token login`.

Exit codes: 0 done, 1 refused, or no node answered, 2 wrong usage.
"""
_POLICY = "/hooks/outgoing"

room_argument = click.argument("room")
id_argument = click.argument("number", metavar="ID", type=Number(1))


@click.group(epilog=EPILOG)
def hook() -> None:
    """Let programs post to a room, or get its messages."""


def _path(room: str) -> str:
    return f"/rooms/{quote(room, safe='', errors='surrogateescape')}/hooks"


def _hooks(url: str, room: str) -> list[dict[str, Any]]:
    hooks = api.require_objects(url, api.ask(url, _path(room)), "ID", "Label", "Status", "CreatedBy")
    for each in hooks:
        api.require_objects(url, each.get("Deliveries", []), "MessageID", "TriedAt", "Attempts", "Error")
    return hooks


@hook.command(epilog=example("raft-chat hook create ops --label Grafana"))
@api.url_option
@room_argument
@click.option("--label", default="", help="The hook's purpose, and the author of its posts unless they name one.")
@click.option("--to", metavar="URL", help="Create an outgoing hook, which sends the room's messages there.")
@click.option("--word", default="", help="With --to: send only messages that begin with this word.")
def create(url: str, room: str, label: str, to: str | None, word: str) -> None:
    """Create a hook, and print its URL or its signing secret."""
    if word and to is None:
        raise click.UsageError("--word needs --to")
    once = "URL" if to is None else "Secret"
    body = {"Label": label} | ({} if to is None else {"Target": to, "Word": word})
    with api.exit_on_error():
        lookalikes.refuse_lookalike(url, room)
        made = api.require_object(url, api.send(url, _path(room), "POST", body), "ID", once)
    output.echo(str(made[once]))
    output.echo(f"Hook {made['ID']} is created. Its {'URL' if to is None else 'secret'} is not shown again.", err=True)


@hook.command("list", epilog=example("raft-chat hook list ops"))
@api.url_option
@room_argument
@api.json_array_option
def list_hooks(url: str, room: str, as_json: bool) -> None:
    """List the hooks of ROOM."""
    with api.exit_on_error():
        hooks = _hooks(url, room)
    if as_json:
        click.echo(terminal.as_json(hooks))
        return
    row = "{!s:>12}  {!s:<11}  {!s:<16}  {!s:<20}  {}".format
    output.echo(row("ID", "STATUS", "CREATED BY", "LABEL", "DIRECTION"))
    for each in hooks:
        is_failing = each["Status"] == "active" and any(last["Error"] for last in each.get("Deliveries", [])[:1])
        direction = f"{each.get('Word') or 'all'} to {each['Target']}" if "Target" in each else "incoming"
        status = "failing" if is_failing else each["Status"]
        status = "waiting" if status == "active" and "WaitsFor" in each else status
        output.echo(row(each["ID"], status, each["CreatedBy"] or "-", each["Label"], direction))


@hook.command(epilog=example("raft-chat hook log ops 4711"))
@api.url_option
@room_argument
@id_argument
def log(url: str, room: str, number: int) -> None:
    """Show the last deliveries of an outgoing hook."""
    with api.exit_on_error():
        found = next((each for each in _hooks(url, room) if each["ID"] == number and "Deliveries" in each), None)
        if found is None:
            raise api.RequestFailed(f"{room} has no outgoing hook {number}")
    row = "{!s:>12}  {!s:<24}  {!s:>8}  {}".format
    output.echo(row("MESSAGE", "LAST TRIED", "ATTEMPTS", "RESULT"))
    for each in found["Deliveries"]:
        output.echo(row(each["MessageID"], each["TriedAt"], each["Attempts"], each["Error"] or "Delivered."))
    if "WaitsFor" in found:
        output.echo(f"It waits for the end of message {found['WaitsFor']}, a bot's streamed answer.")


@hook.command(epilog=example("raft-chat hook retry ops 4711"))
@api.url_option
@room_argument
@id_argument
def retry(url: str, room: str, number: int) -> None:
    """Retry a failing or stopped hook now."""
    with api.exit_on_error():
        api.send(url, f"{_path(room)}/{number}/retry", "POST")
    output.echo(f"Hook {number} tries again.")


@hook.command(epilog=example("raft-chat hook remove ops 4711"))
@api.url_option
@room_argument
@id_argument
def remove(url: str, room: str, number: int) -> None:
    """Remove a hook. Its messages stay."""
    with api.exit_on_error():
        api.send(url, f"{_path(room)}/{number}", "DELETE")
    output.echo(f"Hook {number} is removed.")


@hook.command(
    epilog=example(
        "raft-chat hook outgoing --allow http://bot:8000 --allow 172.18.0.0/16", "raft-chat hook outgoing --on"
    )
)
@api.url_option
@allow_options
@click.option(
    "--on/--off",
    "enabled",
    default=None,
    help="Turn all outgoing hooks on or off. After a restore, incoming hooks also wait for --on.",
)
def outgoing(url: str, allow: set[str], deny: set[str], enabled: bool | None) -> None:
    """Show or change where outgoing hooks may send.

    For administrators.
    """
    is_on, allowed = change_settings(url, _POLICY, "Enabled", enabled, allow, deny)
    output.echo(f"Outgoing hooks are {'on' if is_on else 'off'}. Allowed:")
    for entry in allowed or ["nothing"]:
        output.echo(f"  {entry}")

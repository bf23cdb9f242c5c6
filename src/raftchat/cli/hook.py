"""`raft-chat hook …`: incoming and outgoing webhooks, over REST."""

from __future__ import annotations

import sys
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
_LOG_GAPS = "Requests from before a restart, and those to a node that is cut off, may be missing."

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
        api.require_objects(url, each.get("Requests", []), "Result", "Detail", "Count", "LastAt")
    return hooks


def _status(hook: dict[str, Any]) -> str:
    if hook["Status"] != "active":
        return str(hook["Status"])
    has_failed = any(last["Error"] for last in hook.get("Deliveries", [])[:1])
    has_refused = any(last["Result"] == "refused" for last in hook.get("Requests", [])[:1])
    return "failing" if has_failed or has_refused else "waiting" if "WaitsFor" in hook else "active"


def _direction(hook: dict[str, Any]) -> str:
    if "Target" in hook:
        return f"{hook.get('Word') or 'all'} to {hook['Target']}"
    rows = hook.get("Requests", [])
    counts = {result: sum(row["Count"] for row in rows if row["Result"] == result) for result in ("refused", "skipped")}
    urgent = [f"urgent for @{hook['UrgentFor']}"] if "UrgentFor" in hook else []
    return ", ".join(["incoming", *urgent, *(f"{count} {result}" for result, count in counts.items() if count)])


def _is_terminal() -> bool:
    return sys.stdout.isatty()


def _echo_row(columns: str, last: object, *, may_wrap: bool) -> None:
    """Print a row. With `may_wrap`, a last column that is too wide gets its own lines, which would break scripts."""
    if may_wrap and len(f"{columns}{last}") >= 80:
        output.echo(columns.rstrip())
        output.say(f"    {last}")
    else:
        output.echo(f"{columns}{last}")


@hook.command(epilog=example("raft-chat hook create ops --label Grafana"))
@api.url_option
@room_argument
@click.option("--label", default="", help="The hook's purpose, and the author of its posts unless they name one.")
@click.option("--to", metavar="URL", help="Create an outgoing hook, which sends the room's messages there.")
@click.option("--word", default="", help="With --to: send only messages that begin with this word.")
@click.option("--urgent-for", metavar="GROUP", help="Let its critical alerts ring this group through quiet times.")
def create(url: str, room: str, label: str, to: str | None, word: str, urgent_for: str | None) -> None:
    """Create a hook, and print its URL or its signing secret."""
    if word and to is None:
        raise click.UsageError("--word needs --to")
    if urgent_for and to is not None:
        raise click.UsageError("--urgent-for is for incoming hooks, so not with --to")
    once = "URL" if to is None else "Secret"
    body = {"Label": label} | ({} if to is None else {"Target": to, "Word": word})
    body |= {"UrgentFor": urgent_for} if urgent_for else {}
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
        columns = row(each["ID"], _status(each), each["CreatedBy"] or "-", each["Label"], "")
        _echo_row(columns, _direction(each), may_wrap=_is_terminal())
    if _is_terminal() and any(each.get("Requests") == [] for each in hooks):
        output.say(f"An incoming hook has an empty log. {_LOG_GAPS}", err=True)


@hook.command(epilog=example("raft-chat hook log ops 4711"))
@api.url_option
@room_argument
@id_argument
def log(url: str, room: str, number: int) -> None:
    """Show a hook's last requests or deliveries."""
    with api.exit_on_error():
        found = next((each for each in _hooks(url, room) if each["ID"] == number), None)
        if found is None:
            raise api.RequestFailed(f"{room} has no hook {number}")
        if not {"Deliveries", "Requests"} & found.keys():
            raise api.RequestFailed("this node's version keeps no log of incoming hooks")
    if "Requests" in found:
        _show_requests(found["Requests"])
        return
    row = "{!s:>12}  {!s:<24}  {!s:>8}  {}".format
    output.echo(row("MESSAGE", "LAST TRIED", "ATTEMPTS", "RESULT"))
    for each in found["Deliveries"]:
        columns = row(each["MessageID"], each["TriedAt"], each["Attempts"], "")
        _echo_row(columns, each["Error"] or "Delivered.", may_wrap=_is_terminal())
    if "WaitsFor" in found:
        output.echo(f"It waits for the end of message {found['WaitsFor']}, a bot's streamed answer.")


def _show_requests(requests: list[dict[str, Any]]) -> None:
    row = "{!s:<24}  {!s:>6}  {!s:<8}  {}".format
    output.echo(row("LAST REQUEST", "COUNT", "RESULT", "DETAIL"))
    for each in requests:
        _echo_row(row(each["LastAt"], each["Count"], each["Result"], ""), each["Detail"], may_wrap=True)
    if not requests:
        output.say(f"The log is empty. {_LOG_GAPS}", err=True)


@hook.command(epilog=example("raft-chat hook retry ops 4711"))
@api.url_option
@room_argument
@id_argument
def retry(url: str, room: str, number: int) -> None:
    """Retry a failing or stopped hook now."""
    with api.exit_on_error():
        api.send(url, f"{_path(room)}/{number}/retry", "POST")
    output.echo(f"Hook {number} tries again.")


@hook.command(epilog=example("raft-chat hook urgent ops 4711 oncall", "raft-chat hook urgent ops 4711 --off"))
@api.url_option
@room_argument
@id_argument
@click.argument("group", required=False)
@click.option("--off", is_flag=True, help="Ring nobody.")
def urgent(url: str, room: str, number: int, group: str | None, off: bool) -> None:
    """Let a hook's critical alerts ring GROUP."""
    if bool(group) == off:
        raise click.UsageError("give either GROUP or --off")
    with api.exit_on_error():
        api.send(url, f"{_path(room)}/{number}/urgent", "PUT", {"UrgentFor": group or ""})
    output.echo(f"The critical alerts of hook {number} are urgent for {group or 'nobody'}.")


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

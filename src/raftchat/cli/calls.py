"""`raft-chat calls …`: shows and changes the team's settings for built-in calls and its meeting service, over REST."""

from __future__ import annotations

import sys
from typing import Any

import click

from raftchat.cli import api, output, secrets
from raftchat.cli.api import example
from raftchat.cli.param_types import GivenPath
from raftchat.console import terminal

_PATH = "/team/calls"
_SET_UP = "raft-chat calls set --server turn:turn.example.org:3478 --secret-file FILE"

EPILOG = f"""
\b
Examples:
  raft-chat calls
  raft-chat calls set --built-in
  {_SET_UP}

{api.WHO_ADMINISTERS}

Exit codes: 0 done, 1 refused or no node answered, 2 wrong usage.
"""


@click.group(cls=api.StatusByDefault, epilog=EPILOG)
def calls() -> None:
    """Show or change the settings of calls."""


@calls.command(epilog=example("raft-chat calls status"))
@api.url_option
@click.option("--json", "as_json", is_flag=True, help="Print the node's answer as JSON.")
def status(url: str, as_json: bool) -> None:
    """Show the settings. This is the default command."""
    with api.exit_on_error():
        settings = api.require_object(url, api.ask(url, _PATH), "URL")
    if as_json:
        click.echo(terminal.as_json(settings))
    else:
        _show(settings)


@calls.command(
    "set",
    epilog=example(
        "raft-chat calls set --built-in",
        _SET_UP,
        "raft-chat calls set --server turns:relay.example.com:443 --username acme",
        "raft-chat calls set --meeting-url 'https://meet.example.org/{id}'",
    ),
)
@api.url_option
@click.option("--built-in/--no-built-in", default=None, help="Whether people can call each other in the page.")
@click.option(
    "--server",
    "servers",
    metavar="URL",
    multiple=True,
    help="A stun:, turn: or turns: server. May be repeated. It replaces the former list.",
)
@click.option("--no-servers", is_flag=True, help="Remove all servers, and their secret.")
@click.option(
    "--secret-file",
    type=GivenPath(exists=True, dir_okay=False, allow_dash=True),
    help="Read coturn's static-auth-secret from the first line of this file (- for stdin).",
)
@click.option("--username", metavar="NAME", help="A hosted TURN service's fixed login, instead of a secret.")
@secrets.password_option()
@click.option(
    "--relay-only/--no-relay-only",
    default=None,
    help="Whether calls go only through a TURN server, which hides the participants' addresses from each other.",
)
@click.option("--meeting-url", metavar="URL", help="The meeting service for calls by link, with {id}. Empty: none.")
def set_calls(
    url: str,
    built_in: bool | None,
    servers: tuple[str, ...],
    no_servers: bool,
    secret_file: str | None,
    username: str | None,
    password_file: str | None,
    relay_only: bool | None,
    meeting_url: str | None,
) -> None:
    """Change the settings. What you leave out stays as it is.

    A first TURN server needs its secret, or --username and a password. Without a file, the command asks for it.
    """
    if servers and no_servers:
        raise click.UsageError("give either --server or --no-servers")
    if secret_file and (username or password_file):
        raise click.UsageError("give either --secret-file, or --username and its password")
    given = {
        "BuiltIn": built_in,
        "Servers": list(servers) if servers or no_servers else None,
        "Secret": None if secret_file is None else _read_secret(secret_file),
        "Username": username,
        "Password": None if password_file is None else _read_password(password_file),
        "RelayOnly": relay_only,
        "URL": meeting_url,
    }
    if not (change := {name: value for name, value in given.items() if value is not None}):
        raise click.UsageError("give an option. `raft-chat calls` shows the settings")
    with api.exit_on_error():
        settings = _put(url, change)
    _show(settings)
    if servers or secret_file or username or password_file:
        output.say("Check the servers in the web client, under Team settings › Features.", err=True)


def _read_secret(path: str | None) -> str:
    return secrets.read_password(path, prompt="Secret of the TURN servers", what="secret")


def _read_password(path: str | None) -> str:
    return secrets.read_password(path, prompt="Password at the TURN servers")


def _put(url: str, change: dict[str, Any]) -> dict[str, Any]:
    """Send the change, with the secret or the password if the node asks for it. Raises RequestFailed."""
    try:
        return api.require_object(url, api.send(url, _PATH, "PUT", change), "URL")
    except api.RequestFailed as error:
        if error.code == "call_relay_missing":
            raise api.RequestFailed(f"{error} Add such a --server, or --no-relay-only.", error.code) from None
        if error.code != "call_secret_missing" or change.keys() & {"Secret", "Password"}:
            raise
        is_fixed = change.get("Username", api.require_object(url, api.ask(url, _PATH), "URL").get("Username"))
        if not sys.stdin.isatty():
            remedy = "--password-file FILE" if is_fixed else "--secret-file FILE, or --username and --password-file"
            raise api.RequestFailed(f"{error} Add {remedy}.", error.code) from None
    return _put(url, change | ({"Password": _read_password(None)} if is_fixed else {"Secret": _read_secret(None)}))


def _show(settings: dict[str, Any]) -> None:
    is_on, servers = settings.get("BuiltIn"), settings.get("Servers", [])
    has_relay = any(server.startswith("turn") for server in servers)
    secret = "password" if (username := settings.get("Username")) else "secret"
    rows = {
        "Built-in calls": "on" if is_on else "off",
        "Servers": " ".join(servers) or "none",
        **({"Username": username} if username else {}),
        secret.title(): "set" if settings.get("HasSecret") else "missing" if has_relay else "none",
        "Relay only": "yes" if settings.get("RelayOnly") else "no",
        "Meeting service": settings["URL"] or "none",
    }
    for name, value in rows.items():
        output.echo(f"{name:<17}{value}")
    if has_relay and not settings.get("HasSecret"):
        loss = "can begin" if settings.get("RelayOnly") else "is relayed"
        output.say(f"No call {loss} until you give the {secret}: `raft-chat calls set --{secret}-file FILE`.")
    elif is_on and not has_relay:
        output.say(
            "Without a TURN server, people in different networks may not connect. For example:", f"  `{_SET_UP}`"
        )
    if servers and not is_on:
        output.say("Turn built-in calls on with `raft-chat calls set --built-in`.")

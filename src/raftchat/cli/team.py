"""`raft-chat team`: shows whether the team is closed, and opens or closes it."""

from __future__ import annotations

import click

from raftchat.cli import api, output
from raftchat.cli.api import example

_PATH = "/team/profile"
CLOSED = "The team is closed: only its accounts and invited people get in."
OPEN = "The team is open: anybody can register, and read and post in public rooms."


@click.group(
    cls=api.StatusByDefault, epilog=f"{example('raft-chat team', 'raft-chat team open')}\n\n{api.WHO_ADMINISTERS}"
)
def team() -> None:
    """Open the team to guests, or close it."""


@team.command(epilog=example("raft-chat team status"))
@api.url_option
def status(url: str) -> None:
    """Show whether the team is closed."""
    with api.exit_on_error():
        is_closed = api.require_object(url, api.ask(url, _PATH), "Closed")["Closed"]
    output.echo(CLOSED if is_closed else "The team is not closed.")


@team.command("open", epilog=example("raft-chat team open"))
@api.url_option
def open_team(url: str) -> None:
    """Let anybody register, and read and post in public rooms."""
    with api.exit_on_error():
        api.send(url, _PATH, "PUT", {"Closed": False})
    output.echo(OPEN)


@team.command(epilog=example("raft-chat team close"))
@api.url_option
def close(url: str) -> None:
    """Admit only the team's accounts and invited people."""
    with api.exit_on_error():
        api.send(url, _PATH, "PUT", {"Closed": True})
    output.echo(CLOSED)
    output.echo("Existing accounts stay: `raft-chat user list` shows them.")

"""`raft-chat rights`: shows and changes what members may do."""

from __future__ import annotations

import click

from raftchat.cli import api, output
from raftchat.cli.api import example

_PATH = "/team/member-rights"
_RIGHTS = {
    "Invites": "invite people",
    "Emoji": "add emoji",
}


@click.command(epilog=example("raft-chat rights", "raft-chat rights --emoji --no-invites"))
@api.url_option
@click.option("--invites/--no-invites", default=None, help="Whether they may invite people. Off revokes their links.")
@click.option("--emoji/--no-emoji", default=None, help="Whether they may add emoji.")
def rights(url: str, **switches: bool | None) -> None:
    """Show or change what members may do.

    For administrators. External people, guests and bots get none of these rights.
    """
    change = {name.title(): is_on for name, is_on in switches.items() if is_on is not None}
    with api.exit_on_error():
        answer = api.require_object(
            url, api.send(url, _PATH, "PUT", change) if change else api.ask(url, _PATH), *_RIGHTS
        )
    for name, right in _RIGHTS.items():
        output.echo(f"Members {'may' if answer[name] else 'may not'} {right}.")

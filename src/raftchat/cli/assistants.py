"""`raft-chat assistants`: shows and changes whether assistants can log in by OAuth."""

from __future__ import annotations

import click

from raftchat.cli import api, output
from raftchat.cli.api import example

_PATH = "/team/assistants"


@click.command(epilog=example("raft-chat assistants --oauth"))
@api.url_option
@click.option("--oauth/--no-oauth", default=None, help="Turn OAuth on, or turn it off and disconnect all who use it.")
def assistants(url: str, oauth: bool | None) -> None:
    """Show or change whether AI assistants can log in.

    For administrators. With OAuth, people connect assistants such as ChatGPT or Claude by logging in. API tokens work
    either way, but once OAuth is on, some assistants ignore their token and ask for a login.
    """
    with api.exit_on_error():
        before = after = api.require_object(url, api.ask(url, _PATH), "OAuth", "Connected")
        if oauth is not None:
            after = api.require_object(url, api.send(url, _PATH, "PUT", {"OAuth": oauth}), "OAuth", "Connected")
    if after["OAuth"]:
        output.echo(f"OAuth is on. Connected assistants: {after['Connected']}")
        output.echo("People give their assistant the chat's HTTPS address, followed by /mcp.")
    else:
        output.echo("OAuth is off, so an assistant needs an API token.")
        if before["Connected"]:
            output.echo(f"Disconnected assistants: {before['Connected']}")

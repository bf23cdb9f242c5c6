"""`raft-chat previews`: shows and changes the team's settings for previews of links."""

from __future__ import annotations

import click

from raftchat.cli import api, output
from raftchat.cli.allow_list import allow_options, change_settings
from raftchat.cli.api import example


@click.command(
    epilog=example("raft-chat previews --on", "raft-chat previews --allow https://wiki.example.org --allow 10.0.0.0/24")
)
@api.url_option
@allow_options
@click.option("--on/--off", "on", default=None, help="Whether nodes fetch the links that people write.")
def previews(url: str, allow: set[str], deny: set[str], on: bool | None) -> None:
    """Show or change whether links get previews.

    For administrators. Public sites need no entry. Every member can read the titles, descriptions and pictures of an
    internal site that you allow.
    """
    is_on, allowed = change_settings(url, "/team/link-previews", "On", on, allow, deny)
    output.echo(f"Link previews are {'on' if is_on else 'off'}. Allowed in the intranet:")
    for entry in allowed or ["nothing"]:
        output.echo(f"  {entry}")

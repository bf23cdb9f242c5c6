"""`raft-chat domain …`: shows who uses the chat's former domains, and drops one."""

from __future__ import annotations

from urllib.parse import quote

import click

from raftchat.cli import api, output
from raftchat.cli.api import example
from raftchat.console import terminal


@click.group(epilog=example("raft-chat domain list", "raft-chat domain drop old.example.org"))
def domain() -> None:
    """Show and drop former values of --domain."""


@domain.command("list", epilog=example("raft-chat domain list"))
@api.url_option
@click.option("--json", "as_json", is_flag=True, help="Print the node's answer as JSON.")
def list_domains(url: str, as_json: bool) -> None:
    """List the former domains, and who still uses them."""
    with api.exit_on_error():
        found = api.require_objects(url, api.ask(url, "/team/former-domains"), "Name", "Watched", "Users")
    if as_json:
        click.echo(terminal.as_json(found))
        return
    for each in found:
        output.echo(each["Name"])
        for user in each["Users"]:
            seen = f", last seen {user['LastSeenAt'][:16].replace('T', ' ')} UTC" if user["LastSeenAt"] else ""
            output.echo(f"  {user['Text']}{seen}")
        if not each["Watched"]:
            output.echo("  Its use is noted once all nodes are upgraded and serve the new domain.")
        elif not each["Users"]:
            output.echo("  Nobody has been seen to use it so far.")
    if not found:
        output.echo("The chat has no former domain.")


@domain.command(epilog=example("raft-chat domain drop old.example.org"), short_help="Stop serving a former domain.")
@click.argument("name")
@api.url_option
def drop(name: str, url: str) -> None:
    """Stop serving and renewing the former domain NAME and its nodes' names.

    Hooks, programs and links that still use it fail from then on.
    """
    with api.exit_on_error():
        before = api.require_objects(url, api.ask(url, "/team/former-domains"), "Name", "Users")
        api.send(url, f"/team/former-domains/{quote(name, safe='')}", "DELETE")
    output.echo(f"Dropped {name}. You can delete its DNS records now.")
    for user in (user for each in before if each["Name"] == name.lower().removesuffix(".") for user in each["Users"]):
        if user["Kind"] in ("hook", "bot", "program"):
            output.echo(f"Unless it has the new name, this fails now: {user['Text']}")

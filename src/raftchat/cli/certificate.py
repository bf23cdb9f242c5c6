"""`raft-chat certificate …`: shows the certificates of `--domain`, and has the cluster order them now."""

from __future__ import annotations

import textwrap

import click

from raftchat.cli import api, output
from raftchat.cli.api import example
from raftchat.console import terminal

_WIDTH = 80


@click.group(epilog=example("raft-chat certificate list", "raft-chat certificate order"))
def certificate() -> None:
    """Show and order the certificates of --domain."""


@certificate.command("list", epilog=example("raft-chat certificate list"))
@api.url_option
@click.option("--json", "as_json", is_flag=True, help="Print the node's answer as JSON.")
def list_certificates(url: str, as_json: bool) -> None:
    """List each name with its expiry and its next order."""
    with api.exit_on_error():
        found = api.require_object(url, api.ask(url, "/team/certificates"), "Paused", "Names")
    if as_json:
        click.echo(terminal.as_json(found))
        return
    for each in found["Names"]:
        state = f"expires {_minute(each['ExpiresAt'])}" if each["ExpiresAt"] else "has no certificate"
        later = "" if found["Paused"] else f", next order {_minute(each['NextAttemptAt']) or 'now'}"
        output.echo(each["Name"])
        for line in textwrap.wrap(f"{state}{later}", _WIDTH - 2) + textwrap.wrap(each["Error"], _WIDTH - 2):
            output.echo(f"  {line}")
    if found["Paused"]:
        output.echo("Orders are paused since a restore, until: raft-chat certificate order")
    elif not found["Names"]:
        output.echo("There are no certificates. A node with --domain orders them.")


@certificate.command(epilog=example("raft-chat certificate order"), short_help="Order what is missing or due, now.")
@api.url_option
def order(url: str) -> None:
    """Order the certificates that are missing or due, without waiting after a failure or a restore.

    Let's Encrypt allows five failures an hour for a name, so remove the cause first.
    """
    with api.exit_on_error():
        api.send(url, "/team/certificates/order", "POST")
    output.echo("The leader orders what is missing or due. See: raft-chat certificate list")


def _minute(time: str | None) -> str:
    return f"{time[:16].replace('T', ' ')} UTC" if time else ""

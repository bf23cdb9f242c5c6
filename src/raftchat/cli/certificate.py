"""`raft-chat certificate …`: shows the certificates of `--domain`, and has the cluster order them now."""

from __future__ import annotations

import textwrap
import time
from typing import Any

import click

from raftchat.cli import api, output
from raftchat.cli.api import example
from raftchat.cli.consent import is_interactive
from raftchat.console import terminal
from raftchat.console.exits import RUNTIME

_WIDTH = 80
_WAIT_S, _POLL_S = 120.0, 0.5
"""How long `order --force` waits for the outcome, and how often it asks."""


@click.group(epilog=example("raft-chat certificate list", "raft-chat certificate order"))
def certificate() -> None:
    """Show and order the certificates of --domain."""


@certificate.command("list", epilog=example("raft-chat certificate list"))
@api.url_option
@click.option("--json", "as_json", is_flag=True, help="Print the node's answer as JSON.")
def list_certificates(url: str, as_json: bool) -> None:
    """List each name with its expiry and its next order."""
    with api.exit_on_error():
        found = _certificates(url)
    if as_json:
        click.echo(terminal.as_json(found))
        return
    for each in found["Names"]:
        state = f"expires {_minute(each['ExpiresAt'])}" if each["ExpiresAt"] else "has no certificate"
        later = "" if found["Paused"] else f", next order {_minute(each['NextAttemptAt']) or 'now'}"
        _echo_item(each["Name"], f"{state}{later}", "not replaced yet" * each["Replacing"], each["Error"])
    _echo_revocations(found)
    if found["Paused"]:
        output.echo("Orders are paused since a restore, until: raft-chat certificate order")
    elif not found["Names"]:
        output.echo("There are no certificates. A node with --domain orders them.")


@certificate.command(
    epilog=example("raft-chat certificate order", "raft-chat certificate order --force --revoke"),
    short_help="Order what is missing or due, now.",
)
@api.url_option
@click.option("--force", is_flag=True, help="Replace all certificates and their keys, and wait for the outcome.")
@click.option("--revoke", is_flag=True, help="With --force, for stolen keys: revoke the old certificates and account.")
def order(url: str, force: bool, revoke: bool) -> None:
    """Order the certificates that are missing or due, without waiting after a failure or a restore.

    Let's Encrypt allows five failures an hour for a name, so remove the cause first. It issues five certificates a
    week for a name, which limits --force.
    """
    if revoke and not force:
        raise click.UsageError("--revoke needs --force, because a certificate is revoked only once it is replaced")
    with api.exit_on_error():
        if force:
            _replace(url, revoke)
            return
        api.send(url, "/team/certificates/order", "POST")
    output.echo("The leader orders what is missing or due. See: raft-chat certificate list")


def _replace(url: str, revoke: bool) -> None:
    """Have all certificates replaced, and print the outcome. Exits with 1 unless all is done."""
    before = _certificates(url)
    if not before["Names"]:
        raise api.RequestFailed("there are no certificates to replace; a node with --domain orders them")
    if _continues(before, revoke):
        api.send(url, "/team/certificates/order", "POST")
    else:
        api.send(url, "/team/certificates/replace", "POST", {"Revoke": revoke})
    output.echo("Waiting for the certificate authority, for two minutes at most.", err=True)
    found = _outcome(url)
    for each in found["Names"]:
        if each["Replacing"]:
            why = each["Error"] or "Its order has not ended, or waits for its node or its DNS record."
            _echo_item(each["Name"], f"not replaced yet, next order {_minute(each['NextAttemptAt']) or 'now'}", why)
        elif each["ExpiresAt"]:
            _echo_item(each["Name"], f"has a new certificate and key, expires {_minute(each['ExpiresAt'])}")
    _echo_revocations(found)
    if _unfinished(found):
        output.echo("What is not replaced and revoked stays valid. The cluster keeps trying,")
        output.echo("so do not repeat --force. See: raft-chat certificate list")
        raise SystemExit(RUNTIME)
    if revoke:
        output.echo("The replaced certificates are revoked, and the old ACME account is closed.")
        output.echo("Clients that do not check for revocation accept them until they expire.")
    else:
        output.echo("The old certificates are not revoked: they stay valid until they expire.")
        output.echo("If their keys were stolen: raft-chat certificate order --force --revoke")


def _continues(found: dict[str, Any], revoke: bool) -> bool:
    """Ask on a terminal whether to continue an unfinished replacement, since starting over uses up certificates."""
    done = [each["Name"] for each in found["Names"] if each["ExpiresAt"] and not each["Replacing"]]
    # With `revoke`, an unfinished replacement that revokes nothing must not be continued instead.
    if not (done and _unfinished(found) and (found["Revoking"] or not revoke) and is_interactive()):
        return False
    text = (
        f"An earlier replacement is not finished. Starting over replaces {', '.join(done)} once more, and Let's "
        "Encrypt issues only five certificates a week for a name. Start over only if keys were stolen since then."
    )
    output.echo(textwrap.fill(text, _WIDTH), err=True)
    return click.confirm("Continue the earlier replacement?", default=True, err=True)


def _outcome(url: str) -> dict[str, Any]:
    """Wait until each replacement and revocation has succeeded or failed, or the time is up."""
    deadline_s = time.monotonic() + _WAIT_S
    while True:
        time.sleep(_POLL_S)
        try:
            found = _certificates(url)
        except api.RequestFailed as error:
            raise api.RequestFailed(f"the cluster replaces the certificates, but how far is unknown: {error}") from None
        if all(each["Error"] for each in _unfinished(found)) or time.monotonic() > deadline_s:
            return found


def _certificates(url: str) -> dict[str, Any]:
    return api.require_object(url, api.ask(url, "/team/certificates"), "Paused", "Names", "Revoking")


def _unfinished(found: dict[str, Any]) -> list[dict[str, Any]]:
    return [each for each in found["Names"] if each["Replacing"]] + list(found["Revoking"])


def _echo_revocations(found: dict[str, Any]) -> None:
    for each in found["Revoking"]:
        title = f"The old certificate of {each['Name']}" if each["Name"] else "The old ACME account"
        _echo_item(title, "not revoked yet", each["Error"])


def _echo_item(title: str, *paragraphs: str) -> None:
    output.echo(title)
    for paragraph in paragraphs:
        for line in output.wrapped(paragraph, _WIDTH - 2, ""):
            output.echo(f"  {line}")


def _minute(moment: str | None) -> str:
    return f"{moment[:16].replace('T', ' ')} UTC" if moment else ""

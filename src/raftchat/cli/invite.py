"""`raft-chat invite …`: invite links, over REST."""

from __future__ import annotations

import sys
from typing import Any
from urllib.parse import urlsplit

import click
import segno

from raftchat.cli import api, lookalikes, output
from raftchat.cli.address_lists import all_addresses
from raftchat.cli.api import example
from raftchat.cli.param_types import Lifetime, Number
from raftchat.cli.until import NEVER, end_text, until_option
from raftchat.console import terminal
from raftchat.peers.listen import is_loopback

EPILOG = f"""
\b
Examples:
  raft-chat invite create --uses 10 --room ops --qr
  raft-chat invite create --external --room launch --until 2030-03-31
  raft-chat invite create --mail ann@example.org 'Bob Ross <bob@example.org>'
  raft-chat invite list
  raft-chat invite revoke 4711

{api.WHO_ADMINISTERS}
If the team lets members invite, a member's token works for their own invites.

Exit codes: 0 done, 1 refused, or no node answered, 2 wrong usage.
"""


@click.group(epilog=EPILOG)
def invite() -> None:
    """Create, list and revoke invite links."""


@invite.command(epilog=example("raft-chat invite create --uses 1 --address https://chat.example.org"))
@click.argument("recipients", metavar="[--mail ADDRESS...]", nargs=-1)
@api.url_option
@click.option("--mail", "by_mail", is_flag=True, help="Mail each ADDRESS its own invite, instead of printing a link.")
@click.option("--language", metavar="TAG", help="Of the mails, such as de.  [default: your own, else English]")
@click.option("--expires-in", type=Lifetime(), help="Lifetime, such as 30d.  [default: 7d]")
@click.option(
    "--uses",
    type=Number(1),
    help="How many accounts the link may create.  [default: 1 with --external or a private room, else no limit]",
)
@click.option(
    "--room", "rooms", multiple=True, help="New accounts join this room, even a private one. May be repeated."
)
@click.option("--address", help="Where people reach the chat.  [default: from --public-urls of the node, else --url]")
@click.option("--external", is_flag=True, help="Its accounts see only the rooms of --room, and the people in these.")
@until_option
@click.option("--qr", is_flag=True, help="Also draw the link as a QR code.")
def create(
    recipients: tuple[str, ...],
    url: str,
    by_mail: bool,
    language: str | None,
    expires_in: str | None,
    uses: int | None,
    rooms: tuple[str, ...],
    address: str | None,
    external: bool,
    until: str | None,
    qr: bool,
) -> None:
    """Print or mail a link with which people create accounts."""
    body = {"ExpiresIn": expires_in, "Uses": uses, "Rooms": list(rooms), **({"Address": address} if address else {})}
    if until and not external:
        raise click.UsageError("--until is for --external. --expires-in limits the link itself.")
    if external and not rooms:
        raise click.UsageError("--external needs --room: its accounts see only these rooms.")
    if external:
        body |= {"Role": "external", "Until": None if until == NEVER else until}
    if by_mail != bool(recipients) or (language and not by_mail):
        raise click.UsageError("to mail invites, give --mail and one or more addresses.")
    if by_mail and (uses not in (None, 1) or address or qr):
        raise click.UsageError("--uses, --address and --qr are for a printed link, not for --mail.")
    addresses = all_addresses("\n".join(recipients)) if by_mail else []
    with api.exit_on_error():
        for room in rooms:
            lookalikes.refuse_misspelt(url, room)
        if by_mail:
            _mail_invites(url, body | {"Mail": addresses} | ({"Language": language} if language else {}))
            return
        made = api.require_object(url, api.send(url, "/invites", "POST", body), "ID", "URL", "ExpiresAt")
    output.echo(str(made["URL"]))
    is_local = is_loopback(urlsplit(str(made["URL"])).hostname or "")
    if qr and not is_local:
        segno.make_qr(made["URL"]).terminal(sys.stderr, compact=True)
    output.echo(f"Invite {made['ID']} lasts until {made['ExpiresAt']}. Its link is shown only once.", err=True)
    if uses is None and made.get("Uses") == 1:
        output.echo("It is for one person. For more, give --uses.", err=True)
    if is_local:
        advice = "For others, start the node with --host 0.0.0.0, and give its address on the network as --address."
        output.echo(f"The link works only on this computer{', so it has no QR code' * qr}. {advice}", err=True)


def _mail_invites(url: str, body: dict[str, Any]) -> None:
    """Raises RequestFailed unless every address gets its invite."""
    try:
        answer = api.send(url, "/invites", "POST", body | {"Uses": 1})
    except api.RequestFailed as error:
        advice = " See `raft-chat mail status`." if error.code == "mail_off" else ""
        raise api.RequestFailed(f"{error}{advice}", error.code) from None
    api.require_object(url, answer, "Invites", "Unsent", "IsDelayed")
    for each in answer["Invites"]:
        output.echo(f"Invite {each['ID']} for {each['Mail']} is queued, and lasts until {each['ExpiresAt']}.")
    if answer["IsDelayed"]:
        output.say("The mail server takes no mail at present. `raft-chat mail status` says why.", err=True)
    for each in answer["Unsent"]:
        output.say(f"No invite for {each['Mail']}: {each['Detail']}", err=True)
    if answer["Unsent"]:
        raise api.RequestFailed(f"not invited: {' '.join(each['Mail'] for each in answer['Unsent'])}")


@invite.command("list", epilog=example("raft-chat invite list"))
@api.url_option
@api.json_array_option
def list_invites(url: str, as_json: bool) -> None:
    """List the invites, newest first."""
    with api.exit_on_error():
        answer = api.ask(url, "/invites?list=true")
        invites = api.require_objects(url, answer, "ID", "State", "Used", "Uses", "ExpiresAt", "By", "Rooms")
    if as_json:
        click.echo(terminal.as_json(invites))
        return
    row = "{:>12}  {:<7}  {:<10}  {:<24}  {:<16}  {}".format
    output.echo(row("ID", "STATE", "USED", "UNTIL", "BY", "ROOMS"))
    for each in invites:
        used = f"{each['Used']} of {each['Uses']}" if each["Uses"] else each["Used"]
        rooms = ",".join(each["Rooms"])
        if each.get("Role") == "external":
            rooms += f" (external, {end_text(each.get('Until'))})"
        if "Mail" in each:
            rooms = f"{rooms} ({'mail waits for' if each.get('MailWaits') else 'mailed to'} {each['Mail']})".lstrip()
        output.echo(row(each["ID"], each["State"], used, each["ExpiresAt"], each["By"], rooms))


@invite.command(epilog=example("raft-chat invite revoke 4711"))
@api.url_option
@click.argument("invite_id", metavar="ID", type=Number(1))
def revoke(url: str, invite_id: int) -> None:
    """Revoke the invite ID. The accounts that it created stay."""
    with api.exit_on_error():
        api.send(url, f"/invites/{invite_id}", "DELETE")
    output.echo(f"{invite_id} is revoked.")

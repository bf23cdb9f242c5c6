"""`raft-chat mail …`: sets the team's mail server, tests it, and mails people their links, over REST."""

from __future__ import annotations

import sys
from typing import Any
from urllib.parse import urlsplit

import click

from raftchat.cli import api, output, secrets
from raftchat.cli.address_lists import Address
from raftchat.cli.api import example
from raftchat.cli.param_types import Number
from raftchat.console import terminal
from raftchat.peers.listen import is_loopback

_PATH = "/team/mail"
_FIELDS = ("URL", "NeedsPassword", "From", "Address", "On", "Texts", "PerMinute", "Waiting", "SentAt", "Error")
_TEST_TIMEOUT_S = 60.0
_LINKS_TIMEOUT_S = 300.0
"""The node commits one entry for each account."""
_SET_UP = "raft-chat mail set smtp://chat@mail.example.org:587 --from chat@example.org"
_SUSPENDED = (
    "The password of the administrator who set it up was reset, and an intruder may have chosen the server or the"
    " address of links. If both are yours, run `raft-chat user confirm mail-server-1`, and what waits is sent. If not,"
    " correct them before you turn mail on."
)

EPILOG = f"""
\b
Examples:
  {_SET_UP}
  raft-chat mail test ann@example.org
  raft-chat mail status
  raft-chat mail links --dry-run

{api.WHO_ADMINISTERS}

Exit codes: 0 done, 1 refused, not sent, or no node answered, 2 wrong usage.
"""


@click.group(epilog=EPILOG)
def mail() -> None:
    """Set up and test the sending of mail."""


@mail.command(
    "set",
    epilog=example(
        _SET_UP,
        "raft-chat mail set 'smtp://relay.internal?tls=off'",
        "raft-chat mail set --no-texts",
        "raft-chat mail set --on",
    ),
)
@click.argument("server", metavar="[URL]", required=False)
@api.url_option
@click.option("--from", "sender", type=Address(), help="The sender's mail address.")
@click.option(
    "--address",
    metavar="URL",
    help="Where people reach the chat, for links.  [default: from --domain or --public-urls of the node, else --url]",
)
@click.option("--on/--off", "is_on", default=None, help="Whether mail is sent. The first URL turns it on.")
@click.option("--texts/--no-texts", default=None, help="Whether mails quote the messages that people missed.")
@click.option(
    "--per-minute", type=Number(1), help="The most mails in a minute.  [default: 60; Microsoft 365 allows 30]"
)
@secrets.password_option()
def set_mail(
    server: str | None,
    url: str,
    sender: str | None,
    address: str | None,
    is_on: bool | None,
    texts: bool | None,
    per_minute: int | None,
    password_file: str | None,
) -> None:
    """Set the mail server, or change how it is used.

    URL is smtp://USER@HOST:587, which needs STARTTLS except to loopback, or smtps://USER@HOST:465. The command asks for
    USER's password. The first time, it needs URL and --from. Later, what you leave out stays as it is.

    For Microsoft 365, end URL with ?tenant=ID&client_id=ID, and give the client secret as the password. For a relay
    without TLS in your own network, end it with ?tls=off. Put such a URL in quotes.
    """
    given = {"URL": server, "From": sender, "Address": address, "On": is_on, "Texts": texts, "PerMinute": per_minute}
    change = {name: value for name, value in given.items() if value is not None}
    if not change and password_file is None:
        raise click.UsageError("give a URL or an option. `raft-chat mail status` shows the settings")
    with api.exit_on_error():
        before = _settings(url)
        if not before["URL"] and None in (server, sender):
            raise click.UsageError(f"mail is not set up yet, so give URL and --from, as in: {_SET_UP}")
        # Giving the same URL again is how one changes the password at a terminal.
        if password_file is not None or (server and _lacks_password(server) and sys.stdin.isatty()):
            change["Password"] = _read_password(password_file, server or before["URL"])
        settings = _put(url, change, server or before["URL"])
    _show(settings)
    if per_minute and settings["PerMinute"] < per_minute:
        output.say(f"This provider takes at most {settings['PerMinute']} mails a minute.", err=True)
    if settings["On"] and (change.keys() & {"URL", "From", "Password"} or not before["On"]):
        output.say("Try it with `raft-chat mail test ADDRESS`.", err=True)


def _lacks_password(server: str) -> bool:
    """Whether the URL has a user, but no password."""
    login = server.partition("://")[2].rpartition("@")[0]
    return bool(login) and ":" not in login


def _read_password(path: str | None, server: str) -> str:
    return secrets.read_password(path, prompt="Client secret" if "tenant=" in server else "Password at the mail server")


def _put(url: str, change: dict[str, Any], server: str) -> dict[str, Any]:
    """Send the change, with the password if the node asks for it, as after a restore. Raises RequestFailed."""
    try:
        return api.require_object(url, api.send(url, _PATH, "PUT", change), *_FIELDS)
    except api.RequestFailed as error:
        if error.code == "address_missing":
            raise api.RequestFailed(f"{error} Add --address https://chat.example.org.", error.code) from None
        if error.code != "password_missing" or "Password" in change:
            raise
    return _put(url, change | {"Password": _read_password(None, server)}, server)


@mail.command(epilog=example("raft-chat mail status"))
@api.url_option
@click.option("--json", "as_json", is_flag=True, help="Print the node's answer as JSON.")
def status(url: str, as_json: bool) -> None:
    """Show the settings, and how sending goes."""
    with api.exit_on_error():
        settings = _settings(url)
    if as_json:
        click.echo(terminal.as_json(settings))
    elif settings["URL"]:
        _show(settings)
    else:
        output.say("Mail is not set up. For example:", f"  `{_SET_UP}`")


def _settings(url: str) -> dict[str, Any]:
    """Return the team's mail settings. Raises RequestFailed."""
    return api.require_object(url, api.ask(url, _PATH), *_FIELDS, "FailedAt", "Confirmed", "WithoutLink")


def _sending_settings(url: str) -> dict[str, Any]:
    """Like `_settings`, but also raises RequestFailed while mail is off."""
    settings = _settings(url)
    if not settings["URL"]:
        raise api.RequestFailed(f"mail is not set up. For example: {_SET_UP}")
    if settings.get("Suspended"):
        raise api.RequestFailed(f"mail is suspended: see `raft-chat mail status`. {_SUSPENDED}")
    if not settings["On"]:
        raise api.RequestFailed("mail is off. Turn it on with `raft-chat mail set --on`")
    return settings


def _show(settings: dict[str, Any]) -> None:
    rows = {
        "Mail": "on" if settings["On"] else "suspended" if settings.get("Suspended") else "off",
        "Server": settings["URL"],
        "From": settings["From"],
        "Links to": settings["Address"],
        "Texts": "mails quote missed messages" if settings["Texts"] else "mails name only the writer and the room",
        "Per minute": settings["PerMinute"],
        "Waiting": settings["Waiting"],
        "Last sent": _minute(settings["SentAt"]) if settings["SentAt"] else "never",
        "Addresses": f"{settings['Confirmed']} confirmed",
    }
    for name, value in rows.items():
        output.echo(f"{name:<12}{value}")
    if settings.get("Suspended"):
        output.say(f"Mail is suspended. {_SUSPENDED}")
    if settings["Error"]:
        output.say(f"Failed at {_minute(settings['FailedAt'])}: {settings['Error']}")
    if settings["NeedsPassword"]:
        output.say("This node lacks the server's password. `raft-chat mail set --on` asks for it.")
    elif settings["On"] and (count := settings["WithoutLink"]):
        output.say(f"{_people(count)} cannot log in yet. `raft-chat mail links` mails each a link.")
    _warn_if_local(settings["Address"])


def _warn_if_local(address: str) -> None:
    if is_loopback(urlsplit(address).hostname or ""):
        advice = "For others, give the chat's address to `raft-chat mail set --address`."
        output.say(f"Links in mails lead to {address}, which works only on this computer. {advice}", err=True)


def _minute(time: str) -> str:
    return f"{time[:16].replace('T', ' ')} UTC"


def _people(count: int) -> str:
    return "1 person" if count == 1 else f"{count} people"


@mail.command(epilog=example("raft-chat mail test ann@example.org"))
@click.argument("to", metavar="[ADDRESS]", type=Address(), required=False)
@api.url_option
def test(to: str | None, url: str) -> None:
    """Send a test mail. A failure shows the server's answer.

    Without ADDRESS it goes to your own. Root has none.
    """
    with api.exit_on_error():
        _sending_settings(url)
        try:
            body = {} if to is None else {"To": to}
            answer = api.send(url, f"{_PATH}/test", "POST", body, timeout_s=_TEST_TIMEOUT_S)
        except api.RequestFailed as error:
            if error.code == "to_missing":
                raise click.UsageError("you have no mail address here, so give ADDRESS") from None
            raise
        output.say(f"The mail server took a test mail to {api.require_object(url, answer, 'To')['To']}.")


@mail.command(epilog=example("raft-chat mail links --dry-run", "raft-chat mail links --language de"))
@api.url_option
@click.option("--dry-run", is_flag=True, help="Only list who would get a mail.")
@click.option("--language", metavar="TAG", help="Of the mails, such as de.  [default: your own, else English]")
def links(url: str, dry_run: bool, language: str | None) -> None:
    """Mail a link to everybody who cannot log in yet.

    After an import, these are the people without a password or single sign-on. The link sets a password. Whoever still
    has a valid mailed link gets no second one, so the command can be repeated. It prints the accounts' names.
    """
    body = {"DryRun": dry_run} | ({} if language is None else {"Language": language})
    with api.exit_on_error():
        settings = _sending_settings(url)
        answer = api.send(url, f"{_PATH}/links", "POST", body, timeout_s=_LINKS_TIMEOUT_S)
        mailed = api.require_object(url, answer, "Users", "WithoutAddress")
    for name in mailed["Users"]:
        output.echo(name)
    people, address = _people(len(mailed["Users"])), settings["Address"]
    if not mailed["Users"]:
        output.say("Nobody with a mail address is waiting for a link.", err=True)
    elif dry_run:
        output.say(f"{people} would get a link to {address}. Nothing was sent.", err=True)
    else:
        output.say(f"{people} will get a link to {address}. `raft-chat mail status` shows what waits.", err=True)
    if without := mailed["WithoutAddress"]:
        advice = "Set one with `raft-chat user profile NAME --email`, or hand over `raft-chat user reset-link NAME`."
        output.say(f"These cannot log in, and have no mail address: {', '.join(without)}. {advice}", err=True)
    _warn_if_local(address)


@mail.command(epilog=example("raft-chat mail remove"))
@api.url_option
def remove(url: str) -> None:
    """Remove the mail server and its password.

    Mails that wait are given up. People's addresses stay confirmed. To pause instead, use `raft-chat mail set --off`.
    """
    with api.exit_on_error():
        before = _settings(url)
        api.send(url, _PATH, "DELETE")
    lost = f" Mails that waited and are given up: {before['Waiting']}." if before["Waiting"] else ""
    output.say(f"The mail server is removed.{lost}" if before["URL"] else "Mail is not set up.")

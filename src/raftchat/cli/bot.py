"""`raft-chat bot …`: bots and their slash commands, over REST."""

from __future__ import annotations

import json
import re
import shlex
import textwrap
from contextlib import suppress
from typing import Any
from urllib.parse import quote

import click

from raftchat.chat.bots.subscriptions import EVENT_NAMES
from raftchat.cli import api, output
from raftchat.cli.api import example
from raftchat.cli.param_types import GivenPath
from raftchat.cli.secrets import check_out, write_token
from raftchat.common import text_files
from raftchat.console import terminal

EPILOG = f"""
\b
Examples:
  raft-chat bot create deploybot --command /deploy --out deploybot.env
  set -a; . ./deploybot.env; set +a; python app.py
  raft-chat bot list
  raft-chat bot disable deploybot

{api.WHO_ADMINISTERS}

A bot reads public rooms. Add it to a private one with `raft-chat room add-member`.

Exit codes: 0 done, 1 refused, or no node answered, 2 wrong usage.
"""


@click.group(epilog=EPILOG)
def bot() -> None:
    """Create and manage bots, such as Slack's Bolt programs."""


name_argument = click.argument("name")
address_option = click.option(
    "--address",
    metavar="URL",
    callback=lambda ctx, param, url: url and api.checked_url(ctx, param, url),
    help="Where the bot reaches the chat.  [default: its stored address, or --url]",
)
out_option = click.option(
    "--out", type=GivenPath(dir_okay=False), help="Write the variables to this file instead of stdout."
)


_SECRETS = {"Token": "SLACK_BOT_TOKEN", "AppToken": "SLACK_APP_TOKEN", "SigningSecret": "SLACK_SIGNING_SECRET"}
_FLAGS = {
    "Disabled": "disabled",
    "InvitedOnly": "must be invited",
    "ReadsEmails": "reads e-mail addresses",
    "Home": "has a home",
    "Assistant": "is an assistant",
}


def _read_manifest(ctx: click.Context, param: click.Parameter, path: str | None) -> Any:
    try:
        return None if path is None else json.loads(text_files.read(path))
    except text_files.Unreadable as error:
        raise click.BadParameter(str(error)) from None
    except (ValueError, RecursionError) as error:
        advice = "Slack's page of the app shows the manifest in that form too"
        raise click.BadParameter(f"this is not JSON ({error}); {advice}") from None


manifest_option = click.option(
    "--manifest",
    type=GivenPath(dir_okay=False),
    callback=_read_manifest,
    help="A Slack app's manifest.json, for its commands, shortcuts, home, assistant, request URLs and events.",
)


def _may_set_urls(manifest: Any) -> bool:
    settings = manifest.get("settings") if isinstance(manifest, dict) else None
    return manifest is not None and not (isinstance(settings, dict) and settings.get("socket_mode_enabled"))


def _path(name: str) -> str:
    return f"/team/bots/{quote(name, safe='')}"


def _with_slashes(commands: tuple[str, ...]) -> list[str]:
    return [command if command.startswith("/") else f"/{command}" for command in commands]


def _variables(url: str, answer: Any, address: str | None) -> str:
    """Lines that a shell, systemd's EnvironmentFile and Docker's --env-file read. Raises RequestFailed."""
    made = api.require_object(url, answer, "Token", "AppToken")
    api_url = shlex.quote(f"{address or made.get('Address') or url}/slack/api/")
    return "\n".join((*_secrets(url, made), f"SLACK_API_URL={api_url}"))


def _secrets(url: str, made: dict[str, Any]) -> list[str]:
    """A variable for each secret of the answer. Raises RequestFailed."""
    found = {name: str(made[member]) for member, name in _SECRETS.items() if member in made}
    if not all(re.fullmatch(r"[\w-]+", secret, re.ASCII) for secret in found.values()):
        raise api.RequestFailed(f"the server at {url} is not raft-chat")
    return [f"{name}={secret}" for name, secret in found.items()]


def _say(text: object, *, err: bool = False, indent: str = "") -> None:
    for line in textwrap.wrap(str(text), 80 - len(indent), break_long_words=False, break_on_hyphens=False):
        output.echo(indent + line, err=err)


def _show_http_status(url: str, name: str, given: Any, *, err: bool = False) -> None:
    """Say how the requests to the bot go, and which command removes an obstacle."""
    http = api.require_object(url, given, "State", "Detail", "NotAllowed")
    _say(http["Detail"], err=err)
    remedies = {
        "not_allowed": ["hook", "outgoing", *(word for each in http["NotAllowed"] for word in ("--allow", str(each)))],
        "off": ["hook", "outgoing", "--on"],
        "no_secret": ["bot", "new-tokens", name],
    }
    if remedy := remedies.get(http["State"]):
        output.echo(f"  raft-chat {shlex.join(remedy)}", err=err)


def _show_next_steps(url: str, name: str, changed: dict[str, Any]) -> None:
    """After a change: print a signing secret that came without tokens, and say what keeps the bot from being called."""
    if "SigningSecret" in changed and "Token" not in changed:
        click.echo(_secrets(url, changed)[0])
        _say("Give the program this variable too. It is shown only once.", err=True)
    _say(changed.get("Warning", ""), err=True)
    if "RequestURLs" in changed:
        with suppress(api.RequestFailed):  # The change has succeeded.
            found = api.require_object(url, api.ask(url, f"{_path(name)}/status"), "HTTP")
            _show_http_status(url, name, found["HTTP"], err=True)


@bot.command(epilog=example("raft-chat bot create deploybot --command /deploy --out deploybot.env"))
@api.url_option
@name_argument
@click.option("--command", "commands", multiple=True, help="A slash command that it serves. May be repeated.")
@manifest_option
@click.option("--request-url", metavar="URL", help="Call its program there by HTTP, instead of by Socket Mode.")
@click.option("--invited-only", is_flag=True, help="It begins in no room, instead of in all public ones.")
@address_option
@out_option
def create(
    url: str,
    name: str,
    commands: tuple[str, ...],
    manifest: Any,
    request_url: str | None,
    invited_only: bool,
    address: str | None,
    out: str | None,
) -> None:
    """Create the bot NAME, and print its variables.

    A program that is written with Slack's Bolt needs them all. Bolt reads SLACK_API_URL from version 1.31 for Python
    and 5.2 for JavaScript; an older one calls slack.com. SLACK_BOT_TOKEN also works as RAFTCHAT_TOKEN.
    """
    check_out(out)
    body: dict[str, Any] = {"Name": name} | ({"InvitedOnly": True} if invited_only else {})
    body |= {} if manifest is None else {"Manifest": manifest}
    body |= {"Commands": _with_slashes(commands)} if commands or manifest is None else {}
    body |= {"RequestURLs": {"Events": request_url, "Interactivity": request_url}} if request_url else {}
    body |= {"Address": address or url} if address or request_url or _may_set_urls(manifest) else {}
    with api.exit_on_error():
        answer = api.send(url, "/team/bots", "POST", body)
        write_token(_variables(url, answer, address), out)
    output.echo(f"{name} was created. Its tokens are shown only once, and do not expire.", err=True)
    _show_next_steps(url, name, answer)


@bot.command("list", epilog=example("raft-chat bot list"))
@api.url_option
@api.json_array_option
def list_bots(url: str, as_json: bool) -> None:
    """List the bots."""
    with api.exit_on_error():
        bots = api.require_objects(url, api.ask(url, "/team/bots"), "Name", "Disabled", "HasTokens", "Commands")
    if as_json:
        click.echo(terminal.as_json(bots))
        return
    row = "{:<24}  {:<9}  {}".format
    output.echo(row("NAME", "STATE", "COMMANDS"))
    for each in bots:
        state = "disabled" if each["Disabled"] else "active" if each["HasTokens"] else "no tokens"
        output.echo(row(each["Name"], state, " ".join(each["Commands"])).rstrip())


@bot.command(
    "commands",
    epilog=example("raft-chat bot commands deploybot /deploy /rollback", "raft-chat bot commands deploybot --none"),
)
@api.url_option
@name_argument
@click.argument("commands", metavar="[COMMAND]...", nargs=-1)
@click.option("--none", is_flag=True, help="Remove all its commands.")
def set_commands(url: str, name: str, commands: tuple[str, ...], none: bool) -> None:
    """Replace the slash commands of the bot NAME."""
    if none == bool(commands):
        raise click.UsageError("give either commands or --none; `raft-chat bot list` shows the present ones")
    with api.exit_on_error():
        api.send(url, _path(name), "PATCH", {"Commands": _with_slashes(commands)})
    output.echo(f"{name} serves {' '.join(_with_slashes(commands)) or 'no commands'}.")


@bot.command("options", epilog=example("raft-chat bot options deploybot --manifest manifest.json"))
@api.url_option
@name_argument
@manifest_option
@click.option("--invited-only/--all-rooms", default=None, help="Whether it is only in the rooms to which it was added.")
@click.option("--emails/--no-emails", default=None, help="Whether it may read everybody's e-mail address.")
def set_options(url: str, name: str, manifest: Any, invited_only: bool | None, emails: bool | None) -> None:
    """Show or change the options of the bot NAME."""
    given = {"Manifest": manifest, "InvitedOnly": invited_only, "ReadsEmails": emails}
    body = {member: value for member, value in given.items() if value is not None}
    with api.exit_on_error():
        found = api.require_object(url, api.send(url, _path(name), "PATCH", body), *_FLAGS, "Shortcuts")
        shortcuts = api.require_objects(url, found["Shortcuts"], "Label")
    for member, label in _FLAGS.items():
        output.echo(f"{label:<24}{'yes' if found[member] else 'no'}")
    output.echo(f"{'shortcuts':<24}{', '.join(str(each['Label']) for each in shortcuts) or 'none'}")
    if isinstance(events := found.get("Subscriptions"), list):
        output.echo(f"{'gets only the events':<24}{', '.join(map(str, events)) or 'none'}")
    if manifest is not None:
        with api.exit_on_error():
            _show_next_steps(url, name, found)


@bot.command(
    "events",
    epilog=example("raft-chat bot events deploybot app_mention message.im", "raft-chat bot events deploybot --all"),
)
@api.url_option
@name_argument
@click.argument("events", metavar="[EVENT]...", nargs=-1, type=click.Choice(EVENT_NAMES))
@click.option("--all", "everything", is_flag=True, help="It gets all events, as at first.")
@click.option("--none", is_flag=True, help="It gets no events, only commands and clicks.")
def set_events(url: str, name: str, events: tuple[str, ...], everything: bool, none: bool) -> None:
    """Show or replace the events that the bot NAME gets.

    They have the names of Slack's subscriptions, and hold for HTTP and for Socket Mode.
    """
    if bool(events) + everything + none > 1:
        raise click.UsageError("give either events, --all or --none")
    body = {"Subscriptions": None} if everything else {"Subscriptions": events} if events or none else {}
    with api.exit_on_error():
        found = api.require_object(url, api.send(url, _path(name), "PATCH", body))
    output.echo(f"{name} gets {'all events' if 'Subscriptions' not in found else 'only some events'}.")
    for event in EVENT_NAMES:
        output.echo(f"{event:<34}{'yes' if _gets(found, event) else 'no'}")


def _gets(found: dict[str, Any], event: str) -> bool:
    return not isinstance(listed := found.get("Subscriptions"), list) or event in listed


@bot.command(
    "urls",
    epilog=example(
        "raft-chat bot urls deploybot https://bot.example.org/slack/events",
        "raft-chat bot urls deploybot --command /deploy https://ci.example.org/go",
    ),
)
@api.url_option
@name_argument
@click.argument("request_url", required=False)
@click.option("--events", metavar="URL", help="For events. An empty one removes it.")
@click.option("--interactivity", metavar="URL", help="For clicks, forms, shortcuts, and commands without their own.")
@click.option("--command", "commands", type=(str, str), metavar="COMMAND URL", multiple=True, help="May be repeated.")
@click.option("--none", is_flag=True, help="Remove all its URLs, and its signing secret.")
@address_option
def set_urls(
    url: str,
    name: str,
    request_url: str | None,
    events: str | None,
    interactivity: str | None,
    commands: tuple[tuple[str, str], ...],
    none: bool,
    address: str | None,
) -> None:
    """Show or change where the bot NAME is called by HTTP.

    REQUEST_URL replaces all its URLs, and an option changes one. With its first URL, a bot gets a signing secret.
    """
    given = {key: value for key, value in (("Events", events), ("Interactivity", interactivity)) if value is not None}
    if none and (request_url or given or commands):
        raise click.UsageError("give either URLs or --none")
    with api.exit_on_error():
        found = api.require_object(url, api.send(url, _path(name), "PATCH", {}))
        if is_changed := none or request_url or given or commands or address:
            urls: dict[str, Any] = {"Events": request_url, "Interactivity": request_url} if request_url else {}
            own = {f"/{command.removeprefix('/')}": to for command, to in commands}
            if request_url or own:
                urls["Commands"] = ({} if request_url else found.get("RequestURLs", {}).get("Commands", {})) | own
            body: dict[str, Any] = {"RequestURLs": urls | given} if urls or given or none else {}
            body |= {"Address": address or found.get("Address") or url} if address or not none else {}
            found = api.require_object(url, api.send(url, _path(name), "PATCH", body))
        _show_urls(url, found, err=bool(is_changed))  # Then only the secret is on stdout, to be added to a file.
        if is_changed:
            _show_next_steps(url, name, found)


def _show_urls(url: str, found: dict[str, Any], *, err: bool) -> None:
    if "RequestURLs" not in found:
        reaches = f" It reaches the chat at {found['Address']}." if "Address" in found else ""
        output.echo(f"It has no request URLs.{reaches}", err=err)
        return
    urls = api.require_object(url, found["RequestURLs"], "Events", "Interactivity", "Commands")
    rows = {"events": urls["Events"], "interactivity": urls["Interactivity"], **urls["Commands"]}
    for label, value in (rows | {"reaches the chat at": found.get("Address")}).items():
        output.echo(f"{label:<20} {value or 'none'}", err=err)


@bot.command(epilog=example("raft-chat bot status deploybot"))
@api.url_option
@name_argument
def status(url: str, name: str) -> None:
    """Show whether the bot NAME is connected, and its refused calls."""
    with api.exit_on_error():
        found = api.require_object(url, api.ask(url, f"{_path(name)}/status"), "Connected", "Waiting", "Refused")
        refused = api.require_objects(url, found["Refused"], "At", "Call", "Error", "Detail")
        reached = "connected" if found["Connected"] else "not connected"
        if "HTTP" in found and not any(found["Sockets"].values()):
            reached = "set up for HTTP"
        output.echo(f"{name} is {reached}. Waiting events: {found['Waiting']}.")
        if "HTTP" in found:
            _show_http_status(url, name, found["HTTP"])
            if found.get("Unacknowledged"):
                output.echo(f"Events that wait for a retry: {found['Unacknowledged']}.")
    for warning in found.get("Warnings", ()):
        _say(warning)
    for each in refused:
        output.echo(f"{each['At']}  {each['Call']}: {each['Error']}")
        _say(each["Detail"], indent="  ")


@bot.command("new-tokens", epilog=example("raft-chat bot new-tokens deploybot --out deploybot.env"))
@api.url_option
@name_argument
@address_option
@out_option
def new_tokens(url: str, name: str, address: str | None, out: str | None) -> None:
    """Replace the tokens of the bot NAME, and print its variables."""
    check_out(out)
    with api.exit_on_error():
        write_token(_variables(url, answer := api.send(url, f"{_path(name)}/tokens", "POST"), address), out)
        if address:
            api.send(url, _path(name), "PATCH", {"Address": address})
    output.echo(f"The old tokens of {name} have ended. The new ones are shown only once.", err=True)
    _show_next_steps(url, name, answer)


@bot.command(epilog=example("raft-chat bot disable deploybot"))
@api.url_option
@name_argument
def disable(url: str, name: str) -> None:
    """Stop the bot NAME until it is enabled again."""
    with api.exit_on_error():
        api.send(url, _path(name), "PATCH", {"Disabled": True})
    output.echo(f"{name} is disabled.")


@bot.command(epilog=example("raft-chat bot enable deploybot"))
@api.url_option
@name_argument
def enable(url: str, name: str) -> None:
    """Let the bot NAME work again, with the same tokens."""
    with api.exit_on_error():
        api.send(url, _path(name), "PATCH", {"Disabled": False})
    output.echo(f"{name} is enabled.")


@bot.command(epilog=example("raft-chat bot delete deploybot"))
@api.url_option
@name_argument
def delete(url: str, name: str) -> None:
    """Delete the bot NAME. Its messages stay."""
    with api.exit_on_error():
        api.send(url, _path(name), "DELETE")
    output.echo(f"{name} is deleted.")

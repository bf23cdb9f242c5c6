"""`raft-chat token …`: logins, and tokens for programs, over REST."""

from __future__ import annotations

import re
import sys
from typing import Any

import click

from raftchat.cli import api, lookalikes, output
from raftchat.cli.api import example
from raftchat.cli.param_types import Lifetime, Number
from raftchat.cli.secrets import check_out, out_option, password_option, read_password, write_token
from raftchat.console import terminal

EPILOG = """
\b
Examples:
  raft-chat token login alice --out alice.token
  export RAFTCHAT_TOKEN_FILE=alice.token
  raft-chat token create --label "deploy bot" --room ops --out bot.token
  raft-chat token list
  raft-chat token revoke 4711
  raft-chat token logout

Commands about your own account need its token: RAFTCHAT_TOKEN_FILE names its file, or RAFTCHAT_TOKEN holds it. An
administrator may act for others with --user, and so may root on a server, without a token. A token from `create` can
neither create tokens nor revoke those of its own account.

Exit codes: 0 done, 1 refused, or no node answered, 2 wrong usage.
"""


@click.group(epilog=EPILOG)
def token() -> None:
    """Log in and out; create, list and revoke tokens."""


user_option = click.option("--user", help="Act for this account (administrators only).")


def _account_path(user: str | None) -> str:
    return "/me" if user is None else api.user_path(user)


def _with_token(url: str, answer: Any) -> dict[str, Any]:
    """Return `answer` if its token is safe for stdout and headers. Otherwise raise RequestFailed."""
    found = api.require_object(url, answer, "Token", "ExpiresAt")
    if not re.fullmatch(r"[!-~]+", str(found["Token"])):
        raise api.RequestFailed(f"the server at {url} is not raft-chat")
    return found


@token.command(
    epilog=example("raft-chat token login alice --out alice.token", "export RAFTCHAT_TOKEN_FILE=alice.token")
)
@api.url_option
@click.argument("name")
@password_option()
@click.option("--code", help="A code of the account's authenticator app, or a recovery code.  [default: a prompt]")
@out_option
def login(url: str, name: str, password_file: str | None, code: str | None, out: str | None) -> None:
    """Log in with NAME or a mail address, and get a token.

    If your second factor is a passkey, get a code in the web client, under "Two-step login".
    """
    check_out(out)
    password = read_password(password_file)
    body = {"User": name, "Password": password} | ({"Code": code} if code else {})
    with api.exit_on_error():
        answer = _with_token(url, _log_in(url, body))
    write_token(answer["Token"], out)
    used = "" if out is None else f" Commands use it by RAFTCHAT_TOKEN_FILE={out}."
    output.echo(f"Logged in as {answer['User']} until {answer['ExpiresAt']}.{used}", err=True)
    if answer.get("FactorRequired"):
        output.echo("The team requires a second factor. Set one up first: raft-chat factor add-app", err=True)


def _log_in(url: str, body: dict[str, Any]) -> Any:
    # Send no token: the current one may be invalid, or its file may be the one that `login` writes.
    try:
        return api.send(url, "/login", "POST", body, as_guest=True)
    except api.RequestFailed as error:
        if error.code != "code_required" or not sys.stdin.isatty():
            raise
    code = click.prompt("Code of your authenticator app, or a recovery code", err=True)
    return api.send(url, "/login", "POST", body | {"Code": code}, as_guest=True)


@token.command(epilog=example("raft-chat token logout"))
@api.url_option
def logout(url: str) -> None:
    """End the session of the current token."""
    with api.exit_on_error():
        api.send(url, "/logout", "POST")
    click.echo("The token is no longer valid.")


@token.command(
    epilog=example(
        'raft-chat token create --label "deploy bot" --room ops --out bot.token',
        "raft-chat token create --label assistant --read-only",
        "raft-chat token create --user bob --expires-in 30d",
    )
)
@api.url_option
@user_option
@click.option("--label", default="", help="A note on the token's purpose.")
@click.option("--room", "rooms", multiple=True, help="Limit the token to this room. May be repeated.")
@click.option("--read-only", is_flag=True, help="The token can read, but changes nothing.")
@click.option("--expires-in", type=Lifetime(), help="Lifetime, such as 30d.  [default: 90d]")
@out_option
def create(
    url: str,
    user: str | None,
    label: str,
    rooms: tuple[str, ...],
    read_only: bool,
    expires_in: str | None,
    out: str | None,
) -> None:
    """Create a token for a program."""
    check_out(out)
    body = {"Label": label, "Rooms": list(rooms) or None, "ExpiresIn": expires_in, "ReadOnly": read_only}
    with api.exit_on_error(), lookalikes.hints(url, user=user):
        for room in rooms:
            lookalikes.refuse_misspelt(url, room)
        answer = _with_token(url, api.send(url, f"{_account_path(user)}/tokens", "POST", body))
    write_token(answer["Token"], out)
    output.echo(f"Token {answer['ID']} lasts until {answer['ExpiresAt']}.", err=True)


@token.command("list", epilog=example("raft-chat token list", "raft-chat token list --user bob --json"))
@api.url_option
@user_option
@api.json_array_option
def list_tokens(url: str, user: str | None, as_json: bool) -> None:
    """List the sessions and tokens of an account."""
    with api.exit_on_error(), lookalikes.hints(url, user=user):
        answer = api.ask(url, f"{_account_path(user)}/sessions")
        sessions = api.require_objects(url, answer, "ID", "Kind", "Label", "Rooms", "ExpiresAt", "Current")
    if as_json:
        click.echo(terminal.as_json(sessions))
        return
    output.echo(f"{'ID':>12}  {'KIND':<5}  {'UNTIL':<24}  {'ROOMS':<16}  LABEL")
    for session in sessions:
        rooms = "all" if session["Rooms"] is None else ",".join(session["Rooms"])
        label = session["Label"] + (" (read-only)" if session.get("ReadOnly") else "")
        if "CreatedBy" in session:
            label += f" (created by {session['CreatedBy'] or 'an administrator'})"
        label += " (this one)" if session["Current"] else ""
        output.echo(f"{session['ID']:>12}  {session['Kind']:<5}  {session['ExpiresAt']:<24}  {rooms:<16}  {label}")


@token.command(epilog=example("raft-chat token revoke 4711", "raft-chat token revoke --user bob 4711"))
@api.url_option
@user_option
@click.argument("session", metavar="ID", type=Number(1))
def revoke(url: str, user: str | None, session: int) -> None:
    """Revoke the session or token ID."""
    with api.exit_on_error(), lookalikes.hints(url, user=user):
        api.send(url, f"{_account_path(user)}/sessions/{session}", "DELETE")
    output.echo(f"{session} is revoked.")

"""`raft-chat user …`: lists and changes accounts, over the REST API of any node."""

from __future__ import annotations

from typing import Any
from urllib.parse import urlencode

import click

from raftchat.cli import api, lookalikes, output
from raftchat.cli.api import example
from raftchat.cli.secrets import password_option, read_password, try_password
from raftchat.config import Config
from raftchat.console import terminal

PAGE = Config().users_limit_max

EPILOG = """
\b
Examples:
  raft-chat user add alice --admin
  raft-chat user add bob --password-file bob.txt
  raft-chat user list --json | jq -r '.[] | select(.Disabled) | .User'
  raft-chat user role bob admin
  raft-chat user disable bob
  raft-chat user reset bob
  raft-chat user delete bob
  raft-chat user password

Create the first administrator on a node's machine. After that, all commands except `password` need an administrator's
token: RAFTCHAT_TOKEN_FILE names its file (`raft-chat token login`), or RAFTCHAT_TOKEN holds it. Passwords come from a
prompt or a file.

Exit codes: 0 done, 1 refused, or no node answered, 2 wrong usage.
"""


@click.group(epilog=EPILOG)
def user() -> None:
    """List and change accounts."""


@user.command(epilog=example("raft-chat user add alice --admin", "raft-chat user add bob --password-file bob.txt"))
@api.url_option
@click.argument("name")
@click.option("--admin", is_flag=True, help="Make the account an administrator.")
@password_option()
def add(url: str, name: str, admin: bool, password_file: str | None) -> None:
    """Create an account."""
    password = read_password(password_file, confirm=True)
    with api.exit_on_error():
        api.send(url, "/users", "POST", {"User": name, "Password": password, "Role": "admin" if admin else "member"})
    output.echo(f"{name} has an account{' and may administer' if admin else ''}.")


@user.command("list", epilog=example("raft-chat user list --json | jq -r '.[] | select(.Disabled) | .User'"))
@api.url_option
@api.json_array_option
def list_users(url: str, as_json: bool) -> None:
    """List all accounts in order of name."""
    users: list[dict[str, Any]] = []
    with api.exit_on_error():
        page = None
        while page is None or len(page) == PAGE:
            query = {"limit": PAGE} | ({"after": users[-1]["User"]} if users else {})
            answer = api.ask(url, f"/users?{urlencode(query)}")
            page = api.require_objects(url, answer, "User", "Role", "Disabled", "Sessions", "CreatedAt")
            users += page
    if as_json:
        click.echo(terminal.as_json(users))
        return
    output.echo(f"{'ROLE':<8} {'STATE':<9} {'SESSIONS':>8}  {'SINCE':<24}  NAME")
    for found in users:
        state = "disabled" if found["Disabled"] else "active"
        output.echo(f"{found['Role']:<8} {state:<9} {found['Sessions']:>8}  {found['CreatedAt']:<24}  {found['User']}")


@user.command(epilog=example("raft-chat user disable bob"))
@api.url_option
@click.argument("name")
def disable(url: str, name: str) -> None:
    """End all sessions of NAME, and refuse new logins."""
    with api.exit_on_error(), lookalikes.hints(url, user=name):
        api.send(url, f"{api.user_path(name)}/disable", "POST")
    output.echo(f"{name} is disabled.")


@user.command(epilog=example("raft-chat user enable bob"))
@api.url_option
@click.argument("name")
def enable(url: str, name: str) -> None:
    """Let NAME log in again."""
    with api.exit_on_error(), lookalikes.hints(url, user=name):
        api.send(url, f"{api.user_path(name)}/enable", "POST")
    output.echo(f"{name} is enabled.")


@user.command(epilog=example("raft-chat user delete bob"), short_help="Delete the account of NAME permanently.")
@api.url_option
@click.argument("name")
def delete(url: str, name: str) -> None:
    """Delete the account of NAME permanently. Anybody may then take the name.

    Its messages stay, without an owner. Private rooms that have no other member are deleted.
    """
    with api.exit_on_error(), lookalikes.hints(url, user=name):
        api.send(url, api.user_path(name), "DELETE")
    output.echo(f"{name} has no account any more.")


@user.command(epilog=example("raft-chat user role bob admin"))
@api.url_option
@click.argument("name")
@click.argument("role", type=click.Choice(["admin", "member"], case_sensitive=False))
def role(url: str, name: str, role: str) -> None:
    """Make NAME an administrator or a plain member."""
    with api.exit_on_error(), lookalikes.hints(url, user=name):
        api.send(url, f"{api.user_path(name)}/role", "PUT", {"Role": role})
    output.echo(f"{name} is {'an administrator' if role == 'admin' else 'a member'}.")


@user.command(epilog=example("raft-chat user reset bob", "raft-chat user reset bob --password-file new.txt"))
@api.url_option
@click.argument("name")
@password_option()
def reset(url: str, name: str, password_file: str | None) -> None:
    """Set a new password for NAME, and end all its sessions."""
    password = read_password(password_file, prompt="New password", confirm=True)
    with api.exit_on_error(), lookalikes.hints(url, user=name):
        api.send(url, f"{api.user_path(name)}/password", "PUT", {"Password": password})
    output.echo(f"{name} has another password.")


@user.command(
    epilog=example(
        "raft-chat user password", "raft-chat user password --password-file old.txt --new-password-file new.txt"
    )
)
@api.url_option
@password_option()
@password_option("--new-password-file")
def password(url: str, password_file: str | None, new_password_file: str | None) -> None:
    """Change your password, and end all other logins."""
    old = read_password(password_file, prompt="Old password")
    new = read_password(new_password_file, prompt="New password", confirm=True)
    with api.exit_on_error():
        try_password(
            password_file, old, lambda old: api.send(url, "/me/password", "PUT", {"Password": old, "NewPassword": new})
        )
    click.echo("The password is changed.")

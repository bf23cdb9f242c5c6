"""`raft-chat user …`: lists and changes accounts, over the REST API of any node."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import nullcontext
from typing import Any
from urllib.parse import quote, urlencode, urlsplit

import click

from raftchat.cli import api, grants, handover, lookalikes, output, team
from raftchat.cli.address_lists import Address
from raftchat.cli.api import example
from raftchat.cli.consent import require_consent
from raftchat.cli.param_types import Lifetime
from raftchat.cli.secrets import password_option, read_password
from raftchat.cli.until import NEVER, end_text, until_option
from raftchat.config import Config
from raftchat.console import terminal
from raftchat.console.exits import RUNTIME
from raftchat.peers.listen import is_loopback

PAGE = Config().users_limit_max
_PROFILE = {"display_name": "DisplayName", "title": "Title", "status": "Status", "email": "Email"}
_MAILED = {
    "confirmation": "A link is on its way to the address, which gets the person's mails once they have opened it.",
    "personal link": "The personal link is on its way to the new address. The former link has ended.",
    "not yet": "The person cannot log in yet. `raft-chat mail links` mails them their link.",
    "failed": (
        "The address could not be mailed a link. The person can ask for one under Settings › Notifications. If they"
        " cannot log in yet, run `raft-chat mail links`."
    ),
}
_ROLES = {"admin": "an administrator", "member": "a member", "external": "external"}
_REVOKED = {
    "account": "disabled. Check its grants too.",
    "bot": "revoked. To use the bot again: raft-chat bot new-tokens NAME",
    "sign-on": "revoked. If a thief could use it until now, reset once more.",
}

EPILOG = f"""
\b
Examples:
  raft-chat user add alice --admin
  raft-chat user add bob --password-file bob.txt
  raft-chat user list --json | jq -r '.[] | select(.Disabled) | .User'
  raft-chat user role bob admin
  raft-chat user profile bob --name "Bob Ross"
  raft-chat user disable bob --successor carol
  raft-chat user reset-link bob
  raft-chat user reset bob
  raft-chat user reset alice --factors
  raft-chat user grants bob
  raft-chat user confirm hook-4711
  raft-chat user revoke hook-4711
  raft-chat user delete bob
  raft-chat user password

{api.WHO_ADMINISTERS}

Create the first administrator on a server. Passwords come from a prompt or a file.

Exit codes: 0 done, 1 refused, or no node answered, 2 wrong usage.
"""

take_hooks_option = click.option(
    "--take-hooks", is_flag=True, help="Make the account's hooks your own, so that they keep working."
)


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
    if admin:
        with api.exit_on_error():
            is_closed = api.require_object(url, api.ask(url, "/team/profile"), "Closed")["Closed"]
        for line in [team.CLOSED] if is_closed else [team.OPEN, "`raft-chat team close` admits only invited people."]:
            output.echo(line, err=True)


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
        state = "disabled" if found["Disabled"] else "bot" if found.get("Bot") else "active"
        name = f"{found['User']} ({found['DisplayName']})" if "DisplayName" in found else found["User"]
        name = f"{name}, {end_text(found['Until'])}" if "Until" in found else name
        name += ", second factor" * bool(found.get("SecondFactor"))
        name += f", being renamed ({found['Renaming']['Amended']:,} messages done)" if "Renaming" in found else ""
        output.echo(f"{found['Role']:<8} {state:<9} {found['Sessions']:>8}  {found['CreatedAt']:<24}  {name}")


@user.command(epilog=example('raft-chat user profile bob --name "Bob Ross" --title Painter --status ""'))
@api.url_option
@click.argument("name")
@click.option("--name", "display_name", metavar="TEXT", help="The name that others see.")
@click.option("--title", metavar="TEXT", help="What the person does.")
@click.option("--status", metavar="TEXT", help="A short note beside the name.")
@click.option("--email", type=Address(), help="It logs in like the name. Only the person and administrators see it.")
@click.option("--yes", is_flag=True, help="Do not ask if another account has that address.")
def profile(url: str, name: str, yes: bool, **texts: str | None) -> None:
    """Show or change the profile of NAME. An empty text is removed."""
    body = {_PROFILE[option]: text for option, text in texts.items() if text is not None}
    with api.exit_on_error(), lookalikes.hints(url, user=name):
        answer = _put_profile(url, name, body, yes=yes) if body else {}
        (found,) = api.require_objects(url, [api.ask(url, api.user_path(name))], "User")
    for member in ("User", *_PROFILE.values()):
        output.echo(f"{member:<12} {found.get(member, '-')}")
    if "ConfirmedEmail" in found:
        output.echo(f"{'Confirmed':<12} {found['ConfirmedEmail']}")
    if mailed := _MAILED.get(api.require_object(url, answer).get("Mailed", "")):
        output.say(mailed, err=True)


def _put_profile(url: str, name: str, body: dict[str, str], *, yes: bool) -> Any:
    """Send the change, and ask if the address is another account's. Raises RequestFailed."""
    path = f"{api.user_path(name)}/profile"
    try:
        return api.send(url, path, "PUT", body)
    except api.RequestFailed as error:
        if error.code != "email_taken":
            raise
        output.say(f"The address belongs to the account {error.values['name']}.", err=True)
    if not yes:
        require_consent(f"Give it to {name} too? Whoever reads it may be mailed a link for {name}.")
    return api.send(url, f"{path}?shared=true", "PUT", body)


@user.command(
    epilog=example("raft-chat user disable bob --successor carol", "raft-chat user disable eve --delete-messages")
)
@api.url_option
@click.argument("name")
@click.option("--successor", metavar="NAME", help="Who gets the rooms, groups, hooks, reminders and open tasks.")
@take_hooks_option
@click.option("--delete-messages", is_flag=True, help="For spam: also delete all its messages. This cannot be undone.")
def disable(url: str, name: str, successor: str | None, take_hooks: bool, delete_messages: bool) -> None:
    """End all sessions of NAME, and refuse new logins.

    Without a successor, its hooks and reminders stop. The command lists what stops, and what goes on working. To name
    a successor later, run it again.
    """
    if take_hooks and delete_messages:
        raise click.UsageError("--delete-messages also deletes what the hooks posted. Use --take-hooks alone first.")
    if successor and (take_hooks or delete_messages):
        raise click.UsageError("--successor also hands over the hooks. Use it without the other options.")
    path = api.user_path(name)
    if successor:  # Hand over before disabling, so that the hooks miss no post.
        with api.exit_on_error():
            handover.hand_over(url, name, successor)
    with api.exit_on_error(), lookalikes.hints(url, user=name), grants.reported(url, name, "disable"):
        if delete_messages:
            api.send(url, f"{path}/messages", "DELETE")
        else:
            api.send(url, f"{path}/disable", "POST")
        output.echo(f"{name} is disabled.{' The cluster is deleting the messages.' if delete_messages else ''}")
        hooks = _hooks_of(url, path, are_needed=take_hooks)
        for hook in hooks:
            state = "is suspended" if hook["MayTake"] else "is suspended: you are not in that private room"
            if take_hooks and hook["MayTake"]:
                api.send(url, f"{path}/hooks/{hook['ID']}/take-over", "POST")
                state = "is yours now"
            output.echo(f"The {_hook_text(hook)} {state}.")
        if not take_hooks and not delete_messages and any(hook["MayTake"] for hook in hooks):
            output.echo("To keep hooks working, run this again with --take-hooks.")
        if not successor:
            handover.report_left_behind(url, name)


@user.command(epilog=example("raft-chat user rename bob robert"))
@api.url_option
@click.argument("name")
@click.argument("new_name")
def rename(url: str, name: str, new_name: str) -> None:
    """Give the account NAME another name.

    Its messages and the mentions of it follow. Its logins, tokens and rooms stay, and nobody else gets the old name.
    """
    with api.exit_on_error(), lookalikes.hints(url, user=name):
        api.send(url, f"{api.user_path(name)}/rename", "POST", {"Name": new_name})
    output.echo(f"{name} is now {new_name}.")


def _hook_text(hook: dict[str, Any]) -> str:
    return f"hook {hook['ID']} ({hook['Label'] or 'no label'}) in {hook['RoomName']}"


def _hooks_of(url: str, path: str, *, are_needed: bool) -> list[dict[str, Any]]:
    """Return an account's hooks. Unless they `are_needed`, a failed request gives none.

    It fails for an administrator who has just disabled their own account.
    """
    try:
        return api.require_objects(url, api.ask(url, f"{path}/hooks"), "ID", "RoomName", "Label", "MayTake")
    except api.RequestFailed:
        if are_needed:
            raise
        return []


@user.command(epilog=example("raft-chat user enable bob"))
@api.url_option
@click.argument("name")
def enable(url: str, name: str) -> None:
    """Let NAME log in again."""
    with api.exit_on_error(), lookalikes.hints(url, user=name), grants.reported(url, name, "enable"):
        api.send(url, f"{api.user_path(name)}/enable", "POST")
        output.echo(f"{name} is enabled.")


@user.command(
    epilog=example("raft-chat user delete bob --dry-run", "raft-chat user delete bob --take-hooks"),
    short_help="Delete the account of NAME permanently.",
)
@api.url_option
@click.argument("name")
@take_hooks_option
@click.option("--dry-run", is_flag=True, help="Only show what would be deleted or stop working.")
@click.option("--yes", is_flag=True, help="Delete its rooms and hooks without asking.")
def delete(url: str, name: str, take_hooks: bool, dry_run: bool, yes: bool) -> None:
    """Delete the account of NAME permanently. Anybody may then take the name.

    Its messages stay, without an owner. Its hooks are deleted, and so are private rooms that have no other member. The
    command names them and asks first. Without a terminal, it then needs --yes.
    """
    path = api.user_path(name)
    with api.exit_on_error(), lookalikes.hints(url, user=name):
        hooks = _hooks_of(url, path, are_needed=take_hooks)
        taken = [hook for hook in hooks if take_hooks and hook["MayTake"]]
        losses = _sole_rooms(url, path) + [f"the {_hook_text(hook)}" for hook in hooks if hook not in taken]
        if losses:
            output.echo(f"Deleting {name} also deletes:", err=True)
            for loss in losses:
                output.echo(f"  {loss}", err=True)
            if not (yes or dry_run):
                output.echo("To keep a room, add a member to it. To keep hooks, use --take-hooks.", err=True)
                require_consent("Delete for good?")
        with grants.reported(url, name, "delete", "Would stop:" if dry_run else "Stopped:"):
            if dry_run:
                output.echo("Nothing was changed.")
                return
            for hook in taken:
                api.send(url, f"{path}/hooks/{hook['ID']}/take-over", "POST")
                output.echo(f"The {_hook_text(hook)} is yours now.")
            api.send(url, path + "?delete_rooms=true" * (yes or bool(losses)), "DELETE")
            output.echo(f"{name} has no account any more.")


def _sole_rooms(url: str, path: str) -> list[str]:
    rooms = api.require_objects(url, api.ask(url, f"{path}/sole-rooms"), "RoomName", "Messages", "Direct")
    return [
        f"the {'notes or direct' if room['Direct'] else 'private'} room {room['RoomName']}"
        f" ({room['Messages']} message{'s' * (room['Messages'] != 1)})"
        for room in rooms
    ]


@user.command(
    "grants", epilog=example("raft-chat user grants bob"), short_help="List what NAME made that gives access."
)
@api.url_option
@click.argument("name", required=False)
@api.json_array_option
def list_grants(url: str, name: str | None, as_json: bool) -> None:
    """List what NAME made that gives access: tokens, links, hooks, sign-on and accounts. Without NAME: your own."""
    with api.exit_on_error(), lookalikes.hints(url, user=name):
        found = grants.fetch(url, name)
    if as_json:
        click.echo(terminal.as_json(found))
        return
    for grant in ({"ID": "ID", "CreatedAt": "SINCE", "Description": "WHAT"}, *found):
        output.echo(grants.line(grant))


@user.command(epilog=example("raft-chat user revoke hook-4711 bot-17"), short_help="End what `user grants` lists.")
@api.url_option
@click.argument("ids", metavar="ID...", nargs=-1, required=True)
def revoke(url: str, ids: tuple[str, ...]) -> None:
    """End what `user grants` lists. A bot loses its tokens, and an account is disabled.

    An API token may not do this. If one ID fails, the others are still revoked.
    """
    _change_grants(url, ids, "DELETE", "", lambda id: _REVOKED.get(id.rpartition("-")[0], "revoked."))


@user.command(epilog=example("raft-chat user confirm hook-4711 mail-17"), short_help="Resume suspended grants.")
@api.url_option
@click.argument("ids", metavar="ID...", nargs=-1, required=True)
def confirm(url: str, ids: tuple[str, ...]) -> None:
    """Let grants work again that a reset or their maker's leaving has suspended. `user grants` lists them.

    Confirm only what its owner knows: the rest may be a thief's. An API token may not do this.
    """
    _change_grants(url, ids, "POST", "/confirm", lambda id: "confirmed.")


def _change_grants(url: str, ids: tuple[str, ...], method: str, suffix: str, done: Callable[[str], str]) -> None:
    has_failed = False
    for id in ids:
        try:
            api.send(url, f"/team/grants/{quote(id, safe='', errors='replace')}{suffix}", method)
        except api.RequestFailed as error:
            output.echo(f"Error: {id}: {error}", err=True, is_bad=True)
            has_failed = True
        else:
            output.echo(f"{id} is {done(id)}")
    if has_failed:
        raise SystemExit(RUNTIME)


@user.command(epilog=example("raft-chat user role bob admin", "raft-chat user role eve external --until 2030-03-31"))
@api.url_option
@click.argument("name")
@click.argument("role", type=click.Choice([*_ROLES], case_sensitive=False))
@until_option
def role(url: str, name: str, role: str, until: str | None) -> None:
    """Make NAME an administrator, a member, or external.

    An external person keeps their private rooms, and loses the public ones: `room add-person` gives one back.
    Their last day stays, unless you give --until.
    """
    report = nullcontext() if role == "admin" else grants.reported(url, name, "demote")
    with api.exit_on_error(), lookalikes.hints(url, user=name), report:
        body = {"Role": role, **({"Until": None if until == NEVER else until} if until else {})}
        api.send(url, f"{api.user_path(name)}/role", "PUT", body)
        if role == "external" and until in (None, NEVER):
            until = _end_of(url, name)
        end = f", {end_text(until)}" if role == "external" else ""
        output.echo(f"{name} is {_ROLES[role]}{end}.")


def _end_of(url: str, name: str) -> str | None:
    """None if the account has no end, or that cannot be asked, as after making one's own account external."""
    try:
        return api.require_object(url, api.ask(url, api.user_path(name))).get("Until")
    except api.RequestFailed:
        return None


@user.command(
    epilog=example("raft-chat user reset bob --password-file new.txt", "raft-chat user reset alice --factors")
)
@api.url_option
@click.argument("name")
@password_option()
@click.option("--factors", is_flag=True, help="Also remove its authenticator app, passkeys and recovery codes.")
def reset(url: str, name: str, password_file: str | None, factors: bool) -> None:
    """Set a new password for NAME, and end all its sessions.

    What a thief could have set up, such as hooks, passkeys or a mail address, is suspended until NAME confirms it. The
    command lists it. If no administrator can log in, run it as root on any server.
    """
    with api.exit_on_error(), lookalikes.hints(url, user=name):
        if factors:
            _require_other_account(url, name)
            output.echo(f"{name} will get a new password, and lose all second factors and sessions.", err=True)
        password = read_password(password_file, prompt="New password", confirm=True)
        with grants.reported(url, name, "reset", without_passkeys=factors):
            # The password comes first: if only one step succeeds, the old one alone must not open the account.
            api.send(url, f"{api.user_path(name)}/password", "PUT", {"Password": password})
            output.echo(f"{name} has another password.")
            if factors:
                _remove_factors(url, name)
            elif _has_factor(url, name):
                output.echo("A login still needs the second factor.", err=True)
                output.echo("If that is lost or a thief's, add --factors.", err=True)


def _require_other_account(url: str, name: str) -> None:
    """Raise RequestFailed if the account is missing, or is the token's own. Its reset would end the token halfway."""
    account = api.require_object(url, api.ask(url, api.user_path(name)), "User")
    if api.token() is not None and api.require_object(url, api.ask(url, "/me"), "User")["User"] == account["User"]:
        raise api.RequestFailed(
            "a token cannot remove its own account's factors. Run this as root on a server, without --url, after "
            "`unset RAFTCHAT_URL RAFTCHAT_TOKEN RAFTCHAT_TOKEN_FILE`"
        )


def _remove_factors(url: str, name: str) -> None:
    try:
        api.send(url, f"{api.user_path(name)}/factors", "DELETE")
    except api.RequestFailed as error:
        raise api.RequestFailed(f"the second factors are not removed yet: {error}", error.code) from None
    output.echo(f"{name} has no second factor any more.")
    output.echo("Next: log in, and set up a new one under Settings › Two-step login.", err=True)


def _has_factor(url: str, name: str) -> bool:
    """Whether the account has a second factor. False if that cannot be asked, as after a reset of one's own."""
    try:
        return bool(api.require_object(url, api.ask(url, api.user_path(name))).get("SecondFactor"))
    except api.RequestFailed:
        return False


@user.command(
    "reset-link",
    epilog=example("raft-chat user reset-link bob --address https://chat.example.org"),
    short_help="Print a link with which NAME gets into the account.",
)
@api.url_option
@click.argument("name")
@click.option("--expires-in", type=Lifetime(), help="Lifetime, such as 30d.  [default: 7d]")
@click.option("--address", help="Where people reach the chat.  [default: from --public-urls of the node, else --url]")
def reset_link(url: str, name: str, expires_in: str | None, address: str | None) -> None:
    """Print a link with which NAME chooses a password, or connects single sign-on.

    It works once, and replaces an earlier link. The old password works until then.
    """
    body = {"ExpiresIn": expires_in, **({"Address": address} if address else {})}
    report = grants.reported(url, name, "reset", "Stops when the link is used:")
    with api.exit_on_error(), lookalikes.hints(url, user=name), report:
        answer = api.send(url, f"{api.user_path(name)}/reset-link", "POST", body)
        made = api.require_object(url, answer, "URL", "ExpiresAt")
        output.echo(str(made["URL"]))
        output.echo(f"Send it only to {name}. It works once, until {made['ExpiresAt']}.", err=True)
        if is_loopback(urlsplit(str(made["URL"])).hostname or ""):
            output.echo("It works only on this computer. For others, give --address.", err=True)


@user.command(epilog=example("raft-chat user unlink bob"), short_help="Separate NAME from single sign-on.")
@api.url_option
@click.argument("name")
def unlink(url: str, name: str) -> None:
    """Unlink NAME from single sign-on, and end its logins through the provider."""
    with api.exit_on_error(), lookalikes.hints(url, user=name):
        api.send(url, f"{api.user_path(name)}/sign-on", "DELETE")
    output.echo(f"{name} is not linked to single sign-on any more.")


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
    with api.exit_on_error(), grants.reported(url, None, "password"):
        api.send(url, "/me/password", "PUT", {"Password": old, "NewPassword": new})
        click.echo("The password is changed.")

"""`raft-chat room …`: lists rooms, and manages their settings and members, over the REST API of any node."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any
from urllib.parse import quote, urlencode

import click

from raftchat.cli import api, lookalikes, output
from raftchat.cli.api import example
from raftchat.common.units import format_size
from raftchat.console import terminal

PAGE = 1000
MEMBER_FIELDS = ("User", "Role", "Since")

EPILOG = """
\b
Examples:
  raft-chat room list
  raft-chat room list --prefix team-
  raft-chat room list --json | jq -r '.[] | select(.Messages > 1000) | .Name'

Exit codes: 0 done, 1 refused, or no node answered, 2 wrong usage.
"""
_MERGE_COUNTS = {
    "People": "people who join",
    "NewReaders": "new readers of something private",
    "Hooks": "hooks that move",
    "PeopleLeft": "external people left behind",
    "HooksLeft": "hooks that stop",
    "HooksRefused": "hooks that may not post announcements",
    "TokensLeft": "tokens only for the archived room",
    "ScheduledLeft": "scheduled messages that fail",
}


@click.group(
    epilog=example(
        "raft-chat room list",
        "raft-chat room create ops",
        "raft-chat room set launch --title 'Launch 2026' --archived",
        "raft-chat room private board",
        "raft-chat room add-member board bob --owner",
        "raft-chat room members board",
        "raft-chat room remove-member board bob",
        "raft-chat room deleted",
    )
    + f"\n\n{api.WHO_ADMINISTERS} An owner's token works for their room. Even root needs a person's token for "
    "`private`, and for `add-person` and `remove-person` unless USER is external.",
)
def room() -> None:
    """List and create rooms, and manage their settings and members."""


def _path(name: str) -> str:
    return f"/rooms/{quote(name, safe='')}"


def _member_path(name: str, user: str, kind: str = "members") -> str:
    return f"{_path(name)}/{kind}/{quote(user, safe='')}"


@room.command(
    "set", epilog=example("raft-chat room set news --title News --announcements", "raft-chat room set old --archived")
)
@api.url_option
@click.argument("name")
@click.option("--title", help="Shown instead of NAME. Both work as addresses, and so do former titles. Empty: none.")
@click.option("--archived/--not-archived", default=None, help="An archived room is read, but not written in.")
@click.option("--announcements/--no-announcements", default=None, help="Only owners and administrators can post.")
@click.option("--task-per-thread/--no-task-per-thread", default=None, help="Each new thread is an open task.")
def set_settings(
    url: str,
    name: str,
    title: str | None,
    archived: bool | None,
    announcements: bool | None,
    task_per_thread: bool | None,
) -> None:
    """Change the settings of the room NAME, and show them."""
    given = {"Title": title, "Archived": archived, "Announcements": announcements}
    with api.exit_on_error(), lookalikes.hints(url, room=name):
        change = {member: value for member, value in given.items() if value is not None}
        if task_per_thread is not None:  # Not in `given`, because the answer of a node of 0.6.0 lacks it.
            change["TaskPerThread"] = task_per_thread
        now = api.require_object(url, api.send(url, f"{_path(name)}/settings", "PUT", change), *given)
    output.echo(f"title:         {now['Title'] or '(none)'}")
    output.echo(f"archived:      {'yes' if now['Archived'] else 'no'}")
    output.echo(f"announcements: {'yes' if now['Announcements'] else 'no'}")
    if now.get("TaskPerThread"):
        output.echo("tasks:         one for each thread")


@room.command("free-title", epilog=example("raft-chat room free-title launch 'Launch 2026'"))
@api.url_option
@click.argument("name")
@click.argument("title")
def free_title(url: str, name: str, title: str) -> None:
    """Free a former TITLE of the room NAME for other rooms.

    Links and programs that use the title no longer reach this room.
    """
    with api.exit_on_error(), lookalikes.hints(url, room=name):
        api.send(url, f"{_path(name)}/aliases/{quote(title.replace('/', '-'), safe='')}", "DELETE")
    output.echo(f"{title!r} no longer leads to {name!r}.")


@room.command(epilog=example("raft-chat room merge design-old design --dry-run"))
@api.url_option
@click.argument("name")
@click.argument("into")
@click.option("--dry-run", is_flag=True, help="Only count, and change nothing.")
@click.option("--show-to-more", is_flag=True, help="Merge although more people would read something private.")
def merge(url: str, name: str, into: str, dry_run: bool, show_to_more: bool) -> None:
    """Merge the room NAME into the room INTO.

    Its people and hooks go there. NAME is archived with its messages.
    """
    path = f"{_path(name)}/merge{'?dry_run=true' if dry_run else ''}"
    with api.exit_on_error(), lookalikes.hints(url, room=name):
        answer = api.send(url, path, "POST", {"Into": into, "ShowToMore": show_to_more})
        counts = api.require_object(url, answer, *_MERGE_COUNTS)
    for member, label in _MERGE_COUNTS.items():
        output.echo(f"{label + ':':<36}{counts[member]}")


@room.command(epilog=example("raft-chat room defaults general news", "raft-chat room defaults --all"))
@api.url_option
@click.argument("names", nargs=-1, metavar="[NAME]...")
@click.option("--all", "is_all", is_flag=True, help="New people start in all public rooms.")
@click.option("--none", "is_none", is_flag=True, help="New people start only in the rooms of their invite.")
def defaults(url: str, names: tuple[str, ...], is_all: bool, is_none: bool) -> None:
    """Show or replace the public rooms in which new people start.

    For administrators. Those who are already members keep their rooms.
    """
    choices = bool(names) + is_all + is_none
    if choices > 1:
        raise click.UsageError("Give only one of: names of rooms, --all, --none.")
    with api.exit_on_error():
        change = {"Rooms": None if is_all else list(names)} if choices else None
        answer = api.send(url, "/team/default-rooms", "PUT" if choices else "GET", change)
        now = api.require_object(url, answer, "Rooms", "Skipped")
    if now["Rooms"] is None:
        output.echo("New people start in all public rooms.")
        return
    output.echo("New people start in the rooms of their invite" + (", and in:" if now["Rooms"] else "."))
    for name in now["Rooms"]:
        output.echo(f"  {name}" + " (archived or deleted, so nobody joins it)" * (name in now["Skipped"]))


@room.command(epilog=example("raft-chat room create ops"))
@api.url_option
@click.argument("name")
def create(url: str, name: str) -> None:
    """Create the public room NAME. For a private one, use `private`."""
    with api.exit_on_error():
        lookalikes.refuse_misspelt(url, name)
        made = api.require_object(url, api.send(url, _path(name), "PUT", {"Create": True}), "Private")
    if made["Private"]:
        raise click.ClickException(f"{name} exists already, and stays private")
    output.echo(f"{name} is a public room.")


@room.command(epilog=example("raft-chat room private board", "raft-chat room private hiring --keep ann --keep bob"))
@api.url_option
@click.argument("name")
@click.option("--keep", multiple=True, metavar="USER", help="Only USER and you stay in the room. May be repeated.")
def private(url: str, name: str, keep: tuple[str, ...]) -> None:
    """Make NAME a private room, with you as its owner.

    If it is a public room, the people who are in it stay. A bot stays only if it has joined the room or was added.
    """
    with api.exit_on_error():
        lookalikes.refuse_misspelt(url, name)
        answer = api.send(url, _path(name), "PUT", {"Private": True, **({"Keep": list(keep)} if keep else {})})
        kept = api.require_object(url, answer).get("Kept")
    output.echo(f"{name} is private.")
    if kept:
        output.echo(f"Besides you, {kept} stayed in it. `raft-chat room members` lists them.")


@room.command(epilog=example("raft-chat room public board"))
@api.url_option
@click.argument("name")
def public(url: str, name: str) -> None:
    """Make NAME public again. It must have no messages."""
    with api.exit_on_error():
        lookalikes.refuse_misspelt(url, name)
        api.send(url, _path(name), "PUT", {"Private": False})
    output.echo(f"{name} is everybody's.")


@room.command(epilog=example("raft-chat room members board", "raft-chat room members board --json | jq -r '.[].User'"))
@api.url_option
@click.argument("name")
@api.json_array_option
def members(url: str, name: str, as_json: bool) -> None:
    """List a private room's members, or a public one's owners."""
    with api.exit_on_error():
        found = _members(url, name)
    if as_json:
        click.echo(terminal.as_json(found))
        return
    output.echo(f"{'ROLE':<8} {'SINCE':<24}  NAME")
    for one in found:
        output.echo(f"{one['Role']:<8} {one['Since']:<24}  {one['User']}")


def _members(url: str, name: str) -> list[dict[str, Any]]:
    """The members of the room, or of its only lookalike: a guess is harmless for a read. Raises RequestFailed."""
    try:
        return api.require_objects(url, api.ask(url, f"{_path(name)}/members"), *MEMBER_FIELDS)
    except api.RequestFailed as error:
        others = lookalikes.rooms(url, name) if error.code == "room_not_found" else []
        if len(others) != 1:
            raise
        found = api.require_objects(url, api.ask(url, f"{_path(others[0])}/members"), *MEMBER_FIELDS)
        output.echo(
            f"There is no room {lookalikes.as_typed(name)}. These are in {lookalikes.as_typed(others[0])}:", err=True
        )
        return found


@contextmanager
def _not_for_public(url: str, name: str, instead: str) -> Iterator[None]:
    """Turn `room_not_found` for a public room into a RequestFailed that points to the command `instead`."""
    try:
        yield
    except api.RequestFailed as error:
        if error.code != "room_not_found" or not lookalikes.is_listed(url, name):
            raise
        raise api.RequestFailed(
            f"{name} is a public room, which has no members. See `raft-chat room {instead} --help`"
        ) from None


@room.command(
    "add-member", epilog=example("raft-chat room add-member board bob", "raft-chat room add-member board bob --owner")
)
@api.url_option
@click.argument("name")
@click.argument("user")
@click.option(
    "--owner/--no-owner", default=None, help="Make USER an owner, or a plain member. Otherwise an owner stays one."
)
def add_member(url: str, name: str, user: str, owner: bool | None) -> None:
    """Add USER to the private room NAME. --owner and --no-owner also work in a public room."""
    with api.exit_on_error(), lookalikes.hints(url, room=name, user=user), _not_for_public(url, name, "add-person"):
        role = {} if owner is None else {"Role": "owner" if owner else "member"}
        member = api.require_object(url, api.send(url, _member_path(name, user), "PUT", role), *MEMBER_FIELDS)
    output.echo(f"{member['User']} is in {name}{' and owns it' if member['Role'] == 'owner' else ''}.")


@room.command("remove-member", epilog=example("raft-chat room remove-member board bob"))
@api.url_option
@click.argument("name")
@click.argument("user")
def remove_member(url: str, name: str, user: str) -> None:
    """Remove USER from the private room NAME. Name yourself to leave."""
    with api.exit_on_error(), lookalikes.hints(url, room=name, user=user), _not_for_public(url, name, "remove-person"):
        api.send(url, _member_path(name, user), "DELETE")
    output.echo(f"{user} is not in {name}.")


@room.command("add-person", epilog=example("raft-chat room add-person launch eve"))
@api.url_option
@click.argument("name")
@click.argument("user")
def add_person(url: str, name: str, user: str) -> None:
    """Add USER to the public room NAME. An external person can then read its whole history."""
    with api.exit_on_error(), lookalikes.hints(url, room=name, user=user):
        api.send(url, _member_path(name, user, "people"), "PUT")
    output.echo(f"{user} is in {name}.")


@room.command("remove-person", epilog=example("raft-chat room remove-person launch eve"))
@api.url_option
@click.argument("name")
@click.argument("user")
def remove_person(url: str, name: str, user: str) -> None:
    """Remove the external person USER from the public room NAME."""
    with api.exit_on_error(), lookalikes.hints(url, room=name, user=user):
        api.send(url, _member_path(name, user, "people"), "DELETE")
    output.echo(f"{user} is not in {name}.")


@room.command(epilog=example("raft-chat room deleted"))
@api.url_option
@api.json_array_option
def deleted(url: str, as_json: bool) -> None:
    """List the rooms in the trash.

    Behind each are those who get it back: the members of a private room, or the external people and bots of a public
    one. `remove-member` and `remove-person` change that.
    """
    with api.exit_on_error():
        found = api.require_objects(url, api.ask(url, "/team/trash"), "Name", "Private", "Messages", "ExpiresAt")
    if as_json:
        click.echo(terminal.as_json(found))
        return
    output.echo(f"{'MESSAGES':>10}  {'KIND':<7}  {'KEPT UNTIL':<24}  NAME")
    for one in found:
        kind, people = "private" if one["Private"] else "public", [each["User"] for each in one.get("People", ())]
        name = lookalikes.as_shown(one["Name"]) + (f"  ({', '.join(people)})" if people else "")
        until = "no end" if str(one["ExpiresAt"]).startswith("9999-") else one["ExpiresAt"]
        output.echo(f"{one['Messages']:>10}  {kind:<7}  {until:<24}  {name}")


@room.command(epilog=example("raft-chat room restore board"))
@api.url_option
@click.argument("name")
def restore(url: str, name: str) -> None:
    """Bring the room NAME back from the trash."""
    with api.exit_on_error():
        api.send(url, f"{_path(name)}/restore", "POST")
    output.echo(f"{name} is back.")


@room.command("list", epilog=EPILOG)
@api.url_option
@click.option("--prefix", default="", help="Only rooms whose names start with this text.")
@api.json_array_option
def list_rooms(url: str, prefix: str, as_json: bool) -> None:
    """List the rooms that you can read, with their sizes."""
    with api.exit_on_error():
        pages = _pages(url, prefix)
        if as_json:
            rooms = [room for page in pages for room in page]
            click.echo(terminal.as_json(rooms))
            has_rooms = bool(rooms)
        else:
            has_rooms = _show(pages)
        if not has_rooms and prefix and (others := lookalikes.rooms_beginning(url, prefix)):
            output.echo(
                f"No room has this prefix. Did you mean {' or '.join(map(lookalikes.as_typed, others))}?", err=True
            )


def _show(pages: Iterator[list[dict[str, Any]]]) -> bool:
    """Print the table, and return whether it has any room."""
    has_rooms = False
    for number, page in enumerate(pages):
        if number == 0:
            output.echo(f"{'MESSAGES':>10}  {'BYTES':>10}  {'LAST POSTED':<24}  NAME")
        for room in page:
            size, posted = format_size(room["Bytes"]), room["LastPostedAt"] or ""
            facts = [room.get("Title"), *(mark.lower() for mark in ("Archived", "Announcements") if room.get(mark))]
            about = f"  ({', '.join(filter(None, facts))})" if any(facts) else ""
            output.echo(f"{room['Messages']:>10}  {size:>10}  {posted:<24}  {lookalikes.as_shown(room['Name'])}{about}")
        has_rooms = has_rooms or bool(page)
    return has_rooms


def _pages(url: str, prefix: str) -> Iterator[list[dict[str, Any]]]:
    query = {"details": "true", "limit": str(PAGE)} | ({"prefix": prefix} if prefix else {})
    more = True
    while more:
        answer, more = api.ask_page(url, f"/rooms?{urlencode(query)}")
        page = api.require_objects(url, answer, "Name", "Messages", "Bytes", "LastPostedAt")
        yield page
        if not page:
            return
        query["after"] = page[-1]["Name"]

"""`raft-chat tail`: prints the last messages and then each new one, without a gap when a node fails."""

from __future__ import annotations

import contextlib
import heapq
import os
import select
import sys
from collections.abc import Iterator
from typing import Any

import click

from raftchat.cli import api, chat_client, output
from raftchat.cli.param_types import Number
from raftchat.client import Access, Arrival, Deleted, Edited, Event, Message, Reset, SyncClient, SyncStream
from raftchat.console import logs, terminal

EPILOG = (
    api.example(
        "raft-chat tail general ops",
        "raft-chat tail @bob",
        "raft-chat tail ops -n 100 --no-follow",
        "raft-chat tail --json | jq -r '.Post.Message // empty'",
    )
    + "\n\nPrivate rooms need a member's token: RAFTCHAT_TOKEN_FILE names its file, or RAFTCHAT_TOKEN holds it."
    "\n\nExit codes: 0 ended by Ctrl-C or by a closed pipe, 1 refused, or no node answered at the start, 2 wrong usage."
)
_LINES_DEFAULT, _LINES_MAX = 10, 1000
_LOOK_AT_PIPE_S = 0.5


@click.command(epilog=EPILOG)
@click.argument("rooms", metavar="[ROOM]...", nargs=-1)
@click.option(
    "-n",
    "--lines",
    "count",
    type=Number(0, _LINES_MAX),
    metavar="N",
    help=f"Begin with the last N messages.  [default: {_LINES_DEFAULT}]",
)
@click.option(
    "--since", type=Number(0), metavar="ID", help="Begin after this message instead, to continue an earlier run."
)
@click.option(
    "-f",
    "--follow/--no-follow",
    default=True,
    help="Wait for new messages, or end after the last N.  [default: follow]",
)
@click.option("--json", "as_json", is_flag=True, help="Print one JSON object a line, as a WebSocket sends it.")
@chat_client.options
def tail(
    rooms: tuple[str, ...],
    count: int | None,
    since: int | None,
    follow: bool,
    as_json: bool,
    urls: list[str],
    timeout_ms: int,
) -> None:
    """Print the messages of some or all rooms as they arrive.

    Edits and deletions are printed too. Further lines of a message begin with |, and control characters are escaped.
    Once it has begun, the command waits for failed nodes as long as it takes, and misses no message.
    """
    if since is not None and (count is not None or not follow):
        raise click.UsageError("--since goes with neither --lines nor --no-follow")
    if count is None:
        count = _LINES_DEFAULT if since is None else 0
    try:
        with contextlib.suppress(KeyboardInterrupt), chat_client.connected(urls, timeout_ms) as chat:
            rooms = tuple(map(chat.resolve_room, rooms))
            for room in rooms:
                if chat_client.is_unseen(chat, room):
                    output.echo(f"You see no room {room} so far.", err=True)
            for event in _events(chat, rooms, count, since) if follow else _last(chat, rooms, count, None):
                _show(event, as_json)
    except OSError as error:
        # Python would flush again at exit, and print the error.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        if not isinstance(error, BrokenPipeError):
            raise click.ClickException(f"the output cannot be written: {error.strerror}") from None


def _events(chat: SyncClient, rooms: tuple[str, ...], count: int, since: int | None) -> Iterator[Event]:
    # The stream comes first. Its position divides old from new, so no message is in both parts or in neither.
    with chat.stream(rooms, since=since) as stream:
        yield from _last(chat, rooms, count, (stream.position or 0) + 1)
        yield from _while_read(stream)


def _last(chat: SyncClient, rooms: tuple[str, ...], count: int, before: int | None) -> list[Arrival]:
    """The newest `count` messages of these rooms together, oldest first."""
    if not count:
        return []
    if not rooms:
        rooms = tuple(room.name for room in heapq.nlargest(count, chat.all_rooms(), key=lambda room: room.last_id))
    found = (Arrival(room, message) for room in set(rooms) for message in _last_of(chat, room, count, before))
    return heapq.nlargest(count, found, key=lambda arrival: arrival.message.id)[::-1]


def _last_of(chat: SyncClient, room: str, count: int, before: int | None) -> Iterator[Message]:
    while count > 0:  # Long messages fill a page before its limit.
        page = chat.messages(room, before=before, limit=count)
        yield from page.messages
        if not page.older or not page.messages:
            return
        count, before = count - len(page.messages), page.messages[0].id


def _while_read(stream: SyncStream) -> Iterator[Event]:
    """The events, until stdout has no reader. In a quiet room, no failed write would tell that."""
    closed = select.poll()
    with contextlib.suppress(OSError):  # stdout may be no file.
        closed.register(sys.stdout, select.POLLERR)
    while True:
        try:
            yield stream.next(_LOOK_AT_PIPE_S)
        except TimeoutError:
            if closed.poll(0):
                return


def _show(event: Event, as_json: bool) -> None:
    if isinstance(event, Reset):
        output.echo(f"Some messages are no longer available ({event.reason}). Going on after {event.since}.", err=True)
    elif isinstance(event, Access) and event.private and event.role is None:
        output.echo(f"{event.room} is private, and you are not a member.", err=True)
    if as_json:
        if frame := _frame(event):
            click.echo(terminal.as_json(frame).encode())  # JSON is UTF-8 in every locale.
    elif isinstance(event, Arrival | Edited):
        click.echo(_lines(event.room, event.message))
    elif isinstance(event, Deleted):
        output.echo(f"{event.id}  deleted  #{event.room}")


def _frame(event: Event) -> dict[str, Any] | None:
    match event:
        case Arrival(room, message):
            return {"RoomName": room, "Post": message.to_json()}
        case Edited(room, message, index):
            return {"RoomName": room, "Edited": message.to_json(), "Index": index}
        case Deleted(room, message_id, index):
            return {"RoomName": room, "Deleted": {"ID": message_id}, "Index": index}
        case Reset(details=details):
            return {"Reset": details}
    return None


def _lines(room: str, message: Message) -> str:
    """Only the head starts at the margin and is bold, so a text cannot pass for another message."""
    tags = {"(edited) ": message.edited_at, "(guest) ": message.guest, "(hook) ": message.hook}
    tags["(via assistant) "] = message.by_assistant
    author = "".join(tag for tag, applies in tags.items() if applies) + message.user
    head = terminal.as_text(f"{message.id}  {message.posted_at.astimezone():%Y-%m-%d %H:%M}  #{room}  {author}:")
    text = " ".join(filter(None, [message.text, *(f"[{file.name}]" for file in message.files)]))
    lines = [terminal.as_text(line.expandtabs()) for line in text.replace("\r\n", "\n").split("\n")]
    return f"{click.style(head, bold=True) if logs.is_coloured(sys.stdout) else head} " + "\n    | ".join(lines)

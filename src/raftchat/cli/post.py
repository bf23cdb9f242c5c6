"""`raft-chat post ROOM`: posts a text and files, exactly once, also while a node fails."""

from __future__ import annotations

import getpass
import os
import shlex
import sys
import uuid

import click

from raftchat.cli import api, chat_client, lookalikes, output
from raftchat.cli.param_types import GivenPath, Number
from raftchat.client.errors import Refused, Unknown
from raftchat.client.sync import SyncClient
from raftchat.client.values import File
from raftchat.common import text_files
from raftchat.common.units import format_size
from raftchat.console import terminal

EPILOG = (
    api.example(
        "raft-chat post general 'The build is green.'",
        "raft-chat post @bob 'Your export is ready.'",
        "df -h | raft-chat post ops",
        "raft-chat post ops -- '-5 degrees in the server room'",
        "raft-chat post ops 'Last night' --file report.pdf --file load.png",
        'raft-chat post ops "Deployed $COMMIT" --key "deploy-$COMMIT"',
    )
    + "\n\nAn account posts with its token: RAFTCHAT_TOKEN_FILE names its file, or RAFTCHAT_TOKEN holds it."
    "\n\nExit codes: 0 posted, 1 refused, interrupted or no node answered, 2 wrong usage. If "
    "the message may have been posted, the error names the --key with which to repeat the command."
)
_NOT_RUNG = {
    "refuses": "they refuse urgent messages from you",
    "limit": "they were rung too often",
    "no_device": "they have no device that could ring",
}


@click.command(epilog=EPILOG)
@click.argument("room")
@click.argument("text", nargs=-1)
@click.option(
    "--file",
    "paths",
    type=GivenPath(exists=True, dir_okay=False),
    multiple=True,
    help="Attach this file. May be repeated.",
)
@click.option("--reply-to", type=Number(1), metavar="ID", help="Answer this message, in its thread.")
@click.option("--urgent", is_flag=True, help="Ring those whom it mentions, or @NAME, through their quiet times.")
@click.option("--confirm", is_flag=True, help="Ask the people in ROOM to confirm it. It then cannot be edited.")
@click.option("--user", metavar="NAME", help="A guest's name.  [default: the token's account, else your login name]")
@click.option(
    "--key",
    metavar="KEY",
    help="Idempotency key: a repeated command with the same key posts nothing new, for 24 hours.",
)
@click.option("--no-create", "must_exist", is_flag=True, help="Create no room in an open team either.")
@click.option("--json", "as_json", is_flag=True, help="Print ID, time and key as a JSON object.")
@chat_client.options
def post(
    room: str,
    text: tuple[str, ...],
    paths: tuple[str, ...],
    reply_to: int | None,
    urgent: bool,
    confirm: bool,
    user: str | None,
    key: str | None,
    must_exist: bool,
    as_json: bool,
    urls: list[str],
    timeout_ms: int,
) -> None:
    """Post a message to ROOM, and print its ID.

    ROOM may be @NAME for a direct message, and may begin with #. In a closed team it must exist: see `room
    create`. In an open team a first post creates it. The text comes from standard input if TEXT is -, or if there is
    neither TEXT nor --file. When a node fails, the command repeats the post at another one, and it still appears
    once.
    """
    if streams := [path for path in paths if not os.path.isfile(path)]:
        raise click.UsageError(f"{streams[0]} is no regular file, so it could not be sent again: save it to a file")
    if not text and not paths and _is_at_terminal():
        raise click.UsageError("there is nothing to post: give TEXT or --file, or pipe a text into the command")
    message = _standard_input() if text == ("-",) or not (text or paths) else " ".join(text)
    if not message.strip() and not paths:
        raise click.UsageError("there is nothing to post: the text is empty")
    key = uuid.uuid4().hex if key is None else key
    with chat_client.connected(urls, timeout_ms) as chat:
        message.encode()  # Raises for an argument that is not UTF-8, before anything is uploaded.
        is_bare_name = not room.startswith(("#", "@"))
        room = chat.resolve_room(room)
        if (is_new := chat_client.is_unseen(chat, room)) and must_exist:
            raise api.RequestFailed(f"you see no room {room}, so nothing was posted", "room_not_found")
        # A script may well post to a room `support` beside an account of that name, so only a person is asked.
        if is_bare_name and not is_new and _is_at_terminal() and _has_account(chat, room):
            output.echo(f"{room} is both a room and an account. For a direct message, post to @{room}.", err=True)
            click.confirm(f"Post to the room #{room}, for all its readers?", abort=True, err=True)
        is_namesake = room.startswith("@") and _has_account(chat, room[1:])
        user = _login_name() if user is None and api.token() is None else user
        files = [_upload(chat, path) for path in paths]
        try:
            posted = chat.post(
                room, message, user=user, key=key, reply_to=reply_to, files=files, confirm=confirm, urgent=urgent
            )
        except (Unknown, KeyboardInterrupt) as error:
            why = error.why.rstrip(".") if isinstance(error, Unknown) else "interrupted"
            remedy = f"To post it at most once, repeat the command with --key {shlex.quote(key)}"
            raise api.RequestFailed(f"{why}. The message may have been posted. {remedy}") from None
    if is_new:
        output.echo(f"Created the room {lookalikes.as_shown(room)}, which is public.", err=True)
    elif is_namesake:
        output.echo(f"This is no direct message: it went to the room that is named {room}.", err=True)
    for name, why in posted.not_rung.items():
        output.echo(f"{name} is not rung: {_NOT_RUNG.get(why, why)}.", err=True)
    if as_json:
        at = posted.posted_at.isoformat(timespec="milliseconds").replace("+00:00", "Z")
        click.echo(terminal.as_json({"ID": posted.id, "PostedAt": at, "Key": key, "Replayed": posted.before}))
    else:
        output.echo(str(posted.id))


def _is_at_terminal() -> bool:
    return sys.stdin is not None and sys.stdin.isatty()


def _has_account(chat: SyncClient, name: str) -> bool:
    """Return whether an account has this name. False if the caller may not list people."""
    try:
        return any(each.user.casefold() == name.casefold() for each in chat.find_people(name))
    except Refused:
        return False


def _standard_input() -> str:
    """Its text without the line ends at its end. Raises ClickException, without reading all of a long input."""
    from raftchat.config import Config  # Imported late, because it would delay every post.

    text_max_bytes = Config().message_size_max_bytes
    # A text within the limit is at most this large in any encoding. The node checks the exact size.
    input_max_bytes = 4 * text_max_bytes + 16
    data = b"" if sys.stdin is None else sys.stdin.buffer.read(input_max_bytes + 1)
    if len(data) > input_max_bytes:
        limit = format_size(text_max_bytes)
        raise click.ClickException(f"standard input is longer than a message may be ({limit}): send it with --file")
    try:
        return text_files.decode(data, "standard input").rstrip("\n")
    except text_files.Unreadable as error:
        raise click.ClickException(f"{error}, or send it with --file") from None


def _login_name() -> str:
    try:
        return getpass.getuser()
    except KeyError, OSError:  # In a container, the user may have no name.
        raise click.UsageError("a guest needs a name: give --user") from None


def _upload(chat: SyncClient, path: str) -> File:
    name = os.fsencode(os.path.basename(path)).decode(errors="replace")
    try:
        if not sys.stderr.isatty():
            return chat.upload(path, name)
        with output.progress(name) as on_progress:
            return chat.upload(path, name, on_progress=on_progress)
    except Unknown as error:
        raise api.RequestFailed(f"nothing was posted, because the upload of {path} failed: {error.why}") from None
    except OSError as error:
        raise api.RequestFailed(text_files.explain(path, error)) from None

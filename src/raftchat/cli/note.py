"""`raft-chat note ROOM`: prints or changes a room's note."""

from __future__ import annotations

import click

from raftchat.chat.rooms.notes import NOTE_MAX_BYTES
from raftchat.cli import api, chat_client, output
from raftchat.cli.param_types import GivenPath
from raftchat.client import Note, Refused, SyncClient
from raftchat.common import text_files
from raftchat.common.units import format_size
from raftchat.console import terminal

EPILOG = (
    api.example(
        "raft-chat note ops",
        "raft-chat note ops --add '- [ ] Renew the certificate'",
        "raft-chat note ops > old.md; cp old.md new.md; vi new.md",
        "raft-chat note ops --file new.md --base old.md",
        "./status.sh | raft-chat note ops --file - --overwrite",
    )
    + "\n\nA change needs an account's token: RAFTCHAT_TOKEN_FILE names its file, or RAFTCHAT_TOKEN holds it."
)
_INPUT_MAX_BYTES = 4 * NOTE_MAX_BYTES + 16
"""No encoding needs more for a text that fits. The node checks the exact size."""
_FILE = GivenPath(exists=True, dir_okay=False, allow_dash=True)


@click.command(epilog=EPILOG)
@click.argument("room")
@click.option("--add", "line", metavar="TEXT", help="Add this line at the end.")
@click.option("--file", "path", type=_FILE, help="Take the new text from this file, or with - from standard input.")
@click.option("--base", "base_path", type=_FILE, help="The text that --file is a change of. Others' changes are kept.")
@click.option("--overwrite", is_flag=True, help="Let --file replace the note, whatever it says now.")
@click.option("--json", "as_json", is_flag=True, help="Print the note with its version, last editor and time.")
@chat_client.options
def note(
    room: str,
    line: str | None,
    path: str | None,
    base_path: str | None,
    overwrite: bool,
    as_json: bool,
    urls: list[str],
    timeout_ms: int,
) -> None:
    """Print the note of ROOM, or change it.

    ROOM may be @NAME for a direct room. --file needs --base or --overwrite, unless the room has no note yet. An empty
    file removes the note.
    """
    if path is None and (base_path or overwrite):
        raise click.UsageError("--base and --overwrite need --file")
    if path is not None and line is not None:
        raise click.UsageError("give either --add or --file")
    if base_path and (overwrite or base_path == path):
        raise click.UsageError("--base must differ from --file, and excludes --overwrite")
    text, base = (None if each is None else _read(each) for each in (path, base_path))
    with chat_client.connected(urls, timeout_ms) as chat:
        shown = chat.note(room)
        if line is not None:
            text, base = f"{shown.text}\n{line}" if shown.text else line, shown.text
        elif text is not None and base is None and not overwrite:
            if shown.text:
                raise click.ClickException("the room has a note: give --base FILE to merge, or --overwrite")
            base = ""
        if text is not None:
            shown = _save(chat, room, text, base)
    if as_json:
        at = shown.changed_at and shown.changed_at.isoformat(timespec="milliseconds").replace("+00:00", "Z")
        fields = {"Text": shown.text, "Version": shown.version, "User": shown.user or None, "ChangedAt": at}
        click.echo(terminal.as_json(fields))
    elif text is None and shown.text:
        click.echo(shown.text)  # As it is, for a later --base. A note has no control characters.
    elif text is None:
        output.echo("The room has no note.", err=True)


def _save(chat: SyncClient, room: str, text: str, base: str | None) -> Note:
    try:
        return chat.set_note(room, text, base=base, overwrite=base is None)
    except Refused as refused:
        if refused.problem.code != "note_conflict":
            raise
        values = refused.problem.values
        for title, name in (("Now in the note:", "their_lines"), ("Yours:", "your_lines")):
            click.echo(terminal.as_lines(f"{title}\n{values[name]}"), err=True)
        raise click.ClickException("somebody else has changed the same lines, so nothing was saved") from None


def _read(path: str) -> str:
    """Return a file's text. Raises ClickException, without reading all of a long one."""
    name = "standard input" if path == "-" else path
    try:
        with click.open_file(path, "rb") as file:
            data = file.read(_INPUT_MAX_BYTES + 1)
        if len(data) > _INPUT_MAX_BYTES:
            raise click.ClickException(f"{name} is longer than a note may be ({format_size(NOTE_MAX_BYTES)})")
        return text_files.decode(data, name)
    except OSError as error:
        raise click.ClickException(text_files.explain(path, error)) from None
    except text_files.Unreadable as error:
        raise click.ClickException(str(error)) from None

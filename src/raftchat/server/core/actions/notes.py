"""Editing a room's note. The worker merges the change into the present text, and again if another one was faster."""

from __future__ import annotations

from raftchat.chat.errors import Refused
from raftchat.chat.rooms.notes import KIND_NOTE, SetNote, checked_note
from raftchat.chat.state import COMMANDS
from raftchat.common.line_merge import Merged, merge
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import require_current
from raftchat.server.core.access.rights import require_unarchived
from raftchat.server.core.actions.announcements import admit_curating
from raftchat.server.core.actions.read_access import reach_room
from raftchat.server.core.actions.writers import Writer, logged_in
from raftchat.server.core.http.problems import Kind, Problem, declare, refused_body
from raftchat.server.core.services.services import Services
from raftchat.server.core.views.notes import note_json

ATTEMPTS_MAX = 20
"""One of those who write at once wins each round, so this many all succeed."""
_BETWEEN_PLACES = "\n…\n"

declare(
    "note_conflict",
    Kind(
        409,
        False,
        "Somebody else has changed the same lines of the note, so nothing was saved. `values` has `their_lines` and"
        " `your_lines`. To decide, send its `with_both`, `with_yours` or `with_theirs` as `Text`, with its `current` as"
        " `Base`.",
    ),
)
declare("note_busy", Kind(409, True, "Too many change this note at once. Nothing was saved."))


async def edit_note(services: Services, writer: Writer, room: bytes, text: str, base: str | None) -> None:
    """Apply to the room's note what `text` changes in `base`. Without `base`, `text` replaces the note.

    Raises Problem. On return, the writer may still read the room.
    """
    session = logged_in(writer)
    text, base = _checked(text), None if base is None else _checked(base)
    await services.require_level(COMMANDS[KIND_NOTE].since_level)
    await reach_room(services, writer, room, to_post=True)
    require_unarchived(services, room)
    if text not in (base, note_json(services.replica.state, room)["Text"]):
        await admit_curating(services, writer, room, "edit note", room.decode(), "the note")
    for _ in range(ATTEMPTS_MAX):
        # The result and a conflict show the note's text, and the right to it may have ended during a wait.
        _require_reader(services, writer, room)
        notes = services.replica.state.notes
        current = note_json(services.replica.state, room)["Text"]
        if (merged := text if base in (None, current) else _merged(base or "", current, text)) == current:
            return
        try:
            await commit_account_change(services, session, SetNote(merged, notes.last_change(room)).command(room))
        except Problem as problem:
            if problem.code != "note_busy":
                raise
        else:
            _require_reader(services, writer, room)
            return
    raise Problem("note_busy")


def _require_reader(services: Services, writer: Writer, room: bytes) -> None:
    require_current(services, writer.session)
    if not services.visibility.sees(writer.session, room):
        raise Problem("room_not_found")


def _checked(text: str) -> str:
    try:
        return checked_note(text)
    except Refused as refused:
        raise refused_body(refused) from None


def _merged(base: str, current: str, text: str) -> str:
    """Return `current` with the changes from `base` to `text`. Raises Problem `note_conflict`, `note_too_long`."""
    merged = merge(base, current, text)
    if merged.conflicts:
        raise _conflict(merged, current)
    return _checked(merged.text())


def _conflict(merged: Merged, current: str) -> Problem:
    return Problem(
        "note_conflict",
        their_lines=_BETWEEN_PLACES.join("\n".join(each.theirs) for each in merged.conflicts),
        your_lines=_BETWEEN_PLACES.join("\n".join(each.yours) for each in merged.conflicts),
        with_both=merged.text("both"),
        with_yours=merged.text("yours"),
        with_theirs=merged.text("theirs"),
        current=current,
    )

"""Writes the notes of an import's rooms."""

from __future__ import annotations

from raftchat.chat.errors import Refused
from raftchat.chat.rooms.notes import SetNote, checked_note
from raftchat.import_export.link_finding import own_links
from raftchat.import_export.links import Links
from raftchat.import_export.model import Lose
from raftchat.import_export.new_log import NewLog
from raftchat.import_export.roster import Roster


def add_notes(log: NewLog, roster: Roster, links: Links, lose: Lose) -> None:
    """Give each room the note that was changed last, if several exports have one. Call it after the messages."""
    with_notes = [each for each in roster.described if each[2].note]
    for source, key, room in sorted(with_notes, key=lambda each: -each[2].note_ms):
        where = f"the note of {key.decode()}"
        try:
            text = checked_note(links.rewritten(source, key, room.note, own_links(room.note), where))
        except Refused as refused:
            lose(f"note: {refused.code}", room.name)
            continue
        if not log.state.notes.get(key):
            editor = roster.accounts.get((source, room.note_user))
            command = SetNote(text, by=editor.id if editor else 0, changed_ms=room.note_ms).command(key)
            log.commit(command, "note", room.name)
        elif log.state.notes.text(key) != text:
            lose("note: the room has a newer one", room.name)

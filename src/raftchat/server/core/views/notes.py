"""A room's note as REST and MCP show it."""

from __future__ import annotations

from raftchat.chat.accounts.present_names import present_note
from raftchat.chat.state import ChatState
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json

NOTE = api.shape(
    {
        "Text": {"type": "string", "description": "Markdown. Empty: the room has no note."},
        "Version": {"type": "integer", "description": "It rises with each change. 0: the room has no note."},
    },
    User={"type": "string", "description": "Who changed or removed it last. Left out if that account is deleted."},
    ChangedAt=api.TIME,
)


def note_json(state: ChatState, key: bytes) -> Json:
    """Return a `NOTE`. Checks no rights."""
    return state.notes.described(state, key) | {"Text": present_note(state, key), "Version": state.notes.version(key)}

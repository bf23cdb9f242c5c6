"""Posts, edits and deletes in a store, and reads all that is on its disk."""

from __future__ import annotations

from raftchat import _log
from raftchat.chat.commands import delete_message, edit_message
from raftchat.config import Config
from tests.support.storage.store import Store


def say(store: Store, text: str, room: str = "r") -> int:
    return store.owner.append(_log.pack(_log.KIND_POST, room.encode(), b'"User":"u","Message":"%b"' % text.encode()))[0]


def edit(store: Store, number: int, text: str, room: str = "r") -> int:
    return store.owner.append(_log.pack(*edit_message(room.encode(), number, 1, "u", text, Config())))[0]


def delete(store: Store, number: int, room: str = "r") -> int:
    return store.owner.append(_log.pack(*delete_message(room.encode(), number, 1)))[0]


def on_disk(store: Store) -> bytes:
    """All of the node's files."""
    return b"".join(path.read_bytes() for path in store.path.rglob("*") if path.is_file())

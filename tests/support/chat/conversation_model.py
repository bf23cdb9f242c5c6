"""A model of reactions, pins and threads as readers must see them, in plain dicts instead of rows."""

from __future__ import annotations

from typing import Any

import orjson

from raftchat.chat.commands import KIND_POST
from raftchat.chat.conversation.commands import KIND_PIN, KIND_REACTION
from raftchat.chat.entries import Entry
from raftchat.chat.state import ChatState
from tests.support.chat.move_commands import moved_by

MEMBERS = ("Pinned", "Replies", "LastReplyID", "Reactions")


class Model:
    """Takes accounts, members and live messages from a state."""

    def __init__(self) -> None:
        self._posts: dict[int, tuple[bytes, int | None]] = {}
        """ID → room and thread."""
        self._toggles: dict[tuple[int, str, int], None] = {}
        """(ID, emoji, account), oldest first. A pin has neither emoji nor account."""

    def follow(self, state: ChatState, entry: Entry) -> None:
        """`state`: right after that entry."""
        if entry.kind == KIND_POST:
            self._posts[entry.index] = entry.key, orjson.loads(b"{%b}" % entry.value).get("Thread")
            if original := moved_by(state, entry):
                carried = [(entry.index, *rest) for number, *rest in self._toggles if number == original]
                self._toggles |= dict.fromkeys(carried)
        elif entry.kind in (KIND_REACTION, KIND_PIN) and not state.room_settings.is_archived(entry.key):
            said, private = orjson.loads(entry.value), state.access.rooms.get(entry.key)
            what = (said["ID"], said["Emoji"], said["By"]) if "Emoji" in said else (said["ID"], "", 0)
            if said["By"] not in (state.accounts.by_id if private is None else private.members):
                return
            if "OpenAt" in said and (edit := state.changes.of(said["ID"])) and edit.entry > said["OpenAt"]:
                return
            if said["On"]:
                for replaced in () if what in self._toggles else said.get("Replaces", ()):
                    self._toggles.pop((said["ID"], replaced, said["By"]), None)
                self._toggles.setdefault(what)
            else:
                self._toggles.pop(what, None)

    def shown(self, state: ChatState, key: bytes) -> dict[int, dict[str, Any]]:
        """The `MEMBERS` of each live message of a room."""
        found: dict[int, dict[str, Any]] = {}
        for number, (room, root) in self._posts.items():
            if room == key and number >= state.rooms[key].floor and not state.changes.is_deleted(number):
                found[number] = {}
                if root in found:
                    found[root] |= {"Replies": found[root].get("Replies", 0) + 1, "LastReplyID": number}
        reactions: dict[tuple[int, str], list[int]] = {}
        for number, emoji, account in self._toggles:
            if number in found and not emoji:
                found[number]["Pinned"] = True
            elif number in found and account in state.accounts.by_id:
                reactions.setdefault((number, emoji), []).append(account)
        for (number, emoji), accounts in reactions.items():
            users = [state.accounts.by_id[account].name for account in sorted(accounts)]
            found[number].setdefault("Reactions", []).append({"Emoji": emoji, "Count": len(users), "Users": users})
        return found


def members_by_id(page: bytes) -> dict[int, dict[str, Any]]:
    return {each["ID"]: {name: each[name] for name in MEMBERS if name in each} for each in orjson.loads(page)}

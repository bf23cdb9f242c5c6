"""Finds a bot's events by their numbers (`chat/bots/bot_places.py`), and renders them as Slack's Events API does.

An event is rendered when it is sent, from the state as it is then. So it has nothing that REST would not show to the
bot at that moment: a message has its present text, and a deleted one, or an edit that was replaced, has no event.
"""

from __future__ import annotations

from bisect import bisect_left

import orjson

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.bots.bot_places import KEPT_MS, SLOTS, Note, end_of
from raftchat.chat.commands import KIND_EDIT, KIND_POST
from raftchat.chat.entries import Entry
from raftchat.chat.messages.message import fields_of
from raftchat.chat.rooms.people import is_in_room
from raftchat.config import KIB
from raftchat.server.services.services import Services
from raftchat.server.slack import ids
from raftchat.server.slack.emoji_names import emoji_name
from raftchat.server.slack.shapes import Json, Shapes
from raftchat.server.views.slack_ts import message_ts, ts_of

_MENTION = 1
"""The slot of a post's `app_mention`. Its `message` has slot 0."""
_STEP_BYTES = 128 * KIB
_LATER = ("Reactions", "Pinned", "Replies")
"""What a message lacked when it was new. Bots take a message with `thread_ts` for a reply."""


class Events:
    """Methods raise the log's read errors."""

    def __init__(self, services: Services, session: Session, shapes: Shapes) -> None:
        self._services = services
        self._replica = services.replica
        self._session = session
        self._bot = session.account.id
        self._shapes = shapes

    def expired_up_to(self) -> int:
        """A number up to which all events are too old, so that a bot that was away for a year reads a day."""
        replica = self._replica

        def is_recent(index: int) -> bool:
            found = replica.entries(index, replica.applied_index, 0)
            return not found or found[0].time_ms >= replica.log_time_ms - KEPT_MS

        return end_of(bisect_left(range(1, replica.applied_index + 1), True, key=is_recent))

    def after(self, number: int) -> tuple[list[int], int]:
        """The next numbers that may be events of the bot, and the number up to which that list is complete."""
        state = self._replica.state
        entries = self._replica.entries((number + 1) // SLOTS, state.applied_index, _STEP_BYTES)
        last = end_of(entries[-1].index if entries else state.applied_index)
        found = {note.number for note in state.bot_places.notes(number + 1, last) if self._bot in note.bots}
        texts = [entry for entry in entries if entry.kind in (KIND_POST, KIND_EDIT)]
        own = {key for key in {entry.key for entry in texts} if is_in_room(state, self._bot, key)}
        for entry in texts:
            if entry.key in own:
                found.add(entry.index * SLOTS)
            # Compaction blanks an edited post, and its mentions with it.
            if entry.kind == KIND_POST and (b'"Mentions":' in entry.value or entry.value.startswith(b'"User":""')):
                found.add(entry.index * SLOTS + _MENTION)
        return sorted(each for each in found if each > number), last

    def payload(self, number: int) -> Json | None:
        """None if the bot has no such event, or no longer."""
        replica, (index, slot) = self._replica, divmod(number, SLOTS)
        entry = next(iter(replica.entries(index, index, 0)), None)
        if entry is not None and entry.key and not self._services.visibility.sees(self._session, entry.key):
            return None  # Before anything is rendered: other people's mentions come this far.
        if notes := replica.state.bot_places.notes(number, number):
            room, time_ms = notes[0].room.encode(), notes[0].time_ms if entry is None else entry.time_ms
            # Without its entry, a deletion may be newer than it seems.
            is_expired = (entry is not None or notes[0].what != "deleted") and self._is_expired(time_ms)
            event = self._noted(room, notes[0]) if self._bot in notes[0].bots and not is_expired else None
        elif entry is not None and not self._is_expired(entry.time_ms):
            room, time_ms, event = entry.key, entry.time_ms, self._written(entry, slot)
        else:
            return None
        if event is None or not self._is_for_bot(room, number, is_mention=event["type"] == "app_mention"):
            return None
        event["event_ts"] = ts_of(index, time_ms)
        if event["type"] == "message":
            event.setdefault("ts", event["event_ts"])
        team, user = self._shapes.team, ids.user_id(self._bot)
        installation = {"enterprise_id": None, "is_enterprise_install": False}
        return {
            "type": "event_callback",
            "token": "",
            "team_id": team,
            "api_app_id": ids.app_id(self._bot),
            "event": event,
            # After a restore, indexes are used again.
            "event_id": ids.encoded("Ev", replica.epoch << 80 | number),
            "event_time": time_ms // 1000,
            "authorizations": [{"team_id": team, "user_id": user, "is_bot": True, **installation}],
            "is_ext_shared_channel": False,
        }

    def _is_expired(self, time_ms: int) -> bool:
        return time_ms < self._replica.log_time_ms - KEPT_MS

    def _is_for_bot(self, room: bytes, number: int, *, is_mention: bool) -> bool:
        """A mention reaches a bot in any room that it can read. All else comes from the moment at which it joined."""
        state = self._replica.state
        if not self._services.visibility.sees(self._session, room):
            return False
        joined_at = state.bot_places.by_bot[self._bot].joined.get(room.decode(), 0)
        return is_mention or (is_in_room(state, self._bot, room) and number >= joined_at)

    def _served(self, room: bytes, message_id: int) -> Json | None:
        served = self._replica.message(room, message_id)
        return None if served is None else orjson.loads(served)

    def _where(self, room: bytes) -> Json:
        state = self._replica.state
        return {"channel": ids.channel_id(state, room), "channel_type": ids.channel_type(state, room)}

    def _written(self, entry: Entry, slot: int) -> Json | None:
        if entry.kind == KIND_EDIT:
            return self._edited(entry)
        if entry.kind != KIND_POST or (served := self._served(entry.key, entry.index)) is None:
            return None
        where = self._where(entry.key)
        if slot == _MENTION and (
            self._session.account.name not in served.get("Mentions", ()) or where["channel_type"] == "im"
        ):
            return None
        message = self._shapes.message(entry.key, {name: served[name] for name in served if name not in _LATER})
        if slot == _MENTION:
            return message | {"type": "app_mention", "channel": where["channel"]}
        return ({"subtype": "file_share"} if "files" in message else {}) | message | where

    def _edited(self, entry: Entry) -> Json | None:
        room, edit = entry.key, orjson.loads(entry.value)
        if self._replica.stored_fields(room, edit["ID"]) != fields_of(edit):
            return None
        message = self._shapes.message(room, self._served(room, edit["ID"]) or {})
        previous = {name: message[name] for name in message if name != "edited"} | {"text": ""}
        return self._hidden(room, "message_changed") | {"message": message, "previous_message": previous}

    def _hidden(self, room: bytes, subtype: str) -> Json:
        return {"type": "message", "subtype": subtype, "hidden": True, **self._where(room)}

    def _noted(self, room: bytes, note: Note) -> Json | None:
        channel, user = ids.channel_id(self._replica.state, room), ids.user_id(note.account)
        if note.what == "joined":
            where = {"channel": channel, "channel_type": "C", "team": self._shapes.team}
            return {"type": "member_joined_channel", "user": user, **where}
        ts = message_ts(self._replica, room, note.message)
        if note.what == "deleted":
            previous = {"type": "message", "text": "", "ts": ts}
            return self._hidden(room, "message_deleted") | {"deleted_ts": ts, "previous_message": previous}
        if (served := self._served(room, note.message)) is None:
            return None
        author = self._shapes.author(served).get("user")
        return {
            "type": "reaction_added" if note.what == "reacted" else "reaction_removed",
            "user": user,
            "reaction": emoji_name(note.emoji),
            "item": {"type": "message", "channel": channel, "ts": ts},
            **({} if author is None else {"item_user": author}),
        }

"""Finds a bot's events by their numbers (`chat/bots/bot_places.py`), and renders them as Slack's Events API does.

An event is rendered when it is sent, from the state as it is then. So it has nothing that REST would not show to the
bot at that moment: a message has its present text, and a deleted one, or an edit that was replaced, has no event.
"""

from __future__ import annotations

from bisect import bisect_left

import orjson

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.bots.bot_places import KEPT_MS, SLOTS, Note, end_of
from raftchat.chat.bots.subscriptions import MESSAGES, subscription_for
from raftchat.chat.commands import KIND_EDIT, KIND_POST
from raftchat.chat.entries import Entry
from raftchat.chat.messages.message import fields_of
from raftchat.chat.rooms.visibility import is_in_room
from raftchat.config import KIB
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.core.views.slack_ts import message_ts, ts_of
from raftchat.server.drivers.slack import ids, users
from raftchat.server.drivers.slack.shapes import Json, Shapes
from raftchat.server.drivers.slack.short_names import emoji_name

_MENTION = 1
"""The slot of a post's `app_mention`. Its `message` has slot 0."""
_CREATION = 2
"""The slot of `channel_created`, if the post is its room's first."""
_STEP_BYTES = 128 * KIB
_NOT_OF_NEW_ROOM = (
    *("is_shared", "is_org_shared", "is_ext_shared", "is_pending_ext_shared", "is_archived", "is_frozen"),
    *("is_general", "is_group", "is_private", "is_im", "is_mpim"),
)
_LATER = ("Reactions", "Pinned", "Replies")
"""What a message lacked when it was new. Bots take a message with `thread_ts` for a reply."""


def callback(shapes: Shapes, event: Json, number: int, time_ms: int) -> Json:
    """The payload around an event."""
    bot, installation = shapes.session.account.id, {"enterprise_id": None, "is_enterprise_install": False}
    epoch = shapes.services.replica.state.takeovers.epoch_of(number // SLOTS, shapes.services.replica.epoch)
    return {
        "type": "event_callback",
        "token": "",
        "team_id": shapes.team,
        "context_team_id": shapes.team,
        "api_app_id": ids.app_id(bot),
        "event": event,
        # After a restore, indexes are used again.
        "event_id": ids.encoded("Ev", epoch << 80 | number),
        "event_time": time_ms // 1000,
        "authorizations": [{"team_id": shapes.team, "user_id": ids.user_id(bot), "is_bot": True, **installation}],
        "is_ext_shared_channel": False,
    }


def assistant_thread(shapes: Shapes, room: bytes, first: int, context: str) -> Json:
    """`room`: a person's direct room with the bot. `context`: the room that the person came from, or empty."""
    replica, bot = shapes.services.replica, shapes.session.account.id
    is_known = context and shapes.services.visibility.sees(shapes.session, context.encode())
    channel = ids.channel_id(replica.state, context.encode())
    return {
        "user_id": ids.user_id(next((id for id in replica.state.directs.people.get(room, ()) if id != bot), bot)),
        "context": {"channel_id": channel, "team_id": shapes.team, "enterprise_id": None} if is_known else {},
        "channel_id": ids.channel_id(replica.state, room),
        "thread_ts": message_ts(replica, room, first),
    }


async def count_waiting(services: Services, session: Session, most: int, slices: TimeSlices) -> int:
    """The events that a bot with a place has not received."""
    events, places = Events(services, session, Shapes(services, session, "")), services.replica.state.bot_places.by_bot
    count, last = 0, end_of(services.replica.applied_index)
    up_to = max(places[session.account.id].up_to if session.account.id in places else last, events.expired_up_to())
    while up_to < last and count < most:
        numbers, up_to = events.after(up_to)
        for number in numbers:
            count += session.account.id in places and events.payload(number) is not None
            await slices.pause_if_due()
        await slices.pause_if_due()
    return min(count, most)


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
        replica, ordered_ms = self._replica, self._replica.state.time_corrections.ordered_ms

        def is_recent(index: int) -> bool:
            found = replica.entries(index, replica.applied_index, 0)
            return all(ordered_ms(each.index, each.time_ms) >= replica.log_time_ms - KEPT_MS for each in found)

        return end_of(bisect_left(range(1, replica.applied_index + 1), True, key=is_recent))

    def after(self, number: int) -> tuple[list[int], int]:
        """The next numbers that may be events of the bot, and the number up to which that list is complete."""
        state = self._replica.state
        entries = self._replica.entries((number + 1) // SLOTS, state.applied_index, _STEP_BYTES)
        last = end_of(entries[-1].index if entries else state.applied_index)
        found = {note.number for note in state.bot_places.notes(number + 1, last) if self._bot in note.bots}
        texts = [entry for entry in entries if entry.kind in (KIND_POST, KIND_EDIT)]
        reads_texts = state.bots.options_of(self._bot).subscribes_to(*MESSAGES.values(), "assistant_thread_started")
        own = {key for key in {entry.key for entry in texts} if reads_texts and is_in_room(state, self._bot, key)}
        for entry in texts:
            if entry.key in own:
                found.add(entry.index * SLOTS)
            # Compaction blanks an edited post, and its mentions with it.
            if entry.kind == KIND_POST and (b'"Mentions":' in entry.value or entry.value.startswith(b'"User":""')):
                found.add(entry.index * SLOTS + _MENTION)
            if state.my_rooms.appeared.get(entry.key) == entry.index:
                found.add(entry.index * SLOTS + _CREATION)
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
        if event is None or not self._is_subscribed(event, number) or not self._is_for_bot(room, number, event["type"]):
            return None
        event["event_ts"] = ts_of(index, time_ms, replica.state)
        if event["type"] == "message":
            event.setdefault("ts", event["event_ts"])
        return callback(self._shapes, event, number, time_ms)

    def _is_expired(self, time_ms: int) -> bool:
        return time_ms < self._replica.log_time_ms - KEPT_MS

    def _is_subscribed(self, event: Json, number: int) -> bool:
        state = self._replica.state
        name = subscription_for(event)
        since = state.bot_places.by_bot[self._bot].subscribed.get(name, 0)
        return state.bots.options_of(self._bot).subscribes_to(name) and number >= since

    def _is_for_bot(self, room: bytes, number: int, kind: str) -> bool:
        """Most events come from the moment at which the bot joined their room."""
        state = self._replica.state
        if kind == "team_join":
            return True
        if not self._services.visibility.sees(self._session, room):
            return False
        if kind == "channel_created":
            return room not in state.access.rooms
        if kind == "app_mention" and not state.bots.options_of(self._bot).invited_only:
            return True
        joined_at = state.bot_places.by_bot[self._bot].joined.get(room.decode(), 0)
        return is_in_room(state, self._bot, room) and number >= joined_at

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
        room, state = entry.key, self._replica.state
        if slot == _CREATION:
            return self._created(room, self._shapes.author(served).get("user", ""), entry.time_ms)
        if "Moved" in served:
            return None
        if slot == _MENTION:
            return (
                None
                if state.bot_places.is_mentioned_later(self._bot, room, entry.index)
                else self._mention(room, served)
            )
        if "Assistant" in served:
            thread = assistant_thread(self._shapes, room, entry.index, str(served["Assistant"].get("Context", "")))
            return {"type": "assistant_thread_started", "assistant_thread": thread}
        message = self._new_message(room, served) | self._where(room)
        if message["channel_type"] == "im" and "bot_id" not in message and state.bots.options_of(self._bot).assistant:
            message.setdefault("thread_ts", message["ts"])  # Bolt's assistant takes only messages in threads.
        return ({"subtype": "file_share"} if "files" in message else {}) | message

    def _new_message(self, room: bytes, served: Json) -> Json:
        return self._shapes.message(room, {name: served[name] for name in served if name not in _LATER})

    def _mention(self, room: bytes, served: Json) -> Json | None:
        where = self._where(room)
        if self._session.account.name not in served.get("Mentions", ()) or where["channel_type"] == "im":
            return None
        return self._new_message(room, served) | {"type": "app_mention", "channel": where["channel"]}

    def _created(self, room: bytes, creator: str, time_ms: int) -> Json:
        channel = {
            "id": ids.channel_id(self._replica.state, room),
            **dict.fromkeys(("name", "name_normalized"), room.decode()),
            "created": time_ms // 1000,
            "creator": creator,
            "context_team_id": self._shapes.team,
            "is_channel": True,
            **dict.fromkeys(_NOT_OF_NEW_ROOM, False),
        }
        return {"type": "channel_created", "channel": channel}

    def _edited(self, entry: Entry) -> Json | None:
        room, edit = entry.key, orjson.loads(entry.value)
        stored = self._replica.stored_fields(room, edit["ID"])
        if stored is None or "Renamed" in edit or _unamended(stored) != _unamended(fields_of(edit)):
            return None
        # A late preview is no event. It stands in only for the edit that it amends, if compaction has dropped that.
        if (amends := edit.get("Amends")) and (amends == edit["ID"] or self._replica.entries(amends, amends, 0)):
            return None
        message = self._shapes.message(room, self._served(room, edit["ID"]) or {})
        previous = {name: message[name] for name in message if name != "edited"} | {"text": ""}
        return self._hidden(room, "message_changed") | {"message": message, "previous_message": previous}

    def _hidden(self, room: bytes, subtype: str) -> Json:
        return {"type": "message", "subtype": subtype, "hidden": True, **self._where(room)}

    def _noted(self, room: bytes, note: Note) -> Json | None:
        channel, user = ids.channel_id(self._replica.state, room), ids.user_id(note.account)
        if note.what == "account created":
            if (account := self._replica.state.accounts.by_id.get(note.account)) is None:
                return None
            return {
                "type": "team_join",
                "user": users.users(self._shapes, [account])[0],
                "cache_ts": note.time_ms // 1000,
            }
        if note.what == "room created":
            return self._created(room, user if note.account else "", note.time_ms)
        if note.what == "joined":
            where = {"channel": channel, "channel_type": "C", "team": self._shapes.team}
            return {"type": "member_joined_channel", "user": user, **where}
        ts = message_ts(self._replica, room, note.message)
        if note.what == "deleted":
            previous = {"type": "message", "text": "", "ts": ts}
            return self._hidden(room, "message_deleted") | {"deleted_ts": ts, "previous_message": previous}
        if note.what == "mentioned":
            return (served := self._served(room, note.message)) and self._mention(room, served)
        # Only the author is needed. Rendering the message would list all its reactions again for each new one.
        if (stored := self._replica.stored_fields(room, note.message)) is None:
            return None
        author = self._shapes.author(stored | {"ID": note.message}).get("user")
        return {
            "type": "reaction_added" if note.what == "reacted" else "reaction_removed",
            "user": user,
            "reaction": emoji_name(note.emoji),
            "item": {"type": "message", "channel": channel, "ts": ts},
            **({} if author is None else {"item_user": author}),
        }


def _unamended(fields: Json) -> Json:
    """Return a message's fields without those that its late preview changes."""
    return {name: fields[name] for name in fields if name not in ("LinkPreview", "PreviewRequested", "EditedAt")}

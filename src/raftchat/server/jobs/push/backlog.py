"""The messages that devices wait for, as the leader finds them in the log. Each message is read once, for everybody.

It is only in memory. A new leader reads again from `Push.cursor`, and leaves out what lies below a device's own cursor.
"""

from __future__ import annotations

import logging
from bisect import insort
from collections import deque
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from typing import NamedTuple

import orjson

from raftchat.chat.accounts.accounts import Account
from raftchat.chat.accounts.logins import is_suspended
from raftchat.chat.attention import rule
from raftchat.chat.attention.push import Device
from raftchat.chat.attention.rule import Fields, Reason
from raftchat.chat.attention.threads import accounts_in
from raftchat.chat.commands import KIND_EDIT, KIND_POST, parse_change
from raftchat.chat.conversation.mentions import EVERYBODY
from raftchat.chat.entries import Entry
from raftchat.chat.team.built_in_calls import call_state, has_answered, is_ringing
from raftchat.config import KIB
from raftchat.search.find import index_at
from raftchat.server.core.calls.rosters import Rosters
from raftchat.server.core.services.keywords import keywords_of
from raftchat.server.core.services.services import Services
from raftchat.server.jobs.push.activity import ActivePeople
from raftchat.server.jobs.push.keyword_rooms import KeywordRooms
from raftchat.server.jobs.push.protocol import TTL_S

log = logging.getLogger(__name__)

DOING = "finding what to push"
UNREAD_FOR_S = 60
"""While somebody uses a page, a message is pushed only if it stays unread for this long."""
QUEUE_MAX = 100
"""Of one device. Beyond that, its oldest messages are not pushed: nobody reads so many notifications."""
_ANSWER_WAIT_MS = 10_000
"""Most streamed answers end within this time, and are then pushed with more than their first word."""
_STEP_BYTES = 128 * KIB
_WITH_TEXT = (KIND_POST, KIND_EDIT)


class Waiting(NamedTuple):
    id: int
    """The index of the entry that causes the push. Queues and cursors go by it."""
    key: bytes
    """Empty for a warning that the login expires (`Push.warnings`)."""
    time_ms: int
    message_id: int = 0
    """The message to push. It differs from `id` if the cause is the edit that ends a streamed answer."""
    is_call: bool = False
    """The message begins a built-in call in a direct room, so it is pushed without the usual delay."""
    is_ring: bool = False
    """It is a ring of an urgent message (`chat/urgent/`), which neither waits nor heeds quiet times."""


@dataclass(slots=True)
class Queue:
    device: Device
    messages: deque[Waiting] = field(default_factory=lambda: deque(maxlen=QUEUE_MAX))
    """Ascending. One that was pushed stays until the log has that."""
    due_id: int = 0
    """Those up to this ID need not wait any longer."""


class Backlog:
    def __init__(self, services: Services) -> None:
        """Raises the log's read errors."""
        self._services, self._replica = services, services.replica
        state = self._replica.state
        self._keywords = keywords_of(services)
        self.queues: dict[int, Queue] = {}
        """By device ID."""
        recent = index_at(self._replica.reader, state, services.time_ms() - TTL_S * 1000)
        oldest_device = min((device.cursor for device in state.push.devices.values()), default=state.applied_index)
        self.read_index = max(state.push.cursor, oldest_device, recent - 1)
        self.last_considered = 0
        """The index of the newest entry that was queued for a device."""
        self.last_post = 0
        """The newest post or edit that was read. A new leader would judge it again, perhaps by other settings."""
        self.keyword_rooms = KeywordRooms(self.read_index)
        self._queue_from_state(0, self.read_index)

    @property
    def cursor(self) -> int:
        """No device waits for a message up to this ID."""
        return min(
            (queue.messages[0].id - 1 for queue in self.queues.values() if queue.messages), default=self.read_index
        )

    def read_on(self) -> Iterator[None]:
        """Read some more of the log. The state may change at each step."""
        state, first_index = self._replica.state, self.read_index + 1
        entries = self._replica.entries(first_index, state.applied_index, _STEP_BYTES)
        last_index = entries[-1].index if entries else state.applied_index
        written = [entry for entry in entries if entry.kind in _WITH_TEXT]
        rooms = {entry.key for entry in written}
        loud = {key for key in rooms if key in state.directs.people or state.my_rooms.any_hear_all(key)}
        if not state.push.of.keys().isdisjoint(state.person_settings.hear_all):
            loud = rooms
        yield from self._keywords.catch_up()
        candidates = self._keywords.candidates(written)
        self._keywords.remember(range(first_index, last_index + 1), candidates)
        notable = {*state.changes.ids_between(first_index, last_index), *candidates}
        for entry in written:
            # Only a plain post begins with `User`, or one that compaction has blanked.
            if entry.key in loud or entry.index in notable or not entry.value.startswith(b'"User"'):
                with self._services.faults.contained(DOING):
                    yield from self._consider(entry)
                yield
        self._queue_from_state(first_index, last_index)
        self.read_index = last_index
        self.last_post = written[-1].index if written else self.last_post

    def _queue_from_state(self, first_index: int, last_index: int) -> None:
        """Queue the warnings and urgent rings with such an index. Compaction drops their entries."""
        push, urgent = self._replica.state.push, self._replica.state.urgent
        for account, ring in urgent.rung.items():
            if first_index <= ring.id <= last_index and (message := urgent.by_id.get(ring.message)) is not None:
                self.last_considered = max(self.last_considered, ring.id)
                for device in push.of.get(account, ()):
                    self._enqueue(device, Waiting(ring.id, message.key, ring.time_ms, message.id, is_ring=True))
        for number, warning in push.warnings.items():
            if first_index <= warning.id <= last_index:
                self._enqueue(push.devices[number], Waiting(warning.id, b"", 0))

    def _consider(self, entry: Entry) -> Iterator[None]:
        """Queue the message of a post or an edit for the devices that it should ring.

        The only edit that rings is the end of a streamed answer, for those whom its first piece did not concern.
        """
        state, keywords, key = self._replica.state, self._keywords, entry.key
        edit = parse_change(entry.kind, key, entry.value) if entry.kind == KIND_EDIT else None
        message_id = edit.id if edit else entry.index
        if (fields := self._fields(key, message_id)) is None:
            return
        owners = keywords.owners_in(fields["Message"])
        self.keyword_rooms.note(owners, key, entry.index)
        if edit is not None:
            last_change = state.changes.of(message_id)
            # A repeated end is in the log too, but has changed nothing.
            if not edit.ends_answer or last_change is None or last_change.entry < entry.index:
                return
        is_answer = edit is not None or "Streaming" in fields or b'"Streaming":' in entry.value
        first_piece = self._as_posted(message_id, fields) if is_answer else None
        waiting = Waiting(entry.index, key, entry.time_ms, message_id, is_ringing(state, key, fields))

        def rings(account: Account) -> bool:
            if first_piece is not None:
                rings_at_end = rule.reason_for(state, keywords, account, key, message_id, first_piece) is None
                if rings_at_end != (edit is not None):
                    return False
            return rule.should_ring(state, keywords, account, key, message_id, fields, entry.time_ms) is not None

        for number in [each for each in set(self._audience(key, message_id, fields, owners)) if each in state.push.of]:
            account = state.accounts.by_id.get(number)
            with self._services.faults.contained(DOING):
                if account is not None and rings(account):
                    self.last_considered = entry.index
                    for device in state.push.of.get(number, ()):
                        self._enqueue(device, waiting)
            yield

    def _as_posted(self, message_id: int, fields: Fields) -> Fields:
        """Return a message's fields with the text and mentions of its post. After compaction, these are empty."""
        post = self._replica.post(message_id)
        posted = orjson.loads(b"{%b}" % post.value) if post else {}
        return {**fields, "Message": posted.get("Message", ""), "Mentions": posted.get("Mentions", ())}

    def _enqueue(self, device: Device, waiting: Waiting) -> None:
        if waiting.id <= device.cursor:
            return
        if device.id not in self.queues:
            self.queues[device.id] = Queue(device)
        messages = self.queues[device.id].messages
        if not messages or messages[-1].id < waiting.id:
            messages.append(waiting)
        else:
            if len(messages) == QUEUE_MAX:
                messages.popleft()
            insort(messages, waiting)

    def _audience(self, key: bytes, message_id: int, fields: Fields, keyword_owners: list[int]) -> Iterable[int]:
        """At least the accounts for which the rule says yes."""
        state = self._replica.state
        if any(name in EVERYBODY for name in fields.get("Mentions", ())):
            return state.push.of
        interested = state.person_settings.hear_all.union(keyword_owners)
        if interested and key in state.access.rooms:
            interested.intersection_update(state.access.rooms[key].members)
        return (
            *interested,
            *accounts_in(state, message_id, fields)[1],
            *state.directs.people.get(key, ()),
            *(state.threads.followers(key, fields["Thread"]) if "Thread" in fields else ()),
            *state.my_rooms.hear_all(key),
        )

    def _fields(self, key: bytes, message_id: int) -> Fields | None:
        try:
            return self._replica.stored_fields(key, message_id)
        except Exception as error:
            self._services.faults.note_if_unexpected(DOING, error)
            log.error("Message %d cannot be read, and is not pushed: %s", message_id, error)
            return None

    def settle(self, queue: Queue) -> bool:
        """Drop what the log knows to be done, and find what is due. Whether the device has anything to send."""
        state, device, messages = self._replica.state, queue.device, queue.messages
        while messages and messages[0].id <= device.cursor:
            messages.popleft()
        if not messages or not state.push.is_live(state, device, self._replica.log_time_ms):
            del self.queues[device.id]
            return False
        if queue.due_id < messages[-1].id:
            wait_ms = UNREAD_FOR_S * 1000 if ActivePeople.of(self._services).is_active(device.account) else None
            since_ms = self._replica.log_time_ms
            queue.due_id = max((queue.due_id, *(each.id for each in messages if each.is_call or each.is_ring)))
            for waiting in messages:
                posted_ms = state.time_corrections.ordered_ms(waiting.id, waiting.time_ms)
                if wait_ms is not None and posted_ms + wait_ms > since_ms:
                    break
                if waiting.id in state.answers.open and posted_ms + _ANSWER_WAIT_MS > since_ms:
                    break
                queue.due_id = max(queue.due_id, waiting.id)
        return messages[0].id <= queue.due_id

    def judge(self, device: Device, waiting: Waiting) -> tuple[Fields, Reason] | None:
        """The message and why it rings, as things are now. None: it is not to be pushed."""
        state, now_ms = self._replica.state, self._services.time_ms()
        account, fields = state.accounts.by_id.get(device.account), self._fields(waiting.key, waiting.message_id)
        if account is None or fields is None or waiting.time_ms + TTL_S * 1000 < now_ms:
            return None
        session = account.sessions.get(device.session)
        if session is None or is_suspended(state, session) or not self._services.visibility.sees(session, waiting.key):
            return None
        if waiting.is_ring:
            return (fields, Reason.MENTION) if self._still_rings(account, waiting) else None
        if waiting.is_call and not self._is_called(account, waiting.key, fields):
            return None
        if has_answered(account.name, fields):
            return None
        reason = rule.should_ring(state, self._keywords, account, waiting.key, waiting.message_id, fields, now_ms)
        return None if reason is None else (fields, reason)

    def _still_rings(self, account: Account, waiting: Waiting) -> bool:
        """Whether a ring is still needed. Of those that a failing push service has held up, only the last is."""
        state = self._replica.state
        message, last = state.urgent.by_id.get(waiting.message_id), state.urgent.rung.get(account.id)
        if message is None or last is None or (last.message == message.id and last.id != waiting.id):
            return False
        # After its half hour it stands for the usual notification, which it has replaced.
        is_quiet = rule.is_quiet(state, account.id, self._services.time_ms())
        return message.waits_for(state, account.id, self._replica.log_time_ms if is_quiet else waiting.time_ms)

    def _is_called(self, account: Account, key: bytes, fields: Fields) -> bool:
        rosters = Rosters.of(self._services)
        return call_state(fields) == "open" and key in rosters.calls and account in rosters.ringing(rosters.calls[key])

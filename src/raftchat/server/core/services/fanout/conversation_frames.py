"""The `Changed` frames of sockets with `conversation=true`, placed among the other frames."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Mapping, Sequence
from itertools import islice

import orjson

from raftchat.chat.conversation.store import Changed, Conversation, Reacted
from raftchat.chat.tasks.rendering import with_new_task
from raftchat.server.core.services.applying.applied import Slice
from raftchat.server.core.services.fanout.edited_frames import end_of_move_deletion
from raftchat.server.core.services.fanout.hub import FloorOf, FrameSource, Guard

_LOOK_AHEAD = 4096
"""Changes that one walk over the rows finds."""
CROWD = 100
"""From this many reactions on, a message is not sent whole for each further one."""


def differences(applied: Slice) -> list[Reacted]:
    """The reactions that compact sockets get as `Reacted`. These may overtake the slice's messages, so a reaction to
    one of those stays a `Changed`."""
    return [each for each in applied.events(Reacted) if each.changed.id < applied.first_index]


def in_crowds(reactions: list[Reacted], conversation: Conversation) -> list[Reacted]:
    """Return those of a slice's `differences` whose message has a `CROWD` of reactions."""
    messages = {(each.changed.key, each.changed.id) for each in reactions}
    crowded = {id for key, id in messages if conversation.count_reactions(key, id) >= CROWD}
    return [each for each in reactions if each.changed.id in crowded] if crowded else []


def changed_frame(key: bytes, message: bytes, position: int) -> bytes:
    """Return a `Changed` frame. `message`: as it is served. `position`: where the client can resume."""
    return b'{"RoomName":%b,"Changed":%b,"Index":%d}' % (orjson.dumps(key.decode()), message, position)


class ConversationFrames:
    """A FrameSource. A change goes before the other frame of its entry, after which a client would resume."""

    def __init__(
        self,
        source: FrameSource,
        changes: Sequence[Changed],
        render: Callable[[bytes, int], bytes | None],
        guard: Guard,
    ) -> None:
        """`changes`: in order. `render(key, ID)`: the message as it is served, None if it is gone."""
        self._source = source
        self._changes = changes
        self._render = render
        self._guard = guard

    def frames(
        self, first_index: int, last_index: int, names: Mapping[bytes, bytes] | None, floor_of: FloorOf | None = None
    ) -> list[tuple[bytes, bytes]]:
        found: list[tuple[bytes, bytes]] = []
        before_changes = 0  # How many of them precede the changes of the entry `first_index`.

        def add_up_to(index: int) -> None:
            own = self._source.frames(first_index, index, names, floor_of)
            # A move's deletion has the same index as its entry's changes. After them, it would look like a repeat.
            if before_changes < len(found) and own and own[0][1].endswith(end_of_move_deletion(first_index)):
                found.insert(before_changes, own.pop(0))
            found.extend(own)

        for changed in self._changes:
            key = changed.key
            if (names is not None and key not in names) or (floor_of is not None and floor_of(key) is None):
                continue
            if first_index < changed.entry:
                add_up_to(changed.entry - 1)
                first_index, before_changes = changed.entry, len(found)
            if changed.id == changed.entry == first_index <= last_index:  # Its room has opened a task for it.
                own = self._source.frames(changed.id, changed.id, names, floor_of)
                found += [(key, with_new_task(frame)) for key, frame in own]
                first_index, before_changes = changed.id + 1, len(found)
                continue
            message = None
            with self._guard(key):
                message = self._render(key, changed.id)
            if message is not None:
                found.append((key, changed_frame(key, message, changed.position)))
        if first_index <= last_index:
            add_up_to(last_index)
        return found


class MissedChanges:
    """The changes after an entry that a resuming socket has not been sent yet."""

    def __init__(self, conversation: Conversation, since: int, wanted: Callable[[bytes], bool]) -> None:
        self._conversation = conversation
        self._wanted = wanted
        self._queue: deque[Changed] = deque()
        self._searched = Changed.end_of(since)

    def ahead(self, limit: int, last_index: int, applied_index: int) -> list[Changed]:
        """The next `limit` of them up to `last_index`. Some may be superseded by now, or of unwanted rooms."""
        while len(self._queue) < limit and self._searched < Changed.end_of(last_index):
            found = self._conversation.changed_after(self._searched, _LOOK_AHEAD, self._wanted)
            self._queue += found
            self._searched = found[-1] if found else Changed.end_of(applied_index)
        return [changed for changed in islice(self._queue, limit) if changed.entry <= last_index]

    def sent(self, count: int) -> None:
        for _ in range(count):
            self._queue.popleft()

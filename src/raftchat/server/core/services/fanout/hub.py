"""Fan-out to WebSockets: each message is rendered once, and sockets with the same filter get the same bytes.

Groups of sockets are indexed by room, so a message causes work only for its subscribers. Each slice of the log becomes
one write per socket.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Container, Iterable, Mapping
from contextlib import AbstractContextManager
from enum import IntEnum
from struct import Struct
from typing import Protocol

import orjson

from raftchat.common.multidict import MultiDict

_TEXT_FINAL = 0x81  # RFC 6455 section 5.2: FIN, opcode 1
_LENGTH_U16 = Struct(">BBH")
_LENGTH_U64 = Struct(">BBQ")
_SHORT_HEADS = [bytes((_TEXT_FINAL, size)) for size in range(126)]


FloorOf = Callable[[bytes], int | None]
"""The lowest ID that a message of a room (key) can have; None: there is no such room."""
Guard = Callable[[bytes], AbstractContextManager[None]]
"""Given a room's key, a context that contains an error in rendering one frame of that room (`faults.py`)."""


class FrameSource(Protocol):
    """Where messages are rendered: `_log.LogReader`."""

    def frames(
        self, first_index: int, last_index: int, names: Mapping[bytes, bytes] | None, floor_of: FloorOf | None = None
    ) -> list[tuple[bytes, bytes]]: ...


class Sink(Protocol):
    """One socket."""

    def write(self, data: bytes) -> None:
        """Send whole frames, or close the socket if its backlog is too large. Never blocks or raises."""

    def fail(self) -> None:
        """Close the socket, because an internal error has left it out of date. Its client then connects again."""


class SinksBy[K](MultiDict[K, Sink]):
    """Finds the open sockets by a key, such as a room or an account."""


Readers = Callable[[bytes, bytes, int], Iterable[Sink]]
"""`Focuses.readers`."""
Rooms = frozenset[bytes] | None
"""Keys of the rooms that a socket wants; None: all of them."""
NONE: frozenset[bytes] = frozenset()


class Detail(IntEnum):
    """What a socket is told when a message's reactions, pin or replies change."""

    NOTHING = 0
    WHOLE = 1
    """The whole message."""
    COMPACT = 2
    """Likewise, but reactions come as differences (`reaction_frames.py`)."""


def frame_head(size: int) -> bytes:
    """Head of an unmasked, final text frame with `size` bytes of payload (RFC 6455 section 5.2)."""
    if size < 126:
        return _SHORT_HEADS[size]
    if size < 65536:
        return _LENGTH_U16.pack(_TEXT_FINAL, 126, size)
    return _LENGTH_U64.pack(_TEXT_FINAL, 127, size)


def text_frame(payload: bytes) -> bytes:
    return frame_head(len(payload)) + payload


class _Group:
    """Sockets with the same filter."""

    __slots__ = ("conversation", "parts", "private", "sinks")

    def __init__(self, private: frozenset[bytes], conversation: Detail) -> None:
        self.conversation = conversation
        self.private = private
        self.sinks: dict[Sink, None] = {}
        self.parts: list[bytes] = []


class Hub:
    def __init__(self) -> None:
        self.delivered = 0
        """Messages handed to sockets."""
        self.watched = False
        """Whether there is any socket."""
        self._groups: dict[tuple[Rooms, frozenset[bytes], Detail, Sink | None], _Group] = {}
        self._narrow: dict[Sink, _Group] = {}
        """The sockets whose public rooms `readers` chooses. Each is a group of its own."""
        self.readers: Readers = lambda key, frame, first_index: ()
        self._sockets = 0
        self._details = Counter[Detail]()
        """The number of groups with each."""
        self._everything: dict[_Group, None] = {}
        """The groups that subscribed to all rooms."""
        self._by_private: dict[bytes, dict[_Group, None]] = {}
        """For each private room, the groups in `_everything` that may read it."""
        self._by_room: dict[bytes, dict[_Group, None]] = {}
        self._names: dict[bytes, bytes] = {}
        """JSON strings of the rooms in `_by_room`."""

    def __len__(self) -> int:
        return self._sockets

    def subscribe(
        self,
        sink: Sink,
        rooms: Rooms,
        private: frozenset[bytes] = NONE,
        conversation: Detail = Detail.NOTHING,
        *,
        narrow: bool = False,
    ) -> None:
        """Named `rooms` are delivered even if private. With None, all public rooms and those in `private` are.

        `narrow`: the named rooms are private, and `readers` chooses among the public ones.
        """
        name = rooms, private, conversation, sink if narrow else None
        group = self._groups.get(name)
        if group is None:
            group = self._groups[name] = _Group(private, conversation)
            self.watched = True
            if narrow:
                self._narrow[sink] = group
            self._details[conversation] += 1
            if rooms is None:
                self._everything[group] = None
            for room in private:
                self._by_private.setdefault(room, {})[group] = None
            for room in rooms or ():
                self._by_room.setdefault(room, {})[group] = None
                self._names[room] = orjson.dumps(room.decode())
        self._sockets += sink not in group.sinks
        group.sinks[sink] = None

    def unsubscribe(
        self, sink: Sink, rooms: Rooms, private: frozenset[bytes] = NONE, conversation: Detail = Detail.NOTHING
    ) -> None:
        name = rooms, private, conversation, sink if self._narrow.pop(sink, None) else None
        group = self._groups.get(name)
        if group is None or sink not in group.sinks:
            return
        del group.sinks[sink]
        self._sockets -= 1
        if group.sinks:
            return
        del self._groups[name]
        self.watched = bool(self._groups)
        self._details[conversation] -= 1
        if rooms is None:
            del self._everything[group]
        for room in private:
            del self._by_private[room][group]
            if not self._by_private[room]:
                del self._by_private[room]
        for room in rooms or ():
            groups = self._by_room[room]
            del groups[group]
            if not groups:
                del self._by_room[room]
                del self._names[room]

    def publish(
        self,
        source: FrameSource,
        first_index: int,
        last_index: int,
        private: Container[bytes] = NONE,
        conversation: Mapping[Detail, FrameSource] | None = None,
    ) -> None:
        """Send the messages of these entries to their subscribers, in order. `private`: keys of all private rooms.

        `conversation` replaces `source` for the sockets that subscribed with these details.
        """
        if not self._groups:
            return
        names = None if self._everything or self._narrow else self._names
        if conversation is None:
            self._publish(source.frames(first_index, last_index, names), first_index, private, None)
            return
        for detail in Detail:
            if self._details[detail]:
                frames = conversation[detail].frames(first_index, last_index, names)
                self._publish(frames, first_index, private, detail)

    def _publish(
        self, messages: list[tuple[bytes, bytes]], first_index: int, private: Container[bytes], only: Detail | None
    ) -> None:
        """`only`: groups with another `conversation` get nothing."""
        touched: dict[_Group, None] = {}
        public: list[bytes] = []
        insiders: dict[_Group, None] = {}
        for key, payload in messages:
            head = frame_head(len(payload))
            if key not in private:
                if self._everything:
                    public += (head, payload)
                for sink in self.readers(key, payload, first_index) if self._narrow else ():
                    if (narrow := self._narrow.get(sink)) is not None:
                        narrow.parts += (head, payload)
                        touched[narrow] = None
            elif key in self._by_private:
                insiders.update(self._by_private[key])
            for group in self._by_room.get(key, ()):
                group.parts += (head, payload)
                touched[group] = None
        for group in touched:
            if only is None or group.conversation is only:
                self._flush(group.sinks, group.parts)
            group.parts.clear()
        if reached := self._everything if public else insiders:
            groups = [group for group in reached if only is None or group.conversation is only]
            self._publish_all(groups, messages, public, insiders, private)

    def _publish_all(
        self,
        groups: list[_Group],
        messages: Iterable[tuple[bytes, bytes]],
        public: list[bytes],
        insiders: Container[_Group],
        private: Container[bytes],
    ) -> None:
        """Publish to the subscribers of all rooms. They share one buffer, except for the `insiders`, who may read a
        private message in this slice."""
        data = b"".join(public)
        for group in groups:
            if group in insiders:
                parts: list[bytes] = []
                for key, payload in messages:
                    if key not in private or key in group.private:
                        parts += (frame_head(len(payload)), payload)
                self._flush(group.sinks, parts)
            elif data:
                self.delivered += len(public) // 2 * len(group.sinks)
                self._write(group.sinks, data)

    def _flush(self, sinks: Mapping[Sink, None], parts: list[bytes]) -> None:
        self.delivered += len(parts) // 2 * len(sinks)
        self._write(sinks, b"".join(parts))

    def fail_readers(self, key: bytes, *, is_private: bool) -> None:
        """Close the sockets that may get a room's messages."""
        unnamed = self._by_private.get(key, ()) if is_private else (*self._everything, *self._narrow.values())
        for group in (*self._by_room.get(key, ()), *unnamed):
            for sink in list(group.sinks):
                sink.fail()

    def broadcast(self, payload: bytes) -> None:
        """One text frame to every socket."""
        data = text_frame(payload)
        for group in list(self._groups.values()):
            self._write(group.sinks, data)

    @staticmethod
    def _write(sinks: Iterable[Sink], data: bytes) -> None:
        # A sink that ends may unsubscribe at once.
        for sink in list(sinks):
            sink.write(data)

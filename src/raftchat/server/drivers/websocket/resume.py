"""Resumes a stream after an ID: sends history from the log in chunks, then switches to live messages.

The next chunk is read only when the previous one has left, so a slow client holds one chunk and delays nobody. There is
no await between reaching the applied index and subscribing, so no message can be missed.
"""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Iterator
from contextlib import contextmanager

import orjson

from raftchat._log import LogError
from raftchat.chat.conversation.store import Changed
from raftchat.server.core.services.applying.replica import Replica
from raftchat.server.core.services.fanout.conversation_frames import ConversationFrames, MissedChanges
from raftchat.server.core.services.fanout.edited_frames import EditedFrames
from raftchat.server.core.services.fanout.hub import Detail, FrameSource, Rooms, frame_head, text_frame
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.websocket.acks import SocketAnswers
from raftchat.server.drivers.websocket.protocol import SocketProtocol
from raftchat.server.drivers.websocket.socket_login import SocketLogin
from raftchat.server.drivers.websocket.sockets import OpenSockets

_ENTRIES_MIN = 16
_ENTRIES_MAX = 256
_RETRY_S = 0.05


class Resume:
    def __init__(
        self,
        services: Services,
        socket: SocketProtocol,
        rooms: Rooms,
        since: int,
        login: SocketLogin,
        answers: SocketAnswers,
    ) -> None:
        """`run` sends all messages after `since` that are in `rooms` and visible to `login`."""
        self._services = services
        self._replica: Replica = services.replica
        self._socket = socket
        self._rooms = rooms
        self._login = login
        self._answers = answers
        self._names = None if rooms is None else {key: orjson.dumps(key.decode()) for key in rooms}
        self._since = self._position = since
        """All messages up to this index were sent or no longer exist."""
        self._reported_below = 0
        """Removals below this ID were reported to the client."""
        self._entries = _ENTRIES_MIN
        self._missed = MissedChanges(self._replica.state.conversation, since, lambda key: rooms is None or key in rooms)

    async def run(self) -> None:
        """Return once the socket is subscribed or closed. Raises what reading the log may raise."""
        self._skip()
        unreadable_until_s: float | None = None
        while True:
            await self._socket.drained()
            if self._socket.is_closing:
                return
            self._check_removed()
            if self._position >= self._replica.applied_index:
                go_live(self._services, self._socket, self._rooms, self._login)
                self._answers.follows()
                return
            self._answers.history_sent(self._position)
            last = min(self._position + self._entries, self._replica.applied_index)
            changed = self._changed_ahead(self._entries, last)
            if len(changed) == self._entries:
                last = max(self._position, changed[-1].position)  # Its entry may have changed further messages.
            try:
                frames = self._source(changed).frames(self._position + 1, last, self._names, self._floor_of)
            except IndexError, FileNotFoundError:
                # The log has dropped entries whose removal this worker has not applied yet. It soon will.
                now_s = self._services.clock_s()
                if unreadable_until_s is None:
                    unreadable_until_s = now_s + self._services.config.request_timeout_ms / 1000
                if now_s >= unreadable_until_s:
                    raise
                await asyncio.sleep(_RETRY_S)
                self._skip()
                continue
            unreadable_until_s = None
            await self._send(self._services.focuses.missed(self._socket, frames, self._since))
            self._missed.sent(len(changed))
            self._position = last
            if not frames:
                self._skip()
            # Many resuming clients must not starve posts. One that has caught up must not fall behind again.
            if self._position < self._replica.applied_index:
                async with OpenSockets.of(self._services).resumes:
                    await asyncio.sleep(0)

    def _changed_ahead(self, limit: int, last_index: int) -> list[Changed]:
        is_wanted = self._socket.conversation is not Detail.NOTHING
        return self._missed.ahead(limit, last_index, self._replica.applied_index) if is_wanted else []

    def _source(self, changed: list[Changed]) -> FrameSource:
        replica, state = self._replica, self._replica.state
        source: FrameSource = replica.reader
        if state.changes:
            # The last socket may have broken off after it skipped an edit, and before the late preview that stands in.
            heard_until = 0
            source = EditedFrames(state, replica.reader, replica.messages, self._rendering, heard_until)
        latest = list(filter(state.conversation.is_latest, changed))
        return ConversationFrames(source, latest, replica.message, self._rendering) if latest else source

    @contextmanager
    def _rendering(self, key: bytes) -> Iterator[None]:
        """Leave out a frame that cannot be rendered, and tell the client of the gap. If the socket were closed, each
        new one would stop at the same frame."""
        try:
            yield
        except LogError, OSError, IndexError:
            raise  # `run` handles read errors.
        except Exception as error:
            self._services.faults.note("rendering a message", error)
            self._socket.write(reset_frame("trimmed", self._position, self._replica.epoch))

    def _floor_of(self, key: bytes) -> int | None:
        room = self._replica.state.room(key)
        if room is None or self._services.visibility.is_hidden(self._login.session, key):
            return None
        return room.floor

    async def _send(self, frames: list[tuple[bytes, bytes]]) -> None:
        """Each write holds whole frames, because pings and answers may be written in between."""
        chunk_bytes = self._services.config.socket_chunk_bytes
        pending = deque(frames)
        sent_bytes = 0
        while pending:
            await self._socket.drained()
            # The reader may have lost a room during the wait.
            hidden = self._services.visibility.hides(self._login.session)
            parts: list[bytes] = []
            size_bytes = 0
            while pending and size_bytes < chunk_bytes:
                key, payload = pending.popleft()
                if key not in hidden:
                    parts += (frame_head(len(payload)), payload)
                    size_bytes += len(payload)
            self._socket.write(b"".join(parts))
            sent_bytes += size_bytes
        if sent_bytes > chunk_bytes:
            self._entries = max(_ENTRIES_MIN, self._entries // 2)
        elif sent_bytes * 2 < chunk_bytes:
            self._entries = min(_ENTRIES_MAX, self._entries * 2)

    def _check_removed(self) -> None:
        """Send one `Reset` if messages that the client should get were removed, before or during the resume."""
        state = self._replica.state
        if state.gaps.removed_below <= self._reported_below:
            return
        if not state.gaps.may_lack(
            state, self._rooms, self._position, self._services.visibility.hides(self._login.session)
        ):
            return
        self._reported_below = state.gaps.removed_below
        self._socket.write(reset_frame("trimmed", self._position, self._replica.epoch))

    def _skip(self) -> None:
        """Advance to just before the next wanted message that still exists."""
        self._check_removed()
        state, reader = self._replica.state, self._replica.reader
        applied_index = self._replica.applied_index
        if self._rooms is None:
            first = min((room.first_id for room in state.rooms.values() if room.count), default=applied_index + 1)
            # Compaction and takeovers leave ranges without entries, of any length.
            stored = self._replica.entries(self._position + 1, applied_index, 0)
            first = max(first, self._next_change(stored[0].index if stored else applied_index + 1))
        else:
            first = applied_index + 1
            for key in self._rooms:
                room = state.room(key)
                if room is not None and room.count and room.last_id > self._position:
                    after = max(self._position, room.floor - 1)
                    found = reader.above(key, after, 1, applied_index)
                    first = min(first, *found) if found else first
            first = self._next_change(first)
        self._position = max(self._position, min(first - 1, applied_index))

    def _next_change(self, limit: int) -> int:
        """Return the next entry that has changed a wanted message, or `limit` if that is lower."""
        edited_at = self._replica.state.changes.next_after(self._position, self._rooms) or limit
        return min(limit, edited_at, *(each.entry for each in self._changed_ahead(1, self._replica.applied_index)))


def go_live(services: Services, socket: SocketProtocol, rooms: Rooms, login: SocketLogin) -> None:
    """Send the socket what is applied from now on."""
    OpenSockets.of(services).audience.subscribe(socket, rooms, login, socket.conversation)
    if socket.conversation is not Detail.NOTHING:
        OpenSockets.of(services).reactions[socket.conversation].add(socket, rooms, login)


def reset_frame(reason: str, since: int, epoch: int) -> bytes:
    """`reason`: trimmed, epoch, ahead. What follows comes after `since`."""
    return text_frame(orjson.dumps({"Reset": {"Reason": reason, "Since": since, "Epoch": epoch}}))

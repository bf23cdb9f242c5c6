"""The frames for reactions that are merged over a short time.

Compact sockets get the differences, as `Reacted`. Other sockets get the whole message, and only if that is crowded are
its reactions merged.

A write costs about the same whatever its size, so 200 reactions must not cause 200 writes to each socket. The held
reactions go ahead of whatever else a socket is sent. So no frame that a client resumes from overtakes them, and they
need no `Index` of their own. A socket that does not show the room mostly gets them in its heartbeat's write.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable
from functools import partial
from typing import Protocol

import orjson

from raftchat.chat.conversation.store import Reacted
from raftchat.server.core.services.applying.applied import Slice
from raftchat.server.core.services.applying.replica import Replica
from raftchat.server.core.services.fanout.conversation_frames import changed_frame, differences, in_crowds
from raftchat.server.core.services.fanout.focus import Focuses
from raftchat.server.core.services.fanout.hub import Rooms, Sink, text_frame
from raftchat.server.core.services.visibility import Login, Visibility

HOLD_MIN_S, HOLD_MAX_S = 0.25, 1
"""The time doubles while reactions keep coming. The first after a quiet time is not held, and nobody's own is."""
UNSHOWN_MAX_S = 5
"""How long reactions are delayed at most for a socket with `focus` that does not show their room."""

_Subject = tuple[bytes, int, str]
"""What one frame is about: a room's key, a message's ID, and an emoji."""


class Holding(Sink, Protocol):
    """A socket. Its next write, even of nothing, takes `held` away and first sends what that returns."""

    held: Callable[[], bytes] | None


class ReactionFrames:
    """Holds reactions back, and sends them to compact sockets as `Reacted`."""

    def __init__(
        self,
        replica: Replica,
        visibility: Visibility,
        sockets_of: Callable[[int], Iterable[Sink]],
        focuses: Focuses,
    ) -> None:
        """`sockets_of` returns the sockets of the account with that ID."""
        self._focuses = focuses
        self._replica = replica
        self._visibility = visibility
        self._sockets_of = sockets_of
        self._sockets: dict[Holding, tuple[Rooms, Login]] = {}
        self._up_to_date: set[Holding] = set()
        self._held: list[Reacted] = []
        self._positions: dict[int, int] = {}
        """By the place in `_held` at which a slice begins: the last entry before that slice."""
        self._due: set[bytes] = set()
        """The rooms whose latest reactions were not yet sent to the sockets that show them."""
        self._timer: asyncio.TimerHandle | None = None
        self._rendered: dict[tuple[int, int], dict[bytes, bytes]] = {}
        """Frames by room, for the stretches of `_held` that sockets lack."""
        self._rendered_at = 0
        replica.subscribe(self._hold, recover=self._fail_all)

    def add(self, socket: Holding, rooms: Rooms, login: Login) -> None:
        """Call when the socket has all that was applied."""
        self._sockets[socket] = (rooms, login)
        self._up_to_date.add(socket)

    def discard(self, socket: Holding) -> None:
        self._sockets.pop(socket, None)
        self._up_to_date.discard(socket)
        socket.held = None

    def _fail_all(self) -> None:
        for socket in list(self._sockets):
            socket.fail()

    def _to_hold(self, applied: Slice) -> list[Reacted]:
        return differences(applied)

    def _hold(self, applied: Slice) -> None:
        if not self._sockets or not (reactions := self._to_hold(applied)):
            return
        for socket in self._up_to_date:
            socket.held = partial(self._take, socket, len(self._held))
        self._up_to_date.clear()
        if not self._held:
            asyncio.get_running_loop().call_later(UNSHOWN_MAX_S, self._send_all)
        self._positions[len(self._held)] = applied.first_index - 1
        self._held += reactions
        self._due.update(reaction.changed.key for reaction in reactions)
        if self._timer is None:
            self._send_shown(HOLD_MIN_S)
        for account in {reaction.account for reaction in reactions}:
            for own in list(self._sockets_of(account)):
                own.write(b"")

    def _send_shown(self, hold_s: float) -> None:
        due, self._due, self._timer = self._due, set(), None
        if due:
            shows_any = self._focuses.shows_any
            for socket in [each for each in self._sockets if shows_any(each, due)]:
                socket.write(b"")
            self._timer = asyncio.get_running_loop().call_later(hold_s, self._send_shown, min(2 * hold_s, HOLD_MAX_S))

    def _send_all(self) -> None:
        for socket in list(self._sockets):
            socket.write(b"")
        self._held.clear()
        self._positions.clear()
        self._rendered.clear()

    def _take(self, socket: Holding, start: int) -> bytes:
        """The frames of the held reactions from `start` on, as far as the socket may see them now."""
        self._up_to_date.add(socket)
        with self._replica.faults.contained("sending reactions", socket.fail):
            return self._frames(socket, start)
        return b""

    def _frames(self, socket: Holding, start: int) -> bytes:
        if self._rendered_at != self._replica.applied_index:
            self._rendered_at = self._replica.applied_index
            self._rendered.clear()
        stretch = (start, len(self._held))
        if stretch not in self._rendered:
            self._rendered[stretch] = self._render(start)
        rooms, login = self._sockets[socket]
        data = b""
        for key, frames in self._rendered[stretch].items():
            is_wanted = self._focuses.gets(socket, key) if rooms is None else key in rooms
            if is_wanted and not self._visibility.is_hidden(login.session, key):
                data += frames
        return data

    def _render(self, start: int) -> dict[bytes, bytes]:
        """Return the frames for the held reactions from `start` on, by room."""
        state, reactions = self._replica.state, self._held[start:]
        merged: dict[_Subject, dict[str, bool]] = {}
        for (_, message_id, key), emoji, _, name, on, _ in reactions:
            merged.setdefault((key, message_id, emoji), {})[name] = on
        # A private room that was removed meanwhile is hidden from nobody, so its messages must be left out here.
        merged = {subject: people for subject, people in merged.items() if state.may_be_live(*subject[:2])}
        frames: dict[bytes, list[bytes]] = {}
        polls = {reaction.changed.id for reaction in reactions if reaction.is_exclusive}
        for (key, message_id, emoji), added, removed in _in_sending_order(merged, polls):
            reacted = {"ID": message_id, "Emoji": emoji, "Added": added, "Removed": removed}
            frame = {"RoomName": key.decode(), "Reacted": reacted, "AsOf": state.applied_index}
            frames.setdefault(key, []).append(text_frame(orjson.dumps(frame)))
        return {key: b"".join(parts) for key, parts in frames.items()}


class CrowdFrames(ReactionFrames):
    """Holds the reactions to crowded messages back, and sends each such message to other sockets as one `Changed`."""

    def _to_hold(self, applied: Slice) -> list[Reacted]:
        return in_crowds(differences(applied), self._replica.state.conversation)

    def _render(self, start: int) -> dict[bytes, bytes]:
        # The socket may lack messages of the latest slice, so it must resume before all that is held.
        position, frames = self._positions[start], dict[bytes, bytes]()
        for key, message_id in dict.fromkeys((each.changed.key, each.changed.id) for each in self._held[start:]):
            if (message := self._replica.message_if_readable(key, message_id)) is not None:
                frames[key] = frames.get(key, b"") + text_frame(changed_frame(key, message, position))
        return frames


def _in_sending_order(
    merged: dict[_Subject, dict[str, bool]], polls: set[int]
) -> list[tuple[_Subject, list[str], list[str]]]:
    """Return each frame's subject, and the names that it adds and removes.

    In these single-choice `polls`, all removals go first. Otherwise a client would see two votes of one person between
    two frames.
    """
    first: list[tuple[_Subject, list[str], list[str]]] = []
    rest = []
    for subject, people in merged.items():
        added, removed = ([name for name, on in people.items() if on is wanted] for wanted in (True, False))
        if removed and subject[1] in polls:
            first.append((subject, [], removed))
            removed = []
        if added or removed:
            rest.append((subject, added, removed))
    return first + rest

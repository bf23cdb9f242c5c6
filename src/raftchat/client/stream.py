"""A continuous stream of events over WebSockets that reconnect.

Repeated events are dropped by ID. History that is no longer available is reported as a `Reset`, never skipped silently.
"""

from __future__ import annotations

import asyncio
import json
import logging
from collections.abc import Awaitable, Callable, Mapping, Sequence
from contextlib import AbstractContextManager, AsyncExitStack, nullcontext
from ssl import SSLCertVerificationError, SSLContext
from typing import Any
from urllib.parse import urlencode, urlsplit

from websockets.asyncio.client import ClientConnection, connect
from websockets.exceptions import ConnectionClosed, InvalidStatus, WebSocketException

from raftchat.client.errors import Problem, Refused, Unreachable, parse_problem
from raftchat.client.events import (
    Access,
    AccountChanged,
    AllRead,
    Arrival,
    Changed,
    Click,
    Deleted,
    Edited,
    Ephemeral,
    Event,
    Growth,
    MarkRefused,
    MyRoom,
    NoteChanged,
    PeopleChanged,
    Presence,
    Reacted,
    Reset,
    Saved,
    ThreadChanged,
    TopicChanged,
    Typing,
    UsedCommand,
)
from raftchat.client.failover import Probe, watching
from raftchat.client.generated.answers import Message, RoomSettings, Settings
from raftchat.client.nodes import Nodes
from raftchat.client.position_file import PositionFile
from raftchat.client.timing import Backoff, Clock
from raftchat.net import dialling

log = logging.getLogger(__name__)

SILENCE_MAX_S = 60.0
"""A node sends a heartbeat every 25 s. After this much silence, the connection counts as dead."""
_OPEN_TIMEOUT_S = 5.0
_CLOSE_TIMEOUT_S = 1.0
_FRAME_MAX_BYTES = 1024 * 1024
"""Ample for room, user and a message of 32 KiB, even if JSON writes each byte as six."""
_AHEAD_MAX = 16
"""Frames that are read ahead of the consumer."""
_REFUSED = (400, 401, 403, 404, 414, 422, 431)
_POLICY_VIOLATION = 1008
"""The close code for a missing or invalid token. Every node would send it."""

_Frames = asyncio.Queue[dict[str, Any] | Exception]

_readers: set[asyncio.Task[None]] = set()
"""asyncio holds tasks only weakly. The reader of a dropped stream must last until its loop ends and cancels it."""


class Stream:
    """An async context manager, and an async iterator of `Event` that ends only when it is closed.

    Entering waits until a node has reported where the stream begins. No later post is missed. This wait has no time
    limit, nor has the wait for an event: use `asyncio.timeout`. Cancelling the wait for an event keeps the connection.

    Raises Refused if every node would refuse (an invalid room name, a missing or revoked token), and Unreachable if no
    node has a trusted certificate or tells what an address such as `@bob` means. After other failures, the stream
    reconnects to the next node.

    A stream can continue after these errors, and can be entered again. Store `position` and `epoch` to resume in a
    later stream. If you iterate without entering, call `close`.
    """

    def __init__(
        self,
        nodes: Nodes,
        rooms: Sequence[str],
        since: int | None,
        epoch: int | None,
        *,
        clock: Clock,
        backoff: Backoff,
        ssl: SSLContext,
        position_file: PositionFile | None = None,
        resolve: Callable[[str], Awaitable[str]] | None = None,
        probe: Probe | None = None,
        on_silent: Callable[[str, str], None] = lambda left, ready: None,
        headers: Mapping[str, str] | None = None,
        heartbeat_s: int | None = None,
        **flags: bool,
    ) -> None:
        """`nodes` gives the first node to try; each stream then fails over by itself. `ssl` is for `https://`.
        `resolve` gives the name of the room that an address means.
        `flags` are those of `/ws`, but `clicks` stands for `interactions`.
        `on_silent(left, ready)`: the stream has left a silent node for another that `probe` found ready."""
        self.position = since
        """All of this stream's events up to and including this ID were delivered. None: it was never entered."""
        self.epoch = epoch
        self.node: str | None = None
        """The node that it is connected to at the moment."""
        self.online: set[str] = set()
        """With `presence`: who is online, by the events so far. Each connection tells it anew."""
        self._nodes = nodes
        self._rooms = (rooms,) if isinstance(rooms, str) else tuple(rooms)
        self._clock = clock
        self._backoff = backoff
        self._headers = headers
        self._ssl = ssl
        self._position_file = position_file
        self._resolve = resolve
        self._probe = probe
        self._on_silent = on_silent
        self._escapes = 0
        """Connections in a row that were left for another node before their first frame."""
        self._is_heard = False
        """The present connection has delivered a frame."""
        self._flags = {"interactions" if name == "clicks" else name: is_on for name, is_on in flags.items()}
        self._heartbeat_s = heartbeat_s
        self._frames = _Frames(_AHEAD_MAX)
        self._reader: asyncio.Task[None] | None = None
        self._compact_socket: ClientConnection | None = None
        """The connection, if its node takes read marks."""
        self._is_awaited = False
        self._closed = False

    async def __aenter__(self) -> Stream:
        # A stream that was used before resumes at its position, on a new connection.
        await self.close()
        self._closed = False
        try:
            await self._next_frame()
            self._save(self.position, self.epoch)
        except BaseException:
            # `__aexit__` is not called if entering fails.
            await self.close()
            raise
        return self

    async def __aexit__(self, failure: object = None, *_: object) -> None:
        await self.close()
        if failure is None:
            self._save(self.position, self.epoch)

    def _save(self, position: int | None, epoch: int | None) -> None:
        if self._position_file is not None:
            self._position_file.save(position, epoch)

    def __aiter__(self) -> Stream:
        return self

    async def __anext__(self) -> Event:
        while not self._closed:
            self._save(self.position, self.epoch)
            event = self._take(await self._next_frame())
            if event is not None:
                return event
        raise StopAsyncIteration

    def _arrived(self) -> Event | None:
        """Return the next event if it has arrived already, or else None.

        A stream with `presence` always gets None, because `online` must reflect only the events that the program has
        received.
        """
        frames, event = self._frames, None
        while event is None and not frames.empty() and not self._flags.get("presence"):
            frame = frames.get_nowait()
            frames.task_done()
            if isinstance(frame, Exception):
                frames.put_nowait(frame)  # An error is always last in the queue. The next wait raises it.
                break
            event = self._take(frame)
        return event

    async def _next_frame(self) -> dict[str, Any]:
        """An empty frame only wakes the consumer: a node has answered, or the stream is closed."""
        if self._is_awaited:
            raise RuntimeError("another task waits for the next event already, and goes on doing so")
        frames = self._frames
        if frames.empty() and (self._reader is None or self._reader.done()):
            self._reader = asyncio.create_task(self._read(frames))
            _readers.add(self._reader)
            self._reader.add_done_callback(_readers.discard)
        self._is_awaited = True
        try:
            frame = await frames.get()
        finally:
            self._is_awaited = False
        frames.task_done()
        if isinstance(frame, Exception):
            raise frame
        return frame

    async def mark_read(self, room: str, message_id: int) -> bool:
        """Mark the room as read up to this ID, which costs the node far less than `Client.set_my_room`.

        With `me`, the answer is a `MyRoom` or a `MarkRefused`; a broken connection may lose the mark.
        False: nothing was sent, because the stream is not `compact` or is not connected.
        """
        if (socket := self._compact_socket) is None:
            return False
        if self._resolve is not None:
            room = await self._resolve(room)
        try:
            await socket.send(json.dumps({"Read": {"RoomName": room, "ID": message_id}}))
        except ConnectionClosed:
            return False
        return True

    async def close(self) -> None:
        """Close the connection, and end the iteration of a waiting consumer."""
        self._closed = True
        self._frames = _Frames(_AHEAD_MAX)
        reader, self._reader = self._reader, None
        if reader is not None:
            reader.cancel()
            await asyncio.wait([reader])

    async def _read(self, frames: _Frames) -> None:
        """Runs in its own task, so that the connection survives a cancelled consumer."""
        try:
            await self._run(frames)
        except Exception as error:
            await frames.put(error)
        finally:
            if frames.empty():
                frames.put_nowait({})

    async def _run(self, frames: _Frames) -> None:
        if self._resolve is not None:
            self._rooms = tuple([await self._resolve(room) for room in self._rooms])
        nodes = self._nodes.copy()
        untrusted = set[str]()
        while True:
            # The position to resume from is known only once all queued frames are consumed.
            await frames.join()
            url = nodes.current
            began_s, self._is_heard = self._clock.now_s(), False
            try:
                await self._use(nodes, url, frames)
                continue
            except asyncio.CancelledError:
                if not self._is_heard:
                    self._nodes.gave_up(url, "stream", began_s, self._clock.now_s())
                raise
            except InvalidStatus as error:
                if error.response.status_code in _REFUSED:
                    raise Refused(_problem(error)) from None
            except ConnectionClosed as error:
                if error.rcvd is not None and error.rcvd.code == _POLICY_VIOLATION:
                    raise Refused(Problem(_POLICY_VIOLATION, error.rcvd.reason, "the stream was closed")) from None
            except SSLCertVerificationError as error:
                # One expired certificate is no reason to give up on the other nodes.
                untrusted.add(url)
                if len(untrusted) == len(set(nodes.urls)):
                    raise Unreachable(f"{url}: {error}") from error
            except OSError, TimeoutError, WebSocketException, Unreachable:
                pass
            finally:
                if self.node is not None:
                    untrusted.discard(url)
                self.node = self._compact_socket = None
            if nodes.current != url:
                self._escapes += not self._is_heard
                self._on_silent(url, nodes.current)
            nodes.failed(url)
            if not self._is_heard:
                self._nodes.failed(url)
            await self._clock.sleep_s(self._backoff.failed())

    async def _use(self, nodes: Nodes, url: str, frames: _Frames) -> None:
        """Pass on the frames of one connection. Returns only if the next one should ask for other heartbeats."""
        is_watched = self._is_watched

        def watched() -> AbstractContextManager[None]:
            if not is_watched or self._probe is None:
                return nullcontext()
            return watching(nodes, url, self._probe, limit, may_be_slow=False, failures=self._escapes)

        async with asyncio.timeout(None) as limit, AsyncExitStack() as stack:
            with watched():
                socket = await stack.enter_async_context(await self._connect(url))
            if self._position_file is not None:
                # Only now, because a stream waits for a node without a limit, and a request does not.
                await self._position_file.claim()
            self.node, silence_max_s = url, SILENCE_MAX_S
            while self._is_watched <= is_watched:
                async with asyncio.timeout(silence_max_s):
                    with watched():
                        frame = json.loads(await socket.recv())
                if not self._is_heard:
                    self._is_heard, self._escapes = True, 0
                    self._backoff.succeeded()
                    self._nodes.answered(url, "stream", self._clock.now_s())
                    if "Hello" in frame:
                        self._begin(frame["Hello"])
                        self._compact_socket = socket if frame["Hello"].get("Compact") else None
                    if "Hello" in frame and not is_watched:
                        silence_max_s = 3 * frame["Hello"].get("Heartbeat", 0) or SILENCE_MAX_S
                    await frames.put({})
                if "Nodes" in frame:
                    nodes.learn(frame["Nodes"])
                for each in _singly(frame):
                    await frames.put(each)

    @property
    def _is_watched(self) -> bool:
        """Whether it asks for a heartbeat each second, and compares a silent node with the others."""
        return self._heartbeat_s is None and bool(self._nodes.learned)

    async def _connect(self, url: str) -> connect:
        return connect(
            self._address(url),
            additional_headers=self._headers,
            open_timeout=_OPEN_TIMEOUT_S,
            close_timeout=_CLOSE_TIMEOUT_S,
            max_size=_FRAME_MAX_BYTES,
            compression=None,
            proxy=None,
            ssl=self._ssl if url.startswith("https:") else None,
            **await _happy_eyeballs(url),
        )

    def _address(self, url: str) -> str:
        query = [("room", room) for room in self._rooms]
        if self.position is not None:
            query.append(("since", str(self.position)))
            if self.epoch is not None:
                query.append(("epoch", str(self.epoch)))
        else:
            query.append(("epoch", "0"))
        query += [(name, "true") for name, wanted in self._flags.items() if wanted]
        if self._heartbeat_s is not None or self._is_watched:
            query.append(("heartbeat", "1" if self._is_watched else str(self._heartbeat_s)))
        if url.startswith("https:"):
            query.append(("nodes", "true"))
        return f"{Nodes.socket_url(url)}?{urlencode(query)}"

    def _take(self, frame: dict[str, Any]) -> Event | None:
        """Advance the position, and return the frame's event. Unknown kinds are ignored: they are for newer clients."""
        if "Post" in frame:
            message = Message.from_json(frame["Post"])
            if self.position is not None and message.id <= self.position:
                return None
            self.position = message.id
            return Arrival(frame["RoomName"], message)
        if "Edited" in frame or "Deleted" in frame:
            return self._change(frame)
        if "Changed" in frame:
            # Several frames can share an index, so none is dropped as a repeat.
            self.position = max(self.position or 0, frame["Index"])
            return Changed(frame["RoomName"], Message.from_json(frame["Changed"]))
        if "Reacted" in frame:
            said = frame["Reacted"]
            return Reacted(frame["RoomName"], said["ID"], said["Emoji"], tuple(said["Added"]), tuple(said["Removed"]))
        if "Error" in frame and "Read" in frame:
            read, error = frame["Read"] or {"RoomName": "", "ID": 0}, frame["Error"]
            return MarkRefused(read["RoomName"], read["ID"], error["code"], error["retryable"])
        if "Heartbeat" in frame:
            # The node has sent everything for this socket up to that index.
            self.position = max(self.position or 0, frame["Heartbeat"])
            return None
        if "NoteVersion" in frame:
            return NoteChanged(frame["RoomName"], frame["NoteVersion"])
        if "Topic" in frame:
            return TopicChanged(frame["RoomName"], frame["Topic"])
        if "Settings" in frame and "RoomName" in frame:
            return RoomSettings.from_json({"RoomName": frame["RoomName"]} | frame["Settings"])
        if "Settings" in frame:
            return Settings.from_json(frame["Settings"])
        if "MyThread" in frame:
            said = frame["MyThread"]
            return ThreadChanged(said["RoomName"], said["ID"], said["Following"], said["ReadID"])
        if "AllRead" in frame:
            return AllRead(frame["AllRead"]["UpTo"])
        if "Typing" in frame:
            return Typing(frame["Typing"]["RoomName"], frame["Typing"]["User"])
        if "Presence" in frame:
            presence = Presence(frame["Presence"]["User"], frame["Presence"]["Online"])
            (self.online.add if presence.online else self.online.discard)(presence.user)
            return presence
        if "People" in frame:
            return PeopleChanged.from_json(frame["People"])
        if "Saved" in frame:
            return Saved(frame["Saved"]["RoomName"], frame["Saved"]["ID"], frame["Saved"]["On"])
        if "Ephemeral" in frame:
            said = frame["Ephemeral"]
            controls = tuple(said.get("Layout", ())), said.get("Offer")
            return Ephemeral(said["RoomName"], said["User"], said["Text"], said.get("Thread"), *controls)
        if "Growth" in frame:
            said = frame["Growth"]
            return Growth(said["RoomName"], said["ID"], said["Text"], said["Whole"])
        if "Click" in frame:
            said = frame["Click"]
            use = said["Block"], said["Control"], tuple(said["Values"]), said["State"]
            return Click(said["RoomName"], said["ID"], said["User"], *use)
        if "Command" in frame:
            said = frame["Command"]
            return UsedCommand(said["RoomName"], said["User"], said["Name"], said["Text"], said.get("Thread"))
        if "MyRoom" in frame:
            return MyRoom.from_json(frame["MyRoom"])
        if "Account" in frame:
            return AccountChanged(frame["Account"]["User"], frame["Account"]["Role"])
        if "Role" in frame:
            return Access(frame["RoomName"], True, frame["Role"])
        if frame.get("Private") is False:
            return Access(frame["RoomName"], False, None)
        if "Reset" in frame:
            return self._reset(frame["Reset"])
        return None

    def _begin(self, said: Mapping[str, Any]) -> None:
        self.online.clear()
        # The epoch tells IDs from before a restore apart from current ones. An outdated epoch is kept until the Reset
        # that follows, so a connection that breaks before the Reset changes nothing.
        if self.position is None or not self.epoch:
            self.epoch = said["Epoch"]
        self.position = said["Since"] if self.position is None else self.position

    def _change(self, frame: dict[str, Any]) -> Event | None:
        index: int = frame["Index"]
        if self.position is not None and index <= self.position:
            return None
        self.position = index
        if "Deleted" in frame:
            return Deleted(frame["RoomName"], frame["Deleted"]["ID"], index)
        return Edited(frame["RoomName"], Message.from_json(frame["Edited"]), index)

    def _reset(self, said: Mapping[str, Any]) -> Reset:
        # The position may go back: IDs in a new epoch can be lower.
        self.position = said.get("Since", self.position)
        self.epoch = said.get("Epoch", self.epoch)
        reason = said.get("Reason", "")
        if self._position_file is not None:
            # Such a program counts on every message, and most bots look only at `Arrival`.
            log.warning("The stream has a gap (%s): messages may be missed. Read the rooms' history for them.", reason)
        return Reset(reason, self.position or 0, self.epoch, said)


async def _happy_eyeballs(url: str) -> dict[str, Any]:
    """The arguments with which `connect` gets past an address that drops packets. Raises OSError."""
    if isinstance(asyncio.get_running_loop(), asyncio.BaseEventLoop):
        return {"happy_eyeballs_delay": dialling.HEAD_START_S}
    # uvloop lacks that argument, so a trial connection finds the address.
    parts = urlsplit(url)
    port = parts.port or (443 if parts.scheme == "https" else 80)
    async with asyncio.timeout(_OPEN_TIMEOUT_S):
        if len(addresses := await dialling.resolve(parts.hostname or "", port)) == 1:
            return {}
        with await dialling.open_socket(addresses, port) as trial:
            return {"host": trial.getpeername()[0]}


def _singly(frame: dict[str, Any]) -> list[dict[str, Any]]:
    """The frame; for a list of people, one `Presence` frame each."""
    if "Present" not in frame:
        return [frame]
    lists = ((frame["Present"]["Online"], True), (frame["Present"]["Offline"], False))
    return [{"Presence": {"User": user, "Online": online}} for users, online in lists for user in users]


def _problem(error: InvalidStatus) -> Problem:
    response = error.response
    content_type = "".join(response.headers.get_all("content-type"))
    return parse_problem(response.status_code, response.reason_phrase, content_type, response.body or b"")

"""The `Read` frames of compact sockets. The marks of all sockets share one round with the leader, and one proposal.

A mark is answered by its record's `MyRoom` frame (`feeds/me.py`), or by an `Error`.
"""

from __future__ import annotations

import asyncio
import re
from collections.abc import Callable
from functools import lru_cache, partial
from itertools import batched

import orjson

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.errors import Refused
from raftchat.chat.rooms.my_rooms import Mark, set_marks
from raftchat.chat.text import room_key
from raftchat.ipc.outcome import Failure, Outcome
from raftchat.server.core.access.rights import login_required, require_room
from raftchat.server.core.actions.read_marks import marks_per_record, prepare_mark
from raftchat.server.core.feeds.frame import refuse_unknown_fields
from raftchat.server.core.http.problems import Problem, failed_change, refused_name
from raftchat.server.core.http.query import INDEX_MAX
from raftchat.server.core.services.fanout.hub import Sink, text_frame
from raftchat.server.core.services.room_addresses import room_called
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.drivers.websocket.posts import parsed
from raftchat.server.drivers.websocket.socket_login import SocketLogin

WAITING_MAX = 1_000
"""Rooms whose marks wait on one socket."""
_GATHER_S = 0.05
_READ = re.compile(r'\s*\{\s*"Read"')


class SocketMarks:
    """The marks of one socket."""

    def __init__(
        self, batches: MarkBatches, sink: Sink, login: SocketLogin, send_record: Callable[[bytes], None]
    ) -> None:
        """`send_record(key)` has the socket sent that room's record, though it has not changed."""
        self.send_record = send_record
        self._batches = batches
        self._sink = sink
        self._login = login

    def take(self, payload: str | bytes) -> bool:
        """Handle the client's frame if it is `Read`. Returns False for any other."""
        if not isinstance(payload, str) or not _READ.match(payload):
            return False
        read = None
        try:
            read = key, read_id = self._parse(payload)
            if (session := self._login.session) is None:
                raise login_required()
            require_room(session, key := room_called(self._batches.services, session, key))
            self._batches.add(self, session, key, read_id)
        except Problem as problem:
            self.refuse(read, problem)
        return True

    def refuse(self, read: tuple[bytes, int] | None, problem: Problem) -> None:
        """`read`: the room's key and the ID. None if the frame is malformed."""
        self._batches.services.counters.requests_refused += 1
        echo = read and {"RoomName": read[0].decode(), "ID": read[1]}
        self._sink.write(text_frame(orjson.dumps({"Error": problem.in_frame(), "Key": None, "Read": echo})))

    def _parse(self, payload: str) -> tuple[bytes, int]:
        frame = parsed(payload)
        read = frame["Read"]
        if type(read) is not dict or type(read.get("RoomName")) is not str:
            raise Problem("room_missing", "Read must be an object with a RoomName and an ID.", kind="invalid_body")
        if type(read.get("ID")) is not int or not 0 <= read["ID"] <= INDEX_MAX:
            raise Problem("read_id_invalid", "ID must be the ID of a message, or 0.", kind="invalid_body")
        refuse_unknown_fields(frame, "Read", ("RoomName", "ID"))
        try:
            return self._batches.key_of(read["RoomName"]), read["ID"]
        except Refused as refused:
            raise refused_name(refused) from None


_Waiting = dict[SocketMarks, dict[bytes, tuple[Session, int]]]
"""By socket and room: who read, and up to which ID."""
_Prepared = tuple[SocketMarks, bytes, int, Mark]
"""The socket, the room, the ID that the client gave, and the mark."""


class MarkBatches:
    """Commits the marks of one worker's sockets. A mark outlives its socket: a page may close right after it."""

    def __init__(self, services: Services) -> None:
        self.services = services
        self._waiting: _Waiting = {}
        self._task: asyncio.Task[None] | None = None
        config = services.config
        self.key_of = lru_cache(maxsize=1024)(partial(room_key, config=config))
        """`room_key`. Everybody marks the same few rooms."""
        self._batch_max = marks_per_record(config)

    def add(self, socket: SocketMarks, session: Session, key: bytes, read_id: int) -> None:
        """Raises Problem `overloaded`."""
        own = self._waiting.setdefault(socket, {})
        if (earlier := own.get(key)) is None and len(own) >= WAITING_MAX:
            raise Problem("overloaded", f"Read marks of {WAITING_MAX:,} rooms are waiting on this socket.")
        if earlier is None or earlier[0] is not session or earlier[1] < read_id:
            own[key] = (session, read_id)
        if self._task is None:
            self._task = asyncio.get_running_loop().create_task(self._run())

    async def _run(self) -> None:
        try:
            while self._waiting:
                await asyncio.sleep(_GATHER_S)
                waiting, self._waiting = self._waiting, {}
                await self._commit(waiting)
        finally:
            self._task = None

    async def _commit(self, waiting: _Waiting) -> None:
        services = self.services
        try:
            await services.wait_current()
        except Problem as problem:
            for socket, own in waiting.items():
                for key, (_, read_id) in own.items():
                    socket.refuse((key, read_id), problem)
            return
        prepared: list[_Prepared] = []
        slices = TimeSlices(services.clock_s)
        for socket, own in waiting.items():
            for key, (session, read_id) in own.items():
                wish = Mark(session.account.id, session.id, key.decode(), read_id=read_id)
                try:
                    mark = await prepare_mark(services, session, key, wish)
                except Exception as error:
                    socket.refuse((key, read_id), services.faults.problem_of("checking a read mark", error))
                    continue
                if mark is None:
                    socket.send_record(key)
                else:
                    prepared.append((socket, key, read_id, mark))
            await slices.pause_if_due()
        for batch in batched(prepared, self._batch_max, strict=False):
            record = services.pack(*set_marks(mark for _, _, _, mark in batch))
            services.link.propose_alone(record, partial(self._decided, batch))

    def _decided(self, batch: tuple[_Prepared, ...], outcome: Outcome) -> None:
        records = self.services.replica.state.my_rooms
        for socket, key, read_id, mark in batch:
            if isinstance(outcome, Failure):
                socket.refuse((key, read_id), failed_change(outcome))
                continue
            try:
                if records.record(mark.account, key).changed_at < outcome.id:
                    # It had no effect, so no change of the record answers it.
                    socket.send_record(key)
            except Exception as error:
                socket.refuse((key, read_id), self.services.faults.problem_of("answering a read mark", error))

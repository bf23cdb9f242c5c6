"""The frames that a socket gets only on request: its account (`me`), frequent heartbeats, team, people and pictures.

The first two carry an index that clients may resume from, so they begin only after the socket's history was sent.
"""

from __future__ import annotations

import asyncio

import msgspec
import orjson

from raftchat.chat.accounts.account_commands import Role
from raftchat.chat.accounts.accounts import Session
from raftchat.server.http.problems import Problem
from raftchat.server.services.fanout.hub import Rooms, text_frame
from raftchat.server.services.own_rooms import Watcher
from raftchat.server.services.services import Services
from raftchat.server.services.unread import TimeSlices
from raftchat.server.views.accounts import me_of
from raftchat.server.views.rooms import my_room_json
from raftchat.server.websocket.protocol import INTERNAL_ERROR, SocketProtocol


class OptionalFrames:
    def __init__(
        self, services: Services, socket: SocketProtocol, rooms: Rooms, history: asyncio.Task[None] | None
    ) -> None:
        self._services = services
        self._socket = socket
        self._rooms = rooms
        self._history = history
        self._heartbeats: asyncio.Task[None] | None = None
        self._changes: asyncio.Task[None] | None = None
        self._watcher: Watcher | None = None

    def send_heartbeats(self, interval_s: int) -> None:
        self._heartbeats = asyncio.create_task(self._beat(interval_s))

    def follow_account(self, session: Session, since: int) -> None:
        """Send what changed for the session's account after `since`, and from now on. Replaces an earlier session."""
        if self._changes is not None:
            self._changes.cancel()
        self._watcher = Watcher(session.account.id)
        self._changes = asyncio.create_task(self._follow(self._watcher, session, session.account.role, since))

    def send_record(self, key: bytes) -> None:
        """Send the room's record as after a change, if the socket follows its account."""
        if self._watcher is not None:
            self._watcher.rooms.add(key)
            self._watcher.woken.set()

    def follow_pictures(self, *, compact: bool) -> None:
        """Send the logo and the avatars, now and after each change."""
        self._services.files.pictures.watch(self._socket, compact=compact)

    def follow_team(self) -> None:
        """Send the team's name and whether it is closed, now and after each change."""
        self._services.team_frames.watch(self._socket)

    def follow_people(self, session: Session | None) -> None:
        """Send the version of the list of people, and its changes, if this session may list people."""
        self._services.directory.unwatch(self._socket)
        if session is not None and session.rooms is None:
            self._services.directory.watch(self._socket)

    def close(self) -> None:
        self._services.directory.unwatch(self._socket)
        self._services.files.pictures.unwatch(self._socket)
        self._services.team_frames.unwatch(self._socket)
        for task in (self._heartbeats, self._changes):
            if task is not None:
                task.cancel()

    async def _after_history(self) -> None:
        if self._history is not None:
            await asyncio.wait([self._history])

    def _send(self, frame: dict[str, object]) -> None:
        self._socket.write(text_frame(orjson.dumps(frame)))

    async def _beat(self, interval_s: int) -> None:
        services, loop = self._services, asyncio.get_running_loop()
        keeps_up = services.is_ready
        await self._after_history()
        while True:
            # All sockets wake together, so that they share one confirmation by the leader. Timers may fire early.
            period_s = interval_s if keeps_up else 1
            await asyncio.sleep(period_s - (loop.time() + 0.01) % period_s + 0.01)
            keeps_up = await services.keeps_up()
            if keeps_up:
                self._send({"Heartbeat": services.replica.applied_index})

    async def _follow(self, watcher: Watcher, session: Session, role: Role, since: int) -> None:
        services, account = self._services, session.account
        watcher.rooms.update(services.replica.state.my_rooms.changed_after(account.id, since))
        services.own_rooms.watch(watcher)
        try:
            await self._after_history()
            while True:
                watcher.woken.clear()
                if account.role is not role:
                    role = account.role
                    self._send({"Account": msgspec.to_builtins(me_of(session))})
                await self._send_records(session, watcher.rooms)
                await watcher.woken.wait()
        except Problem:
            self._socket.end(INTERNAL_ERROR, "this node cannot read its log")
        finally:
            services.own_rooms.unwatch(watcher)

    async def _send_records(self, session: Session, keys: set[bytes]) -> None:
        services = self._services
        slices = TimeSlices(services.clock_s)
        while keys:
            await self._socket.drained()
            key = keys.pop()
            if self._rooms is None or key in self._rooms:
                record = await my_room_json(services, session, key, slices)
                if record is not None:
                    self._send({"MyRoom": record, "Index": services.replica.applied_index})
            await slices.pause_if_due()

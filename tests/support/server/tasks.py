"""A team with a support room, on a worker in process."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import httpx2

from raftchat.chat.commands import KIND_POST, Command, RoomTrim, trim_json, trim_rooms
from raftchat.chat.messages.message import encode_post
from raftchat.chat.rooms.settings import ChangeSettings
from tests.support.server.people import FAST
from tests.support.server.team import Office
from tests.support.server.worker import running

ROOM = "support"


class Helpdesk(Office):
    """zoe asks in the public room `ROOM`, which opens a task for each thread."""

    def question(self) -> int:
        return self.write(self.zoe, "How do I print?", ROOM)

    def mail(self, thread: int = 0, **mail: Any) -> int:
        """Post as an incoming hook does for a mail."""
        members = {"ReplyTo": thread, "Thread": thread, "Hook": {"ID": 0, "Mail": {"From": "ann@example.org", **mail}}}
        self.commit(Command(KIND_POST, ROOM.encode(), encode_post("Ann", "It is broken", members)))
        return self.state.rooms[ROOM.encode()].last_id

    def expire(self, messages: int) -> None:
        """Remove the room's oldest messages, as retention does."""
        key, replica = ROOM.encode(), self.worker.server._replica
        floor, limits = self.state.rooms[key].floor, {"messages": messages, "bytes": 0, "before_ms": 0, "below": 0}
        cut = self.worker.call(lambda: replica.reader.trim(key, floor, replica.applied_index, **limits))
        self.commit(trim_rooms([trim_json(RoomTrim(key, floor, *cut))]))

    def task(self, token: str, id: int, room: str = ROOM, **change: Any) -> httpx2.Response:
        return self.ask("PUT", f"/rooms/{room}/messages/{id}/task", token, change)

    def marks(self, room: str = ROOM) -> dict[int, Any]:
        """The tasks on a room's page, by the IDs of their messages."""
        return {
            each["ID"]: each["Task"] for each in self.ask("GET", f"/rooms/{room}", self.zoe).json() if "Task" in each
        }

    def lists(self, token: str, state: str = "open") -> tuple[list[int], ...]:
        """The IDs in "For me" and in "Waiting for others"."""
        pages = (self.ask("GET", f"/me/tasks?state={state}{by}", token).json() for by in ("", "&by=me"))
        return tuple([row["Post"]["ID"] for row in page] for page in pages)

    def in_room(self, room: str = ROOM, state: str = "open", token: str = "") -> list[int]:
        return [each["ID"] for each in self.ask("GET", f"/rooms/{room}/tasks?state={state}", token or self.zoe).json()]

    def open_count(self, room: str = ROOM) -> int | None:
        return {each["Name"]: each.get("OpenTasks") for each in self.ask("GET", "/me/rooms", self.zoe).json()}[room]


@contextmanager
def running_helpdesk(folder: Path, **options: Any) -> Iterator[Helpdesk]:
    with running(folder, config=FAST, **options) as worker:
        desk = Helpdesk(worker)
        desk.write(desk.zoe, "Ask here.", ROOM)
        desk.commit(ChangeSettings.of({"TaskPerThread": True}).command(ROOM.encode()))
        yield desk
        worker.check_snapshot()

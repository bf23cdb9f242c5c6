"""What the sender needs to know of one kind of receivers, such as outgoing hooks (`server/jobs/outgoing/hooks.py`)."""

from __future__ import annotations

import math
from collections.abc import Awaitable, Callable, Mapping, Sequence
from enum import Enum, auto
from typing import NamedTuple, Protocol

from raftchat.chat.addresses import target_of
from raftchat.chat.commands import Command
from raftchat.server.jobs.outgoing.request import Answer, Headers


class Receiver(Protocol):
    """An object of the chat state, which applied entries change in place."""

    @property
    def id(self) -> int: ...

    @property
    def url(self) -> str: ...

    @property
    def cursor(self) -> int:
        """Its position in the log, as it was last reported. Messages up to this ID were taken or skipped."""

    @property
    def started_at(self) -> int:
        """When this changes, the sender drops what it has not reported, and starts again from `cursor`."""


Post = Callable[[Headers, bytes], Awaitable[Answer]]
"""Sends one request to the receiver."""


class Verdict(Enum):
    """What follows from a receiver's answer."""

    NEXT = auto()
    """The message was taken, is given up, or is set aside by its kind."""
    REPEAT = auto()
    """After a pause. Later messages wait."""
    STOP = auto()
    """The receiver gets nothing more, until its `started_at` changes."""


class Attempt(NamedTuple):
    """The last attempt to send one message."""

    message: int
    time_ms: int
    attempts: int
    status: int
    error: str


class Report(NamedTuple):
    """How far the leader has come with one receiver."""

    receiver: int
    started_at: int
    cursor: int
    stopped: bool
    attempts: Sequence[Attempt]
    """The latest since the last report, oldest first."""


class Kind[R: Receiver](Protocol):
    """Its methods read the worker's chat state. Only `run`, `prepare` and `exchange` wait."""

    name: str
    """One word for a receiver, in log lines."""
    connections_max: int
    """To one origin at a time."""
    steps_per_s: int = 100
    """Requests and searches of all its receivers, so that the worker stays free for the chat."""
    reports_max: int = 20
    """In one entry, which must fit into a record."""
    unreported_max: int = 10_000
    """How far a position may move without a report if nothing was sent. A new leader searches these again."""
    gives_up: bool = True
    """A receiver that fails for days is stopped."""
    reads_bodies: bool = False
    reads_reasons: bool = False
    """An attempt's error quotes the receiver's refusal."""
    keeps_connections: bool = False
    """Many of its receivers share a server."""
    warns_of_stops: bool = True
    """False if it is routine that a receiver ends."""

    async def run(self, wake: Callable[[], None]) -> None:
        """Work of its own, for as long as the sender runs. `wake()`: something is due now."""
        return

    def begin(self, receiver: R) -> None:
        """Called when this leader starts, or starts again, at the receiver's `cursor`."""
        return

    async def prepare(self, receiver: R) -> None:
        """Called before each request. `may_send` and `search` are asked again afterwards."""
        return

    def origin(self, receiver: R) -> str:
        """Name the receiver's server. A kind that does not speak HTTP overrides this and `exchange`."""
        return target_of(receiver.url).origin

    def receivers(self) -> Mapping[int, R]:
        """By ID."""

    def allowed(self) -> Sequence[str]:
        """The origins and networks that it may connect to (`chat/addresses.py`)."""

    def may_send(self, receiver: R) -> bool:
        """Asked just before each request, when the state is current. False after a restore."""

    def last_attempt(self, receiver: R) -> Attempt | None:
        """The last one that was reported. A new leader goes on counting from it."""

    def last_due(self, receiver: R) -> int:
        """The ID up to which messages may be due now. Asked after new entries, and once a second."""

    def search(self, receiver: R, cursor: int) -> tuple[int, int | None]:
        """Look at a bounded number of messages after `cursor`, up to `last_due`.

        Returns the cursor behind those that are not for the receiver, and the ID of the first that is, if any. That
        may also be an earlier message which the kind has set aside.
        """

    def request(self, receiver: R, message: int, time_ms: int) -> tuple[Headers, bytes]:
        """The headers and the body of one attempt."""

    async def exchange(
        self, receiver: R, message: int, post: Post, headers: Headers, body: bytes
    ) -> tuple[Answer, Verdict]:
        """Make one attempt. A kind that cannot judge an answer by itself may ask the receiver more."""
        answer = await post(headers, body)
        return answer, self.verdict(answer)

    def verdict(self, answer: Answer) -> Verdict: ...

    def pause_max_s(self, attempts: int) -> float:
        """Shortens the sender's pause after so many attempts, unless the receiver asks for a longer one."""
        return math.inf

    def before_report(self, reports: Sequence[Report]) -> Sequence[Command]:
        """Return further commands to commit ahead of `report`, which is called in the same step."""
        return ()

    def report(self, reports: Sequence[Report]) -> Command:
        """The command that stores them."""

    def after_report(self, reports: Sequence[Report]) -> None:
        """Called once the state has these reports."""
        return

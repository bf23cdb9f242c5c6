"""Keeps an unexpected error to the socket, request or item that it concerns, and makes it known.

    with services.faults.contained("sending a topic", then=close_the_sockets_that_miss_it):
        ...

Each error is counted, logged with its traceback, and reported to the Raft process, from where it reaches the cluster's
health. A damaged file is no such error: it has a repair and a health problem of its own.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Awaitable, Callable, Hashable, Iterator
from contextlib import contextmanager
from types import TracebackType
from typing import Any

from raftchat._log import CorruptLog, LogError
from raftchat.console.logs import LogThrottle
from raftchat.server.core.http.problems import Problem, internal_error, unreadable
from raftchat.server.core.monitoring.counters import Counters

log = logging.getLogger(__name__)

RESTART_S = 1.0
"""The pause before a background task that has raised is started again."""
POSTPONED_S = 60.0
"""The pause before a background task tries an item again that has raised."""
_LOG_INTERVAL_S = 60.0
_KINDS_MAX = 200

Recovery = Callable[[], object]


def carry_on() -> None:
    """Do nothing. This is the `Recovery` for work whose failure leaves nothing out of date."""


def _unexpected(error: BaseException) -> BaseException | None:
    """Return the error if it indicates a bug, or None for a refusal, a timeout or a read error.

    Views answer `unreadable` whatever they meet, so for that Problem it is the error behind it.
    """
    cause = error.__context__ if isinstance(error, Problem) and error.code == "unreadable" else error
    return None if isinstance(cause, Problem | LogError | OSError) else cause


class Faults:
    """Counts, logs and reports a worker's unexpected errors.

    `doing` is always a fixed text such as "sending pushes". Administrators read it, so it must quote no user.
    """

    def __init__(self, counters: Counters, clock_s: Callable[[], float], report: Callable[[str], None]) -> None:
        """`report(summary)` tells the Raft process."""
        self.close_all_sockets: Recovery = carry_on
        """Closes every socket, when it is unknown which are out of date or have rights that they should have lost."""
        self._counters = counters
        self._clock_s = clock_s
        self._report = report
        self._throttle = LogThrottle(_LOG_INTERVAL_S, _KINDS_MAX)

    def note(self, doing: str, error: BaseException, **details: object) -> None:
        """Count an error. Log and report each kind of them once a minute. `details` are only for the log."""
        summary, is_damage = f"{type(error).__name__} while {doing}", isinstance(error, LogError)
        self._counters.internal_errors += not is_damage
        if (repeats := self._throttle.seen(summary, self._clock_s())) is None:
            return
        details |= {"repeats": repeats} if repeats else {}
        if is_damage:
            log.error("A damaged file was met while %s: %s", doing, error, extra=details)
        else:
            log.error("Internal error: %s", summary, exc_info=error, extra=details)
            self._report(summary)

    def note_if_unexpected(self, doing: str, error: BaseException) -> None:
        """Note an error, unless it is a refusal, a timeout or a read error."""
        if (cause := _unexpected(error)) is not None:
            self.note(doing, cause)

    def problem_of(self, doing: str, error: Exception, **details: object) -> Problem:
        """The answer to a request that has raised. Any error but a Problem is noted."""
        if isinstance(error, Problem):
            return error
        self.note(doing, error, **details)
        # Any read of the state may meet a damaged page of the table. Another node can then answer.
        return unreadable() if isinstance(error, CorruptLog) else internal_error()

    def contained(self, doing: str, then: Recovery = carry_on) -> _Contained:
        """A context that notes an error, calls `then`, and goes on behind the block. It lets a LogError pass."""
        return _Contained(self, doing, then)

    def watch(self, task: asyncio.Task[Any], doing: str, then: Recovery = carry_on) -> None:
        """If the task raises, note the error and call `then`."""

        def ended(_: object) -> None:
            if not task.cancelled() and (error := task.exception()) is not None:
                self.note(doing, error)
                then()

        task.add_done_callback(ended)

    async def keep_running(
        self, doing: str, job: Callable[[], Awaitable[None]], is_fatal: Callable[[Exception], bool] = lambda _: False
    ) -> None:
        """Run `job` until it returns. After an error, start it again. Raises only the errors that are fatal."""
        while True:
            try:
                return await job()
            except Exception as error:
                if is_fatal(error):
                    raise
                self.note(doing, error)
            await asyncio.sleep(RESTART_S)

    def on_loop_error(self, loop: asyncio.AbstractEventLoop, context: dict[str, Any]) -> None:
        """The loop's exception handler. It notes what a callback or an unwatched task has raised."""
        error, future = context.get("exception"), context.get("future")
        is_unwanted_answer = future is not None and not isinstance(future, asyncio.Task)
        # A broken connection or a refusal is no fault of this program.
        if isinstance(error, OSError | Problem) or is_unwanted_answer or not isinstance(error, Exception):
            loop.default_exception_handler(context)
        else:
            self.note("running a callback", error)


class _Contained:
    """The context of `Faults.contained`. Posts pass here, and `contextmanager` would cost several times as much."""

    __slots__ = ("_doing", "_faults", "_then")

    def __init__(self, faults: Faults, doing: str, then: Recovery) -> None:
        self._faults, self._doing, self._then = faults, doing, then

    def __enter__(self) -> None:
        pass

    def __exit__(self, kind: object, error: BaseException | None, trace: TracebackType | None) -> bool:
        if not isinstance(error, Exception) or isinstance(error, LogError):
            return False
        self._faults.note(self._doing, error)
        self._then()
        return True


class Postponed:
    """The items of a background task that have raised lately. It skips them, so they do not hold up the others."""

    def __init__(self, faults: Faults, clock_s: Callable[[], float], doing: str) -> None:
        self._faults, self._clock_s, self._doing = faults, clock_s, doing
        self._until_s: dict[Hashable, float] = {}

    def __contains__(self, item: Hashable) -> bool:
        return item in self._until_s and self._clock_s() < self._until_s[item]

    @contextmanager
    def on_error(self, item: Hashable) -> Iterator[None]:
        """Note an error and postpone the item. A refusal or a read error passes: these make the whole task wait."""
        try:
            yield
        except Exception as error:
            if (cause := _unexpected(error)) is None:
                raise
            self._faults.note(self._doing, cause, item=item)
            self._until_s = {each: until_s for each, until_s in self._until_s.items() if each in self}
            self._until_s[item] = self._clock_s() + POSTPONED_S


class Waiting:
    """Logs why a background task must wait, once until the cause changes or the task succeeds."""

    def __init__(self, logger: logging.Logger, what: str, also: tuple[type[Exception], ...] = ()) -> None:
        """`what` begins the warning. A Problem makes the task wait, and so does an error of the types `also`."""
        self._logger, self._what = logger, what
        self._errors: tuple[type[Exception], ...] = (Problem, *also)
        self._cause: str | None = None

    @contextmanager
    def attempt(self) -> Iterator[None]:
        """Run one round of the task, and suppress an error that makes it wait."""
        try:
            yield
        except self._errors as error:
            cause = error.code if isinstance(error, Problem) else str(error)
            if cause != self._cause:
                self._logger.warning("%s: %s", self._what, cause)
            self._cause = cause
        else:
            self._cause = None

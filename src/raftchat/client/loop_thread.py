"""An event loop in a thread of its own, on which `SyncClient` runs the calls of `Client`.

The caller's thread only waits. So it may have a running loop itself, and streams answer pings while it is busy.
"""

from __future__ import annotations

import asyncio
import contextlib
import os
import queue
import threading
import time
import weakref
from collections.abc import Awaitable, Callable
from math import inf

_LOOK_S = 0.1
"""How often a waiting caller wakes. Ctrl-C does not end a wait by itself on Windows, or in a task of asyncio."""


class Closed(RuntimeError):
    def __init__(self) -> None:
        super().__init__("the client is closed")


class Call[T]:
    """Work for the loop's thread, and its result.

    Ctrl-C can interrupt the caller between any two steps. So the caller creates no coroutine, which might never be
    awaited, and takes no lock that the loop's thread needs, as `concurrent.futures` would.
    """

    def __init__(self, work: Callable[[], Awaitable[T]]) -> None:
        self._work = work
        self._task: asyncio.Task[T] | None = None
        self._wakeup: queue.SimpleQueue[None] = queue.SimpleQueue()
        self.ended = False

    def _begin(self) -> None:
        async def run() -> T:
            return await self._work()

        if self._task is None:
            self._task = asyncio.create_task(run())
            self._task.add_done_callback(self._end)

    def _cancel(self) -> None:
        if self._task is not None:
            self._task.cancel()

    def _end(self, task: asyncio.Task[T]) -> None:
        if not task.cancelled():
            task.exception()  # Otherwise asyncio logs the error of a call that nobody waits for any more.
        self.ended = True
        self._wakeup.put(None)

    def wait(self, timeout_s: float | None = None) -> bool:
        """Whether the work ended in time. It goes on if not."""
        return self.ended or _poll(self._ends_within, timeout_s)

    def _ends_within(self, pause_s: float) -> bool:
        with contextlib.suppress(queue.Empty):
            self._wakeup.get(timeout=pause_s)
        return self.ended

    def result(self) -> T:
        """The result of work that has ended. Raises Closed if another thread closed the client meanwhile."""
        if self._task is None or self._task.cancelled():
            raise Closed
        return self._task.result()


class LoopThread:
    def __init__(self) -> None:
        self._loop = asyncio.new_event_loop()
        self._pid = os.getpid()
        self._lock = threading.RLock()
        self._thread = threading.Thread(target=_serve, args=(self._loop,), name="raftchat-client", daemon=True)
        self._thread.start()
        # The thread of a client that nobody closes ends when the client is collected.
        self._stop = weakref.finalize(self, self._loop.call_soon_threadsafe, self._loop.stop)
        self._stop.atexit = False

    @property
    def is_closed(self) -> bool:
        return not self._stop.alive

    def _hand_over[T](self, schedule: Callable[[], T]) -> T:
        if os.getpid() != self._pid:
            raise RuntimeError("a SyncClient does not survive a fork: create one in each process")
        if threading.current_thread() is self._thread:
            raise RuntimeError("a callback such as on_progress cannot call its own client")
        with self._lock:
            if self.is_closed:
                raise Closed
            return schedule()

    def begin[T](self, call: Call[T]) -> None:
        """Begin the call, unless it has begun. Raises Closed, and RuntimeError where the caller would wait for ever."""
        self._hand_over(lambda: self._loop.call_soon_threadsafe(call._begin))

    def run[T](self, work: Callable[[], Awaitable[T]]) -> T:
        """Wait for the result. Ctrl-C cancels the work."""
        call = Call(work)
        try:
            self.begin(call)
            call.wait()
        finally:
            if not call.ended:
                with contextlib.suppress(RuntimeError):  # The loop is closed.
                    self._loop.call_soon_threadsafe(call._cancel)
        return call.result()

    def close(self) -> None:
        """Cancel all work, and end the thread."""
        with self._lock:
            self._stop()
        self._thread.join()


def _serve(loop: asyncio.AbstractEventLoop) -> None:
    with asyncio.Runner(loop_factory=lambda: loop):
        loop.run_forever()


def _poll(ends_within: Callable[[float], object], timeout_s: float | None) -> bool:
    """Wait in short steps. Raises CancelledError if the caller is a task, and is cancelled meanwhile."""
    try:
        caller = asyncio.current_task()
    except RuntimeError:
        caller = None
    cancels = caller.cancelling() if caller else 0
    end_s = time.monotonic() + (inf if timeout_s is None else timeout_s)
    while (left_s := end_s - time.monotonic()) > 0:
        # Under `asyncio.run`, Ctrl-C raises nothing. It cancels the main task, which is blocked here.
        if caller and caller.cancelling() > cancels:
            raise asyncio.CancelledError
        if ends_within(min(_LOOK_S, left_s)):
            return True
    return False

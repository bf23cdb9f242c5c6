"""An event loop in a thread of its own, on which `SyncClient` runs the calls of `Client`.

The caller's thread only waits. So it may have a running loop itself, and streams answer pings while it is busy.
"""

from __future__ import annotations

import asyncio
import concurrent.futures
import os
import threading
import time
import weakref
from collections.abc import Coroutine
from concurrent.futures import Future
from math import inf
from typing import Any, TypeVar

T = TypeVar("T")

_LOOK_S = 0.1
"""How often a caller that blocks a task of asyncio looks whether the task was cancelled."""


class Closed(RuntimeError):
    def __init__(self) -> None:
        super().__init__("the client is closed")


class LoopThread:
    def __init__(self) -> None:
        self._loop = asyncio.new_event_loop()
        self._pid = os.getpid()
        self._lock = threading.Lock()
        self._thread = threading.Thread(target=_serve, args=(self._loop,), name="raftchat-client", daemon=True)
        self._thread.start()
        # The thread of a client that nobody closes ends when the client is collected.
        self._stop = weakref.finalize(self, self._loop.call_soon_threadsafe, self._loop.stop)
        self._stop.atexit = False

    def start(self, work: Coroutine[Any, Any, T]) -> Future[T]:
        """Raises Closed, and RuntimeError where the caller would wait for ever."""
        try:
            if os.getpid() != self._pid:
                raise RuntimeError("a SyncClient does not survive a fork: create one in each process")
            if threading.current_thread() is self._thread:
                raise RuntimeError("a callback such as on_progress cannot call its own client")
            with self._lock:
                if not self._stop.alive:
                    raise Closed
                return asyncio.run_coroutine_threadsafe(work, self._loop)
        except RuntimeError:
            work.close()
            raise

    def run(self, work: Coroutine[Any, Any, T]) -> T:
        """Wait for the result. Ctrl-C cancels the work."""
        future = self.start(work)
        try:
            wait(future)
        finally:
            future.cancel()
        return result(future)

    def close(self) -> None:
        """Cancel all work, and end the thread."""
        with self._lock:
            self._stop()
        self._thread.join()


def _serve(loop: asyncio.AbstractEventLoop) -> None:
    with asyncio.Runner(loop_factory=lambda: loop):
        loop.run_forever()


def wait(future: Future[Any], timeout_s: float | None = None) -> bool:
    """Whether the work ended in time. It goes on if not."""
    try:
        task = asyncio.current_task()
    except RuntimeError:
        task = None
    if task is None:
        return bool(concurrent.futures.wait([future], timeout_s).done)
    # Under `asyncio.run`, Ctrl-C raises nothing. It cancels the main task, which cannot notice while it is blocked.
    cancels = task.cancelling()
    end_s = time.monotonic() + (inf if timeout_s is None else timeout_s)
    while not concurrent.futures.wait([future], min(_LOOK_S, end_s - time.monotonic())).done:
        if task.cancelling() > cancels:
            raise asyncio.CancelledError
        if time.monotonic() >= end_s:
            return False
    return True


def result(future: Future[T]) -> T:
    """Of work that has ended. Raises Closed if another thread closed the client meanwhile."""
    if future.cancelled():
        raise Closed
    return future.result()

"""Flushes the log: one fdatasync at a time, in any thread. After one fails, all later ones fail.

Does not know what is flushed.
"""

from types import TracebackType
from typing import final

@final
class SyncLock:
    """A reentrant lock held during each sync, so that the next holder sees a failure before it syncs."""

    def __enter__(self) -> SyncLock: ...
    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None: ...

@final
class SyncPoint:
    """An fdatasync to be made: begun by `Log.begin_sync`, waited for in any thread, ended by `Log.end_sync`."""

    last_index: int
    generation: int
    def wait(self) -> None:
        """Flush, without the GIL. Raises OSError; then the process must end (assumption 5): the log refuses more."""

@final
class SyncThread:
    """Flushes one point at a time in its own thread, without the GIL, so it neither waits for nor delays Python
    threads.

    The log's owner alternates `start(point)` and `end()`. `fileno` is readable when `end` may be called.
    """

    def __init__(self) -> None: ...
    def run(self) -> None:
        """The thread's main loop, until `stop`. A point that was started is flushed first."""

    def start(self, point: SyncPoint) -> None:
        """Begin flushing `point`, without waiting."""

    def end(self) -> SyncPoint:
        """The point that was started; waits until it is flushed. Raises OSError as `SyncPoint.wait` does."""

    def stop(self) -> None: ...
    def fileno(self) -> int: ...

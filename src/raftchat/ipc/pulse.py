"""A number that each worker raises while its event loop turns, so that the supervisor notices a worker that hangs.

It is the last word of the worker's row in the shared counter memory.
"""

from __future__ import annotations

import asyncio
import itertools
import os
import signal

from raftchat.ipc.child import COUNTED_BYTES

INTERVAL_S = 1.0
TRACEBACK_SIGNAL = signal.SIGUSR2
"""Makes a worker write the tracebacks of its threads to the log, even if its event loop hangs."""
_SIZE_BYTES = 8


class Pulse:
    def __init__(self, fd: int, worker: int) -> None:
        """`fd`: the shared counter memory. `worker` counts from 1."""
        self._fd, self._offset = fd, worker * COUNTED_BYTES - _SIZE_BYTES

    def read(self) -> int:
        return int.from_bytes(os.pread(self._fd, _SIZE_BYTES, self._offset))

    def write(self, count: int) -> None:
        os.pwrite(self._fd, count.to_bytes(_SIZE_BYTES), self._offset)

    async def beat(self) -> None:
        """Raise the number once a second, until cancelled."""
        for count in itertools.count(1):
            self.write(count)
            await asyncio.sleep(INTERVAL_S)

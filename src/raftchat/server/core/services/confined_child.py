"""A child process that parses one file for a worker. The child limits itself (`common/confinement.py`)."""

from __future__ import annotations

import asyncio
import os
import sys
from subprocess import DEVNULL, PIPE, Popen
from typing import IO, Self

_INHERITED = ("PYTHON", "LD_", "LANG", "LC_")
"""The prefixes of the environment variables that the child gets. Other variables can hold the node's secrets."""


class ConfinedChild:
    """A child process that starts when it is made, and is killed when its `async with` ends."""

    def __init__(self, module: str, source: IO[bytes], *arguments: object) -> None:
        """Run a module, with `source` as its standard input. Raises OSError."""
        command = [sys.executable, "-Pm", module, *map(str, arguments)]
        environment = {name: value for name, value in os.environ.items() if name.startswith(_INHERITED)}
        # Unlike the loop's subprocesses, this child inherits neither the worker's ports nor the data directory's lock.
        # Its errors could quote the file, so they are not logged.
        self._process = Popen(command, stdin=source, stdout=PIPE, stderr=DEVNULL, env=environment)
        assert self._process.stdout is not None
        self._output: IO[bytes] = self._process.stdout

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        self.kill()
        await asyncio.to_thread(self._process.__exit__, None, None, None)

    def kill(self) -> None:
        """End the child. What it has written can still be read."""
        self._process.kill()

    async def read_line(self) -> bytes:
        return await asyncio.to_thread(self._output.readline)

    async def read(self, size_bytes: int) -> bytes:
        """Return the next `size_bytes` of the child's output, or fewer at its end."""
        return await asyncio.to_thread(self._output.read, size_bytes)

    async def status(self) -> int:
        """Wait for the child's end. Return its exit code, or the negated number of the signal that ended it."""
        return await asyncio.to_thread(self._process.wait)

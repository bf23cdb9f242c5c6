"""Ends the Raft process, and maps exceptions to the node's exit code and error message."""

from __future__ import annotations

import errno
import logging
import os
import socket
import sys
from typing import NoReturn

from raftchat._log import CorruptLog
from raftchat.chat.errors import EntryFailed, UnknownKind
from raftchat.console.exits import CANNOT_START, DONE, RUNTIME, Damaged, NodeFailed
from raftchat.datadir import mapping_limit, table_files
from raftchat.ipc import control

log = logging.getLogger(__name__)


def failure_of(error: BaseException, what: str) -> NodeFailed:
    """`what` names the activity that failed."""
    match error:
        case NodeFailed():
            return error
        case UnknownKind():
            return NodeFailed(CANNOT_START, str(error))
        case EntryFailed():
            # A service manager then starts the node again, which helps if only this process's memory was wrong.
            return NodeFailed(RUNTIME, str(error))
        case CorruptLog():
            # The message has file and offset. Continuing would serve or replicate corrupt data.
            return Damaged(table_files.explained(error), error.path)
        case MemoryError() | OSError(errno=errno.ENOMEM):
            # A restart would not help.
            return NodeFailed(CANNOT_START, f"{what} failed: {mapping_limit.explain(error)}")
        case _:
            return NodeFailed(RUNTIME, f"{what} failed: {type(error).__name__}: {error}")


def exit_with_error(channel: socket.socket, error: BaseException, what: str) -> NoReturn:
    """Exit at once through `control.fail`. An unexpected exception is logged with its traceback."""
    failure = failure_of(error, what)
    if failure.code == RUNTIME and failure is not error:
        log.critical("Unexpected failure", exc_info=error)
    control.fail(channel, failure.code, str(failure), failure.path if isinstance(failure, Damaged) else None)


def exit_cleanly() -> NoReturn:
    """Exit 0, after everything is written. Closing the loop is skipped: it would wait for slow DNS lookups."""
    sys.stderr.flush()
    os._exit(DONE)

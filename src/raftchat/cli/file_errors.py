"""Turns the errors of a data directory's files into a command's message and exit code.

It is apart from `output.py`, so that commands which only ask a node need not import the storage code.
"""

from __future__ import annotations

import contextlib
from collections.abc import Iterator

from raftchat._log import CorruptLog, LogError
from raftchat.chat.errors import BadEntry
from raftchat.cli import output
from raftchat.console.exits import CANNOT_START, CORRUPT, NodeFailed
from raftchat.datadir import failing_disk
from raftchat.datadir.errors import CorruptFile, StorageError, explain_os_error


@contextlib.contextmanager
def exit_on_error() -> Iterator[None]:
    """Like `output.exit_on_failure`, and also for the errors of files."""
    with output.exit_on_failure(), as_failure():
        yield


@contextlib.contextmanager
def as_failure() -> Iterator[None]:
    """Turn the errors of files into NodeFailed, also those that a mapping reports by SIGBUS."""
    failing_disk.guard_command()
    try:
        yield
    except (CorruptFile, CorruptLog) as error:
        raise NodeFailed(CORRUPT, str(error)) from error
    except (StorageError, LogError, BadEntry) as error:
        raise NodeFailed(CANNOT_START, str(error)) from error
    except OSError as error:
        raise NodeFailed(CANNOT_START, explain_os_error(error)) from error

"""Exit codes, and the exception that ends a node's process with one."""

from __future__ import annotations

DONE = 0
RUNTIME = 1
USAGE = 2
CANNOT_START = 3
CORRUPT = 4


class NodeFailed(Exception):
    """The node cannot go on, or cannot start. The message is for the user, with the remedy if there is one."""

    def __init__(self, code: int, message: str) -> None:
        super().__init__(message)
        self.code = code


class Damaged(NodeFailed):
    """The log or a snapshot is damaged, which the other members may be able to repair."""

    def __init__(self, message: str, path: str = "", *, is_fatal: bool = True, code: int = CORRUPT) -> None:
        """`path`: the file, if known, or the log's directory if it lacks one.
        `is_fatal`: the node cannot run unless the repair succeeds."""
        super().__init__(code, message)
        self.path = path
        self.is_fatal = is_fatal

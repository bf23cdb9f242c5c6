"""Writes a thread and its places, and keeps the accounts' lists of threads in step. `thread_rows.py` reads them."""

from collections.abc import Callable, Mapping
from typing import final

from raftchat.table.table import Table

@final
class ThreadWriter:
    def __init__(self, table: Table, bound_ahead: Callable[[int, int], int]) -> None:
        """`bound_ahead(root, reply)`: where to list a thread whose last reply has passed its bound."""

    def store(
        self, room: bytes, root: int, thread: tuple[int, int, int, int, int], places: Mapping[int, tuple[int, int, int]]
    ) -> None:
        """Write a `Thread`, and the `Place` of these accounts."""

    def add_reply(self, room: bytes, root: int, reply: int, is_quiet: bool, followers: list[int], reader: int) -> int:
        """Make this the thread's last reply, and make the `followers` follow. `reader`: the one who has read it, or 0.

        Returns `Thread.last_shared`. A quiet reply, or one beyond the thread's bound, reads all its places.
        """

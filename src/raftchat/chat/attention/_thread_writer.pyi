"""Writes the rows that `thread_rows.py` reads: threads, each account's `Place` in them, and its lists of threads."""

from collections.abc import Callable, Mapping
from typing import final

from raftchat.table.table import Table

@final
class ThreadWriter:
    def __init__(self, table: Table, bound_ahead: Callable[[int, int], int]) -> None:
        """`bound_ahead(root, reply)` returns the new `Thread.listed_at` when a reply's ID exceeds the old value."""

    def store(
        self, room: bytes, root: int, thread: tuple[int, int, int, int, int], places: Mapping[int, tuple[int, int, int]]
    ) -> None:
        """Write a `Thread`, and the `Place` of these accounts."""

    def add_reply(self, room: bytes, root: int, reply: int, is_quiet: bool, followers: list[int], reader: int) -> int:
        """Record a thread's newest reply, make the `followers` follow the thread, and return `Thread.last_shared`.

        `reader`: the follower who has already read the reply, or 0. `is_quiet`: the room does not show the reply. For a
        quiet reply, or one above `Thread.listed_at`, every `Place` in the thread is read.
        """

"""A hash table of idempotency keys, stored in log order. Each key takes about 47 bytes of memory."""

from typing import final

from raftchat._log import Buffer

@final
class KeyRows:
    def __init__(self, forgotten: int = 0) -> None:
        """`forgotten`: the number of rows that count as already dropped. Row numbers wrap after four billion."""

    def __len__(self) -> int: ...
    def add(self, index: int, time_ms: int, meta: bytes) -> None:
        """Record a post's `meta` (`chat.keys.meta_of`). `index` must be above all indexes in the table."""

    def extend(self, rows: Buffer) -> None:
        """Append rows from `views`, in order. Raises ValueError if they are malformed."""

    def find(self, meta: bytes) -> tuple[int, int, bool] | None:
        """(index, time_ms, whether the same was posted) of the last use of the key in `meta`, or None."""

    def add_all(
        self, posts: list[tuple[int, int, bytes]], age_ms: int, age_min_ms: int, count_max: int, at_most: int
    ) -> int:
        """`add` each (index, time_ms, meta), and after each `forget` up to `at_most` rows that are older than `age_ms`,
        and as many beyond `count_max` that are older than `age_min_ms`. Returns how many of the latter it dropped."""

    def are_new(self, posts: list[tuple[int, int, bytes]], others: bytes) -> bool:
        """Whether the keys of these (index, time_ms, meta) and the digests in `others` are absent and all differ."""

    def forget(self, before_ms: int, keep: int, at_most: int) -> int:
        """Drop the oldest rows from before `before_ms` while more than `keep` remain. Returns how many it dropped."""

    def cut(self, last_index: int) -> None:
        """Drop the rows above `last_index`, after the log was truncated."""

    def views(self, last_index: int) -> list[memoryview]:
        """The rows up to `last_index`, in pieces. The views stay valid unless one of their rows is cut."""

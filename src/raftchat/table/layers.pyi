"""The layers of a table. Only a file is of use outside `table.pyx`."""

from typing import final

from raftchat._log import CorruptLog as CorruptLog

class Layer:
    """For Cython only."""

@final
class Memory(Layer):
    """For Cython only."""

@final
class PageWriter:
    """For Cython only."""

@final
class Run(Layer):
    """One file of a table. Each page is checked whenever it is read, which raises `_log.CorruptLog`."""

    def __init__(self, data: bytes | memoryview, path: str, id: int) -> None:
        """`data` is not copied. Raises `_log.CorruptLog` unless the header is intact."""

    @property
    def path(self) -> str: ...
    @property
    def id(self) -> int: ...
    @property
    def size_bytes(self) -> int: ...
    @property
    def last_index(self) -> int:
        """With the older files, it has the rows as they were after this entry of the log."""

    @property
    def time_ms(self) -> int:
        """The log time of that entry."""

    def check(self, start_bytes: int, stop_bytes: int) -> None:
        """Check the pages in this part of the file now."""

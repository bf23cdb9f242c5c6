"""The parts of the rows that `LogReader.authors` returns. `authors.pxd` explains them."""

from typing import Final, final

NAME_BITS: Final[int]
SKIPPED: Final[int]
EVERYONE: Final[int]
STRANGER: Final[int]

@final
class Names:
    """Numbers account names, so that a row can hold an author or a mention in `NAME_BITS` bits."""

    def __init__(self, everybody: frozenset[bytes]) -> None:
        """`everybody`: the names whose mention gets a row with `EVERYONE`."""

    def add(self, name: bytes) -> None:
        """Give a name the next number, unless it has one."""

    def number(self, name: bytes) -> int:
        """Return a name's number, or `STRANGER`."""

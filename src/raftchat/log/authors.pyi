"""The parts of the rows that `LogReader.authors` returns. `authors.pxd` explains them."""

from typing import Final

NAME_BITS: Final[int]
SKIPPED: Final[int]
EVERYONE: Final[int]
STRANGER: Final[int]
FIRST_NAME: Final[int]

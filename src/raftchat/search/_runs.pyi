"""The tables of one run of a term index (docs/dev/log-format.md, "Term index")."""

from collections.abc import Callable
from typing import Final, NamedTuple

from raftchat._log import Mapped
from raftchat.search.variants import Variants

STEP_RECORDS: Final[int]
"""The table of steps has the offset of one in so many records."""
EXACT_TERM_MAX_BYTES: Final[int]
"""Longer terms may share their postings with others."""

class Damaged(Exception):
    """A term index cannot be believed."""

class Tables(NamedTuple):
    records: int
    last_index: int
    last_offset: int
    end: int
    """Where the last record ends."""
    directory: bytes
    steps: bytes
    blocks: bytes
    """Their filters follow them."""

def build_tables(segment: Mapped, offset: int, end: int) -> Tables:
    """Index the records between two offsets, or fewer if they have very many terms.

    Works at low priority and without the GIL. Raises CorruptLog, OSError.
    """

def read_filters(directory: bytes, read: Callable[[int, int], bytes]) -> bytes:
    """Read the filters that follow a run's blocks. Raises Damaged."""

def look_up_variants(
    directory: bytes, read: Callable[[int, int], bytes], records: int, filters: bytes, variants: Variants
) -> int:
    """Like `look_up`, for any variant of a word. With empty `filters`, a search inside words reads every block."""

def look_up(directory: bytes, read: Callable[[int, int], bytes], records: int, term: bytes, is_prefix: bool) -> int:
    """A set of bits: the run's records that may have the term. `read(offset, size)` reads blocks. Raises Damaged."""

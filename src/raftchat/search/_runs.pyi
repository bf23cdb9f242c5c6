"""The tables of one run of a term index (docs/dev/log-format.md, "Term index")."""

from collections.abc import Callable, Iterable
from typing import Final, NamedTuple, final

from raftchat._log import Mapped
from raftchat.search.variants import Variants

STEP_RECORDS: Final[int]
"""The table of steps has the offset of every record whose number is a multiple of this."""
EXACT_TERM_MAX_BYTES: Final[int]
"""The longest term that is stored whole. Longer ones may share their postings with others."""

class Damaged(Exception):
    """A term index is corrupt, or cannot be read."""

class Tables(NamedTuple):
    records: int
    last_index: int
    last_offset: int
    end: int
    """Where the last record ends."""
    directory: bytes
    steps: bytes
    blocks: bytes
    """The blocks of terms with their postings, followed by the Bloom filters and the table of roots."""

def build_tables(segment: Mapped, offset: int, end: int) -> Tables:
    """Index the records between two offsets, or fewer if they have very many terms.

    Works at low priority and without the GIL. Raises CorruptLog, OSError.
    """

def sorted_keys(terms: Iterable[bytes]) -> bytes:
    """Return terms in the form and the order in which a run has them."""

@final
class Lookup:
    """Looks terms up in one run. A result has a bit for each of the run's records. Everything raises Damaged."""

    def __init__(
        self, directory: bytes, read: Callable[[int, int], bytes], start: int, size: int, records: int
    ) -> None:
        """`read(offset, size)` reads the index file. The run's `Tables.blocks` are the `size` bytes from `start` on."""

    def having(self, patterns: Iterable[bytes], variants: Iterable[Variants]) -> bytearray:
        """Return the records that may have one of the patterns, or one of the variants."""

    def in_rooms(self, keys: bytes) -> bytearray:
        """Return the records that may be texts of some rooms. `keys`: the `sorted_keys` of those rooms' terms."""

    def roots(self) -> bytes:
        """Return the table with each record's index and conversation, which `_proposals.pyx` reads."""

    def verify(self) -> None:
        """Check every byte of the run's `Tables.blocks`."""

"""Builds and checks the author index of a sealed segment (docs/dev/log-format.md, "Author index")."""

from typing import Final, final

AUTHORS_SUFFIX: Final[str]
"""Replaces `.log` in the name of a segment's author index. The log deletes that file with the segment."""

@final
class AuthorIndex:
    """An open author index. Only compiled code uses this class (`author_index.pxd`)."""

def author_index_path(segment_path: str) -> str: ...
def build_author_index(segment_path: str, last_index: int) -> memoryview | None:
    """Build a segment's author index and return its bytes, or None if the segment has no intact `.idx`.

    Damaged records are marked as unknown. Most of the work releases the GIL. Raises the same errors as opening a log.
    """

def is_intact(data: bytes) -> bool:
    """Whether this is a whole author index of this version, with the right checksum."""

"""Builds and checks the author index of a sealed segment (docs/log-format.md, "Author index")."""

from typing import Final, final

AUTHORS_SUFFIX: Final[str]
"""Replaces `.log` in the name of a segment's author index. The log deletes that file with the segment."""

@final
class AuthorIndex:
    """An open file. Only compiled code uses it (`author_index.pxd`)."""

def author_index_path(segment_path: str) -> str: ...
def build_author_index(segment_path: str, last_index: int) -> memoryview | None:
    """Return the file's content, or None if the segment has no intact `.idx`. It runs mostly without the GIL.

    Damaged records are marked as unknown. Raises as opening a log does.
    """

def is_intact(data: bytes) -> bool:
    """Whether this is a whole author index of this version, with the right checksum."""

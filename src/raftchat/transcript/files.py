"""Copies a transcript's files, each once, under names by which no browser runs them."""

from __future__ import annotations

import re
from typing import NamedTuple
from urllib.parse import quote

from raftchat.chat.files.attachments import Attachment, picture_type
from raftchat.common.archives import Host, Target, Unreadable, portable_name

_PAGE_ENDING = re.compile(r"(?i)\.(\w*html?\w?|ht[at]|xht|mht|svgz?|xml|xslt?|xul|webarchive)\Z")
_MARKUP = re.compile(rb"(?:\xef\xbb\xbf|\xff\xfe|\xfe\xff)?[\s\0]*(?:<|\Z)")
"""The beginning of anything that a browser could take for XML or HTML, in UTF-8 or UTF-16."""
_HEAD_BYTES = 4096


class Copy(NamedTuple):
    url: str
    """Relative to the transcript's top folder."""
    is_picture: bool


class Files:
    def __init__(self, host: Host, target: Target, size_max_bytes: int) -> None:
        """`size_max_bytes` limits the total size of the files. 0 means no limit."""
        self._host, self._target, self._size_max_bytes = host, target, size_max_bytes
        self._size_bytes = 0
        self.copies: dict[str, Copy] = {}
        """By digest, like the next two."""
        self.missing: dict[str, str] = {}
        """The names of the files that could not be read."""
        self.over_limit: set[str] = set()

    async def copy(self, file: Attachment) -> Copy | None:
        """Copy a file into the transcript, once. Return None if it is unreadable or over the size limit."""
        if (digest := file["Hash"]) in self.copies or digest in self.missing:
            return self.copies.get(digest)
        if 0 < self._size_max_bytes < self._size_bytes + file["Size"]:
            self.over_limit.add(digest)
            return None
        pieces = self._host.read(file)
        try:
            first = await anext(pieces)
        except Unreadable:
            self.missing[digest] = file["Name"]
            return None
        path = f"files/{len(self.copies) + 1}-{harmless_name(file['Name'], first[:_HEAD_BYTES])}"
        await self._target.add_file(path, file["Size"], first, pieces)
        self._size_bytes += file["Size"]
        self.copies[digest] = Copy(quote(path), picture_type(first) is not None)
        return self.copies[digest]


def harmless_name(name: str, head: bytes) -> str:
    """Return a file's name on the disk. A web page or an SVG gets `.txt`: opened from a disk, it would run scripts."""
    name = portable_name(name, picture_type(head))
    is_page = _PAGE_ENDING.search(name) or (head and _MARKUP.match(head)) or "." not in name
    return f"{name}.txt" if is_page and not name.lower().endswith(".txt") else name

"""Finds names that people cannot tell apart, such as "general" and " general ".

An import reports them and merges nothing: a chat can really have both rooms, with different readers.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from raftchat.chat.accounts.names import alike


def look_alikes(names: Iterable[str]) -> Iterator[str]:
    """Each such pair among valid names, in quotes that show their spaces."""
    first: dict[str, str] = {}
    for name in sorted(set(names)):
        if (other := first.setdefault(alike(name), name)) != name:
            yield f'"{other}" and "{name}"'

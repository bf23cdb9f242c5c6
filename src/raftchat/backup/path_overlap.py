"""Checks that a backup's destination overlaps neither its source nor any node's data directory.

Directories are compared by device and inode, as links, `..` and bind mounts give one directory many paths.
"""

from __future__ import annotations

import contextlib
import os
from collections.abc import Iterator

from raftchat.datadir import hard_state, identity
from raftchat.datadir.errors import StorageError

_Id = tuple[int, int]
"""Device and inode."""


def require_apart(source: str, destination: str) -> None:
    """Raises OSError, and StorageError if `destination` is `source`, lies within it, contains it, or lies within any
    node's data directory. `destination` need not exist."""
    around = dict(_ancestors(destination))
    own = _id(source)
    if own is not None and own == _id(destination):
        raise StorageError(f"{destination} is {source} itself; choose a place outside of it")
    if around.keys() & set(_directories(source)):
        raise StorageError(f"{destination} lies within {source}; choose a place outside of it")
    if _id(destination) in dict(_ancestors(source)):
        raise StorageError(f"{destination} contains {source}; choose a new directory")
    for path in around.values():
        if path != os.path.realpath(destination) and _is_data_directory(path):
            raise StorageError(f"{destination} lies within {path}, which holds a node's data; choose another place")


def _id(path: str) -> _Id | None:
    with contextlib.suppress(FileNotFoundError, NotADirectoryError):
        status = os.stat(path)
        return status.st_dev, status.st_ino
    return None


def _ancestors(path: str) -> Iterator[tuple[_Id, str]]:
    """The directory and its ancestors, as far as they exist."""
    path = os.path.realpath(path)
    while True:
        if (found := _id(path)) is not None:
            yield found, path
        if path == os.path.dirname(path):
            return
        path = os.path.dirname(path)


def _directories(path: str) -> Iterator[_Id]:
    """The directory and all directories below it."""
    for directory, _, _ in os.walk(path):
        if (found := _id(directory)) is not None:
            yield found


def _is_data_directory(path: str) -> bool:
    return all(os.path.isfile(os.path.join(path, name)) for name in (identity.FILE_NAME, hard_state.FILE_NAME))

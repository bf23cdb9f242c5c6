"""Small JSON files in a data directory that a node can do without. One that is lost or damaged counts as missing."""

from __future__ import annotations

import contextlib
import os
import tempfile

import msgspec

from raftchat.datadir.files import sync_directory

_SIZE_MAX_BYTES = 1 << 20


def read[T](data_dir: str, name: str, shape: type[T]) -> T | None:
    try:
        with open(os.path.join(data_dir, name), "rb") as file:
            return msgspec.json.decode(file.read(_SIZE_MAX_BYTES), type=shape)
    except OSError, ValueError:
        return None


def write(data_dir: str, name: str, value: object, *, durably: bool = False) -> None:
    """Replace the note `name` in the data directory with `value`. Raises OSError.

    Commands pass `durably`, since nothing would rewrite a lost note. Nodes do not, as they must not wait for the disk.
    """
    fd, temporary = tempfile.mkstemp(".tmp", f"{name}.", data_dir)
    try:
        with open(fd, "wb") as file:
            if os.geteuid() == 0:  # A command that root runs must leave a file that the node can read.
                owner = os.stat(data_dir)
                os.fchown(fd, owner.st_uid, owner.st_gid)
            file.write(msgspec.json.encode(value))
            if durably:
                file.flush()
                os.fsync(fd)
        os.replace(temporary, os.path.join(data_dir, name))
        if durably:
            sync_directory(data_dir)
    finally:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(temporary)

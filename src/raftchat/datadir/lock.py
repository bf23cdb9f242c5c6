"""The lock of a data directory: an flock on the file `LOCK`, held while any process of the owner runs.

The lock belongs to the open file, so children inherit it. The directory is free only when the owner's last process has
ended, which also frees its ports. The file then remains. It holds the last owner's pid, and its own inode number and
birth time, which distinguish a copy from the original. Earlier versions wrote no birth time.
"""

from __future__ import annotations

import fcntl
import os
import time

from raftchat.datadir import ballast, copy_detection, hard_state, incarnation
from raftchat.datadir.copy_detection import fingerprint_of
from raftchat.datadir.errors import DISK_FULL, StorageError
from raftchat.datadir.files import write_durably
from raftchat.datadir.lock_file import FILE_NAME, OWNER_MAX_BYTES

OF_ROTATION = ".lock"
"""The lock of a folder of dated backups."""
COMPLETE_BACKUP = b"whole\n"
"""The file's content in a finished backup."""
ORPHANS_WAIT_S = 5.0
"""How long to wait for the children of an owner that is gone; they end by themselves."""


class DirectoryLock:
    """Held from construction to `close`, and by whoever inherits `fd`."""

    def __init__(self, directory: str) -> None:
        """Raises StorageError if the directory is locked or a dated backup; OSError if the file cannot be made."""
        if is_rotated_backup(directory):
            raise StorageError(
                f"{directory} is a backup, which a node would change. Run `raft-chat restore {directory}` instead"
            )
        self.fd = os.open(os.path.join(directory, FILE_NAME), os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o600)
        give_up = time.monotonic() + ORPHANS_WAIT_S
        while not self._try():
            owner = os.pread(self.fd, OWNER_MAX_BYTES, 0).decode("ascii", "replace").partition(" ")[0].strip()
            if _is_alive(owner) or time.monotonic() > give_up:
                os.close(self.fd)
                raise StorageError(
                    f"{directory} is in use by another raft-chat (process {owner or 'unknown'}); "
                    "stop that one, or give this node a --data-dir of its own"
                )
            time.sleep(0.02)
        if _is_copy_without_life_file(directory):
            incarnation.begin(directory, incarnation.MISSING)
        inode, born_ns = fingerprint_of(os.path.join(directory, FILE_NAME))
        self._write(directory, f"{os.getpid()} {inode} {born_ns}\n".encode())

    def _write(self, directory: str, line: bytes) -> None:
        try:
            # Overwritten in place: on a full disk, the file would not get its block back after being emptied.
            os.ftruncate(self.fd, os.pwrite(self.fd, line, 0))
        except OSError as error:
            if error.errno in DISK_FULL and ballast.make_room(directory):
                return self._write(directory, line)
            self.close()
            remedy = "; free some until `df` shows it as available" * (error.errno in DISK_FULL)
            raise OSError(error.errno, f"{error.strerror}{remedy}", os.path.join(directory, FILE_NAME)) from None

    def _try(self) -> bool:
        try:
            fcntl.flock(self.fd, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return False
        return True

    def close(self) -> None:
        os.close(self.fd)


def still_locks(directory: str, fd: int) -> bool:
    """Whether `fd` is still the directory's `LOCK`. False: the directory or the file was removed, moved or replaced, so
    another process could take the lock."""
    try:
        status = os.stat(os.path.join(directory, FILE_NAME))
    except FileNotFoundError, NotADirectoryError:
        return False
    except OSError:
        return True  # Unknown. The next read or write there reports the error.
    return os.path.samestat(status, os.fstat(fd))


def _is_alive(owner: str) -> bool:
    if not owner.isdigit():
        return False
    try:
        os.kill(int(owner), 0)
    except ProcessLookupError, OverflowError:
        return False
    except PermissionError:
        return True
    return True


def is_copy(directory: str) -> bool:
    """Whether the directory is a copy of a node's directory that was not started yet. Raises OSError.

    `life` decides, as copy tools may skip lock files. Without it `LOCK` decides. A node always leaves both.
    """
    content = _content(directory)
    if content == COMPLETE_BACKUP:
        return False
    if (copied := incarnation.is_copy(directory)) is not None:
        return copied
    return _shows_copy(directory, content) if content else hard_state.was_written(directory)


def _is_copy_without_life_file(directory: str) -> bool:
    """Whether the directory is a copy without `life`. Call it before overwriting `LOCK`, which is the evidence."""
    needed = incarnation.FILE_NAME, hard_state.FILE_NAME
    if [os.path.lexists(os.path.join(directory, name)) for name in needed] != [False, True]:
        return False
    return _shows_copy(directory, _content(directory))


def _content(directory: str) -> bytes:
    try:
        with open(os.path.join(directory, FILE_NAME), "rb") as file:
            return file.read(OWNER_MAX_BYTES)
    except FileNotFoundError:
        return b""


def _shows_copy(directory: str, content: bytes) -> bool:
    """Whether the fingerprint in `content` belongs to another file than this directory's `LOCK`."""
    numbers = content.split()[1:]
    if not (numbers and all(map(bytes.isdigit, numbers))):
        return bool(numbers)
    before = int(numbers[0]), int(numbers[1]) if len(numbers) > 1 else 0
    return copy_detection.is_different_file(before, fingerprint_of(os.path.join(directory, FILE_NAME))) is not False


def is_complete_backup(directory: str) -> bool:
    """Whether it is a finished backup on which no node has been started. Raises OSError."""
    return _content(directory) == COMPLETE_BACKUP


def is_rotated_backup(directory: str) -> bool:
    """Whether the directory is a finished backup inside a folder of dated backups. Raises OSError."""
    folder = os.path.dirname(os.path.realpath(directory))
    return os.path.exists(os.path.join(folder, OF_ROTATION)) and is_complete_backup(directory)


def advice_for_folder(directory: str) -> str:
    """Return advice to append to an error if `directory` is a folder of dated backups, and else an empty string."""
    is_folder = os.path.exists(os.path.join(directory, OF_ROTATION))
    return f". It is a folder of backups: name one, such as {os.path.join(directory, 'latest')}" if is_folder else ""


def mark_complete_backup(directory: str) -> None:
    """Mark the directory as a complete backup. Copies of it count as complete, too. Raises OSError."""
    write_durably(os.path.join(directory, FILE_NAME), COMPLETE_BACKUP)

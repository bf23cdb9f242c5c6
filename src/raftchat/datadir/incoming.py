"""Stages the files of a received snapshot in `incoming/`, and installs them when the directory is next opened.

    <data dir>/incoming/manifest            the expected files, one line of JSON
    <data dir>/incoming/log/NAME.part       a partly received file
    <data dir>/incoming/log/NAME            a file that is whole, checked and durable
    <data dir>/incoming/snapshots/…         the same
    <data dir>/incoming/complete            everything is there: written last

The files have no effect until `complete` exists. Then they replace `log/` and `snapshots/`, and `install` resumes after
a crash at any point.
"""

from __future__ import annotations

import contextlib
import fcntl
import os
import shutil
from collections.abc import Iterator

import orjson

from raftchat.datadir.errors import CorruptFile
from raftchat.datadir.files import make_directory_durably, sync_directory, write_durably

PART = ".part"
_REPLACED = ("log", "snapshots")


class Incoming:
    """The staging directory `incoming/`."""

    def __init__(self, data_dir: str) -> None:
        self.data_dir = data_dir
        self.path = os.path.join(data_dir, "incoming")
        self.log_directory = os.path.join(self.path, "log")
        self.snapshots_directory = os.path.join(self.path, "snapshots")

    @contextlib.contextmanager
    def held(self, *, wait: bool = True) -> Iterator[bool]:
        """Lock the staging directory, to fill or discard it. Yields False if `wait` is off and the lock is taken."""
        fd = os.open(os.path.dirname(self.path), os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
        try:
            try:
                fcntl.flock(fd, fcntl.LOCK_EX | (0 if wait else fcntl.LOCK_NB))
            except BlockingIOError:
                yield False
            else:
                yield True
        finally:
            os.close(fd)

    def begin(self, manifest: bytes, files: dict[str, tuple[int, ...]]) -> None:
        """Prepare to receive `files`: path below `incoming/` → values that identify that version of the file.

        Keeps complete and partial files of an earlier attempt that match, and removes all others. Raises OSError.
        """
        make_directory_durably(self.log_directory)
        make_directory_durably(self.snapshots_directory)
        known = self._known()
        keep = {name for name, identity in files.items() if known.get(name) == list(identity)}
        for directory in _REPLACED:
            for name in os.listdir(os.path.join(self.path, directory)):
                if f"{directory}/{_belongs_to(name)}" not in keep:
                    os.unlink(os.path.join(self.path, directory, name))
        write_durably(
            os.path.join(self.path, "manifest"),
            orjson.dumps({"Manifest": manifest.decode(), "Files": {name: list(it) for name, it in files.items()}}),
        )

    def _known(self) -> dict[str, list[int]]:
        """The files of the attempt before, with their identities."""
        try:
            with open(os.path.join(self.path, "manifest"), "rb") as file:
                files: dict[str, list[int]] = orjson.loads(file.read())["Files"]
        except OSError, ValueError, KeyError, TypeError:
            return {}
        return files if isinstance(files, dict) else {}

    def size_bytes(self) -> int:
        """Disk space used by the staged files."""
        return _occupied_bytes(self.path)

    def path_of(self, name: str) -> str:
        return os.path.join(self.path, name)

    def has(self, name: str) -> bool:
        """Whether the file was received completely."""
        return os.path.exists(os.path.join(self.path, name))

    def part_size_bytes(self, name: str) -> int:
        try:
            return os.stat(os.path.join(self.path, name + PART)).st_size
        except FileNotFoundError:
            return 0

    def open_part(self, name: str) -> int:
        """A descriptor for appending to the partial file. Raises OSError."""
        path = os.path.join(self.path, name + PART)
        return os.open(path, os.O_WRONLY | os.O_CREAT | os.O_APPEND | os.O_CLOEXEC, 0o600)

    def keep(self, name: str) -> str:
        """Give a complete, flushed part its final name, and return that path. Raises OSError."""
        path = os.path.join(self.path, name)
        os.rename(path + PART, path)
        return path

    def drop(self, name: str) -> None:
        """Remove a bad file, so that it is received again."""
        for suffix in ("", PART):
            with contextlib.suppress(FileNotFoundError):
                os.unlink(os.path.join(self.path, name) + suffix)

    def sync(self) -> None:
        """The names of all files are durable on return. Raises OSError."""
        for directory in (self.log_directory, self.snapshots_directory, self.path):
            sync_directory(directory)

    def complete(self, index: int) -> bool:
        """Commit the staged snapshot, without waiting for the lock. False: it was discarded, or is being discarded.

        The caller must not have added to the log since it decided. Raises OSError.
        """
        with self.held(wait=False) as held:
            if not held or not os.path.exists(os.path.join(self.path, "manifest")):
                return False
            write_durably(os.path.join(self.path, "complete"), orjson.dumps({"Index": index}))
            return True

    def discard(self) -> None:
        """Remove all staged files. Raises OSError."""
        # Remove the manifest first: its presence means that no received file was removed.
        for name in ("complete", "manifest"):
            with contextlib.suppress(FileNotFoundError):
                os.unlink(os.path.join(self.path, name))
        sync_directory(os.path.dirname(self.path))
        shutil.rmtree(self.path, ignore_errors=True)


def replaced_bytes(data_dir: str) -> int:
    """Disk space used by the files that a received snapshot would replace."""
    return sum(_occupied_bytes(os.path.join(data_dir, name)) for name in _REPLACED)


def remove_replaced(data_dir: str) -> None:
    """Remove the log and snapshots that an expected snapshot will replace. Raises OSError."""
    for name in _REPLACED:
        with contextlib.suppress(FileNotFoundError):
            shutil.rmtree(os.path.join(data_dir, name))
    sync_directory(data_dir)


def _occupied_bytes(directory: str) -> int:
    files = (os.path.join(below, name) for below, _, names in os.walk(directory) for name in names)
    return sum(os.lstat(path).st_blocks * 512 for path in files)


def _belongs_to(name: str) -> str:
    """The name of the file that a partial file or an index belongs to."""
    name = name.removesuffix(PART)
    return f"{name.removesuffix('.idx')}.log" if name.endswith(".idx") else name


def is_complete(data_dir: str) -> bool:
    """Whether a staged snapshot is committed but not yet installed."""
    return os.path.exists(os.path.join(data_dir, "incoming", "complete"))


def current_path(data_dir: str, name: str) -> str:
    """The relative path of the current `log` or `snapshots`: below `incoming/` while its installation is pending."""
    staged = os.path.join("incoming", name)
    return staged if is_complete(data_dir) and os.path.isdir(os.path.join(data_dir, staged)) else name


def drop_stale(data_dir: str, index: int) -> bool:
    """Discard an incomplete snapshot whose index is unknown or at most `index`, which the node already has. Does
    nothing during a transfer. Returns whether it discarded one. Raises OSError."""
    staging = Incoming(data_dir)
    if not os.path.isdir(staging.path):
        return False
    with staging.held(wait=False) as held:
        if not held or is_complete(data_dir):
            return False
        unreadable = contextlib.suppress(FileNotFoundError, ValueError, KeyError, TypeError)
        with unreadable, open(staging.path_of("manifest"), "rb") as file:
            if orjson.loads(orjson.loads(file.read())["Manifest"])["Index"] > index:
                return False
        staging.discard()
        return True


def install(data_dir: str) -> int | None:
    """Replace the log and snapshots by the committed staged snapshot. Returns its index; None if there is none.

    Every step is durable before the next, so the call can be repeated after a crash. Raises OSError, CorruptFile.
    """
    incoming = os.path.join(data_dir, "incoming")
    complete = os.path.join(incoming, "complete")
    if not os.path.exists(complete):
        if not os.path.isdir(os.path.join(incoming, "log")):
            shutil.rmtree(incoming, ignore_errors=True)  # Left by an installation that was interrupted at its end.
        _sweep(data_dir)
        return None
    try:
        with open(complete, "rb") as file:
            index = orjson.loads(file.read())["Index"]
    except ValueError, KeyError, TypeError:
        raise CorruptFile(
            complete, "cannot be read; remove the directory it is in, and the snapshot will come again"
        ) from None
    for name in _REPLACED:
        new, place = os.path.join(incoming, name), os.path.join(data_dir, name)
        if os.path.isdir(new):
            if os.path.isdir(place):
                shutil.rmtree(place + ".replaced", ignore_errors=True)
                os.rename(place, place + ".replaced")
                sync_directory(data_dir)
            os.rename(new, place)
            sync_directory(incoming)
            sync_directory(data_dir)
    os.unlink(complete)
    sync_directory(incoming)
    shutil.rmtree(incoming, ignore_errors=True)
    _sweep(data_dir)
    return int(index)


def _sweep(data_dir: str) -> None:
    for name in _REPLACED:
        shutil.rmtree(os.path.join(data_dir, name + ".replaced"), ignore_errors=True)

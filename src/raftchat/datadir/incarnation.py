"""A member's incarnation, and whether the member must recover because it may have lost data.

The file `life` is one line: XXH3-64 of the rest as 16 hex digits, a blank, and JSON:

    {"Incarnation":…,"Recovering":"…","Directory":[inode,birth ns],"HardState":[inode,birth ns],"Written":ns}

`Directory` and `HardState` are fingerprints (`copy_detection.py`) taken when the file was written. A copy has other
ones, even at the same path. If only the files were put back, that of `hard-state` differs. Earlier versions omit
`Written`.

A directory without the file was never started and needs no recovery. `lock.py` detects a copy that lacks the file.
"""

from __future__ import annotations

import contextlib
import os
import secrets
import time
from dataclasses import dataclass, replace

import orjson
import xxhash

from raftchat.datadir import copy_detection, hard_state, identity
from raftchat.datadir.bad_sectors import reading
from raftchat.datadir.copy_detection import Fingerprint, fingerprint_of
from raftchat.datadir.errors import DISK_FULL, StorageError
from raftchat.datadir.files import sync_directory, write_durably

FILE_NAME = "life"
NOT_RECOVERING = ""
NEW = "the directory was empty"
JOINED = "it joined with an empty directory"
COPIED = "the directory is a copy, was moved to another file system, or was put back from a copy"
ROLLED_BACK = "its disk was put back to an earlier state"
UNREADABLE = "the file life cannot be read"
MISSING = "the file life is missing"
LOST_END = "the end of its log was damaged"
MAKES_ROOM = "its log has to make room for a snapshot"
MADE_ROOM = "its log made room for a snapshot"
LOOKS_COPIED = (COPIED, UNREADABLE, MISSING)
"""The reasons for recovery that an operator may override with `trust`."""
BEGAN_EMPTY = (NEW, JOINED, MADE_ROOM)
"""The reasons for recovery with which all of the log comes from other members."""


@dataclass(frozen=True, slots=True)
class Incarnation:
    incarnation: int
    """Random, from 1 and below 2^61, so unique among this member's incarnations."""
    recovering: str
    """Why the member may have lost data; NOT_RECOVERING: it has lost none."""
    directory: Fingerprint
    hard_state: Fingerprint
    written_ns: int = 0
    """When the file was written, since 1970; 0: unknown."""


def begin(data_dir: str, why: str) -> Incarnation:
    """Start a new incarnation. `hard-state` must exist. Durable on return. Raises OSError."""
    return _store(data_dir, Incarnation(secrets.randbits(61) | 1, why, *_fingerprints(data_dir)))


def resume(data_dir: str) -> Incarnation:
    """The stored incarnation; a new one if it is missing, unreadable or in a copied directory. Raises OSError."""
    try:
        stored = _load(data_dir)
    except FileNotFoundError:
        return begin(data_dir, NOT_RECOVERING)
    except ValueError:
        return begin(data_dir, UNREADABLE)
    if _shows_copy(data_dir, stored):
        return begin(data_dir, COPIED)
    now = [
        copy_detection.merged(*pair)
        for pair in zip((stored.directory, stored.hard_state), _fingerprints(data_dir), strict=True)
    ]
    if now != [stored.directory, stored.hard_state] or not (now[0][1] or _is_identity_unchanged(data_dir, stored)):
        # The file system reports other values than before. Store them, to detect future copies.
        with contextlib.suppress(OSError):  # On a full disk the incarnation continues anyway.
            return _store(data_dir, replace(stored, directory=now[0], hard_state=now[1]))
    return stored


def is_copy(data_dir: str) -> bool | None:
    """Whether the directory is a copy that was not started yet. None: `life` is missing or corrupt. Raises OSError."""
    try:
        return _shows_copy(data_dir, _load(data_dir))
    except FileNotFoundError, ValueError:
        return None


def why_recovering(data_dir: str) -> str:
    """Return the reason for a recovery that the next start would find, without changing anything. Raises OSError."""
    try:
        stored = _load(data_dir)
    except FileNotFoundError:
        return NOT_RECOVERING
    except ValueError:
        return UNREADABLE
    return COPIED if _shows_copy(data_dir, stored) else stored.recovering


def is_refilling(data_dir: str) -> bool:
    """Whether the member has dropped or never had its log, and has not recovered yet. Raises OSError."""
    try:
        return _load(data_dir).recovering in (*BEGAN_EMPTY, MAKES_ROOM)
    except FileNotFoundError, ValueError:
        return False


def end_recovery(data_dir: str, stored: Incarnation) -> Incarnation:
    """Durable on return. Raises OSError."""
    return _store(data_dir, replace(stored, recovering=NOT_RECOVERING))


def adopt_hard_state(data_dir: str) -> None:
    """Record that the node itself has made `hard-state` anew, so that it shows no copy. Raises OSError."""
    with contextlib.suppress(FileNotFoundError, ValueError):  # The next start deals with a missing or corrupt `life`.
        _store(data_dir, replace(_load(data_dir), hard_state=_fingerprints(data_dir)[1]))


def trust(data_dir: str) -> bool:
    """Declare the directory complete, to skip recovery. False: no recovery was pending. Durable on return.

    Raises StorageError if the member has to recover in any case, OSError."""
    stored = resume(data_dir)
    if stored.recovering == NOT_RECOVERING:
        return False
    if stored.recovering not in LOOKS_COPIED:
        raise StorageError(f"{data_dir} cannot be trusted: {stored.recovering}; start the node, and it recovers")
    end_recovery(data_dir, stored)
    return True


def _shows_copy(data_dir: str, stored: Incarnation) -> bool:
    """Whether the fingerprints show a copy. A mount may renumber inodes, so inode numbers decide only if birth times
    are unknown, and not if the directory's files existed before `life` was written."""
    fingerprints = _fingerprints(data_dir)
    pairs = zip((stored.directory, stored.hard_state), fingerprints, strict=True)
    others = [copy_detection.is_different_file(before, now, stored.written_ns) for before, now in pairs]
    if True in others:
        return True
    return None in others and (others[0] is False or not _is_identity_unchanged(data_dir, stored))


def _is_identity_unchanged(data_dir: str, stored: Incarnation) -> bool:
    """Whether `identity` is unchanged since `life` was written. A copy cannot keep the original's ctime."""
    try:
        return os.stat(os.path.join(data_dir, identity.FILE_NAME)).st_ctime_ns <= stored.written_ns
    except FileNotFoundError:
        return False


def _load(data_dir: str) -> Incarnation:
    """Raises FileNotFoundError, ValueError if the file is corrupt, OSError."""
    with open(os.path.join(data_dir, FILE_NAME), "rb") as file, reading(file.name):
        stored = decode(file.read())
    # Ignore a time in the future: every copy would seem older than its `life` file.
    return stored if stored.written_ns <= time.time_ns() else replace(stored, written_ns=0)


def _store(data_dir: str, stored: Incarnation) -> Incarnation:
    stored = replace(stored, written_ns=time.time_ns())
    body = orjson.dumps(
        {
            "Incarnation": stored.incarnation,
            "Recovering": stored.recovering,
            "Directory": stored.directory,
            "HardState": stored.hard_state,
            "Written": stored.written_ns,
        }
    )
    path = os.path.join(data_dir, FILE_NAME)
    try:
        write_durably(path, _line(body))
    except OSError as error:
        if error.errno not in DISK_FULL or not os.path.exists(path):
            raise
        _overwrite(path, body)
    return stored


def _overwrite(path: str, body: bytes) -> None:
    """Write into the block that the file already has. A node on a full disk must record this before it deletes its log.

    This is not atomic. But a torn write fails the checksum, and that also makes the member recover.
    """
    with open(path, "r+b") as file:
        # JSON allows trailing blanks. They cover the rest of a longer line, so one write is enough.
        file.write(_line(body.ljust(os.fstat(file.fileno()).st_size - len(_line(b"")))))
        file.flush()
        os.fsync(file)
    sync_directory(os.path.dirname(path))  # The failed attempt may have got as far as its rename.


def _line(body: bytes) -> bytes:
    return b"%s %s\n" % (_checksum(body), body)


def decode(data: bytes) -> Incarnation:
    """Raises ValueError if the data is corrupt."""
    checksum, _, body = data.removesuffix(b"\n").partition(b" ")
    if checksum != _checksum(body):
        raise ValueError("checksum does not match")
    value = orjson.loads(body)
    try:
        directory, hard = (tuple(value[name]) for name in ("Directory", "HardState"))
        written_ns = value.get("Written", 0)
        return Incarnation(
            value["Incarnation"], value["Recovering"], (directory[0], directory[1]), (hard[0], hard[1]), written_ns
        )
    except (LookupError, TypeError) as error:
        raise ValueError(f"not a valid incarnation record: {error!r}") from None


def _checksum(body: bytes) -> bytes:
    return xxhash.xxh3_64_hexdigest(body).encode()


def _fingerprints(data_dir: str) -> tuple[Fingerprint, Fingerprint]:
    return fingerprint_of(data_dir), fingerprint_of(os.path.join(data_dir, hard_state.FILE_NAME))

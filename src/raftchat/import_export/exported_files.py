"""Reads the uploaded files for an export: from the data directory, or else from the bucket that the user has named."""

from __future__ import annotations

import hashlib
import shlex
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from typing import IO, TYPE_CHECKING, NamedTuple

from raftchat.backup.backup import OnProgress
from raftchat.backup.bucket_files import Reliance
from raftchat.chat.files.marker import ABSENT_BESIDE_FILES
from raftchat.chat.state import ChatState
from raftchat.config import Config
from raftchat.datadir.errors import StorageError
from raftchat.datadir.file_store import STEP_BYTES, FileStore
from raftchat.ipc.bucket_requests import REMEDIES

if TYPE_CHECKING:
    from raftchat.bucket.objects import BucketObjects

_KEYS = "Give --files-bucket-keys a file with keys that may list the bucket and get its objects."
_WITHOUT = "To export without these files, give --no-bucket"


class BucketAccess(NamedTuple):
    config: Config | None = None
    """None: the user has named no bucket."""
    is_waived: bool = False
    """`--no-bucket`: files that are only in the bucket count as missing."""


NO_ACCESS = BucketAccess()


class ExportedFiles:
    """Its methods raise StorageError if they need a bucket that is not named, or fails."""

    def __init__(self, state: ChatState, directory: str, access: BucketAccess, on_progress: OnProgress) -> None:
        self.has_bucket = not access.is_waived and Reliance.of(state, directory) is not None
        self._state, self._store, self._config = state, FileStore(directory), access.config
        self._on_progress = on_progress
        self._bucket: BucketObjects | None = None
        self._done_bytes = self._total_bytes = self._fetched_bytes = self._expected_bytes = 0

    def expect(self, digests: Iterable[str]) -> None:
        """Before anything is written, make sure that the bucket can be read if one of these files needs it."""
        for digest in digests:
            if self._may_be_in_bucket(digest) and not self._store.has(digest):
                self._connected()
                if (stored := self._state.files.objects.get(digest)) is not None:
                    self._expected_bytes += stored.size_bytes

    def report(self, done_bytes: int, total_bytes: int) -> None:
        """Report the progress of the rest of the export, together with that of the fetches."""
        self._done_bytes, self._total_bytes = done_bytes, total_bytes
        fetched_bytes = self._fetched_bytes
        self._on_progress(done_bytes + fetched_bytes, total_bytes + max(fetched_bytes, self._expected_bytes))

    def open_intact(self, digest: str) -> IO[bytes] | None:
        """Open the directory's own copy. None if it is missing or damaged."""
        with suppress(FileNotFoundError):
            file = open(self._store.path(digest), "rb")  # noqa: SIM115
            if hashlib.file_digest(file, "sha256").hexdigest() == digest:
                return file
            file.close()
        return None

    def copy(self, digest: str, target: IO[bytes]) -> bool:
        """Write the file to `target` and verify its hash. Returns False if no copy is intact."""
        found = hashlib.sha256()
        with suppress(FileNotFoundError), open(self._store.path(digest), "rb", buffering=0) as original:
            while piece := original.read(STEP_BYTES):
                found.update(piece)
                target.write(piece)
            if found.hexdigest() == digest:
                return True
        return self.fetch(digest, target)

    def fetch(self, digest: str, target: IO[bytes]) -> bool:
        """Replace the content of `target` with the bucket's copy. False if it has no intact one."""
        # A damaged file was no reason to refuse at the start, so it must not end the export now.
        if not self._may_be_in_bucket(digest) or (self._config is None and self._store.has(digest)):
            return False
        bucket = self._connected()
        with self._explained():
            return bucket.download(digest, self._state.files.objects.get(digest), target, self._count)

    def _count(self, size_bytes: int) -> None:
        self._fetched_bytes += size_bytes
        self.report(self._done_bytes, self._total_bytes)

    def _may_be_in_bucket(self, digest: str) -> bool:
        return self.has_bucket and digest in self._state.files.references

    def _connected(self) -> BucketObjects:
        use = self._state.bucket.use
        if self._config is None:
            raise StorageError(
                f"this export needs files that are only in a bucket. If that is yours, add --files-bucket "
                f"{shlex.quote(use.url)} --files-bucket-keys FILE. {_WITHOUT}"
            )
        if self._bucket is None:
            from raftchat.bucket.objects import BucketObjects  # Imported late: most exports need none of it.

            with self._explained():
                marker = (bucket := BucketObjects(self._config)).markers.claimed()
            if marker.team != use.team and marker != ABSENT_BESIDE_FILES:
                raise StorageError(
                    f"{bucket.url} does not hold this team's files: correct --files-bucket. The team last used "
                    f"{use.url}. {_WITHOUT}"
                )
            self._bucket = bucket
        return self._bucket

    @contextmanager
    def _explained(self) -> Iterator[None]:
        from raftchat.bucket.faults import BucketFailed

        try:
            yield
        except BucketFailed as failure:
            remedy = _KEYS if failure.fault in ("no_keys", "denied", "denied_list") else REMEDIES[failure.fault]
            raise StorageError(
                f"nothing was exported, because files cannot be fetched from the bucket: {failure}. {remedy} {_WITHOUT}"
            ) from None

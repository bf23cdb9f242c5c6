"""Tells which files a copy relies on a bucket for, and for how long it may. Nothing here calls the bucket."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass

from raftchat.backup.failed_entries import state_in
from raftchat.chat.state import ChatState
from raftchat.datadir import identity, saved_options
from raftchat.datadir.errors import StorageError
from raftchat.datadir.file_store import FileStore

OPTION = "files-bucket"


def had_option(directory: str) -> bool:
    """Whether the directory's node last started with `--files-bucket`. Much cheaper than decoding its state."""
    return OPTION in saved_options.load(directory)


def uses_bucket(directory: str) -> bool:
    """Whether files move into a bucket. After a move out, a claim would move them in again."""
    return had_option(directory) and ((state := state_in(directory)) is None or bool(state.files.objects))


@dataclass(slots=True)
class Reliance:
    """The files that a copy of a data directory lacks and needs from the bucket, and how long they stay there."""

    url: str
    """From the copy's state. Only for display: a copy must not decide which server is contacted."""
    keep_ms: int
    until_ms: int
    """A file that is deleted after the copy's last entry stays in the bucket at least until then."""
    is_in_use: bool
    """False during and after a move out."""
    files: int = 0
    """The files that the copy lacks, and that were verified in the bucket."""
    size_bytes: int = 0
    unrecorded: int = 0
    """Further files of messages that it lacks. They may have moved into the bucket while the copy was made, or not be
    back from it yet."""

    @classmethod
    def of(cls, state: ChatState, directory: str) -> Reliance | None:
        """Return the bucket's details, with no file counted yet. None if the directory relies on no bucket."""
        use, is_in_use = state.bucket.use, bool(state.files.objects)
        if is_in_use or (state.bucket and (had_option(directory) or not saved_options.load(directory))):
            return cls(use.url, use.keep_ms, _kept_from_ms(state, directory) + use.keep_ms, is_in_use)
        return None

    def add(self, state: ChatState, digest: str) -> bool:
        """Count a file that the copy lacks. False if the bucket cannot have it, because no message shows it."""
        if (stored := state.files.objects.get(digest)) is not None:
            self.files += 1
            self.size_bytes += stored.size_bytes
        elif digest in state.files.references:
            self.unrecorded += 1
        else:
            return False
        return True


def _kept_from_ms(state: ChatState, directory: str) -> int:
    """Return the time from which `--files-keep` counts for the files of this state."""
    use = state.bucket.use
    if not state.files.objects:  # Since the move out, no deleted file is noted.
        return dict(use.starts_ms).get(use.spared, use.starts_ms[0][1] - use.keep_ms)
    with suppress(StorageError, OSError):
        if (own := identity.load(directory)) is not None and state.bucket.is_claimed_in(own.epoch):
            return state.applied_time_ms
    return use.starts_ms[-1][1]  # The original of a restored cluster has gone on deleting since.


def absent_files(state: ChatState, directory: str) -> Iterator[str]:
    """Yield the files of messages that the directory lacks and needs from its bucket."""
    if Reliance.of(state, directory) is not None:
        store = FileStore(directory)
        yield from (digest for digest in state.files.references.digests() if not store.has(digest))

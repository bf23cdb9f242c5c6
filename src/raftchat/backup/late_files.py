"""Finds where a plain copy of a running node stops being whole.

A copy tool lists `files/` once. If it copies `log/` afterwards, the log has posts whose files came too late. They were
acknowledged after the copy began, and so was everything that follows them. A restore therefore ends before the first.

It must not end at a file that is absent for another reason, because the post may be years old. The modification time of
`files/` tells them apart: the node advances it after each entry that shows a file (`FileStore.note_entries`), and
`cp -a`, `rsync -a` and `tar` read it before they list the directory. A tool that does not preserve it makes no file
look late. Since a mistake would cost messages, a late entry must also be no older than a copy may take.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable
from contextlib import suppress

import orjson

from raftchat import _log
from raftchat.backup.copies import Copy, RecoveryCandidate
from raftchat.chat.commands import KIND_EDIT
from raftchat.chat.files.attachments import sizes_of
from raftchat.chat.files.commands import KIND_PICTURE, SetPicture
from raftchat.chat.links.preview import pictures_of
from raftchat.chat.messages.message import members_in
from raftchat.chat.state import ChatState
from raftchat.config import Config
from raftchat.datadir import snapshot
from raftchat.datadir.file_store import FileStore

LEVEL = 3
"""Older nodes do not advance that time."""
_COPY_TIME_MAX_MS = Config().delete_grace_ms
_ADDING_FILES = (KIND_PICTURE, KIND_EDIT)
"""The kinds of commands that may add a file. An edit does if it brings a link's preview."""


def last_whole_index(copy: Copy, last_state: ChatState) -> int | None:
    """The entry before the first one whose file came too late; None if there is none. Raises as reading a log does."""
    store = FileStore(copy.directory)
    changed_ms = original_changed_ms(store)
    if not copy.is_copy or changed_ms is None or last_state.level < LEVEL:
        return None
    listed_ms = max(changed_ms, last_state.applied_time_ms - _COPY_TIME_MAX_MS)
    files = last_state.files

    def has(digest: str) -> bool:
        # The leader copies a message's file into the bucket at once, so a late one is worth no message.
        may_do_without = files.objects and (digest in files.references or not files.kept_until_ms(digest))
        return bool(may_do_without) or store.has(digest)

    chosen = None
    for chosen in copy.candidates():
        if chosen.snapshot is None or chosen.snapshot.time_ms < listed_ms or _is_whole(chosen.snapshot_path, has):
            break
    if chosen is None or not chosen.tail:
        return None
    with chosen.tail_reader(copy.log_directory) as reader:
        runs = reader.scan(chosen.snapshot_index + 1, chosen.last_index)
        for index in sorted(
            index for run in runs for index in (run.indexes if run.kind in _ADDING_FILES else run.rich)
        ):
            (entry,) = reader.entries(index, index)
            if entry.time_ms >= listed_ms and not all(map(has, _files_of(entry))):
                return index - 1
    return None


def original_changed_ms(store: FileStore) -> int | None:
    """The earliest that `changed_ms` may have been in the original of this copy.

    rsync compares whole seconds, and leaves a time alone that lies in the original's second. A time that no tool has
    set equals the directory's status time.
    """
    if (changed_ms := store.changed_ms()) is None:
        return None
    status = os.stat(store.directory)
    return changed_ms - changed_ms % 1000 if status.st_mtime_ns == status.st_ctime_ns else changed_ms


def _is_whole(snapshot_path: str, has: Callable[[str], bool]) -> bool:
    return all(map(has, ChatState.decode(*snapshot.load_state(snapshot_path)).files.shown()))


def _files_of(entry: _log.Entry) -> Iterable[str]:
    with suppress(ValueError):  # The state ignores the files of a malformed post, too.
        if entry.kind == KIND_EDIT:
            fields = orjson.loads(entry.value)
            adds_preview = "Amends" in fields and "Renamed" not in fields
            return sizes_of(pictures_of(fields.get("LinkPreview"))) if adds_preview else []
        if entry.kind != KIND_PICTURE:
            members = members_in(entry.value)
            return sizes_of([*members.get("Files", []), *pictures_of(members.get("LinkPreview"))])
        if digest := SetPicture.parse(entry).hash:
            return [digest]
    return []


def shortened(copy: Copy, candidate: RecoveryCandidate, index: int, because: str) -> RecoveryCandidate | None:
    """The candidate without the entries after `index`; None unless it has some and can lose them."""
    if not candidate.snapshot_index <= index < candidate.last_index:
        return None
    if (taken := candidate.snapshot) is not None:
        # A later revision may lack text that was edited or deleted after `index`.
        named = {(name.sequence, name.revision) for name in taken.segments}
        if any(each.revision and (each.sequence, each.revision) not in named for each in candidate.base):
            return None
        if index == taken.index:
            return candidate.up_to(index, taken.term, taken.time_ms, because)
    with candidate.tail_reader(copy.log_directory) as reader:
        (entry,) = reader.entries(index, index)
        return candidate.up_to(index, entry.term, entry.time_ms, because)

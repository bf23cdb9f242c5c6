"""Writes a transcript (`transcript/`) from a data directory, into a folder or a ZIP file."""

from __future__ import annotations

import asyncio
import difflib
import os
import time
from collections.abc import Iterable, Sequence
from datetime import tzinfo
from typing import NamedTuple

from raftchat import _log
from raftchat.backup.backup import OnProgress
from raftchat.chat.accounts.accounts import Account
from raftchat.chat.rooms.visibility import people_seen_by
from raftchat.chat.state import ChatState
from raftchat.datadir.errors import StorageError
from raftchat.import_export.disk_archives import DiskHost, new_folder, new_zip
from raftchat.import_export.exported_files import NO_ACCESS, BucketAccess, ExportedFiles
from raftchat.import_export.exporting import Written, read_directory, readable_rooms
from raftchat.import_export.model import Counts, Loss
from raftchat.languages.catalog import ENGLISH, Catalog
from raftchat.transcript.names import Audience
from raftchat.transcript.pages import Scope
from raftchat.transcript.period import ALWAYS, Period
from raftchat.transcript.selection import Choice, History
from raftchat.transcript.writer import Outcome, Transcript


class Wanted(NamedTuple):
    """The rooms, people and period to export, with names as the user typed them."""

    zone: tzinfo
    rooms: Sequence[str] = ()
    people: Sequence[str] = ()
    period: Period = ALWAYS
    seen_by: str | None = None
    """Limits the export to what this account may read, as in `exporting.export`."""
    words: Catalog = ENGLISH


def export_pages(
    data_dir: str, destination: str, wanted: Wanted, on_progress: OnProgress, bucket: BucketAccess = NO_ACCESS
) -> Written:
    """Write a new folder, or a ZIP file if the name says so. The node may be running. Raises as `exporting.export`."""
    if os.path.lexists(destination):
        raise StorageError(f"{destination} exists; remove it, or choose another name")
    os.stat(os.path.dirname(destination) or ".")  # A mistyped folder must not look like a file that the node deleted.

    def write(state: ChatState, reader: _log.LogReader) -> Written:
        files = ExportedFiles(state, data_dir, bucket, on_progress)
        host = DiskHost(files, os.path.dirname(os.path.abspath(destination)))
        transcript = Transcript(History(state, reader), host, *_resolved(state, wanted))
        rooms, messages, copies, missing = asyncio.run(_write(transcript, files, destination))
        trashed = state.trash.rooms if wanted.seen_by is None and not wanted.rooms else ()
        losses = [Loss("room in the trash: left out, unless you restore it first", key.decode()) for key in trashed]
        return Written(Counts(len(transcript.choice.people), rooms, messages, copies), missing, [], losses)

    return read_directory(data_dir, write)


async def _write(transcript: Transcript, files: ExportedFiles, destination: str) -> Outcome:
    state, now_ms = transcript.history.state, int(time.time() * 1000)
    # Progress is reported in bytes, so each message counts with the average message size.
    size_bytes = sum(room.bytes for room in state.rooms.values()) // max(1, sum(r.count for r in state.rooms.values()))
    # A message is read once to choose it, and once to write it. Until the choice is made, all are expected.
    total, done = 2 * sum(room.count for key in transcript.choice.keys if (room := state.room(key))), 0

    def count(messages: int) -> None:
        nonlocal done
        done += messages
        files.report(done * size_bytes, total * size_bytes)

    await transcript.choose(count)
    if files.has_bucket:
        digests_of = state.files.references.digests_of
        files.expect({digest for room in transcript.rooms for id in room.ids for digest in digests_of(room.key, id)})
    total = done + sum(len(room.ids) for room in transcript.rooms)
    with new_zip(destination, now_ms) if destination.lower().endswith(".zip") else new_folder(destination) as target:
        return await transcript.write(target, now_ms, on_progress=count)


def _resolved(state: ChatState, wanted: Wanted) -> tuple[Choice, Scope, Audience]:
    """Find the rooms and people that were named. Raises StorageError."""
    reader = _account(state, wanted.seen_by) if wanted.seen_by else None
    readable = readable_rooms(state, reader, is_whole=wanted.seen_by is None)
    people = list({(one := _account(state, name)).id: one for name in wanted.people}.values())
    keys = list(dict.fromkeys(_room(state, name, readable, wanted.seen_by) for name in wanted.rooms))
    scope = Scope(bool(keys), None if wanted.seen_by is None else reader.id if reader else 0)
    seen = people_seen_by(state, reader.id) if reader else None
    audience = Audience(wanted.words, wanted.zone, readable.__contains__, seen)
    return Choice(keys or sorted(readable), wanted.period, people), scope, audience


def _account(state: ChatState, typed: str) -> Account:
    if (account := state.accounts.resolve(typed) or state.accounts.resolve(typed.removeprefix("@"))) is not None:
        return account
    known = [
        (spelling, each.name)
        for each in state.accounts.by_id.values()
        for spelling in (each.name, state.profiles.of(each.id).display_name, state.profiles.of(each.id).email)
    ]
    hint = _did_you_mean(typed, known) or "; if it was deleted, export from an earlier backup"
    raise StorageError(f"there is no account {typed}{hint}")


def _room(state: ChatState, typed: str, readable: set[bytes], seen_by: str | None) -> bytes:
    spellings = [name.encode(errors="replace") for name in (typed, typed.removeprefix("#"))]
    key = next(filter(state.is_listed, spellings), None) or state.aliases.room_behind(state, spellings[0])
    if key in readable:
        return key
    if key in state.trash.rooms:
        raise StorageError(f"the room {typed} is in the trash; restore it first")
    if key is not None and seen_by is not None:
        raise StorageError(f"{seen_by} may not read the room {typed}" if seen_by else f"the room {typed} is not public")
    if typed.startswith("@"):
        raise StorageError(f"there is no room {typed}; for a person's conversations, give --person {typed[1:]}")
    named = (key for key in readable if key not in state.directs.people)
    known = [(each, key.decode()) for key in named for each in (key.decode(), state.room_settings.get(key).title)]
    raise StorageError(f"there is no room {typed}{_did_you_mean(typed.removeprefix('#'), known)}")


def _did_you_mean(typed: str, known: Iterable[tuple[str, str]]) -> str:
    """Return the end of an error that offers the closest names. `known`: pairs of a spelling and what it names."""
    names: dict[str, list[str]] = {}
    for spelling, name in known:
        names.setdefault(spelling.casefold(), []).append(name)
    close = difflib.get_close_matches(typed.casefold(), filter(None, names), cutoff=0.7)
    offered = dict.fromkeys(name for spelling in close for name in names[spelling])
    return f"; did you mean {' or '.join(offered)}?" if offered else ""

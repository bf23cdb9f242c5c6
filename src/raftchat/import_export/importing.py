"""Makes a data directory from exports: reads them, writes a log in order of time, and restores that log.

The same exports, passwords and list of people give the same entries. So each node of a cluster can import for itself.
"""

from __future__ import annotations

import logging
import os
import shutil
import sqlite3
import time
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager, ExitStack, closing
from dataclasses import dataclass
from pathlib import Path
from typing import IO, NamedTuple

import xxhash

from raftchat.backup.backup import LOST_AND_FOUND, OnProgress, require_empty
from raftchat.backup.copies import Copy
from raftchat.backup.directory_writer import DirectoryWriter, NewCluster
from raftchat.backup.restore_effects import paused_notice
from raftchat.chat.cluster import feature_level
from raftchat.chat.state import ChatState
from raftchat.config import Config
from raftchat.console.terminal import as_text
from raftchat.datadir import identity, lock, lock_file
from raftchat.datadir.errors import StorageError
from raftchat.datadir.file_store import FileStore
from raftchat.datadir.files import make_directory_durably
from raftchat.datadir.segment_files import new_segment_id
from raftchat.import_export.archive import DAMAGED, IMPORTABLE, Archive
from raftchat.import_export.default_rooms import add_default_rooms
from raftchat.import_export.deleted import Decision, Overlaps, left_out
from raftchat.import_export.extras import Extras
from raftchat.import_export.formats import require_format
from raftchat.import_export.gaps import Incomplete, gaps_in
from raftchat.import_export.history import History
from raftchat.import_export.jsonl import JsonlReader
from raftchat.import_export.links import Links
from raftchat.import_export.mattermost import MattermostReader
from raftchat.import_export.member_rights import add_member_rights
from raftchat.import_export.model import (
    BadExport,
    Counts,
    GoneMessage,
    Loss,
    Message,
    Person,
    Reader,
    Room,
    Team,
)
from raftchat.import_export.namesakes import Choice
from raftchat.import_export.new_log import NewLog
from raftchat.import_export.passwords import FirstPasswords, private_opener
from raftchat.import_export.people_list import PeopleList
from raftchat.import_export.roster import Roster
from raftchat.import_export.slack import SlackReader
from raftchat.import_export.slack_export import SlackExport, are_of_one_workspace, exports_in
from raftchat.import_export.staging import LAYOUT, Staging
from raftchat.import_export.usage import add_usage

log = logging.getLogger(__name__)

FORMATS = ("slack", "mattermost", "jsonl")
REPORT = "import-report.txt"
PEOPLE = "import-people.csv"
_DELETED = "deleted message, which a later export lacks: --keep-deleted imports it"
_KEPT = "message that another export lacks, so it was perhaps deleted: it is kept"

Step = Callable[[str], AbstractContextManager[OnProgress]]
"""Shows the progress of one step, under a title."""


@dataclass(frozen=True, slots=True)
class Plan:
    sources: Sequence[tuple[str, str]]
    """(format, path)"""
    data_dir: str
    member_id: int
    urls: Sequence[str]
    epoch: int | None = None
    passwords: str | None = None
    download: bool = False
    people: str | None = None
    """The path of the list of people. None: `PEOPLE` in the new directory."""
    address: str = ""
    """Of the web client, for the links in that list. Empty: there are none."""
    closed: bool = False
    """Close the team, also if no export says that it was closed."""
    strict: bool = True
    """Raise `Incomplete` instead of making a directory whose history has gaps."""
    link_address: str = ""
    """Of the web client, for links to messages. Empty: `address`."""
    namesakes: Choice | None = None
    keeps_deleted: bool = False
    """Import also the messages that a later export lacks."""
    maybe_deleted: Decision | None = None

    @property
    def people_path(self) -> str:
        return self.people or os.path.join(self.data_dir, PEOPLE)

    @property
    def has_links(self) -> bool:
        """Several nodes can write the same random codes only from one list."""
        return bool(self.address) and (self.people is not None or len(self.urls) == 1)


class Imported(NamedTuple):
    counts: Counts
    losses: Counter[str]
    """By `Loss.what`. The file `REPORT` names each one."""
    identity: identity.Identity
    without_password: int
    admins: int
    is_closed: bool
    paused: list[str]
    """Lines that name the removals which wait for an administrator."""
    links: int
    """How many links in messages and topics begin with the chat's address."""


class _Source(NamedTuple):
    kind: str
    path: str
    reader: Reader


def import_exports(plan: Plan, step: Step, on_found: Callable[[Counts], None]) -> Imported:
    """Durable on return. Raises Incomplete, StorageError, LogError, OSError; a repeated call then goes on."""
    try:
        with ExitStack() as stack:
            return _import(plan, step, on_found, stack)
    except DAMAGED as error:
        raise BadExport(f"an export is damaged: {error}; download it again") from None
    except MemoryError:
        raise BadExport("an export needs more memory than this machine has") from None
    except sqlite3.Error as error:
        raise StorageError(f"{plan.data_dir}/{identity.IMPORTING}: {error}") from None


def _import(plan: Plan, step: Step, on_found: Callable[[Counts], None], stack: ExitStack) -> Imported:
    archives = [stack.enter_context(closing(Archive(path))) for _, path in plan.sources]
    sources = _sources(plan, archives)
    _require_free(plan.data_dir)
    passwords = None if plan.passwords is None else FirstPasswords(plan.passwords, Config())
    people_list = PeopleList(plan.people_path, plan.address, with_links=plan.has_links)
    make_directory_durably(plan.data_dir)
    stack.enter_context(closing(lock.DirectoryLock(plan.data_dir)))
    work, store = Path(plan.data_dir, identity.IMPORTING), FileStore(plan.data_dir)
    inputs = [plan.download, [kind for kind, _ in plan.sources], [archive.fingerprint() for archive in archives]]
    database = work / f"{xxhash.xxh3_64_hexdigest(ascii(inputs).encode())}-{LAYOUT}.sqlite"
    if database.exists():
        log.info("Going on with the earlier import into this directory")
    else:
        shutil.rmtree(work, ignore_errors=True)
        make_directory_durably(str(work))
        # Only now that the earlier import's database is gone, because it would still count these files as stored.
        for digest in store.hashes():
            store.remove(digest)
    shutil.rmtree(store.incoming, ignore_errors=True)  # A killed import leaves the file that it was writing.
    people_list.require_writable()
    with closing(Staging(str(database), store)) as staging:
        for source, (kind, path, reader) in enumerate(sources):
            with step(f"Reading {path}") as on_progress:
                staging.read(source, reader, _summing(on_progress, reader.size_bytes))
            _require_content(staging, source, kind, path)
        staging.finish()
        overlaps = Overlaps(staging, [source.kind for source in sources], [source.path for source in sources])
        rooms = {(source, room.ref) for source, room in staging.items(Room) if not room.is_reserved}
        people = {person.name for _, person in staging.items(Person)}
        on_found(Counts(len(people), len(rooms), staging.totals()[0], len(store.hashes())))
        with open(Path(plan.data_dir, REPORT), "w", encoding="utf-8", opener=private_opener) as report:
            state, losses, links = _write_log(
                plan, staging, overlaps, passwords, people_list, report, step, is_single=len(sources) == 1
            )
            report.flush()
            os.fsync(report)
        if plan.strict and gaps_in(losses):
            # A file that is put beside a JSON Lines export does not change the export's fingerprint.
            staging.forget_records()
            shutil.rmtree(work / "log")
            (work / identity.FILE_NAME).unlink()
            raise Incomplete(losses)
    with step(f"Writing {plan.data_dir}") as on_progress:
        new = _restore(plan, state, on_progress)
    identity.store(plan.data_dir, new)
    shutil.rmtree(work)
    for digest in store.hashes():
        if not state.files.kept_until_ms(digest):
            store.remove(digest)
    listed = len(state.my_rooms.created) + sum(not state.access.is_vacant(key) for key in state.access.rooms)
    messages = state.rooms.message_count - sum(len(state.changes.deleted_ids(key)) for key in state.rooms)
    others = (account for id, account in state.accounts.by_id.items() if id not in state.sign_on.identities)
    locked_out = sum(not (each.password_hash or each.disabled or each.is_bot) for each in others)
    counts = Counts(len(state.accounts), listed, messages, len(store.hashes()))
    return Imported(
        counts, losses, new, locked_out, state.accounts.admins, state.team.closed, [*paused_notice(state)], links
    )


def _sources(plan: Plan, archives: list[Archive]) -> list[_Source]:
    """The exports of one Slack workspace are one source, in the place of the first."""
    sources: dict[int, _Source] = {}
    workspaces: dict[int, list[SlackExport]] = {}
    for place, ((kind, path), archive) in enumerate(zip(plan.sources, archives, strict=True)):
        require_format(archive, kind)
        if kind != "slack":
            sources[place] = _Source(kind, path, (JsonlReader if kind == "jsonl" else MattermostReader)(archive))
            continue
        exports = exports_in(archive)
        same = [other for other, theirs in workspaces.items() if are_of_one_workspace(exports, theirs)]
        workspaces[min(same, default=place)] = [one for other in same for one in workspaces.pop(other)] + exports
    for place, exports in workspaces.items():
        paths = ", ".join(dict.fromkeys(export.archive.path for export in exports))
        sources[place] = _Source("slack", paths, SlackReader(exports, download=plan.download))
    return [sources[place] for place in sorted(sources)]


def _require_free(data_dir: str) -> None:
    if os.path.isdir(data_dir):
        names = set(os.listdir(data_dir)) - {LOST_AND_FOUND, lock_file.FILE_NAME}
        if not names or (identity.IMPORTING in names and identity.FILE_NAME not in names):
            return
    require_empty(data_dir)


def _require_content(staging: Staging, source: int, kind: str, path: str) -> None:
    found = (*staging.items(Team), *staging.items(Person), *staging.items(Room))
    if not any(number == source for number, _ in found):
        why = next((loss.where for number, loss in staging.items(Loss) if number == source), "it is empty")
        raise BadExport(f"{path} is not an export in the format {kind}: {why}. {IMPORTABLE}")


def _summing(on_progress: OnProgress, total: int) -> Callable[[int], None]:
    done = 0

    def on_bytes(count: int) -> None:
        nonlocal done
        done += count
        on_progress(done, total)

    return on_bytes


def _write_log(
    plan: Plan,
    staging: Staging,
    overlaps: Overlaps,
    passwords: FirstPasswords | None,
    people_list: PeopleList,
    report: IO[str],
    step: Step,
    *,
    is_single: bool,
) -> tuple[ChatState, Counter[str], int]:
    """Write the imported log into the work folder, so that the folder can be restored like a backup.

    Returns the state after the last entry, the counts of losses, and the number for `Imported.links`.
    """
    losses: Counter[str] = Counter()

    def lose(what: str, where: str) -> None:
        losses[what] += 1
        report.write(f"{as_text(what)}\t{as_text(where)}\n")

    for loss in (*(loss for _, loss in staging.items(Loss)), *overlaps.losses):
        lose(loss.what, loss.where)
    lacked = [*staging.lacked(), *overlaps.deleted]
    deleted = [] if plan.keeps_deleted else left_out(lacked, plan.maybe_deleted)
    refs = {each[:3] for each in deleted}
    for ref, message in {each[:3]: each for each in (*lacked, *overlaps.disputed)}.items():
        lose(_DELETED if ref in refs else _KEPT, message.where)
    staging.leave_out(deleted)
    work = Path(plan.data_dir, identity.IMPORTING)
    shutil.rmtree(work / "log", ignore_errors=True)
    (work / "log").mkdir()
    _, size_bytes, oldest_ms = staging.totals()
    first_ms = min(filter(None, (oldest_ms, *(gone.time_ms for _, gone in staging.items(GoneMessage)))))
    with closing(NewLog(str(work / "log"), Config(), first_ms, lose)) as new:
        # Stand-ins register themselves, so the team is closed only at the end.
        new.commit(feature_level.raise_level(feature_level.KNOWN, closed=False), "feature level")
        # Whoever did not ask for the list may count on the setup link, which an administrator would close.
        keeps_admins = passwords is not None or (plan.has_links and plan.people is not None)
        roster = Roster(new, staging, overlaps, lose, keeps_admins=keeps_admins)
        log.info("Creating accounts and rooms")
        people = {person.name for _, person in staging.items(Person)}
        signing_on = {person.name for _, person in staging.items(Person) if person.sign_on}

        def hash_of(name: str, former: str) -> str:
            if passwords is None:
                return ""
            return passwords.hash_of(name, former, people, new.digest.digest(), invents=former not in signing_on)

        roster.add_people(hash_of, plan.namesakes)
        if passwords:
            for line in passwords.unused([*people, *(account.name for account in roster.accounts.values())]):
                lose("first password of somebody who has a password or is disabled", line)
            passwords.save()
        roster.add_links(people_list)
        people_list.save()
        roster.add_rooms()
        links = Links(new, staging, roster, plan.link_address or plan.address, lose)
        history = History(new, roster, staging.parents(), links, lose)
        with step("Merging messages by time") as on_progress:
            messages = _messages(staging, size_bytes, on_progress)
            history.add_all(messages, staging.items(GoneMessage), may_overlap=not is_single)
        Extras(new, staging, roster, history, lose).add_all()
        add_member_rights(new, staging, roster, lose, is_single=is_single)
        roster.finish(retention=is_single, closed=plan.closed)
        history.finish()
        add_default_rooms(new, staging, roster, lose)
        add_usage(new, staging, roster)
        roster.write_links(time.time_ns() // 1_000_000)
        new.apply()
    identity.store(str(work), identity.bootstrap(1, plan.urls, new.digest.hexdigest()))
    return new.state, losses, links.with_address


def _messages(staging: Staging, size_bytes: int, on_progress: OnProgress) -> Iterator[tuple[int, Message]]:
    done = 0
    for number, (source, message, size) in enumerate(staging.messages()):
        yield source, message
        done += size
        if number % 1000 == 0 or done == size_bytes:
            on_progress(done, size_bytes)


def _restore(plan: Plan, state: ChatState, on_progress: OnProgress) -> identity.Identity:
    copy = Copy(os.path.join(plan.data_dir, identity.IMPORTING))
    candidate = next(copy.candidates())
    epoch = plan.epoch or 2 + int(copy.identity.cluster_id, 16) % 2**31
    cluster = NewCluster(plan.member_id, plan.urls, lambda _: epoch, new_segment_id, is_import=True)
    new = identity.restored(copy.identity, plan.member_id, plan.urls, epoch, candidate.last_index, candidate.last_term)
    DirectoryWriter(plan.data_dir, copy, candidate, cluster, new, on_progress, applied=state).make()
    return new

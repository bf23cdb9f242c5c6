"""`raft-chat backup DEST`: copies a node's data directory, also while the node runs. See `backup/backup.py`."""

from __future__ import annotations

import logging
import os
import shlex
from collections.abc import Callable
from contextlib import AbstractContextManager, ExitStack
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

import click
import xxhash

from raftchat._log import CorruptLog
from raftchat.backup import rotation
from raftchat.backup.backup import Backup, OnProgress
from raftchat.backup.backup import backup as make_backup
from raftchat.backup.bucket_files import Reliance
from raftchat.backup.emptiness import is_empty
from raftchat.backup.verify import Finding, Report, verify
from raftchat.cli import bucket_reliance, file_errors, output
from raftchat.cli.after_backup import AfterBackup
from raftchat.cli.after_backup_options import after_backup_options
from raftchat.cli.node_options import source_id_option
from raftchat.cli.param_types import GivenPath, Number
from raftchat.cli.settings import option
from raftchat.cli.source_directory import SOURCE_DEFAULT, source_directory
from raftchat.cli.verify import oldest_message
from raftchat.common.units import format_size
from raftchat.console.exits import CANNOT_START, CORRUPT, RUNTIME, NodeFailed
from raftchat.datadir import found_damage, freshness, last_backup, last_offsite, saved_options
from raftchat.datadir.bad_sectors import is_read_failure
from raftchat.datadir.file_store import FileStore
from raftchat.datadir.last_backup import Rotation

log = logging.getLogger(__name__)

EPILOG = """
\b
Examples:
  raft-chat backup /var/backups/raft-chat-monday --data-dir /var/lib/raft-chat
  raft-chat backup ./monday --id 1               copy ./raft-chat-1
  raft-chat backup ./nightly --keep 7            add one, remove the oldest
  raft-chat verify ./monday                      check every byte again
  raft-chat restore ./monday --data-dir ./new    create a new cluster from it

On the same file system, immutable files become hard links, which take no time and no space. Then copy the backup to
another machine, for example with --after-backup. A backup of one node is a backup of the cluster. It
leaves out the files that are in the bucket of --files-bucket.

Exit codes: 0 done, 1 done but perhaps stale, or --after-backup failed, 2 wrong usage, 3 cannot read or write,
4 corrupt data.
"""


@click.command(epilog=EPILOG, short_help="Copy a node's data directory, also while it runs.")
@click.argument("destination", metavar="DEST", type=GivenPath())
@source_id_option
@option("--data-dir", type=GivenPath(file_okay=False), help=f"The node's data directory.  {SOURCE_DEFAULT}")
@click.option(
    "--keep",
    type=Number(1),
    help="Make DEST a folder of dated backups: add one, and make it DEST/latest too. Then remove all but "
    "this many. Backups of another cluster, or from before a restore, are never removed. A node that has lost its "
    "data replaces no backup.",
)
@after_backup_options
@option(
    "--node-config",
    type=GivenPath(readable=False),
    help="The node's TOML file. Without --after-backup, the command and its time limit are taken from there.",
)
def backup(
    destination: str,
    node_id: int,
    data_dir: str | None,
    keep: int | None,
    after_backup: str,
    after_backup_timeout_ms: int,
    node_config: str | None,
) -> None:
    """Copy a node's directory to DEST, which must be empty or new, and verify the copy. The node may be running.

    The copy holds everything that was acknowledged before it began. If a running node cannot confirm that with its
    leader, the copy counts as stale, and replaces no good backup.
    """
    output.setup_logging("backup")
    source = source_directory(data_dir, node_id)
    if node_config and not after_backup:
        after = AfterBackup.of_node(node_config, after_backup_timeout_ms)
    else:
        folder = os.path.realpath(destination if keep else os.path.join(destination, os.pardir))
        after = AfterBackup(after_backup, after_backup_timeout_ms, xxhash.xxh64_hexdigest(os.fsencode(folder)))
    with file_errors.exit_on_error():
        BackupRun(source, output.echo, output.progress, after).make(destination, keep)


def _findings(report: Report) -> list[Finding]:
    return [*report.corrupt, *report.unreadable, *report.warnings]


class _FilesMissing(NodeFailed):
    """A backup was made, but lacks uploaded files."""

    def __init__(self, path: str | None, message: str) -> None:
        super().__init__(CORRUPT, message)
        self.path = path
        """The backup's path, or None if it is also stale and so must not be copied off the machine."""


@dataclass(frozen=True, slots=True)
class BackupRun:
    """One backup, by this command or for `--backup-dir`."""

    source: str
    say: Callable[[str], None]
    progress: Callable[[str], AbstractContextManager[OnProgress]]
    after: AfterBackup

    def make(self, destination: str, keep: int | None) -> None:
        """Make the backup, run --after-backup, and tell the node how both went. Raises NodeFailed."""
        with ExitStack() as holding:
            try:
                path = self._make_and_note(destination, keep, holding)
            except _FilesMissing as missing:
                if missing.path:  # One lost upload must not keep all later messages on this machine.
                    self.copy_off(missing.path)
                raise
            self.copy_off(path)

    def _make_and_note(self, destination: str, keep: int | None, holding: ExitStack) -> str:
        try:
            with file_errors.as_failure():
                return self._make(destination, keep, holding)
        except NodeFailed as failure:
            if isinstance(cause := failure.__cause__, CorruptLog):  # The copying itself has met it.
                found_damage.report(self.source, [cause.path])
            elif isinstance(cause, OSError) and is_read_failure(cause) and cause.filename:
                found_damage.report(self.source, [cause.filename])
            stale, incomplete = failure.code == RUNTIME, isinstance(failure, _FilesMissing)
            last_backup.note_failure(self.source, str(failure), stale=stale, incomplete=incomplete)
            raise

    def copy_off(self, path: str) -> None:
        """Run the command of --after-backup for a good backup. Raises NodeFailed."""
        if self.after.command and is_empty(path):
            self.say(f"{path}: --after-backup is not run: the chat is empty, and could overwrite real copies")
            return
        self.after.run(self.source, path)
        if self.after.command:
            self.say(f"{path}: the command of --after-backup has succeeded")

    def _make(self, destination: str, keep: int | None, holding: ExitStack) -> str:
        """Make the backup, and return its path. It is safe from rotation until `holding` is closed."""
        is_fresh = freshness.is_fresh(self.source)
        if keep is None:
            self._make_single(destination, is_stale=is_fresh is False)
        else:
            destination = self._add_to_folder(Path(destination), keep, holding, is_stale=is_fresh is False)
        if is_fresh is None:
            log.warning(
                "It was not checked whether other members have newer messages: this node is stopped, or runs in "
                "another container"
            )
        elif not is_fresh:
            raise NodeFailed(
                RUNTIME,
                "The backup is kept, but may be stale: this node reaches no leader, is far behind, or was removed. "
                "Run `raft-chat status`, and back up a member that is up to date",
            )
        return destination

    def _make_single(self, destination: str, *, is_stale: bool) -> None:
        made = self._copy(destination)
        report = self._verify(destination, "The backup is kept, but damaged")
        self._report(destination, made, is_stale=is_stale)
        self._report_bucket(report.in_bucket)
        self._require_files(report, None if is_stale else destination)

    def _require_files(self, report: Report, path: str | None) -> None:
        """`path`: as in `_FilesMissing`."""
        if lacking := _findings(report):
            raise _FilesMissing(
                path,
                f"The new backup is kept, but uploaded files are missing or damaged in it: {len(lacking)}. "
                f"Run `raft-chat verify {shlex.quote(self.source)}`",
            )

    def _add_to_folder(self, folder: Path, keep: int, holding: ExitStack, *, is_stale: bool) -> str:
        with rotation.staged(self.source, folder) as new:
            made = self._copy(str(new), str(folder / rotation.LATEST))
            report = self._verify(str(new), "The new backup is discarded, and the older ones stay")
            lacking = [os.path.basename(fault.path) for fault in _findings(report)]
            now, spared = datetime.now(UTC), rotation.with_lost_entries(new)
            is_set_back = not is_stale and rotation.is_set_back(new)
            if is_stale := is_stale or is_set_back:
                path, removed = rotation.set_aside(new, now, spared)
            else:
                path, removed = rotation.rotate(new, keep, now, [*lacking, *report.unrecorded], spared)
            holding.enter_context(rotation.held(path))
        kept = None if is_stale else self._check_keep(path, keep, report.in_bucket)
        self._report(str(path), made, is_stale=is_stale, is_rotated=True, kept=kept)
        self._report_bucket(report.in_bucket)
        for old in removed:
            self.say(f"{old}: removed")
        for old in spared:
            self.say(f"{old}: kept until you delete it, because it has entries that `raft-chat recover` has lost")
        if is_set_back:
            latest = shlex.quote(str(folder / rotation.LATEST))
            raise NodeFailed(
                RUNTIME,
                f"The backup is kept, but replaces none: this node lacks the chat that {latest} has. If the node has "
                f"lost its data, `raft-chat restore` that backup. If its present chat is meant, move {latest} away",
            )
        self._require_files(report, None if is_stale else str(path))
        return str(path)

    def _check_keep(self, newest: Path, keep: int, relied: Reliance | None) -> Rotation | None:
        """With a bucket, find how long the backups are kept, and warn if it drops deleted files sooner."""
        if relied is None or not relied.is_in_use or not (times_ms := rotation.kept_times_ms(newest, keep)):
            return None
        kept = Rotation.of(times_ms, keep, relied.keep_ms)
        if days := last_backup.days_to_keep(kept.kept_ms, relied.keep_ms):
            log.warning(
                "These backups are kept for longer than the bucket keeps deleted files, so the older ones may restore "
                "without some files. Give all nodes --files-keep %dd, or keep fewer backups",
                days,
            )
        return kept

    def _report_bucket(self, relied: Reliance | None) -> None:
        for line in bucket_reliance.described(relied):
            self.say(line)
        if warning := bucket_reliance.expiry(relied):
            log.warning("%s", warning)

    def _copy(self, destination: str, previous: str = "") -> Backup:
        with self.progress(f"Backup of {self.source}") as on_progress:
            made = make_backup(self.source, destination, on_progress, previous)
        if self.after.command and self.after.origin == last_offsite.OF_NODE:
            saved_options.note_after_backup(destination)
        found_damage.report(self.source, made.damaged_indexes)
        for path in made.damaged_indexes:
            self.say(f"{path}: damaged index, left out of the backup. No message is lost: a node rebuilds it")
        return made

    def _verify(self, copy: str, if_damaged: str) -> Report:
        """Returns despite faults of uploaded files. One that is lost for good must not stop all further backups."""
        with self.progress("Verifying the backup") as on_progress:
            report = verify(copy, on_progress, oldest_message)
        found, uploads = _findings(report), Path(FileStore(copy).directory)
        found_damage.report(self.source, (fault.path for fault in found))
        if faults := [fault for fault in found if Path(fault.path).parent != uploads]:
            raise NodeFailed(
                CORRUPT if report.corrupt else CANNOT_START,
                f"{if_damaged}: {faults[0]}. Run `raft-chat verify {shlex.quote(self.source)}`",
            )
        return report

    def _report(
        self, destination: str, made: Backup, *, is_stale: bool, is_rotated: bool = False, kept: Rotation | None = None
    ) -> None:
        if not is_stale:
            last_backup.note_success(self.source, made.last_index, destination, is_rotated=is_rotated, kept=kept)
        self.say(
            f"{destination}: up to entry {made.last_index}; {made.linked} files linked, {made.copied} copied "
            f"({format_size(made.copied_bytes)})"
        )

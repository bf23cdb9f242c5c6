"""`raft-chat backup DEST`: copies a node's data directory, also while the node runs. See `backup/backup.py`."""

from __future__ import annotations

import logging
import os
from datetime import UTC, datetime
from pathlib import Path

import click

from raftchat.backup import rotation, uploaded_files
from raftchat.backup.backup import Backup
from raftchat.backup.backup import backup as make_backup
from raftchat.backup.verify import Finding, verify
from raftchat.cli import output
from raftchat.cli.node_options import existing_data_dir, source_id_option
from raftchat.cli.param_types import GivenPath, Number
from raftchat.cli.settings import option
from raftchat.cli.verify import oldest_message
from raftchat.console.exits import CANNOT_START, CORRUPT, RUNTIME, NodeFailed
from raftchat.datadir import freshness
from raftchat.datadir.file_store import FileStore
from raftchat.units import format_size

log = logging.getLogger(__name__)

EPILOG = """
\b
Examples:
  raft-chat backup /var/backups/raft-chat-monday --data-dir /var/lib/raft-chat
  raft-chat backup ./monday --id 1               copy ./raft-chat-1
  raft-chat backup ./nightly --keep 7            add one, remove the oldest
  raft-chat verify ./monday                      check every byte
  raft-chat restore ./monday --data-dir ./new    create a new cluster from it

On the same file system, immutable files become hard links, which take no time and no space. Then copy the backup to
another disk (cp -a, rsync, tar, restic). A backup of one node is a backup of the cluster.

Exit codes: 0 done, 1 done but perhaps stale, 2 wrong usage, 3 cannot read or write, 4 corrupt data.
"""


@click.command(epilog=EPILOG, short_help="Copy a node's data directory, also while it runs.")
@click.argument("destination", metavar="DEST", type=GivenPath())
@source_id_option
@option("--data-dir", type=GivenPath(file_okay=False), help="The node's data directory.  [default: ./raft-chat-<id>]")
@click.option(
    "--keep",
    type=Number(1),
    help="Make DEST a folder of dated backups: add one, verify it, and make it DEST/latest too. Then remove all but "
    "this many. Backups of another cluster, or from before a restore, are never removed.",
)
def backup(destination: str, node_id: int, data_dir: str | None, keep: int | None) -> None:
    """Copy a node's directory to DEST, which must be empty or not exist yet. The node may be running.

    The copy holds everything that was acknowledged before it began. If a running node cannot confirm that with its
    leader, the copy counts as stale, and replaces no good backup.
    """
    output.setup_logging("backup")
    source = existing_data_dir(data_dir, node_id)
    with output.exit_on_error():
        is_fresh = freshness.is_fresh(source)
        if keep is None:
            _report(destination, _copy(source, destination))
            if missing := uploaded_files.copied_files(destination).missing:
                output.echo(f"files missing: {len(missing)} ({uploaded_files.COPY_AGAIN})", is_bad=True)
        else:
            _add_to_folder(source, Path(destination), keep, is_stale=is_fresh is False)
        if is_fresh is None:
            log.warning(
                "It was not checked whether other members have newer messages: this node is stopped, runs in another "
                "container, or is older than 0.4.0"
            )
        elif not is_fresh:
            raise NodeFailed(
                RUNTIME,
                "The backup is kept, but may be stale: this node reaches no leader, is far behind, or was removed. "
                "Run `raft-chat status`, and back up a member that is up to date",
            )


def _add_to_folder(source: str, folder: Path, keep: int, *, is_stale: bool) -> None:
    with rotation.staged(source, folder) as new:
        made = _copy(source, str(new))
        lacking = [os.path.basename(fault.path) for fault in _verify_new_backup(source, str(new))]
        now = datetime.now(UTC)
        path, removed = rotation.set_aside(new, now) if is_stale else rotation.rotate(new, keep, now, lacking)
    _report(str(path), made)
    for path in removed:
        output.echo(f"{path}: removed")
    if lacking:
        raise NodeFailed(
            CORRUPT,
            f"The new backup is kept, but uploaded files are missing or damaged in it: {len(lacking)}. "
            f"Run `raft-chat verify {source}`",
        )


def _copy(source: str, destination: str) -> Backup:
    with output.progress(f"Backup of {source}") as on_progress:
        return make_backup(source, destination, on_progress)


def _verify_new_backup(source: str, copy: str) -> list[Finding]:
    """Returns the faults of uploaded files. A file that is lost for good must not stop all further backups."""
    with output.progress("Verifying the backup") as on_progress:
        report = verify(copy, on_progress, oldest_message)
    found, uploads = [*report.corrupt, *report.unreadable, *report.warnings], Path(FileStore(copy).directory)
    if faults := [fault for fault in found if Path(fault.path).parent != uploads]:
        raise NodeFailed(
            CORRUPT if report.corrupt else CANNOT_START,
            f"The new backup is discarded, and the older ones stay: {faults[0]}. Run `raft-chat verify {source}`",
        )
    return found


def _report(destination: str, made: Backup) -> None:
    output.echo(
        f"{destination}: up to entry {made.last_index}; {made.linked} files linked, {made.copied} copied "
        f"({format_size(made.copied_bytes)})"
    )

"""Protects a node's data at a change of version: makes a backup, and refuses a version that cannot read the data."""

from __future__ import annotations

import contextlib
import json
import os
import re
import shutil
import subprocess

import click

from raftchat._log import LogError
from raftchat.backup.copies import Copy
from raftchat.chat.cluster.feature_level import FIRST, KIND_LEVEL, KNOWN
from raftchat.cli import output, systemd
from raftchat.datadir import identity, snapshot
from raftchat.datadir.errors import StorageError
from raftchat.datadir.last_backup import UPGRADE_BACKUP_NAME

BACKUPS_KEPT = 2
"""The number of former versions whose last backup stays."""
ONLY_BY_BACKUP = 'Only a backup leads back: see "Going back" in /usr/share/doc/raft-chat/docs/admin/one-server.md.'
_BATCH_ENTRIES = 1000


def exists(data_dir: str) -> bool:
    return os.path.exists(os.path.join(data_dir, identity.FILE_NAME))


def feature_level(data_dir: str) -> int:
    """Read the feature level from the files, since the node may be down. If that fails, assume this version's."""
    with contextlib.suppress(StorageError, LogError, OSError, ValueError, StopIteration):
        copy, level = Copy(data_dir), FIRST
        found = next(copy.candidates())
        # No chat state is built, because this version could not build that of a newer one.
        if found.snapshot:
            level = json.loads(snapshot.load(found.snapshot_path).state.partition(b"\n")[0]).get("Level", FIRST)
        with found.tail_reader(copy.log_directory) as reader:
            index = found.snapshot_index
            while index < found.last_index:
                for entry in reader.entries(index + 1, min(index + _BATCH_ENTRIES, found.last_index)):
                    index = entry.index
                    if entry.kind == KIND_LEVEL:
                        level = max(level, json.loads(entry.value)["Level"])
        return level
    return KNOWN


def require_readable(data_dir: str, known_level: int) -> None:
    """Raise ClickException if a version that knows only `known_level` cannot read the data."""
    if exists(data_dir) and (level := feature_level(data_dir)) > known_level:
        raise click.ClickException(
            f"This version cannot read {data_dir}: the data has feature level {level}, and it knows only "
            f"{known_level}. The node was not touched. {ONLY_BY_BACKUP}"
        )


def back_up(data_dir: str, python: str, version: str) -> None:
    """Make and verify a backup with that Python's raft-chat, apart from the nightly ones. Raises ClickException."""
    folder, owner = systemd.backups_folder() / f"before-upgrade-{version}", os.stat(data_dir)
    output.echo(f"Making a backup in {folder}.")
    before = set(folder.glob("[0-9]*"))
    done = subprocess.run(
        ["nice", python, "-I", "-m", "raftchat", "backup", folder, "--keep", "1", "--data-dir", data_dir],
        user=owner.st_uid,
        group=owner.st_gid,
        extra_groups=[] if os.geteuid() == 0 else None,
        umask=0o077,
        capture_output=True,
        text=True,
        errors="replace",
    )
    # A backup that is stale, or lacks an upload that the node lacks too, still holds all that this node could lose.
    if not (made := set(folder.glob("[0-9]*")) - before):
        raise click.ClickException(f"The backup failed, so the node was not touched: {done.stderr.strip()}")
    if done.returncode:
        output.echo(done.stderr.strip())
        output.echo(f"The backup from before this upgrade is {max(made)}.")  # `latest` never names a stale one.
    others = [each for each in folder.parent.iterdir() if re.fullmatch(UPGRADE_BACKUP_NAME, each.name)]
    for old in sorted(others, key=lambda each: (each == folder, each.stat().st_mtime, each))[:-BACKUPS_KEPT]:
        shutil.rmtree(old)
        output.echo(f"Removed the older backup {old}.")

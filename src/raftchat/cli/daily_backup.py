"""The process that the supervisor starts for `--backup-dir`. It exits with 0 unless it could not report its outcome."""

from __future__ import annotations

import contextlib
import logging
import os
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path

from raftchat.backup import rotation
from raftchat.backup.backup import OnProgress
from raftchat.cli.backup import BackupRun
from raftchat.config import Config
from raftchat.console import logs
from raftchat.console.exits import NodeFailed
from raftchat.datadir import last_backup
from raftchat.datadir.last_backup import BackupOutcome
from raftchat.ipc.child import read_child_config
from raftchat.supervisor.daily_backups import CHECKS_PER_INTERVAL

log = logging.getLogger("raftchat.cli.daily_backup")  # __name__ is "__main__"

_NICENESS = 10


@contextlib.contextmanager
def _without_bar(what: str) -> Iterator[OnProgress]:
    yield lambda done, total: None


def is_due(config: Config, newest: datetime | None, last: BackupOutcome, now: datetime) -> bool:
    """`newest`: of the good backups in the folder."""
    if newest is None:
        return True
    # Hourly backups would push the older ones out. So there is no retry for a lost file, nor for an older failure.
    has_failed = last.failed_ms > newest.timestamp() * 1000 and not last.incomplete
    # Half a check early, or each backup would be an hour later than the one before.
    interval = timedelta(milliseconds=config.backup_interval_ms * (1 - 0.5 / CHECKS_PER_INTERVAL))
    return has_failed or not timedelta(0) <= now - newest < interval


def main() -> None:
    child = read_child_config()
    config = child.config
    logs.setup("backup", log_format=child.log_format, level=child.log_level)
    os.nice(_NICENESS)
    now = datetime.now(UTC)
    newest = rotation.newest_time(child.data_dir, Path(config.backup_dir), now)
    if not is_due(config, newest, last_backup.read(child.data_dir), now):
        log.debug("No backup is due")
        return
    try:
        BackupRun(child.data_dir, lambda line: log.info("Backup: %s", line), _without_bar).make(
            config.backup_dir, config.backup_keep
        )
    except NodeFailed as failure:
        log.error("The daily backup has failed: %s", failure)


if __name__ == "__main__":
    main()

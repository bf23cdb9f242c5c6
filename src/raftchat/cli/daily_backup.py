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
from raftchat.backup.emptiness import is_empty
from raftchat.cli import file_errors
from raftchat.cli.after_backup import AfterBackup
from raftchat.cli.backup import BackupRun
from raftchat.config import Config
from raftchat.console import logs
from raftchat.console.exits import NodeFailed
from raftchat.datadir import last_backup, last_offsite
from raftchat.datadir.last_backup import BackupOutcome
from raftchat.ipc.child import read_child_config
from raftchat.supervisor.daily_backups import CHECKS_PER_INTERVAL

log = logging.getLogger("raftchat.cli.daily_backup")  # __name__ is "__main__"

_NICENESS = 10


@contextlib.contextmanager
def _without_bar(what: str) -> Iterator[OnProgress]:
    yield lambda done, total: None


def is_due(config: Config, newest: datetime, last: BackupOutcome, now: datetime) -> bool:
    """Return whether the next backup is due. `newest`: the time of the newest good backup in the folder."""
    # Hourly backups would push the older ones out. So there is no retry for a lost file, nor for an older failure.
    has_failed = last.failed_ms > newest.timestamp() * 1000 and not last.incomplete
    # Half a check early, or each backup would be an hour later than the one before.
    interval = timedelta(milliseconds=config.backup_interval_ms * (1 - 0.5 / CHECKS_PER_INTERVAL))
    return has_failed or not timedelta(0) <= now - newest < interval


def retry_timeout_ms(config: Config, newest: datetime, now: datetime) -> int:
    """Return the time limit for repeating the command of --after-backup, so that the next backup is not delayed."""
    left_s = round(config.backup_interval_ms / 1000 - (now - newest).total_seconds())
    return min(config.after_backup_timeout_ms, 1000 * max(left_s, 1))


def _backup_run(config: Config, data_dir: str, timeout_ms: int) -> BackupRun:
    after = AfterBackup(config.after_backup, timeout_ms)
    return BackupRun(data_dir, lambda line: log.info("Backup: %s", line), _without_bar, after)


def _awaits_first_copy(config: Config, data_dir: str, newest: datetime) -> bool:
    """Whether the first off-site copy is due: the newest backup was empty and not copied, but the chat is in use."""
    backup = rotation.path_at(Path(config.backup_dir), newest)
    return bool(config.after_backup) and is_empty(str(backup)) and not is_empty(data_dir)


def _do_what_is_due(config: Config, data_dir: str) -> None:
    """Make a backup, or copy the newest off the machine if that has not succeeded yet. Raises NodeFailed."""
    now, folder, copied = datetime.now(UTC), Path(config.backup_dir), last_offsite.read(data_dir)
    newest = rotation.newest_time(data_dir, folder, now)
    if (
        newest is None
        or is_due(config, newest, last_backup.read(data_dir), now)
        or _awaits_first_copy(config, data_dir, newest)
    ):
        _backup_run(config, data_dir, config.after_backup_timeout_ms).make(config.backup_dir, config.backup_keep)
    elif config.after_backup and (copied.failed_ms or copied.time_ms < newest.timestamp() * 1000):
        with file_errors.as_failure(), rotation.held(path := rotation.path_at(folder, newest)):
            _backup_run(config, data_dir, retry_timeout_ms(config, newest, now)).copy_off(str(path))
    else:
        log.debug("No backup is due")


def main() -> None:
    child = read_child_config()
    logs.setup("backup", log_format=child.log_format, level=child.log_level)
    os.nice(_NICENESS)
    os.environ.pop("CREDENTIALS_DIRECTORY", None)  # The node's keys are not for the command of --after-backup.
    try:
        _do_what_is_due(child.config, child.data_dir)
    except NodeFailed as failure:
        log.error("The daily backup or its copy has failed: %s", failure)


if __name__ == "__main__":
    main()

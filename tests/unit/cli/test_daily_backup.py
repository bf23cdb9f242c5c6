"""When `--backup-dir` makes a backup, and which folders it refuses."""

from datetime import UTC, datetime, timedelta

import click
import pytest

from raftchat.cli import daily_backup
from raftchat.cli.daily_backup import is_due, retry_timeout_ms
from raftchat.cli.serve_options import backup_dir_of
from raftchat.config import Config
from raftchat.datadir.last_backup import BackupOutcome
from tests.support.storage.data_dir import DataDir

NOW = datetime(2026, 1, 10, tzinfo=UTC)
AN_HOUR_AGO_MS = int(NOW.timestamp() - 3600) * 1000


@pytest.mark.parametrize(
    ("age_hours", "last", "expected"),
    [
        (23, BackupOutcome(), False),
        (23.9, BackupOutcome(), True),
        pytest.param(-48, BackupOutcome(), True, id="the clock was set back"),
        (5, BackupOutcome(failed_ms=AN_HOUR_AGO_MS), True),
        pytest.param(5, BackupOutcome(failed_ms=AN_HOUR_AGO_MS, incomplete=True), False, id="a file is lost"),
        pytest.param(0.5, BackupOutcome(failed_ms=AN_HOUR_AGO_MS), False, id="a later success could not be noted"),
    ],
)
def test_a_backup_is_due_daily_and_after_a_failure(age_hours, last, expected):
    assert is_due(Config(), NOW - timedelta(hours=age_hours), last, NOW) == expected


def test_repeated_command_is_ended_when_the_next_backup_is_due():
    limits_ms = [retry_timeout_ms(Config(), NOW - timedelta(hours=age), NOW) for age in (1, 22)]
    assert limits_ms == [6 * 3_600_000, 2 * 3_600_000]


def test_new_node_copies_nothing_off_the_machine_until_its_chat_is_used(tmp_path):
    node, copied = DataDir(tmp_path / "node"), tmp_path / "copied"
    config = Config(backup_dir=str(tmp_path / "backups"), after_backup=f"touch {copied}")
    for _ in range(2):
        daily_backup._do_what_is_due(config, str(node.path))
    assert (len([*tmp_path.glob("backups/*Z")]), copied.exists()) == (1, False)
    node.post("a", 1)
    node.close()
    daily_backup._do_what_is_due(config, str(node.path))
    assert copied.exists()


def test_a_folder_inside_the_data_directory_is_refused(tmp_path):
    (tmp_path / "link").symlink_to("node")
    with pytest.raises(click.UsageError, match="inside the data directory"):
        backup_dir_of(str(tmp_path / "link" / "backups"), str(tmp_path / "node"))

"""The command of `--after-backup`: what it gets, how it is ended, and what the node learns of it."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
from pathlib import Path

import psutil
import pytest
from click.testing import CliRunner

from raftchat.cli import main
from raftchat.cli.join_options import SHARED
from raftchat.common import shell_command
from raftchat.config import Config
from raftchat.datadir import last_backup, last_offsite
from raftchat.datadir.joined import JoinState
from raftchat.maintenance.interfaces import Counters
from raftchat.node.vitals import Vitals
from tests.support.nodes.cluster import raft_chat
from tests.support.storage.data_dir import DataDir
from tests.support.waiting import wait_for

BACKUP = ("backup", "backups", "--keep", "1", "--data-dir", "node")


@pytest.fixture(autouse=True)
def _node(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(shell_command, "GRACE_S", 0.2)
    DataDir(tmp_path / "node").post("a", 5)


def run(*arguments: str, code: int = 0) -> str:
    result = CliRunner().invoke(main, arguments, catch_exceptions=False)
    assert result.exit_code == code, result.output
    return result.output


def written(name: str) -> str:
    return wait_for(name, lambda: Path(name).exists() and Path(name).read_text().strip())


def has_ended(pid: str) -> bool:
    try:
        return psutil.Process(int(pid)).status() == psutil.STATUS_ZOMBIE
    except psutil.NoSuchProcess:
        return True


@pytest.mark.parametrize("arguments", [BACKUP, ("backup", "a $b", "--data-dir", "node")])
def test_command_gets_the_path_but_no_files_or_variables_of_its_caller(arguments, monkeypatch):
    for name in ("RAFTCHAT_TOKEN", "NOTIFY_SOCKET", "RESTIC_PASSWORD"):
        monkeypatch.setenv(name, "given")
    run(*arguments, "--after-backup", "env >env; ls /proc/self/fd >fds; cat /proc/$$/cmdline - >listed # hunter2")
    variables = dict(line.partition("=")[::2] for line in written("env").splitlines())
    assert [name for name in variables if name.startswith(("RAFTCHAT", "NOTIFY"))] == ["RAFTCHAT_BACKUP"]
    assert (variables["RESTIC_PASSWORD"], os.path.isabs(variables["RAFTCHAT_BACKUP"])) == ("given", True)
    run("verify", variables["RAFTCHAT_BACKUP"])
    assert written("fds").split() == ["0", "1", "2", "3"], "the last is the directory that ls reads"
    assert "hunter2" not in written("listed")
    assert last_offsite.read("node").time_ms


@pytest.mark.parametrize(
    ("command", "error", "output"),
    [
        ("echo first; echo second >&2; false; echo third", "exit code 1", "first second"),
        ("no-such-program", "exit code 127", "not found"),
        ("kill -9 $$", "signal 9", ""),
        ("seq 200000; exit 3", "exit code 3", "199999 200000"),
        (r"printf '\033[31mred\0\377'; false", "exit code 1", "red \ufffd"),
        ("A_PASSWORD='hun ter'; echo $A_PASSWORD s://a:b@c; false", "exit code 1", "[hidden] s://a:[hidden]@c"),
        ("sleep 100 >/dev/null 2>&1 & true", "in the background", ""),
    ],
)
def test_failure_is_noted_with_the_end_of_the_output_and_the_backup_stays_good(command, error, output):
    run(*BACKUP, "--after-backup", command, code=1)
    noted, backup = last_offsite.read("node"), last_backup.read("node")
    assert (error in noted.error, noted.output.endswith(output), len(noted.output) <= 501) == (True,) * 3, noted
    assert (backup.time_ms > 0, backup.failed_ms) == (True, 0)


@pytest.mark.slow
@pytest.mark.parametrize("hang", ["yes", "exec >&- 2>&-; wait"])
def test_hanging_command_is_killed_with_all_its_processes(hang):
    command = f"trap '' TERM; timeout 100 sleep 100 >&- 2>&- & echo $$ $! >pids; {hang}"
    run(*BACKUP, "--after-backup", command, "--after-backup-timeout", "1s", code=1)
    assert "did not end within 1s" in last_offsite.read("node").error
    wait_for("their end", lambda: all(map(has_ended, written("pids").split())))


@pytest.mark.slow
def test_running_command_keeps_its_backup_from_rotation_and_dies_with_the_backup_process():
    command = 'sleep 100 & echo $! >pid; echo "$RAFTCHAT_BACKUP" >path; wait'
    with subprocess.Popen([*raft_chat(), *BACKUP, "--after-backup", command]) as first:
        try:
            copied = Path(written("path"))
            run(*BACKUP, "--after-backup", "touch second", code=1)
            assert (copied.exists(), len([*copied.parent.glob("*Z")]), Path("second").exists()) == (True, 2, False)
            assert last_offsite.read("node").failed_ms == 0
        finally:
            first.kill()
    wait_for("its end", lambda: has_ended(written("pid")))
    assert "interrupted" in last_offsite.read("node").error
    run(*BACKUP, "--after-backup", "true")
    assert (copied.exists(), last_offsite.read("node").failed_ms) == (False, 0)


@pytest.mark.parametrize(
    ("command", "code"),
    [("tar c missing | cat >copy", 1), ("size=$(false | wc -c)", 1), ("false || true", 0), ("echo a | cat", 0)],
)
def test_after_backup_fails_if_any_program_of_a_pipeline_does(command, code):
    run(*BACKUP, "--after-backup", command, code=code)
    assert bool(last_offsite.read("node").failed_ms) == bool(code)


def test_pipeline_is_refused_on_a_machine_without_pipefail(monkeypatch):
    monkeypatch.setattr(shell_command, "_WITH_PIPEFAIL", [("/bin/false",), ("/missing",)])
    assert "install bash" in run(*BACKUP, "--after-backup", "true | true", code=2)


def test_stale_backup_is_not_copied(monkeypatch):
    monkeypatch.setattr("raftchat.datadir.freshness.is_fresh", lambda data_dir: False)
    run(*BACKUP, "--after-backup", "touch ran", code=1)
    assert not Path("ran").exists()


def test_failure_ends_when_the_option_is_removed_but_not_by_another_backup_or_a_restart():
    run(*BACKUP, "--after-backup", "false", code=1)
    run("backup", "by-hand", "--data-dir", "node")
    last_offsite.note_node_option("node", is_set=False, is_from_file=False)
    assert last_offsite.read("node").failed_ms
    run(*BACKUP)
    assert last_offsite.read("node") == last_offsite.OffsiteOutcome(turned_off=True)


@pytest.mark.parametrize("is_from_file", [True, False])
def test_backup_stops_expecting_offsite_copies_only_if_the_option_came_from_the_config_file(is_from_file):
    """The nightly service cannot see a variable of the node's service, so health must say that nothing runs it."""
    last_offsite.note_node_option("node", is_set=True, is_from_file=is_from_file)
    run(*BACKUP, "--after-backup", "true")
    Path("node.toml").touch()
    run(*BACKUP, "--node-config", "node.toml")
    assert bool(last_offsite.read("node").expected_ms) != is_from_file
    last_offsite.note_node_option("node", is_set=False, is_from_file=False)
    assert last_offsite.read("node") == last_offsite.OffsiteOutcome(turned_off=True)


def test_broken_options_of_the_node_are_noted_and_do_not_prevent_the_backup():
    for text in ("after-backup = ", 'After_Backup = "echo ("', 'after-backup-timeout = "9d"', "after-backup = [1]"):
        Path("node.toml").write_text(text)
        assert "up to entry" in run(*BACKUP, "--node-config", "node.toml", code=1)
        assert "cannot be read from the node's options" in last_offsite.read("node").error


@pytest.mark.parametrize("line", ["serve --backup-dir backups --id 9", "service install --dry-run", " ".join(BACKUP)])
def test_malformed_command_is_refused_without_being_quoted(line):
    for command in (
        "a 'hunter2",
        "hunter2 |",
        " ",
        "# hunter2",
        "hunter2 &",
        "hunter2\r",
        "\udcff",
        "--id",
        "a" * 5000,
    ):
        said = run(*line.split(), "--after-backup", command, code=2)
        assert ("'--after-backup'" in said, "hunter2" in said) == (True, False), json.dumps(command)
    assert not Path("backups").exists()


def test_node_that_makes_no_backups_refuses_the_command():
    assert "needs --backup-dir" in run("serve", "--id", "9", "--after-backup", "true", code=2)


def test_join_neither_hands_out_nor_accepts_a_command():
    assert SHARED.isdisjoint(("after-backup", "acme-dns-command", "acme-dns-env-file"))
    for name in ("after-backup", "After_Backup", "acme-dns-command", "AcmeDnsEnvFile"):  # TOML takes any spelling.
        assert JoinState("", options={"id": 2, name: "true"}).options_in(Path()) == {"id": 2}


@pytest.mark.parametrize(("command", "counts"), [("", False), ("true", True)])
def test_deleted_backups_count_only_if_the_last_was_copied_away(command, counts):
    def is_reported():
        return Vitals(Config(), "node", (), {}, Counters()).fields()["Backup"]["Index"] > 0

    run(*BACKUP, "--after-backup", command)
    assert is_reported()
    for path in Path("backups").glob("[!.]*"):
        shutil.rmtree(path)
    assert is_reported() == counts

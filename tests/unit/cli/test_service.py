"""`raft-chat service`, below a temporary directory. tests/packaging/test_manual.py runs it with a real systemd."""

from __future__ import annotations

import errno
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from raftchat.cli import systemd
from raftchat.cli.serve import serve
from raftchat.datadir import last_offsite, saved_options
from tests.support.nodes.own_machine import own_machine
from tests.support.service_command import commands, invoke, options_of_the_node
from tests.support.storage.data_dir import DataDir

__all__ = ["commands"]

PYTHON = sys.executable


def test_the_node_gets_the_options_and_its_own_copy_of_the_key(tmp_path: Path) -> None:
    invoke("key new k")
    given = "--id 2 --cluster http://a:1,http://b:1 --join --max-age 30d --post-rate 0.5 --registrations 0"
    invoke(f"service install {given} --cluster-key-file k --data-dir here")
    direct = f"{given} --cluster-key-file {systemd.KEY} --data-dir {tmp_path}/here --leader-wait 15s"
    assert options_of_the_node() == serve.make_context("serve", direct.split()).params
    assert systemd.KEY.read_text() == Path("k").read_text()
    assert systemd.KEY.stat().st_mode & 0o777 == 0o600
    assert f"--data-dir {tmp_path}/here\n" in (systemd.UNIT_DIRECTORY / systemd.BACKUP).read_text()


def test_installing_again_keeps_what_the_operator_changed(commands: list[tuple[str, ...]]) -> None:
    invoke("service install --port 1")
    (systemd.DATA / "identity").touch()
    edited = systemd.CONFIG.read_text() + 'Log_Level = "debug" # for now\nhost = ["::1", "127.0.0.1"]\n'
    systemd.CONFIG.write_text(edited)
    invoke("service install")
    assert systemd.CONFIG.read_text() == edited
    invoke("service install --log-level error")
    assert options_of_the_node().items() >= {"port": 1, "log_level": "error", "hosts": ["::1", "127.0.0.1"]}.items()
    assert Path(f"{systemd.CONFIG}.old").read_text() == edited
    assert commands == [("systemctl", "enable", systemd.NODE, systemd.TIMER)]


def test_an_existing_installation_gets_leader_wait_only_on_request() -> None:
    """Its scripts may take the end of `systemctl restart` as proof that the node is ready."""
    systemd.write(systemd.CONFIG, b"port = 1\n")
    assert "leader-wait" not in invoke("service install --dry-run").output.lower().replace("_", "-")
    invoke("service install --leader-wait 15s")
    assert options_of_the_node()["leader_wait_ms"] == 15_000


def test_an_install_that_was_killed_before_it_enabled_the_units_is_completed(commands: list[tuple[str, ...]]) -> None:
    invoke("service install")
    commands.clear()
    invoke("service install")
    assert commands == [("systemctl", "enable", systemd.NODE, systemd.TIMER)]


@pytest.mark.parametrize(
    ("options", "code", "said"),
    [
        ("--dry-run", 0, "TimeoutStartSec=infinity"),
        ("--dry-run", 0, "OOMPolicy=continue"),
        ("--port x", 2, "--port"),
        ("--id 2", 2, "outside --cluster"),
        ("--data-dir ''", 2, "it is empty"),
        ("--data-dir 'a %b'", 2, "cannot be used in a unit"),
        ("--cluster-key-file missing", 2, "missing"),
        ("--cluster-key-file /dev/null", 1, "has 0 keys"),
    ],
)
def test_nothing_is_written(options: str, code: int, said: str, tmp_path: Path) -> None:
    assert said in invoke(f"service install {options}", code).output
    assert not list(tmp_path.iterdir())


def test_install_on_a_full_disk_names_the_file_and_changes_nothing(monkeypatch, tmp_path: Path) -> None:
    def files() -> dict[Path, bytes]:
        return {path: path.read_bytes() for path in tmp_path.rglob("*") if path.is_file()}

    def fail(descriptor: int) -> None:
        if os.path.isfile(descriptor):
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

    invoke("service install")
    before = files()
    monkeypatch.setattr(os, "fsync", fail)
    said = invoke("service install --port 1", 1).output
    assert files() == before
    assert re.search(f"{tmp_path}/etc/\\S+: No space left on device", said)


def test_a_unit_written_by_hand_is_not_replaced() -> None:
    """Its options would be lost."""
    systemd.write(systemd.UNIT_DIRECTORY / systemd.NODE, b"[Service]\nExecStart=raft-chat --auth required\n")
    assert "not written by this command" in invoke("service install", 1).output


def test_backup_unit_runs_the_command_of_the_node_until_it_is_removed(monkeypatch: pytest.MonkeyPatch) -> None:
    DataDir(systemd.DATA).post("a", 1)
    invoke("""service install --after-backup 'echo "100% $((1 + 1))"; false # hunter2'""")
    unit = (systemd.UNIT_DIRECTORY / systemd.BACKUP).read_text()
    for assignment in " ".join(re.findall("^Environment=(.*)", unit, re.M)).split():
        monkeypatch.setenv(*assignment.split("="))
    with monkeypatch.context() as real:
        real.setattr("sys.executable", PYTHON)
        invoke(nightly := os.path.expandvars(re.findall("^ExecStart=.* raftchat (.*)", unit, re.M)[0]), 1)
    assert last_offsite.read(str(systemd.DATA)).output == "100% 2"
    invoke("service install --after-backup ''")
    invoke(nightly)
    assert last_offsite.read(str(systemd.DATA)).failed_ms == 0
    with_secret = [path for path in Path("etc").rglob("*") if path.is_file() and "hunter2" in path.read_text()]
    assert [path.stat().st_mode & 0o007 for path in with_secret] == [0]


def recorded(text: str) -> None:
    Path("best").mkdir()
    Path("best/options.toml").write_text(text)


def test_new_server_takes_the_options_of_a_backup_and_waits_for_its_restore(monkeypatch, commands) -> None:
    monkeypatch.setattr(systemd, "is_running", lambda: True)
    recorded(
        'domain = "chat.example.org"\nport = 12380\nworkers = 3\nhost = ["::1"]\nlocal-setup = true\n'
        'after-backup = "…"\nwithdrawn = 1\ncluster-key-file = "/lost/cluster.key"\n'
    )
    said = invoke("service install --options-from best --workers 1").output
    taken = {"domain": "chat.example.org", "workers": 1, "hosts": ["::1"], "local_setup": True, "after_backup": ""}
    assert options_of_the_node().items() >= taken.items()
    for words in ("values: --after-backup\n", "them: --withdrawn\n", "  raft-chat restore best --installed\n"):
        assert words in said
    assert [each[-1] for each in commands] == [systemd.TIMER, "daemon-reload", systemd.TIMER]


def test_options_of_a_backup_are_refused_with_all_their_missing_files() -> None:
    recorded('tls-cert = "/lost/cert.pem"\ntls-key = "/lost/key.pem"\n')
    said = invoke("service install --options-from best/options.toml", 2).output
    assert "\n  --tls-cert /lost/cert.pem\n  --tls-key /lost/key.pem\n" in said
    assert "records no options" in invoke("service install --options-from .", 2).output
    assert not systemd.CONFIG.exists()


def test_member_of_a_cluster_needs_the_key_that_its_backup_names() -> None:
    recorded('cluster-key-file = "/lost/cluster.key"\n')
    said = invoke("service install --options-from best --cluster http://10.0.0.1:1,http://10.0.0.2:1", 2).output
    assert "\n  --cluster-key-file /lost/cluster.key\n" in said


def test_backup_records_an_after_backup_that_was_installed_since_the_nodes_start(monkeypatch) -> None:
    DataDir(systemd.DATA).post("a", 1)
    saved_options.store(str(systemd.DATA), {"port": 1})
    invoke("service install --after-backup 'true hunter2'")
    monkeypatch.setattr("sys.executable", PYTHON)
    invoke(f"backup nightly --keep 1 --node-config {systemd.CONFIG}")
    assert saved_options.load("nightly/latest") == {"port": 1, "after-backup": saved_options.HIDDEN}


def test_uninstalling_keeps_the_data() -> None:
    invoke("service install")
    invoke("service uninstall")
    assert not list(systemd.UNIT_DIRECTORY.iterdir())
    assert all(path.exists() for path in (systemd.DATA, systemd.BACKUPS, systemd.CONFIG))


@pytest.mark.skipif(shutil.which("systemd-analyze") is None, reason="systemd is not installed")
def test_systemd_accepts_the_units() -> None:
    invoke("service install")
    done = subprocess.run(["systemd-analyze", "verify", *systemd.UNIT_DIRECTORY.iterdir()], capture_output=True)
    assert done.returncode == 0, done.stderr
    assert b"raft-chat" not in done.stderr


def test_a_first_node_s_key_is_made_once_and_outside_its_data() -> None:
    invoke("service install --cluster http://127.0.0.1:1")
    assert not systemd.KEY.exists()
    invoke("service install --cluster http://10.0.0.1:1")
    made = systemd.KEY.read_text()
    invoke("service install --cluster http://10.0.0.1:1,http://10.0.0.2:1")
    assert (options_of_the_node()["cluster_key_file"], systemd.KEY.read_text()) == (str(systemd.KEY), made)


def test_other_users_cannot_read_the_ping_url() -> None:
    said = invoke("service install --ping-url https://monitor.test/5ec4e7").output
    said += invoke("service install --workers 2").output
    assert "5ec4e7" not in said
    assert options_of_the_node()["ping_url"] == "https://monitor.test/5ec4e7"
    assert [path.stat().st_mode & 0o777 for path in systemd.CONFIG.parent.glob("*.toml*")] == [0o640] * 2


@pytest.mark.parametrize("command", ["serve", "service install"])
@pytest.mark.parametrize(
    "url", ["m.test/5ec4e7", "ftp://m.test/5ec4e7", "http://a:5ec4e7@m.test", "http://5ec4e7..test"]
)
def test_malformed_ping_url_is_refused_without_being_shown(command: str, url: str) -> None:
    said = invoke(f"{command} --ping-url {url}", 2).output
    assert "--ping-url" in said
    assert "5ec4e7" not in said


def test_dry_run_hides_stored_secrets() -> None:
    invoke("service install --ping-url https://monitor.test/5ec4e7 --after-backup 'env PASSWORD=5ec4e7 true'")
    said = invoke("service install --workers 2 --dry-run").output
    assert "5ec4e7" not in said
    assert all(line in said for line in ("workers = 2", "ping-url = (hidden)", "after-backup = (hidden)"))


@pytest.mark.parametrize(
    "line",
    ["ping-url = https://m.test/5ec4e7", "ping-url: https://m.test/5ec4e7?status=up", "after-backup = KEY=5ec4e7 true"],
)
def test_syntax_error_in_the_configuration_shows_no_secret(line: str) -> None:
    Path("own.toml").write_text(f"{line}\n")
    assert "5ec4e7" not in invoke("serve --config own.toml", 2).output


def test_unreadable_config_advises_sudo(monkeypatch: pytest.MonkeyPatch) -> None:
    invoke("service install")
    monkeypatch.setattr(os, "access", lambda *arguments, **named: False)
    for line in ("restart", "recover", "service install"):
        assert "run this command with sudo" in invoke(line, 1).output


def test_restart_names_the_file_that_has_a_wrong_directory() -> None:
    systemd.write(systemd.CONFIG, b'data-dir = "/nowhere"')
    assert f"Correct data-dir in {systemd.CONFIG}" in invoke("restart", 1).output


def test_status_points_to_the_journal_if_the_service_does_not_run() -> None:
    invoke("service install")
    with own_machine():
        assert "journalctl -e -u raft-chat" in invoke("status", 1).output


def test_restart_is_advised_unless_only_the_backup_reads_the_changed_option(monkeypatch: pytest.MonkeyPatch) -> None:
    invoke("service install")
    monkeypatch.setattr(systemd, "is_running", lambda: True)
    monkeypatch.setattr(systemd, "node_state", lambda: "running")
    assert "raft-chat restart" not in invoke("service install --after-backup true").output
    assert "raft-chat restart" in invoke("service install --after-backup false --workers 3").output

"""The Debian package's steps, below a temporary directory. tests/packaging/test_deb_upgrades.py has apt and systemd."""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import click
import pytest

from raftchat import __version__, _log
from raftchat.chat.cluster.feature_level import KIND_LEVEL
from raftchat.cli import node_process, restart_turns, systemd
from raftchat.cli.package import __main__ as steps
from raftchat.cli.package import data, units, upgrade, versions
from raftchat.cli.package.versions import CURRENT, NEXT
from tests.support.storage.data_dir import DataDir

Said = pytest.CaptureFixture[str]
BACK_UP = data.back_up


def unit_of(version: str, python: str = "") -> str:
    start = f"ExecStart={python or systemd.package_python()} -P -m raftchat serve"
    return f"# Written by `raft-chat service install`.\n[Unit]\nDescription={version}\n[Service]\n{start}\n"


class Server:
    """A node that runs version 1 of the package, while version 2 is pending. systemd and the turn are stand-ins."""

    def __init__(self) -> None:
        self.old, self.new = self.add("1.0.0-a"), self.add("2.0.0-b")
        versions.link(CURRENT, self.old)
        versions.link(NEXT, self.new)
        self.unit = systemd.UNIT_DIRECTORY / systemd.NODE
        systemd.write(self.unit, unit_of(self.old.name).encode())
        systemd.write(systemd.CONFIG, f'data-dir = "{systemd.DATA}"\n'.encode())
        systemd.write(systemd.PACKAGE / "packaged/build", self.new.name.encode())
        self.data = DataDir(systemd.DATA)
        self.data.post("ops")
        self.state = {"ActiveState": "active", "SubState": "running"}
        self.events: list[str] = []
        self.while_waiting: Callable[[], object] = lambda: None

    def add(self, name: str) -> Path:
        systemd.write(systemd.PACKAGE / "versions" / name / "feature-level", b"3")
        return systemd.PACKAGE / "versions" / name

    def raise_level(self, level: int) -> None:
        self.data.log.append(_log.pack(KIND_LEVEL, b"", b'{"Level":%d}' % level), self.data.term, 1_700_000_000_002)
        self.data.sync()

    def written_by(self, python: str, data_dir: str) -> dict[str, str]:
        home = systemd.PACKAGE / CURRENT if python == systemd.package_python() else Path(python).parents[1]
        return {systemd.NODE: unit_of(home.resolve().name)}

    def restart_in_turn(self, data_dir: str, **given: Any) -> None:
        given["prepare"]()
        self.while_waiting()
        self.events.append(f"waits on {(systemd.PACKAGE / CURRENT).resolve().name}")
        given["before_restart"]()
        self.events.append(f"restarts on {(systemd.PACKAGE / CURRENT).resolve().name}")


@pytest.fixture
def server(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Server:
    for name in ("UNIT_DIRECTORY", "CONFIG", "DATA", "BACKUPS", "PACKAGE"):
        monkeypatch.setattr(systemd, name, tmp_path / name / getattr(systemd, name).name)
    server = Server()
    monkeypatch.setattr(upgrade, "OLD_COMMAND", tmp_path / "old-command")
    monkeypatch.setattr(steps, "POLICY", tmp_path / "policy-rc.d")
    monkeypatch.setattr(systemd, "is_running", lambda: True)
    monkeypatch.setattr(systemd, "run", lambda *command: "1.0.0 3")
    monkeypatch.setattr(systemd, "show", lambda unit, name: server.state.get(name, ""))
    monkeypatch.setattr(node_process, "find", lambda data_dir: None)
    monkeypatch.setattr(units, "written_by", server.written_by)
    monkeypatch.setattr(restart_turns, "restart_in_turn", server.restart_in_turn)
    monkeypatch.setattr(data, "back_up", lambda _, python, __: server.events.append(f"backup {Path(python).parts[-3]}"))
    return server


def test_old_version_makes_the_backup_and_stays_in_use_until_the_turn(server: Server) -> None:
    assert steps.main("upgrade") == 0
    assert server.events == ["backup 1.0.0-a", "waits on 1.0.0-a", "restarts on 2.0.0-b"]
    assert server.unit.read_text() == unit_of(server.new.name)
    assert versions.linked(NEXT) is None


def test_step_that_only_the_scripts_of_0_6_0_call_does_nothing(server: Server) -> None:
    assert steps.main("follow-python") == 0
    assert (server.events, versions.linked(CURRENT)) == ([], server.old)


def test_node_that_already_runs_the_version_is_not_restarted(server: Server) -> None:
    versions.link(NEXT, server.old)
    program = ["sh", "-c", "echo; read line", versions.python(server.old)]
    with subprocess.Popen(program, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as node:
        node.stdout.readline()
        server.state["MainPID"] = str(node.pid)
        assert steps.main("upgrade") == 0
    assert (server.events, versions.linked(NEXT)) == ([], None)


def test_node_that_was_stopped_just_as_it_got_its_turn_is_not_started(server: Server) -> None:
    server.while_waiting = lambda: server.state.update(ActiveState="inactive")
    assert steps.main("upgrade") == steps.FAILED
    assert server.events[-1] == "waits on 1.0.0-a"


def test_switch_is_taken_back_if_no_restart_follows(server: Server, monkeypatch: pytest.MonkeyPatch) -> None:
    def lose_the_turn(data_dir: str, **given: Any) -> None:
        server.restart_in_turn(data_dir, **given)
        raise restart_turns.RestartFailed("the version has failed elsewhere")

    monkeypatch.setattr(restart_turns, "restart_in_turn", lose_the_turn)
    assert steps.main("upgrade") == steps.FAILED
    assert (versions.linked(CURRENT), server.unit.read_text()) == (server.old, unit_of(server.old.name))


def test_without_systemd_the_version_changes_after_a_backup(server: Server, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(systemd, "is_running", lambda: False)
    assert steps.main("configure") == 0
    assert (server.events, versions.linked(CURRENT)) == (["backup 1.0.0-a"], server.new)


def test_apt_says_that_a_long_upgrade_is_unfinished(
    server: Server, monkeypatch: pytest.MonkeyPatch, capsys: Said
) -> None:
    monkeypatch.setenv("RAFTCHAT_UPGRADE_WAIT", "0")
    assert steps.main("configure") == 0
    assert "NOT finished" in capsys.readouterr().out
    assert versions.linked(NEXT) == server.new


@pytest.mark.parametrize(("level", "in_snapshot"), [(4, False), (4, True), (99, False)])
def test_package_is_admitted_only_if_it_knows_the_level_of_the_data(
    server: Server, level: int, in_snapshot: bool
) -> None:
    server.raise_level(level)
    if in_snapshot:
        server.data.seal()
    assert [steps.main("admit", str(known)) for known in (level - 1, level)] == [steps.FAILED, 0]


def test_downgrade_is_refused_if_the_level_rises_while_it_waits(server: Server) -> None:
    server.while_waiting = lambda: server.raise_level(4)
    assert steps.main("upgrade") == steps.FAILED
    assert versions.linked(CURRENT) == server.old


@pytest.mark.parametrize("name", ["raft-chat.service", "raft-chat.service.d/override.conf"])
def test_hand_written_unit_is_named_and_left_alone(server: Server, name: str, capsys: Said) -> None:
    systemd.write(own := systemd.UNIT_DIRECTORY / name, b"[Service]\nExecStart=/opt/raft-chat/bin/raft-chat\n")
    before = server.unit.read_text()
    assert steps.main("configure") == 0
    assert (server.events, server.unit.read_text()) == ([], before)
    assert f"NOT upgraded, because this file is hand-written:\n  {own}\n" in capsys.readouterr().out


def test_command_stays_usable_without_a_service_if_the_new_version_is_broken(
    server: Server, monkeypatch: pytest.MonkeyPatch
) -> None:
    def cannot_load(python: str, data_dir: str) -> None:
        raise click.ClickException("ImportError")

    server.unit.unlink()
    monkeypatch.setattr(units, "written_by", cannot_load)
    assert (steps.main("configure"), versions.linked(CURRENT)) == (steps.FAILED, server.old)


def test_old_package_restarts_a_disabled_node_that_an_upgrade_has_brought_down(server: Server) -> None:
    server.state = {"ActiveState": "failed", "UnitFileState": "disabled"}
    assert upgrade.is_stopped()
    for name, version in {CURRENT: server.new, versions.PREVIOUS: server.old, NEXT: server.old}.items():
        versions.link(name, version)
    assert (steps.main("upgrade"), server.events) == (0, ["waits on 2.0.0-b", "restarts on 1.0.0-a"])


def test_backup_is_made_by_the_package_if_the_old_version_cannot_read_the_data(
    server: Server, monkeypatch: pytest.MonkeyPatch
) -> None:
    made: list[tuple[str, str]] = []
    monkeypatch.setattr(systemd, "run", lambda *command: "1.0.0 2")
    monkeypatch.setattr(data, "back_up", lambda _, python, version: made.append((python, version)))
    server.raise_level(3)
    assert (steps.main("upgrade"), made) == (0, [(sys.executable, "reinstalled")])


@pytest.mark.parametrize(("level", "way_back"), [(1, "--allow-downgrades"), (3, "Only a backup leads back")])
def test_failed_upgrade_names_a_way_back_that_fits_the_data(
    server: Server, monkeypatch: pytest.MonkeyPatch, capsys: Said, level: int, way_back: str
) -> None:
    def end_after_the_restart(data_dir: str, **given: Any) -> None:
        server.raise_level(level)
        raise restart_turns.NotReady("The node has ended.")

    monkeypatch.setattr(restart_turns, "restart_in_turn", end_after_the_restart)
    assert steps.main("upgrade") == steps.FAILED
    assert way_back in " ".join(capsys.readouterr().err.split())


def test_edited_unit_keeps_its_settings_and_starts_the_package(server: Server) -> None:
    server.unit.write_text(unit_of("raft-chat", "/opt/raft-chat/bin/python3") + "MemoryMax=1G\n")
    assert steps.main("upgrade") == 0
    assert server.unit.read_text() == systemd.only_with_package(unit_of("raft-chat")) + "MemoryMax=1G\n"


def test_version_is_removed_only_when_no_process_runs_it(server: Server) -> None:
    unlinked = server.add("0.9.0-c")
    with subprocess.Popen(
        ["sh", "-c", "echo; read line", unlinked / "bin/python"], stdin=subprocess.PIPE, stdout=subprocess.PIPE
    ) as process:
        process.stdout.readline()
        steps.main("clean")
        assert unlinked.exists()
    steps.main("clean")
    assert set(unlinked.parent.iterdir()) == {server.old, server.new}


@pytest.mark.slow
def test_backups_of_two_versions_stay_and_a_failed_one_removes_none(server: Server) -> None:
    server.data.close()
    for name in ("before-upgrade-0.1.0", "before-upgrade-0.2.0", "before-upgrade-by-hand"):
        (systemd.BACKUPS / name).mkdir(parents=True)
    with pytest.raises(click.ClickException, match="The backup failed"):
        BACK_UP(str(systemd.DATA), "false", __version__)
    assert len(list(systemd.BACKUPS.iterdir())) == 3
    BACK_UP(str(systemd.DATA), sys.executable, __version__)
    kept = {path.name.removeprefix("before-upgrade-") for path in systemd.BACKUPS.iterdir()}
    assert kept == {"0.2.0", __version__, "by-hand"}


def test_turn_names_the_version_without_its_build(server: Server, monkeypatch: pytest.MonkeyPatch) -> None:
    """Otherwise a server of another architecture would follow a version that has failed."""
    asked: dict[str, Any] = {}
    monkeypatch.setattr(restart_turns, "restart_in_turn", lambda data_dir, **given: asked.update(given))
    steps.main("upgrade")
    assert (asked["version"], asked["folder"]) == ("2.0.0", str(server.new))

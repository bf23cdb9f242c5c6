"""Moves the installed node to the package's version. It can be interrupted at any step, and repeated."""

from __future__ import annotations

import contextlib
import sys
import time
from pathlib import Path

import click

from raftchat.cli import node_process, output, restart_turns, systemd
from raftchat.cli.package import data, units, versions
from raftchat.cli.package.versions import CURRENT, NEXT, PREVIOUS
from raftchat.common.package_manager import package_commands
from raftchat.config import FEATURE_LEVEL

OLD_COMMAND = Path("/usr/local/bin/raft-chat")
"""The link that the manual for wheels makes. It comes before /usr/bin in PATH."""
COMMAND = Path("/usr/bin/raft-chat")
_OLD_HOME = Path("/opt/raft-chat")
_PRINT_VERSION = "import raftchat.config; print(raftchat.__version__, getattr(raftchat.config, 'FEATURE_LEVEL', 1))"
_REINSTALLED = "reinstalled"
"""Stands for the version in the name of a backup that the version before cannot make."""


def is_stopped() -> bool:
    """Whether the node is meant to be off. An enabled one that has failed, or is about to start, is not."""
    if not systemd.is_running():
        return True
    if systemd.show(systemd.NODE, "ActiveState") == "failed" and not versions.linked(PREVIOUS):
        return systemd.show(systemd.NODE, "UnitFileState") != "enabled"
    return not systemd.show(systemd.NODE, "Job") and systemd.show(systemd.NODE, "ActiveState") == "inactive"


def _is_serving() -> bool:
    return systemd.is_running() and systemd.node_state() == "running"


def _reload_units() -> None:
    if systemd.is_running():
        systemd.run("systemctl", "daemon-reload")


def take_over_command() -> None:
    """Make `raft-chat` mean the package's command. The old link is redirected, because open shells remember it."""
    if OLD_COMMAND.is_symlink() and OLD_COMMAND.readlink().is_relative_to(_OLD_HOME):
        OLD_COMMAND.unlink()
        OLD_COMMAND.symlink_to(COMMAND)
        output.echo(f"{OLD_COMMAND} now leads to the package's command.")
        output.echo(f"You can delete {_OLD_HOME} once all servers are upgraded.")
    elif OLD_COMMAND.exists() and OLD_COMMAND.resolve() != COMMAND:
        output.echo(f"{OLD_COMMAND} hides the package's {COMMAND}. Remove it.")


class Upgrade:
    def __init__(self, target: Path, data_dir: str) -> None:
        self._target, self._data_dir = target, data_dir
        self._number = versions.number(target)
        self._old_python = units.node_python() or ""
        self._old_units: dict[str, str] = {}
        self._new_units: dict[str, str] = {}
        self._undo = contextlib.ExitStack()
        """Takes the switch back."""

    def run(self) -> None:
        """Raises ClickException or OSError. The link `next` then stays, for another try."""
        self._wait_for_start()
        if (
            self._is_switched()
            and _is_serving()
            and versions.is_run_by(self._target, systemd.show(systemd.NODE, "MainPID"))
        ):
            self._finish(f"The node already runs version {self._number}. No upgrade is pending.")
            return
        if is_stopped():
            self._prepare()
            self._switch()
            self._finish(f"The node is not running. It will start with version {self._number}.")
        else:
            self._restart()
            self._finish(f"The upgrade is done: this node runs version {self._number}.")

    def _wait_for_start(self) -> None:
        """Let a starting node lock its directory, as at a boot. Otherwise it would count as dead, and skip its turn."""
        while systemd.is_running() and systemd.show(systemd.NODE, "Job") and not node_process.find(self._data_dir):
            if versions.linked(PREVIOUS):
                return  # This start is that of a failed upgrade, and may hang.
            time.sleep(0.3)

    def _is_switched(self) -> bool:
        return versions.linked(CURRENT) == self._target and self._old_python == systemd.package_python()

    def _prepare(self) -> None:
        """Find out what can be known without stopping the node, and make the backup."""
        self._require_readable()
        python = versions.python(self._target)
        self._new_units = units.written_by(python, self._data_dir)
        with contextlib.suppress(click.ClickException, OSError):
            self._old_units = units.written_by(self._old_python, self._data_dir)
        if _is_serving() and (process := node_process.find(self._data_dir)):
            process.check_options(python)
        # A version that never got ready has nothing to save, and must not delay or block the way back.
        has_failed = versions.linked(PREVIOUS) is not None and not _is_serving()
        if data.exists(self._data_dir) and not has_failed and not self._is_switched():
            self._back_up()

    def _require_readable(self) -> None:
        data.require_readable(self._data_dir, versions.feature_level(self._target))

    def _back_up(self) -> None:
        """Let the old version make the backup, so that it can restore it. It may be gone, or too old for the data."""
        current = versions.linked(CURRENT)
        python = self._old_python
        if python == systemd.package_python():
            python = versions.python(current) if current else ""
        try:
            number, level = systemd.run(python, "-I", "-c", _PRINT_VERSION).split()
        except click.ClickException, OSError:
            python, number = sys.executable, versions.number(current) if current else _REINSTALLED
        else:
            if int(level) < data.feature_level(self._data_dir):
                # Not into that version's folder, whose backup is the only way back to it.
                python, number = sys.executable, _REINSTALLED
        data.back_up(self._data_dir, python, number)

    def _restart(self) -> None:
        def in_turn() -> None:
            if is_stopped():
                raise click.ClickException("The node was stopped meanwhile, and stays so.")
            if versions.feature_level(self._target) < FEATURE_LEVEL:
                self._require_readable()  # The level may have risen during the wait.
            self._switch()

        level_before = data.feature_level(self._data_dir)
        try:
            restart_turns.restart_in_turn(
                self._data_dir,
                version=self._number,
                folder=str(self._target),
                prepare=self._prepare,
                before_restart=in_turn,
            )
        except restart_turns.NotReady as error:
            way_back = package_commands().go_back
            if self._old_python != systemd.package_python():
                old_command = Path(self._old_python).with_name("raft-chat")
                way_back = f"{package_commands().remove} && {old_command} service install"
            if data.feature_level(self._data_dir) > level_before:
                way_back = f"The data has the new version's format by now. {data.ONLY_BY_BACKUP}"
            raise click.ClickException(f"{error.message}\nTo bring this node back:\n  {way_back}") from None
        except restart_turns.RestartFailed:
            self._undo.close()  # A turn can expire between the switch and the restart.
            raise

    def _switch(self) -> None:
        """Make the target the version that the units start."""
        self._undo.callback(_reload_units)
        if (current := versions.linked(CURRENT)) and current != self._target:
            versions.link(PREVIOUS, current)
            self._undo.callback(versions.unlink, PREVIOUS)
            self._undo.callback(versions.link, CURRENT, current)
        versions.link(CURRENT, self._target)
        for path, text in units.updated(self._old_units, self._new_units).items():
            self._undo.callback(systemd.write, path, path.read_bytes())
            systemd.write(path, text.encode(errors="surrogateescape"))
        _reload_units()

    def _finish(self, outcome: str) -> None:
        restart_turns.forget_upgrade(self._data_dir)
        take_over_command()
        versions.unlink(PREVIOUS)
        versions.unlink(NEXT)
        output.echo(outcome)

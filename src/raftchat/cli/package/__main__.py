"""The steps that the package's scripts call. Their names and arguments must stay: other versions' scripts call them."""

from __future__ import annotations

import os
import subprocess
import sys
import time
from pathlib import Path

import click

from raftchat.cli import installed, output, systemd
from raftchat.cli.package import data, units, versions
from raftchat.cli.package.upgrade import Upgrade, is_stopped, take_over_command

UNIT = "raft-chat-upgrade.service"
FOLLOW_S = 120
"""How long the package manager shows an upgrade's progress, unless RAFTCHAT_UPGRADE_WAIT gives other seconds."""
POLICY = Path("/usr/sbin/policy-rc.d")
FAILED = 3
"""The exit code of a step that has said why it failed. After a crash, `manage` lets another version try."""


def admit(feature_level: str) -> None:
    """Refuse a package that cannot read the node's data, before it is unpacked."""
    try:
        node = installed.node()
    except click.ClickException:
        return  # The options may be meant for the new version. The upgrade checks again.
    if node is not None:
        data.require_readable(node.data_dir, int(feature_level))


def configure() -> None:
    """Begin the upgrade to the version that was unpacked, and show how it goes."""
    if units.node_python() is None or is_stopped():
        upgrade()
        _start_after_removal()
    elif not _policy_allows("restart"):
        output.echo("NOT upgraded yet: policy-rc.d forbids restarting the node. The upgrade begins")
        output.echo("at the next boot, or with: systemctl start raft-chat-upgrade")
    else:
        _removal_note().unlink(missing_ok=True)
        since = time.time()
        systemd.run("systemctl", "start", "--no-block", UNIT)
        _follow(since)


def upgrade() -> None:
    """Put the pending version into service. With a running node, this is the program of the upgrade's unit."""
    if (target := versions.linked(versions.NEXT)) is None:
        return
    if units.node_python() is not None and (node := installed.node()) is not None:
        Upgrade(target, node.data_dir).run()
        return
    units.written_by(versions.python(target), str(systemd.DATA))  # Refuses a version that cannot be imported.
    versions.link(versions.CURRENT, target)
    versions.unlink(versions.NEXT)
    if own := units.hand_written(systemd.NODE):
        output.echo("The node was NOT upgraded, because this file is hand-written:")
        output.echo(f"  {own}")
        output.echo("Let it start /usr/bin/raft-chat, make a backup, and run: raft-chat restart")
    else:
        take_over_command()
        output.echo("raft-chat is installed. To start a node, run one of these:")
        output.echo("  raft-chat service install --domain NAME")
        output.echo("  raft-chat service install --join-token …   (from `raft-chat member invite`)")


def _policy_allows(action: str) -> bool:
    """Ask the administrator's policy for packages' scripts (invoke-rc.d(8))."""
    return not os.access(POLICY, os.X_OK) or subprocess.run([POLICY, systemd.NODE, action]).returncode in (0, 104)


def _removal_note() -> Path:
    """Return the file by which `prerm` notes that it has stopped the node."""
    return systemd.CONFIG.with_name("stopped-by-removal")


def _start_after_removal() -> None:
    note = _removal_note()
    is_possible = systemd.is_running() and systemd.show(systemd.NODE, "LoadState") == "loaded"
    if note.exists() and is_possible and _policy_allows("start"):
        systemd.run("systemctl", "start", "--no-block", systemd.NODE)
        output.echo("Starting it now, because it ran until the package was removed.")
        output.echo("To see whether it gets ready: systemctl status raft-chat")
    note.unlink(missing_ok=True)


def _follow(since: float) -> None:
    """Print what the upgrade's unit says, until it ends or the time is up. Raises ClickException if it has failed."""
    given = os.environ.get("RAFTCHAT_UPGRADE_WAIT", "")
    deadline_s, shown, goes_on = time.monotonic() + (int(given) if given.isdecimal() else FOLLOW_S), 0, True
    try:
        while goes_on and time.monotonic() < deadline_s:
            time.sleep(1)
            goes_on = bool(systemd.show(UNIT, "Job")) or systemd.show(UNIT, "ActiveState") not in ("inactive", "failed")
            for line in systemd.logged(UNIT, since)[shown:]:
                output.echo(line)
                shown += 1
    except KeyboardInterrupt:
        pass
    if goes_on:
        output.echo("The upgrade is NOT finished yet. It goes on in the background, also after a")
        output.echo("reboot. To follow it: journalctl -fu raft-chat-upgrade")
    elif versions.linked(versions.NEXT):
        raise click.ClickException("The upgrade has FAILED. Its log: journalctl -u raft-chat-upgrade")


def follow_python() -> None:
    """Do nothing. The scripts of 0.6.0 call this step when the system's Python changes."""


def main(step: str, *arguments: str) -> int:
    try:
        if step == "admit":
            admit(*arguments)
        else:
            steps = {"configure": configure, "follow-python": follow_python, "upgrade": upgrade}
            {**steps, "clean": versions.remove_unused}[step]()
    except (click.ClickException, OSError) as error:
        output.say_failure(str(error))
        return FAILED
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))

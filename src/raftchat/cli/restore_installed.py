"""`raft-chat restore --installed`: replaces the installed node's data directory, and keeps the old one beside it."""

from __future__ import annotations

import contextlib
import fcntl
import os
import re
import shlex
import shutil
from collections.abc import Iterator
from itertools import count
from pathlib import Path

import click

from raftchat._log import LogError
from raftchat.backup.backup import LOST_AND_FOUND
from raftchat.backup.emptiness import is_empty
from raftchat.backup.recency import last_time_ms
from raftchat.backup.revived_rights import revived
from raftchat.backup.rotation import LATEST
from raftchat.cli import installed, output, systemd
from raftchat.cli.consent import require_consent
from raftchat.cli.param_types import GivenPath
from raftchat.cli.peer_access import known_options, security_of, views_of
from raftchat.cli.stopped_node import start_service
from raftchat.common.units import format_cluster, rfc3339
from raftchat.console.exits import NodeFailed
from raftchat.datadir import hard_state, id_gap, identity, joined, lock_file
from raftchat.datadir.errors import StorageError
from raftchat.datadir.files import sync_directory
from raftchat.datadir.last_backup import UPGRADE_BACKUP_NAME
from raftchat.node.repair.at_start import newest_membership
from raftchat.node.takeover.verdict import Place

_STILL_SERVES = (
    "still serves the chat, so this restore would make a second one, without the newer messages. To repair only this "
    "server, move its data directory away and start the node. To go back to the backup, first stop all other nodes."
)
_RESTORED_ALREADY = (
    "this node is restored already with this --epoch, and has run since: `systemctl start raft-chat` starts it. To go "
    "back to the backup again, restore without --epoch"
)
_JOIN_AGAIN = (
    "To add a former server again, stop its node, move its data directory away, and run there what `raft-chat member "
    "invite` prints here. Until then keep it stopped, or it may go on with the old chat."
)


def _cluster_id(directory: str) -> str:
    """Return the id of the directory's cluster, or an empty string if it has none that can be read."""
    with contextlib.suppress(StorageError, OSError):
        if (own := identity.load(directory)) is not None:
            return own.cluster_id
    return ""


class InstalledRestore:
    def __init__(self, source: str, cluster: list[str] | None, *, alone: bool) -> None:
        """Choose the members of the new cluster, unless `cluster` names them. Raises ClickException."""
        if (node := installed.node()) is None or not (systemd.UNIT_DIRECTORY / systemd.NODE).exists():
            install = f"raft-chat service install --options-from {shlex.quote(source)}"
            raise click.UsageError(f"no node is installed here: first run `{install}`")
        if not os.access(systemd.CONFIG, os.W_OK):
            raise click.ClickException("Only root can restore the installed node: run this command with sudo.")
        self._configured = {each: url for each, url in enumerate(node.cluster, 1) if url}
        if node.id not in self._configured or not os.path.isabs(node.data_dir):
            raise click.ClickException(f"{systemd.CONFIG} needs an absolute data-dir, and the URL of node {node.id}.")
        self.node, self._source, self._url = node, source, self._configured[node.id]
        self._directory = Path(node.data_dir).resolve()
        self._latest = systemd.backups_folder() / LATEST
        self._drops_members = alone
        self._source_id, self._replaced_id = _cluster_id(source), _cluster_id(node.data_dir)
        self._kept: Path | None = None
        """Where the replaced directory is now."""
        members, voters = self._members_in(node.data_dir) or self._members_in(source) or ({}, {})
        self._former_members = self._configured | members
        if alone:
            self._members = {node.id: self._url}
        elif cluster is not None:
            self._members = {each: url for each, url in enumerate(cluster, 1) if url}
        elif members:
            self._members = {**voters, node.id: self._url}
            self._drops_members = len(self._members) < len(members)
        else:  # The configuration comes last, because it lacks the members that have joined after this one.
            self._members = self._configured
        if self._members.get(node.id) != self._url:
            raise click.UsageError(
                f"this server is installed as node {node.id} at {self._url}, and --cluster does not have it there. "
                "Correct --cluster, or first change the installation with `raft-chat service install`"
            )
        self.cluster = format_cluster(self._members).split(",")

    def _members_in(self, directory: str) -> tuple[dict[int, str], dict[int, str]] | None:
        """Return the directory's members, and the voters among them. None if it is unreadable, or lacks this node."""
        with contextlib.suppress(StorageError, LogError, OSError, ValueError):
            if (own := identity.load(directory)) is not None:
                membership = newest_membership(directory, own)
                if membership.members.get(self.node.id) == self._url:
                    return dict(membership.members), dict(membership.voters)
        return None

    def used_id(self, epoch: int | None) -> int:
        """Return the highest ID that the node's directory or newest nightly backup shows.

        `epoch`: the one that another server's restore has printed, if any.
        """
        directory = str(self._directory)
        with contextlib.suppress(StorageError, OSError):
            own = identity.load(directory)
            has_voted = any(slot is not None and slot.vote for slot in hard_state.read_slots(directory))
            if own is not None and own.epoch == epoch and not has_voted:
                return 0  # An earlier attempt at this restore, such as one with the wrong copy.
        return max(map(id_gap.used_id_in, (directory, str(self._latest))))

    @contextlib.contextmanager
    def replacing(self, *, yes: bool) -> Iterator[str]:
        """Yield where to restore to. Only if the block succeeds does that become the node's data directory."""
        directory, user = self._directory, systemd.account()
        self._require_stopped()
        self._ask_if_outdated(yes)
        self._ask_if_chat_serves(yes)
        names = set(os.listdir(directory)) - {LOST_AND_FOUND} if directory.exists() else set()
        is_mounted = os.path.ismount(directory)
        if is_mounted and names and identity.RESTORING not in names:
            raise StorageError(f"{directory} is a mount point, and cannot be set aside: move its files elsewhere first")
        new = directory if is_mounted else directory.with_name(f".{directory.name}.restoring")
        if Path(self._source).resolve().is_relative_to(new):
            raise StorageError(f"the restore writes to {new}: move the copy away from there")
        candidates = (Path(f"{directory}.old{number if number > 1 else ''}") for number in count(1))
        old = next(each for each in candidates if not os.path.lexists(each))
        output.echo(f"Restoring the installed node {self.node.id} in {directory}. The members will be:")
        for node, url in sorted(self._members.items()):
            output.echo(f"  {node}  {url}")
        if systemd.is_running():
            systemd.run("systemctl", "stop", systemd.NODE)  # It may be between two attempts to start.
        if is_mounted:
            yield str(new)
            self._prepare(new, user.pw_uid, user.pw_gid)
            return
        shutil.rmtree(new, ignore_errors=True)  # A restore that was killed may have left it.
        try:
            new.mkdir(0o700)
            yield str(new)
            self._require_stopped()
            # The node would stay a member of its cluster, and forget the entries that it has acknowledged.
            if _cluster_id(str(new)) == self._replaced_id and hard_state.was_written(str(directory)):
                raise StorageError(_RESTORED_ALREADY)
            self._copy_keys(new)
            self._prepare(new, user.pw_uid, user.pw_gid)
            if directory.exists() and os.listdir(directory):
                self._kept = directory.rename(old)
                output.echo(f"Kept the previous directory as {old}")
            new.rename(directory)
            sync_directory(str(directory.parent))
        finally:
            shutil.rmtree(new, ignore_errors=True)

    def _require_stopped(self) -> None:
        # Not by `DirectoryLock`, which writes to a directory that has to stay as it is.
        with contextlib.suppress(FileNotFoundError), (self._directory / lock_file.FILE_NAME).open("rb") as file:
            try:
                fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
            except BlockingIOError:
                raise StorageError("the node is running: first run `systemctl stop raft-chat` on each server") from None

    def _ask_if_outdated(self, yes: bool) -> None:
        """Say if the service has a newer backup, and ask whether to go on if the newest was meant. Raises Abort."""
        source, latest = Path(os.path.abspath(self._source)), self._latest
        if not latest.exists() or source.samefile(latest):
            return
        own_ms, newest_ms = last_time_ms(self._source), last_time_ms(str(latest))
        if not 0 < own_ms < newest_ms or is_empty(str(latest)):
            return
        output.echo("The service has a newer backup than this one:", err=True)
        output.echo(f"  {rfc3339(own_ms).decode()}  {self._source}", err=True)
        output.echo(f"  {rfc3339(newest_ms).decode()}  {latest}", err=True)
        if source.name == LATEST and not re.fullmatch(UPGRADE_BACKUP_NAME, source.parent.name) and not yes:
            require_consent("Restore the older one?")

    def _ask_if_chat_serves(self, yes: bool) -> None:
        """Warn if another member still has a leader, and on a terminal ask whether to continue. Raises Abort."""
        try:
            security = security_of(self._url, known_options(str(self._directory), self.node, {}))
        except (OSError, StorageError, NodeFailed, click.ClickException) as error:
            output.say(f"The other members were not asked whether they still serve the chat: {error}", err=True)
            return
        places = [Place(node, url) for node, url in self._former_members.items() if node != self.node.id]
        for place, view in views_of(places, self.node.id, security).items():
            if view.standing.has_leader and view.cluster_id in (self._source_id, self._replaced_id):
                output.say(f"{place} {_STILL_SERVES}", err=True)
                if not yes:
                    require_consent("Restore all the same?")
                return

    def revived(self, last_index: int) -> list[str]:
        """After the restore, list the later changes of accounts that the replaced directory has, one line each."""
        is_same_chat = self._source_id and self._source_id == self._replaced_id
        return revived(str(self._directory), last_index, str(self._kept)) if self._kept and is_same_chat else []

    def _copy_keys(self, new: Path) -> None:
        """Copy the files that the node needs from its old directory and that no backup has, such as a cluster key."""
        paths = {self._directory / name for name in (joined.FILE_NAME, *joined.COPIES.values())}
        for name, value in self.node.options.items():
            if isinstance(installed.NODE_OPTIONS[name].type, GivenPath):
                paths.add(Path(value).parent.resolve() / Path(value).name)
        for path in paths:
            if path.is_relative_to(self._directory) and path.is_file():
                copy = new / path.relative_to(self._directory)
                copy.parent.mkdir(parents=True, exist_ok=True)
                shutil.copy2(path, copy, follow_symlinks=False)

    def _prepare(self, new: Path, uid: int, gid: int) -> None:
        """Give the restored directory to the service's account, and make the configuration fit it."""
        for path in [*new.rglob("*"), new]:
            os.lchown(path, uid, gid)
        os.sync()  # Make the new owners and the copied keys durable.
        # A single node refuses to start with a longer list.
        if not self._configured.items() <= self._members.items():
            installed.set_cluster(self._members)
            output.echo(f"Wrote the members to {systemd.CONFIG}")

    def start(self, *, is_closed: bool) -> None:
        """Start the node, and say what is left to do."""
        options = self.node.options
        steps = ["systemd does not run here. The node starts at the next boot."]
        if systemd.is_running() and len(self._members) == 1:
            start_service()
            steps = ["The node is ready."]
        elif systemd.is_running():
            systemd.run("systemctl", "start", "--no-block", systemd.NODE)
            steps = ["The node starts. `raft-chat status --wait` returns when all members are up."]
        if len(self._members) > 1:
            steps.append("Each member needs the same restore. If the others are lost, restore again with --alone.")
        if self._drops_members:
            steps.append(_JOIN_AGAIN)
        if options.get("domain"):
            steps.append("Check the records with `raft-chat dns`, then run `raft-chat certificate order`.")
        if not is_closed and options.get("auth", "required" if options.get("domain") else "") != "required":
            steps.append("The restored team is not closed. `raft-chat team close` closes it.")
        for step in steps:
            output.say("", step)

"""`raft-chat restore SRC`: creates a new cluster from a copy of a data directory. See `backup/restore.py`."""

from __future__ import annotations

import secrets
import shlex
from collections.abc import Collection
from contextlib import nullcontext

import click

from raftchat.backup.directory_writer import NewCluster
from raftchat.backup.restore import Restored
from raftchat.backup.restore import restore as restore_directory
from raftchat.backup.uploaded_files import COPY_AGAIN
from raftchat.cli import bucket_reliance, file_errors, former_options, output
from raftchat.cli.node_options import check_new_cluster, data_dir_of, new_cluster_option, new_id_option
from raftchat.cli.param_types import GivenPath, Number
from raftchat.cli.restore_installed import InstalledRestore
from raftchat.cli.settings import option, typed_values
from raftchat.cli.start_line import tell_start
from raftchat.common.units import rfc3339
from raftchat.datadir import pings, saved_options
from raftchat.datadir.id_gap import INDEX_MAX, SKIPPED_IDS
from raftchat.datadir.segment_files import new_segment_id

EPOCHS = 2**31
"""The epoch grows by a random number up to this, so two restores of one copy collide with a chance of 1 in EPOCHS."""
_ACCOUNTS = "accounts are as in the copy: disable again whoever has left since"

EPILOG = """
\b
The installed service, after `systemctl stop raft-chat` on each server:
  raft-chat restore ./monday --installed

\b
A single node without systemd:
  raft-chat restore ./monday --data-dir ./new --cluster http://127.0.0.1:12379
  raft-chat --id 1 --cluster http://127.0.0.1:12379 --port 12380 \\
    --data-dir ./new

\b
Three nodes: restore each from the same copy, the second and third with the
epoch that the first restore prints.
  raft-chat restore ./monday --id 1 --cluster URL1,URL2,URL3
  raft-chat restore ./monday --id 2 --cluster URL1,URL2,URL3 --epoch 12345
  raft-chat restore ./monday --id 3 --cluster URL1,URL2,URL3 --epoch 12345

SRC may be a backup, the directory of a stopped node, or a copy (cp -a, rsync, tar) of a running one. Nodes of the old
cluster are not changed, and refuse the new nodes. Clients see a new epoch. If a restore is interrupted, its directory
is unusable: run the same command again.

A copy of a running node may end with posts whose files were uploaded while it was made. The restore then ends before
the first of them, and says so. It has everything that was acknowledged before the copy began.

Exit codes: 0 done, 2 wrong usage, 3 cannot read or write, 4 the copy is corrupt: file and reason are named. With
--up-to-fault, everything readable before and after a fault is restored, and the losses are listed.
"""


@click.command(epilog=EPILOG, short_help="Create a new cluster from a copy.")
@click.argument("source", metavar="SRC", type=GivenPath(exists=True, file_okay=False))
@click.option(
    "--installed",
    is_flag=True,
    help="Restore the node of `raft-chat service install` with its id, members and data directory, and start it. The "
    "previous directory is kept. Needs root.",
)
@click.option("--alone", is_flag=True, help="With --installed: make this node the only member.")
@click.option(
    "--yes",
    is_flag=True,
    help="With --installed: go on if other members still serve the chat, or if the service has a newer `latest`.",
)
@new_id_option
@new_cluster_option
@option(
    "--data-dir",
    type=GivenPath(file_okay=False),
    help="The new data directory. It must be empty or not exist.  [default: ./raft-chat-<id>]",
)
@click.option("--epoch", type=Number(2, 2**53), help="The epoch that the first node's restore printed.")
@click.option(
    "--ids-above",
    metavar="ID",
    type=Number(1, INDEX_MAX),
    help="A message ID from after the last restore or recover, if the copy is older than that. New IDs skip its range. "
    "--installed finds it itself.",
)
@click.option("--up-to-fault", is_flag=True, help="Skip what cannot be read or applied.")
@click.option("--up-to-entry", metavar="N", type=Number(1, 2**63 - 1), help="The last entry of the copy to take.")
@click.option(
    "--without-entry",
    "without",
    metavar="N",
    multiple=True,
    type=Number(1, 2**63 - 1),
    help="Leave out an entry that cannot be applied. May be repeated.",
)
@click.option(
    "--no-retention",
    is_flag=True,
    help="Drop the copy's retention policies and audit limit, and keep its trash for good. Otherwise they are paused.",
)
def restore(
    source: str,
    installed: bool,
    alone: bool,
    yes: bool,
    node_id: int,
    cluster: list[str],
    data_dir: str | None,
    epoch: int | None,
    ids_above: int | None,
    up_to_fault: bool,
    up_to_entry: int | None,
    without: tuple[int, ...],
    no_retention: bool,
) -> None:
    """Create the data directory for one node of a new cluster, with the messages, rooms and policies of a copy."""
    output.setup_logging("restore")
    service = _service(source, cluster, installed=installed, alone=alone)
    if service is None:
        check_new_cluster(node_id, cluster)
    else:
        node_id, cluster, data_dir = service.node.id, service.cluster, service.node.data_dir
    target = data_dir_of(data_dir, node_id)
    with file_errors.exit_on_error():
        used_id = 0 if service is None else service.used_id(epoch)
    # The first server chooses the gap together with the epoch. The others must take it as it is.
    ids_above = max(ids_above or 0, used_id if epoch is None else 0)
    new = NewCluster(
        node_id,
        cluster,
        lambda old: epoch if epoch is not None else old + 1 + secrets.randbelow(EPOCHS),
        new_segment_id,
        retention=not no_retention,
        ids_above=ids_above,
        used_id=used_id,
    )
    with (
        file_errors.exit_on_error(),
        nullcontext(target) if service is None else service.replacing(yes=yes) as directory,
        output.progress(f"Restoring {source}") as on_progress,
    ):
        made = restore_directory(
            source, directory, new, on_progress, up_to_fault=up_to_fault, up_to_entry=up_to_entry, without=without
        )
    _report(made, target, was_cut=up_to_entry is not None)
    _report_pings(target, service.node.options if service else ())
    _report_ids(made, max(ids_above, used_id), is_installed=installed)
    flags = _flags_for_others(made, ids_above, up_to_fault=up_to_fault, no_retention=no_retention)
    flags = ["--cluster", ",".join(cluster), *flags, "--epoch", str(made.identity.epoch)]
    if service is not None:
        _start_service(service, made, target, flags if epoch is None and sum(map(bool, cluster)) > 1 else [])
        return
    if epoch is None:
        place = " --data-dir DIR" if data_dir else ""
        for other in range(1, len(cluster) + 1):
            if other != node_id:
                command = ["raft-chat", "restore", source, "--id", str(other), *flags]
                output.echo(f"node {other}: {shlex.join(command)}{place}")
    tell_start(node_id, cluster, target, is_closed=made.is_closed)
    former_options.tell(target)
    output.echo(_ACCOUNTS)
    _report_verdict(made, source)


def _flags_for_others(made: Restored, ids_above: int, *, up_to_fault: bool, no_retention: bool) -> list[str]:
    """Return the flags with which the other nodes restore the same state from this copy."""
    flags = [flag for flag, given in (("--up-to-fault", up_to_fault), ("--no-retention", no_retention)) if given]
    if made.left_out or made.lost_files:
        # Where a copy ends by itself depends on its files' times, which may be lost on the way to the other servers.
        flags += ["--up-to-entry", str(made.last_index)]
    for entry in made.without:
        flags += ["--without-entry", str(entry.index)]
    if made.skipped_ids > SKIPPED_IDS:
        flags += ["--ids-above", str(ids_above)]
    return flags


def _start_service(service: InstalledRestore, made: Restored, target: str, flags_for_others: list[str]) -> None:
    """Print what is left to do, and start the restored service. `flags_for_others` is empty for a single server."""
    output.echo(_ACCOUNTS)
    for line in service.revived(made.last_index):
        output.echo(f"  since then, {line}", is_bad=True)
    former_options.tell(target, service.node.options)
    if flags_for_others:
        # The other servers' own backups have the same path, but are other copies.
        click.echo("\nOn each other server, stop the node, bring this copy there as ./best, and run:")
        output.echo(f"  raft-chat restore ./best --installed {shlex.join(flags_for_others)}")
    service.start(is_closed=made.is_closed)


def _report(made: Restored, target: str, *, was_cut: bool) -> None:
    """Print what was restored, lost and turned off. `was_cut`: the user has chosen the last entry."""
    for fault in made.faults:
        output.echo(f"not used: {fault}")
    for loss in [*made.lost, *made.lost_files]:
        output.echo(f"lost: {loss}", is_bad=True)
    for entry in made.without:
        output.echo(f"left out: {entry}", is_bad=True)
    if made.lost_files:
        output.echo(f"files missing: {len(made.lost_files)} (for each: {COPY_AGAIN})")
    if made.left_out and not was_cut:
        output.echo(
            f"entries left out: {made.left_out}. To take them without their files, restore with "
            f"--up-to-entry {made.last_index + made.left_out}"
        )
    if made.lost:
        output.echo(f"messages known to be missing: {made.missing}")
    output.echo(
        f"{target}: {made.messages} messages in {made.rooms} rooms, up to entry {made.last_index} "
        f"({made.ends_because}); cluster {made.identity.cluster_id}, epoch {made.identity.epoch}"
    )
    if made.last_time_ms:
        output.echo(f"the chat is as of {rfc3339(made.last_time_ms).decode()}, the time of that entry")
    for line in made.ended:
        output.echo(line)
    bucket_reliance.tell_after_restore(made.in_bucket)


def _report_verdict(made: Restored, source: str) -> None:
    """Print the answer that a drill is made for."""
    if not made.is_whole:
        output.echo(f"{source} was restored only in part, or has faults: see above", is_bad=True)
    elif made.in_bucket is not None and (made.in_bucket.files or made.in_bucket.unrecorded):
        output.echo(f"{source} is good: it was restored whole, but the bucket was not asked for its files")
    else:
        output.echo(f"{source} is good: it was restored whole")


def _report_pings(target: str, installed: Collection[str]) -> None:
    """Print that pings are paused, unless the copy's options and the `installed` ones show that there are none."""
    former = saved_options.load(target, saved_options.FORMER)
    if not former or "ping-url" in {*former, *installed}:
        output.echo(f"paused: pings of --ping-url; unless this is a drill, delete {target}/{pings.PAUSED}")


def _report_ids(made: Restored, used_id: int, *, is_installed: bool) -> None:
    """Print if IDs will be given twice, or else what a later restore must be told to avoid that."""
    last_id = made.last_index + made.skipped_ids
    if used_id > last_id:
        reason = "the copy is older than version 0.6.0, or no more IDs can be skipped"
        output.echo(f"IDs up to {used_id} may be given again: {reason}", is_bad=True)
    elif made.skipped_ids and not is_installed:
        output.echo(f"unless this is a drill, a later restore of this copy needs --ids-above {last_id}")


def _service(source: str, cluster: list[str], *, installed: bool, alone: bool) -> InstalledRestore | None:
    """Prepare the restore of the installed node, if that is asked for. Raises ClickException."""
    given = typed_values(click.get_current_context())
    if not installed:
        if alone:
            raise click.UsageError("--alone needs --installed; without that, name one node in --cluster")
        return None
    for name in ("id", "data-dir", *["cluster"] * alone):
        if name in given:
            raise click.UsageError(f"--installed{' --alone' * alone} decides that itself: leave out --{name}")
    with file_errors.exit_on_error():
        return InstalledRestore(source, cluster if "cluster" in given else None, alone=alone)

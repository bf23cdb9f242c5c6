"""`raft-chat trust DIRECTORY`: declares a copied data directory complete. See `datadir/incarnation.py`."""

from __future__ import annotations

import os
import select
from contextlib import ExitStack, closing, suppress

import click

from raftchat.backup.bucket_files import uses_bucket
from raftchat.backup.copies import Copy
from raftchat.cli import file_errors, output
from raftchat.cli.param_types import GivenPath
from raftchat.cli.peer_access import NotAsked, fellow_views
from raftchat.common.units import format_duration, parse_duration_ms
from raftchat.config import Config
from raftchat.datadir import identity, incarnation, lock_file, removed, run_mark, saved_options, trusted_copy
from raftchat.datadir.cluster_view import Standing
from raftchat.datadir.errors import StorageError
from raftchat.datadir.lock import DirectoryLock
from raftchat.node.takeover import survivor
from raftchat.node.takeover.verdict import Place

EPILOG = """
\b
  systemctl stop raft-chat                  on every machine
  raft-chat trust /var/lib/raft-chat
  systemctl start raft-chat

A node whose directory is a copy must recover from the other nodes before it votes, and a single node does not start on
one. Use this command for directories that were moved or copied while all nodes were stopped, or that only look like
copies after a system change. Logins and tokens go on. Trusting a majority of the nodes is enough.

A copy that is older than its node's last write lacks acknowledged messages, and trusting it may lose them on all nodes.
So the command asks the other members, and trusts nothing while one has a leader, or votes and has newer entries. If
they are stopped, it cannot know: for such a copy, create a new cluster with raft-chat restore.

Exit codes: 0 done, 2 wrong usage, 3 the node runs, or this directory has to recover or is outdated, 4 corrupt data.
"""

_WAIT_ELECTION_TIMEOUTS = 3
"""How long to wait for a member to notice that its leader is gone. That takes up to two election timeouts."""
_ONLY_READS = (
    "It only reads the bucket, because its original may still run. If this copy replaces the original, run `raft-chat "
    "bucket claim` once every node that you trusted has started."
)


@click.command(epilog=EPILOG, short_help="Accept a copied data directory as the original.")
@click.argument("directory", type=GivenPath(exists=True, file_okay=False))
def trust(directory: str) -> None:
    """Declare that a stopped node's DIRECTORY holds everything the node ever stored, although it looks like a copy."""
    output.setup_logging("trust")
    with file_errors.exit_on_error():
        if identity.load(directory) is None:
            raise StorageError(f"{directory} is not the data directory of a node: it has no identity file")
        with closing(DirectoryLock(directory)), ExitStack() as stack:
            stack.callback(_chown_to_owner, directory)  # Also after a refusal: root's files would block the node.
            is_copy = incarnation.resume(directory).recovering in incarnation.LOOKS_COPIED
            serving = _serving_member(directory) if is_copy else None
            if shares_bucket := is_copy and serving is None and uses_bucket(directory):
                trusted_copy.store(directory)
            trusted = serving is None and incarnation.trust(directory) | run_mark.remove(directory)
    if serving is not None:
        output.say(f"{directory}: nothing to do. {serving} has a leader, so start this node, and it recovers.")
        return
    if os.path.exists(os.path.join(directory, removed.FILE_NAME)):
        output.say(f"{directory}: the node is no member any more. {removed.how_to_return(directory)}.")
        return
    click.echo(
        f"{directory}: the node counts as soon as it is started"
        if trusted
        else f"{directory}: nothing to do, as it is no copy: the node counts as it is"
    )
    if shares_bucket:
        output.say(_ONLY_READS, err=True)


def _serving_member(directory: str, before_wait: dict[Place, Standing] | None = None) -> Place | None:
    """Return a serving member from which this node can recover, or None.

    Raises StorageError if recovery is impossible, and another member has entries that this copy lacks.
    `before_wait`: the standings of an earlier round. They still count for a member that has fallen silent.
    """
    try:
        views = fellow_views(directory)
    except NotAsked as error:
        output.say(f"Could not ask the other members whether they have newer data: {error}", err=True)
        if before_wait is None:
            return None
        views = {}
    voters = survivor.read(directory).membership.voters
    standings = {place: view.standing for place, view in views.items() if place.node in voters}
    complete = {place: each for place, each in standings.items() if not each.is_recovering}
    serving = next((place for place, view in views.items() if view.standing.has_leader), None)
    if serving is not None and 2 * len(complete) > len(voters):
        return serving
    if serving is not None and len(complete) == len(standings):
        if before_wait is not None:
            return serving
        # Only a minority answers, and its leader may depend on this node, which may have stopped a moment ago.
        _sleep_until_noticed(directory, serving)
        return _serving_member(directory, standings)
    standings = (before_wait or {}) | standings
    best = next(Copy(directory).candidates(), None)
    newer = [place for place, each in standings.items() if best and each.log_end > (best.last_term, best.last_index)]
    newest = max(newer, key=lambda place: (not standings[place].is_recovering, standings[place].log_end), default=None)
    if newest is not None and standings[newest].is_recovering:  # Copies made together may end at different entries.
        output.say(
            f"Warning: {newest} has a more recent copy. Run `raft-chat trust` there too, before you start this node.",
            err=True,
        )
    elif newest is not None:
        raise StorageError(
            f"{newest} has entries that this copy lacks, and too few nodes are left to recover from. To keep those "
            "entries, run `raft-chat recover` there. If all nodes were copied while they were stopped, stop that node, "
            "and repeat this command"
        )
    return None


def _sleep_until_noticed(directory: str, serving: Place) -> None:
    """Sleep long enough for a member to notice that its leader is gone, or that it leads without a majority."""
    try:
        timeout_ms = parse_duration_ms(str(saved_options.load(directory).get("election-timeout")), "ms")
    except ValueError:
        timeout_ms = Config().election_timeout_ms
    wait_ms = _WAIT_ELECTION_TIMEOUTS * timeout_ms
    output.say(
        f"Too few members answer. Waiting {format_duration(wait_ms)} to see if {serving} keeps its leader.", err=True
    )
    select.select([], [], [], wait_ms / 1000)  # `time.sleep` fails under libfaketime, which the tests of clocks use.


def _chown_to_owner(directory: str) -> None:
    """When run as root, give the written files to the directory's owner."""
    if os.geteuid() == 0:
        owner = os.stat(directory)
        for name in (incarnation.FILE_NAME, lock_file.FILE_NAME, trusted_copy.FILE_NAME):
            with suppress(FileNotFoundError):
                os.chown(os.path.join(directory, name), owner.st_uid, owner.st_gid)

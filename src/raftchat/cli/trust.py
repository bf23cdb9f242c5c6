"""`raft-chat trust DIRECTORY`: declares a copied data directory complete. See `datadir/incarnation.py`."""

from __future__ import annotations

import os
from contextlib import closing

import click

from raftchat.backup.copies import Copy
from raftchat.cli import output
from raftchat.cli.param_types import GivenPath
from raftchat.cli.peer_access import NotAsked, fellow_views
from raftchat.datadir import identity, incarnation, lock, removed
from raftchat.datadir.errors import StorageError
from raftchat.datadir.lock import DirectoryLock
from raftchat.node.takeover.verdict import Place

EPILOG = """
\b
  systemctl stop raft-chat                  on every machine
  raft-chat trust /var/lib/raft-chat
  systemctl start raft-chat

A node whose directory is a copy must recover from the other nodes before it votes. If all nodes recover at once, there
is no leader. Use this command for directories that were copied while all nodes were stopped, or that only look like
copies after a system change. Trusting a majority of them is enough.

A copy that is older than its node's last write lacks acknowledged messages, and trusting it may lose them on all nodes.
So the command asks the other members, and trusts nothing while one has a leader or newer entries. If they are stopped,
it cannot know: for such a copy, create a new cluster with raft-chat restore.

Exit codes: 0 done, 2 wrong usage, 3 the node runs, or this directory has to recover or is outdated, 4 corrupt data.
"""


@click.command(epilog=EPILOG, short_help="Accept a copied data directory as the original.")
@click.argument("directory", type=GivenPath(exists=True, file_okay=False))
def trust(directory: str) -> None:
    """Declare that a stopped node's DIRECTORY holds everything the node ever stored, although it looks like a copy."""
    output.setup_logging("trust")
    with output.exit_on_error():
        if identity.load(directory) is None:
            raise StorageError(f"{directory} is not the data directory of a node: it has no identity file")
        with closing(DirectoryLock(directory)):
            is_copy = incarnation.resume(directory).recovering in incarnation.LOOKS_COPIED
            serving = _serving_member(directory) if is_copy else None
            trusted = serving is None and incarnation.trust(directory)
            _chown_to_owner(directory)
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


def _serving_member(directory: str) -> Place | None:
    """Return a member from whose cluster this node can recover. Raises StorageError if the copy is known to be old."""
    try:
        views = fellow_views(directory)
    except NotAsked as error:
        output.say(f"The other members were not asked whether they have gone on: {error}", err=True)
        return None
    standings = {place: view.standing for place, view in views.items() if view.standing is not None}
    complete = {place: each for place, each in standings.items() if not each.is_recovering}
    serving = next((place for place, each in standings.items() if each.has_leader), None)
    if serving is not None and (len(complete) == len(standings) or 2 * len(complete) > len(views[serving].members)):
        return serving
    best = next(Copy(directory).candidates(), None)
    newest = max(complete, key=lambda place: complete[place].log_end, default=None)
    if newest is not None and best is not None and complete[newest].log_end > (best.last_term, best.last_index):
        raise StorageError(
            f"{newest} has entries that this copy lacks, and too few nodes are left to recover from. To go on with "
            "all that it has, run `raft-chat recover` there. If all nodes were copied while they were stopped, stop "
            "that node, and repeat this command"
        )
    return None


def _chown_to_owner(directory: str) -> None:
    """When run as root, give the written files to the directory's owner."""
    if os.geteuid() == 0:
        owner = os.stat(directory)
        for name in (incarnation.FILE_NAME, lock.FILE_NAME):
            os.chown(os.path.join(directory, name), owner.st_uid, owner.st_gid)

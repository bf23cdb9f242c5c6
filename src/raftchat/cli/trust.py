"""`raft-chat trust DIRECTORY`: declares a copied data directory complete. See `datadir/incarnation.py`."""

from __future__ import annotations

import os
from contextlib import closing

import click

from raftchat.cli import output
from raftchat.cli.param_types import GivenPath
from raftchat.datadir import identity, incarnation, lock
from raftchat.datadir.errors import StorageError
from raftchat.datadir.lock import DirectoryLock

EPILOG = """
\b
  systemctl stop raft-chat                  on every machine
  raft-chat trust /var/lib/raft-chat
  systemctl start raft-chat

A node whose directory is a copy must recover from the other nodes before it votes. If all nodes recover at once, there
is no leader. Use this command for directories that were copied while all nodes were stopped, or that only look like
copies after a system change. Trusting a majority of them is enough.

NEVER trust a copy if its node has written anything since the copy was made: messages acknowledged since then may be
lost on all nodes. Start the node without this command, and it recovers. Or create a new cluster from the best copy with
raft-chat restore.

Exit codes: 0 done, 2 wrong usage, 3 the node runs, or this directory has to recover, 4 corrupt data.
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
            trusted = incarnation.trust(directory)
            _chown_to_owner(directory)
    click.echo(
        f"{directory}: the node counts as soon as it is started"
        if trusted
        else f"{directory}: nothing to do, as it is no copy: the node counts as it is"
    )


def _chown_to_owner(directory: str) -> None:
    """When run as root, give the written files to the directory's owner."""
    if os.geteuid() == 0:
        owner = os.stat(directory)
        for name in (incarnation.FILE_NAME, lock.FILE_NAME):
            os.chown(os.path.join(directory, name), owner.st_uid, owner.st_gid)

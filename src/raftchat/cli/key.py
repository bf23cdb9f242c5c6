"""`raft-chat key new`: creates the key with which nodes authenticate each other. See `peers/key_proof.py`."""

from __future__ import annotations

import os
import secrets

import click

from raftchat.cli import output
from raftchat.cli.param_types import GivenPath
from raftchat.console.exits import RUNTIME
from raftchat.peers import key_file
from raftchat.peers.key_proof import KEY_SIZE_BYTES

EPILOG = """
\b
Examples:
  raft-chat key new cluster.key
  raft-chat --id 1 --cluster … --cluster-key-file cluster.key

All nodes need the same key: create it once, then copy it.
"""


@click.group(epilog=EPILOG)
def key() -> None:
    """Create the cluster key."""


@key.command(epilog=EPILOG, short_help="Create a new key, in FILE or on standard output.")
@click.argument("file", required=False, type=GivenPath(dir_okay=False))
def new(file: str | None) -> None:
    """Create a new key, in a FILE that only its owner can read, or on standard output."""
    made = secrets.token_bytes(KEY_SIZE_BYTES)
    if file is None:
        click.echo(made.hex())
        return
    try:
        key_file.make(os.path.abspath(file), made)
    except OSError as error:
        remedy = "; it is kept, because all nodes need the same key" if isinstance(error, FileExistsError) else ""
        if isinstance(error, PermissionError):
            remedy = "; run this command with sudo, or name another folder"
        output.echo(f"raft-chat: {file}: {error.strerror}{remedy}", err=True)
        raise SystemExit(RUNTIME) from None
    output.echo(f"{file} has a new key. Copy it to all nodes, and start each with --cluster-key-file.", err=True)

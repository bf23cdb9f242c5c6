"""`raft-chat version`: prints the versions of raft-chat and Python, for bug reports."""

from __future__ import annotations

import platform

import click

from raftchat import __version__


@click.command(epilog="\b\nExample:\n  raft-chat version")
def version() -> None:
    """Show the version."""
    click.echo(f"raft-chat {__version__} ({platform.python_implementation()} {platform.python_version()})")

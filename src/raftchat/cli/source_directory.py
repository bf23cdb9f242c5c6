"""Chooses the data directory that a command reads if the user names none."""

from __future__ import annotations

import os

import click

from raftchat.cli import output, systemd
from raftchat.cli.node_options import data_dir_of, existing_data_dir
from raftchat.cli.settings import typed_values

SOURCE_DEFAULT = "[default: ./raft-chat-<id> if it exists, else the installed node's]"


def source_directory(data_dir: str | None, node_id: int) -> str:
    """Return the directory to read. Raises ClickException if there is none, or the user may not read it."""
    if data_dir is not None or not systemd.CONFIG.exists():
        return existing_data_dir(data_dir, node_id)
    if os.path.isdir(local := data_dir_of(None, node_id)):
        if (service := installed_directory()) and os.path.realpath(service) != os.path.realpath(local):
            output.echo(f"Reading ./{local}. For the installed node, name {service}.", err=True)
        return local
    from raftchat.cli import installed  # Imported late: it loads all options of a node.

    node = installed.node()
    if node is None or ("id" in typed_values(click.get_current_context()) and node_id != node.id):
        return existing_data_dir(None, node_id)
    if os.path.isdir(node.data_dir) and not os.access(node.data_dir, os.R_OK | os.X_OK):
        raise click.ClickException(f"You may not read {node.data_dir}: run this command with sudo.")
    return existing_data_dir(node.data_dir, node_id)


def installed_directory() -> str:
    """Return the installed node's data directory. Empty if there is none, or its options cannot be read."""
    if not systemd.CONFIG.exists():
        return ""
    from raftchat.cli import installed  # Imported late: it loads all options of a node.

    try:
        node = installed.node()
    except click.ClickException:
        return ""
    return "" if node is None else node.data_dir

"""Chooses the data directory that a command reads if the user names none."""

from __future__ import annotations

import os

import click

from raftchat.cli import admin_sockets, systemd
from raftchat.cli.node_options import data_dir_of, existing_data_dir
from raftchat.cli.settings import typed_values
from raftchat.datadir import freshness

SOURCE_DEFAULT = "[default: ./raft-chat-<id> or the installed node's, if only one can be meant]"


def source_directory(data_dir: str | None, node_id: int) -> str:
    """Return the directory to read. Raises ClickException if there is none or several, or the user may not read it."""
    if data_dir is None and os.path.isdir(local := data_dir_of(None, node_id)):
        _require_only_candidate(local, node_id)
        return local
    if data_dir is not None or not systemd.has_config():
        return existing_data_dir(data_dir, node_id)
    from raftchat.cli import installed  # Imported late: it loads all options of a node.

    node = installed.node()
    if node is None or ("id" in typed_values(click.get_current_context()) and node_id != node.id):
        return existing_data_dir(None, node_id)
    if os.path.isdir(node.data_dir) and not os.access(node.data_dir, os.R_OK | os.X_OK):
        raise click.ClickException(f"You may not read {node.data_dir}: run this command with sudo.")
    return existing_data_dir(node.data_dir, node_id)


def _require_only_candidate(local: str, node_id: int) -> None:
    """Raise UsageError if no node runs on `local`, and this machine has another that may be meant."""
    if freshness.has_node(local):
        return
    if systemd.has_config():
        if (service := installed_directory()) and os.path.realpath(service) == os.path.realpath(local):
            return
        other = f"a node is installed{f' in {service}' if service else ''}"
    elif url := next((node.url for node in admin_sockets.running() if node.id == node_id), ""):
        other = f"another node {node_id} runs at {url}"
    else:
        return
    raise click.UsageError(f"no node runs on ./{local}, and {other}: name the directory that you mean with --data-dir")


def installed_directory() -> str:
    """Return the installed node's data directory. Empty if there is none, or its options cannot be read."""
    if not systemd.has_config():
        return ""
    from raftchat.cli import installed  # Imported late: it loads all options of a node.

    try:
        node = installed.node()
    except click.ClickException:
        return ""
    return "" if node is None else node.data_dir

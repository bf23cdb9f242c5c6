"""Reads and updates the configuration of the node that `raft-chat service install` has set up on this machine."""

from __future__ import annotations

import json
import os
import tomllib
from collections.abc import Mapping
from pathlib import Path
from typing import Any, NamedTuple

import click

from raftchat.cli import systemd
from raftchat.cli.node_options import data_dir_of
from raftchat.cli.serve import serve
from raftchat.cli.settings import normalized_name
from raftchat.common import text_files
from raftchat.common.units import format_cluster

NODE_OPTIONS = {
    option.opts[0].removeprefix("--"): option
    for option in serve.params
    if isinstance(option, click.Option) and option.expose_value
}
"""The options of `raft-chat serve`, by their names in the configuration file."""


class InstalledNode(NamedTuple):
    id: int
    cluster: list[str]
    """The peer URLs in the file. They lack the members that joined later."""
    data_dir: str
    options: dict[str, Any]
    """All options as the file has them, without defaults."""


def options() -> dict[str, Any]:
    """Return the options as the file has them, or none without a file. Raises ClickException if it is invalid."""
    if not systemd.has_config():
        return {}
    if not os.access(systemd.CONFIG, os.R_OK, effective_ids=True):
        raise click.ClickException(f"Only root can read {systemd.CONFIG}: run this command with sudo.")
    try:
        written = tomllib.loads(text_files.read(str(systemd.CONFIG)))
    except text_files.Unreadable as error:
        raise click.ClickException(str(error)) from None
    except tomllib.TOMLDecodeError as error:
        raise click.ClickException(f"{systemd.CONFIG}: {error}") from None
    spelled = {normalized_name(name): name for name in NODE_OPTIONS}
    if unknown := [name for name in written if normalized_name(name) not in spelled]:
        raise click.ClickException(f"{systemd.CONFIG}: there is no option {unknown[0]!r}")
    return {spelled[normalized_name(name)]: value for name, value in written.items()}


def node() -> InstalledNode | None:
    """Return the installed node, or None if there is none. Raises ClickException if its file is invalid."""
    if not systemd.has_config():
        return None
    written, context = options(), click.Context(serve)
    try:
        node_id, cluster = (
            NODE_OPTIONS[name].type_cast_value(context, written.get(name, NODE_OPTIONS[name].default))
            for name in ("id", "cluster")
        )
    except click.BadParameter as error:
        raise click.ClickException(f"{systemd.CONFIG}: {error.format_message()}") from None
    return InstalledNode(node_id, cluster, data_dir_of(written.get("data-dir"), node_id), written)


def set_cluster(members: Mapping[int, str]) -> None:
    """Write these members into the file, and keep the previous file as `.old`. Raises OSError, ClickException."""
    before, changed = systemd.CONFIG.read_bytes(), options() | {"cluster": format_cluster(members)}
    lines = [line for line in before.splitlines() if line.startswith(b"#")]
    lines += [f"{name} = {json.dumps(value, ensure_ascii=False)}".encode() for name, value in changed.items()]
    systemd.write(Path(f"{systemd.CONFIG}.old"), before)
    systemd.write(systemd.CONFIG, b"\n".join([*lines, b""]))

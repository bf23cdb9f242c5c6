"""Prints how to start the directory that an import or a restore has made."""

from __future__ import annotations

import os
import shlex

from raftchat.cli import output
from raftchat.cli.source_directory import installed_directory


def tell_start(node_id: int, cluster: list[str], data_dir: str, *, is_closed: bool) -> None:
    start = ["raft-chat", "--id", str(node_id), "--cluster", ",".join(cluster), "--data-dir", data_dir]
    output.echo(f"start it: {shlex.join(start)} --port PORT")
    if (service := installed_directory()) and os.path.realpath(service) != os.path.realpath(data_dir):
        output.echo(f"the installed service does not use this directory, but {service}")
    if is_closed:
        output.echo("the team is closed: only accounts get in, on every node")
    else:
        output.echo("the team is not closed; `raft-chat team close` closes it")

"""Prints how to start the directory that an import or a restore has made."""

from __future__ import annotations

import os
import shlex

from raftchat.cli import output
from raftchat.cli.source_directory import installed_directory


def tell_start(node_id: int, cluster: list[str], data_dir: str, *, is_closed: bool) -> None:
    """The command never lets strangers in. Neither an export nor a backup knows which `--auth` its nodes had."""
    start = ["raft-chat", "--id", str(node_id), "--cluster", ",".join(cluster), "--data-dir", data_dir]
    output.echo(f"start it: {shlex.join(start)}{'' if is_closed else ' --auth required'} --port PORT")
    if (service := installed_directory()) and os.path.realpath(service) != os.path.realpath(data_dir):
        output.echo(f"the installed service does not use this directory, but {service}")
    if is_closed:
        output.echo("the team is closed: only accounts get in, on every node")
    else:
        output.echo("the team is not closed: any node without --auth required lets strangers in", is_bad=True)
        output.echo("  to close it on all nodes, open Team settings › Team in the web client")

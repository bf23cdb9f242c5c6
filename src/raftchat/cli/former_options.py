"""Records a starting node's options for its backups, and tells after a restore which ones to give again."""

from __future__ import annotations

import logging
import os
from collections.abc import Collection

import click

from raftchat.cli import output
from raftchat.cli.param_types import GivenPath
from raftchat.cli.settings import typed_values
from raftchat.datadir import saved_options

log = logging.getLogger(__name__)

_OF_ONE_START = ("id", "cluster", "data-dir", "join", "join-token", "join-token-file", "peer-url")
"""A restore decides these anew, and a join token is a secret."""


def record(ctx: click.Context, data_dir: str) -> None:
    """Store the options of `raft-chat serve`, and log those that a restored node lacks. A full disk stops no start."""
    options = {name: value for name, value in typed_values(ctx).items() if name not in _OF_ONE_START}
    for param in ctx.command.params:
        if isinstance(param.type, GivenPath) and options.get(name := param.opts[0].removeprefix("--")):
            options[name] = os.path.abspath(os.path.expanduser(options[name]))
    try:
        # The file must not be empty, or a node without options would look like one whose options are unknown.
        saved_options.store(data_dir, {"port": ctx.params["port"]} | options)
    except OSError as error:
        log.warning("Backups will lack this node's options: cannot write to %s: %s", data_dir, error.strerror)
    if missed := saved_options.missed(data_dir):
        path = os.path.join(data_dir, saved_options.FORMER)
        log.warning("Before its restore, this node also had --%s. See %s", ", --".join(missed), path)


def tell(data_dir: str, installed: Collection[str] | None = None) -> None:
    """Print the options of the copied node. With `installed`, the service's options, only those that it lacks."""
    former = saved_options.load(data_dir, saved_options.FORMER)
    if not former:
        output.echo("this copy does not record its node's options: add them, such as keys and sign-on")
        return
    wanted = {name: value for name, value in former.items() if installed is None or name not in {*installed, "port"}}
    if not wanted:
        return
    how = "add those that you need" if installed is None else "add them with `raft-chat service install`, and restart"
    output.echo(f"the copied node also had these options; {how}:", is_bad=installed is not None)
    for flag in saved_options.as_flags(wanted):
        output.echo(f"  {flag}")
    if any(name in saved_options.SECRET or name.endswith(("-file", "-key")) for name in wanted):
        output.echo(f"a backup has neither the files that options name, nor values shown as {saved_options.HIDDEN}")

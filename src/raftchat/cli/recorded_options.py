"""Records a starting node's options for its backups."""

from __future__ import annotations

import logging
import os

import click

from raftchat.cli.bucket_options import KEYS
from raftchat.cli.param_types import GivenPath
from raftchat.cli.settings import typed_values
from raftchat.datadir import saved_options

log = logging.getLogger(__name__)

_OF_ONE_START = ("id", "cluster", "data-dir", "join", "join-token", "join-token-file", "peer-url")
"""The options that are not recorded: a restore sets them anew, and a join token is a secret."""


def record(ctx: click.Context, data_dir: str) -> None:
    """Store the options of `raft-chat serve`, and log those that a restored node lacks. A failed write only warns."""
    options = {name: value for name, value in typed_values(ctx).items() if name not in _OF_ONE_START}
    for param in ctx.command.params:
        if not options.get(name := param.opts[0].removeprefix("--")):
            continue
        if isinstance(param.type, GivenPath):
            options[name] = os.path.abspath(os.path.expanduser(options[name]))
        elif isinstance(param, click.Option) and param.is_bool_flag:
            options[name] = click.BOOL(str(options[name]))  # A variable spells it as text, but a flag takes no value.
    if options.get(KEYS) and not os.path.lexists(options[KEYS]):
        options[KEYS] = saved_options.HIDDEN  # A secret key may begin with a slash, and so pass for a path.
    try:
        # The file must not be empty, or a node without options would look like one whose options are unknown.
        saved_options.store(data_dir, {"port": ctx.params["port"]} | options)
    except OSError as error:
        log.warning("Backups will lack this node's options: cannot write to %s: %s", data_dir, error.strerror)
    if missed := saved_options.missed(data_dir):
        path = os.path.join(data_dir, saved_options.FORMER)
        log.warning("Before its restore, this node also had --%s. See %s", ", --".join(missed), path)

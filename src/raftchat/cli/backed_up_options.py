"""`raft-chat service install --options-from BACKUP`: takes the options of a lost server from its backup."""

from __future__ import annotations

import os
from collections.abc import Collection, Mapping
from typing import Any

import click

from raftchat.cli import output
from raftchat.cli.installed import NODE_OPTIONS
from raftchat.cli.param_types import GivenPath
from raftchat.datadir import lock, saved_options

_KEY = "cluster-key-file"


def take(source: str, named: Collection[str]) -> dict[str, Any]:
    """Return and print the recorded options, except those that the command line has `named`. Raises UsageError.

    `source`: a backup, or a file of recorded options.
    """
    path = os.path.join(source, saved_options.FILE_NAME) if os.path.isdir(source) else source
    if not (recorded := saved_options.load(*os.path.split(path))):
        advice = lock.advice_for_folder(source) or ". Give the options as flags"
        raise click.UsageError(f"--options-from: {path} is missing, or records no options{advice}")
    recorded = {name: value for name, value in recorded.items() if name not in named}
    hidden = [name for name, value in recorded.items() if value == saved_options.HIDDEN]
    unknown = [name for name in recorded if name not in NODE_OPTIONS]
    taken = {name: value for name, value in recorded.items() if name not in (*hidden, *unknown)}
    if "cluster" not in named and not os.path.exists(str(taken.get(_KEY))):
        taken.pop(_KEY, None)  # A server that is restored alone shares its key with nobody.
    _require_files(taken, path)
    output.echo(f"Taking these options from {path}:")
    for flag in saved_options.as_flags(taken):
        output.echo(f"  {flag}")
    for names, why in ((hidden, "a backup lacks their values"), (unknown, "this version does not have them")):
        if names:
            output.say(f"Not taken, because {why}: --{', --'.join(names)}")
    return taken


def _require_files(options: Mapping[str, Any], path: str) -> None:
    """Name all missing files at once. Leaving their options out could end a protection, such as HTTPS."""
    kinds = {name: NODE_OPTIONS[name].type for name in options}
    files = {name: options[name] for name, kind in kinds.items() if isinstance(kind, GivenPath) and kind.file_okay}
    if missing := {name: file for name, file in files.items() if not os.path.exists(str(file))}:
        raise click.UsageError(
            "\n".join(
                (
                    "Nothing was changed. A backup lacks the files that these options name:",
                    *saved_options.as_flags(missing),
                    "Put the files there, or give these options with other paths.",
                    f"To do without one, delete its line in {path}.",
                )
            )
        )

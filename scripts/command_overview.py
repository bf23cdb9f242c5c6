"""Generates the module with the commands' summaries for `raft-chat --help`. `make reference` runs this script."""

from __future__ import annotations

import inspect
import json
from pathlib import Path

import click

from raftchat.cli import COMMANDS, main
from raftchat.cli.serve import serve

PATH = Path(__file__).resolve().parents[1] / "src/raftchat/cli/generated/overview.py"
_HEAD = '''"""The texts that `raft-chat --help` shows, so that it need not import the commands.

`make reference` writes this file from the commands' docstrings and the options of `serve`.
"""
# ruff: noqa: E501
# fmt: off
'''


def source() -> str:
    context = click.Context(main)
    summaries = {name: _summary(main.get_command(context, name)) for name in COMMANDS}
    tables = {"SUMMARIES": summaries, "USUAL_OPTIONS": dict(next(serve.groups(context))[1])}
    return _HEAD + "".join(
        f"\n{name} = {json.dumps(rows, indent=4, ensure_ascii=False)}\n" for name, rows in tables.items()
    )


def _summary(command: click.Command) -> dict[str, str]:
    """Return the command's summary as an argument of `click.Command`. Click shortens `help`, but not `short_help`."""
    if command.short_help:
        return {"short_help": command.short_help}
    return {"help": inspect.cleandoc(command.help).partition("\n\n")[0]}


if __name__ == "__main__":
    PATH.write_text(source(), "utf-8")

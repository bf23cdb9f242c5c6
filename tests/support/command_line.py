"""Runs `raft-chat` in this process, and lists its commands."""

from __future__ import annotations

from collections.abc import Iterator

import click
from click.testing import CliRunner, Result

from raftchat.cli import COMMANDS, main


def invoke(*arguments: str) -> Result:
    result = CliRunner().invoke(main, list(arguments))
    assert result.exception is None or isinstance(result.exception, SystemExit), result.exception
    return result


def every_command() -> Iterator[str]:
    """As they are typed: `member add`."""
    for name in COMMANDS:
        command = main.get_command(click.Context(main), name)
        yield name
        yield from (f"{name} {sub}" for sub in getattr(command, "commands", ()))

"""Runs `raft-chat` in this process, follows a room with `raft-chat tail`, and lists its commands."""

from __future__ import annotations

import contextlib
import subprocess
from collections.abc import Iterator
from typing import Any

import click
from click.testing import CliRunner, Result

from raftchat.cli import COMMANDS, main
from tests.support.nodes.cluster import raft_chat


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


@contextlib.contextmanager
def tailing(urls: str, *arguments: str) -> Iterator[Any]:
    # Whoever runs these tests in the background has SIGINT ignored, and children inherit that.
    command = ["env", "--default-signal=INT", *raft_chat(), "tail", "--url", urls, *arguments]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as tail:
        try:
            yield tail
        finally:
            tail.kill()

"""Subcommands are found by name, and starting a node does not wait for what it does not need."""

from __future__ import annotations

import json
import subprocess
import sys

import click
import pytest
from click.testing import CliRunner

from raftchat.cli import COMMANDS, main

SLOW = ("raftchat._log", "raftchat.chat", "raftchat.raft", "h11", "http.client", "rich")
"""To import these takes as long as all that a node needs before its processes are started."""


@pytest.mark.parametrize("name", COMMANDS)
def test_each_subcommand_is_where_it_is_said_to_be(name: str) -> None:
    command = main.get_command(click.Context(main), name)
    assert command is not None
    assert command.name == name


@pytest.mark.parametrize("name", ["room", "member", "token", "user", "key"])
def test_a_group_without_a_command_shows_its_help(name: str) -> None:
    result = CliRunner().invoke(main, [name])
    assert "\nCommands:\n" in result.output


@pytest.mark.slow
def test_who_starts_a_node_does_not_wait_for_the_other_commands() -> None:
    code = "import json, sys, raftchat.cli.serve; print(json.dumps([*sys.modules]))"
    done = subprocess.run([sys.executable, "-c", code], capture_output=True, check=True)
    imported: list[str] = json.loads(done.stdout)
    assert not set(imported) & {*SLOW, *COMMANDS.values()} - {COMMANDS["serve"]}


@pytest.mark.slow
def test_command_that_asks_a_node_imports_no_asyncio_httpx2_or_storage_code() -> None:
    code = "import sys, raftchat.cli.status, raftchat.cli.user; print(*sys.modules)"
    done = subprocess.run([sys.executable, "-c", code], capture_output=True, check=True, text=True)
    assert not {"asyncio", "httpx2", "raftchat._log", "raftchat.datadir.identity"} & set(done.stdout.split())

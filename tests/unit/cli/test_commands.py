"""Subcommands are found by name, and starting a node does not wait for what it does not need."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path

import click
import pytest
from click.testing import CliRunner

from raftchat.cli import COMMANDS, main
from scripts import command_overview
from tests.support.server.worker import running

SLOW = ("raftchat._log", "raftchat.chat", "raftchat.raft", "h11", "http.client", "rich")
"""To import these takes as long as all that a node needs before its processes are started."""
DO_MORE_THAN_ASK = {
    *("backup", "export", "import", "recover", "restore", "trust", "verify"),
    *("key", "restart", "serve", "service"),
    *("note", "post", "tail"),
}
"""The commands that work on a data directory, on this machine, or through the client that fails over."""
RUN = "from raftchat.cli import main; main()"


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


def imported_by(code: str, *arguments: str) -> set[str]:
    """Run `code` in a new Python process, which must succeed, and return the modules that it has imported."""
    code = f"import atexit, sys; atexit.register(lambda: print(*sys.modules, file=sys.stderr)); {code}"
    done = subprocess.run([sys.executable, "-c", code, *arguments], capture_output=True, check=True, text=True)
    return set(done.stderr.splitlines()[-1].split())


@pytest.mark.slow
def test_command_that_asks_a_node_imports_no_asyncio_httpx2_or_storage_code() -> None:
    modules = {module for name, module in COMMANDS.items() if name not in DO_MORE_THAN_ASK}
    unneeded = {"asyncio", "httpx2", "raftchat._log", "raftchat.datadir.identity", "raftchat.chat.state"}
    assert not unneeded & imported_by(f"import {', '.join(modules)}")


@pytest.mark.slow
def test_top_level_help_imports_no_command() -> None:
    assert not {*COMMANDS.values(), "raftchat.config", "ssl"} & imported_by(RUN, "--help")


@pytest.mark.slow
def test_a_post_imports_no_websockets_no_classes_of_answers_and_nothing_of_the_server(tmp_path: Path) -> None:
    unneeded = {"websockets", "raftchat.client.generated.answers", "raftchat.chat", "raftchat.config", "msgspec"}
    with running(tmp_path) as worker:
        url = f"http://127.0.0.1:{worker.port}"
        assert not unneeded & imported_by(RUN, "post", "r", "hi", "--user", "a", "--url", url)


@pytest.mark.slow
def test_top_level_help_has_the_current_texts_of_the_commands() -> None:
    assert command_overview.PATH.read_text("utf-8") == command_overview.source(), "run `make reference`"

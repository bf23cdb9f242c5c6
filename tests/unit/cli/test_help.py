"""`--help` has everything in groups, and released commands and options stay although it no longer shows them."""

from __future__ import annotations

import json
import subprocess

import click
import pytest
from click.testing import CliRunner

from raftchat.cli import COMMAND_GROUPS, COMMANDS, main
from raftchat.cli.help import NODE_OPTION_GROUPS
from raftchat.cli.serve import serve
from tests.support.released import RELEASES, Release

EVERY_COMMAND = """
import click, json
from raftchat.cli import main

def walk(command, words):
    options = [one for one in command.params if isinstance(one, click.Option)]
    yield words, [name for one in options for name in one.opts + one.secondary_opts]
    for name in command.list_commands(None) if isinstance(command, click.Group) else ():
        yield from walk(command.get_command(None, name), [*words, name])

print(json.dumps(list(walk(main, []))))
"""


def help_of(*words: str) -> str:
    return CliRunner().invoke(main, [*words, "--help"], terminal_width=78).stdout


def command_of(*words: str) -> click.Command:
    command: click.Command | None = main
    for word in words:
        assert isinstance(command, click.Group), words
        command = command.get_command(click.Context(command), word)
    assert command is not None, words
    return command


def test_every_command_and_every_option_of_a_node_is_in_one_group() -> None:
    assert sorted(name for names in COMMAND_GROUPS.values() for name in names) == sorted(COMMANDS)
    flags = [flag for flags in NODE_OPTION_GROUPS.values() for flag in flags]
    assert sorted(flags) == sorted(option.opts[0] for option in serve.params)
    assert set(flags) <= set(help_of().split()) & set(help_of("serve").split())


def test_the_first_help_explains_only_the_usual_options() -> None:
    assert "position in --cluster" in help_of()
    assert "Size of one log file" not in help_of()
    assert help_of("serve").index("Usual options:") < help_of("serve").index("Size of one log file")


@pytest.mark.parametrize(("old", "new"), [("let-in", "add-member"), ("take-out", "remove-member"), ("open", "public")])
def test_a_released_name_works_but_is_not_shown(old: str, new: str) -> None:
    assert command_of("room", old) is command_of("room", new)
    assert old not in help_of("room").split()


@pytest.mark.deep
@pytest.mark.parametrize("release", RELEASES, ids=lambda release: release.version)
def test_every_released_command_and_option_exists(release: Release) -> None:
    python = release.command()[:-2]
    for words, flags in json.loads(subprocess.check_output([*python, "-c", EVERY_COMMAND])):
        now = {name for one in command_of(*words).params for name in (*one.opts, *one.secondary_opts)}
        assert set(flags) <= now, words

"""`--help` has every command and option in groups, and a wrong command line gets a hint."""

from __future__ import annotations

import pytest
from click.testing import CliRunner

from raftchat.cli import COMMAND_GROUPS, COMMANDS, main
from raftchat.cli.help import NODE_OPTION_GROUPS
from raftchat.cli.serve import serve
from tests.support.command_line import every_command, invoke


def help_of(*words: str) -> str:
    return CliRunner().invoke(main, [*words, "--help"], terminal_width=78).stdout


def test_every_command_and_every_option_of_a_node_is_in_one_group() -> None:
    assert sorted(name for names in COMMAND_GROUPS.values() for name in names) == sorted(COMMANDS)
    flags = [flag for flags in NODE_OPTION_GROUPS.values() for flag in flags]
    assert sorted(flags) == sorted(option.opts[0] for option in serve.params)
    assert set(flags) <= set(help_of().split()) & set(help_of("serve").split())


def test_the_first_help_explains_only_the_usual_options() -> None:
    assert "position in --cluster" in help_of()
    assert "Size of one log file" not in help_of()
    assert help_of("serve").index("Usual options:") < help_of("serve").index("Size of one log file")


def test_no_help_has_a_control_character_or_a_summary_that_is_cut_off() -> None:
    lines = [(command, line) for command in ("", *every_command()) for line in help_of(*command.split()).split("\n")]
    assert not [(command, line) for command, line in lines if not line.isprintable()]
    assert not [line for _, line in lines if line.endswith("...") and not line.startswith("Usage:")]


@pytest.mark.parametrize(("typed", "meant"), [("psot", "post"), ("stauts", "status"), ("room lsit", "list")])
def test_a_mistyped_command_gets_a_suggestion(typed: str, meant: str) -> None:
    assert f"'{meant}'" in invoke(*typed.split()).stderr.partition("Did you mean")[2]


@pytest.mark.parametrize(
    ("typed", "command"),
    [
        ("--url http://127.0.0.1:1 post general status", "post"),
        ("--json status", "status"),
        ("--data-dir export backup copy", "backup"),
        ("--data-dir=data backup copy", "backup"),
        ("--check serve", "serve"),
    ],
)
def test_options_before_the_command_are_refused_with_the_right_order(typed: str, command: str) -> None:
    result = invoke(*typed.split())
    assert result.exit_code == 2
    assert result.stderr.endswith(f"Error: options go after the command: raft-chat {command} [OPTIONS]\n")


def test_the_value_of_a_nodes_option_may_be_the_name_of_a_command() -> None:
    assert invoke("--data-dir", "backup", "--help").stdout.startswith("Usage: main serve")

"""`--help` has every command and option in groups."""

from __future__ import annotations

from click.testing import CliRunner

from raftchat.cli import COMMAND_GROUPS, COMMANDS, main
from raftchat.cli.help import NODE_OPTION_GROUPS
from raftchat.cli.serve import serve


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

"""Every `raft-chat` command and option in the manual exists.

`test_quick_start.py` and `test_guide.py` test what commands do. Many of those here name servers that do not exist.
"""

from __future__ import annotations

import re
import shlex
from pathlib import Path

import click
import pytest

from raftchat.cli import main

ROOT = Path(__file__).resolve().parents[2]
PAGES = [ROOT / "README.md", *sorted((ROOT / "docs").rglob("*.md"))]


def commands(page: str) -> list[list[str]]:
    """The words after `raft-chat`, of each line of a block of commands and of each command within the text."""
    blocks = re.findall(r"^```(?:sh|ini)\n(.*?)^```$", page, flags=re.M | re.S)
    lines = [line for block in blocks for line in block.replace("\\\n", " ").splitlines()]
    lines += re.findall(r"`(raft-chat [^`]+)`", page)
    found = [re.search(r"(?:^|[\s/])raft-chat ((?:-|[a-z]+( |$)).*)", line) for line in lines if line[:1] != "#"]
    return [shlex.split(match[1], comments=True) for match in found if match]


def unknown(words: list[str]) -> str:
    """What of it there is not; empty: all is well."""
    command: click.Command = main
    context = click.Context(main, info_name="raft-chat")
    words = words if words and not words[0].startswith("-") else ["serve", *words]
    while isinstance(command, click.Group) and words:
        name = words.pop(0)
        found = command.get_command(context, name)
        if found is None:
            return name
        command = found
    known = {option for parameter in command.params for option in (*parameter.opts, *parameter.secondary_opts)} | {
        "--help"
    }
    return " ".join(word for word in words if word.startswith("--") and word.partition("=")[0] not in known)


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.name)
def test_commands_on_the_page_exist(page: Path) -> None:
    wrong = {" ".join(words): bad for words in commands(page.read_text()) if (bad := unknown([*words]))}
    assert not wrong, wrong


def test_the_pages_have_commands_and_a_wrong_one_is_found() -> None:
    assert sum(len(commands(page.read_text())) for page in PAGES) >= 40
    assert unknown(["room", "lst"]) == "lst"
    assert unknown(["--id", "1", "--clster", "x"]) == "--clster"
    assert not unknown(["member", "add", "4", "http://10.0.0.4:12379", "--learner"])

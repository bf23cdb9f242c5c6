"""The commands, options and Python calls that the last release's manual shows still exist.

`tests/nodes/releases/day/` compares what they do.
"""

import ast
import inspect
import re
import subprocess
from itertools import filterfalse

import click
import pytest

from raftchat import client
from raftchat.cli import main
from tests.support.released import LATEST
from tests.support.repository import ROOT

WITHDRAWN = {"raft-chat rights --rooms", "raft-chat rights --no-rooms"}
"""What was removed on purpose, as a failure names it. Each has an upgrade step in the changelog."""


def git(*arguments):
    return subprocess.check_output(["git", *arguments], cwd=ROOT, text=True)


def released_page(name):
    return git("show", f"{LATEST.commit}:docs/{name}.md")


def documented_commands():
    """Yield each command of the released reference, alone and with each of its options."""
    for page in ("commands", "options"):
        for section in re.split(r"(?m)^#+ ", released_page(f"reference/{page}")):
            if heading := re.match(r"`(raft-chat(?: [a-z][a-z-]*)+)[ `]", section):
                yield heading[1]
                for options in re.findall(r"(?m)^(?:\| (`-.*?`) \||Also: (.*))", section):
                    for flag in re.findall(r"(?<![\w-])--?[a-z][\w-]*", "".join(options)):
                        yield f"{heading[1]} {flag}"


def command_exists(line):
    command = main
    for word in line.split()[1:]:
        if word.startswith("-"):
            return any(word in (*option.opts, *option.secondary_opts) for option in command.params)
        if not isinstance(command, click.Group) or not (command := command.get_command(click.Context(command), word)):
            return False
    return True


def documented_python():
    """Yield each call of the released table of calls, and each import, call and keyword of the manual's programs."""
    table = released_page("clients").partition("### Calls")[2].partition("###")[0]
    yield from (f"Client.{name}" for name in re.findall(r"`([a-z_]+)`(?=.*\|$)", table, re.M) if name != "votes")
    pages = git("grep", "-l", "raftchat.client import", LATEST.commit, "--", "README.md", "docs", "examples/*.py")
    for page in pages.split():
        text = git("show", page)
        for program in [text] if page.endswith(".py") else re.findall(r"```python\n(.*?)```", text, re.S):
            for node in ast.walk(ast.parse(program)):
                match node:
                    case ast.ImportFrom(module="raftchat.client"):
                        yield from (each.name for each in node.names)
                    case ast.Call(func=ast.Attribute(value=ast.Name(id="chat"), attr=call)):
                        yield f"Client.{call}"
                        yield from (f"Client.{call} {each.arg}" for each in node.keywords if each.arg)


def python_exists(line):
    path, *keywords = line.split()
    found = client
    for name in path.split("."):
        found = getattr(found, name, None)
    return found is not None and all(keyword in inspect.signature(found).parameters for keyword in keywords)


@pytest.mark.slow
def test_what_the_released_manual_shows_exists_unless_withdrawn():
    commands, python = set(documented_commands()), set(documented_python())
    assert {"raft-chat serve --port", "raft-chat user add --url", "raft-chat backup --keep"} <= commands
    assert {"SyncClient", "Client.close_poll", "Client.post reply_to"} <= python
    assert {*filterfalse(command_exists, commands), *filterfalse(python_exists, python)} == WITHDRAWN

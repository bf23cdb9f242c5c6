"""The names of slash commands. They are checked before they are proposed, because Unicode differs between nodes."""

from __future__ import annotations

import re
from collections.abc import Iterable

from raftchat.chat.errors import Refused

COMMAND_RULE = "A command is a slash and 1 to 32 lower-case letters, digits, hyphens or underscores, such as /deploy."
_COMMAND = re.compile(r"/[\w-]{1,32}")


def is_command(name: str) -> bool:
    return _COMMAND.fullmatch(name) is not None and name == name.lower()


def checked_commands(commands: Iterable[str]) -> list[str]:
    """Sorted, each once. Raises Refused `commands_invalid`."""
    names = sorted(set(commands))
    if not all(map(is_command, names)):
        raise Refused("commands_invalid", COMMAND_RULE, example="/deploy")
    return names

"""Reads passwords and writes tokens. Neither is ever an argument, which every user of the machine could read.

A password comes from a hidden prompt or a file. A token goes to stdout, or to a file that only its owner can read.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Callable
from typing import Any, BinaryIO, cast

import click

from raftchat.cli import output
from raftchat.cli.param_types import GivenPath
from raftchat.common import text_files

_LINKS_MAX = 40
"""The longest chain of symbolic links that Linux follows: path_resolution(7)."""


def password_option[F: Callable[..., Any]](name: str = "--password-file") -> Callable[[F], F]:
    return click.option(
        name,
        type=GivenPath(exists=True, dir_okay=False, allow_dash=True),
        help="Read the password from the first line of this file (- for stdin) instead of prompting.",
    )


def read_password(path: str | None, *, prompt: str = "Password", confirm: bool = False, what: str = "password") -> str:
    """Read the password from `path`, or prompt for it. Raises UsageError if there is none."""
    if path is None:
        if not sys.stdin.isatty():
            raise click.UsageError(f"there is no terminal to prompt for a {what}: use --{what}-file")
        return str(click.prompt(prompt, hide_input=True, confirmation_prompt=confirm, err=True))
    name = "standard input" if path == "-" else path
    try:
        with click.open_file(path, "rb") as file:
            line = text_files.read_line(cast("BinaryIO", file), name)
    except OSError as error:
        raise click.UsageError(f"the {what}'s file {text_files.explain(path, error)}") from None
    except text_files.Unreadable as error:
        raise click.UsageError(f"the {what}'s file {error}") from None
    if not line:
        raise click.UsageError(f"the first line of {name} is empty: it should be the {what}")
    if line != line.strip():  # `echo secret > file` on Windows adds a space.
        output.echo(f"Note: the {what} begins or ends with a space, as the first line of {name} does.", err=True)
    return line


_WRITTEN = ("rct_", "SLACK_API_URL=", "SLACK_BOT_TOKEN=", "SLACK_APP_TOKEN=", "SLACK_SIGNING_SECRET=")

out_option = click.option(
    "--out",
    type=GivenPath(dir_okay=False),
    help="Write the token to this file, for RAFTCHAT_TOKEN_FILE, instead of stdout.",
)


def check_out(path: str | None) -> None:
    """Raise UsageError if `path` is not writable. Call this before creating the token."""
    if path is None:
        return
    target = path
    if not _is_special_file(path):
        target = os.path.dirname(os.path.realpath(path) if os.path.islink(path) else path) or "."
    if not os.access(target, os.W_OK):
        raise click.UsageError(f"nothing can be written to {target}")
    if target != path and os.path.exists(path) and not os.access(path, os.R_OK):
        raise click.UsageError(f"{path} exists and cannot be read; remove it, or choose another name")


def write_token(token: str, path: str | None) -> None:
    if path is None:
        click.echo(token)
        return
    if _is_special_file(path):
        own = _descriptor(path)
        # Duplicate the descriptor: reopening would truncate its file, or write from the start.
        with open(path if own is None else os.dup(own), "w") as file:
            file.write(token + "\n")
        return
    if os.path.exists(path) and os.path.getsize(path):
        kept = "" if _has_only_tokens(path) else f" Its old content is in {text_files.keep_copy(path)}."
        output.echo(f"{path} is replaced.{kept}", err=True)
    text_files.write_private(path, token + "\n")


def _has_only_tokens(path: str) -> bool:
    """Whether the file is as `--out` writes it. A program's `.env` may hold other secrets too."""
    try:
        return all(word.startswith(_WRITTEN) for word in text_files.read(path).split())
    except text_files.Unreadable:
        return False


def _is_special_file(path: str) -> bool:
    """Whether `path` is a device, pipe or descriptor. Others use these too, so a file must not replace them."""
    return _descriptor(path) is not None or (os.path.exists(path) and not os.path.isfile(path))


def _descriptor(path: str) -> int | None:
    """The descriptor of this process that `path` resolves to, as /dev/stdout and /dev/fd/5 do."""
    own = os.path.realpath("/proc/self/fd")
    for _ in range(_LINKS_MAX):
        directory, name = os.path.split(path)
        directory = os.path.realpath(directory)
        if directory == own and name.isdigit():
            return int(name)
        if not os.path.islink(path):
            return None
        path = os.path.join(directory, os.readlink(path))
    return None

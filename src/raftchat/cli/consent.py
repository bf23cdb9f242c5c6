"""Asks before a step that cannot be undone."""

from __future__ import annotations

import sys

import click


def is_interactive() -> bool:
    return all(stream is not None and stream.isatty() for stream in (sys.stdin, sys.stdout, sys.stderr))


def require_consent(question: str) -> None:
    """For a command that has `--yes`, and did not get it. Raises ClickException or Abort unless a person agrees."""
    if not is_interactive():
        raise click.ClickException("Nothing was changed, because there is no terminal to ask on. To go on, add --yes.")
    click.confirm(question, abort=True, err=True)

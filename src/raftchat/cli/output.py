"""Output, progress and error reports of the subcommands that do one job and exit.

Progress is a bar on a terminal, and log lines otherwise.
"""

from __future__ import annotations

import contextlib
import logging
import re
import sys
import textwrap
import time
from collections.abc import Callable, Iterator
from typing import Any

import click

from raftchat.common.units import format_size
from raftchat.console import journal, logs
from raftchat.console.exits import RUNTIME, NodeFailed
from raftchat.console.terminal import as_text

log = logging.getLogger(__name__)

OnProgress = Callable[[int, int], None]
LOG_INTERVAL_S = 10.0
_WIDTH = 79


def setup_logging(command: str) -> None:
    """Set up logging on stderr."""
    logs.setup(command, log_format=logs.choose_format(None, sys.stderr), level="info")


@contextlib.contextmanager
def exit_on_failure() -> Iterator[None]:
    """Turn NodeFailed and Ctrl-C into a message on stderr and an exit code."""
    try:
        yield
    except NodeFailed as failure:
        _exit(failure.code, str(failure))
    except KeyboardInterrupt:
        _exit(RUNTIME, "Interrupted")


def _exit(code: int, message: str) -> None:
    for line in message.split("\n"):
        log.error("%s", line)
    raise SystemExit(code)


@contextlib.contextmanager
def progress(what: str) -> Iterator[OnProgress]:
    """`on_progress(bytes done, bytes total)` for the work in this block."""
    if sys.stderr.isatty():
        with _bar(what) as on_progress:
            yield on_progress
    else:
        log.info("%s", what)
        yield _log_lines(what)


def _log_lines(what: str) -> OnProgress:
    logged = began = time.monotonic()

    def on_progress(done: int, total: int) -> None:
        nonlocal logged
        now = time.monotonic()
        if now - logged >= LOG_INTERVAL_S:
            logged = now
            left = round((now - began) * (total - done) / done) if done else None
            log.info("%s", what, extra={"bytes": done, "of_bytes": total, "seconds_left": left})

    return on_progress


@contextlib.contextmanager
def _bar(what: str) -> Iterator[OnProgress]:
    total_bytes = 0

    def shown(done: int | None) -> str:
        return f"{format_size(done or 0)} of {format_size(total_bytes)}"

    with click.progressbar(length=1, label=as_text(what), item_show_func=shown, file=sys.stderr) as bar:
        state: Any = bar

        def on_progress(done: int, total: int) -> None:
            nonlocal total_bytes
            total_bytes = total
            state.length = max(total, 1)
            if done > state.pos:
                state.update(done - state.pos, done)

        yield on_progress


def echo(line: str, *, err: bool = False, is_bad: bool = False) -> None:
    """Print one line. Control characters are escaped, because the text may come from others."""
    text = as_text(line)
    click.echo(red(text) if is_bad else text, err=err)


def say(*paragraphs: str, err: bool = False) -> None:
    """Print paragraphs for a terminal of 80 columns. Indents and list items hang, and a `command` stays on one line."""
    for text in map(as_text, paragraphs):
        indent = " " * (len(text) - len(text.lstrip(" ").removeprefix("- ")))
        click.echo("\n".join(wrapped(text, _WIDTH, indent)), err=err)


def say_failure(message: str) -> None:
    """Print why a command has failed on stderr, with each line as a paragraph. In the journal, it is an error."""
    if journal.is_connected(sys.stderr):
        click.echo(journal.with_priority("\n".join(map(as_text, message.split("\n"))), logging.ERROR), err=True)
    else:
        say(*message.split("\n"), err=True)


def wrapped(text: str, width: int, indent: str) -> list[str]:
    """Break a paragraph into lines, and indent all but the first. A `command` stays whole, so it can be copied."""
    glued = re.sub("`.*?`", lambda command: command[0].replace(" ", "\0"), text)
    lines = textwrap.wrap(glued, width, subsequent_indent=indent, break_on_hyphens=False, break_long_words=False)
    return [line.replace("\0", " ") for line in lines]


def red(text: str) -> str:
    """Colour `text` if stdout is a terminal and NO_COLOR is not set (no-color.org)."""
    return click.style(text, fg="red") if logs.is_coloured(sys.stdout) else text

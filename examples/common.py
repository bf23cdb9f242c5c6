"""Helpers for the examples: options, login, safe terminal output and exit codes."""

from __future__ import annotations

import argparse
import asyncio
import codecs
import contextlib
import getpass
import io
import json
import os
import re
import signal
import sys
from collections.abc import AsyncIterator, Coroutine
from pathlib import Path
from typing import Any

from raftchat.client import Client, ClientError

BROKEN_PIPE, INTERRUPTED = 128 + 13, 128 + 2
"""The shell's exit codes for SIGPIPE and SIGINT."""

# C0, DEL, C1; line separators; bidirectional controls.
_CONTROL = re.compile("[\x00-\x1f\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]")


def visible(text: str) -> str:
    """Escape control characters, so that a terminal does not execute them: `\\x1b` for ESC."""
    return _CONTROL.sub(lambda found: "    " if found[0] == "\t" else ascii(found[0])[1:-1], text)


def json_line(value: object) -> str:
    """One line of JSON with exactly that value, harmless on a terminal too."""
    text = json.dumps(value, ensure_ascii=False)
    return _CONTROL.sub(lambda found: f"\\u{ord(found[0]):04x}", text)


def read_text(path: str) -> str:
    """Read UTF-8, or UTF-16 as PowerShell writes it, and end all lines with `\\n`. Raises OSError and ValueError."""
    data = Path(path).read_bytes()
    try:
        text = data.decode("utf-16" if data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)) else "utf-8-sig")
    except UnicodeDecodeError:
        raise ValueError(f"{path} is not UTF-8: save it as UTF-8") from None
    return text.replace("\r\n", "\n")


def token() -> str | None:
    """The token from RAFTCHAT_TOKEN, else from the file that RAFTCHAT_TOKEN_FILE names. None: a guest."""
    path = os.environ.get("RAFTCHAT_TOKEN_FILE")
    found = os.environ.get("RAFTCHAT_TOKEN") or (read_text(path) if path else None)
    return found and found.strip()


def guest(name: str) -> str | None:
    """The user to post as: `name` for a guest, None (the token's account) with a token."""
    return name if token() is None else None


def options(description: str | None) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        description=description,
        formatter_class=argparse.RawDescriptionHelpFormatter,
        epilog="Without --user, the token comes from RAFTCHAT_TOKEN, or from the file that\n"
        "RAFTCHAT_TOKEN_FILE names. Without a token, you are a guest.",
    )
    parser.add_argument("--url", action="append", default=[], help="URL of a node; may be repeated")
    parser.add_argument("--user", help="account to log in to")
    parser.add_argument("--password-file", help="read the password from this file instead of prompting")
    return parser


@contextlib.asynccontextmanager
async def connected(given: argparse.Namespace, **client: Any) -> AsyncIterator[Client]:
    """A client for the given options. With --user, it logs in first and logs out at the end."""
    urls = given.url or os.environ.get("RAFTCHAT_URL", "http://127.0.0.1:12380").split(",")
    async with Client(urls, token=None if given.user else token(), **client) as chat:
        if not given.user:
            yield chat
            return
        path = given.password_file
        password = read_text(path).partition("\n")[0] if path else getpass.getpass(f"Password of {given.user}: ")
        await chat.login(given.user, password)
        try:
            yield chat
        finally:
            with contextlib.suppress(ClientError, TimeoutError):
                async with asyncio.timeout(3):
                    await chat.logout()


def run(work: Coroutine[Any, Any, int | None], *, interrupted: int = INTERRUPTED) -> None:
    """Run `work`, and exit with the code that it returns. Output is always UTF-8.

    Ctrl-C and `kill` end it quietly with the code `interrupted`. A closed pipe, as after `head`, ends it quietly too.
    """
    for stream in (sys.stdout, sys.stderr):
        assert isinstance(stream, io.TextIOWrapper)
        stream.reconfigure(encoding="utf-8", errors="backslashreplace", newline="\n")
    code: int | str = 0
    try:
        code = asyncio.run(_until_killed(work)) or 0
    except KeyboardInterrupt, asyncio.CancelledError:
        code = interrupted
    except BrokenPipeError:
        code = BROKEN_PIPE
    except (ClientError, OSError, ValueError) as error:
        code = visible(str(error))
    try:
        sys.stdout.flush()
    except OSError as error:
        code = code or (BROKEN_PIPE if isinstance(error, BrokenPipeError) else f"the output cannot be written: {error}")
        # Python would flush again at exit, and print the error.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
    sys.exit(code)


async def _until_killed(work: Coroutine[Any, Any, int | None]) -> int | None:
    """Run `work`, and cancel it at SIGTERM. An exception from the handler could strike inside the loop, and hang it."""
    loop, task = asyncio.get_running_loop(), asyncio.ensure_future(work)
    signal.signal(signal.SIGTERM, lambda *_: loop.call_soon_threadsafe(task.cancel))
    try:
        return await task
    finally:
        signal.signal(signal.SIGTERM, signal.SIG_DFL)

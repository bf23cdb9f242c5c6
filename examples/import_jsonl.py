"""Post the lines of a file, each {"RoomName": …, "User": …, "Message": …}, with a
progress bar.

    python import_jsonl.py --url http://127.0.0.1:12380 history.jsonl

An interrupted import can be run again, and posts nothing twice. Each line's
idempotency key comes from the import's name, the line number and the content.
Nodes keep keys for a day. The name is the file's path, and is printed at the
start. If the file has moved, pass that name as --name. Version 0.1.0 used the
file name alone: resume such an import with --name history.jsonl.

Lines of one room are posted in order. A line that cannot be posted is reported
and skipped, and the exit code is 1. In a closed team the rooms must exist, or
--create-rooms creates the missing ones as public rooms.

Messages get the time of the import, and edited ones are posted with their last
text. An account can post only under its own name, which is the default for
lines without User.
"""

from __future__ import annotations

import argparse
import asyncio
import csv
import hashlib
import io
import json
import shlex
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from common import connected, options, run, visible
from raftchat.client import Client, ClientError, Refused

AT_ONCE = 32
BAR_WIDTH = 30
MEMBERS = {name.casefold(): name for name in ("RoomName", "User", "Message")}
NEEDS_LOGIN = {"login_required", "token_invalid"}
"""Error codes that stop the import, because every line would get them."""


class Progress:
    """A bar on a terminal; elsewhere nothing but the last line."""

    def __init__(self, total_bytes: int) -> None:
        self._total = max(1, total_bytes)
        self._begin_s = self._said_s = time.monotonic()
        self.lines = 0
        self.bytes = 0
        """How far the file was read."""
        self.before = 0
        """Lines that had been posted already."""
        self.failed = 0

    def add(self, *, before: bool) -> None:
        self.lines += 1
        self.before += before
        now_s = time.monotonic()
        if sys.stderr.isatty() and now_s - self._said_s > 0.1:
            self._said_s = now_s
            part = min(1.0, max(1, self.bytes) / self._total)
            left_s = (now_s - self._begin_s) / part * (1 - part)
            bar = "█" * int(part * BAR_WIDTH)
            print(
                f"\r{bar:░<{BAR_WIDTH}} {part:4.0%} {self.lines} lines, {left_s:.0f} s left ", end="", file=sys.stderr
            )

    def fail(self, where: str, reason: object) -> None:
        self.failed += 1
        self.say(f"{where}: {reason}")

    def done(self) -> None:
        seconds = time.monotonic() - self._begin_s
        before = f", {self.before} of them were there before" * (self.before > 0)
        self.say(
            f"{self.lines} messages in {seconds:.1f} s{before}" + f", {self.failed} lines failed" * (self.failed > 0)
        )

    def say(self, text: str) -> None:
        over_the_bar = "\r\x1b[K" if sys.stderr.isatty() else ""
        print(over_the_bar + visible(text), file=sys.stderr)


def numbered(path: Path, progress: Progress) -> Iterator[tuple[int, str]]:
    """Yield the non-empty lines with their numbers, from 1, in any UTF encoding. Raises ValueError if not JSON
    Lines."""
    with path.open("rb") as file:
        encoding = json.detect_encoding(file.peek(4)[:4])
        errors = "surrogateescape" if encoding.startswith("utf-8") else "strict"
        number = 0
        try:
            for number, line in enumerate(io.TextIOWrapper(file, encoding, errors), 1):
                if file.seekable():
                    progress.bytes = file.tell()
                # Files that were joined have a byte order mark where each began.
                line = line.strip("\ufeff \t\r\n")
                if number == 1 and (line in ("[", "{") or line.startswith("[{")):
                    raise ValueError("it is one JSON document; it has to have one object in each line, without a list")
                if line:
                    yield number, line
        except UnicodeDecodeError as error:
            raise ValueError(f"behind line {number}, it is no {encoding.upper()} any more: {error.reason}") from None


def parse(line: str) -> dict[str, Any]:
    """Raises ValueError."""
    if any("\udc80" <= char <= "\udcff" for char in line):
        raise ValueError(
            "a character is not UTF-8, but of another encoding, such as Windows-1252: save the file as UTF-8"
        )
    if line.startswith('"{'):
        # As spreadsheets save text that has quotes in it.
        line, *others = next(csv.reader([line], delimiter="\t" if "\t" in line else ","))
        if any(others):
            raise ValueError("the line was split into columns: save the file as plain text")
    try:
        value = json.loads(line)
    except json.JSONDecodeError as error:
        if any(char in line for char in "“”„"):
            raise ValueError('it has typographic quotes in the place of "') from None
        raise ValueError(f"it is not JSON: {error}") from None
    if not isinstance(value, dict):
        raise ValueError("no object with RoomName, User and Message")
    value = {MEMBERS.get(name.strip().casefold(), name): member for name, member in value.items()}
    for member in MEMBERS.values():
        if not isinstance(value.get(member), str) and not (member == "User" and member not in value):
            raise ValueError(f"no object with a text {member}")
    return value


def name_of(path: Path) -> str:
    """The default name of an import: the full path, so that equal file names in two folders are two imports."""
    # A pipe resolves to a different path each time.
    return str(path.resolve()) if path.is_file() else path.name


async def import_file(chat: Client, path: Path, name: str, progress: Progress, *, create_rooms: bool) -> None:
    last: dict[str, asyncio.Task[None]] = {}  # of each room, so that its next line can wait for it
    running = asyncio.Semaphore(AT_ONCE)

    async def post(before: asyncio.Task[None] | None, number: int, line: dict[str, Any]) -> None:
        try:
            if before is not None:
                await before
            elif create_rooms:
                await chat.create_room(line["RoomName"])
            said = f"{name}\n{number}\n{json.dumps(line, sort_keys=True)}"
            key = hashlib.sha256(said.encode()).hexdigest()
            posted = await chat.post(line["RoomName"], line["Message"], user=line.get("User"), key=key)
            progress.add(before=posted.before)
        except (Refused, ValueError) as error:
            if isinstance(error, Refused) and error.problem.code in NEEDS_LOGIN:
                raise
            progress.fail(f"{path}:{number}", error)
        finally:
            running.release()

    async with asyncio.TaskGroup() as tasks:
        for number, text in numbered(path, progress):
            try:
                line = parse(text)
            except (ValueError, RecursionError) as error:
                progress.fail(f"{path}:{number}", error)
                continue
            await running.acquire()
            room = line["RoomName"]
            last[room] = tasks.create_task(post(last.get(room), number, line))


async def work(given: argparse.Namespace, progress: Progress) -> int:
    name = given.name or name_of(given.file)
    hint = "" if given.name else f". If the file is moved before it is done, go on with --name {shlex.quote(name)}"
    progress.say(f"Import {name}{hint}")
    async with connected(given, patience_s=given.patience) as chat:
        try:
            await import_file(chat, given.file, name, progress, create_rooms=given.create_rooms)
        except* ClientError as errors:
            progress.fail("broken off, start it again to go on", errors.exceptions[0])
        except* (OSError, ValueError) as errors:
            progress.fail(str(given.file), errors.exceptions[0])
    progress.done()
    return 1 if progress.failed else 0


def main() -> None:
    parser = options(__doc__)
    parser.add_argument("--name", help="name of this import  [default: the file's path]")
    parser.add_argument("--patience", type=float, default=60, help="seconds to try a line for  [default: 60]")
    parser.add_argument("--create-rooms", action="store_true", help="create missing rooms, as public ones")
    parser.add_argument("file", type=Path)
    given = parser.parse_args()
    path: Path = given.file
    if not path.exists():
        parser.error(f"there is no file {path}")
    run(work(given, Progress(path.stat().st_size)))


if __name__ == "__main__":
    main()

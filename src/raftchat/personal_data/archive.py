"""Packs an account's data into a ZIP file, piece by piece.

    index.html, json/index.json                   the account, and what the archive holds; they come last
    pages/messages-1.html, json/messages-1.jsonl  a list, in parts of bounded size
    files/1-plan.pdf                              each uploaded file, once

Memory holds one part of a list, the IDs of the messages, and the name of each file. A ZIP file ends with its table of
contents, so programs refuse one that broke off.
"""

from __future__ import annotations

import asyncio
import re
import time
import zipfile
from collections.abc import AsyncIterator, Callable
from typing import IO, Any, Protocol

import orjson

from raftchat.chat.files.attachments import picture_type
from raftchat.chat.time_zones import zone_named
from raftchat.common.units import rfc3339
from raftchat.languages.catalog import Catalog
from raftchat.personal_data import account, audit, writings
from raftchat.personal_data.pages import END, INDEX, Listed, Pages
from raftchat.personal_data.subject import Row, Rows, Subject

PART_MAX_BYTES = 2 * 1024 * 1024
"""The size at which a list goes on in a new part, which a browser still opens quickly."""
_NAME_MAX_BYTES = 150
_UNSAFE = re.compile(r'[\x00-\x1f\x7f-\x9f<>:"/\\|?*\u200e\u200f\u202a-\u202e\u2066-\u2069]|[. ]\Z')
"""What Windows refuses in a file's name, or what would disguise its ending."""


class Unreadable(Exception):
    """An uploaded file cannot be read."""


class Host(Protocol):
    """What the archive needs of the process that makes it. An error of any method ends the archive unfinished."""

    async def pause(self) -> None:
        """Called after each small step, so that other work can go on."""

    async def write(self, data: bytes) -> None: ...

    def read(self, file: Row) -> AsyncIterator[bytes]:
        """Yield the bytes of a file in at least one piece. If `Unreadable` comes before the first, the archive lists
        the file as missing."""


def _lists(words: Catalog) -> dict[str, tuple[str, Callable[[Subject], Rows]]]:
    return {
        "messages": (words.t("Messages"), writings.messages),
        "scheduled": (words.tc("list of messages", "Scheduled"), writings.scheduled),
        "reminders": (words.t("Past reminders"), writings.past_reminders),
        "notes": (words.t("Notes that you changed last"), writings.notes),
        "reactions": (words.t("Reactions and votes"), writings.reactions),
        "other-files": (words.t("Other files"), writings.other_files),
        "saved": (words.tc("list of messages", "Saved"), writings.saved),
        "tasks": (words.t("Tasks"), writings.tasks),
        "rooms": (words.t("Rooms"), account.rooms),
        "threads": (words.t("Followed threads"), account.threads),
        "logins": (words.t("Logins and tokens"), account.logins),
        "audit": (words.t("Audit log"), audit.records),
    }


class _Outbox:
    """Collects what `zipfile` writes. It cannot seek, so each entry's size follows its data."""

    def __init__(self) -> None:
        self._data = bytearray()

    def write(self, data: Any) -> int:
        self._data += data
        return len(data)

    def flush(self) -> None:
        pass

    def close(self) -> None:
        pass

    def take(self) -> bytes:
        data, self._data = bytes(self._data), bytearray()
        return data


class Archive:
    def __init__(self, subject: Subject, host: Host, words: Catalog, now_ms: int) -> None:
        self._subject, self._host, self._words, self._now_ms = subject, host, words, now_ms
        self._pages = Pages(words, zone_named(subject.state.profiles.of(subject.account.id).time_zone))
        self._outbox = _Outbox()
        self._zip = zipfile.ZipFile(self._outbox, "w")
        self._paths: dict[bytes, str] = {}
        """The files so far, by their digests."""
        self.counts: dict[str, int] = {}
        """How many rows each finished list has."""
        self.missing: list[str] = []
        """The names of the files that could not be read."""

    @property
    def files(self) -> int:
        return len(self._paths)

    async def write(self) -> None:
        """Write the whole archive to the host. Raises the log's read errors, and those of the host."""
        facts, made_at = account.facts(self._subject), rfc3339(self._now_ms).decode()
        lists = [await self._add_list(name, *each) for name, each in _lists(self._words).items()]
        index = {"Account": facts, "MadeAt": made_at, "Counts": self.counts, "MissingFiles": self.missing}
        await self._add("json/index.json", orjson.dumps(index, option=orjson.OPT_INDENT_2))
        await self._add(INDEX, self._pages.index(facts, made_at, lists, len(self.missing)).encode())
        await self._pack(self._zip.close)

    async def _add_list(self, name: str, title: str, rows_of: Callable[[Subject], Rows]) -> Listed:
        count, pages, lines, page = 0, list[str](), bytearray(), bytearray()

        async def end_part() -> None:
            part = f"{name}-{len(pages) + 1}"
            pages.append(f"pages/{part}.html")
            await self._add(f"json/{part}.jsonl", lines)
            await self._add(pages[-1], self._pages.list_start(title).encode() + page + END.encode())
            lines.clear()
            page.clear()

        for row in rows_of(self._subject):
            if row is not None:
                for file in row.get("Files", ()):
                    await self._add_file(file)
                count += 1
                lines += orjson.dumps(row, option=orjson.OPT_APPEND_NEWLINE)
                page += self._pages.row(row).encode()
                if max(len(lines), len(page)) >= PART_MAX_BYTES:
                    await end_part()
            await self._host.pause()
        if lines:
            await end_part()
        self.counts[name] = count
        return Listed(title, count, pages)

    async def _add_file(self, file: Row) -> None:
        """Add a file unless it is there already, and give its element a `Path`, or mark it as `Missing`."""
        if file.get("Removed"):
            return
        if (digest := bytes.fromhex(file["Hash"])) not in self._paths:
            pieces = self._host.read(file)
            try:
                first = await anext(pieces)
            except Unreadable:
                file["Missing"] = True
                self.missing.append(file["Name"])
                return
            path = self._paths[digest] = f"files/{len(self._paths) + 1}-{_safe_name(file['Name'], first)}"
            # Most files are compressed already. Level 0 only frames them, which unzipping from a pipe needs.
            with self._open(path, file["Size"], level=0) as entry:
                await self._pack(entry.write, first)
                async for piece in pieces:
                    await self._pack(entry.write, piece)
        file["Path"] = self._paths[digest]

    async def _add(self, path: str, data: bytes | bytearray) -> None:
        with self._open(path, len(data), level=1) as entry:
            await self._pack(entry.write, data)

    def _open(self, path: str, size_bytes: int, *, level: int) -> IO[bytes]:
        info = zipfile.ZipInfo(path, max(time.gmtime(self._now_ms / 1000)[:6], (1980, 1, 1, 0, 0, 0)))
        # The size decides whether the entry needs ZIP64.
        info.compress_type, info.file_size = zipfile.ZIP_DEFLATED, size_bytes
        info.compress_level = level
        return self._zip.open(info, "w")

    async def _pack(self, step: Callable[..., object], *arguments: object) -> None:
        """Run a step of `zipfile` in a thread, and hand what it wrote to the host."""
        await asyncio.to_thread(step, *arguments)
        await self._host.write(self._outbox.take())


def _safe_name(name: str, head: bytes) -> str:
    """Return a name that any file system takes. A picture without an ending, such as an avatar, gets its type's."""
    if "." not in name and (kind := picture_type(head)):
        name += f".{kind.removeprefix('image/')}"
    encoded = _UNSAFE.sub("_", name).encode()
    if len(encoded) > _NAME_MAX_BYTES:
        encoded = encoded[: _NAME_MAX_BYTES - 21] + b"~" + encoded[-20:]
    return encoded.decode(errors="ignore")

"""Packs an account's data into a ZIP file, piece by piece.

    index.html, json/index.json                   the account, and what the archive holds; they come last
    pages/messages-1.html, json/messages-1.jsonl  a list, in parts of bounded size
    files/1-plan.pdf                              each uploaded file, once

Memory holds one part of a list, the IDs of the messages, and the name of each file.
"""

from __future__ import annotations

from collections.abc import Callable

import orjson

from raftchat.chat.files.attachments import picture_type
from raftchat.chat.time_zones import zone_named
from raftchat.common.archives import Host, Target, Unreadable, portable_name
from raftchat.common.units import rfc3339
from raftchat.languages.catalog import Catalog
from raftchat.personal_data import account, audit, writings
from raftchat.personal_data.pages import END, INDEX, Listed, Pages
from raftchat.personal_data.subject import Row, Rows, Subject

PART_MAX_BYTES = 2 * 1024 * 1024
"""The size at which a list goes on in a new part, which a browser still opens quickly."""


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
        "access": (words.t("Access by others"), account.access),
        "audit": (words.t("Audit log"), audit.records),
    }


class Archive:
    def __init__(self, subject: Subject, host: Host, target: Target, words: Catalog, now_ms: int) -> None:
        self._subject, self._host, self._words, self._now_ms = subject, host, words, now_ms
        self._pages = Pages(words, zone_named(subject.state.profiles.of(subject.account.id).time_zone))
        self._target = target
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
        """Write the whole archive. Raises the log's read errors, and those of the host."""
        facts, made_at = account.facts(self._subject), rfc3339(self._now_ms).decode()
        lists = [await self._add_list(name, *each) for name, each in _lists(self._words).items()]
        index = {"Account": facts, "MadeAt": made_at, "Counts": self.counts, "MissingFiles": self.missing}
        await self._target.add("json/index.json", orjson.dumps(index, option=orjson.OPT_INDENT_2))
        await self._target.add(INDEX, self._pages.index(facts, made_at, lists, len(self.missing)).encode())
        await self._target.close()

    async def _add_list(self, name: str, title: str, rows_of: Callable[[Subject], Rows]) -> Listed:
        count, pages, lines, page = 0, list[str](), bytearray(), bytearray()

        async def end_part() -> None:
            part = f"{name}-{len(pages) + 1}"
            pages.append(f"pages/{part}.html")
            await self._target.add(f"json/{part}.jsonl", lines)
            await self._target.add(pages[-1], self._pages.list_start(title).encode() + page + END.encode())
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
            name = portable_name(file["Name"], picture_type(first))
            path = self._paths[digest] = f"files/{len(self._paths) + 1}-{name}"
            await self._target.add_file(path, file["Size"], first, pieces)
        file["Path"] = self._paths[digest]

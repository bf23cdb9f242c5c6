"""On the leader: reads the text of the files that wait for it, one at a time and the newest first.

The waiting files are chat state (`chat/files/texts.py`), so a new leader goes on where the old one stopped. A
message's file is parsed once, even if that gives no text. It is tried again only if the server was at fault: the file
could not be fetched, the child did not start or was killed, or the text could not be stored.
"""

from __future__ import annotations

import asyncio
import logging
from contextlib import suppress
from itertools import islice
from typing import NamedTuple

from msgspec.structs import replace

from raftchat._log import LogError, pack
from raftchat.chat.commands import Command
from raftchat.chat.files.text_rows import WAITING, FileText
from raftchat.chat.files.texts import FilesWait, ListFiles, NoteFileText, readable_digests
from raftchat.config import Config
from raftchat.file_text.output import Text
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.files.text_reading import Interrupted, ReaderNotStarted, text_of
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.services import Services, leads

log = logging.getLogger(__name__)

_LOOK_S = 1.0
_RETRY_S, _RETRY_MAX_S = 5.0, 1800.0
"""The longest pause is below the hour after which the health check forgets an error."""
_LISTED_MESSAGES = 50
"""The most messages that one entry lists."""
_LISTINGS_IN_A_ROW = 20
_TWINS_MAX = 20
"""How many other messages with the same file are asked for its text."""
_INTERRUPTIONS_MAX = 4
"""After this many killed children, what was read counts as a file's text: that file may exhaust the server."""
_PUT_OFF_MAX = 1000
"""When so many files are put off, the fault is not theirs, and no others are tried meanwhile."""


class _PutOff(NamedTuple):
    until_s: float
    pause_s: float
    interruptions: int


_NEVER = _PutOff(0, 0, 0)


class FileTextJob:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._has_news = asyncio.Event()
        self._put_off: dict[FileText, _PutOff] = {}
        services.replica.subscribe(lambda _: self._has_news.set(), only=(FilesWait,))

    async def run(self) -> None:
        """Read files whenever this node leads. One worker of each node runs this."""
        while True:
            with suppress(TimeoutError):
                await asyncio.wait_for(self._has_news.wait(), _LOOK_S)
            self._has_news.clear()
            await self.catch_up()

    async def catch_up(self) -> None:
        """Read and list files, until none is left that can be read now."""
        services, replica = self._services, self._services.replica
        while leads(services):
            file, must_list = self._next_file(), replica.state.files.texts.unlisted_below
            if not (file or must_list) or not await services.keeps_up():
                return
            if file:
                await self._serve(file)
            if must_list:
                await self._list()

    def _next_file(self) -> FileText | None:
        """Return the newest waiting file that is not put off."""
        texts, now_s = self._services.replica.state.files.texts, self._services.clock_s()
        self._put_off = {file: when for file, when in self._put_off.items() if texts.is_waiting(file)}
        waiting = islice(texts.with_entry(WAITING), _PUT_OFF_MAX)
        return next((file for file in waiting if self._put_off.get(file, _NEVER).until_s <= now_s), None)

    async def _list(self) -> None:
        """Put more older files on the waiting list. That is quicker than reading, so their number is soon known."""
        try:
            for _ in range(_LISTINGS_IN_A_ROW):
                if stop := self._services.replica.state.files.texts.unlisted_below:
                    await commit_change(self._services, self._listing(stop))
        except Problem as problem:
            log.warning("Listing older files for search waits: %s", problem.code)
            await asyncio.sleep(_RETRY_S)

    def _listing(self, stop: int, most: int = _LISTED_MESSAGES) -> Command:
        """Return the command that lists the newest messages below an ID, as many as fit into a record."""
        messages = list(islice(self._services.replica.state.files.references.newest_messages(stop), most))
        files = tuple((key.decode(), id, digest) for id, key in messages for digest in self._digests_to_read(key, id))
        command = ListFiles(messages[-1][0] if len(messages) == most else 0, stop, files).command()
        return command if most == 1 or _fits(command, self._services.config) else self._listing(stop, most // 2)

    def _digests_to_read(self, key: bytes, id: int) -> list[str]:
        """Return a message's readable files. If its record is damaged, all of its files wait for the repair."""
        replica = self._services.replica
        try:
            return readable_digests((replica.stored_fields(key, id) or {}).get("Files"))
        except LogError:
            return replica.state.files.references.digests_of(key, id)

    async def _serve(self, file: FileText) -> None:
        """Commit a file's text, or that it has none. If the server fails, put the file off for a growing pause."""
        services = self._services
        try:
            note = await self._read(file)
            if services.replica.state.files.texts.is_waiting(file):
                await commit_change(services, _fitting(note, file.key, services.config))
        except (Problem, OSError, LogError) as error:
            before = self._put_off.get(file, _NEVER)
            pause_s = min(max(_RETRY_S, 2 * before.pause_s), _RETRY_MAX_S)
            interruptions = before.interruptions + isinstance(error, Interrupted)
            self._put_off[file] = _PutOff(services.clock_s() + pause_s, pause_s, interruptions)
            why = error.code if isinstance(error, Problem) else error
            log.warning("A file waits to be read for search: %s", why, extra={"id": file.id, "retry_s": pause_s})
            if isinstance(error, ReaderNotStarted) and before is not _NEVER:
                # No other health check knows of this, unlike of a bucket that fails or a disk that is full.
                services.faults.note("reading the text of files", error)
            await asyncio.sleep(_LOOK_S)

    async def _read(self, file: FileText) -> NoteFileText:
        fields = self._services.replica.stored_fields(file.key, file.id) or {}
        shown = next((each for each in fields.get("Files", ()) if each["Hash"] == file.digest), None)
        try:
            text = Text() if shown is None else self._text_of_twin(file) or await text_of(self._services, shown)
        except Problem as problem:
            if problem.code != "file_gone":
                raise
            text = Text()
        except Interrupted as interrupted:
            if self._put_off.get(file, _NEVER).interruptions + 1 < _INTERRUPTIONS_MAX:
                raise
            text = interrupted.text
        if text.is_cut or not text.beginning:
            log.info("Search knows %s of a file's text", "a part" if text.beginning else "none", extra={"id": file.id})
        if shown is None or not text.beginning:
            return NoteFileText(file.id, file.digest)
        return NoteFileText(file.id, file.digest, fields.get("Thread", 0), shown["Name"], text.beginning, text.words)

    def _text_of_twin(self, file: FileText) -> Text | None:
        """Return the text that was read when another message showed the same bytes, if there is one.

        A twin without a text proves nothing: its file may have been lost then, or its message may have expired.
        """
        replica = self._services.replica
        references, texts = replica.state.files.references, replica.state.files.texts
        ids = (id for key in references.rooms_of(file.digest) for id in references.messages_of(key, file.digest))
        twins = (each for id in islice(ids, _TWINS_MAX) for each in texts.of_message(id) if each.digest == file.digest)
        notes = (NoteFileText.parse(entry) for twin in twins for entry in replica.entries(twin.entry, twin.entry, 0))
        return next((Text(note.text, note.words) for note in notes), None)


def _fits(command: Command, config: Config) -> bool:
    return len(pack(*command)) <= config.record_size_max_bytes


def _fitting(note: NoteFileText, key: bytes, config: Config) -> Command:
    """Return the command, with a shorter text if the escapes of JSON have made it too large for a record."""
    while not _fits(command := note.command(key), config) and note.text:
        note = replace(note, text=note.text[: len(note.text) * 3 // 4], words=note.words[: len(note.words) * 3 // 4])
    return command

"""Writes a transcript's pages and files, one after the other. Memory holds two pages, and the names of the files.

    index.html        what the transcript holds, and its rooms; it comes last
    rooms/1-2.html    the second page of the first room
    files/1-plan.pdf  each file, once

If there is only one room, `index.html` is also its first page, and `page-2.html` its second.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable
from itertools import batched
from typing import NamedTuple

from raftchat.chat.accounts.present_names import present_note
from raftchat.common.archives import Host, Target
from raftchat.transcript.files import Files
from raftchat.transcript.lines import line_html
from raftchat.transcript.markdown import as_html
from raftchat.transcript.messages import Messages, Signature
from raftchat.transcript.names import Audience, Names
from raftchat.transcript.pages import INDEX, Page, Pages, Scope, Written
from raftchat.transcript.selection import BATCH, Choice, Chosen, History, Selection

PAGE_MESSAGES_MAX = 1000
PAGE_MAX_CHARACTERS = 1_000_000


class Outcome(NamedTuple):
    rooms: int
    messages: int
    files: int
    missing: list[str]
    """The names of the files that could not be read."""


class Transcript:
    """Builds one transcript: call `choose`, then `write`. Both raise the log's read errors and the host's errors."""

    def __init__(self, history: History, host: Host, choice: Choice, scope: Scope, audience: Audience) -> None:
        self.history, self.audience, self.choice, self.host, self._scope = history, audience, choice, host, scope
        self.names = Names(history.state, audience)
        self.pages = Pages(history.state, audience, self.names, choice)
        self.rooms: list[Chosen] = []

    async def choose(self, on_progress: Callable[[int], None] = lambda messages: None) -> None:
        """Find the messages, and give `on_progress` the number that each step has read. Raises TooManyMessages."""
        steps = Selection(self.history, self.choice, on_progress).rooms()
        try:
            while True:
                next(steps)
                await self.host.pause()
        except StopIteration as end:
            directs = self.history.state.directs.people
            self.rooms = sorted(end.value, key=lambda room: (room.key in directs, self.names.room(room.key).casefold()))
        finally:
            steps.close()

    async def write(
        self,
        target: Target,
        now_ms: int,
        *,
        files_max_bytes: int = 0,
        on_progress: Callable[[int], None] = lambda messages: None,
    ) -> Outcome:
        """Write all pages and files to `target`, and close it.

        `on_progress` gets the number of messages that were written since its last call.
        """
        files, is_single = Files(self.host, target, files_max_bytes), len(self.rooms) == 1 and not self.choice.people
        messages = Messages(self.history, self.names, self.audience.words, self.host, files, "" if is_single else "../")
        written, pages = list[Written](), None
        for number, room in enumerate(self.rooms, 1):
            pages = _RoomPages(self, target, room, 0 if is_single else number)
            written.append(await pages.write(messages, on_progress))
        count = sum(room.messages for room in written)
        about = self.pages.about(self._scope, count, files, now_ms, is_single=is_single)
        await target.add(INDEX, pages.as_index(about) if pages and is_single else self.pages.index(about, written))
        await target.close()
        return Outcome(len(written), count, len(files.copies), list(files.missing.values()))


class _RoomPages:
    def __init__(self, transcript: Transcript, target: Target, room: Chosen, number: int) -> None:
        """`number` counts the rooms from 1. It is 0 if there is only one, whose first page becomes `index.html`."""
        self._transcript, self._target, self._room, self._number = transcript, target, room, number
        self._names, self._words, self._frame = transcript.names, transcript.audience.words, transcript.pages
        self._lines, self._pages, self._parts = deque(room.lines), list[Page](), list[str]()
        self._first_page = self._day = ""
        self._characters = self._items = 0
        self._in_replies = False

    async def write(self, messages: Messages, on_progress: Callable[[int], None]) -> Written:
        room, history, count = self._room, self._transcript.history, 0
        await self._add_note(messages)
        thread, replies = 0, dict[int, Signature]()  # The thread whose messages were added last.
        for batch in batched(zip(room.ids, room.roots, strict=True), BATCH, strict=False):
            posts = {post["ID"]: post for post in history.posts(room.key, [id for id, _ in batch])}
            for id, root in batch:
                if (post := posts.get(id)) is not None:
                    time_ms = history.written_ms(post)
                    if root != thread:
                        replies.clear()
                        await self._add_lines(time_ms)
                        await self._begin_item(time_ms)
                        self._add_missing_root(root, id)
                    elif self._is_full():
                        await self._begin_item(time_ms)
                        self._add_remark(self._words.t("The thread goes on from the previous page."))
                    if root != id and not self._in_replies:
                        self._parts.append('<div class="replies">')
                        self._in_replies = True
                    self._add(await messages.html(room.key, post, self._day, replies.get(post.get("ReplyTo", 0))))
                    if root != id:
                        replies[id] = Signature(post["User"], time_ms)
                    thread, count = root, count + 1
                await self._transcript.host.pause()
            on_progress(len(batch))
        await self._add_lines(None)
        if not self._pages:  # Its messages were deleted meanwhile.
            self._pages.append(Page(self._path(1), ""))
        await self._end_page(is_last=True)
        return Written(room.key, room.is_whole, count, self._pages)

    def as_index(self, about: str) -> bytes:
        return self._document(1, about + self._frame.page_list(self._pages), self._first_page)

    async def _add_note(self, messages: Messages) -> None:
        """Add the room's note, if it was last changed in the period. Its earlier texts are not kept."""
        state, key, times = self._transcript.history.state, self._room.key, self._transcript.choice.period.times
        if self._room.is_whole and (note := state.notes.get(key)) and note.changed_ms in times:
            title = self._words.t("Room note")
            heading = f"{as_html(title)} <small>{self._names.time_html(note.changed_ms)}</small>"
            text = await messages.text_html(present_note(state, key))
            self._parts.append(f'<div class="note"><h2>{heading}</h2>{text}</div>')

    async def _add_lines(self, until_ms: int | None) -> None:
        transcript = self._transcript
        while self._lines and (until_ms is None or self._lines[0].time_ms <= until_ms):
            await self._begin_item((line := self._lines.popleft()).time_ms)
            self._add(line_html(transcript.history.state, transcript.audience, self._names, self._room.key, line))
            await transcript.host.pause()

    def _add_missing_root(self, root: int, id: int) -> None:
        if root == id:
            return
        if self._transcript.history.state.may_be_live(self._room.key, root):
            self._add_remark(self._words.t("Replies to a message from outside this period"))
        else:
            self._add_remark(self._words.t("Replies to a message that is gone"))

    def _add_remark(self, text: str) -> None:
        self._parts.append(f'<p class="line">{as_html(text)}</p>')

    def _add(self, html: str) -> None:
        self._parts.append(html)
        self._characters, self._items = self._characters + len(html), self._items + 1

    def _is_full(self) -> bool:
        return self._items >= PAGE_MESSAGES_MAX or self._characters >= PAGE_MAX_CHARACTERS

    async def _begin_item(self, time_ms: int) -> None:
        """End the open thread, and begin a new page and a new day if they are due."""
        day = self._names.day(time_ms)
        self._end_replies()
        if self._is_full():
            await self._end_page(is_last=False)
        if not self._items:
            self._pages.append(Page(self._path(len(self._pages) + 1), day))
        if day != self._day:
            self._parts.append(f'<h2 class="day"><time dir="ltr">{day}</time></h2>\n')
            self._day = day

    def _end_replies(self) -> None:
        if self._in_replies:
            self._parts.append("</div>\n")
            self._in_replies = False

    def _path(self, page: int) -> str:
        if self._number:
            return f"rooms/{self._number}-{page}.html"
        return f"page-{page}.html" if page > 1 else INDEX

    def _links(self, page: int, *, is_last: bool) -> str:
        previous, following = (self._path(each).removeprefix("rooms/") for each in (page - 1, page + 1))
        index = f"../{INDEX}" if self._number else INDEX * (page > 2)
        return self._frame.links(previous * (page > 1), following * (not is_last), index)

    async def _end_page(self, *, is_last: bool) -> None:
        self._end_replies()
        page, links = len(self._pages), self._links(len(self._pages), is_last=is_last)
        body = "".join((*self._parts, links))
        self._parts, self._day, self._characters, self._items = [], "", 0, 0
        if self._path(page) == INDEX:
            self._first_page = body
        else:
            await self._target.add(self._path(page), self._document(0 if page == 1 and is_last else page, links, body))

    def _document(self, number: int, top: str, body: str) -> bytes:
        key, number = self._room.key, number if self._number or len(self._pages) > 1 else 0
        heading = self._frame.heading(key, is_whole=self._room.is_whole, number=number)
        return self._frame.document(self._frame.title(key), heading + top + body)

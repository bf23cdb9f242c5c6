"""A page of the conversations that are most relevant to a query. Knows rights, and how a result is shown."""

from __future__ import annotations

import contextlib
from collections.abc import Generator, Iterator
from functools import partial
from typing import Any, NamedTuple

import orjson

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.rooms.visibility import is_in_room
from raftchat.ipc import heap
from raftchat.search import query as language
from raftchat.search.conversations import Conversation
from raftchat.search.file_passages import in_files
from raftchat.search.ranking import Ranking
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.query import INDEX_MAX, whole_number
from raftchat.server.core.services.read_queue import Requester
from raftchat.server.core.services.search import reading
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.core.views.search import corrections_in, search_page

type Row = dict[str, Any]

_TURN_S = 0.25
"""A longer search lets the others that wait go first. It must not end early, or hidden texts would decide where."""


class Cursor(NamedTuple):
    """Where a page begins."""

    before: int = INDEX_MAX
    """Newer messages do not count, so that they do not shift the pages."""
    place: int = 0

    @classmethod
    def parse(cls, text: str | None) -> Cursor:
        """Raises Problem `invalid_query`."""
        if text is None:
            return cls()
        before, place = map(whole_number, text.partition("-")[::2])
        if before is None or place is None:
            raise Problem("invalid_query", "cursor must be one that an earlier page has given.")
        return cls(min(before, INDEX_MAX), place)

    @property
    def text(self) -> str:
        return f"{self.before}-{self.place}"

    def below(self, before: int | None) -> Cursor:
        """Return the cursor for a search that is also limited to the IDs below `before`."""
        return self if before is None else self._replace(before=min(self.before, before))


class RankedPage(NamedTuple):
    rows: list[Row]
    cursors: list[Cursor]
    """For each row, that of a page which begins with it."""
    following: Cursor | None
    last_index: int
    """The last entry that the page covers."""


async def ranked_page(
    services: Services,
    session: Session | None,
    client: Requester,
    wanted: language.Query,
    cursor: Cursor,
    most: int,
    *,
    with_notes: bool = False,
) -> RankedPage:
    """A query without a word gives its newest messages. Raises Problem `unreadable`, and as `ReadQueue.run`."""
    if not any(clause.is_text and not clause.negated for clause in wanted.clauses):
        body, before, index = await search_page(
            services, session, client, wanted, cursor.before, most, with_notes=with_notes
        )
        rows = orjson.loads(body)
        following = None if before is None else Cursor(before)
        return RankedPage(rows, [Cursor(row["Post"]["ID"] + 1) for row in rows], following, index)
    with reading():
        page = _Page(services, session, wanted, cursor, with_notes)
        with contextlib.closing(page.steps(most)) as steps:
            while not await services.searches.run(client, partial(_take_turn, services, steps)):
                pass
        result = page.result()
    del page, steps
    heap.trim()  # A long history's candidates take megabytes, which the C library would keep.
    return result


async def _take_turn(services: Services, steps: Iterator[None], slices: TimeSlices) -> bool:
    """Return whether all steps are done."""
    until_s = services.clock_s() + _TURN_S
    for _ in steps:
        if services.searches.length > 1 and services.clock_s() >= until_s:
            return False
        await slices.pause_if_due()
    return True


class _Page:
    def __init__(
        self, services: Services, session: Session | None, wanted: language.Query, cursor: Cursor, with_notes: bool
    ) -> None:
        self._services, self._session, self._cursor = services, session, cursor
        self._sees = partial(services.visibility.sees, session)
        self._state = state = services.replica.state
        self._index = services.replica.applied_index
        keys = filter(self._sees, [*services.visibility.public_keys(session), *self._other_keys(with_notes)])
        self._ranking = Ranking(
            services.replica.reader,
            state,
            wanted,
            dict.fromkeys(keys),
            # A method here would make a cycle, which keeps the ranking in memory until a collection of garbage.
            lambda key: session is not None and is_in_room(state, session.account.id, key),
            replies=services.replica.replies,
            before=cursor.before,
            with_notes=with_notes,
        )
        self._rows: dict[int, tuple[object, Row | None]] = {}
        """By conversation: what its row was made of, and the row."""

    def _other_keys(self, with_notes: bool) -> list[bytes]:
        """Return the keys of private rooms, and of those that may have a note without any message."""
        with_note = [key for key, _ in self._state.notes.all()] if with_notes else []
        return [*self._services.visibility.private_rooms(self._session), *with_note]

    def steps(self, most: int) -> Generator[None]:
        yield from self._ranking.steps(self._cursor.place, most)
        for _, root in self._ranking.found:
            self._update(root)
            yield

    def result(self) -> RankedPage:
        """Messages and rights may have changed since the rows were made."""
        ranking, page = self._ranking, RankedPage([], [], None, self._index)
        for place, root in ranking.found:
            if row := self._rows[root][1] if self._is_unchanged(root) else self._update(root):
                page.rows.append(row)
                page.cursors.append(Cursor(ranking.newest_id + 1, place))
        if ranking.next_place is None:
            return page
        return page._replace(following=Cursor(ranking.newest_id + 1, ranking.next_place))

    def _update(self, root: int) -> Row | None:
        found = self._ranking.conversation(root)
        row = self._row(found) if found and self._sees(found.key) else None
        self._rows[root] = self._sources(found), row
        return row

    def _is_unchanged(self, root: int) -> bool:
        if self._services.replica.applied_index == self._index:
            return True
        return self._rows[root][0] == self._sources(self._ranking.conversation(root))

    def _sources(self, found: Conversation | None) -> object:
        return found and (self._sees(found.key), [(each.entry, each.counts) for each in found.passages])

    def _row(self, found: Conversation) -> Row:
        ranking, replica, words = self._ranking, self._services.replica, self._ranking.words
        if note := ranking.notes.get(found.root):
            shown = [self._shown(note)]
            row = shown[0] | {"IsNote": True}
        else:
            ids = ranking.shown(found)
            shown = [self._shown(post) for post in orjson.loads(replica.messages(found.key, sorted(ids)))]
            best = shown[sorted(ids).index(ids[0])]
            row = best | {"Conversation": {"ID": found.root, "Replies": found.replies, "Posts": shown}}
        if corrections := corrections_in(shown, words.words):
            row["Corrections"] = corrections
        return {"RoomName": found.key.decode(), **row, "Lacks": words.lacking(found.words)}

    def _shown(self, post: Row) -> Row:
        words, replica = self._ranking.words.words, self._services.replica
        files = in_files(replica.reader, replica.state, post["ID"], words) if "Files" in post else []
        return {"Post": post, "Marks": language.marks(post["Message"], words)} | ({"InFiles": files} if files else {})

"""A page of search results. Knows rights and time limits. Does not know the query language or the index (`search/`)."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Sequence
from datetime import tzinfo
from functools import partial
from itertools import chain
from typing import Any

import orjson

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.compact_json import compact_json
from raftchat.chat.messages.change_rows import Change
from raftchat.chat.rooms.aliases import address, names_and_titles
from raftchat.chat.time_zones import zone_named
from raftchat.search import query as language
from raftchat.search.file_passages import in_files
from raftchat.search.find import Found, Search
from raftchat.search.listed import search_class
from raftchat.search.names import shown_as
from raftchat.search.notes import NoteSearch
from raftchat.server.core.http.problems import as_problem
from raftchat.server.core.http.query import INDEX_MAX
from raftchat.server.core.services.read_queue import Requester
from raftchat.server.core.services.room_addresses import room_called
from raftchat.server.core.services.search import reading
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.time_slices import TimeSlices

_SHARES_MAX = 40


def parse_search(
    services: Services, session: Session | None, text: str, zone: tzinfo | None, match: str, *, is_ranked: bool = False
) -> language.Query:
    """`zone`: of its dates. None: the account's, or UTC. Raises Problem `invalid_search`."""
    zone = zone or zone_named(services.replica.state.profiles.of(session.account.id).time_zone if session else "")
    try:
        account, people = session.account if session else None, services.visibility.people(session)
        state, called = services.replica.state, partial(room_called, services, session)
        return language.parse(text, state, account, zone, people, match, is_ranked=is_ranked, room_called=called)
    except language.BadQuery as error:
        raise as_problem(error) from None


def refuse_unknown_names(services: Services, session: Session | None, wanted: language.Query) -> None:
    """Raise Problem `invalid_search` if `in:` or `from:` names nothing that the session sees.

    Ask only after nothing was found: guests and hooks write under names that no account has.
    """
    state, visibility = services.replica.state, services.visibility
    for operator, typed in wanted.named:
        if operator == "in" and not typed.startswith("@"):
            name = typed.removeprefix("~")
            alike = (key for each, key in names_and_titles(state) if each == address(name))
            keys = chain([room_called(services, session, name.encode())], alike)
            if not any(visibility.sees(session, key) for key in keys):
                raise as_problem(language.BadQuery("No room is called {name}.", cause="unknown_room", name=typed))
        # A guest learns of no account.
        elif session is not None and typed.lower() != "me":
            name = typed.removeprefix("@")
            if not any(
                visibility.person(session, each) for each in (state.accounts.resolve(name), *shown_as(state, name))
            ):
                raise as_problem(language.BadQuery("Nobody is called {name}.", cause="unknown_assignee", name=typed))


async def search_page(
    services: Services,
    session: Session | None,
    client: Requester,
    wanted: language.Query,
    before: int | None,
    most: int,
    oldest_first: bool = False,
    *,
    with_notes: bool = False,
) -> tuple[bytes, int | None, int]:
    """The results as JSON, the `before` of the next page if there may be one, and the index that they cover.

    With `oldest_first`, the second value is the next page's `after`.
    Raises Problem `unreadable`, and as `ReadQueue.run`.
    """
    replica = services.replica
    sees, index = partial(services.visibility.sees, session), replica.applied_index
    with reading():
        # One more tells whether there is another page.
        below = INDEX_MAX if before is None else before
        kind = search_class(wanted, oldest_first=oldest_first)
        search = kind(replica.reader, replica.state, wanted, sees, before=below, limit=most + 1, in_files=True)
        notes = None
        if with_notes and replica.state.notes:
            notes = NoteSearch(replica.state, wanted, sees, before=below, limit=most + 1, oldest_first=oldest_first)
        page = _Page(services, search, notes, wanted, most)
        await services.searches.run(client, page.find)
        return page.body(), page.cursor, index


def corrections_in(shown: Iterable[dict[str, Any]], clauses: Sequence[language.Clause]) -> dict[str, str]:
    """Return a row's `Corrections`, from the searched texts of each `Post` and the passages of its `InFiles`."""
    texts = []
    for each in shown:
        post = each["Post"]
        files = (file.get(member, "") for file in post.get("Files", ()) for member in ("Name", "Alt"))
        texts += [post["Message"], *files, post.get("LinkPreview", {}).get("Title", "")]
        texts += [file["Passage"] for file in each.get("InFiles", ())]
    return language.corrections("\n".join(texts), clauses)


class _Page:
    """One page of results."""

    def __init__(
        self, services: Services, search: Search, notes: NoteSearch | None, wanted: language.Query, most: int
    ) -> None:
        self._services = services
        self._search = search
        self._notes = notes
        self._wanted = wanted
        self._most = most
        self._rows: list[tuple[Found, Change | None, bytes]] = []
        self.cursor: int | None = None

    async def find(self, slices: TimeSlices) -> None:
        services, search = self._services, self._search
        for _ in self._notes.steps() if self._notes else ():
            await slices.pause_if_due()
        began_s, most_s = services.clock_s(), services.config.search_time_max_ms / 1000
        with contextlib.closing(search.steps()) as steps:
            for _ in steps:
                # The searches that wait share the time, so a slow one holds none of them up for long.
                share_s = most_s / min(services.searches.length**2, _SHARES_MAX)
                if search.has_advanced and services.clock_s() - began_s >= share_s:
                    break
                await slices.pause_if_due()
        found = self._notes.among(search.found(), search.cursor) if self._notes else search.found()
        self.cursor = found[self._most - 1].id if len(found) > self._most else search.cursor
        # Marking similar words and quoting files cost as much as finding them, so they have the same limit.
        is_costly = any(clause.variants for clause in self._wanted.clauses) or bool(services.replica.state.files.texts)
        began_s = services.clock_s()
        for one in found[: self._most]:
            if is_costly and self._rows and services.clock_s() - began_s >= most_s:
                self.cursor = self._rows[-1][0].id
                break
            if self._is_current(one):
                self._rows.append((one, services.replica.state.changes.of(one.id), self._row(one)))
                await slices.pause_if_due()

    def body(self) -> bytes:
        """Messages and rights may have changed since they were found."""
        changes = self._services.replica.state.changes
        return b"[%b]" % b",".join(
            row if changes.of(one.id) == change else self._row(one)
            for one, change, row in self._rows
            if self._is_current(one)
        )

    def _is_current(self, found: Found) -> bool:
        return (self._notes if self._notes and found in self._notes.posts else self._search).is_current(found)

    def _row(self, found: Found) -> bytes:
        note = self._notes.posts.get(found) if self._notes else None
        post = note or orjson.loads(self._services.replica.messages(found.key, [found.id]))[0]
        marks = language.marks(post["Message"], self._wanted.clauses)
        row = {"RoomName": found.key.decode(), "Post": post, "Marks": marks} | ({"IsNote": True} if note else {})
        replica = self._services.replica
        if not note and (passages := in_files(replica.reader, replica.state, found.id, self._wanted.clauses)):
            row["InFiles"] = passages
        if corrections := corrections_in([row], self._wanted.clauses):
            row["Corrections"] = corrections
        return compact_json(row)

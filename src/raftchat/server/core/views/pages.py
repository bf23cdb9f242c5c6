"""Pages of a room's messages, for `GET /rooms/{room}` and its fast path.

Knows cursors and Link headers. Does not know how a message is rendered (`_log.LogReader.page`).
"""

from __future__ import annotations

import logging
from bisect import bisect_left
from collections import deque
from collections.abc import Sequence
from functools import lru_cache
from typing import NamedTuple
from urllib.parse import quote

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.conversation.placeholders import render_with_placeholders, select_with_placeholders
from raftchat.chat.conversation.store import Changed
from raftchat.chat.conversation.threads import page_of_thread
from raftchat.chat.messages import pagination
from raftchat.chat.messages.pagination import Page
from raftchat.chat.messages.sparse_ranges import Source, SparseRanges
from raftchat.chat.rooms.room import Room
from raftchat.server.core.http.problems import Problem, unreadable
from raftchat.server.core.http.query import INDEX_MAX, Query
from raftchat.server.core.http.security import API_HEADERS, Headers
from raftchat.server.core.services.applying.applied import Slice, Stage
from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.room_addresses import room_meant
from raftchat.server.core.services.services import Services
from raftchat.server.core.views.page_cache import PageCache
from raftchat.server.core.views.skipped_ids import kept_before

log = logging.getLogger(__name__)

PAGE: Headers = [(b"content-type", b"application/json"), (b"cache-control", b"no-store"), *API_HEADERS]

_CACHED_REQUEST_MAX_BYTES = 256
"""Clients repeat their requests, so parsed ones are cached. Longer ones than this are not: they may be an attack."""
_BLOCK = 100
"""Messages rendered between two checks of the page's size."""


class PageRequest(NamedTuple):
    key: bytes
    limit: int
    how: str
    """newest, before, after, around."""
    cursor: int
    local: bool
    min_index: int
    thread: int | None
    placeholders: bool = False


class Pages(Feature):
    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._cache = PageCache(services.config.known_pages_max_bytes).follow(services.replica)
        self._parse_cached = lru_cache(maxsize=4096)(self._parse)
        self._sparse_in = lru_cache(maxsize=64)(lambda key: SparseRanges())
        self._sparse_with_placeholders_in = lru_cache(maxsize=64)(lambda key: SparseRanges())
        forget = self._sparse_with_placeholders_in.cache_clear
        services.replica.subscribe(self._notice_new_placeholders, Stage.FIRST, recover=forget)

    def _notice_new_placeholders(self, applied: Slice) -> None:
        """Forget which messages pages skip, if a deleted one has just got its first reply and needs a placeholder."""
        state = self._services.replica.state
        for changed in applied.events(Changed):
            if state.changes.deleted_in(changed.key) and state.changes.is_deleted(changed.id):
                replies = state.conversation.replies(changed.key, changed.id)
                if replies and replies[0] >= applied.first_index:
                    self._sparse_with_placeholders_in.cache_clear()

    def request(self, segment: bytes, query_string: bytes) -> PageRequest:
        """Parse a request. `segment`: the raw path segment that names the room. Raises Problem."""
        if len(segment) + len(query_string) <= _CACHED_REQUEST_MAX_BYTES:
            return self._parse_cached(segment, query_string)
        return self._parse(segment, query_string)

    def _parse(self, segment: bytes, query_string: bytes) -> PageRequest:
        services = self._services
        query = Query(query_string, services.config)
        how, cursor = "newest", 0
        for name in ("before", "after", "around"):
            given = query.position(name)
            if given is not None:
                if how != "newest":
                    raise Problem("invalid_query", f"Only one of {how} and {name} can be given.")
                how, cursor = name, given
        return PageRequest(
            services.room_of_segment(segment),
            query.limit(services.config.page_limit_default, services.config.page_limit_max),
            how,
            cursor,
            query.local(),
            query.min_index(),
            query.position("thread"),
            query.flag("placeholders"),
        )

    def render(self, request: PageRequest, session: Session | None) -> tuple[bytes, bytes]:
        """The page as JSON, and its Link header (may be empty). Raises the log's read errors: see `unreadable`.

        The session's access to the room is checked now, not when the request arrived. This runs in one iteration of the
        event loop, so neither the state nor the view of the log changes. The selected messages can therefore be
        rendered, whatever is removed meanwhile.
        """
        body, link = self._page(request, session)
        if request.how == "after" and (kept := kept_before(self._services.replica, request.cursor)) is not None:
            # A refusal would stop a program that polls for good, since its cursor could never move on.
            reset = b'</rooms/%b?before=%d>; rel="reset"' % (quote(request.key, safe="").encode(), kept + 1)
            link = b"%b, %b" % (link, reset) if link else reset
        return body, link

    def _page(self, request: PageRequest, session: Session | None) -> tuple[bytes, bytes]:
        services = self._services
        services.counters.pages += 1
        replica = services.replica
        room = replica.state.room(request.key)
        if room is None and (key := room_meant(services, session, request.key)) != request.key:
            request, room = request._replace(key=key), replica.state.room(key)
        if room is None or services.visibility.is_hidden(session, request.key):
            return b"[]", b""
        known = self._cache.find(request, room)
        if known is not None:
            return known.body, known.link
        page = self._select(request, room)
        body, link = self._render(request, page)
        self._cache.store(request, room, body, link, page.ids)
        return body, link

    def select(self, request: PageRequest, session: Session | None) -> Page:
        """The IDs of the page, for a driver that renders them itself, before its next `await`. Raises as `render`."""
        services = self._services
        services.counters.pages += 1
        room = services.replica.state.room(request.key)
        if room is None or services.visibility.is_hidden(session, request.key):
            return Page((), None, None)
        return self._select(request, room)

    def _select(self, request: PageRequest, room: Room) -> Page:
        replica = self._services.replica
        if request.thread is not None:
            root, ids = self._thread(request.key, room, request.thread)
            is_live = replica.stored_fields(request.key, root) is not None
            if is_live or (request.placeholders and replica.has_placeholder(request.key, root)):
                ids = [root, *ids]
            return page_of_thread(ids, request.how, request.cursor, request.limit)
        if request.placeholders:
            sources = replica.reader, replica.expired_threads, self._sparse_with_placeholders_in(request.key)
            return select_with_placeholders(replica.state, *sources, room, request.how, request.cursor, request.limit)
        source: Source = replica.reader
        if replica.state.changes.deleted_in(request.key):
            source = pagination.Undeleted(source, replica.state.changes, self._sparse_in(request.key))
        return pagination.select(
            source, room, request.key, replica.applied_index, request.how, request.cursor, request.limit
        )

    def _thread(self, key: bytes, room: Room, message_id: int) -> tuple[int, Sequence[int]]:
        """The first message, which may be gone, and the live replies of the thread that this one begins or is in."""
        if message_id > room.last_id:
            return message_id, ()
        replica = self._services.replica
        conversation = replica.state.conversation
        root = conversation.root_of(key, message_id) if message_id >= room.floor else message_id
        if root < room.floor <= message_id and conversation.replies(key, message_id):
            root = message_id  # It began a thread of its own, before feature level 3.
        return root, replica.replies(key, root)

    def _render(self, request: PageRequest, page: Page) -> tuple[bytes, bytes]:
        body = b"[]"
        if len(page.ids) > _BLOCK:
            body, page = self._render_blocks(request, page)
        elif page.ids:
            body = self.messages(request, page.ids)
        if page.older is None and page.newer is None:
            return body, b""
        return body, _link(request, page)

    def messages(self, request: PageRequest, ids: Sequence[int]) -> bytes:
        """A JSON array of some IDs that `select` has just returned for this request. Raises as `render`."""
        replica = self._services.replica
        if not request.placeholders:
            return replica.messages(request.key, ids)
        sources = replica.state, replica.reader, replica.expired_threads
        return render_with_placeholders(*sources, request.key, ids, replica.messages)

    def unreadable(self, error: Exception) -> Problem:
        """Log a read error and return the client's answer, which reveals neither file nor position."""
        log.error("A page cannot be read: %s", error, extra={"error": type(error).__name__})
        return unreadable()

    def _render_blocks(self, request: PageRequest, page: Page) -> tuple[bytes, Page]:
        """The JSON, and the part of the page that it holds. An oversized page is cut farthest from the cursor."""
        ids = page.ids
        middle = max(0, bisect_left(ids, request.cursor) - _BLOCK // 2)
        start = stop = {"after": 0, "around": middle}.get(request.how, len(ids))
        blocks: deque[bytes] = deque()
        size_bytes = 0
        newer = True
        while size_bytes < self._services.config.page_size_max_bytes and (start > 0 or stop < len(ids)):
            if stop < len(ids) and (newer or start == 0):
                block = ids[stop : stop + _BLOCK]
                stop += len(block)
                blocks.append(self.messages(request, block)[1:-1])
                size_bytes += len(blocks[-1])
            else:
                block = ids[max(0, start - _BLOCK) : start]
                start -= len(block)
                blocks.appendleft(self.messages(request, block)[1:-1])
                size_bytes += len(blocks[0])
            newer = not newer
        return b"[" + b",".join(blocks) + b"]", pagination.part(page, start, stop)


@lru_cache(maxsize=4096)
def _path(key: bytes) -> str:
    return f"/rooms/{quote(key, safe='')}"


def _link(request: PageRequest, page: Page) -> bytes:
    """RFC 8288: `prev` holds older messages, `next` newer ones."""
    path = _path(request.key)
    tail = f"&limit={request.limit}" + ("&consistency=local" if request.local else "")
    if request.thread is not None:
        tail += f"&thread={request.thread}"
    if request.placeholders:
        tail += "&placeholders=true"
    links = []
    if page.older is not None:
        # A cursor above INDEX_MAX would be refused.
        links.append(f'<{path}?before={min(page.older, INDEX_MAX)}{tail}>; rel="prev"')
    if page.newer is not None:
        links.append(f'<{path}?after={page.newer}{tail}>; rel="next"')
    return ", ".join(links).encode()

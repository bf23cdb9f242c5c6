"""The fast path for `GET /rooms/{room}`. `server/core/views/pages.py` renders the page.

Cython twin: `server/drivers/fast_path/_fast_reads.pyx`.
"""

from __future__ import annotations

import asyncio
from functools import partial

from raftchat.chat.accounts.accounts import Session
from raftchat.server.core.access.identity import Credential, is_current, live_session, token_invalid
from raftchat.server.core.access.rights import require_login, require_room
from raftchat.server.core.http.problems import Problem, no_leader
from raftchat.server.core.services.room_addresses import room_called
from raftchat.server.core.services.services import Services
from raftchat.server.core.views.pages import PAGE, PageRequest, Pages
from raftchat.server.drivers.fast_path._fast_reads import PageHead
from raftchat.server.drivers.fast_path.cycle import ANSWER, NO_EVENT, Connection, FastCycle, MakeCycle, lines

_STATUS = b"HTTP/1.1 200 OK\r\n"
_PAGE_LINES = lines(PAGE)


class PageCycle(FastCycle):
    _request: PageRequest
    read_index: int | None = None
    """The result of a read round that began after this request (0: it failed). None if there was no round yet."""

    def __init__(
        self,
        pages: Pages,
        query: bytes,
        services: Services,
        segment: bytes,
        keep_alive: bool,
        credential: Credential | None,
        protocol: Connection,
    ) -> None:
        super().__init__(services, segment, keep_alive, credential, protocol)
        self._pages = pages
        self._query = query
        self._waiting: asyncio.Task[None] | None = None

    def _run(self, session: Session | None) -> None:
        self._request = self._pages.request(self._segment, self._query)
        self._session = session
        require_room(session, room_called(self._services, session, self._request.key))
        if self._request.local:
            self._confirmed(self._request.min_index)
        elif self.read_index is not None:
            self._leader_answered(self.read_index)
        else:
            self._services.link.read(self._leader_answered)

    def _leader_answered(self, index: int) -> None:
        if index == 0:
            self._refuse(no_leader())
            return
        try:
            self._confirmed(max(index, self._request.min_index))
        except Exception as error:
            self._fail(error)  # The caller is the link, where an error would end the worker.

    def _confirmed(self, index: int) -> None:
        if self._services.is_applied(index):
            self._show()
        else:
            self._waiting = asyncio.get_running_loop().create_task(self._wait(index))

    async def _wait(self, index: int) -> None:
        try:
            await self._services.wait_applied(index)
            self._show()
        except Exception as error:
            self._fail(error)

    def _show(self) -> None:
        if self.disconnected:
            return
        if not is_current(self._services, self._session):
            self._refuse(token_invalid(self._credential, self._session))
            return
        try:
            require_login(self._services, self._session)
        except Problem as problem:
            self._refuse(problem)
            return
        try:
            body, link = self._pages.render(self._request, self._session)
        except Exception as error:
            self._services.faults.note_if_unexpected("answering a request", error)
            self._refuse(self._pages.unreadable(error))
            return
        self._answer(_STATUS, _lines(link), body)


def _lines(link: bytes) -> bytes:
    return b"%blink: %b\r\n" % (_PAGE_LINES, link) if link else _PAGE_LINES


def page_head(
    pages: Pages, query: bytes, services: Services, segment: bytes, keep_alive: bool, credential: Credential | None
) -> MakeCycle:
    """The cycle factory for reads with this head. Linearizable reads get a `PageHead`, which answers many at once."""
    make = partial(PageCycle, pages, query, services, segment, keep_alive, credential)
    try:
        request = pages.request(segment, query)
    except Problem:
        return make
    if request.local or not keep_alive:
        return make

    def session_now() -> Session | None:
        """Raises Problem."""
        session = None if credential is None else live_session(services, credential)
        if credential is not None and session is None:
            raise token_invalid(credential)
        require_login(services, session)
        require_room(session, room_called(services, session, request.key))
        return session

    def may_ask() -> bool:
        try:
            session_now()
        except Problem:
            return False
        return True

    def answer(default_lines: bytes, index: int, count: int) -> bytes | None:
        """The response that `PageCycle` would give, shared by `count` readers whose round has ended."""
        try:
            session = session_now()
            if not services.is_applied(max(index, request.min_index)):
                return None
            body, link = pages.render(request, session)
        except Exception:
            return None  # Each reader's own `PageCycle` meets the error again and reports it.
        services.counters.pages += count - 1
        return ANSWER % (_STATUS, default_lines, _lines(link), services.replica.applied_index, len(body), b"", body)

    return PageHead(make, None if credential is None else may_ask, answer, services.link, NO_EVENT)

"""Serves small files, such as thumbnails and avatars, without ASGI and Starlette. Their handler runs unchanged.

A file of several pieces goes through ASGI, because only that waits for a slow client.
"""

from __future__ import annotations

from functools import partial

from starlette.requests import Request
from starlette.types import Message

from raftchat._log import LogError
from raftchat.chat.files.attachments import is_digest
from raftchat.ipc.file_requests import PIECE_MAX_BYTES
from raftchat.server.core.access.identity import is_current, refusal_of, session_of
from raftchat.server.core.access.rights import require_login
from raftchat.server.drivers.fast_path.commands import CommandCycle, CommandHead
from raftchat.server.drivers.fast_path.cycle import MakeCycle


class DownloadHead(CommandHead):
    """The parsed head of a download, without its path, since a browser asks for all pictures with the same headers."""

    __slots__ = ()

    def for_path(self, path: bytes) -> MakeCycle | None:
        found = self.router.frequent(self.method, path)
        if found is None or not is_digest(digest := found[1]["hash"]):
            return None
        try:
            size_bytes = self.services.replica.state.files.size_of(digest)
        except LogError:
            return None  # The table is damaged. This runs within the parser, which could not answer that properly.
        if size_bytes is None or size_bytes > PIECE_MAX_BYTES:
            return None
        return partial(DownloadCycle, self, path, *found)


class DownloadCycle(CommandCycle):
    """Collects what the route's response sends, and writes it at once."""

    changes = False

    async def _receive(self) -> Message:
        return {"type": "http.disconnect"}  # A download listens only after it has broken the connection.

    async def _serve(self, request: Request) -> None:
        services, session, sent = self._services, session_of(request.scope), list[Message]()

        async def send(message: Message) -> None:
            sent.append(message)

        try:
            try:
                await (await self._handler(request))(request.scope, self._receive, send)
            finally:
                # As in `App`, a login that ended during a wait replaces any answer.
                if not is_current(services, session):
                    raise refusal_of(services, session, self._credential)
                require_login(services, session)
        except Exception as error:
            self._fail(error)
        else:
            body = b"".join([message.get("body", b"") for message in sent[1:]])
            self._send_response(sent[0]["status"], self._lines(sent[0]["headers"]), body)

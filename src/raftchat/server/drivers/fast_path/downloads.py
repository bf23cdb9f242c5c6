"""Serves small files, such as thumbnails and avatars, with the route's usual handler but without ASGI and Starlette.

A file of several pieces goes through ASGI, because the fast path cannot wait for a slow client.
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
    """A download's parsed request head. It omits the path, since a browser sends the same headers for all pictures."""

    __slots__ = ()

    def for_path(self, path: bytes) -> MakeCycle | None:
        found = self.router.frequent(self.method, path)
        if found is None or not is_digest(digest := found[1]["hash"]):
            return None
        try:
            size_bytes = self.services.replica.state.files.size_of(digest)
        except LogError:
            return None  # The table is damaged. Leave the request to ASGI, since the parser cannot send that error.
        if size_bytes is None or size_bytes > PIECE_MAX_BYTES:
            return None
        return partial(DownloadCycle, self, path, *found)


class DownloadCycle(CommandCycle):
    """Runs one download: it collects the ASGI messages of the route's response, and writes them in one piece."""

    changes = False

    async def _receive(self) -> Message:
        return {"type": "http.disconnect"}  # `Download` calls this only after aborting the connection.

    async def _serve(self, request: Request) -> None:
        services, session, sent = self._services, session_of(request.scope), list[Message]()

        async def send(message: Message) -> None:
            sent.append(message)

        try:
            try:
                await (await self._handler(request))(request.scope, self._receive, send)
            finally:
                # As in `App`: if the login has ended during a wait, refuse the request whatever the handler answered.
                if not is_current(services, session):
                    raise refusal_of(services, session, self._credential)
                require_login(services, session)
        except Exception as error:
            self._fail(error)
        else:
            body = b"".join([message.get("body", b"") for message in sent[1:]])
            self._send_response(sent[0]["status"], self._lines(sent[0]["headers"]), body)

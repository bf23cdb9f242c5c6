"""Has a child process read a mail (`mail_text/__main__.py`), so that no mail can stall a worker or fill its memory."""

from __future__ import annotations

import asyncio
import logging
from typing import get_args

import msgspec
from msgspec.structs import replace

from raftchat.datadir.file_store import STEP_BYTES
from raftchat.mail_text.result import Extent, Order, ReadMail
from raftchat.server.core.files.receiving import IncomingFile, IncomingFiles
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.services.confined_child import ConfinedChild
from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.services import Services

log = logging.getLogger(__name__)

declare("mail_not_read", Kind(503, True, "The node is too busy to read the mail, or cannot start the process for it."))

_WAIT_MAX_S = 120
"""For a mail's turn and its reading together. After that, the sender's queue is the better place to wait."""


class MailReader(Feature):
    """It reads one mail at a time."""

    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._turn = asyncio.Lock()

    async def read(self, upload: IncomingFiles, original: IncomingFile, order: Order) -> ReadMail:
        """Return the mail in `original`, and add its files to `upload`. Raises Problem, OSError.

        If the whole mail is beyond the parser or the limits, only its beginning is read, or else its header. So no
        mail is refused for its form.
        """
        try:
            async with asyncio.timeout(_WAIT_MAX_S), self._turn:
                for extent in get_args(Extent):
                    if mail := await self._read_in_child(upload, original, replace(order, extent=extent)):
                        return mail
        except TimeoutError:
            pass
        raise Problem("mail_not_read")

    async def _read_in_child(self, upload: IncomingFiles, original: IncomingFile, order: Order) -> ReadMail | None:
        config = self._services.config
        arguments = msgspec.json.encode(order).decode(), config.mail_read_cpu_max_s, config.mail_read_memory_max_bytes
        with open(original.path, "rb") as source:  # noqa: ASYNC230
            child = ConfinedChild("raftchat.mail_text", source, *arguments)
        async with child:
            if not (line := await child.read_line()):
                status = await child.status()
                log.warning("The %s of a mail to a hook could not be read: status %d.", order.extent, status)
                return None
            mail = msgspec.json.decode(line, type=ReadMail)
            for head in mail.files:
                file = upload.begin_file(head.name, head.media_type)
                while left_bytes := head.size_bytes - file.size_bytes:
                    if not (data := await child.read(min(left_bytes, STEP_BYTES))):
                        raise Problem("mail_not_read")
                    await file.add(data)
                await file.finish()
            return mail

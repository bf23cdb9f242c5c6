"""On the leader: fetches the links of the messages that wait for a preview, and adds the cards.

The waiting messages are chat state (`chat/links/requests.py`), so a new leader goes on where the old one stopped.

A card is stored as an edit and served as none, so the message's segment is rewritten, as after any edit.
"""

from __future__ import annotations

import asyncio
import logging
from contextlib import suppress
from functools import partial
from typing import Any

import msgspec
import orjson

from raftchat.chat.commands import edit_message
from raftchat.chat.errors import Refused
from raftchat.chat.files.dimensions import dimensions
from raftchat.chat.links.preview import Picture, Preview
from raftchat.chat.links.requests import EndPreviewRequest, PreviewRequest
from raftchat.ipc.outcome import Failure
from raftchat.server.core.access.commits import commit_change, outcome_of
from raftchat.server.core.actions.link_previews import within_file_limits
from raftchat.server.core.actions.writers import propose
from raftchat.server.core.files.receiving import IncomingFile
from raftchat.server.core.files.storing import store_on_majority
from raftchat.server.core.files.worker_files import WorkerFiles
from raftchat.server.core.http.problems import Problem, failed_change
from raftchat.server.core.links.fetches import Fetches
from raftchat.server.core.links.urls import NoPreview
from raftchat.server.core.services.services import Services, leads

log = logging.getLogger(__name__)

AGE_MAX_MS = 10 * 60_000
"""A message that has waited so long for its link's preview, as during an outage, gets none."""
_LOOK_S = 1.0
_RETRY_S = 5.0


class LatePreviews:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._fetches = Fetches.of(services)
        self._has_news = asyncio.Event()
        self._tasks: dict[int, asyncio.Task[None]] = {}
        """By the ID of the message."""
        services.replica.subscribe(lambda _: self._has_news.set(), only=(PreviewRequest,))

    async def run(self) -> None:
        """For one worker of each node."""
        try:
            while True:
                with suppress(TimeoutError):
                    await asyncio.wait_for(self._has_news.wait(), _LOOK_S)
                self._has_news.clear()
                if self._may_have_work() and await self._services.keeps_up():
                    self._start_fetches()
        finally:
            for task in self._tasks.values():
                task.cancel()

    def _may_have_work(self) -> bool:
        services, replica = self._services, self._services.replica
        return bool(replica.state.preview_requests) and leads(services)

    def _start_fetches(self) -> None:
        for id, request in self._services.replica.state.preview_requests.waiting.items():
            if id not in self._tasks and not self._fetches.take_slot(request.account):
                self._tasks[id] = asyncio.create_task(self._serve(id, request))
                self._tasks[id].add_done_callback(partial(self._finish, id, request.account))

    def _finish(self, id: int, account: int, task: asyncio.Task[None]) -> None:
        del self._tasks[id]
        self._fetches.release_slot(account)
        self._has_news.set()

    async def _serve(self, id: int, request: PreviewRequest) -> None:
        """Add the message's card, or end its request. If neither can be committed, it is served again later."""
        services, key = self._services, self._services.replica.state.link_previews.key

        def is_current() -> bool:
            # After a change of the settings, the site may no longer be allowed, so it is checked anew.
            return self._waits(id, request) and key == services.replica.state.link_previews.key

        try:
            try:
                preview = await self._fetch(id, request)
                if is_current():
                    await self._add(id, request, preview)
            except Refused:
                pass
            except Problem as problem:
                if problem.code != "disk_full":  # That may last, and each new try would call the site.
                    raise
            except Exception as error:  # A page that causes an error must not be fetched again and again.
                services.faults.note("adding the preview of a link", error)
            if is_current():
                await commit_change(services, EndPreviewRequest(id).command())
        except Problem as problem:
            log.warning("The preview of a link waits: %s", problem.code)
            await asyncio.sleep(_RETRY_S)

    def _waits(self, id: int, request: PreviewRequest) -> bool:
        """Whether this very request is still open. An edit may have made a new one."""
        return self._services.replica.state.preview_requests.waiting.get(id) is request

    async def _fetch(self, id: int, request: PreviewRequest) -> Preview:
        """Fetch the link, and store its picture. Raises NoPreview."""
        replica = self._services.replica
        post, url = replica.post(id), (replica.stored_fields(request.key, id) or {}).get("PreviewRequested")
        if not (post and url and self._waits(id, request)) or replica.log_time_ms - post.time_ms > AGE_MAX_MS:
            raise NoPreview
        found = await self._fetches.fetch(url, request.account, may_read_intranet=request.may_read_intranet)
        picture = await self._stored(found.picture) if found.picture and self._waits(id, request) else None
        return Preview(url, found.host, found.title, found.description, picture)

    async def _stored(self, picture: bytes) -> Picture | None:
        """Store the picture on a majority. Return None if that is refused, as on a full disk."""
        if len(picture) > self._services.config.upload_max_bytes:
            return None
        file = IncomingFile(self._services, "preview", "")
        try:
            WorkerFiles.of(self._services).store.require_space(len(picture))
            await file.add(picture)
            await file.finish()
            await store_on_majority(self._services, [file])
        except Problem, OSError:
            return None
        finally:
            await file.close()
        return Picture(file.digest, file.size_bytes, *dimensions(picture).values())

    async def _add(self, id: int, request: PreviewRequest, preview: Preview) -> None:
        """Amend the message's current version, and again if an edit came first. Raises Problem, Refused."""
        services, replica, amended = self._services, self._services.replica, 0
        while self._waits(id, request) and (version := replica.state.changes.version_of(id)) != amended:
            # As it is served, so that it keeps the `EditedAt` of an earlier edit.
            message: dict[str, Any] = orjson.loads(replica.message(request.key, id) or b"{}")
            if message.pop("PreviewRequested", None) != preview.url:
                return
            card = within_file_limits(services, request.key, msgspec.to_builtins(preview), message.get("Files", []))
            content = message["User"], message["Message"], services.config, message | {"LinkPreview": card}
            command = edit_message(request.key, id, request.account, *content, amends=(amended := version))
            if isinstance(outcome := await outcome_of(partial(propose, services, b"", None), command), Failure):
                raise failed_change(outcome)

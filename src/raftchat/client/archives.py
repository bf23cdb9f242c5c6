"""The client's calls that download a ZIP file: one's own data, or a transcript."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from datetime import date
from typing import IO

import httpx2

from raftchat.client.addresses import AddressCalls
from raftchat.client.connection import problem_of
from raftchat.client.errors import Refused, Unreachable
from raftchat.client.paths import room_path

_SILENCE_MAX_S = 300.0
"""The read timeout of a download. It is long, because a node sends nothing while it searches a long history."""


class ArchiveCalls(AddressCalls):
    async def download_own_data(self, to: IO[bytes]) -> None:
        """Write all that you wrote and uploaded, and what is stored about you, to `to` as a ZIP file.

        It needs the token of a login, and the audit log records it. Raises Unreachable if the download breaks off:
        discard what was written, and call it again.
        """
        id = (await self._request("POST", "/me/downloads")).json()["ID"]
        await self._download_archive(f"/me/downloads/{id}", {}, to)

    async def download_transcript(
        self,
        room: str,
        to: IO[bytes],
        *,
        first: date | str | None = None,
        last: date | str | None = None,
        thread: int | None = None,
        time_zone: str | None = None,
        language: str | None = None,
    ) -> None:
        """Write a room for a period, or a thread, to `to` as a ZIP file with web pages and their files.

        `first` and `last` are days or times, and both are included. The zone and the language default to the
        account's. Raises Unreachable if the download breaks off: discard what was written, and call it again.
        """
        given = {"from": first, "to": last, "thread": thread, "time_zone": time_zone, "language": language}
        query = {name: str(value) for name, value in given.items() if value is not None}
        await self._download_archive(f"{room_path(await self.resolve_room(room))}/transcript", query, to)

    async def _download_archive(self, path: str, query: Mapping[str, str], to: IO[bytes]) -> None:
        url, timeout = self._nodes.current, httpx2.Timeout(_SILENCE_MAX_S, connect=self._http.timeout.connect)
        try:
            async with self._http.stream(
                "GET", url + path, params=query, headers=self._headers, timeout=timeout
            ) as response:
                if not response.is_success:
                    await response.aread()
                    raise Refused(problem_of(response))
                async for piece in response.aiter_bytes():
                    await asyncio.to_thread(to.write, piece)
        except httpx2.RequestError as error:
            raise Unreachable(f"{url}: the download broke off: {str(error) or type(error).__name__}") from error

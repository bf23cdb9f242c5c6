"""The client's call that downloads one's own data."""

from __future__ import annotations

import asyncio
from typing import IO

import httpx2

from raftchat.client.connection import Connection, problem_of
from raftchat.client.errors import Refused, Unreachable

_SILENCE_MAX_S = 300.0
"""A node sends nothing while it searches a long history."""


class OwnDataCalls(Connection):
    async def download_own_data(self, to: IO[bytes]) -> None:
        """Write all that you wrote and uploaded, and what is stored about you, to `to` as a ZIP file.

        It needs the token of a login, and the audit log records it. Raises Unreachable if the download breaks off:
        discard what was written, and call it again.
        """
        id = (await self._request("POST", "/me/downloads")).json()["ID"]
        url, timeout = self._nodes.current, httpx2.Timeout(_SILENCE_MAX_S, connect=self._http.timeout.connect)
        try:
            async with self._http.stream(
                "GET", f"{url}/me/downloads/{id}", headers=self._headers, timeout=timeout
            ) as response:
                if not response.is_success:
                    await response.aread()
                    raise Refused(problem_of(response))
                async for piece in response.aiter_bytes():
                    await asyncio.to_thread(to.write, piece)
        except httpx2.RequestError as error:
            raise Unreachable(f"{url}: the download broke off: {str(error) or type(error).__name__}") from error

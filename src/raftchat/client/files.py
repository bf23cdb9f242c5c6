"""The client's calls about files: uploads and downloads with progress and flat memory, avatars, the team's logo."""

from __future__ import annotations

import asyncio
import hashlib
import io
import os
from contextlib import AbstractContextManager, nullcontext
from pathlib import Path
from typing import IO
from urllib.parse import quote

from raftchat.client.connection import Body, OnProgress
from raftchat.client.errors import ClientError, Problem, Refused
from raftchat.client.generated.calls import PlainCalls
from raftchat.client.json_values import only_given
from raftchat.client.lazy import answers
from raftchat.client.paging import Pages, paged
from raftchat.client.paths import segment
from raftchat.client.values import File

_RANGE_BYTES = 4 * 1024 * 1024
_UNASKED_MAX_BYTES = 1024 * 1024
"""Before a larger body is sent, the node is asked for its limit: httpx2 reads no refusal while it sends."""
_SLOWEST_BYTES_PER_S = 50_000
"""An upload gets the time that it needs at this rate, besides the client's patience."""


def _opened(source: bytes | os.PathLike[str] | str | IO[bytes]) -> AbstractContextManager[IO[bytes]]:
    if isinstance(source, str | os.PathLike):
        return open(source, "rb")
    return io.BytesIO(source) if isinstance(source, bytes | bytearray | memoryview) else nullcontext(source)


class FileCalls(PlainCalls):
    async def upload(
        self,
        source: bytes | os.PathLike[str] | str | IO[bytes],
        name: str = "",
        *,
        media_type: str = "application/octet-stream",
        on_progress: OnProgress = lambda done, total: None,
    ) -> File:
        """Store bytes, a path or a seekable file on a majority. Pass the result to `post` within a day.

        `name` defaults to that of the path. Without `media_type`, the node goes by bytes and name. A file
        above the node's limit raises Refused with the code `file_too_large`.
        """
        if not name and isinstance(source, str | os.PathLike):
            name = Path(source).name
        with _opened(source) as file:
            body = Body(file, on_progress)
            await self._require_fits(body.size_bytes)
            response = await self._request(
                "POST",
                "/files",
                params={"name": name},
                headers={"Content-Type": media_type, "Content-Length": str(body.size_bytes)},
                content=body,
                extra_s=body.size_bytes / _SLOWEST_BYTES_PER_S,
            )
        return File.from_json(response.json()["File"])

    async def download(self, file: File, to: IO[bytes], *, on_progress: OnProgress = lambda done, total: None) -> None:
        """Write a file to `to`, in ranges, so another node can continue. Raises ClientError if it is damaged."""
        path, found, done = f"/files/{file.hash}/{quote(file.name, safe='')}", hashlib.sha256(), 0
        for start in range(0, file.size_bytes, _RANGE_BYTES):
            response = await self._request("GET", path, headers={"Range": f"bytes={start}-{start + _RANGE_BYTES - 1}"})
            found.update(response.content)
            await asyncio.to_thread(to.write, response.content)
            done += len(response.content)
            on_progress(done, file.size_bytes)
            if done >= file.size_bytes:  # A proxy may have ignored the range.
                break
        if found.hexdigest() != file.hash:
            raise ClientError(f"the bytes of {file.name!r} do not match its hash")

    @paged
    async def room_files(self, room: str, *, before: int | None = None) -> Pages[answers.Message]:
        """The messages of a room that have `files`, newest first. `before`: only lower IDs."""
        async for page in self._pages(f"{await self._room_path(room)}/files", only_given({"before": before})):
            yield map(answers.Message.from_json, page)

    async def set_avatar(self, picture: bytes | None) -> None:
        """Set your picture: a PNG, JPEG, GIF or WebP. None removes it."""
        await self._set_picture("/me/avatar", picture)

    async def logo(self) -> bytes:
        """The team's logo. Raises Refused if it has none."""
        return (await self._request("GET", "/team/logo")).content

    async def set_logo(self, picture: bytes | None) -> None:
        """Set the team's logo, like `set_avatar`. For administrators."""
        await self._set_picture("/team/logo", picture)

    async def set_emoji(self, name: str, picture: bytes | None) -> None:
        """Set the team's emoji `:name:`: a PNG, JPEG, GIF or WebP. None removes it. For administrators."""
        await self._request("DELETE" if picture is None else "PUT", f"/team/emoji/{segment(name)}", content=picture)

    async def _set_picture(self, path: str, picture: bytes | None) -> None:
        await self._require_fits(len(picture or b""))
        await self._request("DELETE" if picture is None else "PUT", path, content=picture)

    async def _require_fits(self, size_bytes: int) -> None:
        if size_bytes <= _UNASKED_MAX_BYTES:
            return
        try:
            response = await self._request("GET", "/team/pictures", params={"consistency": "local"})
        except Refused as refused:
            if refused.problem.status == 401:
                raise
            return  # A proxy may pass only some paths.
        if size_bytes > (max_bytes := response.json()["MaxUpload"]):
            detail = f"The file has {size_bytes:,} bytes; the limit is {max_bytes:,}."
            raise Refused(Problem(413, "file_too_large", detail, values={"max_bytes": max_bytes}))

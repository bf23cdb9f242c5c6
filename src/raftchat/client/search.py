"""The client's requests that find messages."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import AsyncIterator, Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any
from urllib.parse import parse_qsl, urlsplit

from raftchat.client.types import Message

if TYPE_CHECKING:
    import httpx2


@dataclass(frozen=True, slots=True)
class Found:
    room: str
    message: Message
    marks: tuple[slice, ...]
    """The parts of the text that matched: `message.text[mark]`."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Found:
        return cls(value["RoomName"], Message.from_json(value["Post"]), tuple(slice(*mark) for mark in value["Marks"]))


class SearchCalls(ABC):
    """A part of `Client`. Pages are fetched as they are needed, and raise Refused or Unreachable."""

    @abstractmethod
    async def _request(self, method: str, path: str, **arguments: Any) -> httpx2.Response: ...

    def search(self, query: str, *, before: int | None = None, utc_offset_minutes: int = 0) -> AsyncIterator[Found]:
        """The messages that match, newest first, such as `'deploy* -staging from:zoe'`. `before`: only lower IDs."""
        return self._found("/search", {"q": query, "utc_offset": utc_offset_minutes}, before)

    def mentions(self, *, before: int | None = None) -> AsyncIterator[Found]:
        """The messages that mention your account, newest first."""
        return self._found("/me/mentions", {}, before)

    async def _found(self, path: str, params: dict[str, Any], before: int | None) -> AsyncIterator[Found]:
        if before is not None:
            params["before"] = before
        while True:
            response = await self._request("GET", path, params=params)
            for value in response.json():
                yield Found.from_json(value)
            if "next" not in response.links:
                return
            params = dict(parse_qsl(urlsplit(response.links["next"]["url"]).query))

"""The client's calls about previews of links."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any

from raftchat.client.addresses import AddressCalls
from raftchat.client.connection import only_given


@dataclass(frozen=True, slots=True)
class FetchedPreview:
    token: str
    """The sealed preview. Pass it as `link_preview` to `post` or `schedule`."""
    preview: Mapping[str, Any] = field(hash=False)
    """What the message will have as its `link_preview`."""


@dataclass(frozen=True, slots=True)
class LinkPreviewSettings:
    on: bool
    allowed: tuple[str, ...]
    """The origins and networks of the intranet that members get previews of."""


class LinkPreviewCalls(AddressCalls):
    async def fetch_link_preview(self, url: str) -> FetchedPreview:
        """Have a node fetch the preview of a link, to post it with a text that has exactly this URL."""
        answer = (await self._request("POST", "/me/link-previews", json={"URL": url})).json()
        return FetchedPreview(answer["Token"], answer["Preview"])

    async def remove_link_preview(self, room: str, message_id: int) -> None:
        """Remove the preview from your message. This counts as an edit."""
        await self._request("DELETE", f"{await self._message_path(room, message_id)}/link-preview")

    async def link_preview_settings(self) -> LinkPreviewSettings:
        """Whether links get previews, and which internal ones. For administrators."""
        answer = await self._get("/team/link-previews")
        return LinkPreviewSettings(answer["On"], tuple(answer["Allowed"]))

    async def set_link_preview_settings(self, *, on: bool | None = None, allowed: Iterable[str] | None = None) -> None:
        """Turn link previews on or off, or replace the list of allowed intranet sites. For administrators."""
        change = only_given({"On": on, "Allowed": None if allowed is None else [*allowed]})
        await self._request("PUT", "/team/link-previews", json=change)

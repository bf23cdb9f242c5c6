"""The client's hand-written calls that post, change and read messages."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any
from urllib.parse import parse_qsl, quote

from raftchat.client.connection import read_params, warn_of_dropped_fields
from raftchat.client.errors import Refused
from raftchat.client.generated.calls import PlainCalls
from raftchat.client.json_values import only_given
from raftchat.client.lazy import answers
from raftchat.client.paging import Pages, paged
from raftchat.client.values import File, Layout

_PAGE_LIMIT = 1000
_NO_EMOJI = "a reaction is an emoji, not its name, unless the team has an emoji of that name"


@dataclass(frozen=True, slots=True)
class Posted:
    """A message that is committed: on disk on a majority."""

    id: int
    posted_at: datetime
    key: str
    """The Idempotency-Key that it was posted under."""
    before: bool = field(default=False, compare=False)
    """An earlier request with this key had already posted the message. A repeated post still equals the first."""
    dropped_preview: bool = field(default=False, compare=False)
    """Whether this request posted the message without its `link_preview`, as it does with a stale token."""
    not_rung: Mapping[str, str] = field(default_factory=dict, compare=False)
    """Those whom this request's urgent message will not ring, each with `refuses`, `limit` or `no_device`."""


@dataclass(frozen=True, slots=True)
class Page:
    """Messages of one room, oldest first."""

    messages: tuple[answers.Message, ...]
    older: bool
    """There are messages before the first."""
    newer: bool
    """There are messages after the last."""


@dataclass(frozen=True, slots=True)
class FetchedPreview:
    token: str
    """The sealed preview. Pass it as `link_preview` to `post` or `schedule`."""
    preview: Mapping[str, Any] = field(hash=False)
    """What the message will have as its `link_preview`."""


class MessageCalls(PlainCalls):
    async def post(
        self,
        room: str,
        text: str,
        *,
        user: str | None = None,
        key: str | None = None,
        reply_to: int | None = None,
        thread_only: bool = False,
        files: Sequence[File] = (),
        layout: Layout = (),
        keep_unread: bool = True,
        require_thread: bool = False,
        link_preview: str | None = None,
        create: bool = True,
        confirm: bool = False,
        urgent: bool = False,
    ) -> Posted:
        """Post once, however many attempts it takes. A guest gives a name as `user`.

        `room` may be `@bob` or `#general`: see `resolve_room`. In an open team, a first post creates its room,
        unless `create` is False.
        With `thread_only`, a reply stays in its thread and does not make the room unread. `layout`: a bot's buttons.
        A reply to a deleted message is refused with `message_not_found`; nodes of 0.6.0 need `require_thread` for that.
        With `keep_unread=False`, such a reply marks its whole thread as read for your account.
        `link_preview`: a token from `fetch_link_preview`. If it is stale, the message goes without a preview.
        Or a link of the text: then the message gets its preview a moment later.
        With `urgent`, it rings those whom it is for through their quiet times: see `not_rung` and `urgent_addressees`.
        With `confirm`, the people in the room are asked to confirm it: see `missing`. It then cannot be edited.
        After Unknown, post again with its `key`. Raises ValueError unless a key has 1 to 255 visible ASCII characters.
        """
        key = self._key(key)
        given = {
            "Message": text,
            "User": user,
            "ReplyTo": reply_to,
            "ThreadOnly": thread_only or None,
            "KeepUnread": keep_unread if thread_only else None,
            "RequireThread": require_thread or None,
            "Files": [file.to_json() for file in files] or None,
            "Layout": list(layout) or None,
            "LinkPreview": link_preview,
            "Confirm": confirm or None,
            "Urgent": urgent or None,
        }
        body = json.dumps(only_given(given)).encode()
        headers = {"Content-Type": "application/json"}
        path = await self._room_path(room, create=create)
        response = await self._request("POST", path, content=body, headers=headers, key=key)
        warn_of_dropped_fields(response.headers)
        answer = response.json()
        before, dropped_preview = "idempotent-replayed" in response.headers, "x-link-preview" in response.headers
        not_rung = dict(parse_qsl(response.headers.get("x-not-rung", "")))
        return Posted(answer["ID"], datetime.fromisoformat(answer["PostedAt"]), key, before, dropped_preview, not_rung)

    async def post_poll(
        self,
        room: str,
        question: str,
        options: Sequence[str],
        *,
        multiple: bool = False,
        reply_to: int | None = None,
        thread_only: bool = False,
        require_thread: bool = False,
        key: str | None = None,
        create: bool = True,
    ) -> int:
        """Post a poll, and return its message's ID. To vote, `react` with the emoji of an option: 1️⃣, 2️⃣ and so on.

        With `multiple`, a person may vote for several options. The other arguments are as in `post`.
        """
        poll = {"Question": question, "Options": options, "Multiple": multiple}
        body = {**poll, "ReplyTo": reply_to, "ThreadOnly": thread_only, "RequireThread": require_thread}
        path = await self._room_path(room, create=create)
        return int((await self._call("POST", f"{path}/polls", body=body, key=self._key(key)))["ID"])

    async def edit(
        self, room: str, message_id: int, text: str, *, key: str | None = None, layout: Layout = ()
    ) -> datetime:
        """Replace the text and layout of your message, and return the time of the edit. `key` is as in `post`."""
        path, body = await self._message_path(room, message_id), {"Message": text, "Layout": list(layout) or None}
        return datetime.fromisoformat((await self._call("PATCH", path, body=body, key=self._key(key)))["EditedAt"])

    async def messages(
        self,
        room: str,
        *,
        before: int | None = None,
        after: int | None = None,
        around: int | None = None,
        thread: int | None = None,
        placeholders: bool = False,
        limit: int = 100,
        min_index: int | None = None,
        local: bool = False,
    ) -> Page:
        """The newest messages, or those next to an ID; an unknown room has none.

        `thread`: only the thread that this message begins or is in. `placeholders`: also the first messages of threads
        that are gone while replies remain, with `gone` set.
        """
        given = {"before": before, "after": after, "around": around, "thread": thread, "min_index": min_index}
        params = {"limit": limit, **read_params(given, local), **({"placeholders": True} if placeholders else {})}
        response = await self._request("GET", await self._room_path(room), params=params)
        link = response.headers.get("link", "")
        messages = tuple(answers.Message.from_json(value) for value in response.json())
        return Page(messages, 'rel="prev"' in link, 'rel="next"' in link)

    @paged
    async def history(self, room: str, *, after: int = 0, thread: int | None = None) -> Pages[answers.Message]:
        """Every message of a room or thread with a higher ID, oldest first, page by page, until there are no more."""
        room = await self.resolve_room(room)
        while True:
            page = await self.messages(room, after=after, thread=thread, limit=_PAGE_LIMIT)
            yield page.messages
            if not page.newer or not page.messages:
                return
            after = page.messages[-1].id

    async def react(self, room: str, message_id: int, emoji: str, *, on: bool = True) -> None:
        """Add your reaction, or take it back. `emoji`: the character itself, or `:name:` for one of the team's.

        Raises ValueError for other ASCII, such as `:+1:`.
        """
        # With `..`, the request would delete the message.
        if emoji.isascii() and not re.fullmatch(":[a-z0-9][a-z0-9_+-]*:", emoji):
            raise ValueError(_NO_EMOJI)
        path = f"{await self._message_path(room, message_id)}/reactions/{quote(emoji, safe='')}"
        try:
            await self._request("PUT" if on else "DELETE", path)
        except Refused as refused:
            if emoji.isascii() and refused.problem.code == "emoji_invalid":
                raise ValueError(_NO_EMOJI) from None
            raise

    async def unreact(self, room: str, message_id: int, emoji: str) -> None:
        """Take your reaction back."""
        await self.react(room, message_id, emoji, on=False)

    async def pin(self, room: str, message_id: int, *, on: bool = True) -> None:
        """Pin a message, or unpin it."""
        await self._request("PUT" if on else "DELETE", f"{await self._room_path(room)}/pins/{int(message_id)}")

    async def fetch_link_preview(self, url: str) -> FetchedPreview:
        """Have a node fetch the preview of a link, to post it with a text that has exactly this URL."""
        answer = (await self._request("POST", "/me/link-previews", json={"URL": url})).json()
        return FetchedPreview(answer["Token"], answer["Preview"])

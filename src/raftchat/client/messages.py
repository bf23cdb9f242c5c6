"""The client's calls that post, change and read messages."""

from __future__ import annotations

import json
import logging
import re
from collections.abc import AsyncIterator, Mapping, Sequence
from datetime import datetime
from urllib.parse import quote

from raftchat.client.addresses import AddressCalls
from raftchat.client.connection import only_given, read_params
from raftchat.client.errors import Refused
from raftchat.client.types import File, Layout, Message, Page, Posted

log = logging.getLogger(__name__)

_PAGE_LIMIT = 1000


def warn_of_dropped_fields(headers: Mapping[str, str]) -> None:
    if "x-layout" in headers:
        log.warning("The message is shown without its layout: only a bot's token can post one.")


_NO_EMOJI = "a reaction is an emoji, not its name, unless the team has an emoji of that name"


class MessageCalls(AddressCalls):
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
    ) -> Posted:
        """Post once, however many attempts it takes. A guest gives a name as `user`.

        `room` may be `@bob` or `#general`: see `resolve_room`. In an open team, a first post creates its room,
        unless `create` is False.
        With `thread_only`, a reply stays in its thread and does not make the room unread. `layout`: a bot's buttons.
        A reply to a deleted message is refused with `message_not_found`; nodes of 0.6.0 need `require_thread` for that.
        With `keep_unread=False`, such a reply marks its whole thread as read for your account.
        `link_preview`: a token from `fetch_link_preview`. If it is stale, the message goes without a preview.
        Or a link of the text: then the message gets its preview a moment later.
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
        }
        body = json.dumps(only_given(given)).encode()
        headers = {"Content-Type": "application/json"}
        path = await self._room_path(room, create=create)
        response = await self._request("POST", path, content=body, headers=headers, key=key)
        warn_of_dropped_fields(response.headers)
        answer = response.json()
        before, dropped_preview = "idempotent-replayed" in response.headers, "x-link-preview" in response.headers
        return Posted(answer["ID"], datetime.fromisoformat(answer["PostedAt"]), key, before, dropped_preview)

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
        response = await self._request("POST", f"{path}/polls", json=body, key=self._key(key))
        warn_of_dropped_fields(response.headers)
        return int(response.json()["ID"])

    async def close_poll(self, room: str, message_id: int, *, closed: bool = True) -> None:
        """End the voting in a poll, or reopen it. For its author, the room's owners and administrators."""
        await self._request("PUT", f"{await self._room_path(room)}/polls/{int(message_id)}", json={"Closed": closed})

    async def edit(
        self, room: str, message_id: int, text: str, *, key: str | None = None, layout: Layout = ()
    ) -> datetime:
        """Replace the text and layout of your message, and return the time of the edit. `key` is as in `post`."""
        body = only_given({"Message": text, "Layout": list(layout) or None})
        response = await self._request(
            "PATCH", await self._message_path(room, message_id), json=body, key=self._key(key)
        )
        warn_of_dropped_fields(response.headers)
        return datetime.fromisoformat(response.json()["EditedAt"])

    async def delete(self, room: str, message_id: int) -> None:
        """Delete a message: yours, or any as the room's owner or as an administrator."""
        await self._request("DELETE", await self._message_path(room, message_id))

    async def message(self, room: str, message_id: int) -> Message:
        """One message as it is now, such as the one that a reply answers."""
        return Message.from_json(await self._get(await self._message_path(room, message_id)))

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
        messages = tuple(Message.from_json(value) for value in response.json())
        return Page(messages, 'rel="prev"' in link, 'rel="next"' in link)

    async def history(self, room: str, *, after: int = 0, thread: int | None = None) -> AsyncIterator[Message]:
        """Every message of a room or thread with a higher ID, oldest first, page by page, until there are no more."""
        room = await self.resolve_room(room)
        while True:
            page = await self.messages(room, after=after, thread=thread, limit=_PAGE_LIMIT)
            for message in page.messages:
                yield message
            if not page.newer or not page.messages:
                return
            after = page.messages[-1].id

    async def message_at(self, room: str, time: datetime) -> int | None:
        """The ID of the room's first message at or after a time, or else of its last one. None: it has none."""
        response = await self._request(
            "GET", f"{await self._room_path(room)}/at", params={"time": time.astimezone().isoformat()}
        )
        number: int | None = response.json()["ID"]
        return number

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
        await self.react(room, message_id, emoji, on=False)

    async def pin(self, room: str, message_id: int, *, on: bool = True) -> None:
        await self._request("PUT" if on else "DELETE", f"{await self._room_path(room)}/pins/{int(message_id)}")

    async def unpin(self, room: str, message_id: int) -> None:
        await self.pin(room, message_id, on=False)

    async def pins(self, room: str) -> tuple[Message, ...]:
        """The pinned messages, oldest first."""
        return tuple(map(Message.from_json, await self._get(f"{await self._room_path(room)}/pins")))

    async def typing(self, room: str) -> None:
        """Tell the room's readers that you are typing. Repeat it every few seconds."""
        await self._request("POST", f"{await self._room_path(room)}/typing")

    async def commands(self, room: str) -> dict[str, str]:
        """The slash commands of a room, each with the name of its bot."""
        return {each["Command"]: each["Bot"] for each in await self._get(f"{await self._room_path(room)}/commands")}

    async def run_command(self, room: str, command: str, text: str = "", *, thread: int | None = None) -> None:
        """Hand a slash command to its bot. An answer for you alone is an `Ephemeral` event of a stream."""
        body = only_given({"Command": command, "Text": text, "Thread": thread})
        await self._request("POST", f"{await self._room_path(room)}/commands", json=body, idempotent=False)

    async def claim_notification(self, room: str, message_id: int, *, if_meant: bool = False) -> bool:
        """Whether this device should notify of the message: it is unread, and your account has not asked before.

        `if_meant`: only if the message is meant for you, and this is none of your quiet times.
        """
        room = await self.resolve_room(room)
        body = only_given({"RoomName": room, "ID": message_id, "IfMeant": if_meant or None})
        response = await self._request("POST", "/me/notifications", json=body)
        return bool(response.json()["Show"])

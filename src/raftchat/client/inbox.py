"""The client's calls about what is meant for you: the inbox, threads, and quiet hours."""

from __future__ import annotations

from collections.abc import AsyncIterator, Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from itertools import batched
from typing import Any, Literal

from raftchat.client.addresses import AddressCalls
from raftchat.client.connection import only_given
from raftchat.client.paths import segment
from raftchat.client.types import Message, Settings, time_or_none, time_text

_THREADS_MAX = 100
"""In one request."""


@dataclass(frozen=True, slots=True)
class InboxItem:
    room: str
    message: Message
    reason: str
    """`direct`, `mention`, `keyword` or `reply`."""
    read: bool

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> InboxItem:
        return cls(value["RoomName"], Message.from_json(value["Post"]), value["Reason"], value["Read"])


@dataclass(frozen=True, slots=True)
class MyThread:
    """A thread as your account has it."""

    room: str
    id: int
    """Of its first message."""
    following: bool
    read_id: int
    unread: int
    """Replies of others that you have not seen, here or in the room. At most 100."""
    replies: int
    last_reply_at: datetime | None
    people: tuple[str, ...]
    """Up to three authors of the newest replies, the latest first."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> MyThread:
        place = value["RoomName"], value["ID"], value["Following"], value["ReadID"]
        return cls(*place, value["Unread"], value["Replies"], time_or_none(value["LastReplyAt"]), (*value["People"],))


class InboxCalls(AddressCalls):
    async def inbox(
        self, *, unread: bool = False, before: int | None = None, collapse: bool = False
    ) -> AsyncIterator[InboxItem]:
        """Direct messages, mentions, keywords, and replies in threads that you follow, newest first.

        With `collapse`, each page that is fetched leaves out a thread's older replies.
        """
        query = only_given({"unread": unread, "before": before, "collapse": collapse or None})
        async for value in self._items("/me/inbox", query):
            yield InboxItem.from_json(value)

    async def inbox_count(self, *, collapse: bool = False) -> int:
        """How many messages of `inbox` are unread. At most 100. With `collapse`, a thread counts once."""
        return int((await self._get("/me/inbox/count", **only_given({"collapse": collapse or None})))["Unread"])

    async def mark_done(self, room: str, done_id: int) -> None:
        """Mark a room's items of `inbox` as read, up to this ID. The room's messages stay unread."""
        room = await self.resolve_room(room)
        await self._request("PUT", f"/me/rooms/{segment(room)}/done", json={"DoneID": done_id})

    async def mark_all_read(self, *, up_to: int | None = None) -> None:
        """In all rooms and threads. `up_to`: only the messages up to this ID."""
        await self._request("POST", "/me/read", params=only_given({"up_to": up_to}))

    async def my_threads(self, room: str, ids: Iterable[int]) -> tuple[MyThread, ...]:
        """The threads that begin with these messages, in their order. A room that you cannot see has none."""
        room = await self.resolve_room(room)
        roots, threads = [str(int(each)) for each in ids], []
        for batch in batched(roots, _THREADS_MAX, strict=False):
            threads += await self._get(f"/me/threads/{segment(room)}", ids=",".join(batch))
        return tuple(map(MyThread.from_json, threads))

    async def set_thread(
        self,
        room: str,
        message_id: int,
        *,
        following: bool | None = None,
        read_id: int | None = None,
        back: bool = False,
    ) -> MyThread:
        """Follow or leave the thread of this message, or mark its replies as read.

        `read_id` only moves forward, unless `back` marks the replies above it as unread.
        """
        body = only_given({"Following": following, "ReadID": read_id})
        room = await self.resolve_room(room)
        path = f"/me/threads/{segment(room)}/{int(message_id)}"
        response = await self._request("PUT", path, json=body, params={"back": True} if back else {})
        return MyThread.from_json(response.json())

    async def settings(self) -> Settings:
        """Your time zone, language, quiet times and choices of notifications."""
        return Settings.from_json(await self._get("/me/settings"))

    async def set_settings(
        self,
        *,
        time_zone: str | None = None,
        quiet_from: str | None = None,
        quiet_to: str | None = None,
        paused_until: datetime | Literal[""] | None = None,
        quiet_days: Sequence[str] | None = None,
        keywords: Sequence[str] | None = None,
        notify: Literal["all", "mentions", "nothing"] | None = None,
        name_in_muted: bool | None = None,
        sound: Literal["system", "chime", "none"] | None = None,
        language: str | None = None,
        browser_language: str | None = None,
    ) -> Settings:
        """None leaves a value as it is, and an empty text removes it.

        `time_zone` is an IANA name, such as `Europe/Berlin`. Nothing rings from `quiet_from` to `quiet_to` of each day,
        such as `19:00` and `08:00`, nor before `paused_until`, nor on `quiet_days`, such as `saturday`.
        `keywords` replaces the list. `notify` is the default for rooms. With `name_in_muted`, a mention of your name
        reaches you in muted rooms too. `language` is a tag such as `de`, for the web client, pushes and notices.
        Without one, pushes and notices are in `browser_language`, which the web client reports.
        """
        body = only_given(
            {"TimeZone": time_zone, "QuietFrom": quiet_from, "QuietTo": quiet_to, "QuietDays": quiet_days}
            | {"Keywords": keywords, "Notify": notify, "NameInMuted": name_in_muted, "Sound": sound}
            | {"Language": language, "BrowserLanguage": browser_language}
        )
        if paused_until is not None:
            body["PausedUntil"] = time_text(paused_until) if paused_until else None
        return Settings.from_json((await self._request("PUT", "/me/settings", json=body)).json())

    async def writing_marks(self) -> str:
        """Return which marks you type in the web client: `markdown` or `slack`."""
        return str((await self._get("/me/writing"))["Marks"])

    async def set_writing_marks(self, marks: Literal["markdown", "slack"]) -> None:
        """Choose which marks you type in the web client. This client's texts are Markdown with either choice."""
        await self._request("PUT", "/me/writing", json={"Marks": marks})

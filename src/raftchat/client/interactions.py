"""The client's calls with which a bot streams an answer, and with which a person uses what a bot offers."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, Literal

import httpx2

from raftchat.client.addresses import AddressCalls
from raftchat.client.connection import names, only_given
from raftchat.client.messages import warn_of_dropped_fields
from raftchat.client.paths import segment
from raftchat.client.types import Layout

State = Mapping[str, Mapping[str, Sequence[str]]]


class InteractionCalls(AddressCalls):
    async def start_answer(
        self,
        room: str,
        text: str = "",
        *,
        reply_to: int | None = None,
        thread_only: bool = False,
        require_thread: bool = False,
        key: str | None = None,
    ) -> int:
        """As a bot, post a message that grows by `add_to_answer`. Returns its ID. The options are as in `post`."""
        body = {"Text": text, "ReplyTo": reply_to, "ThreadOnly": thread_only, "RequireThread": require_thread}
        response = await self._post_once(f"{await self._room_path(room)}/answers", only_given(body), key)
        warn_of_dropped_fields(response.headers)
        return int(response.json()["ID"])

    async def add_to_answer(
        self,
        room: str,
        message_id: int,
        text: str = "",
        *,
        end: bool = False,
        layout: Layout = (),
        key: str | None = None,
    ) -> None:
        """Add one piece at a time, at least once a minute. `layout` is shown below the text at the `end`."""
        body = {"Text": text, "End": end, "Layout": list(layout)}
        await self._post_once(f"{await self._room_path(room)}/answers/{int(message_id)}", body, key)

    async def give_hint(
        self, room: str, *, thread: int = 0, status: str | None = None, prompts: Mapping[str, str] | None = None
    ) -> None:
        """As a bot, show a status until you post, or suggest prompts: their texts by their labels."""
        listed = None if prompts is None else [{"Label": label, "Text": text} for label, text in prompts.items()]
        body = only_given({"Thread": thread, "Status": status, "Prompts": listed})
        await self._request("POST", f"{await self._room_path(room)}/hints", json=body)

    async def post_ephemeral(self, room: str, user: str, text: str, *, thread: int | None = None) -> None:
        """As a bot, show a message to one reader of the room. It is not stored, so only open pages show it."""
        body = only_given({"User": user, "Text": text, "Thread": thread})
        await self._request("POST", f"{await self._room_path(room)}/ephemeral", json=body, idempotent=False)

    async def click(
        self, room: str, message_id: int, control: str, *values: str, block: str = "", state: State | None = None
    ) -> None:
        """Use a control of a bot's message. Raises Refused if the bot is away.

        `control` and `block` are the `Name` of each in the layout, or Slack's `action_id` and `block_id`. Only a block
        without a name needs no `block`.
        """
        body = only_given({"Block": block, "Control": control, "Values": names(values), "State": state})
        await self._request("POST", f"{await self._message_path(room, message_id)}/clicks", json=body, idempotent=False)

    async def use_offer(
        self,
        offer: str,
        control: str = "",
        *values: str,
        block: str = "",
        state: State | None = None,
        operation: Literal["click", "submit", "close"] = "click",
    ) -> dict[str, str]:
        """Like `click`, for an ephemeral message or a form. Returns the mistakes in a submitted form, by block."""
        body = {
            "Offer": offer,
            "Operation": operation,
            "Block": block,
            "Control": control,
            "Values": names(values),
            "State": state,
        }
        response = await self._request("POST", "/me/offers", json=only_given(body), idempotent=False)
        return dict(response.json()["Mistakes"])

    async def use_shortcut(
        self, bot: str, name: str, *, room: str | None = None, message_id: int | None = None
    ) -> None:
        """A shortcut on messages needs `room` and `message_id`."""
        room = room and await self.resolve_room(room)
        body = only_given({"Name": name, "RoomName": room, "ID": message_id})
        await self._request("POST", f"/me/bots/{segment(bot)}/shortcuts", json=body, idempotent=False)

    async def open_bot_home(self, bot: str) -> None:
        """The bot sends it to your open pages."""
        await self._request("POST", f"/me/bots/{segment(bot)}/home")

    async def open_assistant_thread(self, bot: str, *, context: str = "", thread: int | None = None) -> tuple[str, int]:
        """Begin a conversation, or return to `thread`. Returns its room and first message. `context`: a room."""
        context = context and await self.resolve_room(context)
        body = only_given({"Context": context, "Thread": thread})
        made = (await self._request("POST", f"/me/bots/{segment(bot)}/threads", json=body, idempotent=False)).json()
        return made["RoomName"], made["ID"]

    async def _post_once(self, path: str, body: dict[str, Any], key: str | None) -> httpx2.Response:
        return await self._request("POST", path, json=body, key=self._key(key))

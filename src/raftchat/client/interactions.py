"""The client's hand-written calls with which a person uses what a bot offers, and with which a bot gives hints."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Literal

from raftchat.client.generated.calls import PlainCalls
from raftchat.client.json_values import only_given
from raftchat.client.paths import segment

State = Mapping[str, Mapping[str, Sequence[str]]]


class InteractionCalls(PlainCalls):
    async def commands(self, room: str) -> dict[str, str]:
        """The slash commands of a room, each with the name of its bot."""
        return {each["Command"]: each["Bot"] for each in await self._get(f"{await self._room_path(room)}/commands")}

    async def click(
        self, room: str, message_id: int, control: str, *values: str, block: str = "", state: State | None = None
    ) -> None:
        """Use a control of a bot's message. Raises Refused if the bot is away.

        `control` and `block` are the `Name` of each in the layout, or Slack's `action_id` and `block_id`. Only a block
        without a name needs no `block`.
        """
        body = only_given({"Block": block, "Control": control, "Values": values, "State": state})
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
            "Values": values,
            "State": state,
        }
        response = await self._request("POST", "/me/offers", json=only_given(body), idempotent=False)
        return dict(response.json()["Mistakes"])

    async def open_assistant_thread(self, bot: str, *, context: str = "", thread: int | None = None) -> tuple[str, int]:
        """Begin a conversation, or return to `thread`. Returns its room and first message. `context`: a room."""
        context = context and await self.resolve_room(context)
        body = only_given({"Context": context, "Thread": thread})
        made = (await self._request("POST", f"/me/bots/{segment(bot)}/threads", json=body, idempotent=False)).json()
        return made["RoomName"], made["ID"]

    async def give_hint(
        self, room: str, *, thread: int = 0, status: str | None = None, prompts: Mapping[str, str] | None = None
    ) -> None:
        """As a bot, show a status until you post, or suggest prompts: their texts by their labels."""
        listed = None if prompts is None else [{"Label": label, "Text": text} for label, text in prompts.items()]
        body = only_given({"Thread": thread, "Status": status, "Prompts": listed})
        await self._request("POST", f"{await self._room_path(room)}/hints", json=body)

"""The methods of `reactions` and `pins`. Unlike REST, Slack calls a repeated change an error."""

from __future__ import annotations

from raftchat.chat.conversation.commands import is_emoji
from raftchat.chat.conversation.emoji_names import emoji_of
from raftchat.chat.team.emoji import name_in
from raftchat.server.core.actions.reacting import pin, react
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.drivers.slack.errors import SlackError
from raftchat.server.drivers.slack.methods.chat import served_message
from raftchat.server.drivers.slack.shapes import Json
from raftchat.server.drivers.slack.web_api import Call, method


@method("reactions.add", writes=True)
async def _add_reaction(call: Call) -> Json:
    return _changed(await _react(call, on=True), "already_reacted")


@method("reactions.remove", writes=True)
async def _remove_reaction(call: Call) -> Json:
    return _changed(await _react(call, on=False), "no_reaction")


@method("pins.add", writes=True)
async def _add_pin(call: Call) -> Json:
    return _changed(await pin(call.services, call.writer, *await _item(call), on=True), "already_pinned")


@method("pins.remove", writes=True)
async def _remove_pin(call: Call) -> Json:
    return _changed(await pin(call.services, call.writer, *await _item(call), on=False), "no_pin")


@method("reactions.get")
async def _get_reactions(call: Call) -> Json:
    room, message_id = await _item(call)
    call.require_invited(room)
    if (item := _shown_item(call, room, message_id)) is None:
        raise SlackError("message_not_found")
    return item


@method("pins.list")
async def _list_pins(call: Call) -> Json:
    call.require_invited(room := await call.room())

    async def read(slices: TimeSlices) -> list[Json]:
        items = []
        for message_id in reversed([*call.services.replica.state.conversation.pins(room)]):
            if (item := _shown_item(call, room, message_id)) is not None:
                items.append(item)
            await slices.pause_if_due()
        return items

    items = await call.queued(call.services.searches, read)
    await call.reach(room)  # The right may have ended during a pause.
    return {"items": items}


def _shown_item(call: Call, room: bytes, message_id: int) -> Json | None:
    if (served := served_message(call, room, message_id)) is None:
        return None
    message = call.shapes.message(room, served) | {"permalink": call.shapes.permalink(room, message_id)}
    return {"type": "message", "channel": call.text("channel"), "message": message}


async def _react(call: Call, *, on: bool) -> bool:
    name = call.text("name", required=True)
    emoji = emoji_of(name) or (f":{name}:" if not is_emoji(name) and name_in(f":{name}:") else name)
    return await react(call.services, call.writer, *await _item(call), emoji, on=on)


async def _item(call: Call) -> tuple[bytes, int]:
    if not (call.text("channel") and call.text("timestamp")):
        raise SlackError("no_item_specified")
    return await call.message("timestamp")


def _changed(has_changed: bool, error: str) -> Json:
    if not has_changed:
        raise SlackError(error)
    return {}

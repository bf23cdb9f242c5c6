"""`reactions.add`, `reactions.remove`, `pins.add` and `pins.remove`. Unlike REST, Slack calls a repeat an error."""

from __future__ import annotations

from raftchat.chat.team.emoji import is_name
from raftchat.server.actions.reacting import pin, react
from raftchat.server.slack.calls import Call, method
from raftchat.server.slack.errors import SlackError
from raftchat.server.slack.shapes import Json
from raftchat.slack_text.emoji_names import emoji_of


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


async def _react(call: Call, *, on: bool) -> bool:
    name = call.text("name", required=True)
    emoji = emoji_of(name) or (f":{name}:" if is_name(name) else name)
    return await react(call.services, call.writer, *await _item(call), emoji, on=on)


async def _item(call: Call) -> tuple[bytes, int]:
    if not (call.text("channel") and call.text("timestamp")):
        raise SlackError("no_item_specified")
    return await call.message("timestamp")


def _changed(has_changed: bool, error: str) -> Json:
    if not has_changed:
        raise SlackError(error)
    return {}

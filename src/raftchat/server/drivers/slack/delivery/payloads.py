"""Slash commands and interactions as Slack's payloads."""

from __future__ import annotations

from datetime import datetime
from typing import Any

import orjson

from raftchat.chat.bots.bot_passes import Pass
from raftchat.chat.bots.layout import Block, Control, controls_in, layout_of
from raftchat.server.core.actions.slash_commands import Use
from raftchat.server.core.services.interaction import Interaction, Offer
from raftchat.server.core.views.slack_ts import message_ts
from raftchat.server.drivers.slack import ids
from raftchat.server.drivers.slack.delivery.events import assistant_thread, callback
from raftchat.server.drivers.slack.errors import SlackError
from raftchat.server.drivers.slack.shapes import Json, Shapes, source_of
from raftchat.server.drivers.slack.views import Trigger
from raftchat.slack_text.elements import blocks_of, elements_in, objects_in
from raftchat.slack_text.layout import TYPES, old_actions_name

_ELEMENTS = {ours: theirs for theirs, ours in reversed(TYPES.items())}
_ELEMENTS |= {"lines": "plain_text_input", "decimal": "number_input"}
"""For a layout that did not come from blocks."""
_MEMBERS = {
    **dict.fromkeys(("static_select", "overflow", "radio_buttons", "checkboxes"), "selected_option"),
    "users_select": "selected_user",
    "conversations_select": "selected_conversation",
    "channels_select": "selected_channel",
    "datepicker": "selected_date",
    "timepicker": "selected_time",
    "datetimepicker": "selected_date_time",
    "rich_text_input": "rich_text_value",
}
"""That has an element's value, if it is not `value`. For several values it ends in `s`."""


def command_payload(shapes: Shapes, given: Pass, use: Use) -> Json:
    state, channel = shapes.services.replica.state, _channel(shapes, given.room)
    return {
        "token": "",
        "team_id": shapes.team,
        "team_domain": _team(shapes)["domain"],
        "channel_id": channel["id"],
        "channel_name": channel["name"],
        "user_id": ids.user_id(given.person),
        "user_name": state.accounts.by_id[given.person].name,
        "command": use.command,
        "text": use.text,
        "api_app_id": ids.app_id(given.bot),
        "is_enterprise_install": "false",
        "response_url": f"{shapes.base_url}/slack/commands/{use.secret}",
        "trigger_id": str(Trigger(given.person, shapes.services.time_ms(), use.trigger)),
    }


def _team(shapes: Shapes) -> Json:
    return {"id": shapes.team, "domain": shapes.services.replica.state.team.name or "raft-chat"}


def _channel(shapes: Shapes, room: str) -> Json:
    state, key = shapes.services.replica.state, room.encode()
    return {"id": ids.channel_id(state, key), "name": "directmessage" if key in state.directs.people else room}


def _plain(text: str) -> Json:
    return {"type": "plain_text", "text": text, "emoji": True}


class Payloads:
    """Of one interaction."""

    def __init__(self, shapes: Shapes, given: Interaction) -> None:
        self._shapes, self._given, self._replica = shapes, given, shapes.services.replica
        self._offer = offer = given.offer or Offer("message", [])
        self._room, self._is_view = given.room.encode(), offer.kind in ("form", "home")
        self._source = source = source_of({"Source": offer.source})
        self._controls = {
            (block.name, each.name): (block, each) for block, each in controls_in(layout_of(offer.layout))
        }
        self._elements = {
            (block.get("block_id"), each.get("action_id")): each
            for block in blocks_of(source)
            for each in elements_in(block)
        }
        now_ms = shapes.services.time_ms()
        self._ts = f"{now_ms / 1000:.6f}"
        self.trigger = Trigger(given.person, now_ms, given.trigger, offer.id if self._is_view else "")
        self._response_url = f"{shapes.base_url}/slack/commands/{given.secret}"

    def payload(self) -> Json:
        """Raises SlackError if the person or the message is gone."""
        given, shapes = self._given, self._shapes
        if (person := self._replica.state.accounts.by_id.get(given.person)) is None:
            raise SlackError("user_not_found")
        if given.operation in ("home", "context"):
            return callback(shapes, self._event() | {"event_ts": self._ts}, given.asker << 16, self.trigger.time_ms)
        common = {
            "team": _team(shapes),
            "user": {
                "id": ids.user_id(person.id),
                "username": person.name,
                "name": person.name,
                "team_id": shapes.team,
            },
            "api_app_id": ids.app_id(shapes.session.account.id),
            "token": "",
            "trigger_id": str(self.trigger),
            "is_enterprise_install": False,
        }
        return common | {"click": self._click, "shortcut": self._shortcut}.get(given.operation, self._form_event)()

    def _event(self) -> Json:
        given = self._given
        if given.operation == "context":
            thread = assistant_thread(self._shapes, self._room, given.message, given.name)
            return {"type": "assistant_thread_context_changed", "assistant_thread": thread}
        channel = ids.channel_id(self._replica.state, self._room)
        return {"type": "app_home_opened", "user": ids.user_id(given.person), "channel": channel, "tab": "home"}

    def _form_event(self) -> Json:
        given, view = self._given, self._view()
        if given.operation == "close":
            return {"type": "view_closed", "view": view, "is_cleared": view["clear_on_close"] is True}
        urls = []
        if given.secret:
            channel = ids.channel_id(self._replica.state, self._room)
            urls.append(
                {
                    "block_id": given.block,
                    "action_id": given.name,
                    "channel_id": channel,
                    "response_url": self._response_url,
                }
            )
        return {"type": "view_submission", "view": view, "response_urls": urls}

    def _shortcut(self) -> Json:
        shortcut = {"callback_id": self._given.name, "action_ts": self._ts}
        if not self._given.message:
            return {"type": "shortcut", **shortcut}
        message = self._message()
        return {"type": "message_action", **shortcut, **self._where(), "message": message, "message_ts": message["ts"]}

    def _click(self) -> Json:
        given, offer = self._given, self._offer
        block, control = self._controls[given.block, given.name]
        if "attachments" in self._source and block.name == old_actions_name(block.card):
            return self._old_click(block, control)
        element = self._elements.get((block.name, control.name), {})
        action: Json = {
            name: element[name] for name in ("style", "url", "icon", "placeholder", "confirm") if name in element
        }
        action |= {"block_id": block.name, "action_id": control.name, "action_ts": self._ts}
        action |= self._value(block, control, given.values)
        if control.type in ("button", "buttons"):
            label = next((each.label for each in control.options if each.value == given.values[0]), control.label)
            action["text"] = element.get("text") or _plain(label)
            if not given.values[0]:
                del action["value"]
        click = {"type": "block_actions", "actions": [action]}
        if self._is_view:
            return click | {"container": {"type": "view", "view_id": offer.id}, "view": self._view()}
        message = self._message() if given.message else None
        container = {
            "type": "message_attachment" if block.card else "message",
            "message_ts": message["ts"] if message else self._ts,
            "channel_id": ids.channel_id(self._replica.state, self._room),
            "is_ephemeral": message is None,
            **({"attachment_id": block.card} if block.card else {}),
            **({"thread_ts": message_ts(self._replica, self._room, offer.thread)} if offer.thread else {}),
        }
        return (
            click
            | self._where()
            | {"container": container, "state": self._state(), **({"message": message} if message else {})}
        )

    def _old_click(self, block: Block, control: Control) -> Json:
        attachment = objects_in(self._source.get("attachments"))[block.card - 1]
        action, values = objects_in(attachment.get("actions"))[int(control.name)], self._given.values
        chosen: Json = {"type": "button", "value": control.value}
        if control.type != "button":
            ours = values if control.type == "select" else [self._item(control, {}, value) for value in values]
            chosen = {"type": "select", "selected_options": [{"value": value} for value in ours]}
        message = self._message() if self._given.message else None
        return self._where() | {
            "type": "interactive_message",
            "callback_id": attachment.get("callback_id", ""),
            "actions": [{"name": action.get("name", ""), **chosen}],
            "action_ts": self._ts,
            "attachment_id": str(block.card),
            "message_ts": message["ts"] if message else self._ts,
            **({"original_message": message} if message else {}),
        }

    def _where(self) -> Json:
        return {"channel": _channel(self._shapes, self._given.room), "response_url": self._response_url}

    def _message(self) -> Json:
        if (served := self._replica.message(self._room, self._given.message)) is None:
            raise SlackError("message_not_found")
        return self._shapes.message(self._room, orjson.loads(served))

    def _view(self) -> Json:
        return self._source | {"state": self._state()}

    def _state(self) -> Json:
        return {
            "values": {
                block: {name: self._value(*self._controls[block, name], values) for name, values in controls.items()}
                for block, controls in self._given.state.items()
            }
        }

    def _value(self, block: Block, control: Control, values: list[str]) -> Json:
        usual = "multi_" * control.multiple + _ELEMENTS[control.type]
        element = self._elements.get((block.name, control.name)) or {"type": usual}
        member = _MEMBERS.get(element["type"].removeprefix("multi_"), "value")
        items = [self._item(control, element, value) for value in values]
        if control.multiple or control.type == "checkboxes":
            return {"type": element["type"], f"{member}s": items}
        return {"type": element["type"], member: items[0] if items else None}

    def _item(self, control: Control, element: Json, value: str) -> Any:
        state = self._replica.state
        match control.type:
            case "people":
                return ids.user_id(account.id) if (account := state.accounts.named(value)) else ids.stranger_id(value)
            case "rooms":
                return ids.channel_id(state, value.encode())
            case "datetime":
                return int(datetime.fromisoformat(value).timestamp())
            case "select" | "menu" | "radios" | "checkboxes":
                lists = (element, *objects_in(element.get("option_groups")))
                given = (
                    each for part in lists for each in objects_in(part.get("options")) if each.get("value") == value
                )
                label = next(each.label for each in control.options if each.value == value)
                return next(given, None) or {"text": _plain(label), "value": value}
        if element.get("type") == "rich_text_input":
            section = {"type": "rich_text_section", "elements": [{"type": "text", "text": value}]}
            return {"type": "rich_text", "elements": [section]}
        return value

"""Turns Slack's blocks and attachments into a layout (`chat/bots/layout.py`). Their IDs become its names."""

from __future__ import annotations

import re
from collections.abc import Iterator
from datetime import UTC, datetime
from typing import Any

from raftchat.chat.conversation.emoji_names import with_emoji
from raftchat.slack_text.blocks import text_of
from raftchat.slack_text.elements import CHILDREN_AT, ELEMENTS_AT, Json, all_blocks, elements_in, objects_in, type_of
from raftchat.slack_text.markdown import finished, quoted
from raftchat.slack_text.message import attachment_text
from raftchat.slack_text.mrkdwn import Reading, string_of, unescaped, url_of

TYPES = {
    "button": "button",
    "icon_button": "button",
    "feedback_buttons": "buttons",
    "static_select": "select",
    "overflow": "menu",
    "checkboxes": "checkboxes",
    "radio_buttons": "radios",
    "users_select": "people",
    "conversations_select": "rooms",
    "channels_select": "rooms",
    "plain_text_input": "line",
    "rich_text_input": "lines",
    "email_text_input": "email",
    "url_text_input": "url",
    "number_input": "integer",
    "datepicker": "date",
    "timepicker": "time",
    "datetimepicker": "datetime",
}
"""Of controls, by the type of an element without its `multi_`."""
_OPENS = re.compile("https?://|mailto:")


def layout_from(payload: Json, reading: Reading) -> list[Json]:
    """Of a message or a view that has passed `add_ids`. The result is for `checked_layout`."""
    layout = list(_blocks(payload.get("blocks"), reading))
    if not layout:
        markdown = {"type": "markdown", "text": payload.get("markdown_text")}
        layout.append({"Type": "text", "Text": text_of([payload.get("text"), markdown], reading)})
    for card, attachment in enumerate(objects_in(payload.get("attachments")), 1):
        words = {name: attachment[name] for name in attachment if name not in ("blocks", "actions", "fallback")}
        layout.append({"Type": "text", "Text": attachment_text(words, reading)})
        for block in _blocks(attachment.get("blocks"), reading):
            is_markdown = block["Type"] in ("text", "note")
            layout.append(block | {"Card": card, "Text": quoted(block["Text"]) if is_markdown else block["Text"]})
        actions = [_old_action(str(at), each, reading) for at, each in enumerate(objects_in(attachment.get("actions")))]
        layout.append(
            {"Type": "controls", "Name": old_actions_name(card), "Controls": actions, "Card": card, "Text": ""}
        )
    shown = (block for block in layout if block["Text"] or block.get("Controls") or block["Type"] == "rule")
    return [block | {"Text": finished(block["Text"])} for block in shown]


def old_actions_name(card: int) -> str:
    """Of the block with an attachment's `actions`, which Slack had before blocks. A control's name is its position."""
    return f"attachment {card}"


def label_of(text: Any) -> str:
    """Of a text object or a string, as plain text."""
    return unescaped(with_emoji(string_of(text.get("text") if isinstance(text, dict) else text)))


def _blocks(blocks: Any, reading: Reading) -> Iterator[Json]:
    for block in all_blocks(blocks):
        kind, controls = type_of(block), [_control(element, reading) for element in elements_in(block)]
        shown = {"Name": block["block_id"], "Controls": controls}
        if kind == "input":
            flags = {"Optional": block.get("optional") is True, "Sends": block.get("dispatch_action") is True}
            yield (
                shown
                | flags
                | {"Type": "input", "Text": label_of(block.get("label")), "Hint": label_of(block.get("hint"))}
            )
            continue
        if kind == "divider":
            yield {"Type": "rule", "Text": ""}
            continue
        apart = ELEMENTS_AT[kind] if controls else CHILDREN_AT.get(kind)
        text = text_of({name: block[name] for name in block if name != apart}, reading)
        if text or apart:
            yield shown | {"Type": "note" if kind == "context" else "text" if text else "controls", "Text": text}
        else:
            yield shown | {"Type": "unsupported", "Text": kind}


def _control(element: Json, reading: Reading) -> Json:
    kind = type_of(element).removeprefix("multi_")
    if kind not in TYPES:
        return {"Type": "unsupported", "Name": element["action_id"], "Label": type_of(element)}
    control = {
        "Type": TYPES[kind],
        "Name": element["action_id"],
        "Label": label_of(element.get("text") or element.get("placeholder")),
        "Multiple": kind != type_of(element),
        "Initial": _initial(element, reading),
        "Least": _number(element.get("min_length", element.get("min_value"))),
        "Most": _number(element.get("max_length", element.get("max_value", element.get("max_selected_items")))),
        "StartsHere": element.get("default_to_current_conversation") is True,
        "TakesAnswer": element.get("response_url_enabled") is True,
        **_common(element, reading),
    }
    if kind == "feedback_buttons":
        control["Options"] = [
            _option(each) for name in ("positive_button", "negative_button") for each in objects_in(element.get(name))
        ]
    elif element.get("multiline") is True and kind == "plain_text_input":
        control["Type"] = "lines"
    elif element.get("is_decimal_allowed") is True and kind == "number_input":
        control["Type"] = "decimal"
    return control


def _old_action(name: str, action: Json, reading: Reading) -> Json:
    is_select = type_of(action) == "select"
    source = string_of(action.get("data_source")) or "static"
    kind = {"static": "select", "users": "people", "channels": "rooms", "conversations": "rooms"}.get(source)
    if kind is None:
        return {"Type": "unsupported", "Name": name, "Label": f"{source}_select"}
    return {
        "Type": kind if is_select else "button",
        "Name": name,
        "Label": label_of(action.get("text")),
        **_common(action, reading),
    }


def _common(element: Json, reading: Reading) -> Json:
    options = [_option(each) for each in objects_in(element.get("options"))]
    for group in objects_in(element.get("option_groups")):
        label = label_of(group.get("label") or group.get("text"))
        options += (_option(each) | {"Group": label} for each in objects_in(group.get("options")))
    shared: Json = {"Value": _value(element), "URL": _url(element), "Options": options}
    if element.get("style") in ("primary", "danger"):
        shared["Style"] = element["style"]
    for question in objects_in(element.get("confirm")):
        yes, no = question.get("confirm", question.get("ok_text")), question.get("deny", question.get("dismiss_text"))
        text = finished(text_of(question.get("text"), reading))
        texts = label_of(question.get("title")), text, label_of(yes), label_of(no)
        shared["Confirm"] = dict(zip(("Title", "Text", "Yes", "No"), texts, strict=True))
    return shared


def _option(option: Json) -> Json:
    labels = {"Label": label_of(option.get("text")), "Description": label_of(option.get("description"))}
    return {"Value": _value(option), "URL": _url(option), **labels}


def _value(part: Json) -> str:
    """It is for the bot, which must get it back unchanged."""
    return value if isinstance(value := part.get("value"), str) else string_of(value)


def _url(part: Json) -> str:
    return url if _OPENS.match(url := url_of(part.get("url"))) else ""


def _number(value: Any) -> float | None:
    return float(text) if re.fullmatch(r"-?[0-9]{1,30}(\.[0-9]{1,30})?", text := string_of(value)) else None


def _initial(element: Json, reading: Reading) -> list[str]:
    def listed(name: str) -> list[Any]:
        given = element.get(f"initial_{name}s") or element.get(f"initial_{name}")
        return given if isinstance(given, list) else [given] if given or given == 0 else []

    values = [_value(each) for each in objects_in(listed("option"))]
    values += (reading.users.get(string_of(each), "") for each in listed("user"))
    values += (reading.channels.get(string_of(each), "") for each in (*listed("conversation"), *listed("channel")))
    values += (string_of(each) for each in (*listed("date"), *listed("time")))
    values += (
        finished(text_of(each, reading)) if isinstance(each, dict) else string_of(each) for each in listed("value")
    )
    values += (
        datetime.fromtimestamp(each, UTC).isoformat()
        for each in listed("date_time")
        if type(each) is int and 0 <= each < 1 << 36
    )
    return [*filter(None, values)]

"""The limits of Slack's blocks and views, as its reference of Block Kit states them. Unknown types have none."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, NamedTuple

from raftchat.slack_text.elements import Json, type_of

MESSAGE_BLOCKS_MAX, VIEW_BLOCKS_MAX, ATTACHMENTS_MAX = 50, 100, 100
_DEPTH_MAX = 12


class _Limit(NamedTuple):
    most: int
    """Characters of a string or a text object, or items of an array."""
    is_required: bool = False
    each: int = 0
    """Characters of each text object in an array."""


_Limits = dict[str, _Limit]
_ANY: _Limits = {"block_id": _Limit(255), "action_id": _Limit(255), "placeholder": _Limit(150)}
_SELECT: _Limits = {"options": _Limit(100), "option_groups": _Limit(100)}
_VIEW: _Limits = {
    "blocks": _Limit(VIEW_BLOCKS_MAX),
    "private_metadata": _Limit(3000),
    **dict.fromkeys(("callback_id", "external_id"), _Limit(255)),
}
_BY_TYPE: dict[str, _Limits] = {
    "section": {"text": _Limit(3000), "fields": _Limit(10, each=2000)},
    "header": {"text": _Limit(150, True)},
    "markdown": {"text": _Limit(12_000, True)},
    "image": {"image_url": _Limit(3000), "alt_text": _Limit(2000), "title": _Limit(2000)},
    "actions": {"elements": _Limit(25, True)},
    "context": {"elements": _Limit(10, True, 3000)},
    "context_actions": {"elements": _Limit(5, True)},
    "input": {"label": _Limit(2000, True), "hint": _Limit(2000), "element": _Limit(0, True)},
    "button": {"text": _Limit(75, True), "value": _Limit(2000), "url": _Limit(3000)},
    "icon_button": {"value": _Limit(2000)},
    "static_select": _SELECT,
    "multi_static_select": _SELECT,
    "checkboxes": {"options": _Limit(10, True)},
    "radio_buttons": {"options": _Limit(10, True)},
    "overflow": {"options": _Limit(5, True)},
    "modal": _VIEW | {"title": _Limit(24, True), "submit": _Limit(24), "close": _Limit(24)},
    "home": _VIEW,
}
_FEEDBACK: _Limits = {"text": _Limit(75, True), "value": _Limit(2000, True)}
_BY_PLACE: dict[str, _Limits] = {
    "options": {"text": _Limit(75, True), "value": _Limit(150), "description": _Limit(75), "url": _Limit(3000)},
    "option_groups": {"label": _Limit(75, True), "options": _Limit(100, True)},
    "confirm": {"title": _Limit(100), "text": _Limit(300), "confirm": _Limit(30), "deny": _Limit(30)},
    "positive_button": _FEEDBACK,
    "negative_button": _FEEDBACK,
}
"""For objects without a type, by the member that holds them."""


def faults_of_blocks(blocks: list[Any], pointer: str) -> Iterator[str]:
    """What Slack would refuse in the blocks of a message, in the form of its `response_metadata.messages`."""
    if len(blocks) > MESSAGE_BLOCKS_MAX:
        yield f"no more than {MESSAGE_BLOCKS_MAX} items allowed [json-pointer:{pointer}]"
    yield from _faults(blocks, "blocks", pointer, 0)


def faults_of_view(view: Json) -> Iterator[str]:
    return _faults(view, "view", "/view", 0)


def _faults(value: Any, place: str, pointer: str, depth: int) -> Iterator[str]:
    if depth > _DEPTH_MAX:
        return
    if isinstance(value, list):
        for member in ("block_id", "action_id"):
            yield from _repeats(value, member, pointer)
        for at, each in enumerate(value):
            if place == "blocks" and not (isinstance(each, dict) and type_of(each)):
                yield f"must provide an object with a type [json-pointer:{pointer}/{at}]"
            yield from _faults(each, place, f"{pointer}/{at}", depth + 1)
    elif isinstance(value, dict):
        limits = _ANY | _BY_TYPE.get(type_of(value), {}) if type_of(value) else _BY_PLACE.get(place, {})
        for member, limit in limits.items():
            yield from _excess(value.get(member), limit, f"{pointer}/{member}")
        for member, inner in value.items():
            yield from _faults(inner, member, f"{pointer}/{member}", depth + 1)


def _excess(value: Any, limit: _Limit, pointer: str) -> Iterator[str]:
    if limit.most and isinstance(value, dict) and "text" in value:
        value, pointer, limit = value["text"], f"{pointer}/text", limit._replace(is_required=True)
    if limit.is_required and not value:
        yield f"must not be missing or empty [json-pointer:{pointer}]"
    elif isinstance(value, str) and len(value) > limit.most:
        yield f"must be less than {limit.most + 1} characters [json-pointer:{pointer}]"
    elif isinstance(value, list) and len(value) > limit.most:
        yield f"no more than {limit.most} items allowed [json-pointer:{pointer}]"
    elif isinstance(value, list) and limit.each:
        for at, each in enumerate(value):
            yield from _excess(each, _Limit(limit.each), f"{pointer}/{at}")


def _repeats(parts: list[Any], member: str, pointer: str) -> Iterator[str]:
    seen = set()
    for at, part in enumerate(parts):
        if isinstance(part, dict) and (id := part.get(member)):
            if not isinstance(id, str):
                yield f"must provide a string [json-pointer:{pointer}/{at}/{member}]"
            elif id in seen:
                yield f"`{member}` {id[:80]!r} already exists [json-pointer:{pointer}/{at}/{member}]"
            seen.add(str(id))

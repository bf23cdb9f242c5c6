"""Finds the interactive elements in Slack's blocks, and gives them and their blocks the IDs that they lack."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import count
from typing import Any

Json = dict[str, Any]

ELEMENTS_AT = {
    "section": "accessory",
    "auth_provider": "accessory",
    "actions": "elements",
    "context_actions": "elements",
    "card": "actions",
    "input": "element",
}
"""The member that has them, by the type of the block."""
CHILDREN_AT = {"container": "child_blocks", "carousel": "elements"}
_DEPTH_MAX = 3


def objects_in(value: Any) -> list[Json]:
    return [each for each in (value if isinstance(value, list) else [value]) if isinstance(each, dict)]


def type_of(part: Json) -> str:
    return kind if isinstance(kind := part.get("type"), str) else ""


def all_blocks(blocks: Any, depth: int = 0) -> Iterator[Json]:
    """Each block, followed by those inside it."""
    for block in objects_in(blocks):
        yield block
        if type_of(block) in CHILDREN_AT and depth < _DEPTH_MAX:
            yield from all_blocks(block.get(CHILDREN_AT[type_of(block)]), depth + 1)


def elements_in(block: Json) -> list[Json]:
    return [each for each in objects_in(block.get(ELEMENTS_AT.get(type_of(block), ""))) if type_of(each) != "image"]


def blocks_of(payload: Json) -> Iterator[Json]:
    """Of a message and its attachments, or of a view."""
    for part in (payload, *objects_in(payload.get("attachments"))):
        yield from all_blocks(part.get("blocks"))


def has_controls(payload: Json) -> bool:
    """A button that only opens a URL is none: it is shown as a link."""
    elements = [element for block in blocks_of(payload) for element in elements_in(block)]
    elements += (
        action for each in objects_in(payload.get("attachments")) for action in objects_in(each.get("actions"))
    )
    return any(not element.get("url") for element in elements)


def add_ids(payload: Json) -> None:
    """They do not depend on chance, so that a repeated post is the same post."""
    blocks = list(blocks_of(payload))
    parts = [(block, "block_id") for block in blocks] + [
        (e, "action_id") for block in blocks for e in elements_in(block)
    ]
    taken = {id for part, member in parts if isinstance(id := part.get(member), str)}
    free = (id for number in count(1) if (id := f"={number}") not in taken)
    for part, member in parts:
        if not part.get(member):
            part[member] = next(free)

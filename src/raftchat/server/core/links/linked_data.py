"""Reads what a page says of itself in JSON-LD, with the words of https://schema.org."""

from __future__ import annotations

from typing import Any

import orjson

_NAMED_TYPES = ("VideoObject", "Product", "Recipe", "Event", "Book", "Movie", "Dataset")
"""The things whose `name` is a page's subject. That of a `WebSite` or an `Organization` is not."""


def subject_in(script: str) -> dict[str, str]:
    """Return `title`, `description` and `image` of the first article or thing in a script; empty if it has none."""
    try:
        data = orjson.loads(script)
    except ValueError:
        return {}
    nodes = data.get("@graph", [data]) if type(data) is dict else data
    for node in nodes if type(nodes) is list else ():
        if type(node) is dict:
            is_named = _text(node.get("@type")) in _NAMED_TYPES
            if title := _text(node.get("headline") or (is_named and node.get("name"))):
                picture = _text(node.get("image") or node.get("thumbnailUrl"))
                return {"title": title, "description": _text(node.get("description")), "image": picture}
    return {}


def _text(value: Any) -> str:
    """Return a value as text. Each may also be a list, and a picture may be an object."""
    value = value[0] if type(value) is list and value else value
    value = value.get("url") if type(value) is dict else value
    return value if type(value) is str else ""

"""Builds Slack's blocks, and finds a frame on a page's socket."""

from __future__ import annotations

import json
from typing import Any

from websockets.sync.client import ClientConnection

Json = dict[str, Any]


def plain(text: str) -> Json:
    return {"type": "plain_text", "text": text}


def section(text: str, **members: Any) -> Json:
    return {"type": "section", "text": {"type": "mrkdwn", "text": text}, **members}


def button(name: str, label: str = "Go", **members: Any) -> Json:
    return {"type": "button", "action_id": name, "text": plain(label), **members}


def options(*values: str) -> list[Json]:
    return [{"text": plain(value.title()), "value": value} for value in values]


def actions(*elements: Json, name: str = "row") -> Json:
    return {"type": "actions", "block_id": name, "elements": list(elements)}


def field(name: str, kind: str, *, optional: bool = False, **members: Any) -> Json:
    """An input whose block and element have this name."""
    element = {"type": kind, "action_id": name, **members}
    return {"type": "input", "block_id": name, "label": plain(name.title()), "element": element, "optional": optional}


def modal(*blocks: Json, title: str = "Order", **members: Any) -> Json:
    return {"type": "modal", "title": plain(title), "submit": plain("Send"), "blocks": list(blocks), **members}


def next_frame(page: ClientConnection, kind: str) -> Any:
    while kind not in (frame := json.loads(page.recv(20))):
        pass
    return frame[kind]

"""Turns a Slack message (text, blocks, attachments) into Markdown. Incoming hooks and the import both use it.

An alert must never arrive empty or be refused for its form. So a number counts as text, a member of a wrong type is
skipped, an unknown block shows the text that it has, and `fallback` stands in when nothing else is there.
"""

from __future__ import annotations

import colorsys
import re
from collections.abc import Iterable, Mapping
from typing import Any

from raftchat.chat.hooks.emoji_names import emoji_of, with_emoji
from raftchat.chat.hooks.mrkdwn import Names, fenced, from_mrkdwn, link, literal, marked, quoted, reference, unescaped

Part = Mapping[str, Any]

_DEPTH_MAX = 8
"""Of blocks inside blocks, and of lists."""
_CONTROL = re.compile(r"\x1b\[[0-9;]*m|[\x00-\x08\x0b-\x1f\x7f-\x9f\ud800-\udfff]")
"""Build logs bring colour codes along. Terminals would obey these and other control characters."""
_COLORS = {"good": "🟢", "warning": "🟡", "danger": "🔴"}
_HUES = ((18, "🔴"), (40, "🟠"), (70, "🟡"), (175, "🟢"), (255, "🔵"), (325, "🟣"), (360, "🔴"))
_STYLES = (("strike", "~~"), ("bold", "**"), ("italic", "*"))
_REFERENCES = {
    "user": ("@", "user_id"),
    "channel": ("#", "channel_id"),
    "usergroup": ("@", "usergroup_id"),
    "broadcast": ("!", "range"),
}


def markdown_of(
    payload: Part, users: Mapping[str, str] | None = None, channels: Mapping[str, str] | None = None
) -> str:
    """Empty if the message has nothing to read. `users`, `channels`: names by Slack's IDs, for `<@U1>` and `<#C1>`."""
    names = Names(users or {}, channels or {})
    # Beside blocks, Slack uses the text only for notifications.
    body = _blocks(payload.get("blocks"), names)
    if not body.strip("-\n"):
        body = _plain(payload.get("text")) if payload.get("mrkdwn") is False else _text(payload.get("text"), names)
    attachments = _joined((_attachment(each, names) for each in _parts(payload.get("attachments"))), "\n\n")
    return _joined((body, attachments)) or _text(payload.get("fallback"), names)


def string_of(value: Any) -> str:
    """A member that should be a string, without control characters. Empty for null, arrays and objects."""
    if isinstance(value, str):
        return _CONTROL.sub("", value)
    return str(value).lower() if isinstance(value, int | float) else ""


def _parts(value: Any) -> list[Part]:
    return [each for each in (value if isinstance(value, list) else [value]) if isinstance(each, dict)]


def _joined(texts: Iterable[str], between: str = "\n") -> str:
    return between.join(text.strip("\n").rstrip() for text in texts if text.strip())


def _plain(value: Any) -> str:
    return literal(unescaped(with_emoji(string_of(value))))


def _text(value: Any, names: Names) -> str:
    """Of a string or a text object."""
    if isinstance(value, dict):
        if value.get("type") in ("plain_text", "raw_text"):
            return _plain(value.get("text"))
        value = value.get("text")
    return from_mrkdwn(string_of(value), names)


def _bold(text: str) -> str:
    return text if "**" in text else marked(text, "**")


def _attachment(part: Part, names: Names) -> str:
    """A quote, which has a bar at its side as an attachment has."""

    def text(member: str) -> str:
        return _text(part.get(member), names).strip()

    def linked(member: str, url: str) -> str:
        label, address = text(member), string_of(part.get(url))
        return _joined((label, link(address, "")), " ") if "](" in label else label and link(address, label)

    content = _joined(
        (
            _bold(linked("title", "title_link")),
            text("text"),
            *(_field(field, names) for field in _parts(part.get("fields"))),
            _blocks(part.get("blocks"), names),
        )
    )
    if not content and text("fallback") != text("pretext"):
        content = text("fallback")
    image = string_of(part.get("image_url"))
    actions = _joined((_block(action, names, 1) for action in _parts(part.get("actions"))), " · ")
    body = _joined(
        (linked("author_name", "author_link"), content, image and link(image, "Image"), actions, text("footer"))
    )
    if body and (dot := _dot(string_of(part.get("color")))):
        # Code, lists and quotes must begin their line.
        body = dot + ("\n" if re.match(r"```|[>|#\\]|[-*•] |\d+\. ", body) else " ") + body
    return _joined((text("pretext"), quoted(body)))


def _field(field: Part, names: Names) -> str:
    title, value = (_text(field.get(member), names).strip() for member in ("title", "value"))
    return _joined((title and _bold(title.removesuffix(":") + ":"), value), "\n" if "\n" in value else " ")


def _dot(color: str) -> str:
    """Often only the colour tells an alarm from its end. Greyish colours are decoration, and get no dot."""
    digits = color.removeprefix("#")
    if not re.fullmatch("(?:[0-9a-fA-F]{3}){1,2}", digits):
        return _COLORS.get(color, "")
    channels = bytes.fromhex(digits if len(digits) == 6 else "".join(digit * 2 for digit in digits))
    if max(channels) - min(channels) < 64:
        return ""
    hue = colorsys.rgb_to_hsv(*channels)[0] * 360
    return next(dot for limit, dot in _HUES if hue <= limit)


def _blocks(value: Any, names: Names, depth: int = 0, between: str = "\n") -> str:
    if value is None or depth > _DEPTH_MAX:
        return ""
    return _joined((_block(part, names, depth + 1) for part in _parts(value)), between)


def _block(part: Part, names: Names, depth: int) -> str:
    """Of a block, or an element of one."""
    match part.get("type"):
        case "mrkdwn" | "plain_text" | "raw_text":
            return _text(part, names)
        case "markdown":
            return string_of(part.get("text"))
        case "header":
            return _bold(_text(part.get("text"), names))
        case "divider":
            return "---"
        case "context" | "actions":
            # Pictures in these rows are icons.
            elements = [each for each in _parts(part.get("elements")) if each.get("type") != "image"]
            return _blocks(elements, names, depth, " · ")
        case "button":
            # A button without a URL calls a Slack app, which does not exist here.
            url = string_of(part.get("url"))
            return url and link(url, _text(part.get("text"), names))
        case "image" | "video":
            url = string_of(part.get("image_url") or part.get("title_url") or part.get("video_url"))
            return link(url, _text(part.get("title"), names) or _plain(part.get("alt_text")))
        case "table":
            return _table(part.get("rows"), names, depth)
        case "rich_text_section":
            return _spans(part, names)
        case "rich_text_quote":
            return quoted(_spans(part, names))
        case "rich_text_preformatted":
            return fenced("".join(_bare_span(span, names) for span in _parts(part.get("elements"))))
        case "rich_text_list":
            return _list(part, names)
    texts = (_text(part.get(member), names) for member in ("title", "text"))
    fields = (_text(field, names) for field in _parts(part.get("fields")))
    inner = (_blocks(part.get(member), names, depth) for member in ("elements", "accessory"))
    return _joined((*texts, *fields, *inner))


def _table(rows: Any, names: Names, depth: int) -> str:
    cells = [
        [_blocks(cell, names, depth).replace("\n", " ").replace("|", "\\|") for cell in row]
        for row in (rows if isinstance(rows, list) else ())
        if isinstance(row, list) and row
    ]
    if cells:
        cells.insert(1, ["---"] * len(cells[0]))
    return "\n".join(f"| {' | '.join(row)} |" for row in cells)


def _list(part: Part, names: Names) -> str:
    level, offset = (value if type(value := part.get(member)) is int else 0 for member in ("indent", "offset"))
    indent = "   " * max(0, min(level, _DEPTH_MAX))
    items = []
    for number, item in enumerate(_parts(part.get("elements")), offset + 1):
        marker = f"{number}." if part.get("style") == "ordered" else "-"
        items.append(f"{indent}{marker} " + _spans(item, names).strip().replace("\n", f"\n{indent}   "))
    return quoted("\n".join(items)) if part.get("border") else "\n".join(items)


def _spans(part: Part, names: Names) -> str:
    runs: list[tuple[str, list[str]]] = []
    for span in _parts(part.get("elements")):
        style = next(iter(_parts(span.get("style"))), {})
        text = _bare_span(span, names)
        if style.get("code"):
            text = marked(text, "`` " if "`" in text else "`")
        elif span.get("type") in ("text", "link"):
            text = literal(text)
        if span.get("type") == "link":
            text = link(string_of(span.get("url")), text)
        # Neighbours of one style share their marks: four stars in a row mean nothing.
        marks = "".join(mark for name, mark in _STYLES if style.get(name))
        if not runs or runs[-1][0] != marks:
            runs.append((marks, []))
        runs[-1][1].append(text)
    return "".join(marked("".join(texts), marks) if marks else "".join(texts) for marks, texts in runs)


def _bare_span(span: Part, names: Names) -> str:
    kind = string_of(span.get("type"))
    if kind in _REFERENCES:
        sign, member = _REFERENCES[kind]
        return reference(sign + string_of(span.get(member)), "", names)
    if kind == "emoji":
        name, tone = string_of(span.get("name")), string_of(span.get("skin_tone"))
        return emoji_of(f"{name}::skin-tone-{tone}") or emoji_of(name) or f":{name}:"
    texts = (string_of(span.get(member)) for member in ("text", "fallback", "url", "value", "timestamp"))
    return next(filter(None, texts), "")

"""Turns a Slack message (text, blocks, attachments) into Markdown. The server and the import both use it.

An alert must never arrive empty or be refused for its form. So a number counts as text, an unknown block shows the
words that it has, and `fallback` stands in when nothing else is there.
"""

from __future__ import annotations

import colorsys
import re
from collections.abc import Mapping
from typing import Any, NamedTuple

from msgspec.structs import replace

from raftchat.slack_text.blocks import has_unknown, paragraph_of, text_of
from raftchat.slack_text.markdown import bold, finished, joined, link, quoted
from raftchat.slack_text.mrkdwn import Part, Reading, from_plain, from_unformatted, parts_of, string_of, url_of

FIELDS = (
    *("link_names", "parse", "mrkdwn", "type", "title", "text", "message", "markdown_text"),
    *("blocks", "attachments", "fallback"),
)
"""All that `converted` reads of a payload, in the order in which it is shown."""
_UNUSUAL_FIELDS = frozenset(FIELDS) - {"type", "text", "blocks"}
_COLORS = {"good": "🟢", "warning": "🟡", "danger": "🔴"}
_APPRISE_TYPES = {"success": "🟢", "warning": "🟡", "failure": "🔴"}
_HUES = ((18, "🔴"), (40, "🟠"), (70, "🟡"), (175, "🟢"), (255, "🔵"), (325, "🟣"), (360, "🔴"))
_CONTROLS = ("divider", "actions", "context_actions", "input")
"""Blocks that say nothing by themselves."""


class Converted(NamedTuple):
    markdown: str
    """Empty if the message has nothing to read."""
    mentions: str
    """Markdown that mentions those whom Slack would notify. In `markdown` they may stand in a quote, or be cut off."""


def converted(
    payload: Part, users: Mapping[str, str] | None = None, channels: Mapping[str, str] | None = None
) -> Converted:
    """`users`, `channels`: names by Slack's IDs, for `<@U1>` and `<#C1>`."""
    link_names = payload.get("parse") == "full" or _flag(payload.get("link_names"))
    reading = Reading(users or {}, channels or {}, bool(link_names))
    # Slack would want `link_names` for it, but scripts rely on {"text":"@here disk full"}.
    top_level = replace(reading, groups_mention=link_names is None)
    body = _body(payload, reading, top_level)
    attachments = joined((attachment_text(each, reading) for each in _listed(payload.get("attachments"))), "\n\n")
    text = joined((body, attachments)) or text_of(payload.get("fallback"), top_level)
    # The short ones first: a Markdown block may leave code open.
    return Converted(finished(text), "\n\n".join(sorted(dict.fromkeys(reading.mentions), key=len)))


def markdown_of(
    payload: Part, users: Mapping[str, str] | None = None, channels: Mapping[str, str] | None = None
) -> str:
    """Convert a message of an export. Its mentions are references already, so a typed `@here` is text."""
    if payload.get("type") == "message" and _UNUSUAL_FIELDS.isdisjoint(payload):
        # A shortcut for most messages. Their `text` only repeats the paragraph, and an import needs no mentions of it.
        reading = Reading(users or {}, channels or {})
        if (paragraph := paragraph_of(payload.get("blocks"), reading)).strip("-\n") and not reading.is_incomplete:
            return finished(paragraph)
    return converted({"link_names": False, **payload}, users, channels).markdown


def _flag(value: Any) -> bool | None:
    """None if it is not given."""
    return text.lower() in ("1", "true") if (text := string_of(value)) else None


def _listed(value: Any) -> list[Any]:
    return value if isinstance(value, list) else [] if value is None else [value]


def _blocks(blocks: list[Any], reading: Reading, *, has_words: bool = False) -> tuple[str, bool]:
    """Their text, and whether the sender's fallback must be shown too. `has_words`: other text stands beside them."""
    texts, reading = [], replace(reading, is_incomplete=has_unknown(blocks))
    for block in blocks:
        texts.append(text_of(block, reading))
        if not (isinstance(block, dict) and block.get("type") in _CONTROLS):
            has_words |= bool(texts[-1].strip())
            reading.is_incomplete |= not texts[-1].strip()
    return joined(texts), reading.is_incomplete or not has_words


def _body(payload: Part, reading: Reading, top_level: Reading) -> str:
    markdown = [{"type": "markdown", "text": payload["markdown_text"]}] if payload.get("markdown_text") else []
    body, needs_fallback = _blocks([*markdown, *_listed(payload.get("blocks"))], reading)
    if not body.strip("-\n"):
        body = ""
    if isinstance(value := payload.get("text"), str) and _flag(payload.get("mrkdwn")) is False:
        text = from_unformatted(string_of(value), top_level)
    else:
        text = text_of(value, top_level)
    if not needs_fallback:
        text = ""  # Beside blocks, Slack uses it only for notifications. Its mentions are noted.
    if payload.keys().isdisjoint(("title", "message")):
        title = message = ""
    else:  # Apprise's JSON, and that of many other programs, has `title` and `message`.
        title = bold(text_of(string_of(payload.get("title")), reading))
        message = text_of(string_of(payload.get("message")), reading)
    body = joined((title, "" if text.strip() in body else text, "" if message == text else message, body))
    return dotted(_APPRISE_TYPES.get(string_of(payload.get("type")), ""), body)


def attachment_text(part: Any, reading: Reading) -> str:
    """A quote, which has a bar at its side as an attachment has."""
    if not isinstance(part, dict):
        return quoted(text_of(part, reading))

    def text(member: str) -> str:
        return text_of(part.get(member), reading).strip()

    def linked(member: str, url: str) -> str:
        label, address = text(member), url_of(part.get(url))
        return link(address, label) if address else label

    fields = (_field(field, reading) for field in _listed(part.get("fields")))
    content = joined((bold(linked("title", "title_link")), text("text"), *fields))
    has_words = bool(content) and any(part.get(member) for member in ("title", "text", "fields"))
    blocks, needs_fallback = _blocks(_listed(part.get("blocks")), reading, has_words=has_words)
    content = joined((content, blocks))
    if needs_fallback and text("fallback") not in (text("pretext"), text("text"), blocks):
        content = joined((text("fallback"), content))
    if "base64" in part:  # As Apprise sends a file.
        content = joined((content, f"(file not posted: {from_plain(string_of(part.get('filename')))})"))
    subname = text("author_subname") if text("author_subname") != text("author_name") else ""
    author = joined((linked("author_name", "author_link"), subname), " · ")
    image = url_of(part.get("image_url"))
    actions = text_of(parts_of(part.get("actions")), reading, between=" · ")
    body = joined((author, content, image and link(image, "Image"), actions, text("footer")))
    return joined((text("pretext"), quoted(dotted(dot_of(string_of(part.get("color"))), body))))


def _field(field: Any, reading: Reading) -> str:
    if not isinstance(field, dict) or not {"title", "value"} & field.keys():
        return text_of(field, reading)
    title, value = (text_of(field.get(member), reading).strip() for member in ("title", "value"))
    return joined((title and bold(title.removesuffix(":") + ":"), value), "\n" if "\n" in value else " ")


def dotted(dot: str, text: str) -> str:
    if not (dot and text):
        return text
    # Code, lists and quotes must begin their line.
    return dot + ("\n" if re.match(r"```|[>|#]|\\#|[-*•] |\d+\. ", text) else " ") + text


def dot_of(color: str) -> str:
    """Often only the colour tells an alarm from its end. Greyish colours are decoration, and get no dot."""
    digits = color.removeprefix("#")
    if not re.fullmatch("(?:[0-9a-fA-F]{3}){1,2}", digits):
        return _COLORS.get(color, "")
    channels = bytes.fromhex(digits if len(digits) == 6 else "".join(digit * 2 for digit in digits))
    if max(channels) - min(channels) < 64:
        return ""
    hue = colorsys.rgb_to_hsv(*channels)[0] * 360
    return next(dot for limit, dot in _HUES if hue <= limit)

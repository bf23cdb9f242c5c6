"""Turns the blocks of a Slack message (Block Kit) into Markdown.

Slack adds kinds of blocks every year. So only those with a form of their own are named here, such as lists and tables.
Any other shows all of its members, except those that are known to be meant for programs.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import groupby
from typing import Any

from raftchat.chat.conversation.emoji_names import emoji_of
from raftchat.chat.patterns import lazy_pattern
from raftchat.slack_text.markdown import bold, code, fenced, joined, link, literal, marked, quoted, side_by_side
from raftchat.slack_text.mrkdwn import (
    Part,
    Reading,
    date_of,
    from_markdown,
    from_mrkdwn,
    from_plain,
    hidden_links,
    linked_code,
    parts_of,
    reference,
    string_of,
    unescaped,
    url_of,
)
from raftchat.slack_text.text_block import TEXT_BLOCK, mrkdwn_in

_DEPTH_MAX = 24
"""Of objects and arrays. Deeper ones keep their words, but not their form."""
_INDENT_MAX = 8
_KNOWN = (
    *("actions", "alert", "auth_provider", "call", "card", "carousel", "container", "context", "context_actions"),
    *("data_table", "data_visualization", "divider", "file", "header", "image", "input", "layout", "markdown", "plan"),
    *("rich_text", "section", "table", "task_card", "video", "mrkdwn", "plain_text"),
)
_FOR_PROGRAMS = lazy_pattern(
    r"(?:.*_)?(?:type|ids?|ts|icon|icon_url|icon_name|color|style|width|height|bytes|align|alignment|settings)"
    r"|(?:min|max)_(?:length|lines|value|files|selected_items|query_length)|accessibility_label|agent_prompt.*"
    r"|confirm|filter|filetypes|workflow|trigger|thumbnail_url|disconnect_url|border|grid_lines|page_size|.*index"
    r"|data_source|dispatch_action_config|integration"
)
_USUAL_NAMES = {"type": False, "block_id": False, "elements": True}
"""Tells for a block's most frequent members whether they hold text for people, to avoid the slow `_FOR_PROGRAMS`."""
_URL_MEMBER = lazy_pattern(r"(?:.*_)?(?:url|link|href)")
_FIRST = ("title", "rich_text_title", "label", "name", "caption", "subtitle", "level", "status", "text", "body")
"""The order of members in JSON means nothing: many senders sort them."""
_LAST = ("subtext", "hint", "accessory", "actions", "sources")
_ORDER = {name: place for place, name in enumerate((*_FIRST, "", *_LAST))}
_ROWS = ("actions", "options", "categories", "sources")
_NAMED = ("status", "level")
"""Their values say little alone."""
_RICH_SETTINGS = ("indent", "offset", "language")
_STYLES = (("strike", "~~"), ("bold", "**"), ("italic", "*"))
_REFERENCES = {
    "user": ("@", "user_id"),
    "canvas_user_mention": ("@", "user_id"),
    "channel": ("#", "channel_id"),
    "usergroup": ("@", "usergroup_id"),
    "broadcast": ("!", "range"),
}


def text_of(value: Any, reading: Reading, depth: int = 0, between: str = "\n") -> str:
    """Of any JSON value: a string in mrkdwn, a text object, a block, an element, or an array of these."""
    if not isinstance(value, list | dict):
        return from_mrkdwn(string_of(value), reading)
    if depth > _DEPTH_MAX:
        return joined(map(from_plain, _strings(value)), " ")
    if isinstance(value, list):
        return joined((text_of(each, reading, depth + 1) for each in value), between)
    return _block(value, reading, depth + 1)


def paragraph_of(blocks: Any, reading: Reading) -> str:
    """Return the text of blocks that are just one paragraph of rich text, or else an empty string.

    This is a faster `text_of` for most messages that people type.
    """
    match blocks:
        case [{"type": "rich_text", "block_id": str(id), "elements": [{"type": "rich_text_section"} as only]} as block]:
            if id != TEXT_BLOCK and len(block) == 3 and only.keys() == {"type", "elements"}:
                return joined([_rich(only, reading, depth=3)])
    return ""


def has_unknown(blocks: Any) -> bool:
    """Whether one of the blocks is of a kind whose words may not be all that it has to say."""
    return any(block.get("type") not in _KNOWN for block in parts_of(blocks))


def _is_for_people(name: str, value: Any) -> bool:
    if name in _USUAL_NAMES and not isinstance(value, dict):
        return _USUAL_NAMES[name]
    is_text_object = isinstance(value, dict) and value.get("type") in ("plain_text", "mrkdwn", "rich_text")
    return is_text_object or not _FOR_PROGRAMS.fullmatch(name)


def _strings(value: Any) -> Iterator[str]:
    waiting = [value]
    while waiting:
        value = waiting.pop()
        if isinstance(value, dict):
            value = [inner for member, inner in value.items() if _is_for_people(member, inner)]
        if isinstance(value, list):
            waiting += reversed(value)
        else:
            yield string_of(value)


def _block(part: Part, reading: Reading, depth: int) -> str:
    def text(member: str) -> str:
        return text_of(part.get(member), reading, depth)

    is_text = not isinstance(part.get("text"), list | dict)
    match part.get("type"):
        case "mrkdwn" if is_text:
            return from_mrkdwn(string_of(part.get("text")), reading, finds_names=not part.get("verbatim"))
        case "plain_text" | "raw_text" | "raw_number" if is_text:
            return from_plain(string_of(part.get("text")) or string_of(part.get("value")))
        case "markdown" if is_text:
            reading.mentions.append(from_markdown(string_of(part.get("text")), reading))
            return reading.mentions[-1]
        case "rich_text" if (mrkdwn := mrkdwn_in(part)) is not None:
            return from_mrkdwn(mrkdwn, reading)
        case "header":
            return joined((bold(text("text")), _members(part, reading, depth, "text", "level")))
        case "divider":
            return joined(("---", _members(part, reading, depth)))
        case "context" | "actions" | "context_actions":
            return joined((_row(part.get("elements"), reading, depth), _members(part, reading, depth, "elements")))
        case "button" | "workflow_button" | "icon_button":
            # Without a URL it calls a bot, which a text cannot do. Its label still tells what was asked.
            # Mattermost's buttons have that in `name`, and the bot's secrets in `integration`.
            label, url = text("text") or (text("name") if "integration" in part else ""), url_of(part.get("url"))
            rest = _members(part, reading, depth, "text", "url", "value", "name")
            return joined((link(url, label) if url else label and f"[{label}]", rest), " ")
        case "image":
            url = url_of(part.get("image_url") or next(iter(parts_of(part.get("slack_file"))), {}).get("url"))
            title, alt = text("title"), from_plain(string_of(part.get("alt_text")))
            rest = _members(part, reading, depth, "image_url", "slack_file", "title", "alt_text", "fallback")
            return joined((link(url, title or alt), alt if title and alt != title else "", rest))
        case "table" | "data_table":
            return joined((_members(part, reading, depth, "rows"), _table(part.get("rows"), reading, depth)))
        case "layout" | "action_cell":  # Their fallback repeats them.
            return _members(part, reading, depth, "fallback") or text("fallback")
        case "file" | "call":  # Slack looks them up by their IDs.
            reading.is_incomplete = True
            return _members(part, reading, depth, "source")
        case "auth_provider":
            return _members(part, reading, depth, "value")
        case "rich_text_section" | "rich_text_quote" | "rich_text_preformatted" | "rich_text_list":
            return joined((_rich(part, reading, depth), _members(part, reading, depth, "elements", *_RICH_SETTINGS)))
        case "text" | "link" | "emoji" | "date" | "user" | "channel" | "usergroup" | "broadcast" if is_text:
            return _span(part, reading, depth)
    return _members(part, reading, depth)


def _row(elements: Any, reading: Reading, depth: int) -> str:
    """Pictures beside words are icons."""
    elements = elements if isinstance(elements, list) else [elements]
    others = [each for each in elements if not (isinstance(each, dict) and each.get("type") == "image")]
    return text_of(others or elements, reading, depth, " · ")


def _members(part: Part, reading: Reading, depth: int, *shown: str, between: str = "\n") -> str:
    """All that people could read in an object, except the members that are `shown` otherwise."""
    members = [name for name in part if name not in shown and _is_for_people(name, part[name])]
    if not members:
        return ""
    if members == ["elements"]:  # A shortcut for rich text. The code below concerns other members.
        return joined([_member("elements", part["elements"], reading, depth)])
    if "value" in members and isinstance(part["value"], str) and "text" in part and "type" not in part:
        members.remove("value")  # An option's name for the app.
    urls = [name for name in members if isinstance(part[name], str) and _URL_MEMBER.fullmatch(name)]
    texts = {
        name: _member(name, part[name], reading, depth)
        for name in sorted(members, key=lambda name: _ORDER.get(name, _ORDER[""]))
        if name not in urls
    }
    if texts.get("label") and texts.get("value") and "\n" not in texts["value"]:
        texts["label"] += ": " + texts.pop("value")
    for name in urls:
        labels = ("title", "text", "label", "name", "fallback") if name == "url" else (name.rpartition("_")[0],)
        label = next((label for label in labels if texts.get(label) and "\n" not in texts[label]), name)
        texts[label] = link(url_of(part[name]), texts.get(label, ""))
    for name in ("title", "rich_text_title"):
        if name in texts:
            texts[name] = bold(texts[name])
    fallback = texts.pop("fallback", "")
    text = joined(texts.values(), between)
    return text if fallback in text else joined((text, fallback), between)


def _member(name: str, value: Any, reading: Reading, depth: int) -> str:
    if isinstance(value, bool):
        return ""
    reading.is_incomplete |= name in ("block", "child_blocks") and has_unknown(value)
    text = text_of(value, reading, depth, " · " if name in _ROWS else "\n")
    is_number = isinstance(value, int | float) and name not in (*_FIRST, "value")
    if text and (is_number or (name in _NAMED and isinstance(value, str))):
        return f"{literal(string_of(name).replace('_', ' ').capitalize())}: {text}"
    return text


def _table(rows: Any, reading: Reading, depth: int) -> str:
    cells = [
        [text_of(cell, reading, depth).replace("\n", " ").replace("|", "\\|") for cell in row]
        for row in (each if isinstance(each, list) else [each] for each in (rows if isinstance(rows, list) else [rows]))
        if any(row)
    ]
    if cells:
        cells.insert(1, ["---"] * len(cells[0]))
    return "\n".join(f"| {' | '.join(row)} |" for row in cells)


def _rich(part: Part, reading: Reading, depth: int) -> str:
    elements = part.get("elements")
    spans: list[Part] = [
        each if isinstance(each, dict) else {"type": "text", "text": " ".join(_strings(each))}
        for each in (elements if isinstance(elements, list) else [elements])
    ]
    match part["type"]:
        case "rich_text_quote":
            return quoted(_spans(spans, reading, depth))
        case "rich_text_preformatted":
            return joined((fenced("".join(_typed(span, reading) for span in spans)), hidden_links(_links(spans))))
        case "rich_text_list":  # Slack nests no lists, and each would indent all lines again.
            return _list(part, [text_of(item, reading, depth + _INDENT_MAX) for item in spans])
    return _spans(spans, reading, depth)


def _list(part: Part, texts: list[str]) -> str:
    level, offset = (value if type(value := part.get(member)) is int else 0 for member in ("indent", "offset"))
    indent = "   " * max(0, min(level, _INDENT_MAX))
    items = []
    for number, text in enumerate(texts, offset % 10**9 + 1):
        marker = f"{number}." if part.get("style") == "ordered" else "-"
        items.append(f"{indent}{marker} " + text.strip().replace("\n", f"\n{indent}   "))
    return quoted("\n".join(items)) if part.get("border") else "\n".join(items)


def _style(span: Part) -> Part:
    return next(iter(parts_of(span.get("style"))), {})


def _spans(spans: list[Part], reading: Reading, depth: int) -> str:
    if not any("style" in span or "url" in span for span in spans):
        return side_by_side([_span(span, reading, depth) for span in spans])

    def marks_of(span: Part) -> str:
        return "".join(mark for name, mark in _STYLES if _style(span).get(name))

    def is_code(span: Part) -> bool:
        return bool(_style(span).get("code")) and not span.get("url")

    runs = []
    # Neighbours of one style share their marks: four stars in a row mean nothing, and two backticks something else.
    for marks, run in groupby(_spaced(spans), marks_of):
        pieces = []
        for as_code, alike in groupby(run, is_code):
            if as_code:
                pieces.append(code("".join(_typed(span, reading) for span in alike)))
            else:
                pieces += (_span(span, reading, depth) for span in alike)
        runs.append(marked(side_by_side(pieces), marks) if marks else side_by_side(pieces))
    return side_by_side(runs)


def _spaced(spans: list[Part]) -> Iterator[Part]:
    """A label loses the white space at its ends, which may be all that parts the link from the next word."""
    texts = ["", *(string_of(span.get("text")) or "." for span in spans), ""]
    for span, before, text, after in zip(spans, texts, texts[1:], texts[2:], strict=False):
        is_link = bool(span.get("url"))
        if is_link and text[0].isspace() and before[-1:].strip():
            yield {"type": "text", "text": text[0]}
        yield span
        if is_link and text[-1].isspace() and after[:1].strip():
            yield {"type": "text", "text": text[-1]}


def _span(span: Part, reading: Reading, depth: int) -> str:
    kind = string_of(span.get("type"))
    if kind in _REFERENCES:
        sign, member = _REFERENCES[kind]
        return reference(sign + string_of(span.get(member)), "", reading)
    if kind == "emoji":
        return _typed(span, reading)
    if kind in ("text", "link", "date") and not isinstance(span.get("text"), list | dict):
        text, url = _typed(span, reading), url_of(span.get("url"))
        if not url:
            return literal(text)
        if _style(span).get("code"):
            return linked_code(url, text)
        return link(url, "" if text == url else literal(text))
    # A span that is only an ID, such as a file, leaves at least its kind in the sentence.
    text = _members(span, reading, depth + 1, between=" ") if depth <= _DEPTH_MAX else text_of(span, reading, depth)
    return text or (kind and f"({literal(kind.replace('_', ' '))})")


def _typed(span: Part, reading: Reading) -> str:
    """A span as plain text."""
    kind = string_of(span.get("type"))
    if kind in _REFERENCES:
        sign, member = _REFERENCES[kind]
        return reference(sign + string_of(span.get(member)), "", Reading(reading.users, reading.channels, is_code=True))
    if kind == "emoji":
        name, tone = string_of(span.get("name")), string_of(span.get("skin_tone"))
        return emoji_of(f"{name}::skin-tone-{tone}") or emoji_of(name) or f":{name}:"
    text, url = string_of(span.get("text")), url_of(span.get("url"))
    if kind == "date":
        return text or string_of(span.get("fallback")) or date_of(string_of(span.get("timestamp")))
    if url:
        return text if text.strip() and unescaped(text) != url else url
    return text or " ".join(_strings(span))


def _links(spans: list[Part]) -> list[tuple[str, str]]:
    links = ((url_of(span.get("url")), url_of(span.get("text")).strip()) for span in spans)
    return [(url, label) for url, label in links if url]

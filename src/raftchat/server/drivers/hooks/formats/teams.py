"""A message for a webhook of Microsoft Teams: a MessageCard, or Adaptive Cards.

https://learn.microsoft.com/outlook/actionable-messages/message-card-reference
https://adaptivecards.io/explorer/
"""

from __future__ import annotations

import html
import re
from collections.abc import Mapping
from typing import Any

from raftchat.chat.patterns import lazy_pattern
from raftchat.server.drivers.hooks.formats.cards import GREEN, RED, YELLOW, Rendered, is_web, linked, text
from raftchat.server.drivers.hooks.formats.comments import BLOCK_TAGS, INLINE_TAGS
from raftchat.server.drivers.hooks.formats.own_text import LINE_MAX, READ_MAX, field, with_prose
from raftchat.server.drivers.slack.clipping import Clipper
from raftchat.slack_text.markdown import bold, fenced, finished, joined, quoted, silenced
from raftchat.slack_text.message import dot_of, dotted
from raftchat.slack_text.mrkdwn import Part, parts_of, string_of

_OF_MESSAGE_CARD = ("sections", "potentialAction", "themeColor")
_DOTS = {"good": GREEN, "warning": YELLOW, "attention": RED}
_CONTAINERS = ("body", "items", "columns", "rows", "images", "pages", "card", "actions")
"""The members of an Adaptive Card's element that have more elements."""
_LAYOUTS = ("", "adaptivecard", "container", "columnset", "column", "tablecell", "actionset", "icon")
"""Elements that lose nothing by being empty."""
_ANCHOR = lazy_pattern(r"""<a\s++href=["']([^"'<>\s]++)["'][^<>]*+>([^<>]*+)</a>""", re.IGNORECASE)
_TAG = lazy_pattern(rf"</?(?:at|{INLINE_TAGS}|(td|th)|({BLOCK_TAGS}))(?:\s[^<>]*+)?/?>", re.IGNORECASE)
_ENTITY = lazy_pattern(r"&(?:amp|lt|gt|quot|nbsp|#3[49]);")
_BLANK_LINES = lazy_pattern(r"\n{3,}")


def matches(headers: Mapping[str, str], payload: Part) -> bool:
    """Return whether it is a card for Teams. Its `title` and `text` would pass for Slack's too."""
    attachments = parts_of(payload.get("attachments"))
    if attachments or payload.get("blocks"):
        return any(string_of(each.get("contentType")).startswith("application/vnd.microsoft.") for each in attachments)
    is_message_card = _lower(payload.get("@type")) == "messagecard" or any(map(payload.get, _OF_MESSAGE_CARD))
    return _lower(payload.get("type")) == "adaptivecard" or (is_message_card and not payload.get("message"))


def render(headers: Mapping[str, str], payload: Part) -> Rendered:
    clipper = Clipper(READ_MAX)
    message = clipper.clipped(payload)
    if attachments := parts_of(message.get("attachments")):
        cards = [_markdown(message.get("text")), *map(_attachment, attachments)]
    else:
        cards = [_card(message)]
    markdown = joined(cards, "\n\n") or _markdown(message.get("summary"))
    return Rendered(finished(markdown), is_cut=clipper.has_cut)


def _lower(value: Any) -> str:
    return string_of(value).lower()


def _markdown(value: Any) -> str:
    """Return Teams' text, which is Markdown with some HTML, as our Markdown. It mentions nobody."""
    source = _ANCHOR.sub(r"[\2](\1)", string_of(value).replace("\r\n", "\n"))
    source = with_prose(source, lambda piece: _TAG.sub(lambda tag: " " if tag[1] else "\n" if tag[2] else "", piece))
    source = _ENTITY.sub(lambda entity: html.unescape(entity[0]), source)
    return _BLANK_LINES.sub("\n\n", with_prose(source, silenced)).strip()


def _attachment(attachment: Part) -> str:
    cards = joined(map(_card, parts_of(attachment.get("content"))))
    return cards or _not_shown(attachment.get("name") or attachment.get("contentType"))


def _card(card: Part) -> str:
    if "body" in card or _lower(card.get("type")) == "adaptivecard":
        shown = _element(card) or _markdown(card.get("fallbackText"))
        if shown.startswith(dots := tuple(dot for dot in _DOTS.values() if dot in shown)) and len(dots) > 1:
            # A plain dot at the start colours the whole card, but "12 passed" may be followed by "3 failed".
            shown = bold(shown[0]) + shown[1:]
        return quoted(shown)
    shown, summary = _section(card), _markdown(card.get("summary"))
    if not card.get("title") and summary not in shown:
        # Teams has it only in notifications, but it may be all that tells the outcome.
        shown = joined((bold(summary), shown)) if shown else summary
    return quoted(dotted(dot_of(string_of(card.get("themeColor"))), shown))


def _section(section: Part) -> str:
    """Return a MessageCard, or one of its sections. The cards of Microsoft's Bot Framework have similar members."""
    titles = (bold(_markdown(section.get(name))) for name in ("title", "activityTitle"))
    texts = (_markdown(section.get(name)) for name in ("subtitle", "activitySubtitle", "activityText", "text"))
    images = (*parts_of(section.get("heroImage")), *parts_of(section.get("images")))
    pictures = (_picture(each.get("image") or each.get("url"), each.get("title")) for each in images)
    sections = map(_section, parts_of(section.get("sections")))
    actions = map(_action, (*parts_of(section.get("potentialAction")), *parts_of(section.get("buttons"))))
    return joined((*titles, *texts, _facts(section), *pictures, *sections, joined(actions, " · ")))


def _facts(part: Part) -> str:
    facts = parts_of(part.get("facts"))
    return joined(
        field(_markdown(each.get("name") or each.get("title")), _markdown(each.get("value"))) for each in facts
    )


def _picture(url: Any, title: Any) -> str:
    label = text(title, LINE_MAX) or "Image"
    return linked(url, label) if is_web(url) else f"({label})"


def _action(action: Part) -> str:
    """Return a button as a link, or else its label, which still tells what was asked."""
    label, target = text(action.get("name") or action.get("title")), action.get("target")
    urls = [action.get("url"), action.get("value"), *(each.get("uri") for each in parts_of(action.get("targets")))]
    # Only a ViewAction has a list. The single `target` of an HttpPOST is for programs, and may be a secret.
    url = next(filter(is_web, urls + target if isinstance(target, list) else urls), None)
    return linked(url, label or "Open") if url else label and f"[{label}]"


def _element(element: Part) -> str:
    """Return an Adaptive Card or one of its elements. Its colour becomes a dot, since that may be the outcome."""
    if element.get("isVisible") is False:
        return "(hidden part)"
    kind = _lower(element.get("type"))
    inner = (joined(map(_element, parts_of(element.get(name))), _between(name)) for name in _CONTAINERS)
    shown = joined((_own_text(kind, element), *inner))
    if not shown and kind not in _LAYOUTS and "text" not in element:
        shown = joined(map(_element, parts_of(element.get("fallback")))) or _not_shown(element.get("type"))
    if any(is_web(action.get("url")) for action in parts_of(element.get("selectAction"))):
        shown = joined((shown, _action(parts_of(element["selectAction"])[0])))
    return _coloured(element, shown)


def _coloured(element: Part, shown: str) -> str:
    dot = _DOTS.get(_lower(element.get("color"))) or _DOTS.get(_lower(element.get("style")), "")
    return shown if shown.startswith(dot) else dotted(dot, shown)


def _between(member: str) -> str:
    return " · " if member in ("actions", "images") else "\n"


def _own_text(kind: str, element: Part) -> str:
    if kind.startswith("action."):
        return _action(element)
    if kind.startswith("input."):
        label = element.get("label") or element.get("title") or element.get("placeholder")
        return joined((f"[{text(label) or 'Input'}]", text(element.get("value"), LINE_MAX)), " ")
    if "facts" in element:
        return _facts(element)
    if "cells" in element:
        return joined((_element(cell).replace("\n", " ") for cell in parts_of(element["cells"])), " · ")
    if isinstance(runs := element.get("inlines"), list):
        words = "".join(
            _coloured(run, string_of(run.get("text"))) if isinstance(run, dict) else string_of(run) for run in runs
        )
        links = (action for run in parts_of(runs) for action in parts_of(run.get("selectAction")))
        return joined((_markdown(words), *map(_action, links)), " ")
    if "url" in element:
        return _picture(element["url"], element.get("altText"))
    if code := string_of(element.get("codeSnippet")):
        return fenced(code)
    words = _markdown(element.get("text"))
    return (
        bold(words) if _lower(element.get("weight")) == "bolder" or _lower(element.get("style")) == "heading" else words
    )


def _not_shown(kind: Any) -> str:
    return f"(not shown: {text(kind) or 'a part'})"

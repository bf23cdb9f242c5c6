"""A mail's content as blocks, and its two renderings. The strings of a block stay text in both."""

from __future__ import annotations

import re
from collections.abc import Sequence
from html import escape
from typing import NamedTuple

from raftchat.languages.catalog import Catalog

CONTROLS = r"[\x00-\x1f\x7f-\x9f\u2028\u2029\ud800-\udfff]+"
_LINK_SIGNS = r"(?<=\S)(?=[.\u3002\uff0e\uff61@]\w|://)"
_JOINER = "\u2060"
BLUE, GREY = "#4a5fd9", "#5b6472"
_BODY_STYLE = "margin:0;padding:16px 8px;background:#f3f4f6"
_CARD_STYLE = (  # It has the font, because some mail programs drop the style of <body>.
    "max-width:560px;margin:0 auto;padding:24px 20px;border:1px solid #e1e5ec;border-radius:10px;background:#fff;"
    "color:#1c2129;font:16px/1.5 system-ui,Arial,sans-serif;overflow-wrap:anywhere;word-break:break-word"
)
_BUTTON_STYLE = (
    f"display:inline-block;padding:10px 20px;border:0;border-radius:8px;background:{BLUE};color:#fff;font:inherit;"
    "font-weight:600;text-decoration:none;cursor:pointer"
)


class Paragraph(NamedTuple):
    text: str


class Button(NamedTuple):
    label: str
    url: str
    """Empty: it posts to the page's own address, which is of no use in a mail."""


class Excerpt(NamedTuple):
    """A message as `excerpt.py` has rendered it."""

    text: str = ""
    html: str = ""


class Quote(NamedTuple):
    """A message of the chat."""

    heading: str
    time: str
    excerpt: Excerpt
    url: str


class Footnote(NamedTuple):
    text: str
    label: str = ""
    url: str = ""


Block = Paragraph | Button | Quote | Footnote


class Document(NamedTuple):
    words: Catalog
    team: str
    subject: str
    blocks: Sequence[Block]
    unsubscribe_url: str = ""


def single_line(text: str) -> str:
    return re.sub(CONTROLS, " ", text).strip()


def unlinked(name: str) -> str:
    """Return a name with invisible joiners that keep mail programs from turning it into a link."""
    return re.sub(_LINK_SIGNS, _JOINER, name)


def as_plain_text(document: Document) -> str:
    parts = []
    for block in document.blocks:
        match block:
            case Paragraph(text):
                lines = [text]
            case Button(label, url):
                lines = [label, url]
            case Quote(heading, time, excerpt, url):
                # Each line is marked, so that none can pass for another message, or for the chat's own words.
                quoted = excerpt.text.split("\n") if excerpt.text else []
                lines = [f"{heading} · {time}", *(f"> {line}" for line in quoted), url]
            case Footnote(text, label, url):
                lines = ["———", text, label, url]
        parts.append("\n".join(single_line(line) for line in lines if line))
    return "\n\n".join(parts) + "\n"


def as_html(document: Document) -> str:
    """Return a page that loads nothing. Its styles are inline, because many mail programs drop the others."""
    words = document.words
    return (
        f'<!doctype html>\n<html lang="{words.language}" dir="{words.direction}"><head><meta charset="utf-8">'
        f'<meta name="viewport" content="width=device-width"><title>{_text(document.subject)}</title></head>\n'
        f'<body style="{_BODY_STYLE}"><div dir="{words.direction}" style="{_CARD_STYLE}">\n'
        f'<p style="margin:0 0 20px;font-size:20px;font-weight:700"><bdi>{_text(document.team)}</bdi></p>\n'
        + "\n".join(_block_html(block, start_side(words)) for block in document.blocks)
        + "\n</div></body></html>\n"
    )


def start_side(words: Catalog) -> str:
    """Return the side on which lines begin. Many mail programs do not know the styles that follow the direction."""
    return "right" if words.direction == "rtl" else "left"


def _block_html(block: Block, start: str) -> str:
    match block:
        case Paragraph(text):
            return f'<p style="margin:0 0 16px">{_text(text)}</p>'
        case Button(label, ""):
            return f'<form method="post"><button style="{_BUTTON_STYLE}">{_text(label)}</button></form>'
        case Button(label, url):
            return f'<p style="margin:24px 0 0">{_link(label, url, _BUTTON_STYLE)}</p>'
        case Quote(heading, time, excerpt, url):
            return (
                f'<div style="margin:0 0 16px;padding:0 12px;border-{start}:3px solid #ccd3de">'
                f"{_link(heading, url, f'color:{BLUE};font-weight:600')} "
                f'<span dir="ltr" style="color:{GREY};font-size:13px;white-space:nowrap">{_text(time)}</span>'
                f"{excerpt.html}</div>"
            )
        case Footnote(text, label, url):
            return (
                f'<p style="margin:24px 0 0;padding-top:12px;border-top:1px solid #e1e5ec;color:{GREY};'
                f'font-size:13px">{_text(text)} {url and _link(label, url, f"color:{GREY}")}</p>'
            )


def _link(label: str, url: str, style: str) -> str:
    return f'<a href="{escape(url)}" style="{style}">{_text(label)}</a>'


def _text(text: str) -> str:
    return escape(single_line(text))

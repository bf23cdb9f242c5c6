"""Renders a message's Markdown as HTML, by the web client's rules. HTML in a message is always escaped."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping
from html import escape

from raftchat.chat.conversation import markdown
from raftchat.chat.conversation.markdown_inline import Edge, Verbatim, host_of, label_of, spans_of, without_marks

EMOJI_CODE = re.compile(r"(?=:([^\s:]{1,60}):)")
"""Finds each `:name:`, also two that share a colon."""
_TAGS = {"**": "strong", "__": "strong", "*": "em", "_": "em", "~~": "s"}
_HIDDEN = re.compile("[\x00-\x08\x0b-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069]")
"""Control characters, and those that would reorder the text around a name or a message."""
_MENTION_OR_EMOJI = re.compile(r"(?<![\w/])@(?P<name>[\w.-]{0,100}\w)|:(?=(?P<emoji>[^\s:]{1,60}):)")
_EVERYBODY = ("channel", "everyone")
_RIGHT_TO_LEFT = re.compile("[\u0590-\u08ff\u200f\ufb1d-\ufdff\ufe70-\ufefc]")
_WORD = re.compile(r"`[^`]+`|(?:https?:|[@#:])\S+|([^\W\d_]+)")


def as_html(text: str) -> str:
    """Escape a text for an element or a quoted attribute."""
    return escape(_HIDDEN.sub("", text))


def emoji_html(name: str, url: str) -> str:
    return f'<img class="emoji" src="{url}" alt=":{as_html(name)}:">'


def link_html(url: str, label: str) -> str:
    """Return a link to a web address. `label` is HTML, and is followed by the host, which paper cannot show."""
    start = f'<a href="{as_html(url)}" rel="noreferrer"'
    if not label:
        return f'{start} dir="ltr">{as_html(url)}</a>'
    return f'{start}>{label}</a> <small><bdi dir="ltr">({as_html(host_of(url))})</bdi></small>'


def _direction(text: str) -> str:
    """Return the direction that suits most words, as web/text/direction.js does."""
    if not _RIGHT_TO_LEFT.search(text):
        return "ltr"
    lead = sum(1 if _RIGHT_TO_LEFT.search(word) else -1 for word in _WORD.findall(text) if word)
    return "ltr" if lead < 0 else "rtl"


class Markdown:
    def __init__(self, mentioned: Collection[str] = (), emoji: Mapping[str, str] = {}) -> None:
        """`emoji` maps the names of the team's custom emoji to their URLs."""
        self._mentioned, self._emoji = {name.casefold() for name in mentioned}, emoji
        if "all" in self._mentioned:
            self._mentioned.update(_EVERYBODY)

    def html(self, text: str) -> str:
        return f'<div class="text" dir="{_direction(text)}">{self._blocks(markdown.parts_of(text))}</div>'

    def _blocks(self, parts: Iterator[str]) -> str:
        """Render the blocks up to the end of the present quote or item."""
        done: list[str] = []
        end = ""  # The closing tag of the open list or table.

        def begin(start: str = "", its_end: str = "") -> None:
            nonlocal end
            done.extend((end, start))
            end = its_end

        for part in parts:
            if part is markdown.CLOSING:
                break
            if isinstance(part, markdown.Cell):
                if not part.row and not part.column:
                    begin('<div class="table" tabindex="0"><table>', "</table></div>")
                tag = "th" if part and not part.row else "td"
                done.append(f'{"<tr>" * (not part.column)}<{tag} class="{part.align}">{self._inline(part)}</{tag}>')
            elif isinstance(part, markdown.Opening) and (label := part.strip()):
                tag = "ol" if label[0].isdigit() else "ul"
                if end != f"</{tag}>":
                    begin(f"<{tag}>", f"</{tag}>")
                done.append(f'<li><span class="marker">{as_html(label)}</span><div>{self._blocks(parts)}</div></li>')
            elif (
                part is not markdown.NEW_LINE and part is not markdown.NEXT_CELL and (block := self._block(part, parts))
            ):
                begin(block)
        return "".join(done) + end

    def _block(self, part: str, rest: Iterator[str]) -> str:
        if part is markdown.RULE:
            return "<hr>"
        if isinstance(part, markdown.Opening):
            return f"<blockquote>{self._blocks(rest)}</blockquote>"
        if isinstance(part, markdown.Code):
            return f'<pre dir="ltr"><code>{as_html(part)}</code></pre>'
        if not (text := part.strip("\n").rstrip()):
            return ""
        # A message's heading must not pass for one of the page.
        size = f' class="heading size-{part.level}"' if isinstance(part, markdown.Heading) else ""
        return f'<p{size} dir="{_direction(text)}">{self._inline(text)}</p>'

    def _inline(self, text: str, *, in_link: bool = False) -> str:
        done = []
        for span in spans_of(text):
            if isinstance(span, Edge):
                done.append(f"<{'/' * span.closes}{_TAGS[span.mark]}>")
            else:
                done.append(self._text(span) if isinstance(span, str) else self._verbatim(span, in_link=in_link))
        return "".join(done)

    def _verbatim(self, span: Verbatim, *, in_link: bool) -> str:
        if span.code:
            return f'<code dir="ltr">{as_html(span.code)}</code>'
        if span.token["silent"] or in_link:
            return as_html(span.token["silent"] or span.typed)
        label = label_of(span.token) if span.token["href"] else span.url
        is_bare = label == span.url or without_marks(label, in_link=True) == span.url
        return link_html(span.url, "" if is_bare else self._inline(label, in_link=True))

    def _text(self, text: str) -> str:
        """Render ordinary text, with its mentions and the team's emoji."""
        done, end = list[str](), 0
        for found in _MENTION_OR_EMOJI.finditer(text) if self._mentioned or self._emoji else ():
            if found.start() < end:
                continue
            if (name := found["emoji"]) in self._emoji:
                done += as_html(text[end : found.start()]), emoji_html(name, self._emoji[name])
                end = found.end("emoji") + 1
            elif (found["name"] or "").casefold() in self._mentioned:
                done += as_html(text[end : found.start()]), f'<bdi class="mention">{as_html(found[0])}</bdi>'
                end = found.end()
        return "".join(done) + as_html(text[end:])

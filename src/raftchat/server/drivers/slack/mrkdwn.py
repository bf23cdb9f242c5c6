"""Turns a message's Markdown into the mrkdwn that Slack would send. Takes linear time.

Marks, code, links and mentions are found by the code that reads a message as the web client does. Lists and tables stay
as they were typed, since mrkdwn has none. Nor has it escapes, so a literal `*a*` looks like bold text.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from itertools import islice
from typing import NamedTuple

from raftchat.chat.conversation.markdown import HEADING, QUOTE, code_and_lines
from raftchat.chat.conversation.markdown_inline import INLINE_SIGNS, label_of, rewritten
from raftchat.chat.conversation.mentions import Finder

_GROUPS = {"here": "<!here>", "all": "<!channel>"}
_SPANS = {"**": "*", "__": "*", "*": "_", "_": "_", "~~": "~"}
_ROOM = re.compile(r"(?<![\w/&#])#(\w+(?:[.-]+\w+)*)")
"""As in web/text/room-names.js."""
_SIGN = re.compile(rf"[{INLINE_SIGNS}>#@\0]")
_ROOMS_MAX = 100
_QUOTE_DEPTH_MAX = 6


class Names(NamedTuple):
    """Slack's IDs for what a text names. None: there is nothing of this name."""

    user: Callable[[str], str | None]
    channel: Callable[[str], str | None]
    begins_name: Callable[[str], bool] = lambda _: True
    """As for `mentions_in`."""


def escaped(text: str) -> str:
    return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;")


def is_plain(markdown: str) -> bool:
    """Whether the text has no sign of markup, so that the much faster `escaped` can replace `to_mrkdwn`."""
    return "://" not in markdown and not _SIGN.search(markdown)


def to_mrkdwn(markdown: str, names: Names) -> str:
    return "\n".join(_Writer(names).blocks(markdown.replace("\0", "").split("\n"), 0))


class _Writer:
    def __init__(self, names: Names) -> None:
        self._names = names
        self._finder = Finder(names.user, names.begins_name)

    def blocks(self, lines: list[str], depth: int) -> Iterator[str]:
        paragraph: list[str] = []
        quote: list[str] = []

        def flush() -> Iterator[str]:
            if paragraph:
                yield self._inline("\n".join(paragraph))
            if quote:
                inner = "\n".join(self.blocks(quote, depth + 1))
                yield from (f"&gt; {line}".rstrip() for line in inner.split("\n"))
            paragraph.clear()
            quote.clear()

        for text, is_code in code_and_lines(lines):
            if is_code:
                yield from flush()
                yield f"```{escaped(text)}```"
            elif depth < _QUOTE_DEPTH_MAX and (marker := QUOTE.match(text)):
                yield from flush() if paragraph else ()
                quote.append(text[marker.end() :])
            elif heading := HEADING.fullmatch(text.rstrip()):
                yield from flush()
                words = self._inline(heading[1])
                yield words if "*" in words else f"*{words}*"
            else:
                yield from flush() if quote else ()
                paragraph.append(text)
        yield from flush()

    def _inline(self, text: str, *, in_link: bool = False) -> str:
        done: list[str] = []

        def set_aside(mrkdwn: str) -> str:
            done.append(mrkdwn)
            return f"\0{len(done) - 1}\0"

        pieces = rewritten(
            text,
            lambda mark: set_aside(_SPANS[mark]),
            lambda token, typed: set_aside(self._verbatim(token, typed, in_link=in_link)),
        ).split("\0")
        ordinary = escaped if in_link else self._with_users
        return "".join(done[int(piece)] if at % 2 else ordinary(piece) for at, piece in enumerate(pieces))

    def _verbatim(self, token: re.Match[str], typed: str, *, in_link: bool) -> str:
        if token["silent"]:
            return token["silent"]
        if code := token["code"]:
            return f"`{escaped(code.strip() if '`' in code else code)}`"
        if in_link:
            return escaped(typed)
        url = escaped((token["href"] or token["bracketed"] or typed).strip("<>")).replace("|", "%7C")
        if not token["href"]:
            return f"<{url}>"
        return f"<{url}|{self._inline(label_of(token), in_link=True)}>"

    def _with_users(self, text: str) -> str:
        pieces, end = list[str](), 0
        for start, stop, found in self._finder.spans_in(text) if "@" in text else ():
            if start >= end:  # An account named `channel` is found beside the group.
                pieces += self._with_channels(text[end:start]), _GROUPS.get(found) or f"<@{found}>"
                end = stop
        return "".join(pieces) + self._with_channels(text[end:])

    def _with_channels(self, text: str) -> str:
        pieces, end = list[str](), 0
        for tag in islice(_ROOM.finditer(text), _ROOMS_MAX) if "#" in text else ():
            if (channel := self._names.channel(tag[1])) is not None:
                pieces += escaped(text[end : tag.start()]), f"<#{channel}|{tag[1]}>"
                end = tag.end()
        return "".join(pieces) + escaped(text[end:])

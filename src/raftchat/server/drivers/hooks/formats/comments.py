"""Reads a comment or a description on a forge as its page shows it: Markdown with some HTML, and with hidden parts.

Bots begin their comments with markers and state, templates with advice, and replies with a quote. The beginning of the
source would show only these.
"""

from __future__ import annotations

import html
import re
from collections.abc import Iterator

from raftchat.chat.conversation.emoji_names import with_emoji
from raftchat.chat.conversation.markdown import one_line
from raftchat.chat.patterns import lazy_pattern

INLINE_TAGS = "a|b|code|del|em|font|i|ins|kbd|picture|s|samp|source|span|strong|sub|sup|tt|u"
BLOCK_TAGS = "blockquote|br|dd|details|div|dl|dt|h[1-6]|hr|li|ol|p|pre|summary|table|tbody|td|th|thead|tr|ul"
"""Other names in angle brackets stay, since they are more often a type or a placeholder."""
_SOURCE_MAX = 100_000
"""In characters. GitHub itself takes 65,536."""
_SHOWN_MAX = 4000
"""In characters of Markdown, most of which may be the URLs of links."""
_TOKEN = lazy_pattern(
    r"(?P<verbatim>^ {0,3}(?P<fence>`{3,}+|~{3,}+)[^`\n]*+\n.*?(?:^ {0,3}(?P=fence)|\Z)|``[^`\n]++``|`[^`\n]++`|\\.)"
    r"|(?P<comment><!--.*?-->)"
    r"|(?P<folded><!--.*|</summary>.*?(?:</details>|\Z))"
    r"""|(?P<definition>^ {0,3}\[(?!\^)[^\[\]\n]++\]: *+\S++(?: ++["'(][^\n]*+)? *+$)"""
    r"|(?P<callout>^ {0,3}> ?\[!\w++\][^\n]*+(?:\n {0,3}>[^\n]*+)*+)"
    r"|(?P<quote>^ {0,3}>[^\n]*+(?:\n {0,3}>[^\n]*+)*+)"
    r"|(?P<image>!\[(?P<alt>[^\[\]\n]*+)\]\([^()\n]*+\)|<img\b[^<>]*+>)"
    rf"|(?P<inline></?(?:{INLINE_TAGS})(?:\s[^<>]*+)?/?>)|(?P<block></?(?:{BLOCK_TAGS})(?:\s[^<>]*+)?/?>)"
    r"|(?P<entity>&#?\w{1,30};)",
    re.DOTALL | re.MULTILINE | re.IGNORECASE,
)
_IN_PLACE_OF = {"comment": "", "inline": "", "block": " ", "folded": " … ", "quote": "(quote)"}
_QUOTE_MARKS = lazy_pattern(r"^[ >]+", re.MULTILINE)


def words_of(source: str) -> str:
    """Return the beginning of what a reader sees, as one line of plain text. What is left out leaves a sign."""
    shown = ""
    for piece in _pieces(source[:_SOURCE_MAX].replace("\r\n", "\n")):
        shown += piece if shown else piece.lstrip()
        if len(shown) > _SHOWN_MAX:
            break
    is_cut = len(shown) > _SHOWN_MAX or len(source) > _SOURCE_MAX
    return one_line(shown[:_SHOWN_MAX]) + "…" * is_cut


def _pieces(source: str) -> Iterator[str]:
    end, is_in_paragraph = 0, False
    for token in _TOKEN.finditer(source):
        prose, end = source[end : token.start()], token.end()
        yield with_emoji(prose)
        is_in_paragraph = (is_in_paragraph or bool(prose.strip())) and not prose.endswith("\n\n")
        match token.lastgroup:
            case "definition":  # Of a link, as in `[//]: # (hidden)`. It cannot interrupt a paragraph.
                yield token[0] if is_in_paragraph else ""
            case "callout":
                yield from _pieces(_QUOTE_MARKS.sub("", token[0]))
            case "image":
                yield f"(image: {token['alt']})" if token["alt"] and token["alt"].lower() != "image" else "(image)"
            case "entity":
                yield html.unescape(token[0])
            case kind:
                yield _IN_PLACE_OF.get(kind or "", token[0])
    yield with_emoji(source[end:])

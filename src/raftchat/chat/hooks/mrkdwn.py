"""Turns Slack's text markup, "mrkdwn", into the Markdown that the web client shows. Takes linear time."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import NamedTuple
from urllib.parse import quote

from raftchat.chat.hooks.emoji_names import with_emoji

_HAS_MARKUP = re.compile("[`<*~&:#>]")
_VERBATIM = re.compile(
    r"```(?P<block>.+?)``` ?|`(?P<code>[^`\n]+)`"
    r"|<(?P<target>(?:[@#!]|https?://|mailto:|tel:)[^<>|\n]+|(?=\|))(?:\|(?P<label>[^<>]*))?>"
    r"|https?://[^\s<>`*]*[^\s<>`*~]",
    re.DOTALL,
)
_LINK_IN_CODE = re.compile(r"<((?:https?://|mailto:)[^<>|\s]+)(?:\|([^<>\n]*))?>")
_BOLD = re.compile(r"(?<![^\W_])(?<![*/\\])\*(?![\s.])([^*\n]+)(?<![\s/])\*(?![^\W_]|\*)")
_STRUCK = re.compile(r"(?<![^\W_])(?<!~)~(?![\s/])([^~\n]+)(?<!\s)~(?![^\W_]|~)")
_LONG_QUOTE = re.compile(r"^>>> ?(.*)", re.MULTILINE | re.DOTALL)
_NO_HEADING = re.compile(r"^(?=# )", re.MULTILINE)
_PLACEHOLDER = re.compile("\0([0-9]+)\0")
_MARK = re.compile(r"https?://\S+|(`|(?<!\s)\*|\*(?!\s)|~(?=~)|(?<!\w)_(?=\S))")
_PAIRED_BRACKETS = re.compile(r"(?:[^\[\]]|\[[^\[\]]{0,50}\])*")
_UNSAFE_IN_URL = re.compile(r"""[\s<>"'()`]""")
_LABEL_MAX = 300
"""The web client takes no longer label for a link."""
_EVERYBODY = {"here": "@here", "channel": "@all", "everyone": "@all", "group": "@all", "all": "@all"}


class Names(NamedTuple):
    """Names by Slack's IDs."""

    users: Mapping[str, str]
    channels: Mapping[str, str]


def from_mrkdwn(text: str, names: Names) -> str:
    """`text` has no NUL."""
    if not _HAS_MARKUP.search(text):
        return text
    kept: list[str] = []

    def set_aside(found: re.Match[str]) -> str:
        # Marks may surround code and links, but mean nothing inside them.
        kept.append(_verbatim(found, names))
        return f"\0{len(kept) - 1}\0"

    text = _NO_HEADING.sub(r"\\", _marks(_VERBATIM.sub(set_aside, text)))
    before, *quotation = _LONG_QUOTE.split(text)
    before, *quotation = (_PLACEHOLDER.sub(lambda found: kept[int(found[1])], part) for part in (before, *quotation))
    return before + quoted("".join(quotation))


def _marks(text: str) -> str:
    return unescaped(_STRUCK.sub(r"~~\1~~", _BOLD.sub(r"**\1**", with_emoji(text))))


def _verbatim(found: re.Match[str], names: Names) -> str:
    if found["target"] is not None:
        return reference(unescaped(found["target"]), found["label"] or "", names)
    code = unescaped(_LINK_IN_CODE.sub(lambda url: url[2] or url[1], found["block"] or found[0]))
    if found["block"] is None:
        return code
    before, after = found.string[found.start() - 1 : found.start()], found.string[found.end() : found.end() + 1]
    return ("" if before in "\n" else "\n") + fenced(code) + ("" if after in "\n" else "\n")


def reference(target: str, label: str, names: Names) -> str:
    """What `<target|label>` stands for: a person, a room, everybody, a date or a link."""
    sign, name = target[:1], target[1:]
    if sign in ("@", "#"):
        known = names.users if sign == "@" else names.channels
        return sign + (known.get(name) or unescaped(label).removeprefix(sign) or name)
    if name.startswith("subteam^"):
        return unescaped(label) or "@" + name.removeprefix("subteam^")
    if sign == "!":
        return _EVERYBODY.get(name) or unescaped(label) or f"<{target}>"
    return link(target, _marks(label))


def link(url: str, label: str) -> str:
    """`label` is Markdown. Either may be empty."""
    url, label = url.strip(), " ".join(label.split())
    if not url.startswith(("http://", "https://")):
        address = url.removeprefix("mailto:").removeprefix("tel:")
        return f"{label} ({address})" if label and address and label != address else label or address
    safe = _UNSAFE_IN_URL.sub(lambda found: quote(found[0]), url)
    if label in ("", url):
        return safe
    if len(label) > _LABEL_MAX or not _PAIRED_BRACKETS.fullmatch(label):
        return f"{label} ({safe})"
    return f"[{label}]({safe})"


def unescaped(text: str) -> str:
    """Slack has only these three entities."""
    return text.replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&")


def literal(text: str) -> str:
    """Markdown that shows plain text. It escapes little, because people also read it in terminals."""
    return _NO_HEADING.sub(r"\\", _MARK.sub(lambda found: f"\\{found[1]}" if found[1] else found[0], text))


def marked(text: str, mark: str) -> str:
    """Each line between marks. White space stays outside, or the marks would not count."""
    lines = ((line, line.strip()) for line in text.split("\n"))
    return "\n".join(line.replace(words, mark + words + mark[::-1], 1) if words else line for line, words in lines)


def fenced(code: str) -> str:
    fence = "````" if "```" in code else "```"
    return "\n".join((fence, code.strip("\n"), fence))


def quoted(text: str) -> str:
    return "\n".join(f"> {line}".rstrip() for line in text.strip("\n").split("\n")) if text.strip() else ""

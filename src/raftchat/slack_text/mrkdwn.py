"""Turns Slack's text markup, "mrkdwn", into Markdown. Takes linear time."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from datetime import UTC, datetime
from typing import Any

from msgspec import Struct, field

from raftchat.chat.conversation.emoji_names import with_emoji
from raftchat.chat.conversation.escaping import as_mention, as_room, as_text
from raftchat.chat.conversation.markdown_inline import AFTER_URL, HOST_IN_SENTENCE
from raftchat.chat.conversation.mentions import may_mention
from raftchat.chat.patterns import lazy_pattern
from raftchat.config import NAME_SIZE_MAX_BYTES
from raftchat.slack_text.markdown import (
    code,
    everybody_silenced,
    fenced,
    joined,
    link,
    literal,
    marks_escaped,
    no_headings,
    quoted,
    silenced,
)
from raftchat.slack_text.marks import with_markdown_marks

Part = Mapping[str, Any]
"""A JSON object in a Slack message."""

_CONTROL = lazy_pattern(r"\x1b\[[0-9;]*m|[\x00-\x08\x0b-\x1f\x7f-\x9f\ud800-\udfff]")
"""Build logs bring colour codes along. Terminals would obey these and other control characters."""
_HAS_MARKUP = lazy_pattern("[`<*~&:#>@]")
_ADDRESS = r"[A-Za-z][A-Za-z0-9+.-]{0,30}://|mailto:|tel:|sms:"
_LABEL = r"(?:\|(?P<label>(?:[^<>]|<(?=[\s=\d-]))*+))?"
_REFERENCE = lazy_pattern(rf"<(?P<target>(?:[@#!]|{_ADDRESS})[^<>|\n]+|(?=\|)){_LABEL}>")
_VERBATIM = lazy_pattern(
    rf"```(?P<block>.+?)``` ?|`(?P<code>[^`\n]+)`|{_REFERENCE.pattern}"
    rf"""|(?P<url>{HOST_IN_SENTENCE}|https?://(?:[^\s<>`"&'{AFTER_URL}]|&(?![lg]t;)|(?<=\w)'(?=\w))++)""",
    re.DOTALL,
)
_LINK_IN_CODE = lazy_pattern(rf"<(?P<target>(?:{_ADDRESS})[^<>|\s]+){_LABEL}>")
_IN_MARKDOWN = lazy_pattern(
    r"(?P<fence>```|^ {0,3}~~~).*?(?:(?P=fence)|\Z)|``[^`\n]+``|`[^`\n]+`|https?://[^\s<>]+"
    rf"|<(?P<target>[@#][0-9A-Z]++|!(?:here|channel|everyone|(?:subteam|date)\^[^<>|\n]++)|(?:{_ADDRESS})[^<>|\s]++(?=\|))"
    rf"{_LABEL}>",
    re.DOTALL | re.MULTILINE,
)
"""Code and URLs, which stay as they are, and references."""
_LONG_QUOTE = lazy_pattern(r"^>>> ?(.*)", re.MULTILINE | re.DOTALL)
_STRAY_FENCE = lazy_pattern(r"`{3,}|^~~~(?=\w*$)", re.MULTILINE)
"""Slack shows it as typed. Here it could turn all up to the next fence into code."""
_PLACEHOLDER = lazy_pattern("\0([0-9]+)\0")
_FAR_FROM_AT = lazy_pattern(rf"(?<![^@])([^@]{{{NAME_SIZE_MAX_BYTES}}})[^@]+([^@]{{100}})")
"""A long stretch without an @. Only its ends can decide whether there is a mention."""
_TYPED_ALL = lazy_pattern(r"@(?=all(?![^\W_]))", re.IGNORECASE)
_FURTHER_MENTION = lazy_pattern(r"(?<![A-Za-z0-9])@")
_EVERYBODY = {"here": "here", "channel": "all", "everyone": "all", "group": "all", "all": "all"}


class GuestName(str):
    """A name in `Reading.users` that mentions nobody. A guest may be called "all"."""


class Reading(Struct):
    """What is known, and what was found, while one message is read."""

    users: Mapping[str, str]
    """Names by Slack's IDs."""
    channels: Mapping[str, str]
    link_names: bool = False
    """The sender asked that a typed `@channel` be a mention."""
    groups_mention: bool = False
    """A typed `@channel` is a mention in this part of the message, though the sender did not ask."""
    mentions: list[str] = field(default_factory=list)
    """Pieces of Markdown with what Slack would have taken for a mention."""
    is_incomplete: bool = False
    """A block is unknown or showed nothing, so the message's `text` has to speak for it."""
    is_code: bool = False
    """The text goes into code, where names need no escapes."""


def string_of(value: Any) -> str:
    """A member that should be a string, without control characters. Empty for null, arrays and objects."""
    if isinstance(value, str):
        return value if value.isprintable() else _CONTROL.sub("", value)
    return str(value).lower() if isinstance(value, int | float) else ""


def url_of(value: Any) -> str:
    """Slack stores some URLs with `&amp;` and others with `&`, even in one export."""
    return unescaped(string_of(value))


def parts_of(value: Any) -> list[Part]:
    return [each for each in (value if isinstance(value, list) else [value]) if isinstance(each, dict)]


def unescaped(text: str) -> str:
    """Slack has only these three entities."""
    return text.replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&")


def from_plain(text: str) -> str:
    return literal(unescaped(with_emoji(text)))


def from_unformatted(text: str, reading: Reading) -> str:
    """Of a text with `"mrkdwn": false`, in which `<…>` still counts."""

    def plain(piece: str) -> str:
        if not (reading.link_names or reading.groups_mention):
            return from_plain(piece)
        piece = unescaped(with_emoji(piece)).replace("<@", "<\\@")
        _note_mentions(_VERBATIM.sub("…", piece), reading)
        return marks_escaped(piece)

    pieces: list[str] = []
    end = 0
    for found in _REFERENCE.finditer(text):
        pieces += (plain(text[end : found.start()]), _verbatim(found, reading))
        end = found.end()
    return "".join(pieces) + plain(text[end:])


def from_markdown(text: str, reading: Reading, *, emoji_too: bool = True) -> str:
    """Slack's Markdown is ours, but has its references and the names of emoji."""
    prose: Callable[[str], str] = with_emoji if emoji_too else str
    pieces, end = list[str](), 0
    for found in _IN_MARKDOWN.finditer(text):
        pieces += prose(text[end : found.start()]), _verbatim(found, reading) if found["target"] else found[0]
        end = found.end()
    return "".join(pieces) + prose(text[end:])


def from_mrkdwn(text: str, reading: Reading, *, finds_names: bool = False) -> str:
    """`text` is from `string_of`. `finds_names`: as in a block, a typed `@here` counts without `link_names`."""
    if not _HAS_MARKUP.search(text):
        return text
    if text.startswith("```") and text.count("```") == 1 and not _REFERENCE.search(text):
        text += "\n```"  # The sender has shortened it.
    kept: list[str] = []

    def set_aside(found: re.Match[str]) -> str:
        # Marks may surround code and links, but mean nothing inside them.
        rest = ""
        if found.lastgroup == "url":
            url, rest = _trimmed(unescaped(found[0]))
            kept.append(link(url, "") if "'" in url else url)
        else:
            kept.append(_verbatim(found, reading))
        return f"\0{len(kept) - 1}\0{rest}"

    text = _marks(_VERBATIM.sub(set_aside, text))
    if not (reading.link_names or reading.groups_mention):
        # Slack would not notify a typed name either, but scripts that page somebody rely on it here.
        text = _TYPED_ALL.sub(r"\\@", text) if finds_names else everybody_silenced(text)
    if not reading.link_names:
        text = text.replace("<@", "<\\@")  # The sender escaped this reference.
    _note_mentions(_PLACEHOLDER.sub("…", text), reading)
    text = no_headings(_STRAY_FENCE.sub(lambda found: "\\" + "\\".join(found[0]), text))
    before, *quotation = _LONG_QUOTE.split(text)
    before, *quotation = (_PLACEHOLDER.sub(lambda found: kept[int(found[1])], part) for part in (before, *quotation))
    return before + quoted("".join(quotation))


def _note_mentions(text: str, reading: Reading) -> None:
    """Keep the lines that may mention somebody, for `mentions_in` to judge. The text must contain no code."""
    for line in filter(may_mention, text.split("\n")):
        reading.mentions.append(_FAR_FROM_AT.sub(r"\1 \2", _STRAY_FENCE.sub("…", line.strip())))


def _trimmed(url: str) -> tuple[str, str]:
    """A URL in a sentence, and the punctuation after it."""
    end, surplus = len(url), url.count(")") - url.count("(")
    while url[end - 1] in ".,;:!?*_~" or (url[end - 1] == ")" and (surplus := surplus - 1) >= 0):
        end -= 1
    return url[:end], url[end:]


def _marks(text: str) -> str:
    return unescaped(with_markdown_marks(with_emoji(text)))


def _verbatim(found: re.Match[str], reading: Reading) -> str:
    if found["target"] is not None:
        return reference(unescaped(found["target"]), found["label"] or "", reading)
    typed = found["block"] or found["code"]
    links = [(unescaped(url), unescaped(label)) for url, label in _LINK_IN_CODE.findall(typed)]
    text = unescaped(_LINK_IN_CODE.sub(lambda url: url["label"] or url["target"], typed))
    if found["block"] is None:
        if _LINK_IN_CODE.fullmatch(typed):
            return linked_code(links[0][0], text)
        return joined((f"`{text}`", hidden_links(links)), " ")
    before, after = found.string[found.start() - 1 : found.start()], found.string[found.end() : found.end() + 1]
    block = joined((fenced(text), hidden_links(links)))
    return ("" if before in "\n" else "\n") + block + ("" if after in "\n" else "\n")


def linked_code(url: str, text: str) -> str:
    """A link in the style of code."""
    return code(text) if text == url.removeprefix("mailto:") and "://" not in url else link(url, code(text))


def hidden_links(links: list[tuple[str, str]]) -> str:
    """Code cannot hold links. Those whose label does not tell the URL, such as "here", come after it."""
    hidden = ((url, label) for url, label in dict.fromkeys(links) if label and not _tells(label, url))
    return " · ".join(link(url, literal(label)) for url, label in hidden)


def _tells(label: str, url: str) -> bool:
    """Slack makes a link of `logger.info`, and of whatever else looks like an address."""
    return url.rstrip("/") in (scheme + label.rstrip("/") for scheme in ("", "http://", "https://", "mailto:", "tel:"))


def reference(target: str, label: str, reading: Reading) -> str:
    """What `<target|label>` stands for: a person, a room, everybody, a date or a link."""
    sign, name = target[:1], target[1:]
    if sign == "#":
        if room := string_of(reading.channels.get(name)):
            return sign + room if reading.is_code else as_room(room)
        return sign + (silenced(unescaped(label)).removeprefix(sign) or name)
    if sign == "@":
        if isinstance(guest := reading.users.get(name), GuestName):
            return f"@{guest}" if reading.is_code else f"\\@{as_text(guest)}"
        return _mention(string_of(reading.users.get(name)) or unescaped(label) or name, reading)
    if sign != "!":
        # A label that repeats the URL is no markup, whatever stars it has.
        return link(target, "" if unescaped(label) == target else _label(label))
    if name.startswith("subteam^"):
        group = name.removeprefix("subteam^")
        return _mention(string_of(reading.users.get(group)) or unescaped(label) or group, reading)
    if name in _EVERYBODY:
        return _mention(_EVERYBODY[name], reading)
    if name.startswith("date^"):
        _, seconds, _, url, *_ = *name.split("^", 3), "", ""
        return link(url, _label(label) or date_of(seconds))
    return _label(label) or silenced(f"<{target}>")


def _label(label: str) -> str:
    return silenced(_marks(label)) if "`" not in label else _marks(label)


def _mention(name: str, reading: Reading) -> str:
    name = name.removeprefix("@")
    shown = as_mention(name)
    if shown.startswith("@"):
        reading.mentions.append(shown)
    elif not _FURTHER_MENTION.search(name):  # The person is notified, though the name is shown as code.
        reading.mentions.append(f"@{name}")
    return f"@{name}" if reading.is_code else shown


def date_of(seconds: str) -> str:
    """For a date without a text of its own."""
    if not re.fullmatch("[0-9]{1,10}", seconds):
        return literal(seconds)
    return f"{datetime.fromtimestamp(int(seconds), UTC):%Y-%m-%d %H:%M} UTC"

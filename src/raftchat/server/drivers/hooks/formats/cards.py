"""Writes an event as a card, which is a quote with a dot, a title and fields (web/text/cards.js).

Strangers write the titles of issues, so all text of a payload goes through `text`, and all URLs through `linked`.
Where a card has no room for all, it shows what matters most, and `more` counts the rest.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from typing import Any, NamedTuple, TypeGuard

from raftchat.chat.addresses import URL_SIZE_MAX
from raftchat.chat.conversation.escaping import as_sentence, as_text
from raftchat.server.drivers.hooks.formats.comments import words_of
from raftchat.slack_text.markdown import finished, joined, link, quoted
from raftchat.slack_text.mrkdwn import Part, string_of

RED, ORANGE, YELLOW, GREEN, BLUE, PURPLE, NO_DOT = "🔴", "🟠", "🟡", "🟢", "🔵", "🟣", ""
_TEXT_MAX = 200
"""In characters."""
_NAMES_SHOWN = 5
_PLACEHOLDER = re.compile(r"\{(.+?)\}")
_NUMBER = re.compile(r"(?<!\S)\((#[0-9]+)\)(?!\S)")
"""As in the subject of a merge. `as_sentence` would make its closing parenthesis code too."""
_EVENT_NAME = re.compile("[a-z_]{1,40}")


class Rendered(NamedTuple):
    """What a format makes of a payload."""

    markdown: str
    """Empty: the event is not shown."""
    event: str = ""
    """The event's name for the hook's log. It must quote nothing that people wrote."""
    mentions: str = ""
    """Markdown with those who are to be notified."""
    is_cut: bool = False
    """Whether a part of the payload was not read."""


class Subject(NamedTuple):
    """Where a payload has the parts of a card. A template has paths in braces: `#{issue.number} {issue.title}`."""

    title: str
    """A template. A word is left out if the payload lacks its value."""
    url: str
    """A path."""
    fields: Mapping[str, str]
    """Templates by name. A field is left out if the payload lacks one of its values."""
    excerpt: str = ""
    """The path of a comment or a description in Markdown, whose beginning is shown."""


class Event(NamedTuple):
    """A row of a forge's table."""

    dot: str
    headline: str
    subject: Subject

    def card(self, payload: Part, lines: Iterable[str] = (), fields: Iterable[tuple[str, str]] = ()) -> str:
        """Return the event's card. `lines` and `fields`: more Markdown, below the title and the subject's fields."""
        subject = self.subject
        title = joined((self.headline, joined((_filled(word, payload) for word in subject.title.split()), " ")), ": ")
        excerpt = text(words_of(string_of(at(payload, subject.excerpt)))) if subject.excerpt else ""
        named = (*((name, _filled(template, payload)) for name, template in subject.fields.items()), *fields)
        return card(self.dot, linked(at(payload, subject.url), title), (excerpt and f"“{excerpt}”", *lines), named)


def card(dot: str, title: str, lines: Iterable[str], fields: Iterable[tuple[str, str]], footer: str = "") -> str:
    """Return a card. All arguments are Markdown. Empty lines and fields are left out."""
    named = (f"**{name}:** {value}" for name, value in fields if name and value)
    return finished(quoted(joined((f"{dot} **{title}**".lstrip(), *lines, *named, footer))))


def more(count: int, noun: str = "") -> str:
    """Return a note such as "… and 3 more labels", or nothing if `count` is 0."""
    return f"… and {count} more {noun}{'s' if noun and count > 1 else ''}".rstrip() if count else ""


def names(values: Sequence[Any]) -> str:
    """Return the first names as Markdown, and the number of the others."""
    first = values[:_NAMES_SHOWN]
    return joined((joined(map(text, first), ", "), more(len(values) - len(first))), " ")


def at(payload: Any, path: str) -> Any:
    """Return the value at a path such as `issue.title`, or None. `name|tag` takes the first that is not empty."""
    for alternative in path.split("|"):
        value = payload
        for name in alternative.split("."):
            value = value.get(name) if isinstance(value, dict) else None
        if value not in (None, ""):
            return value
    return None


def text(value: Any, characters_max: int = _TEXT_MAX) -> str:
    """Return a value's beginning as escaped Markdown, which mentions nobody. It must not begin a line."""
    words = " ".join(string_of(value).split(maxsplit=characters_max))
    if len(words) > characters_max:
        words = words[:characters_max] + "…"
    pieces = enumerate(_NUMBER.split(words))
    return joined((f"({as_text(piece)})" if n % 2 else as_sentence(piece) for n, piece in pieces), " ")


def is_web(url: Any) -> TypeGuard[str]:
    return isinstance(url, str) and url.startswith(("https://", "http://"))


def linked(url: Any, label: str) -> str:
    """Return a Markdown link, or only the label if `url` is not an HTTP URL."""
    if not (is_web(url) and label):
        return label
    return link(string_of(url), label) if len(url) <= URL_SIZE_MAX else f"{label} (link too long)"


def event_name(*parts: Any) -> str:
    """Return a name such as `issues.opened` for the hook's log. A part that is no plain word becomes `unknown`."""
    words = (part if isinstance(part, str) and _EVENT_NAME.fullmatch(part) else "unknown" for part in parts if part)
    return ".".join(words) or "unknown"


def _filled(template: str, payload: Part) -> str:
    values = {path: text(at(payload, path)) for path in _PLACEHOLDER.findall(template)}
    return _PLACEHOLDER.sub(lambda found: values[found[1]], template) if all(values.values()) else ""

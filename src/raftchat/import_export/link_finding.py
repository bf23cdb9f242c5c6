"""Finds where a message's Markdown refers to another room or message of its export. `links.py` rewrites these places.

Code is left alone, and so is a URL within another URL. Takes linear time.
"""

from __future__ import annotations

import re
import secrets
from collections.abc import Callable, Iterable, Iterator
from urllib.parse import unquote

from raftchat.import_export.model import Link

HIDDEN_ROOM = "#(private)"
"""Stands for a room whose name the readers of a text must not learn."""

_VERBATIM = (
    r"\\[`~]|(?s:```.*?(?:```|\Z))|(?ms:^[> ]*+~~~.*?(?:~~~|\Z))|``[^`\n].{0,1000}?``|`[^`\n]++`"
    r"|https?://[^\s<>()\[\]]++"
)
_END = r"(?![A-Za-z0-9/%])"
_QUERY = r"(?:\?[A-Za-z0-9_=&;.%-]*[A-Za-z0-9])?"
_SLACK_ID = "[CDG][A-Z0-9]++"


def _outside_code(pattern: str, *, skipped: str = "(?!)") -> Callable[[str], Iterator[re.Match[str]]]:
    """Return a function that yields the pattern's matches in a text, but none in code, URLs or `skipped`."""
    scanner = re.compile(f"(?P<wanted>{pattern})|{_VERBATIM}|{skipped}")
    return lambda text: (found for found in scanner.finditer(text) if found["wanted"])


_slack_urls = _outside_code(
    r"https?://(?:[a-z0-9-]++\.){0,2}slack\.com/(?:"
    # Until 2017, the link to a message had the channel's name.
    rf"(?:archives|messages)/(?P<room>{_SLACK_ID}|[\w%.-]{{1,250}}+(?=/p[0-9]))(?:/p(?P<digits>[0-9]{{16}}))?/?{_QUERY}"
    rf"|client/[ET][A-Z0-9]++/(?P<shown>{_SLACK_ID})(?:/thread/{_SLACK_ID}-(?P<ts>[0-9]{{10}}\.[0-9]{{6}}))?/?{_QUERY}"
    rf"|app_redirect\?(?:team=[A-Z0-9]++&)?channel=(?P<opened>{_SLACK_ID})(?:&team=[A-Z0-9]++)?"
    rf"){_END}"
)
_own_urls = _outside_code(
    rf"https?://[^\s<>#]{{1,300}}+#/(?P<place>(?P<room>[^\s<>/]++)/(?P<id>[1-9][0-9]{{0,14}})){_END}"
)
mattermost_references = _outside_code(
    r"(?<![^\W_])(?<![~/])~(?P<name>[A-Za-z0-9][A-Za-z0-9_-]{0,63}+)(?![\w/])"
    r"|https?://[^\s<>()\[\]?#]{1,300}?/(?P<team>[a-z0-9-]{1,64}+)/"
    rf"(?:channels/(?P<channel>[a-z0-9_-]++)|pl/[a-z0-9]{{26}}){_END}",
    # In Mattermost, a paragraph that is indented by four spaces is code, unless it goes on with a list.
    skipped=r"(?:\A|\n\n)(?:(?: {4}|\t)(?![ \t]*+(?:[-*+]|[0-9]{1,3}[.)]) ).*+(?:\n(?= {4}|\t))?)++",
)
"""Yields matches of `~name` and of Mattermost's URLs. A URL has the group `team`, and a channel's also `channel`."""


def own_links(text: str) -> list[Link]:
    """Return the links to messages in a text of raft-chat's own export. An import gives these messages new IDs."""
    return [
        Link(span=found.span("place"), form="place", room=unquote(found["room"]), ref=found["id"], is_named=True)
        for found in (_own_urls(text) if "#/" in text else ())
    ]


class SlackLinks:
    """Finds Slack's links in converted Markdown. A placeholder name for each channel marks where `<#C1>` was."""

    def __init__(self, channel_ids: Iterable[str]) -> None:
        self._ids = list(channel_ids)
        self._edge = secrets.token_hex(6)  # Random, so that nobody has typed it.
        self.names = {id: f"{self._edge}{number}{self._edge}" for number, id in enumerate(self._ids)}
        """By Slack's ID, for `markdown_of`."""
        self._made_up = re.compile(f"#?{self._edge}([0-9]+){self._edge}")
        self._tags = _outside_code(self._made_up.pattern)

    def found_in(self, markdown: str) -> tuple[str, list[Link]]:
        """Return the text with `HIDDEN_ROOM` for each made-up name, and its links."""
        text, links = self._without_made_up(markdown) if self._edge in markdown else (markdown, [])
        for found in _slack_urls(text) if "slack.com/" in text else ():
            room, digits = unquote(found["room"] or found["shown"] or found["opened"]), found["digits"]
            ref = f"{digits[:10]}.{digits[10:]}" if digits else found["ts"] or ""
            links.append(Link(span=found.span(), form="url", room=room, ref=ref, is_named=False))
        return text, sorted(links, key=lambda link: link["span"])

    def _without_made_up(self, markdown: str) -> tuple[str, list[Link]]:
        tags = {found.start() for found in self._tags(markdown)}
        links, shift = [], 0
        for found in self._made_up.finditer(markdown):
            span = found.start() + shift, found.start() + shift + len(HIDDEN_ROOM)
            room, is_tag = self._ids[int(found[1])], found.start() in tags
            links.append(Link(span=span, form="tag" if is_tag else "code", room=room, ref="", is_named=False))
            shift += len(HIDDEN_ROOM) - len(found[0])
        return self._made_up.sub(HIDDEN_ROOM, markdown), links

"""Keeps the preview that Slack has made of a link in a message, without its picture."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any
from urllib.parse import urlsplit

from raftchat.chat.conversation.markdown import has_link
from raftchat.chat.links.preview import DESCRIPTION_MAX_CHARACTERS, TITLE_MAX_CHARACTERS
from raftchat.slack_text.mrkdwn import string_of, unescaped, url_of

_TRIED_MAX = 5
"""How many attachments are tried as the preview. Each try scans the whole text."""


def first_preview(attachments: Iterable[Mapping[str, Any]], markdown: str) -> dict[str, str] | None:
    """Return `LinkPreview` for the first attachment that has a title, and whose URL is a link in the text."""
    for one in [one for one in attachments if one.get("title") and not one.get("is_msg_unfurl")][:_TRIED_MAX]:
        url, title = url_of(one.get("original_url") or one["from_url"]), _line(one["title"], TITLE_MAX_CHARACTERS)
        try:
            host = urlsplit(url_of(one["from_url"])).hostname
        except ValueError:
            continue
        if host and title and has_link(markdown, url):
            return {
                "URL": url,
                "Host": host,
                "Title": title,
                "Description": _line(one.get("text"), DESCRIPTION_MAX_CHARACTERS),
            }
    return None


def _line(value: Any, characters_max: int) -> str:
    line = " ".join(unescaped(string_of(value)).split())
    return line if len(line) <= characters_max else line[: characters_max - 1] + "…"

"""A message for a webhook of Discord, and the answer that its sender expects. Discord's Markdown is nearly ours.

https://discord.com/developers/docs/resources/webhook#execute-webhook
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from datetime import UTC, datetime
from typing import Any

from raftchat.chat.conversation.emoji_names import with_emoji
from raftchat.chat.patterns import lazy_pattern
from raftchat.ipc.outcome import Posted
from raftchat.server.drivers.hooks.formats.cards import Rendered, at, is_web, linked, text
from raftchat.server.drivers.hooks.formats.own_text import LINE_MAX, READ_MAX, field, with_prose
from raftchat.server.drivers.slack.clipping import Clipper
from raftchat.slack_text.markdown import bold, finished, joined, quoted, silenced
from raftchat.slack_text.message import dot_of, dotted
from raftchat.slack_text.mrkdwn import Part, date_of, parts_of, string_of

FILES = "(files)"
"""The member in which `payload.py` lists the names of a form's files."""
_MEMBERS = ("content", "embeds", "components", "poll", FILES)
_EVERYBODY = lazy_pattern(r"(?<![\w\\@])\\@(everyone|here)\b")
"""After `silenced`."""
_TIME = lazy_pattern(r"<t:([0-9]{1,10})(?::[A-Za-z])?>")
_EMOJI_OR_SUBTEXT = lazy_pattern(r"<a?(:\w{1,32}:)[0-9]{1,20}>|^-# ", re.MULTILINE)


def matches(headers: Mapping[str, str], payload: Part) -> bool:
    return any(name in payload for name in _MEMBERS)


def render(headers: Mapping[str, str], payload: Part) -> Rendered:
    clipper = Clipper(READ_MAX)
    message = clipper.clipped({name: payload.get(name) for name in _MEMBERS})
    allowed = payload.get("allowed_mentions")
    may_mention = not isinstance(allowed, dict) or (
        isinstance(kinds := allowed.get("parse"), list) and "everyone" in kinds
    )
    mentions: list[str] = []
    contents = list(_contents(message, mentions if may_mention else None))
    files = (f"(file not posted: {name})" for each in parts_of(message[FILES]) if (name := text(each.get("name"))))
    embeds = joined(map(_embed, parts_of(message["embeds"])), "\n\n")
    body = joined((*contents, *map(_poll, parts_of(message["poll"])), *files, embeds))
    markdown = body and finished(joined((bold(_plain(payload, "thread_name")), body)))
    return Rendered(markdown, mentions=" ".join(dict.fromkeys(mentions)), is_cut=clipper.has_cut)


def message_object(posted: Posted, hook: int, author: str, markdown: str) -> dict[str, Any]:
    """The answer to `?wait=true`. Libraries require these members, and IDs that are numbers in strings."""
    user = {"id": str(hook), "username": author, "discriminator": "0000", "avatar": None, "bot": True}
    return {
        **{"id": str(posted.id), "channel_id": str(hook), "webhook_id": str(hook), "author": user},
        **{"content": markdown, "timestamp": posted.posted_at.decode(), "edited_timestamp": None},
        **{"type": 0, "flags": 0, "tts": False, "pinned": False, "mention_everyone": False},
        **{name: [] for name in ("attachments", "embeds", "components", "mentions", "mention_roles")},
    }


def _contents(part: Part, mentions: list[str] | None) -> Iterator[str]:
    """Yield the Markdown of the message and of its components. Buttons and pictures become links."""
    yield _markdown(part.get("content"), mentions)
    label, url = _plain(part, "label|placeholder|description"), at(part, "url|media.url")
    yield linked(url, label or ("Image" if "media" in part else "Open")) if is_web(url) else label and f"[{label}]"
    for name in ("components", "items", "accessory"):
        for component in parts_of(part.get(name)):
            yield from _contents(component, mentions)


def _poll(poll: Part) -> str:
    answers = (f"- {_plain(each, 'poll_media.text')}" for each in parts_of(poll.get("answers")))
    return joined((field("Poll", _plain(poll, "question.text")), *answers))


def _plain(part: Part, path: str) -> str:
    return text(with_emoji(string_of(at(part, path))), LINE_MAX)


def _markdown(value: Any, mentions: list[str] | None = None) -> str:
    """Return Discord's text as our Markdown. `@everyone` and `@here` are added to `mentions`, or else stay text."""

    def mention(found: re.Match[str]) -> str:
        assert mentions is not None
        mentions.append("@here" if found[1] == "here" else "@all")
        return mentions[-1]

    def prose(piece: str) -> str:
        piece = _TIME.sub(lambda found: date_of(found[1]), _EMOJI_OR_SUBTEXT.sub(r"\1", piece))
        piece = silenced(with_emoji(piece))
        return piece if mentions is None else _EVERYBODY.sub(mention, piece)

    return with_prose(string_of(value), prose)


def _embed(embed: Part) -> str:
    fields = parts_of(embed.get("fields"))
    urls = {name.capitalize(): at(embed, f"{name}.url") for name in ("image", "thumbnail", "video")}
    lines = (
        linked(at(embed, "author.url"), _plain(embed, "author.name")),
        bold(linked(embed.get("url"), _plain(embed, "title"))),
        _markdown(embed.get("description")),
        *(field(_plain(each, "name"), _markdown(each.get("value")).strip()) for each in fields),
        joined((linked(url, label) for label, url in urls.items() if is_web(url)), " · "),
        joined((_plain(embed, "footer.text"), _time(embed.get("timestamp"))), " · "),
    )
    color = string_of(embed.get("color"))
    return quoted(dotted(dot_of(f"{int(color):06x}") if re.fullmatch("[0-9]{1,8}", color) else "", joined(lines)))


def _time(value: Any) -> str:
    """Return an embed's time in UTC. The year 1 is how programs in Go and .NET write that there is none."""
    try:
        time = datetime.fromisoformat(string_of(value))
        return "" if time.year == 1 else f"{time.replace(tzinfo=time.tzinfo or UTC).astimezone(UTC):%Y-%m-%d %H:%M} UTC"
    except ValueError, OverflowError:
        return text(value)

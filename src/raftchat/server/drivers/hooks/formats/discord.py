"""A message for a webhook of Discord, and the answer that its sender expects. Discord's Markdown is nearly ours.

https://discord.com/developers/docs/resources/webhook#execute-webhook
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from raftchat.chat.conversation.emoji_names import with_emoji
from raftchat.chat.patterns import lazy_pattern
from raftchat.ipc.outcome import Posted
from raftchat.server.drivers.hooks.formats.cards import Rendered, at, linked, text
from raftchat.server.drivers.slack.clipping import Clipper
from raftchat.slack_text.markdown import URL, bold, finished, joined, quoted, silenced
from raftchat.slack_text.message import dot_of, dotted
from raftchat.slack_text.mrkdwn import Part, date_of, parts_of, string_of

FILES = "(files)"
"""The member in which `payload.py` lists the names of a form's files."""
_MEMBERS = ("content", "embeds", "components", FILES)
_READ_MAX = 64_000
"""In characters. Discord itself takes 2,000 of content and 6,000 in embeds."""
_VERBATIM = lazy_pattern(rf"(```.*?(?:```|\Z)|``[^`\n]+``|`[^`\n]+`|{URL})", re.DOTALL)
_EVERYBODY = lazy_pattern(r"(?<![\w\\@])\\@(everyone|here)\b")
"""After `silenced`."""
_TIME = lazy_pattern(r"<t:([0-9]{1,10})(?::[A-Za-z])?>")
_EMOJI_OR_SUBTEXT = lazy_pattern(r"<a?(:\w{1,32}:)[0-9]{1,20}>|^-# ", re.MULTILINE)


def matches(headers: Mapping[str, str], payload: Part) -> bool:
    return any(name in payload for name in _MEMBERS)


def render(headers: Mapping[str, str], payload: Part) -> Rendered:
    message = Clipper(_READ_MAX).clipped({name: payload.get(name) for name in _MEMBERS})
    allowed = payload.get("allowed_mentions")
    may_mention = not isinstance(allowed, dict) or (
        isinstance(kinds := allowed.get("parse"), list) and "everyone" in kinds
    )
    mentions: list[str] = []
    contents = [_markdown(each, mentions if may_mention else None) for each in _contents(message)]
    files = (f"(file not posted: {name})" for each in parts_of(message[FILES]) if (name := text(each.get("name"))))
    embeds = joined(map(_embed, parts_of(message["embeds"])), "\n\n")
    return Rendered(finished(joined((*contents, *files, embeds))), mentions=" ".join(dict.fromkeys(mentions)))


def message_object(posted: Posted, hook: int, author: str, markdown: str) -> dict[str, Any]:
    """The answer to `?wait=true`. Libraries require these members, and IDs that are numbers in strings."""
    user = {"id": str(hook), "username": author, "discriminator": "0000", "avatar": None, "bot": True}
    return {
        **{"id": str(posted.id), "channel_id": str(hook), "webhook_id": str(hook), "author": user},
        **{"content": markdown, "timestamp": posted.posted_at.decode(), "edited_timestamp": None},
        **{"type": 0, "flags": 0, "tts": False, "pinned": False, "mention_everyone": False},
        **{name: [] for name in ("attachments", "embeds", "components", "mentions", "mention_roles")},
    }


def _contents(part: Part) -> Iterator[Any]:
    """The message's text, and that of its components."""
    yield part.get("content")
    for component in parts_of(part.get("components")):
        yield from _contents(component)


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

    return "".join(piece if n % 2 else prose(piece) for n, piece in enumerate(_VERBATIM.split(string_of(value))))


def _embed(embed: Part) -> str:
    def plain(path: str, part: Part = embed) -> str:
        return text(with_emoji(string_of(at(part, path))))

    def field(part: Part) -> str:
        name, value = plain("name", part).removesuffix(":"), _markdown(part.get("value")).strip()
        return joined((name and bold(f"{name}:"), value), "\n" if "\n" in value else " ")

    image = linked(at(embed, "image.url"), "Image")
    lines = (
        linked(at(embed, "author.url"), plain("author.name")),
        bold(linked(embed.get("url"), plain("title"))),
        _markdown(embed.get("description")),
        *map(field, parts_of(embed.get("fields"))),
        "" if image == "Image" else image,
        plain("footer.text"),
    )
    color = string_of(embed.get("color"))
    return quoted(dotted(dot_of(f"{int(color):06x}") if re.fullmatch("[0-9]{1,8}", color) else "", joined(lines)))

"""The `rich_text` block that Slack gives every text. Ours has references as elements, but styles as marks of mrkdwn."""

from __future__ import annotations

import html
import re

from raftchat.slack_text.mrkdwn import Part, parts_of, string_of, unescaped

TEXT_BLOCK = "=text"
"""The ID of a block that only repeats a message's text."""
_REFERENCE = re.compile("<([^<>]+)>")
_SPANS = {"@": ("user", "user_id"), "#": ("channel", "channel_id"), "!": ("broadcast", "range")}
_SIGNS = {kind: (sign, member) for sign, (kind, member) in _SPANS.items()}


def text_block(mrkdwn: str) -> Part:
    spans = [
        _span(piece) if at % 2 else {"type": "text", "text": unescaped(piece)}
        for at, piece in enumerate(_REFERENCE.split(mrkdwn))
        if piece
    ]
    return {"type": "rich_text", "block_id": TEXT_BLOCK, "elements": [{"type": "rich_text_section", "elements": spans}]}


def verbatim_block(markdown: str) -> dict[str, str]:
    """How an edit stores that block, since mrkdwn cannot hold all of Markdown. Slack's API never serves it so."""
    return {"type": "markdown", "block_id": TEXT_BLOCK, "text": markdown}


def is_verbatim(block: Part) -> bool:
    return isinstance(text := block.get("text"), str) and block == verbatim_block(text)


def mrkdwn_in(block: Part) -> str | None:
    """The inverse of `text_block`, for bots that send such a block back. None for any other."""
    if block.get("block_id") != TEXT_BLOCK:
        return None
    spans = (span for section in parts_of(block.get("elements")) for span in parts_of(section.get("elements")))
    return mrkdwn if text_block(mrkdwn := "".join(map(_written, spans))) == block else None


def _span(reference: str) -> Part:
    target, _, label = map(unescaped, reference.partition("|"))
    if (known := _SPANS.get(target[:1])) is not None:
        return {"type": known[0], known[1]: target[1:]}
    return {"type": "link", "url": target, **({"text": label} if label else {})}


def _written(span: Part) -> str:
    kind = string_of(span.get("type"))
    sign, member = _SIGNS.get(kind, ("", "url"))
    target, text = (html.escape(string_of(span.get(name)), quote=False) for name in (member, "text"))
    return text if kind == "text" else f"<{sign}{target}{text and '|'}{text}>"

"""Makes the draft of an edit from the call and from what stays of the message."""

from __future__ import annotations

from raftchat.server.actions.message_fields import Draft
from raftchat.server.actions.reach import Message
from raftchat.server.slack.calls import Call
from raftchat.server.slack.drafts import draft_of, payload_of
from raftchat.server.slack.shapes import Json, blocks_below, source_of
from raftchat.slack_text.elements import objects_in
from raftchat.slack_text.text_block import TEXT_BLOCK, text_block

_CONTENT = ("text", "markdown_text", "blocks")
_EXTRAS = ("attachments", "metadata")


async def updated_draft(call: Call, room: bytes, found: Message, *, is_whole: bool) -> Draft:
    """`is_whole`: only what the call gives stays."""
    old = _stored_payload(found)
    payload = _without_echo(payload_of(call), call.shapes.text(found.text), found, old)
    if not is_whole:
        payload |= _kept(call, payload, old)
    repeated = [block for block in objects_in(old.get("blocks")) if block.get("block_id") == TEXT_BLOCK]
    return await draft_of(call, room, payload, exempt=[_verbatim_block(found), *repeated])


def _kept(call: Call, payload: Json, old: Json) -> Json:
    """As at Slack, attachments and metadata stay unless they are given, but a new text removes the blocks."""
    kept = [name for name in _EXTRAS if call.arguments.get(name) is None]
    # Attachments are the content of a message without blocks, and then replace its text.
    content = _CONTENT if old.get("blocks") else (*_CONTENT, "attachments")
    if len(kept) < len(_EXTRAS) and not any(payload[name] for name in content):
        kept += _CONTENT
    return {name: old[name] for name in kept if name in old}


def _stored_payload(found: Message) -> Json:
    """A payload that would give the message as it is."""
    source = source_of(found.members)
    if "Streaming" in found.members:
        source["blocks"] = [_verbatim_block(found), *below] if (below := blocks_below(found.members)) else []
    return source if source.get("blocks") or source.get("attachments") else source | {"markdown_text": found.text}


def _without_echo(payload: Json, served: str, found: Message, old: Json) -> Json:
    """Where the bot only repeats the `served` text, the stored one is put in. Converting it back could change it."""
    is_plain = "Streaming" in found.members or not (old.get("blocks") or old.get("attachments"))
    if is_plain and payload["text"] == served and not (payload["blocks"] or payload["markdown_text"]):
        return payload | {"text": "", "markdown_text": found.text}
    echo = text_block(served)
    return payload | {"blocks": [_verbatim_block(found) if block == echo else block for block in payload["blocks"]]}


def _verbatim_block(found: Message) -> Json:
    return {"type": "markdown", "block_id": TEXT_BLOCK, "text": found.text}

"""Makes the draft of an edit from the call and from what stays of the message."""

from __future__ import annotations

from collections.abc import Iterable

from raftchat.server.core.actions.new_post import Draft
from raftchat.server.core.actions.read_access import Message
from raftchat.server.drivers.slack.drafts import draft_of, payload_of
from raftchat.server.drivers.slack.shapes import Json, blocks_below, own_text, source_of
from raftchat.server.drivers.slack.web_api import Call
from raftchat.slack_text.text_block import text_block, verbatim_block

_TEXTS = ("text", "markdown_text")
_CONTENT = (*_TEXTS, "blocks")
_EXTRAS = ("attachments", "metadata")


async def updated_draft(call: Call, room: bytes, found: Message, *, is_whole: bool) -> Draft:
    """`is_whole`: only what the call gives stays."""
    old, payload = _stored_payload(found), payload_of(call)
    if old.get("blocks"):  # Then even a lone block of the text counts, and `text` is only its fallback.
        payload["blocks"] = call.array("blocks")
    if own := own_text(old) if old.get("blocks") or old.get("attachments") else found.text:
        payload = _without_echo(payload, own, call.shapes.text(own))
    elif (
        payload["blocks"] == old.get("blocks")
        and not old.get("text")
        and payload["text"] == call.shapes.text(found.text)
    ):
        payload["text"] = ""  # It was made from these blocks, and would be shown beside them.
    if not is_whole:
        payload |= _kept(call, payload, old)
    if _has_only_attachments(old) and payload["attachments"] and payload["text"] == call.shapes.text(found.text):
        payload["text"] = ""  # An older bot read it as the text. It would be shown beside the attachments.
    return await draft_of(call, room, payload, exempt=verbatim_block(own or ""))


def _has_only_attachments(payload: Json) -> bool:
    return bool(payload.get("attachments")) and not any(payload.get(name) for name in _CONTENT)


def _stored_payload(found: Message) -> Json:
    """A payload that would give the message as it is."""
    source = source_of(found.members)
    if "Streaming" in found.members:
        source["blocks"] = [verbatim_block(found.text), *blocks_below(found.members)]
    return source if source.get("blocks") or source.get("attachments") else source | {"markdown_text": found.text}


def _without_echo(payload: Json, own: str, served: str) -> Json:
    """Where the bot only repeats the `served` text, its `own` is put in. Converting it back could change it."""
    if payload["text"] == served and not (payload["blocks"] or payload["markdown_text"]):
        return payload | {"text": "", "markdown_text": own}
    if (echo := text_block(served)) not in payload["blocks"]:
        return payload
    blocks = [verbatim_block(own) if block == echo else block for block in payload["blocks"]]
    return payload | {"blocks": blocks, "text": "" if payload["text"] == served else payload["text"]}


def _kept(call: Call, payload: Json, old: Json) -> Json:
    """As at Slack, attachments and metadata stay unless they are given, but a new text removes the blocks."""
    given = {name for name, value in call.arguments.items() if value is not None}
    kept = _picked(old, [name for name in _EXTRAS if name not in given])
    # New attachments replace the text of a message without blocks, because releases stored attachments as its text.
    content = _CONTENT if old.get("blocks") else (*_CONTENT, "attachments")
    if any(payload[name] for name in content):
        return kept
    if "blocks" not in given:
        return kept | _picked(old, _CONTENT) if given.intersection(_EXTRAS) else kept
    if given.intersection(_TEXTS):
        return kept
    own = old.get("blocks") and own_text(old)
    return kept | ({"markdown_text": own} if own else _picked(old, _TEXTS))


def _picked(payload: Json, names: Iterable[str]) -> Json:
    return {name: payload[name] for name in names if name in payload}

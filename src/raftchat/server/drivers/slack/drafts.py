"""Makes the draft of a message from a call: its text, its layout, and what comes back to the bot as it was given."""

from __future__ import annotations

import re
from urllib.parse import unquote

import orjson

from raftchat.chat.bots import layout
from raftchat.chat.errors import Refused
from raftchat.chat.files.attachments import ATTACHMENTS_MAX as FILES_MAX
from raftchat.chat.files.attachments import checked_name
from raftchat.config import KIB
from raftchat.server.core.actions.new_post import Draft
from raftchat.server.core.files.rights import own_upload
from raftchat.server.drivers.slack.conversion import reading_of, to_message
from raftchat.server.drivers.slack.errors import SlackError
from raftchat.server.drivers.slack.shapes import Json
from raftchat.server.drivers.slack.web_api import Call
from raftchat.slack_text.elements import add_ids, has_controls, objects_in
from raftchat.slack_text.layout import layout_from
from raftchat.slack_text.limits import ATTACHMENTS_MAX, faults_of_blocks
from raftchat.slack_text.text_block import TEXT_BLOCK

SOURCE_MAX_BYTES = 64 * KIB
_FILE = re.compile(r'/files/([0-9a-f]{64})/([^\s"\\|<>()?]+)|"(FZ[0-9A-Z]{10,13})"')
_FILES_EXAMINED_MAX = 100


def payload_of(call: Call, text_name: str = "text") -> Json:
    """The call's arguments, with those of a message decoded and checked for their types."""
    blocks = call.array("blocks", "invalid_blocks_format")
    if not all(isinstance(block, dict) for block in blocks):
        raise SlackError("invalid_blocks")
    payload = call.arguments | {
        "text": call.text(text_name),
        "markdown_text": call.text("markdown_text"),
        "blocks": blocks,
        "attachments": call.array("attachments", "invalid_attachments"),
        "metadata": _metadata(call),
    }
    if len(blocks) == 1 and blocks[0].get("block_id") == TEXT_BLOCK and (payload["text"] or payload["markdown_text"]):
        payload["blocks"] = []  # It came from here. Releases served no such block, so the text counts.
    if text_name != "text":
        payload.pop("title", None)  # It is the title of a file.
    return payload


async def draft_of(
    call: Call, room: bytes, payload: Json, *, is_strict: bool = False, exempt: Json | None = None
) -> Draft:
    """Its text is empty if there is nothing to show. Raises SlackError.

    Releases took blocks beyond Slack's limits, and alerts rely on that. So these are refused only from a bot that must
    be invited, or if `is_strict`. Otherwise they become text, as they did then. `exempt`: the block with the text
    of the message, which may be longer than that of a block.
    """
    services, account = call.services, call.session.account
    is_strict |= services.replica.state.bots.options_of(account.id).invited_only
    has_parts = bool(payload["blocks"] or payload["attachments"])
    names = ("text", "markdown_text", "blocks", "attachments", "metadata") if has_parts else ("metadata",)
    source, members = {name: payload[name] for name in names if payload[name]}, Json()
    if source and not _fits(source):
        _refuse(
            call,
            "msg_blocks_too_long",
            f"Blocks, attachments and metadata exceed {SOURCE_MAX_BYTES // KIB} KiB.",
            is_strict,
        )
    elif source:
        fault = _fault(source, exempt)
        add_ids(source)
        members = {"Source": orjson.dumps(source).decode()}
        if not fault and account.is_bot and has_controls(source):
            try:
                members |= {"Layout": checked_layout(call, room, source, "invalid_blocks"), "Fallback": True}
            except SlackError as error:
                fault = error.name, error.detail
        if fault:
            _refuse(call, *fault, is_strict)
    text, mentioning = await to_message(services, call.session, room, payload)
    return Draft(text or ("…" if "Layout" in members else ""), mentioning, members)


async def required_draft(call: Call, room: bytes, payload: Json, *, is_strict: bool = False) -> Draft:
    if not (draft := await draft_of(call, room, payload, is_strict=is_strict)).text:
        raise SlackError("no_text")
    return draft


def checked_layout(call: Call, room: bytes, source: Json, error: str) -> list[Json]:
    """Of a message or a view that has passed `add_ids`. `error`: Slack's name for a fault in it."""
    reading = reading_of(call.services, call.session, room, orjson.dumps(source).decode())
    try:
        checked = layout.checked_layout(layout_from(source, reading))
    except Refused as refused:
        raise SlackError(error, refused.detail) from None
    blocks = layout.layout_of(checked)
    unknown = {block.text for block in blocks if block.type == "unsupported"}
    unknown |= {control.label for _, control in layout.controls_in(blocks) if control.type == "unsupported"}
    if unknown:
        call.warn("unsupported_type", f"People are told that this cannot be shown: {', '.join(sorted(unknown))[:200]}")
    return checked


def linked_files(call: Call, room: bytes, draft: Draft, *, is_keyed: bool = False) -> list[Json]:
    """The caller's uploads that the draft links to, and that the room lacks. At Slack, such a link shares the file.

    `is_keyed`: also those that the room has, because a repeated post must equal the first.
    """
    state, found = call.services.replica.state, dict[str, Json]()
    for digest, name, ticket_id in _FILE.findall(f"{draft.text} {draft.members.get('Source', '')}")[
        :_FILES_EXAMINED_MAX
    ]:
        if ticket := state.tickets.find(call.session.account.id, ticket_id) if ticket_id else None:
            digest = ticket.digest
        upload = own_upload(call.services, call.session, digest, posted_too=True) if digest else None
        if upload is not None and (is_keyed or room not in state.files.references.rooms_of(digest)):
            found.setdefault(digest, {"Hash": digest, "Name": ticket.name if ticket else _name(unquote(name), upload)})
    return list(found.values())[:FILES_MAX]


def _name(linked: str, upload: Json) -> str:
    """Return the file name from the link, or the upload's name if that one is invalid.

    The link comes first, because the same bytes may have been uploaded under several names.
    """
    try:
        return checked_name(linked.rstrip(".,;:!*~"))
    except Refused:
        return str(upload["Name"])


def _metadata(call: Call) -> Json:
    try:
        return call.object("metadata", "invalid_metadata_format")
    except SlackError as error:
        call.warn(error.name, error.detail)  # As at Slack, the message is still posted.
        return {}


def _fits(source: Json) -> bool:
    try:
        return len(orjson.dumps(source)) <= SOURCE_MAX_BYTES
    except orjson.JSONEncodeError:  # It is nested too deeply.
        return False


def _fault(source: Json, exempt: Json | None) -> tuple[str, str] | None:
    """Slack's error, and its detail."""
    blocks = [block | {"text": "…"} if block == exempt else block for block in source.get("blocks", ())]
    if detail := next(faults_of_blocks(blocks, "/blocks"), None):
        return "invalid_blocks", detail
    if len(source.get("attachments", ())) > ATTACHMENTS_MAX:
        return "too_many_attachments", f"no more than {ATTACHMENTS_MAX} items allowed [json-pointer:/attachments]"
    for at, attachment in enumerate(objects_in(source.get("attachments"))):
        if detail := next(faults_of_blocks(objects_in(attachment.get("blocks")), f"/attachments/{at}/blocks"), None):
            return "invalid_attachments", detail
    return None


def _refuse(call: Call, error: str, detail: str, is_strict: bool) -> None:
    if is_strict:
        raise SlackError(error, detail)
    call.warn(error, detail)

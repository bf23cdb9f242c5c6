"""`files.getUploadURLExternal`, `files.completeUploadExternal` and `files.info`.

An upload's ID is a ticket (`chat/files/tickets.py`), which lasts a day at most. A file that is posted gets a lasting ID
from its message (`ids.file_id`).
"""

from __future__ import annotations

from collections.abc import Iterator
from hashlib import sha256
from itertools import islice

from raftchat.chat.errors import Refused
from raftchat.chat.files.attachments import ALT_MAX_BYTES, ATTACHMENTS_MAX, Attachment, checked_name
from raftchat.chat.files.tickets import Ticket
from raftchat.server.core.actions.new_post import NewPost
from raftchat.server.core.actions.posting import post, room_of_posted
from raftchat.server.core.files.rights import own_upload, readable_file, uploader_of
from raftchat.server.core.files.storing import require_upload_quota
from raftchat.server.core.http.problems import Problem, refused_body
from raftchat.server.drivers.slack import ids
from raftchat.server.drivers.slack.cursors import next_cursor
from raftchat.server.drivers.slack.drafts import draft_of, payload_of
from raftchat.server.drivers.slack.errors import SlackError, invalid_argument
from raftchat.server.drivers.slack.methods.chat import destination, reply_of, served_message
from raftchat.server.drivers.slack.shapes import Json, time_ms_of
from raftchat.server.drivers.slack.upload_urls import TICKET, new_file_id, upload_path
from raftchat.server.drivers.slack.web_api import Call, method

_CHANNELS_MAX = 100
_SHARES_READ_MAX = 2 * _CHANNELS_MAX


@method("files.getUploadURLExternal", writes=True)
async def _get_upload_url(call: Call) -> Json:
    services, size_bytes, alt = call.services, call.number("length", required=True), call.text("alt_txt")
    try:
        name = checked_name(call.text("filename", required=True))
    except Refused as refused:
        raise refused_body(refused) from None
    if len(alt.encode()) > ALT_MAX_BYTES:
        raise SlackError("alt_txt_too_large")
    # The upload checks these too, but Slack's clients do not show why it failed.
    if size_bytes > services.config.upload_max_bytes:
        raise Problem("file_too_large")
    require_upload_quota(services, uploader_of(services, call.session), size_bytes)
    file_id = new_file_id(services)
    return {"upload_url": call.base_url + upload_path(services, call.session, file_id, name, alt), "file_id": file_id}


@method("files.completeUploadExternal", writes=True)
async def _complete_upload(call: Call) -> Json:
    """A repeat posts nothing twice."""
    given, channels = call.array("files"), dict.fromkeys([*call.words("channel_id"), *call.words("channels")])
    if not given or not all(isinstance(each, dict) and isinstance(each.get("id"), str) for each in given):
        raise invalid_argument("must provide an array of objects with an id [json-pointer:/files]")
    if len(given) > ATTACHMENTS_MAX:
        raise invalid_argument(f"no more than {ATTACHMENTS_MAX} items allowed [json-pointer:/files]")
    if len(channels) > _CHANNELS_MAX:
        raise SlackError("channels_limit_exceeded")
    await call.services.wait_current()
    tickets = [each["id"] for each in given]
    uploads = [_upload(call, ticket) for ticket in tickets]
    shown = [_shown(call, ticket, *upload) for ticket, upload in zip(tickets, uploads, strict=True)]
    # No room gets the files unless all can be reached.
    rooms = [await destination(call, channel) for channel in channels]
    for at, room in enumerate(dict.fromkeys(rooms)):
        if at:
            call.admit_again()
        draft = await draft_of(call, room, payload_of(call, "initial_comment"))
        new = NewPost(draft, reply_of(call, room), files=[file for file, _ in uploads])
        key = sha256(b" ".join((room, *map(str.encode, tickets)))).hexdigest().encode()
        posted = await post(call.services, call.writer, room, new, key)
        await call.services.wait_applied(posted.id)
        place = room_of_posted(call.services, room, posted)
        if not at and (served := served_message(call, place, posted.id)) is not None:
            shown = call.shapes.message(place, served)["files"]
    return {"files": shown}


@method("files.info")
async def _info(call: Call) -> Json:
    file_id = call.text("file", required=True)
    file = _uploaded(call, file_id) if file_id.startswith(TICKET) else _posted(call, file_id)
    return {"file": file, "comments": [], **next_cursor(None)}


def _upload(call: Call, file_id: str) -> tuple[Attachment, Ticket]:
    ticket = call.services.replica.state.tickets.find(call.session.account.id, file_id)
    file = None if ticket is None else own_upload(call.services, call.session, ticket.digest, posted_too=True)
    if ticket is None or file is None:
        raise SlackError("file_not_found")
    return file | {"Name": ticket.name} | ({"Alt": ticket.alt} if ticket.alt else {}), ticket


def _shown(call: Call, file_id: str, file: Attachment, ticket: Ticket) -> Json:
    return call.shapes.file(file_id, file, ids.user_id(call.session.account.id), ticket.time_ms)


def _uploaded(call: Call, file_id: str) -> Json:
    """Return an upload with its shares. No message names a ticket, so these are its owner's later posts of the file."""
    file, ticket = _upload(call, file_id)
    posts = [
        (room, served)
        for room, served in islice(_posts_since(call, ticket), _SHARES_READ_MAX)
        if served["User"] == call.session.account.name
        and "Hook" not in served
        and any((each["Hash"], each["Name"]) == (ticket.digest, ticket.name) for each in served.get("Files", ()))
    ]
    return _shown(call, file_id, file, ticket) | call.shapes.shares(sorted(posts, key=lambda post: post[1]["ID"]))


def _posts_since(call: Call, ticket: Ticket) -> Iterator[tuple[bytes, Json]]:
    """Yield the messages since an upload that have its bytes, and that the caller can read."""
    state = call.services.replica.state
    for room in state.files.references.rooms_of(ticket.digest):
        for message_id in state.files.references.messages_of(room, ticket.digest, state.dead.below(room)):
            served = served_message(call, room, message_id)
            if served is None or time_ms_of(served["PostedAt"]) < ticket.time_ms:
                break
            yield room, served


def _posted(call: Call, file_id: str) -> Json:
    message_id, position = ids.file_of(file_id) or (0, 0)
    if (post := call.services.replica.post(message_id)) is None:
        raise SlackError("file_not_found")
    served = served_message(call, post.key, message_id)
    if served is None or position >= len(served.get("Files", ())):
        raise SlackError("file_not_found")
    if readable_file(call.services, call.session, served["Files"][position]["Hash"]) is None:
        raise SlackError("file_deleted")
    return call.shapes.posted_file(post.key, served, position)

"""`chat.postMessage`, `chat.update`, `chat.delete` and `chat.getPermalink`."""

from __future__ import annotations

import orjson

from raftchat.server.core.actions.editing import delete, edit
from raftchat.server.core.actions.new_post import Draft, NewPost, Reply
from raftchat.server.core.actions.posting import post, room_of_posted
from raftchat.server.core.actions.read_access import stored_message
from raftchat.server.core.actions.rooms import open_direct
from raftchat.server.core.services.room_addresses import room_called
from raftchat.server.core.views.slack_ts import message_ts, parent_of
from raftchat.server.drivers.slack import ids
from raftchat.server.drivers.slack.drafts import linked_files, payload_of, required_draft
from raftchat.server.drivers.slack.errors import SlackError
from raftchat.server.drivers.slack.shapes import Json
from raftchat.server.drivers.slack.updates import updated_draft
from raftchat.server.drivers.slack.web_api import Call, method


@method("chat.postMessage", writes=True)
async def _post_message(call: Call) -> Json:
    key = call.idempotency_key()
    room = await destination(call, call.text("channel", required=True))
    draft = await required_draft(call, room, payload_of(call))
    new = NewPost(draft, reply_of(call, room), files=linked_files(call, room, draft, is_keyed=key is not None))
    posted = await post(call.services, call.writer, room, new, key)
    await call.services.wait_applied(posted.id)  # A repeated post may have gone through another node.
    return answer_of(call, room_of_posted(call.services, room, posted), posted.id)


@method("chat.update", writes=True, errors={"not_author": "cant_update_message", "auth_open": "cant_update_message"})
async def _update(call: Call) -> Json:
    room, message_id = await call.message()
    await update(call, room, message_id, is_whole=False)
    answer = answer_of(call, room, message_id)
    return answer | {"text": answer["message"]["text"]}


@method("chat.getPermalink")
async def _get_permalink(call: Call) -> Json:
    room, message_id = await call.message("message_ts")
    return {"channel": call.text("channel"), "permalink": call.shapes.permalink(room, message_id)}


@method("chat.delete", writes=True, errors={"not_author": "cant_delete_message"})
async def _delete(call: Call) -> Json:
    room, message_id = await call.message()
    answer = _place(call, room, message_id)
    await delete(call.services, call.writer, room, message_id)
    return answer


async def update(call: Call, room: bytes, message_id: int, *, is_whole: bool) -> None:
    """`is_whole`: nothing of the old message stays."""
    if (found := stored_message(call.services, room, message_id)) is None:
        raise SlackError("message_not_found")
    draft = await updated_draft(call, room, found, is_whole=is_whole)

    async def read_draft() -> Draft:
        return draft

    await edit(call.services, call.writer, room, message_id, read_draft)
    await share_linked(call, room, message_id, draft)


async def share_linked(call: Call, room: bytes, message_id: int, draft: Draft) -> None:
    """An edit cannot add files, so those that it links to are posted in its thread."""
    if files := linked_files(call, room, draft):
        new = NewPost(Draft(""), Reply(message_id, thread_only=True), files=files)
        await post(call.services, call.writer, room, new)


async def destination(call: Call, channel: str) -> bytes:
    """The room of a channel's ID or name, or the direct room with a person. A post creates no room."""
    services = call.services
    await services.wait_current()
    state, session = services.replica.state, call.session
    if session.rooms is None:
        person = state.accounts.resolve(channel[1:]) if channel.startswith("@") else ids.account_of(state, channel)
        if person is not None and services.visibility.sees_person(session, person):
            return await open_direct(services, call.writer, lambda: [person.name])
    room = ids.room_of(channel)
    if room is None or not services.visibility.sees(session, room):  # A name in capitals may look like an ID.
        room = room_called(services, session, channel.removeprefix("#").encode())
    call.require_invited(await call.reach(room, caught_up=True, to_post=True))
    return room


def reply_of(call: Call, room: bytes) -> Reply | None:
    """The reply that `thread_ts` and `reply_broadcast` ask for."""
    if not (ts := call.text("thread_ts")):
        return None
    if (parent := parent_of(call.services.replica, room, ts)) is None:
        raise SlackError("thread_not_found")
    return Reply(parent, thread_only=not call.flag("reply_broadcast"))


def served_message(call: Call, room: bytes, message_id: int) -> Json | None:
    """None if it is gone, or the caller has lost the room."""
    if not call.services.visibility.sees(call.session, room):
        return None
    return None if (served := call.services.replica.message(room, message_id)) is None else orjson.loads(served)


def _place(call: Call, room: bytes, message_id: int) -> Json:
    replica = call.services.replica
    return {"channel": ids.channel_id(replica.state, room), "ts": message_ts(replica, room, message_id)}


def answer_of(call: Call, room: bytes, message_id: int) -> Json:
    """The call has succeeded, even if somebody has deleted the message since."""
    place, served = _place(call, room, message_id), served_message(call, room, message_id)
    gone = {"type": "message", "user": ids.user_id(call.session.account.id), "text": "", "ts": place["ts"]}
    return place | {"message": gone if served is None else call.shapes.message(room, served)}

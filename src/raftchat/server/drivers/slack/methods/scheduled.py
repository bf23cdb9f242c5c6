"""`chat.scheduleMessage`, `chat.deleteScheduledMessage` and `chat.scheduledMessages.list`."""

from __future__ import annotations

from itertools import islice

from raftchat.chat.schedule.rows import Item
from raftchat.server.core.actions import scheduling
from raftchat.server.core.actions.new_post import NewPost
from raftchat.server.core.http.query import whole_number
from raftchat.server.core.views.slack_ts import microseconds
from raftchat.server.drivers.slack import ids
from raftchat.server.drivers.slack.cursors import cursor_of, limit_of, next_cursor
from raftchat.server.drivers.slack.drafts import linked_files, payload_of, required_draft
from raftchat.server.drivers.slack.errors import SlackError
from raftchat.server.drivers.slack.methods.chat import destination, reply_of
from raftchat.server.drivers.slack.shapes import Json
from raftchat.server.drivers.slack.web_api import Call, method

_AHEAD_MAX_MS = 120 * 86_400_000
_PREFIX = "Q"


@method("chat.scheduleMessage", writes=True, restrictions=["post_at"])
async def _schedule(call: Call) -> Json:
    services, key = call.services, call.idempotency_key()
    if (at_ms := _time_ms(call, "post_at")) is None:
        raise SlackError("invalid_time")
    room = await destination(call, call.text("channel", required=True))
    if not 0 < (ahead_ms := at_ms - services.time_ms()) <= _AHEAD_MAX_MS:
        raise SlackError("time_too_far" if ahead_ms > 0 else "time_in_past")
    draft = await required_draft(call, room, payload_of(call), is_strict=True)
    new = NewPost(draft, reply_of(call, room), files=linked_files(call, room, draft, is_keyed=key is not None))
    id = await scheduling.schedule_message(services, call.writer, room, new, at_ms, key)
    author = call.shapes.author({"ID": id, "User": call.session.account.name})
    text = call.shapes.text(draft.text)
    return {
        "channel": ids.channel_id(services.replica.state, room),
        "scheduled_message_id": ids.encoded(_PREFIX, id),
        "post_at": at_ms // 1000,
        "message": {"type": "delayed_message", **author, "text": text, **call.shapes.parts(dict(draft.members), text)},
    }


@method("chat.deleteScheduledMessage", writes=True)
async def _cancel(call: Call) -> Json:
    id = ids.decoded(_PREFIX, call.text("scheduled_message_id", required=True))
    if id is None or id >= 1 << 63:
        raise SlackError("invalid_scheduled_message_id")
    await scheduling.cancel(call.services, call.writer, id)
    return {}


@method("chat.scheduledMessages.list")
async def _list(call: Call) -> Json:
    room, limit, state = (
        await call.room() if call.text("channel") else None,
        limit_of(call),
        call.services.replica.state,
    )
    oldest_ms, latest_ms = _time_ms(call, "oldest") or 0, _time_ms(call, "latest")
    if (after := whole_number(cursor_of(call) or "0")) is None:
        raise SlackError("invalid_cursor")

    def is_wanted(item: Item) -> bool:
        is_in_time = oldest_ms <= item.at_ms <= (latest_ms or item.at_ms)
        is_own = scheduling.may_see(call.session.rooms, item) and room in (None, item.key)
        return is_in_time and is_own and not (item.is_reminder or item.for_room or item.failure)

    items = list(islice(filter(is_wanted, state.schedule.rows.of_account(call.session.account.id, after)), limit + 1))
    shown = [
        {
            "id": ids.encoded(_PREFIX, item.id),
            "channel_id": ids.channel_id(state, item.key),
            "post_at": item.at_ms // 1000,
            "date_created": 0,
            "text": call.shapes.text(state.schedule.rows.content(item.id).message),
        }
        for item in items[:limit]
    ]
    return {"scheduled_messages": shown, **next_cursor(items[limit - 1].id if len(items) > limit else None)}


def _time_ms(call: Call, name: str) -> int | None:
    return None if (us := microseconds(call.text(name))) is None else us // 1000

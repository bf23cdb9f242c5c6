"""Scheduling messages and reminders, and changing them. `server/jobs/timer/` posts them."""

from __future__ import annotations

from typing import NamedTuple

import msgspec
import orjson

from raftchat.chat.errors import Refused
from raftchat.chat.files.attachments import sizes_of
from raftchat.chat.links.preview import if_linked
from raftchat.chat.messages.message import checked_text
from raftchat.chat.schedule.commands import Add, Cancel, Change, Content
from raftchat.chat.schedule.repeat import Repeat
from raftchat.chat.schedule.rows import Item
from raftchat.chat.schedule.schedule import FOR_ROOM_MAX, OWN_MAX, ROOM_GONE
from raftchat.languages.catalog import Catalog
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import require_current
from raftchat.server.core.access.rights import auth_open, require_all_rooms, require_room
from raftchat.server.core.actions import posting
from raftchat.server.core.actions.link_previews import within_file_limits
from raftchat.server.core.actions.new_post import Draft, NewPost, reply_to
from raftchat.server.core.actions.writers import Writer, commit_keyed, logged_in
from raftchat.server.core.files.storing import require_file_limits
from raftchat.server.core.http.problems import Kind, Problem, declare, refused_body
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.translation import Markdown, catalog_for, load_catalog_for

NOTE_MAX_CHARACTERS = 4000
_DAY_MS = 86_400_000

declare("scheduled_not_found", Kind(404, False, "It is not scheduled: it was sent or deleted, or is not yours."))
declare("scheduled_due", Kind(409, False, "Its time has come, and it is being sent."))
declare(
    "too_many_scheduled", Kind(409, False, "This account has {max:,} scheduled messages and reminders.", max=OWN_MAX)
)
declare(
    "too_many_reminders", Kind(409, False, "This room has {max} reminders. Stop one of them first.", max=FOR_ROOM_MAX)
)


class When(NamedTuple):
    """When something is posted next, and how it repeats."""

    at_ms: int
    repeat: Repeat | None = None
    counted_ms: int = 0
    """The clock reading from which `at_ms` was computed, or 0 if a person chose that time."""


def first_time(services: Services, repeat: Repeat, from_ms: int = 0, *, is_start: bool = False) -> When:
    """Return the rule's first occurrence that lies in the future, and not before `from_ms`.

    With `is_start`, the rule's interval is counted anew from there.
    """
    now_ms = max(services.replica.due_time_ms, services.time_ms())
    after_ms = max(now_ms, from_ms - 1)
    if is_start:
        repeat = repeat.starting_after(after_ms)
    # Only the day, because a request that is repeated with its idempotency key must make the same command.
    return When(repeat.next_ms(after_ms), repeat, now_ms - now_ms % _DAY_MS)


async def schedule_message(
    services: Services, writer: Writer, room: bytes, new: NewPost, at_ms: int, key: bytes | None
) -> int:
    """Check a post as if it were posted now, and keep it. Returns its ID. Raises Problem."""
    session = logged_in(writer)
    if new.is_urgent:
        raise Problem("urgent_not_scheduled")
    fields = orjson.loads(b"{%b}" % await posting.prepare(services, writer, room, new))
    content = msgspec.convert(
        {name: fields[name] for name in Content.__struct_encode_fields__ if name in fields}, Content
    )
    waiting_bytes = sum(sizes_of(content.files).values())
    # Retention does not count these files yet.
    if waiting_bytes and (
        services.replica.state.schedule.file_bytes(session.account.id) + waiting_bytes
        > max(services.config.unposted_max_bytes, waiting_bytes)
    ):
        raise Problem(
            "too_many_uploads",
            "Your scheduled messages hold too many files. Send or delete some first.",
            cause="scheduled_files",
        )
    return await commit_keyed(services, session, Add(session.account.id, at_ms, content).command(room), key)


async def remind_of_note(services: Services, writer: Writer, text: str, when: When, key: bytes | None) -> int:
    """Returns the reminder's ID. Raises Problem."""
    require_all_rooms(session := logged_in(writer))
    require_reminders(services)
    content = Content(_checked_note(services, text), repeat=when.repeat)
    add = Add(session.account.id, when.at_ms, content, counted_ms=when.counted_ms)
    return await commit_keyed(services, session, add.command(), key)


async def remind_room(services: Services, writer: Writer, room: bytes, text: str, when: When, key: bytes | None) -> int:
    """Check a room's reminder as if it were posted now, and keep it. Returns its ID. Raises Problem.

    It is posted in its writer's name. The cluster's own account must not lend its trust to anybody's links.
    """
    session, content = logged_in(writer), Content(_checked_note(services, text), repeat=when.repeat)
    words = await load_catalog_for(services.replica.state, session.account.id)
    new = NewPost(Draft(_room_reminder(words, content.message)))
    await posting.settle(services, writer, room, new)
    posting.check(services, writer, room, new)
    add = Add(session.account.id, when.at_ms, content, for_room=True, counted_ms=when.counted_ms)
    return await commit_keyed(services, session, add.command(room), key)


def _room_reminder(words: Catalog, note: str) -> str:
    """Write a room's reminder. All readers get the same message, so `words` is its writer's catalog."""
    heading = Markdown(words).t("<b>Reminder</b> that I set for this room")
    return f"⏰ {heading}\n{note}"


def require_reminders(services: Services) -> None:
    """They come as direct messages, which nobody can read with `--auth open`. Raises Problem."""
    if services.auth == "open":
        raise auth_open()


async def remind_of_saved(services: Services, writer: Writer, room: bytes, message_id: int, at_ms: int | None) -> None:
    """None removes the reminder. Raises Problem."""
    session = logged_in(writer)
    if at_ms is not None:
        await commit_account_change(
            services, session, Add(session.account.id, at_ms, Content(), message_id).command(room)
        )
    elif item := services.replica.state.schedule.rows.reminder_of(session.account.id, room, message_id):
        await cancel(services, writer, item.id)


async def change(
    services: Services, writer: Writer, id: int, when: When | None, text: str | None, room: bytes | None, *, once: bool
) -> None:
    """Change a scheduled message or a reminder. None keeps a value, and `once` ends a repetition. Raises Problem."""
    session, item = logged_in(writer), await _own_item(services, writer, id)
    content = services.replica.state.schedule.rows.content(id)
    if when and when.repeat and item.key and not item.for_room:
        raise Problem(
            "repeat_invalid", "Only the reminder of a note, or one for a room, can repeat.", cause="not_repeatable"
        )
    if item.failure and content.repeat and not (when or once):
        when = first_time(services, content.repeat, item.at_ms)
    if item.is_reminder and room is not None:
        raise Problem("room_invalid", "A reminder to yourself is not posted to a room.", kind="invalid_body")
    if room == item.key and not item.failure:
        room = None  # It stays where it is, so a reply stays one.
    if text is not None and (item.is_reminder or item.for_room):
        text = _checked_note(services, text)
    if not item.is_reminder:
        content = content if text is None else msgspec.structs.replace(content, message=text)
        if room is not None:
            require_room(session, room)
            content = Content(content.message, files=content.files, link_preview=content.link_preview)
        elif item.failure.decode() in ROOM_GONE:
            raise Problem(
                "room_not_found", "The room that this was written for is gone or public. Choose a room for it."
            )
        value = post_value_of(services, item._replace(key=room or item.key), content)
        text = text if item.for_room else orjson.loads(b"{%b}" % value)["Message"]
    at_ms, repeat, counted_ms = when or (None, None, 0)
    drops_preview = _loses_preview(services, content)
    given = Change(item.account, id, at_ms, text, repeat, once and bool(item.repeats), counted_ms, drops_preview)
    await commit_account_change(services, session, given.command(room or b""))


def _loses_preview(services: Services, content: Content) -> bool:
    """Whether to drop an edited scheduled message's preview because its link is gone."""
    is_linked = if_linked(content.link_preview, content.message, services.config.message_size_max_bytes)
    return bool(content.link_preview) and not is_linked


async def cancel(services: Services, writer: Writer, id: int) -> None:
    """Raises Problem."""
    item = await _own_item(services, writer, id)
    await commit_account_change(services, writer.session, Cancel(item.account, id).command())


def may_see(rooms: frozenset[bytes] | None, item: Item) -> bool:
    """Whether a token for these rooms has this item of its account."""
    return rooms is None or item.key in rooms


def will_come(services: Services, item: Item) -> bool:
    """Whether the writer of a room's reminder could post it at its time, by the rights of this moment."""
    account = services.replica.state.accounts.by_id[item.account]
    try:
        posting.check_as(services, account, item.key, NewPost(Draft("reminder")))
    except Problem:
        return False
    return not (account.disabled or account.has_ended(item.at_ms))


def post_value_of(services: Services, item: Item, content: Content) -> bytes:
    """The record's value of a scheduled message, by the rights of this moment. Raises Problem."""
    account = services.replica.state.accounts.by_id[item.account]
    if account.disabled:
        raise Problem("account_disabled")
    if item.for_room:
        content = Content(_room_reminder(catalog_for(services.replica.state, account.id), content.message))
    require_file_limits(services, item.key, content.files)
    members = {"Files": content.files, "Scheduled": item.id, "Confirm": content.confirm}
    members |= {"Layout": content.layout, "Fallback": content.fallback, "Source": content.source}
    preview = if_linked(content.link_preview, content.message, services.config.message_size_max_bytes)
    members["LinkPreview"] = within_file_limits(services, item.key, preview, content.files)
    new = NewPost(Draft(content.message, members=members), reply_to(content.reply_to, content.thread_only))
    return posting.check_as(services, account, item.key, new)


async def _own_item(services: Services, writer: Writer, id: int) -> Item:
    session = logged_in(writer)
    await services.wait_current()
    require_current(services, session)
    item = services.replica.state.schedule.rows.get(id)
    if item is None or item.account != session.account.id or not may_see(session.rooms, item):
        raise Problem("scheduled_not_found")
    return item


def _checked_note(services: Services, text: str) -> str:
    try:
        if len(text) > NOTE_MAX_CHARACTERS:
            raise Refused("message_too_long", f"A reminder has at most {NOTE_MAX_CHARACTERS:,} characters.")
        return checked_text(text, services.config, None)
    except Refused as refused:
        raise refused_body(refused) from None

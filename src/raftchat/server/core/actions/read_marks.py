"""Changing an account's record of a room, which is mostly its read mark."""

from __future__ import annotations

from itertools import batched

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.attention.rule import notify_to_store, room_read_id
from raftchat.chat.rooms.my_rooms import Mark, set_marks
from raftchat.config import Config
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.access.identity import require_current
from raftchat.server.core.access.rights import require_writable
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.core.views.unread import UnreadCounts

_MARK_EXTRA_BYTES = 200
"""More than a stored mark has besides its room's name, which escapes can double."""


async def change_record(services: Services, session: Session, key: bytes, mark: Mark) -> None:
    """Commit one mark, such as joining or leaving a public room. Raises Problem."""
    await services.wait_current()
    require_current(services, session)
    if (prepared := await prepare_mark(services, session, key, mark)) is not None:
        await commit_change(services, set_marks([prepared]))


async def prepare_mark(services: Services, session: Session, key: bytes, mark: Mark) -> Mark | None:
    """The mark as it is to be committed. None if the account has read that far already.

    The worker must have caught up with the leader. Raises Problem `token_read_only`, `room_not_found`.
    """
    require_writable(session)
    state = services.replica.state
    room, record = state.listed_room(key), state.my_rooms.record(mark.account, key)
    if room is None or not services.visibility.sees(session, key):
        raise room_not_found(key)
    if mark.notify is not None:
        mark = mark._replace(notify=notify_to_store(state, mark.account, key, mark.notify))
    if mark.read_id is not None and mark.read_id > room.last_id:
        # Messages that arrive while the mark waits are not read.
        mark = mark._replace(read_id=room.last_id)
    if (mark.read_id or 0) <= record.read_id and mark.only_reads:
        return None
    if mark.read_id is not None and not record.joined:
        # A room that was joined by a mention must stay when the mention is read.
        unread = await UnreadCounts.of(services).count(
            session.account, key, record.read_id, TimeSlices(services.clock_s)
        )
        mark = mark._replace(invited_by=unread.last_personal)
    return mark


async def keep_invitations(services: Services, session: Session) -> None:
    """Join the rooms that the account has joined only by an unread mention, before everything is marked as read.

    The worker must have caught up with the leader. Raises as `commit_change`.
    """
    state, account, slices = services.replica.state, session.account, TimeSlices(services.clock_s)
    marks = []
    state.my_rooms.read_ahead(account.id)
    for key in services.visibility.public_keys(session):
        if not (record := state.my_rooms.record(account.id, key)).joined:
            unread = await UnreadCounts.of(services).count(account, key, room_read_id(state, account.id, key), slices)
            if unread.last_personal > record.left_at:
                marks.append(Mark(account.id, session.id, key.decode(), joined=True))
        await slices.pause_if_due()
    for batch in batched(marks, marks_per_record(services.config), strict=False):
        await commit_change(services, set_marks(batch))


def marks_per_record(config: Config) -> int:
    return max(1, config.record_size_max_bytes // (2 * config.name_size_max_bytes + _MARK_EXTRA_BYTES))


def room_not_found(key: bytes) -> Problem:
    return Problem("room_not_found", f"There is no room {key.decode()!r}.")

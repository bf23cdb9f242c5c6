"""Derives an account's unread messages and mentions in a room from the log. Nothing is counted along or cached.

Does not know who may see the room.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable
from dataclasses import dataclass

import orjson

from raftchat.chat import rendering
from raftchat.chat.accounts import Account
from raftchat.chat.conversation.mentions import EVERYBODY
from raftchat.server.services.applying.replica import Replica

log = logging.getLogger(__name__)

UNREAD_MAX = 1_000
EXAMINED_MAX = 20_000
"""Messages per room, own and deleted ones included. A bot that never reads must not cost its whole history."""
_BLOCK_MIN, _BLOCK_MAX = 16, 256
_BLOCK_BYTES = 64 * 1024
_SLICE_S = 0.001


class TimeSlices:
    """Lets a long computation share the event loop."""

    def __init__(self, clock_s: Callable[[], float]) -> None:
        self._clock_s = clock_s
        self._until_s = clock_s() + _SLICE_S

    async def pause_if_due(self) -> None:
        """The state may have changed when this returns."""
        if self._clock_s() >= self._until_s:
            await asyncio.sleep(0)
            self._until_s = self._clock_s() + _SLICE_S


@dataclass(slots=True)
class Unread:
    messages: int = 0
    mentions: int = 0
    last_mention: int = 0
    """ID of the newest one. 0: none."""
    last_personal: int = 0
    """ID of the newest message that the account wrote, or that mentions it by name. 0: none."""


async def count_unread(replica: Replica, account: Account, key: bytes, read_id: int, slices: TimeSlices) -> Unread:
    """Count from the room's present last message back to `read_id`.

    The count ends near an unreadable message: one damaged room must not cost an account its list of rooms.
    """
    unread = Unread()
    try:
        await _count(unread, replica, account, key, read_id, slices)
    except Exception as error:
        log.error("Unread messages cannot be counted: %s", error, extra={"error": type(error).__name__})
        unread.messages = max(1, unread.messages)
    return unread


async def _count(
    unread: Unread, replica: Replica, account: Account, key: bytes, read_id: int, slices: TimeSlices
) -> None:
    state = replica.state
    room = state.room(key)
    if room is None or room.last_id <= read_id:
        return
    name = orjson.dumps(account.name)
    before, left, block = room.last_id + 1, EXAMINED_MAX, _BLOCK_MIN
    while left and unread.messages < UNREAD_MAX and state.room(key) is room:
        floor, limit = max(room.floor, read_id + 1), min(block, left)
        found = replica.reader.below(key, before, limit, floor) if floor < before else ()
        if not found:
            break
        if state.changes.in_room(key):
            live = [number for number in found if not state.changes.is_deleted(number)]
            count, page = len(live), rendering.render_with_edits(state.changes, replica.reader, live)
        else:
            count, page = len(found), replica.reader.page(found)
        if b'"Mentions"' in page or name in page:
            _count_each(unread, account, page)
        else:
            unread.messages = min(UNREAD_MAX, unread.messages + count)
        if len(found) < limit:
            break
        before, left = found[0], left - limit
        block = min(_BLOCK_MAX, block * 2) if len(page) < _BLOCK_BYTES else _BLOCK_MIN
        await slices.pause_if_due()


def _count_each(unread: Unread, account: Account, page: bytes) -> None:
    for message in reversed(orjson.loads(page)):
        number, mentions = message["ID"], message.get("Mentions", ())
        # Before there was the account, others may have posted under its name.
        if message["User"] == account.name and number > account.id:
            unread.last_personal = unread.last_personal or number
            continue
        unread.messages += 1
        by_name = account.name in mentions and number > account.id
        if by_name or any(name in EVERYBODY for name in mentions):
            unread.mentions += 1
            unread.last_mention = unread.last_mention or number
            if not unread.last_personal and by_name:
                unread.last_personal = number
        if unread.messages == UNREAD_MAX:
            return

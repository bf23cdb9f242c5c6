"""The limits of versions 0.1 and 0.2, which kept all rows in memory. They decide which of their entries had an effect.

They hold until `rules.ROWS_IN_TABLE` does. Those on edits and deletions are in `edit_quotas.py`.
"""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING

from raftchat.chat.migrations import rules

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

# Lower than today's limits of the same meaning
PINS_MAX = 100
REACTIONS_PER_MESSAGE_MAX = 2_000
PRIVATE_ROOMS_MADE_MAX = 1_000
DIRECT_ROOMS_OPENED_MAX = 2_000
INVITES_MAX = 1_000
HOOKS_MAX = 5_000
OWN_HOOKS_MAX = 200
ROOM_HOOKS_MAX = 50

# Without a limit today
AVATARS_MAX = 3_000
TOPICS_MAX = 20_000
"""Rooms that have a topic, or had one."""
PRIVATE_ROOMS_MAX = 100_000
"""The limit of private rooms, including direct ones."""
MEMBERS_MAX = 1_000_000
"""The limit of the members of all private and direct rooms together."""
RECORDS_MAX = 250_000
"""Records of rooms, such as read marks, of all accounts together."""
OWN_RECORDS_MAX = 10_000
CONVERSATION_ROWS_MAX = 5_000_000
"""The limit of the rows of reactions, pins and replies. Beyond it, pins are refused, and replies join no thread."""
ROWS_FOR_REACTIONS_MAX = 4_000_000
"""Reactions are refused earlier, so that they cannot use up the rows of threads."""
_INDEX_END = 1 << 47
"""From this index on, no pin or reply was stored, because their rows had 48 bits for a stamp."""


def follow_level(state: ChatState) -> None:
    """End the limits if the state's feature level has none."""
    if rules.ROWS_IN_TABLE.holds(state):
        for part in state.parts():
            part.has_old_limits = False
        state.changes.quotas = state.my_rooms.quota = None


def is_conversation_full(rows: int, index: int) -> bool:
    """Whether the entry at `index` lacks space for a pin or a reply, which are two rows each."""
    return rows + 2 > CONVERSATION_ROWS_MAX or index >= _INDEX_END


def why_no_space_for_members(rooms: int, members: int, *, is_new_room: bool) -> str | None:
    """The error code for a private room's new members, or None. `members` includes them, and `rooms` does not."""
    if is_new_room and rooms >= PRIVATE_ROOMS_MAX:
        return "too_many_private_rooms"
    return "too_many_members" if members > MEMBERS_MAX else None


class RecordQuota:
    """Counts the accounts' records of rooms."""

    def __init__(self) -> None:
        self._of_account: Counter[int] = Counter()
        self._total = 0

    def add(self, account: int, records: int) -> None:
        self._of_account[account] += records
        self._total += records

    def is_used_up(self, account: int) -> bool:
        return self._of_account[account] >= OWN_RECORDS_MAX or self._total >= RECORDS_MAX

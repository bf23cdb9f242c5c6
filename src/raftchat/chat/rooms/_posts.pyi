"""Counts posts in their rooms. Most commits need nothing else, and are applied here without running Python code."""

from collections.abc import Sequence

from raftchat.chat.entries import Run
from raftchat.chat.rooms.room import Room
from raftchat.chat.rooms.rooms import Rooms
from raftchat.chat.state import ChatState

def count_posts(rooms: Rooms, room: Room, run: Run) -> None:
    """Add a run of posts to its room's message count, size and ID range, and to the totals of all rooms."""

def are_rightful(state: ChatState, principals: Sequence[int], key: bytes, time_ms: int) -> bool:
    """Whether all these principals may write in the room up to this time. If not, the caller checks each entry."""

def apply_plain_posts(state: ChatState, runs: Sequence[Run], last_index: int, with_members: bool = False) -> bool:
    """Apply the next entries as `apply.advance` does, if all are posts that only need counting and cause no event.

    Otherwise change nothing, and return False. `runs`: the scan of those entries. `with_members`: also count
    replies and posts with files, whose members the caller then applies.
    """

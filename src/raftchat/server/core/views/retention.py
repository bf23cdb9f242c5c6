"""Retention as clients are shown it: what limits a room, and what a dry run would remove besides plain messages."""

from __future__ import annotations

from bisect import bisect_left
from collections import Counter
from collections.abc import Iterator
from typing import Any

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.retention.policy import Policy
from raftchat.chat.retention.retention import Plan, RoomLoss
from raftchat.chat.state import ChatState
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.time_slices import TimeSlices

LISTED_MAX = 1000
"""Rooms that a dry run lists by name."""
NOTABLE = {
    "Pinned": "Pinned messages.",
    "OpenTasks": "Open tasks, in rooms that you can read.",
    "ThreadStarts": "First messages of threads that keep replies. A placeholder takes their place.",
    "WithFiles": "Messages with files, which go with them.",
    "SavedByYou": "Messages that you have saved. What others have saved is never told.",
}
"""The kinds of removed messages that a dry run counts apart, with their descriptions."""
_NO_POLICY = Policy()


def limits_json(state: ChatState, key: bytes) -> dict[str, Any]:
    """What can remove a room's messages or files, for its readers. Empty if nothing does.

    Of the limits that count all rooms together it has no values, which would tell about other rooms.
    """
    own, cluster = state.policies.rooms.get(key, _NO_POLICY), state.policies.cluster or _NO_POLICY
    if own is cluster:
        return {}
    shared = {
        "messages": cluster.max_messages or cluster.max_bytes,
        "files": cluster.max_file_bytes,
        "rooms": cluster.max_rooms,
    }
    shown = {**own.effective(cluster).shown(cluster=False), "Shared": [name for name in shared if shared[name]]}
    return {name: limit for name, limit in shown.items() if limit}


async def dry_run_json(services: Services, session: Session | None, plan: Plan) -> dict[str, Any]:
    """The answer of a dry run: at most `LISTED_MAX` rooms, the greatest losses first. It pauses for other requests."""
    shown, slices, totals = plan.to_json(), TimeSlices(services.clock_s), Counter[str]()
    for loss, room in zip(plan.rooms, shown["Rooms"], strict=True):
        counts = Counter[str]()
        for kind, count in _notable(services, session, loss):
            counts[kind] += count
            await slices.pause_if_due()
        room |= +counts
        totals += counts
    shown["Rooms"].sort(key=lambda room: (-room["Messages"], room["Name"]))
    shown["Truncated"] = plan.more or len(shown["Rooms"]) > LISTED_MAX
    del shown["Rooms"][LISTED_MAX:]
    return shown | totals


def _notable(services: Services, session: Session | None, loss: RoomLoss) -> Iterator[tuple[str, int]]:
    """Count the `NOTABLE` messages that a room would lose. Yield (kind, count) often, so that the caller can pause."""
    state, key, below = services.replica.state, loss.key, loss.below
    if (room := state.rooms.get(key)) is None:
        return
    floor = room.floor
    yield "Pinned", bisect_left(state.conversation.pins(key), below)
    if session is not None and services.visibility.sees(session, key):
        yield "SavedByYou", bisect_left(state.saved.in_room(session.account.id, key), below)
        for _ in state.tasks.rows.in_room(key, below, is_done=False):
            yield "OpenTasks", 1
    for _ in state.files.references.messages_below(key, below, floor):
        yield "WithFiles", 1
    for root, last_reply in state.threads.last_replies(key, floor, below):
        replies = state.conversation.replies(key, root) if last_reply >= below else ()
        yield "ThreadStarts", bool(replies) and replies[-1] >= below and not state.changes.is_deleted(root)

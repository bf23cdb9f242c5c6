"""Decides which of two histories of one cluster ends by itself. No I/O, no clock.

| history | ends by itself if |
|---|---|
| the former members' | they have not served all the time since the takeover, and nobody has written there since |
| the survivor's | the former majority never stopped serving, and the survivor is alone and has no more posts than it |

In all other cases, as with two survivors, both go on and alarm their administrators. The former members decide first,
and the survivor gives way only to their decision to go on. So the two never end each other.
"""

from __future__ import annotations

from collections.abc import Sequence
from enum import Enum, auto

from raftchat.datadir.cluster_view import ClusterView
from raftchat.datadir.histories import History, Holdings


class Fate(Enum):
    UNDECIDED = auto()
    ENDS = auto()
    GOES_ON = auto()
    NEVER_STOPPED = auto()
    """The history goes on, and its majority never stopped serving, so the survivor may yield to it."""


def last_common(ours: Sequence[int], theirs: Sequence[int]) -> int:
    """Return the latest epoch that both histories have been in, or 0."""
    return next((epoch for epoch in reversed(ours) if epoch in theirs), 0)


def of_former_member(own: History, fellows: Sequence[ClusterView], survivor: History, now_ms: int) -> Fate:
    """Decide whether a former member's history ends. A former member is one that a takeover has left behind.

    `fellows`: the other members of its epoch that answer.
    """
    side = [own, *(view.history for view in fellows)]
    epoch, age_ms = survivor.epochs[-1], survivor.forks[own.epochs[-1]].age_ms
    if any(each.goes_on.get(epoch) or (age_ms is not None and each.served_ms > age_ms) for each in side):
        return Fate.NEVER_STOPPED
    held = own.holds[epoch]
    # The former members may have served all along, and restarted in turn.
    if age_ms is None:
        was_used = bool(held.counts) or any(each.served_ms for each in side)
    else:
        was_used = bool(held.counts) and held.last_time_ms > now_ms - age_ms
    # A partial count may miss compacted entries, and a history that may hold data never ends by itself.
    was_used |= held.is_partial
    return Fate.GOES_ON if was_used or any(epoch in each.goes_on for each in side) else Fate.ENDS


def of_survivor(own: History, former: History, *, is_alone: bool) -> Fate:
    """Decide whether the survivor's history ends. `former`: the history of a member that was left behind."""
    epoch = own.epochs[-1]
    if epoch not in former.goes_on or epoch not in former.holds or former.presence != "running":
        return Fate.UNDECIDED
    held = own.holds[former.epochs[-1]]
    has_more = held.is_partial or posts(held) > posts(former.holds[epoch])
    return Fate.ENDS if former.goes_on[epoch] and former.served_ms and is_alone and not has_more else Fate.GOES_ON


def posts(held: Holdings) -> int:
    return held.counts.get("posts", 0)

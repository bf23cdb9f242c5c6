"""Notices that a single node runs at the address of a member of another cluster.

That happens if the node has lost its directory, and started while the others could not call it (`peers/callers.py`).
It gives up its new chat only if nobody has used that, and the caller proves the cluster key. Otherwise it keeps
running, and the caller's cluster reports the health problem `second_chat`.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
import time
from collections.abc import Awaitable, Callable
from math import inf

from raftchat import _log
from raftchat.chat.attention.push import KIND_PUSH
from raftchat.chat.cluster.domain import KIND_DNS_CHALLENGE, KIND_DOMAIN, KIND_RENEWAL
from raftchat.chat.cluster.domain_names import KIND_NAMES
from raftchat.chat.cluster.feature_level import KIND_LEVEL
from raftchat.chat.cluster.health import KIND_HEALTH
from raftchat.chat.cluster.offsite import KIND_OFFSITE
from raftchat.chat.cluster.restart_turns import KIND_TURN
from raftchat.chat.cluster.time_corrections import KIND_SET_TIME_BACK
from raftchat.chat.commands import KIND_NOOP, KIND_RETENTION
from raftchat.chat.files.bucket import KIND_BUCKET
from raftchat.chat.schedule.clock import KIND_TICK
from raftchat.console.logs import LogThrottle
from raftchat.datadir.identity import Identity, joined_by
from raftchat.datadir.ownership import Ask
from raftchat.peers.callers import WAIT_S
from raftchat.peers.handshake_messages import Call

log = logging.getLogger(__name__)

_LOG_INTERVAL_S = 3600.0
_PAUSE_S = 0.2
"""The shortest time between two calls that are examined."""
OWN_KINDS = (
    KIND_NOOP,
    KIND_LEVEL,
    KIND_RETENTION,
    KIND_DOMAIN,
    KIND_RENEWAL,
    KIND_DNS_CHALLENGE,
    KIND_NAMES,
    KIND_HEALTH,
    KIND_OFFSITE,
    KIND_PUSH,
    KIND_TICK,
    KIND_TURN,
    KIND_SET_TIME_BACK,
    KIND_BUCKET,
)
"""The kinds of entries that a new node writes by itself. Any other kind makes its chat count as used."""
_OWN_ENTRIES_MAX = 1000
"""A longer log counts as used without being read."""


def is_unused(entries: _log.Log) -> bool:
    """Whether this log has only what a node writes by itself: no message, account, room or second member."""
    count = entries.last_index
    return count <= _OWN_ENTRIES_MAX and sum(len(entries.find_kind(kind, 1)) for kind in OWN_KINDS) == count


class SecondChat:
    def __init__(self, identity: Identity, ask: Ask, is_unused: Callable[[], bool]) -> None:
        """`is_unused()`: whether nothing would be lost with this node's data."""
        self._identity = identity
        self._ask = ask
        self._is_unused = is_unused
        self._calls: asyncio.Queue[Call] = asyncio.Queue(1)
        self._caller, self._called_s = "", -inf
        self._log_throttle = LogThrottle(_LOG_INTERVAL_S, 2)

    def called(self, call: Call) -> None:
        """Note a call that has arrived while this node is the only member of its cluster."""
        if not call.is_proved:
            self._warn(call)  # Anybody may have sent it, so it must neither stop this node nor displace a real call.
            return
        self._caller, self._called_s = call.url, time.monotonic()
        with contextlib.suppress(asyncio.QueueFull):
            self._calls.put_nowait(call)

    def as_member(self) -> dict[str, str]:
        """Return `CalledBy` for `GET /raft`, if a node with the cluster key has called recently."""
        return {"CalledBy": self._caller} if time.monotonic() < self._called_s + 2 * WAIT_S else {}

    async def watch(self, rejoin: Callable[[Identity], Awaitable[None]]) -> None:
        """Call `rejoin` once the former cluster is found. It must refuse requests before its first `await`."""
        while True:
            call = await self._calls.get()
            if not self._is_unused():
                self._warn(call)
            elif (former := await self._identity_at(call.url)) is not None and self._is_unused():
                log.warning("This node gives up its new, unused chat: it is a member of the cluster at %s", call.url)
                await rejoin(former)
            await asyncio.sleep(_PAUSE_S)

    async def _identity_at(self, url: str) -> Identity | None:
        """This node's identity in the cluster at `url`. None: that does not answer, or has no such member."""
        try:
            view = await asyncio.to_thread(self._ask, url)
        except OSError, ValueError:
            return None
        node = self._identity.member_id
        return joined_by(view, node) if view.members.get(node) == self._identity.own_url else None

    def _warn(self, call: Call) -> None:
        if self._log_throttle.seen(call.is_proved, time.monotonic()) is not None:
            log.warning(
                "This may be a second chat: node %d at %s calls this node as a member of another cluster. If that "
                "node is yours, `raft-chat status` there says what to do",
                call.node,
                call.url,
            )

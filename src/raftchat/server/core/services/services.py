"""The bundle of services that routes are given, with helpers that wait until the state is recent enough."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field

from raftchat.config import Config
from raftchat.server.core.http.passwords import Passwords
from raftchat.server.core.http.problems import Problem, no_leader, unreadable, upgrade_pending
from raftchat.server.core.http.rate_limits import PostLimit
from raftchat.server.core.http.slow_clients import SlowClients
from raftchat.server.core.monitoring.counters import Counters
from raftchat.server.core.services.applying.replica import NotApplied, Replica
from raftchat.server.core.services.fanout.focus import Focuses
from raftchat.server.core.services.fanout.hub import Hub
from raftchat.server.core.services.faults import Faults
from raftchat.server.core.services.link.raft_link import RaftLink
from raftchat.server.core.services.read_queue import ReadQueue
from raftchat.server.core.services.signals import Signals
from raftchat.server.core.services.visibility import Visibility, auth_mode

_LEVEL_PAUSE_S = 0.05

BEHIND = "It is behind its leader: its disk is full, or it is too slow."
AWAITS_LEADER = "This node waits for a leader to set up or upgrade its data. Start the other nodes."


@dataclass(frozen=True, slots=True)
class Services:
    config: Config
    link: RaftLink
    replica: Replica
    hub: Hub
    focuses: Focuses
    signals: Signals
    visibility: Visibility
    searches: ReadQueue
    lists: ReadQueue
    """Of rooms and accounts. A page needs them to start, so they do not wait behind searches."""
    counters: Counters
    faults: Faults
    passwords: Passwords
    post_limit: PostLimit
    slow_clients: SlowClients
    pack: Callable[..., bytes]
    """`_log.pack`: kind, key, value, and meta if there is any → unstamped record."""
    room_of_segment: Callable[[bytes], bytes]
    """`query.segment_decoder`: raw path segment → key of the room. Raises Problem."""
    clock_s: Callable[[], float]
    """Monotonic seconds."""
    time_ms: Callable[[], int]
    """Time of day, milliseconds since 1970-01-01 UTC."""
    random_bytes: Callable[[int], bytes]
    """Cryptographically secure."""
    features: dict[type, object] = field(default_factory=dict)
    """Everything else. Ask `Feature.of` for it."""

    @property
    def auth(self) -> str:
        """The mode that applies now. Rules ask this, never `Config.auth`."""
        return auth_mode(self.replica, self.config)

    @property
    def node_urls(self) -> list[str]:
        """`https://n1.…` and so on, for the nodes that have a certificate under `--domain`."""
        return self.replica.state.domain.node_urls(self.config.domain) if self.config.domain else []

    @property
    def watches_guests(self) -> bool:
        """Whether an administrator could close the team at any moment, through any node.

        Then a guest's write first catches up with the leader, and a guest's message is marked as such.
        """
        return self.replica.state.accounts.admins > 0

    def counted(self) -> dict[str, int | float]:
        """All counters of this worker by name."""
        return self.counters.snapshot(
            answers_unread=self.slow_clients.cut_off,
            read_rounds=self.link.rounds,
            messages_delivered=self.hub.delivered,
            reads_waiting=self.searches.length + self.lists.length,
            sockets_open=len(self.hub),
            post_bytes_pending=self.link.pending.size_bytes,
        )

    def is_applied(self, index: int) -> bool:
        """Whether this worker can now answer a request that needs `index`."""
        replica = self.replica
        return replica.is_readable and replica.applied_index >= index and not replica.failed

    async def wait_applied(self, index: int) -> None:
        """Raises Problem: `unreadable`, `not_ready`, `not_applied`."""
        replica = self.replica
        if replica.failed:
            raise unreadable()
        with suppress(NotApplied):
            return await replica.wait_applied(index)
        if replica.failed:
            raise unreadable()
        if not replica.replayed:
            raise Problem("not_ready", AWAITS_LEADER if replica.awaits_level else "This node is still reading its log.")
        why = f"{BEHIND} Ask another one." if replica.behind else ""
        raise Problem(
            "not_applied", f"This node has applied entry {replica.applied_index}, not {index} yet. {why}".rstrip()
        )

    async def wait_readable(self, local: bool, min_index: int) -> None:
        """Wait until this worker may answer a read of the consistency that was asked for.

        Raises Problem: `no_leader`, and those of `wait_applied`.
        """
        index = min_index
        if not local:
            read_index = await self.link.read_index()
            if read_index == 0:
                raise no_leader()
            index = max(index, read_index)
        if not self.is_applied(index):
            await self.wait_applied(index)
        if not local:
            self.replica.caught_up = self.link.leader.ready

    async def wait_current(self) -> None:
        """Wait until this worker has applied all that was committed before now. Raises as `wait_readable`."""
        await self.wait_readable(local=False, min_index=0)

    async def catch_up_to_post(self) -> None:
        """Like `wait_current`, but without a round of its own while others post (`RaftLink.catch_up`)."""
        if not self.replica.caught_up:
            await self.wait_current()
            return
        index = await self.link.read_index(to_post=True)
        if index == 0:
            raise no_leader()
        if not self.is_applied(index):
            await self.wait_applied(index)

    @property
    def is_ready(self) -> bool:
        """Whether this node has a leader and follows it, as far as it knows."""
        return self.link.leader.ready and not self.replica.behind and not self.replica.failed

    async def keeps_up(self) -> bool:
        """Whether a leader confirms that this worker has everything."""
        try:
            await self.wait_current()
        except Problem:
            return False
        # A failed slice may be partly applied, and that part was not sent to any socket.
        return not self.replica.failed

    async def require_level(self, level: int) -> None:
        """Wait until all members support that feature level. Raises Problem `upgrade_pending`."""
        until_s = self.clock_s() + self.config.leader_wait_max_ms / 1000
        while self.replica.state.level < level:
            if self.clock_s() >= until_s:
                raise upgrade_pending()
            await asyncio.sleep(_LEVEL_PAUSE_S)

    async def wait_started(self, *, to_change: bool) -> None:
        """Wait until the log is replayed, so that names, rooms and rights are known.

        `to_change`: the request writes, so the worker must also catch up with a leader. Raises as `wait_current`.
        """
        if not self.replica.is_readable:
            await self.wait_applied(0)
        if to_change and not self.replica.caught_up:
            await self.wait_current()


def leads(services: Services) -> bool:
    """Whether this worker may do the leader's jobs: its node leads, and it has replayed the log."""
    return services.replica.replayed and services.is_ready and services.link.leads

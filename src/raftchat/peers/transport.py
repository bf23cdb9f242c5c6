"""The connections to the other members. A node sends on those it dialled and receives on those it accepted.

Sending never blocks and is best effort: a message that cannot be sent now is dropped, because Raft retries. `send`
reports the drop for callers that do not retry. Knows nothing of messages except which may be dropped first.
"""

from __future__ import annotations

import asyncio
import logging
import socket
from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from random import Random
from urllib.parse import urlsplit

from msgspec import Struct

from raftchat.config import FEATURE_LEVEL_OLDEST, Config
from raftchat.console.logs import LogThrottle
from raftchat.datadir.histories import History
from raftchat.maintenance.io_throttle import FlushTimes, IoThrottle, transfer_throttle
from raftchat.net.dialling import resolve
from raftchat.peers import handshake
from raftchat.peers._sending import SendQueues
from raftchat.peers.address_book import AddressBook, Announcement
from raftchat.peers.codec import AnyMessage, ParseBatch
from raftchat.peers.connection import BAD_FRAME, Incoming, Outgoing, connect, tune
from raftchat.peers.dialler import Dialler
from raftchat.peers.file_transfer import FileServer
from raftchat.peers.handshake_messages import ABANDONED, LOOKS_FOR_ITS_CLUSTER, Call
from raftchat.peers.join_port import JoinPort
from raftchat.peers.local_users import require_own_listener
from raftchat.peers.peer_port import LoopbackWarning
from raftchat.peers.security import PeerSecurity
from raftchat.peers.snapshot_sender import SnapshotSender, Source
from raftchat.peers.tls import Tls

log = logging.getLogger(__name__)

REFUSAL_LOG_INTERVAL_S = 60.0
REFUSALS_REMEMBERED = 256


class LocalNode(Struct):
    """What this node says about itself in handshakes."""

    cluster_id: str
    id: int
    members: Callable[[], Mapping[int, str]]
    """The URLs of the nodes of every configuration that may be in force."""
    url: str = ""
    epoch: int = 0
    members_at: Callable[[], int] = lambda: 0
    """The index of the last membership that is known to be committed."""
    describe: Callable[[], bytes] = lambda: b"{}"
    """The answer to `GET /raft/cluster`."""
    is_new: Callable[[], bool] = lambda: False
    """Whether it has no term and no entry."""
    joined_at: int = 0
    """An index at which it is a member at `url`. Its own log may not reach that far yet."""
    ended_epochs: tuple[int, ...] = ()
    """The epochs that `raft-chat recover` has ended."""


class PeerEvents(Struct):
    """What `Peers` reports. The first argument is the peer's id."""

    on_message: Callable[[int, AnyMessage], None]
    on_broken: Callable[[int], None]
    """Messages to or from the peer may have been lost."""
    on_snapshot_asked: Callable[[int, bool], bool]
    """As `SnapshotSender` calls it."""
    on_handshake: Callable[[int, bool], None] = lambda peer, is_new: None
    on_not_member: Callable[[int, int], None] = lambda peer, index: None
    """The peer says that this node is not a member as of that entry."""
    on_call: Callable[[Call], None] = lambda call: None
    """A node of another cluster expects its member here. While this node is new, another epoch counts too."""
    on_epoch_ended: Callable[[str], None] = lambda url: None
    """The node at this URL says that the cluster was recovered without this node."""
    on_history: Callable[[History], None] = lambda history: None
    """Called with the history that a node of another epoch has sent."""


class Peers(SendQueues):
    """All other members of the cluster."""

    _diallers: dict[int, Dialler]

    def __init__(
        self,
        config: Config,
        node: LocalNode,
        events: PeerEvents,
        random: Random,
        parse_batch: ParseBatch,
        snapshots: Source,
        new_throttle: Callable[[], IoThrottle] | None = None,
        security: PeerSecurity | None = None,
    ) -> None:
        """`new_throttle()` creates the rate limiter of a snapshot transfer."""
        super().__init__(config.peer_send_buffer_max_bytes)
        self._config = config
        self._node = node
        self._events = events
        self._random = random
        self._parse_batch = parse_batch
        self._snapshots = snapshots
        self._new_throttle = new_throttle or (lambda: transfer_throttle(config, FlushTimes()))
        self._security = security or PeerSecurity()
        self._process = random.getrandbits(59) | 1
        self._addresses = AddressBook(node.members, node.members_at)
        self._senders: set[SnapshotSender] = set()
        self._loop = asyncio.get_running_loop()
        self._servers: list[asyncio.Server] = []
        self._incoming: dict[int, Incoming] = {}
        self._handshaking: dict[Incoming, None] = {}
        """Connections whose handshake is pending, the oldest first."""
        self._all_incoming: set[Incoming] = set()
        self._refusals = LogThrottle(REFUSAL_LOG_INTERVAL_S, REFUSALS_REMEMBERED)
        self._loopback_warning = LoopbackWarning(node.url, [], authenticates=False)
        self._levels: dict[int, int] = {}
        """Highest feature level that each peer understands, by its last handshake."""
        self.file_server: FileServer | None = None
        self.join_port: JoinPort | None = None
        """Both are set once, before `start`."""

    async def start(self, listening: list[socket.socket]) -> None:
        """Accept on these sockets, and dial all members."""
        self._loopback_warning = LoopbackWarning(
            self._node.url,
            [str(sock.getsockname()[0]) for sock in listening],
            authenticates=self._security.authenticates,
        )
        for sock in listening:
            self._servers.append(await self._loop.create_server(self._accept, sock=sock))
        self.refresh()

    def refresh(self) -> None:
        """Follow the membership: dial new members, and disconnect those that have left or moved."""
        self._addresses.retain(self._incoming)
        members = {peer: url for peer, url in self._addresses.urls().items() if peer != self._node.id}
        for peer, dialler in list(self._diallers.items()):
            if members.get(peer) != dialler.url:
                dialler.stop()
                del self._diallers[peer]
        for peer, url in members.items():
            if peer not in self._diallers:
                self._diallers[peer] = Dialler(self, peer, url)
        for peer, connection in list(self._incoming.items()):
            if peer not in members:
                connection.abort()
        for sender in list(self._senders):
            if sender.peer not in members:
                sender.abort()

    def sending(self, peer: int) -> tuple[int, int] | None:
        """(bytes sent, total bytes) of the snapshot transfer to `peer`, or None."""
        for sender in self._senders:
            if sender.peer == peer and sender.total_bytes:
                return sender.sent_bytes, sender.total_bytes
        return None

    def connected(self, peer: int) -> bool:
        """Whether frames to it can be written now."""
        dialler = self._diallers.get(peer)
        return dialler is not None and dialler.connection is not None

    def differs_in(self, peer: int) -> str:
        """`key` or `cluster`, if the node at the peer's URL has another one. Otherwise empty."""
        return self._diallers[peer].differs_in if peer in self._diallers else ""

    def level(self, peer: int) -> int:
        """The peer's highest feature level by its last handshake; the oldest possible one before the first."""
        return self._levels.get(peer, FEATURE_LEVEL_OLDEST)

    def url(self, peer: int) -> str | None:
        """The URL of a member or guest, if known."""
        return self._addresses.urls().get(peer)

    async def close(self) -> None:
        """Write what is queued, and hang up."""
        self.flush()
        for server in self._servers:
            server.close()
        diallers = list(self._diallers.values())
        self._diallers.clear()
        for dialler in diallers:
            dialler.stop()
        for connection in list(self._all_incoming):
            connection.abort()
        for sender in list(self._senders):
            sender.abort()
        await asyncio.gather(*(dialler.task for dialler in diallers), return_exceptions=True)

    # Incoming

    def _accept(self) -> asyncio.Protocol:
        accepted = handshake.Accepted(
            self._node.cluster_id,
            self._node.id,
            self._node.members,
            self._node.members_at,
            self._node.describe,
            self._node.epoch,
            self._node.is_new,
            self._security.keys,
            self._security.nonce(),
            self._process,
            self._process_at,
            None if self.join_port is None else self.join_port.context,
            self._events.on_call,
            lambda peer: self._node.members().get(peer),
            self._node.ended_epochs,
            self._events.on_history,
        )
        connection = Incoming(
            self._config,
            accepted,
            self._parse_batch,
            self._welcome,
            self._events.on_message,
            self._lost,
            self._refused,
            self._take_over,
            self._loop,
            Tls(self._security.tls.accepts) if self._security.tls is not None else None,
        )
        self._all_incoming.add(connection)
        self._handshaking[connection] = None
        if len(self._handshaking) > self._config.peer_handshakes_max:
            self._loop.call_soon(self._limit_handshakes)
        return connection

    def _process_at(self, peer: int, announcement: Announcement | None) -> int:
        """The process that answers at the member's URL. It wins over any other that claims the same id."""
        if announcement is not None and self._addresses.has_moved(peer, announcement):
            return 0  # What answers at the former URL is a removed node that still runs.
        dialler = self._diallers.get(peer)
        return dialler.connection.peer_process if dialler is not None and dialler.connection is not None else 0

    def _limit_handshakes(self) -> None:
        """Abort the oldest pending handshake of the host that has most, so that no host can keep the others out."""
        hosts = Counter(connection.host for connection in self._handshaking)
        if hosts.total() > self._config.peer_handshakes_max:
            busiest, _ = hosts.most_common(1)[0]
            oldest = next(connection for connection in self._handshaking if connection.host == busiest)
            del self._handshaking[oldest]
            oldest.abort()

    def _welcome(self, connection: Incoming) -> None:
        self._handshaking.pop(connection, None)
        self._levels[connection.peer] = connection.peer_level
        self._events.on_handshake(connection.peer, connection.peer_is_new)
        before = self._incoming.get(connection.peer)
        self._incoming[connection.peer] = connection
        if before is not None:
            before.abort()
        if (announcement := connection.announcement) is not None:
            if announcement.url != self.url(connection.peer):
                fields = {"peer": connection.peer, "url": announcement.url}
                log.info("A node that knows a later membership has connected", extra=fields)
            self._addresses.announce(connection.peer, announcement)
            self.refresh()
        # Even without an earlier connection: the peer may have dropped answers meanwhile.
        self._events.on_broken(connection.peer)
        if dialler := self._diallers.get(connection.peer):
            dialler.hurry()

    def _lost(self, connection: Incoming) -> None:
        self._handshaking.pop(connection, None)
        self._all_incoming.discard(connection)
        if self._incoming.get(connection.peer) is connection:
            del self._incoming[connection.peer]
            self._events.on_broken(connection.peer)

    def _take_over(self, welcome: handshake.Welcome, transport: asyncio.Transport, tls: Tls | None) -> None:
        if welcome.target == handshake.SNAPSHOT:
            self._send_snapshot(welcome, transport, tls)
        elif welcome.target == handshake.JOIN:
            assert self.join_port is not None
            assert tls is not None
            self.join_port.take(transport, tls)
        else:
            assert self.file_server is not None
            self.file_server.take(welcome, transport, tls)

    def _send_snapshot(self, welcome: handshake.Welcome, transport: asyncio.Transport, tls: Tls | None) -> None:
        for other in list(self._senders):
            if other.peer == welcome.peer:
                other.abort()  # The peer has abandoned its earlier request.
        sender = SnapshotSender(
            self._config,
            self._snapshots,
            welcome,
            self._new_throttle,
            self._events.on_snapshot_asked,
            self._senders.discard,
        )
        self._senders.add(sender)
        sender.begin(transport, tls)

    def _refused(self, connection: Incoming, kind: str, reason: str) -> None:
        """Log a refusal at most once a minute for each host and kind, because a refused node keeps dialling."""
        more = self._refusals.seen((connection.host, kind), self._loop.time())
        if more is not None:
            extra: dict[str, object] = {"from": connection.address}
            if more:
                extra["refused_meanwhile"] = more
            if kind == BAD_FRAME:
                extra["peer"] = connection.peer
                log.error("Closing the connection of a peer that sent a bad frame: %s", reason, extra=extra)
            else:
                level = logging.INFO if kind in (LOOKS_FOR_ITS_CLUSTER, ABANDONED) else logging.WARNING
                log.log(level, "Refused a connection to the peer port: %s", reason, extra=extra)

    # Outgoing

    async def dial(self, peer: int, url: str, found: Callable[[Sequence[str]], None]) -> Outgoing:
        """See `dialler.Connector.dial`."""
        parts = urlsplit(url)
        assert parts.hostname is not None, url
        tls = None
        if self._security.wants_tls(parts.scheme):
            assert self._security.tls is not None
            tls = Tls(self._security.tls.dials, parts.hostname)
        dialled = handshake.Dialled(
            self._node.cluster_id,
            self._node.id,
            peer,
            parts.netloc,
            url=self._node.url,
            members_at=max(self._node.members_at(), self._node.joined_at),
            epoch=self._node.epoch,
            is_new=self._node.is_new(),
            keys=self._security.keys,
            nonce=self._security.nonce(),
            process=self._process,
        )
        port, timeout_s = parts.port or 80, self._config.peer_handshake_timeout_ms / 1000
        async with asyncio.timeout(timeout_s):
            addresses = await resolve(parts.hostname, port)
            found(addresses)
            self._loopback_warning.found(peer, addresses, self._loop.time())
            transport, connection = await connect(
                self._loop, lambda: Outgoing(dialled, self._loop, tls), addresses, port, timeout_s
            )
            try:
                tune(transport, 2 * self._config.election_timeout_ms)
                if not self._security.authenticates:
                    require_own_listener(transport.get_extra_info("socket"))
                await connection.welcomed
            except BaseException:
                transport.abort()
                raise
        self._levels[peer] = connection.peer_level
        self._events.on_handshake(peer, connection.peer_is_new)
        return connection

    def broken(self, peer: int) -> None:
        self._events.on_broken(peer)

    def not_member(self, peer: int, index: int) -> None:
        """Report a peer's claim that this node was removed, unless another member still accepts this node."""
        others = [dialler for other, dialler in self._diallers.items() if other != peer]
        if all(dialler.connection is None for dialler in others):
            self._events.on_not_member(peer, index)

    def epoch_ended(self, url: str) -> None:
        self._events.on_epoch_ended(url)

    def redial_delay_s(self, attempt: int) -> float:
        """Doubles with each attempt, up to the maximum; the jitter keeps nodes from dialling in step."""
        low, high = self._config.peer_redial_min_ms, self._config.peer_redial_max_ms
        return min(high, low << min(attempt, 20)) * self._random.uniform(0.5, 1.0) / 1000

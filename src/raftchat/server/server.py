"""The life cycle of a worker: builds and connects its services, runs uvicorn, and shuts down in order."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import logging
import os
import socket
import time
from collections.abc import Awaitable, Callable
from datetime import UTC, datetime
from functools import partial
from importlib.resources.abc import Traversable
from typing import Any, Protocol

import msgspec

from raftchat._log import CorruptLog, suspects
from raftchat.chat.state import ChatState
from raftchat.config import Config
from raftchat.datadir import failing_disk, table_files
from raftchat.datadir.errors import CorruptFile
from raftchat.datadir.ownership import snapshots_directory
from raftchat.datadir.snapshot import newest_tables
from raftchat.ipc import heap
from raftchat.ipc.cluster_time import ClusterTime, wall_ms
from raftchat.ipc.event_loop import serve_socket
from raftchat.ipc.frames import Hello
from raftchat.net.certificates import BadCertificate, Renewable, renewed_server_context, server_context
from raftchat.server.admin_listener import AdminListener
from raftchat.server.app import App
from raftchat.server.core.bot_endpoints.secrets import SigningSecrets
from raftchat.server.core.files.worker_files import WorkerFiles
from raftchat.server.core.http.passwords import Passwords
from raftchat.server.core.http.query import segment_decoder
from raftchat.server.core.http.rate_limits import PostLimit
from raftchat.server.core.http.slow_clients import SlowClients
from raftchat.server.core.monitoring.counters import Counters, Sums
from raftchat.server.core.services.applying.replica import Reader, Replica
from raftchat.server.core.services.audit_log import log_actions
from raftchat.server.core.services.bot_calls import BotCalls
from raftchat.server.core.services.fanout.focus import Focuses
from raftchat.server.core.services.fanout.hub import Hub
from raftchat.server.core.services.faults import Faults
from raftchat.server.core.services.feature import start_features
from raftchat.server.core.services.link.pending import PendingPosts
from raftchat.server.core.services.link.raft_link import Listener, RaftLink
from raftchat.server.core.services.read_queue import ReadQueue
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.signals import Signals
from raftchat.server.core.services.trusted_time import wait_until_stamps_are_safe
from raftchat.server.core.services.visibility import Visibility
from raftchat.server.drivers.admission import Admissions
from raftchat.server.drivers.fast_path.http_protocol import HttpProtocol
from raftchat.server.drivers.oidc.refreshing import Refreshing
from raftchat.server.drivers.routes.health import Probes
from raftchat.server.drivers.routes.team.invite_links import announce_setup
from raftchat.server.drivers.slack.http_mode.sending import HttpBots
from raftchat.server.drivers.websocket.frames import HeartbeatFrame
from raftchat.server.http_server import HttpServer
from raftchat.server.jobs.audit_expiry import AuditExpiry
from raftchat.server.jobs.call_lines import CallLines
from raftchat.server.jobs.closing import Closing
from raftchat.server.jobs.domain.http_port import HttpPort
from raftchat.server.jobs.domain.https_port import HttpsPort
from raftchat.server.jobs.domain.ordering import Ordering
from raftchat.server.jobs.file_texts import FileTextJob
from raftchat.server.jobs.health.watch import HealthWatch
from raftchat.server.jobs.link_previews import LatePreviews
from raftchat.server.jobs.mail.mails import Mails
from raftchat.server.jobs.moving import Moving
from raftchat.server.jobs.outage.alarm import Alarm
from raftchat.server.jobs.outage.ping import Pinging
from raftchat.server.jobs.outgoing.hooks import OutgoingHooks
from raftchat.server.jobs.outgoing.sender import Sender
from raftchat.server.jobs.purging import Purging
from raftchat.server.jobs.push.devices import Devices
from raftchat.server.jobs.reachability.watch import Reachability
from raftchat.server.jobs.renaming import Renaming
from raftchat.server.jobs.restart_turns.keeper import TurnKeeper, TurnWatch
from raftchat.server.jobs.timer.accounts import AccountDuties
from raftchat.server.jobs.timer.answers import AnswerDuties
from raftchat.server.jobs.timer.handovers import HandoverNotices
from raftchat.server.jobs.timer.nudges import NudgeSender
from raftchat.server.jobs.timer.tasks import TaskNotices
from raftchat.server.jobs.timer.timer import Timer
from raftchat.server.jobs.trash_expiry import TrashExpiry
from raftchat.server.jobs.urgent import Ringing

log = logging.getLogger(__name__)

_SWEEP_INTERVAL_S = 1.0
_SWEEPS_PER_INDEX_CHECK = 600
"""A check reads the entries of all rooms in a segment, which a page of messages cannot afford each time."""
_SWEEPS_PER_TRIM = 10
"""What a crowd of clients has used while it connected is returned to the system."""


class _Job(Protocol):
    async def run(self) -> None: ...


_OF_ONE_WORKER: dict[Callable[[Services], _Job], str] = {
    Purging: "deleting an account's messages",
    Moving: "moving messages",
    Renaming: "renaming an account in its messages",
    Refreshing: "renewing sign-ons",
    HealthWatch: "checking the cluster's health",
    Alarm: "watching for outages",
    Pinging: "pinging the monitor",
    Reachability.of: "checking the public addresses",
    TrashExpiry: "emptying the trash",
    Closing: "closing the team for --auth required",
    AuditExpiry: "removing old audit records",
    Timer: "posting what is scheduled",
    AccountDuties: "ending access and posting security alerts",
    HandoverNotices: "posting notices about handovers",
    TaskNotices: "posting notices about tasks",
    AnswerDuties: "ending abandoned answers",
    NudgeSender: "reminding those who have not answered",
    LatePreviews: "adding previews of links",
    FileTextJob: "reading the text of files",
    CallLines: "writing the lines of calls",
    Ringing: "ringing for urgent messages",
    Ordering: "ordering certificates",
    HttpPort: "serving port 80",
    TurnWatch: "ending turns to restart",
    SigningSecrets.of: "storing signing secrets",
}
"""The background tasks of a node's primary worker, and what each is doing, for `Faults`."""
_SENDING = "sending hooks, pushes and mails"
_COPYING = "keeping files in the bucket"
_WRITING_UNASKED = (
    Purging,
    Moving,
    Renaming,
    Refreshing,
    HealthWatch,
    AccountDuties,
    HandoverNotices,
    TaskNotices,
    AnswerDuties,
    NudgeSender,
    LatePreviews,
    FileTextJob,
    CallLines,
    Ringing,
    Ordering,
    TurnWatch,
    Closing,
)
"""Tasks that write without a client's request, and so wait after a start with a doubted clock, as the sender does.
The timer, the trash and the audit log check the clock at each step instead."""


class WorkerServer:
    def __init__(
        self,
        config: Config,
        *,
        open_reader: Callable[[str], Reader],
        load_state: Callable[[str], ChatState],
        pack: Callable[..., bytes],
        web: Traversable,
        clock_s: Callable[[], float] = time.monotonic,
        time_ms: Callable[[], int] = wall_ms,
        random_bytes: Callable[[int], bytes] = os.urandom,
        tls: tuple[str, str] | None = None,
        is_primary: bool = True,
        sums: Sums | None = None,
        read_vitals: Callable[[], dict[str, Any]] = dict,
        counts_downtime: bool = False,
        start_id: str = "",
    ) -> None:
        """Must be called in the event loop that will run the worker. Raises BadCertificate.

        `open_reader(log directory)` and `pack` come from `_log`. `load_state(path)` reads a snapshot. `tls`: paths of
        certificate and key, or None for plain HTTP. `is_primary`: this is the node's one worker that logs the actions
        of administrators and owners, and runs the leader's sender. `sums`: counters shared by all workers, if several.
        `counts_downtime`: `time_ms` is the clock that stamps this node's entries. `start_id`: see `TurnKeeper`.
        """
        self._tls = tls
        self._tls_context = Renewable.of(server_context(*tls)) if tls is not None else None
        self.error: Exception | None = None
        self._config = config
        self._time = ClusterTime(time_ms)
        self._loop = asyncio.get_running_loop()
        pending = PendingPosts()
        self._hub = Hub()
        counters = Counters()
        self._faults = faults = Faults(counters, clock_s, self._send_fault)
        self._replica = replica = Replica(
            config, self._loop, clock_s, open_reader, load_state, pending, self._hub, faults, self._fail, self._announce
        )
        self._link = RaftLink(config, self._loop, pending, self._listener())
        self._counts_downtime = counts_downtime
        if counts_downtime:
            self._count_downtime()
        self._signals: Signals = Signals(self._link, replica)
        self._sent: dict[str, int | float] = {}
        self._reported_indexes: set[int] = set()
        self._sums = sums or Sums()
        self._services = services = self._make_services(counters, pack, clock_s, random_bytes)
        bots = HttpBots(services)
        self._sender = Sender(services, [OutgoingHooks(services), Devices(services), bots, Mails(services)])
        if is_primary:
            log_actions(replica)
        self._is_primary = is_primary
        app = App(services, web, Probes(services, self._sums, read_vitals))
        self._server = HttpServer(services, app, self._announce, self._tls_context)
        self._features = start_features(services)
        BotCalls.of(services).by_http = bots.take_call
        if start_id:
            TurnKeeper.of(services).start_id = start_id
        self._stopping = False
        self._snapshots = ""
        self._adopted_index = 0

    def _make_services(
        self,
        counters: Counters,
        pack: Callable[..., bytes],
        clock_s: Callable[[], float],
        random_bytes: Callable[[int], bytes],
    ) -> Services:
        config, replica = self._config, self._replica
        focuses = Focuses(replica)
        self._hub.readers = focuses.readers
        return Services(
            config=config,
            link=self._link,
            replica=replica,
            hub=self._hub,
            focuses=focuses,
            signals=self._signals,
            visibility=Visibility(replica, config.auth),
            searches=ReadQueue(config, counters, clock_s, config.searches_max, "search_busy"),
            lists=ReadQueue(config, counters, clock_s, config.lists_max, "lists_busy"),
            counters=counters,
            faults=self._faults,
            passwords=Passwords(config),
            post_limit=PostLimit(config, clock_s),
            slow_clients=SlowClients(config),
            pack=pack,
            room_of_segment=segment_decoder(config),
            clock_s=clock_s,
            time_ms=self._time.now_ms,
            random_bytes=random_bytes,
        )

    def _listener(self) -> Listener:
        """The signals and the services need the link, so they are looked up late."""
        replica = self._replica
        return Listener(
            hello=self._on_hello,
            segment=replica.add_segment,
            indexed=replica.use_index,
            dropped=replica.drop_prefix,
            commit=replica.commit,
            leader=replica.leader_is,
            signal=lambda payload: self._signals.received(payload),
            iterate=replica.advance,
            lost=self._on_lost,
            join=lambda context, request: Admissions.of(self._services).answer(context, request),
            time=self._on_time,
        )

    def _on_time(self, offset_ms: int | None) -> None:
        is_first, self._time.offset_ms = self._time.offset_ms is None, offset_ms
        if is_first and self._counts_downtime:  # The start was dated by this node's clock alone.
            self._count_downtime()

    def _count_downtime(self) -> None:
        self._replica.count_downtime(self._time.now_ms, lambda: self._link.leads)

    async def serve(
        self, http: list[socket.socket], ipc: socket.socket, url: str = "", admin: AdminListener | None = None
    ) -> None:
        """Serve until SIGTERM, or until the Raft process ends or the log is unreadable. The last two set `error`.

        `url`: the node's address, given to the one worker that logs the setup link.
        """
        self._loop.set_exception_handler(self._faults.on_loop_error)
        await serve_socket(lambda: self._link, ipc)
        jobs: dict[str, Callable[[], Awaitable[None]]] = {
            "doing periodic work": self._sweep,
            "sending heartbeats": self._send_heartbeats,
            "serving port 443": HttpsPort(self._services, self._server).run,
        }
        if self._is_primary:
            jobs[_SENDING] = self._sender.run
            jobs |= {doing: job(self._services).run for job, doing in _OF_ONE_WORKER.items()}
            unasked = [_SENDING, *(_OF_ONE_WORKER[job] for job in _WRITING_UNASKED)]
            if self._config.files_bucket:
                from raftchat.server.jobs.bucket.job import BucketWork  # Imported late: few nodes have the option.

                jobs[_COPYING] = BucketWork(self._services).run
                unasked.append(_COPYING)
            if self._counts_downtime:
                for doing in unasked:
                    jobs[doing] = partial(self._once_stamps_are_safe, doing, jobs[doing])
        else:
            jobs[_OF_ONE_WORKER[HealthWatch]] = partial(HealthWatch(self._services).run, is_deputy=True)
        if admin is not None:
            jobs["serving the admin socket"] = partial(admin.run, self._server.serve_admin)
        if url:
            jobs["logging the setup link"] = partial(announce_setup, self._services, url)
        tasks = [self._loop.create_task(self._keep_running(doing, job)) for doing, job in jobs.items()]
        try:
            await self._server.serve(sockets=http)
        finally:
            self._stopping = True
            for task in tasks:
                task.cancel()
            self._send_counters()
            self._services.passwords.close()
            self._link.close()
            self._replica.close()

    async def _once_stamps_are_safe(self, doing: str, job: Callable[[], Awaitable[None]]) -> None:
        await wait_until_stamps_are_safe(self._services, doing)
        await job()

    def stop(self) -> None:
        """Stop as on SIGTERM."""
        self._server.stop()

    def stop_for_good(self) -> None:
        """Stop as on REMOVED_SIGNAL: WebSockets are told that this node will not come back."""
        self._server.stop_for_good()

    def reload(self) -> None:
        """Handle SIGHUP: reload the certificate files for new connections."""
        if self._tls is None or self._tls_context is None:
            return
        try:
            self._tls_context.current = renewed_server_context(*self._tls, datetime.now(UTC))
        except BadCertificate as error:
            log.error("The certificate stays as it was: %s", error)

    # From the link and the replica

    def _on_hello(self, hello: Hello) -> None:
        self._replica.open(hello.log_directory, hello.epoch, hello.cluster_id, hello.snapshot)
        WorkerFiles.of(self._services).open(hello.log_directory)
        self._snapshots = snapshots_directory(os.path.dirname(hello.log_directory))

    def _announce(self) -> None:
        """Report that the worker serves, once its sockets are open and the log is replayed."""
        if self._server.started and self._replica.replayed:
            log.info("Serving", extra={"applied": self._replica.applied_index, "rooms": len(self._replica.state.rooms)})
            self._link.send_serving()

    def _on_lost(self, error: Exception | None) -> None:
        if self._stopping:
            return
        if error is not None and not isinstance(error, ConnectionError):
            self._fail(error)
        elif self.error is None:
            # The Raft process logs its own reason, which need not be a fault: it also restarts to install a snapshot.
            log.info("Stopping this worker: the Raft process has ended")
            self.error = ConnectionError("the Raft process closed the connection")
            self._server.stop()

    def _fail(self, error: Exception) -> None:
        if self.error is None:
            self.error = error
            self._send_suspects()
            log.error("This worker must end: %s", table_files.explained(error), extra={"error": type(error).__name__})
        self._server.stop()

    def _send_fault(self, summary: str) -> None:
        self._link.send_fault(summary)

    # Periodic tasks

    async def _keep_running(self, doing: str, job: Callable[[], Awaitable[None]]) -> None:
        """Run a background task, and start it again if it raises. A damaged file of the table ends the worker."""
        try:
            await self._faults.keep_running(doing, job, is_fatal=table_files.is_damage)
        except CorruptLog as damage:
            self._fail(damage)

    def tick(self) -> None:
        """Run each feature's periodic work, and contain its errors. Raises CorruptLog for a damaged table file."""
        for feature in self._features:
            try:
                feature.tick()
            except Exception as error:
                if table_files.is_damage(error):
                    raise
                self._faults.note(f"doing the periodic work of {type(feature).__name__}", error)
                feature.recover()

    async def _sweep(self) -> None:
        for sweeps in itertools.count(1):
            await asyncio.sleep(_SWEEP_INTERVAL_S)
            self.tick()  # First, because it closes the sockets of expired logins, and any later step may raise.
            if sweeps % _SWEEPS_PER_INDEX_CHECK == 0:
                self._replica.expire_checks()
            if sweeps % max(1, round(self._config.unreadable_retry_ms / 1000 / _SWEEP_INTERVAL_S)) == 0:
                failing_disk.retry_mapped_pages()  # A read error may have passed.
            if sweeps % _SWEEPS_PER_TRIM == 0:
                heap.trim()
            now_s = self._loop.time()
            for connection in list(self._server.server_state.connections):
                if isinstance(connection, HttpProtocol):
                    connection.expire(now_s)
            self._send_counters()
            self._send_bad_indexes()
            self._send_suspects()
            await self._adopt_table_files()

    async def _adopt_table_files(self) -> None:
        """Free the memory of the changes that a new snapshot's files have."""
        state = self._replica.state
        if not self._snapshots or not (state.table.memory_bytes or state.table.runs):
            return
        after = max(self._adopted_index, self._replica.snapshot_index)
        # The snapshot may have been replaced meanwhile. Its damage is for the Raft process to report.
        with contextlib.suppress(CorruptFile, CorruptLog, OSError):
            found = await asyncio.to_thread(
                newest_tables, self._snapshots, after, state.applied_index, state.table.runs
            )
            if found is not None:
                state.table.adopt(*found)
                self._adopted_index = found[1]

    async def _send_heartbeats(self) -> None:
        """Send heartbeats, which assure listening clients that they miss nothing. A node that is cut off from its
        leader, or whose Raft process hangs, sends none, so its clients move to another node."""
        due_s = 0.0
        while True:
            await asyncio.sleep(due_s or self._config.socket_heartbeat_ms / 1000)
            if await self._services.keeps_up():
                due_s = 0.0
                self._hub.broadcast(msgspec.json.encode(HeartbeatFrame(self._replica.applied_index)))
            else:
                due_s = _SWEEP_INTERVAL_S

    def _send_bad_indexes(self) -> None:
        """Report each corrupt segment index once, until it has been replaced."""
        bad = set(self._replica.bad_indexes())
        for sequence in bad - self._reported_indexes:
            self._link.send_bad_index(sequence)
        self._reported_indexes = bad

    def _send_suspects(self) -> None:
        while suspects:
            self._link.send_suspect(suspects.pop())

    def _send_counters(self) -> None:
        counters = self._services.counted()
        if counters != self._sent:
            self._sent = counters
            self._sums.update(counters)
            self._link.send_counters(counters)

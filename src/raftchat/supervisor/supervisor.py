"""Starts the Raft process and the workers, and shuts them down in the right order.

A worker that exits is restarted, unless the log caused the exit. If the Raft process fails, the node ends. Children
inherit the listening sockets, so no connection is refused while a worker restarts. They also inherit the directory
lock, which is held until the last of them is gone.
"""

from __future__ import annotations

import asyncio
import contextlib
import dataclasses
import logging
import os
import resource
import signal
import socket
import sys
import time
from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from raftchat.config import CRASH_LOOP_MIN, Config
from raftchat.console.exits import CANNOT_START, CORRUPT, DONE, RUNTIME, Damaged, NodeFailed
from raftchat.datadir import crashes, removed
from raftchat.datadir.files import memory_file
from raftchat.datadir.lock import still_locks
from raftchat.ipc import control, damaged_table
from raftchat.ipc.child import COUNTED_BYTES, REMOVED_SIGNAL, ChildConfig, start_child
from raftchat.ipc.pulse import Pulse
from raftchat.ipc.transfer_progress import OnProgress
from raftchat.net.certificates import latest_expiry, renewed_server_context
from raftchat.peers.security import PeerFiles
from raftchat.supervisor import read_failures
from raftchat.supervisor.certificate_watch import CertificateWatch, WatchedCertificate
from raftchat.supervisor.credential_copies import CredentialCopies
from raftchat.supervisor.daily_backups import BACKUP_MODULE, run_daily_backups
from raftchat.supervisor.forks import Forks
from raftchat.supervisor.repair_attempt import RepairAttempt
from raftchat.supervisor.service_manager import end_start_without_leader, notify
from raftchat.supervisor.worker_runner import Process, RaftGone, WorkerRunner, describe_exit

log = logging.getLogger(__name__)

RAFT_MODULE = "raftchat.node.raft_process"
WORKER_MODULE = "raftchat.server"
SHARED_MODULES = (
    "h11",
    "statistics",
    "uvloop",
    "raftchat.chat.apply",
    "raftchat.chat.retention.retention",
    "raftchat.chat.state",
    "raftchat.datadir.snapshot",
    "raftchat.search.query",
)
"""What the Raft process and the workers both need, and so is imported before they are forked. No such import may
start a thread, keep a file open or draw a random number."""
REEXEC_SIGNAL = signal.SIGUSR2
"""Stops the node as SIGTERM does, and then runs its command line again in the same process."""
DIRECTORY_CHECK_INTERVAL_S = 1.0
LOCAL_ADMIN_WARNING_INTERVAL_S = 3600.0


@dataclass(frozen=True, slots=True, kw_only=True)
class NodeSettings:
    """What a node needs to run. The sockets listen, the directory is prepared and locked."""

    node_id: int
    data_dir: str
    workers: int
    url: str
    """URL of the HTTP API, for the ready line."""
    http: list[socket.socket]
    peer: list[socket.socket]
    lock_fd: int
    config: Config
    log_format: str
    log_level: str
    environ: Mapping[str, str]
    worker_module: str = WORKER_MODULE
    announced: Callable[[], AbstractContextManager[Sequence[int]]] = lambda: contextlib.nullcontext(())
    """Announces the running node on this machine, and yields the descriptor of its admin socket, if any. Entered
    again at each restart, as the identity may have changed."""
    cluster: Sequence[str] = ()
    """The peer URLs of --cluster in id order; "" for a removed node. Empty: not compared."""
    peer_files: PeerFiles = field(default_factory=PeerFiles)
    shared: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    """What a server gets that joins by a token (`node/newcomers.py`), without the cluster key."""
    tls: tuple[str, str] | None = None
    """Paths of the HTTPS certificate and its key; None: plain HTTP."""
    on_progress: OnProgress | None = None
    """Draws a progress bar for a snapshot download; None: progress is logged."""
    forks: Forks = field(default_factory=Forks)
    """Processes that wait to become the first children."""
    start_id: str = field(default_factory=lambda: os.urandom(8).hex())
    """The random name of this run, by which a worker tells a restart of the node from its own."""


class Supervisor:
    def __init__(
        self,
        settings: NodeSettings,
        copies: CredentialCopies | None = None,
        damage: Damaged | None = None,
        admin_fds: Sequence[int] = (),
    ) -> None:
        """`copies`: every file that `settings` names for children; None: there are none. `damage`: what ended the
        last run. The Raft process tries to repair it before it opens the directory."""
        self._settings = settings
        self._admin_fds = list(admin_fds)
        self._repair = None if damage is None else RepairAttempt(damage, time.monotonic())
        self._copies = copies or CredentialCopies([])
        self._loop = asyncio.get_running_loop()
        self._channel, self._raft_channel = control.pair()
        self._sender = control.Sender(self._channel)
        self._counted = memory_file("raft-chat-counted")
        os.ftruncate(self._counted, settings.workers * COUNTED_BYTES)
        self._damage_fd = memory_file("raft-chat-damage")
        self._raft: Process | None = None
        self._raft_opened = self._raft_ready = False
        self._ready_sent = self._has_leader = False
        self._leader_wait: asyncio.Task[None] | None = None
        self._stopping = asyncio.Event()
        self._workers = [self._runner(number) for number in range(1, settings.workers + 1)]
        self._tasks: list[asyncio.Task[None]] = []
        self._watches: list[asyncio.Task[None]] = []
        self._reloading: asyncio.Task[None] | None = None
        """Never read: the reference keeps the task from being garbage-collected."""
        self._certificates = CertificateWatch(list(self._watched_certificates()))
        self._forced = asyncio.Event()
        self._handed_over = asyncio.Event()
        self._failure: NodeFailed | None = None
        self._stop_requested_s: float | None = None
        """When shutdown was requested, on the loop's clock."""
        self._stop_signal = signal.SIGTERM
        self._restart_requested = False
        self.reexecutes = False
        """After `run`: whether REEXEC_SIGNAL, and no other signal, has stopped the node."""

    async def run(self) -> int:
        """Run the node until it is told to end, or cannot go on. The exit code; raises NodeFailed."""
        for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP, REEXEC_SIGNAL):
            # With certificates, SIGHUP reloads them, as in other servers. Otherwise it means that the terminal closed,
            # and the node shuts down gracefully unless it runs under nohup. A service has no terminal.
            if number is signal.SIGHUP and (self._certificates.watched or "NOTIFY_SOCKET" in self._settings.environ):
                self._loop.add_signal_handler(number, self._certificates.reload)
            elif number is not signal.SIGHUP or signal.getsignal(number) is not signal.SIG_IGN:
                self._loop.add_signal_handler(number, self._on_signal, number)
        self._channel.setblocking(False)
        self._loop.add_reader(self._channel.fileno(), self._on_control)
        settings = self._settings
        try:
            fds = {"peer": [sock.fileno() for sock in settings.peer], "control": self._raft_channel.fileno()}
            try:
                self._raft = await self._start(RAFT_MODULE, role="raft", number=0, fds=fds)
            except OSError as error:
                raise NodeFailed(CANNOT_START, f"the Raft process could not be started: {error}") from error
            self._raft_channel.close()
            raft_ended = asyncio.create_task(self._raft.wait())
            self._tasks = [asyncio.create_task(worker.run()) for worker in self._workers]
            self._leader_wait = asyncio.create_task(
                end_start_without_leader(settings.config, settings.environ, lambda: self._is_starting_up)
            )
            self._watches = [
                self._leader_wait,
                asyncio.create_task(self._certificates.run()),
                asyncio.create_task(warn_of_local_admin(settings.config)),
                asyncio.create_task(self._watch_directory()),
            ]
            stopping = asyncio.create_task(self._stopping.wait())
            await asyncio.wait({raft_ended, stopping}, return_when=asyncio.FIRST_COMPLETED)
            if not raft_ended.done():
                if self._stop_requested_s is not None and not self._raft_opened:
                    return DONE  # The Raft process reads no messages yet, and has acknowledged nothing.
                await self._stop_gracefully(raft_ended)
            self._read_exit_messages()
            return self._exit_code()
        except NodeFailed as failure:
            if failure.code == RUNTIME:
                self._note_crash(0, str(failure))
            raise
        finally:
            await self._kill_all()
            if self._stop_requested_s is not None:
                log.info("Stopped", extra={"took_ms": round((self._loop.time() - self._stop_requested_s) * 1000)})

    @property
    def restarts(self) -> bool:
        """After `run`: whether the Raft process asked to restart all processes, for example to install a snapshot."""
        return self._restart_requested and self._stop_requested_s is None

    @property
    def _is_starting_up(self) -> bool:
        """Whether the start needs only time: the node opens its directory, or catches up with a leader."""
        return self._has_leader or not (self._raft_opened or self._repair)

    def may_repair(self, failure: NodeFailed | None) -> bool:
        """Whether this failure should lead to a restart with a repair."""
        if not isinstance(failure, Damaged) or self._stop_requested_s is not None:
            return False
        return self._repair is None or not self._repair.holds_back(failure, time.monotonic())

    def _exit_code(self) -> int:
        # A node that was about to restart for damage that it can run with may be stopped like any other.
        is_harmless = isinstance(self._failure, Damaged) and not self._failure.is_fatal
        if self._failure is not None and not (is_harmless and self._stop_requested_s is not None):
            raise self._failure
        assert self._raft is not None
        code = self._raft.returncode
        if code == DONE:
            return DONE
        if self._forced.is_set():
            return RUNTIME  # Nothing acknowledged is lost, but the shutdown was not graceful.
        if code == -signal.SIGBUS and (damage := read_failures.bus_error(self._settings.data_dir)):
            raise damage
        assert code is not None
        raise NodeFailed(code if code > 0 else RUNTIME, f"the Raft process {describe_exit(code)}")

    def _note_crash(self, worker: int, summary: str) -> None:
        """Record a crash for the cluster's health. `worker` is 0 if the whole node ends."""
        count = crashes.note(self._settings.data_dir, self._settings.config.crash_window_ms, summary)
        if worker == 1 and count >= CRASH_LOOP_MIN:
            with contextlib.suppress(OSError):
                control.send(self._channel, {"Type": "crash-loop"})

    # Children

    async def _start(self, module: str, *, role: str, number: int, fds: dict[str, Any]) -> Process:
        settings = self._settings
        tls = {"tls": settings.tls and [*map(self._copies.path_of, settings.tls)]}
        given = {"url": settings.url, "workers": settings.workers, "certificates": self._certificates_in_use()}
        given["start_id"] = settings.start_id
        given |= self._raft_settings() if role == "raft" else tls
        fds = {**fds, "lock": settings.lock_fd, "files": self._copies.fds}
        child = self._child(role, number, fds, given)
        return await settings.forks.start(module, child) or await start_child(module, child)

    def _child(self, role: str, number: int, fds: dict[str, Any], given: dict[str, Any]) -> ChildConfig:
        settings = self._settings
        return ChildConfig(
            role=role,
            number=number,
            node_id=settings.node_id,
            data_dir=settings.data_dir,
            parent_pid=os.getpid(),
            fds=fds,
            log_format=settings.log_format,
            log_level=settings.log_level,
            config=settings.config,
            settings=given,
        )

    def _begin_backups(self) -> None:
        # Without the directory's lock, so that a backup on a disk that hangs cannot prevent the node's next start.
        start = partial(start_child, BACKUP_MODULE, self._child("backup", 0, {}, {}))
        backups = run_daily_backups(self._settings.config, self._settings.data_dir, start)
        self._watches.append(asyncio.create_task(backups))

    def _certificates_in_use(self) -> dict[str, str]:
        peers, tls = self._settings.peer_files, self._settings.tls
        paths = {"tls-cert": tls[0] if tls else "", "peer-cert": peers.cert, "peer-ca": peers.ca}
        return {option: self._copies.path_of(path) for option, path in paths.items() if path}

    def _raft_settings(self) -> dict[str, Any]:
        files = dataclasses.asdict(self._settings.peer_files)
        peers = {name: self._copies.path_of(path) for name, path in files.items()}
        shared, key = self._settings.shared, {"cluster-key-file": peers["cluster_key"]} if peers["cluster_key"] else {}
        return {
            "peers": peers,
            "shared": {**shared, "files": {**shared.get("files", {}), **key}},
            "progress_bar": self._settings.on_progress is not None,
            "cluster": self._settings.cluster,
            "damage": self._repair and {"path": self._repair.damage.path, "is_fatal": self._repair.damage.is_fatal},
        }

    def _runner(self, number: int) -> WorkerRunner:
        return WorkerRunner(
            self._settings.config,
            number,
            self._stopping,
            self._start_worker,
            self._connect_worker,
            self._fail,
            lambda: self._ready_sent,
            partial(self._note_crash, number),
            Pulse(self._counted, number),
            partial(damaged_table.reported, self._damage_fd),
        )

    async def _start_worker(self, number: int, ipc: int) -> Process:
        fds = {"http": [sock.fileno() for sock in self._settings.http], "ipc": ipc, "counted": self._counted}
        fds["admin"], fds["damage"] = self._admin_fds, self._damage_fd
        return await self._start(self._settings.worker_module, role="worker", number=number, fds=fds)

    async def _connect_worker(self, number: int, ipc: int) -> None:
        try:
            await self._sender.send({"Type": "worker", "Number": number}, ipc)
        except ConnectionError as error:
            raise RaftGone from error

    # Control messages

    def _on_control(self) -> None:
        try:
            received = control.receive(self._channel)
        except BlockingIOError:
            return
        except OSError:
            received = None
        if received is None:
            self._loop.remove_reader(self._channel.fileno())
            return
        message, _ = received
        match message["Type"]:
            case "opened":
                self._raft_opened = True
            case "leader":
                self._has_leader = message["IsKnown"]
            case "ready":
                self._raft_ready = True
            case "serving":
                self._workers[message["Number"] - 1].serving = True
            case "handed-over":
                self._handed_over.set()
            case "receiving" if self._settings.on_progress is not None:
                self._settings.on_progress(message["Here"], message["Total"], message["Left"])
            case "removed":
                self._removed(message["Index"])
            case "damaged":
                damage = Damaged(f"{message['Path']} is damaged", message["Path"], is_fatal=False)
                if self.may_repair(damage) and not self._stopping.is_set():
                    self._fail(damage)
            case "restart" | "failed" | "repaired":
                self._on_exit_message(message)
        if not self._ready_sent and self._raft_ready and all(worker.serving for worker in self._workers):
            self._ready_sent = True
            if self._leader_wait is not None:
                self._leader_wait.cancel()
            # One write: print() may write the newline separately, after another process's output.
            sys.stdout.write(f"raft-chat: node {self._settings.node_id} is ready on {self._settings.url}\n")
            sys.stdout.flush()
            notify(f"READY=1\nSTATUS=Serving on {self._settings.url}\nMAINPID={os.getpid()}", self._settings.environ)
            self._begin_backups()

    def _read_exit_messages(self) -> None:
        """Read the messages that the Raft process left in the socket before it ended."""
        while self._channel.fileno() >= 0:
            try:
                received = control.receive(self._channel)
            except OSError:
                return
            if received is None:
                return
            self._on_exit_message(received[0])

    def _on_exit_message(self, message: dict[str, Any]) -> None:
        if message["Type"] == "restart":
            self._restart_requested = True
        elif message["Type"] == "repaired" and self._repair is not None:
            self._repair.outcome = control.RepairOutcome(message["Outcome"])
        elif message["Type"] == "failed" and message.get("Damaged") is not None:
            self._failure = Damaged(message["Message"], message["Damaged"], code=message["Code"])
        elif message["Type"] == "failed":
            self._failure = NodeFailed(message["Code"], message["Message"])

    def _watched_certificates(self) -> Iterator[WatchedCertificate]:
        files, tls = self._settings.peer_files, self._settings.tls
        if files.cert:
            in_use = self._copies.path_of(files.cert)
            yield WatchedCertificate(files.cert, files.renewed, self._reload_raft, in_use, "The peers' certificate")
            # The CA file is reloaded together with the certificate.
            ca, in_use = files.ca, self._copies.path_of(files.ca)
            yield WatchedCertificate(ca, lambda now: None, lambda: None, in_use, "The peers' authority", latest_expiry)
        if tls is not None:
            check = partial(renewed_server_context, *tls)
            yield WatchedCertificate(tls[0], check, self._reload_workers, self._copies.path_of(tls[0]))

    def _reload_raft(self) -> None:
        files = self._settings.peer_files
        self._copies.refresh(files.cert, files.key, files.ca)
        self._reloading = asyncio.create_task(self._send_to_raft("reload"))

    def _reload_workers(self) -> None:
        self._copies.refresh(*self._settings.tls or ())
        for worker in self._workers:
            # A worker that is still starting has just read the files, and may not handle the signal yet.
            if worker.serving and worker.process is not None and worker.process.returncode is None:
                worker.process.send_signal(signal.SIGHUP)

    # Shutdown

    def _on_signal(self, number: signal.Signals) -> None:
        self.reexecutes = number == REEXEC_SIGNAL and (self.reexecutes or self._stop_requested_s is None)
        if self._stop_requested_s is not None and number == signal.SIGINT:
            self._forced.set()
        elif self._stop_requested_s is None:
            log.info("Stopping", extra={"signal": signal.Signals(number).name})
            self._stop_requested_s = self._loop.time()
            self._stopping.set()

    def _removed(self, index: int) -> None:
        if not self._stopping.is_set():
            node, advice = self._settings.node_id, removed.how_to_return(self._settings.data_dir)
            log.warning("Node %d was removed from the cluster and ends. %s", node, advice, extra={"as_of": index})
            self._stop_requested_s = self._loop.time()
            self._stop_signal = REMOVED_SIGNAL
            self._stopping.set()

    def _fail(self, failure: NodeFailed) -> None:
        self._failure = failure
        self._stopping.set()

    async def _watch_directory(self) -> None:
        """Kill the Raft process at once if the data directory is removed or replaced.

        It could keep writing to the unlinked files, and would acknowledge posts that are then lost.
        """
        while still_locks(self._settings.data_dir, self._settings.lock_fd):  # noqa: ASYNC110 (polls the file system)
            await asyncio.sleep(DIRECTORY_CHECK_INTERVAL_S)
        self._failure = NodeFailed(
            CORRUPT,
            f"{self._settings.data_dir} was removed or replaced while this node ran, and what it wrote since is lost: "
            "put the directory back, or restore a backup; a member of a larger cluster can start without, and gets "
            "everything from the others",
        )
        assert self._raft is not None
        if self._raft.returncode is None:
            self._raft.kill()

    async def _stop_gracefully(self, raft_ended: asyncio.Task[int]) -> None:
        """Transfer leadership, let the workers finish their requests, then let the Raft process flush and exit."""
        if not (self.may_repair(self._failure) or self.reexecutes):  # systemd would kill a node that restarts.
            notify("STOPPING=1", self._settings.environ)
        forced = asyncio.create_task(self._forced.wait())
        orderly = asyncio.create_task(self._stop_children(raft_ended))
        limit_s = (2 * self._settings.config.shutdown_timeout_ms + self._settings.config.election_timeout_ms) / 1000
        await asyncio.wait({forced, orderly}, timeout=limit_s, return_when=asyncio.FIRST_COMPLETED)
        if not orderly.done():
            if not self._forced.is_set():
                log.error("The node did not stop in time: forcing it")
                self._forced.set()
            orderly.cancel()
        forced.cancel()

    async def _stop_children(self, raft_ended: asyncio.Task[int]) -> None:
        await self._send_to_raft("hand-over")
        handed_over = asyncio.create_task(self._handed_over.wait())
        # Workers keep accepting requests during the transfer: serving them is its purpose.
        timeout_s = self._settings.config.election_timeout_ms / 1000
        await asyncio.wait({handed_over, raft_ended}, timeout=timeout_s, return_when=asyncio.FIRST_COMPLETED)
        handed_over.cancel()
        for worker in self._workers:
            if worker.process is not None and worker.process.returncode is None:
                worker.process.send_signal(self._stop_signal)
        await asyncio.gather(*self._tasks)
        await self._send_to_raft("stop")
        await raft_ended

    async def _send_to_raft(self, what: str) -> None:
        try:
            await self._sender.send({"Type": what})
        except OSError as error:
            log.debug("The Raft process does not listen", extra={"error": str(error)})

    async def _kill_all(self) -> None:
        """Kill every child that still runs."""
        self._stopping.set()
        for task in (*self._tasks, *self._watches):
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)
        for process in [self._raft, *(worker.process for worker in self._workers)]:
            if process is not None and process.returncode is None:
                process.kill()
                await process.wait()
        self._loop.remove_reader(self._channel.fileno())
        self._channel.close()
        os.close(self._counted)
        os.close(self._damage_fd)


async def warn_of_local_admin(config: Config, sleep: Callable[[float], Awaitable[None]] = asyncio.sleep) -> None:
    """Warn periodically, until cancelled, if the emergency option --local-admin is on."""
    while config.local_admin:
        log.warning(
            "Root and this node's user can administer over HTTP without a login: start this node again without "
            "--local-admin. Commands on this machine do not need it"
        )
        await sleep(LOCAL_ADMIN_WARNING_INTERVAL_S)


def run_node(settings: NodeSettings) -> int:
    """Run a node in this process until it ends: its exit code. Raises NodeFailed."""

    try:
        copies = CredentialCopies({*dataclasses.asdict(settings.peer_files).values(), *(settings.tls or ())})
    except OSError as error:
        raise NodeFailed(CANNOT_START, str(error)) from error

    async def run() -> int | None:
        """Return the exit code, or None to run the command line again."""
        damage = None
        while True:
            with settings.announced() as admin_fds:
                node = Supervisor(settings, copies, damage, admin_fds)
                try:
                    code, damage = await node.run(), None
                except Damaged as failure:
                    if not node.may_repair(failure):
                        raise read_failures.with_remedy(failure, settings.data_dir) from None
                    damage = failure
                    log.error("Restarting the node's processes for a repair: %s", damage)
                    continue
            if not node.restarts:
                return None if node.reexecutes else code
            log.info("Restarting the node's processes on the new data")

    # Each connection takes a descriptor, and so does each segment of the log. The usual 1024 are for users of select().
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    with contextlib.suppress(ValueError, OSError):
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    try:
        code = asyncio.run(run())
    finally:
        copies.close()
        sys.stdout.flush()
    if code is None:
        settings.forks.discard()
        os.execv(sys.executable, [sys.executable, *sys.orig_argv[1:]])
    return code

"""Snapshot transfer between two members: real sockets and files, one log, no Raft."""

from __future__ import annotations

import asyncio
import contextlib
import errno
import itertools
import json
import logging
import os
import shutil
import socket
import threading
from collections.abc import Callable, Coroutine, Iterator
from pathlib import Path
from random import Random
from typing import Any

import pytest
import uvloop

from raftchat import _log
from raftchat.config import KIB, Config
from raftchat.datadir import bad_sectors, files, incoming, table_files
from raftchat.datadir import snapshot as snapshots
from raftchat.datadir.snapshot import SegmentName, Snapshot
from raftchat.node.catch_up import CatchUp
from raftchat.peers import snapshot_sender
from raftchat.peers.key_proof import ClusterKeys
from raftchat.peers.security import PeerSecurity
from raftchat.peers.snapshot_files import SnapshotFiles
from raftchat.peers.snapshot_protocol import Manifest
from raftchat.peers.snapshot_receiver import SnapshotReceiver
from raftchat.peers.tls import peer_contexts
from raftchat.peers.transport import LocalNode, PeerEvents, Peers
from raftchat.raft.messages import InstallSnapshot
from raftchat.table.keyspace import Keyspace
from raftchat.table.table import Table
from tests.support.certificates import Authority

CONFIG = Config(
    segment_size_bytes=512 * KIB,
    transfer_chunk_bytes=16 * KIB,
    transfer_retry_ms=10,
    peer_redial_min_ms=5,
    peer_redial_max_ms=20,
)
CLUSTER = "c1"
WAYS = ["open", "keyed", "encrypted", "both"]
_ids = itertools.count(1)


def open_log(directory: Path) -> _log.Log:
    return _log.Log(str(directory), new_segment_id=lambda: next(_ids), segment_size_bytes=CONFIG.segment_size_bytes)


def fill(log: _log.Log, rng: Random, segments: int) -> None:
    while len(log.segments()) < segments:
        records = [
            _log.pack(
                _log.KIND_POST, b"room-%d" % rng.randrange(5), b'"User":"u","Message":"%d"' % rng.randrange(10**9)
            )
            for _ in range(500)
        ]
        log.append(b"".join(records), 1, 1000)
    point = log.begin_sync()
    point.wait()
    log.end_sync(point)


class Leader:
    """A data directory with a snapshot at its last seal, and the `Peers` that give it away."""

    def __init__(self, data_dir: Path, security: PeerSecurity, segments: int = 4) -> None:
        self.security = security
        self.log = open_log(data_dir / "log")
        self.snapshots = data_dir / "snapshots"
        self.snapshots.mkdir()
        self.rng = Random(3)
        fill(self.log, self.rng, segments)
        self.take_snapshot()
        self.files = SnapshotFiles(str(data_dir / "log"), str(self.snapshots), self.log.segments)
        self.sock = socket.create_server(("127.0.0.1", 0))
        self.sock.setblocking(False)
        self.scheme = "https" if security.tls is not None else "http"
        self.url = f"{self.scheme}://127.0.0.1:{self.sock.getsockname()[1]}"
        self.asked: list[int] = []

    def take_snapshot(self, *tables: table_files.TableName) -> None:
        sealed = self.log.segments()[:-1]
        index = sealed[-1].last_index
        names = tuple(
            SegmentName(s.sequence, s.base_index, s.revision, s.last_index, s.segment_id, s.size_bytes) for s in sealed
        )
        snapshots.write(
            str(self.snapshots),
            Snapshot(index, self.log.term_at(index), 1000, CLUSTER, 1, b"{}", names, b"state", (), tables),
        )
        self.index = index

    async def serve(self) -> Peers:
        peers = Peers(
            CONFIG,
            LocalNode(CLUSTER, 1, lambda: {1: self.url, 2: f"{self.scheme}://127.0.0.1:9"}),
            PeerEvents(lambda sender, message: None, lambda peer: None, lambda peer, fits: self.asked.append(peer)),
            Random(1),
            _log.parse_batch,
            self.files,
            security=self.security,
        )
        await peers.start([self.sock.dup()])
        return peers


@pytest.fixture(params=["keyed", *(pytest.param(way, marks=pytest.mark.deep) for way in WAYS if way != "keyed")])
def leader(tmp_path: Path, request: pytest.FixtureRequest) -> Iterator[Leader]:
    (tmp_path / "1").mkdir()
    keys = ClusterKeys([b"k" * 32]) if request.param in ("keyed", "both", "as 0.3.0") else None
    if request.param == "as 0.3.0":
        keys.tls = None
    tls = None
    if request.param in ("encrypted", "both"):
        own = Authority(tmp_path).issue()
        tls = peer_contexts(own.cert, own.key, own.ca)
    leader = Leader(tmp_path / "1", PeerSecurity(keys, tls=tls))
    yield leader
    leader.log.close()
    leader.sock.close()


def receiver(
    leader: Leader,
    data_dir: Path,
    on_received: Callable[[Manifest], object],
    index: int = 1,
    node_id: int = 2,
    free_bytes: Callable[[str], int] = files.free_bytes,
) -> SnapshotReceiver:
    data_dir.mkdir(exist_ok=True)
    return SnapshotReceiver(
        CONFIG, CLUSTER, node_id, str(data_dir), 1, leader.url, index, on_received, leader.security, None, free_bytes
    )


def run(scenario: Coroutine[Any, Any, None]) -> None:
    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        runner.run(asyncio.wait_for(scenario, 120))


async def gathered(leader: Leader, data_dir: Path, index: int = 1) -> Manifest:
    """Start a receiver and wait until everything is there."""
    loop = asyncio.get_running_loop()
    done: asyncio.Future[Manifest] = loop.create_future()
    fetch = receiver(leader, data_dir, lambda manifest: loop.call_soon_threadsafe(done.set_result, manifest), index)
    fetch.start()
    try:
        return await done
    finally:
        fetch.cancel()
        await asyncio.to_thread(fetch.join)
        assert fetch.received_bytes == fetch.total_bytes


def check(leader: Leader, data_dir: Path) -> None:
    """Installed, it is the leader's log up to the snapshot, each record of it."""
    incoming.Incoming(str(data_dir)).complete(leader.index)
    assert incoming.install(str(data_dir)) == leader.index
    log = open_log(data_dir / "log")
    assert (log.last_index, log.last_term) == (leader.index, leader.log.term_at(leader.index))
    assert log.verify()[1] == []
    first = leader.log.first_index
    assert log.entries(first, leader.index) == leader.log.entries(first, leader.index)
    assert all(_log.has_index(segment) for segment in log.segments() if segment.last_index < log.last_index)
    log.close()
    (path,) = snapshots.paths(str(data_dir / "snapshots"))
    assert snapshots.load(path).state == b"state"


@pytest.mark.slow
@pytest.mark.parametrize("leader", WAYS, indirect=True)
def test_everything_arrives_checked_and_becomes_the_log(leader: Leader, tmp_path: Path) -> None:
    async def scenario() -> None:
        peers = await leader.serve()
        manifest = await gathered(leader, tmp_path / "2")
        assert manifest.index == leader.index
        assert [segment.last_index for segment in manifest.segments][-1] == leader.index
        await peers.close()

    run(scenario())
    check(leader, tmp_path / "2")


@pytest.mark.parametrize("leader", ["open"], indirect=True)
def test_sender_reports_a_file_that_its_disk_cannot_read(leader: Leader, tmp_path: Path, monkeypatch: Any) -> None:
    """Otherwise nothing would repair it before the scrub, and the receiver would ask in vain for days."""
    reported: list[str] = []
    path, sendfile = leader.log.segments()[0].path, os.sendfile

    def failing_once(target: int, source: int, offset: int, size: int) -> int:
        if os.fstat(source).st_ino != os.stat(path).st_ino:
            return sendfile(target, source, offset, size)
        monkeypatch.setattr(os, "sendfile", sendfile)
        raise OSError(errno.EIO, "Input/output error")

    async def scenario() -> None:
        peers = await leader.serve()
        await gathered(leader, tmp_path / "2")
        await peers.close()

    monkeypatch.setattr(os, "sendfile", failing_once)
    monkeypatch.setattr(bad_sectors, "listeners", [reported.append])
    run(scenario())
    assert reported == [path]


@pytest.mark.slow
def test_a_segment_that_was_sealed_early_takes_no_more_room_than_where_it_came_from(
    leader: Leader, tmp_path: Path
) -> None:
    """As on a quiet cluster: with segments of 64 MiB, that was as much for a few messages."""
    leader.log.append(_log.pack(_log.KIND_POST, b"room", b'"User":"u","Message":"last"'), 1, 1000)
    point = leader.log.begin_sync()
    point.wait()
    leader.log.end_sync(point)
    leader.log.roll()
    leader.take_snapshot()

    async def scenario() -> None:
        peers = await leader.serve()
        await gathered(leader, tmp_path / "2", leader.index)
        await peers.close()

    run(scenario())
    last = leader.log.segments()[-2]
    there = (tmp_path / "2" / "incoming" / "log" / os.path.basename(last.path)).stat()
    assert (there.st_size, there.st_blocks * 512 < 100 * KIB) == (last.size_bytes, True)
    check(leader, tmp_path / "2")


@pytest.mark.parametrize("leader", ["open"], indirect=True)
def test_a_snapshot_that_lacks_what_is_committed_here_does_not_take_its_place(
    leader: Leader, tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    """Whoever offers it has other files than it wrote, or this node has."""
    told: list[Manifest] = []
    (tmp_path / "2").mkdir()
    committed = leader.index - 5, 7
    fetch = SnapshotReceiver(
        CONFIG, CLUSTER, 2, str(tmp_path / "2"), 1, leader.url, 1, told.append, leader.security, committed=committed
    )

    async def scenario() -> None:
        peers = await leader.serve()
        fetch.start()
        while "contradicts this node" not in caplog.text:  # noqa: ASYNC110
            await asyncio.sleep(0.01)
        fetch.cancel()
        await asyncio.to_thread(fetch.join)
        await peers.close()

    run(scenario())
    assert not told
    assert f"its entry {committed[0]} is of term 1, and here one of term 7 is committed" in caplog.text


@pytest.mark.parametrize("leader", ["open"], indirect=True)
def test_when_it_is_told_that_all_is_there_nobody_holds_the_place_any_more(leader: Leader, tmp_path: Path) -> None:
    """Whoever is told makes it count, and for that has to hold it."""
    counts: list[bool] = []

    async def scenario() -> None:
        peers = await leader.serve()
        gathering = incoming.Incoming(str(tmp_path / "2"))
        fetch = receiver(leader, tmp_path / "2", lambda manifest: counts.append(gathering.complete(manifest.index)))
        fetch.start()
        await asyncio.to_thread(fetch.join)
        await peers.close()

    run(scenario())
    assert counts == [True]


@pytest.mark.slow
def test_a_member_that_grows_meanwhile_gives_what_the_snapshot_stands_on_and_no_more(
    leader: Leader, tmp_path: Path
) -> None:
    """The segment behind the snapshot is sealed by now, but the snapshot does not cover it."""

    async def scenario() -> None:
        peers = await leader.serve()
        fill(leader.log, leader.rng, 7)
        manifest = await gathered(leader, tmp_path / "2")
        assert manifest.segments[-1].last_index == leader.index
        await peers.close()

    run(scenario())
    check(leader, tmp_path / "2")


class Relay:
    """Between the two: lets a limited number of bytes through on each connection."""

    def __init__(self, port: int, limit_bytes: int) -> None:
        self.server = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self.server.getsockname()[1]}"
        self.connections = 0
        self.limit_bytes = limit_bytes
        self._port = port
        threading.Thread(target=self._run, daemon=True).start()

    def _run(self) -> None:
        while True:
            try:
                near, _ = self.server.accept()
            except OSError:
                return
            self.connections += 1
            far = socket.create_connection(("127.0.0.1", self._port))
            threading.Thread(target=self._up, args=(near, far), daemon=True).start()
            threading.Thread(target=self._down, args=(far, near), daemon=True).start()

    @staticmethod
    def _up(near: socket.socket, far: socket.socket) -> None:
        # To its end, whatever becomes of the other side: who closes with something unread takes back what it has sent.
        with contextlib.suppress(OSError):
            while data := near.recv(4096):
                with contextlib.suppress(OSError):
                    far.sendall(data)
        with contextlib.suppress(OSError):
            far.shutdown(socket.SHUT_RDWR)

    def _down(self, far: socket.socket, near: socket.socket) -> None:
        passed = 0
        with contextlib.suppress(OSError):
            while data := far.recv(min(4096, self.limit_bytes - passed)):
                near.sendall(self.passed_on(data, passed))
                passed += len(data)
        with contextlib.suppress(OSError):
            near.shutdown(socket.SHUT_WR)
        with contextlib.suppress(OSError):
            far.shutdown(socket.SHUT_RDWR)

    def passed_on(self, data: bytes, at_bytes: int) -> bytes:
        """What goes on of that, which comes behind so many bytes."""
        return data


@pytest.mark.parametrize("leader", WAYS, indirect=True)
@pytest.mark.deep
def test_a_connection_that_breaks_again_and_again_costs_no_byte_twice(leader: Leader, tmp_path: Path) -> None:
    """Row 20: whatever chunk it broke in, the next connection goes on behind it."""

    async def scenario() -> None:
        peers = await leader.serve()
        relay = Relay(leader.sock.getsockname()[1], 150 * KIB)
        leader.url = f"{leader.scheme}://{relay.address}"
        manifest = await gathered(leader, tmp_path / "2")
        sent = relay.connections * relay.limit_bytes
        assert relay.connections >= manifest.size_bytes // relay.limit_bytes
        assert sent < 1.5 * manifest.size_bytes, "it began again from the start"
        relay.server.close()
        await peers.close()

    run(scenario())
    check(leader, tmp_path / "2")


@pytest.mark.slow
def test_a_receiver_that_ended_in_the_middle_goes_on_where_it_was(leader: Leader, tmp_path: Path) -> None:
    """Any prefix of any file may be what a killed process left, and rubbish in a part is found when it is whole."""

    async def scenario() -> None:
        peers = await leader.serve()
        first = await gathered(leader, tmp_path / "2")
        rng = Random(8)
        names = [f"log/{segment.name}" for segment in first.segments] + [f"snapshots/{first.snapshot_name}"]
        for number, name in enumerate(names):
            whole = (tmp_path / "2" / "incoming" / name).read_bytes()
            data_dir = tmp_path / f"again-{number}"
            shutil.copytree(tmp_path / "2", data_dir)
            (data_dir / "incoming" / name).unlink()
            part = whole[: rng.randrange(len(whole))]
            if number % 2:
                part = bytes(len(part))
            (data_dir / "incoming" / f"{name}.part").write_bytes(part)
            await gathered(leader, data_dir)
            assert (data_dir / "incoming" / name).read_bytes() == whole
            shutil.rmtree(data_dir)
        await peers.close()

    run(scenario())


@pytest.mark.slow
def test_the_sender_says_how_far_it_is_with_what_earlier_attempts_left(
    leader: Leader, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    """The leader told that a member was being sent a snapshot, and not how much of it."""
    monkeypatch.setattr(snapshot_sender, "LOG_INTERVAL_S", 0)
    caplog.set_level(logging.INFO, "raftchat.peers.snapshot_sender")

    def told() -> list[tuple[int, int]]:
        lines = [vars(record) for record in caplog.records if "percent" in vars(record)]
        assert all(line["percent"] == 100 * line["sent_bytes"] // line["total_bytes"] for line in lines)
        caplog.clear()
        return [(line["sent_bytes"], line["total_bytes"]) for line in lines]

    async def scenario() -> None:
        peers = await leader.serve()
        manifest = await gathered(leader, tmp_path / "2")
        steps, size_bytes = told(), manifest.size_bytes
        assert steps == sorted(steps)
        assert len(steps) > 5
        assert 0 < steps[0][0] < size_bytes / 2
        assert steps[-1] == (size_bytes, size_bytes)
        # All but the last segment is there.
        last = manifest.segments[-1]
        (tmp_path / "2" / "incoming" / "log" / last.name).unlink()
        await gathered(leader, tmp_path / "2")
        # The snapshot's own file always comes again, and first.
        _, *steps = told()
        assert steps[0][0] > size_bytes - last.size_bytes
        assert steps[-1] == (size_bytes, size_bytes)
        await peers.close()

    run(scenario())


@pytest.mark.slow
def test_rot_at_the_sender_is_never_installed_and_named(
    leader: Leader, tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    path = Path(leader.log.segments()[1].path)
    good = path.read_bytes()
    bad = bytearray(good)
    bad[len(bad) // 3] ^= 0x10
    # Another file of that name, as what is mapped must not change under the leader.
    path.unlink()
    path.write_bytes(bad)

    async def scenario() -> None:
        peers = await leader.serve()
        loop = asyncio.get_running_loop()
        done: asyncio.Future[Manifest] = loop.create_future()
        fetch = receiver(leader, tmp_path / "2", lambda manifest: loop.call_soon_threadsafe(done.set_result, manifest))
        fetch.start()
        async with asyncio.timeout(60):
            while path.name not in caplog.text:  # noqa: ASYNC110 (nobody tells)
                await asyncio.sleep(0.01)
        assert not done.done()
        path.write_bytes(good)  # noqa: ASYNC240 (a small file)
        await done
        await asyncio.to_thread(fetch.join)
        await peers.close()

    run(scenario())
    check(leader, tmp_path / "2")


@pytest.mark.slow
def test_what_was_compacted_meanwhile_is_asked_for_anew(leader: Leader, tmp_path: Path) -> None:
    """A file that is gone is refused in words; the next manifest names its successor."""

    class Gone(SnapshotFiles):
        refused = 0

        def path(self, name: str) -> str:
            if name == os.path.basename(leader.log.segments()[1].path) and not self.refused:
                Gone.refused += 1
                return super().path(name) + "-gone"
            return super().path(name)

    leader.files = Gone(str(tmp_path / "1" / "log"), str(leader.snapshots), leader.log.segments)

    async def scenario() -> None:
        peers = await leader.serve()
        await gathered(leader, tmp_path / "2")
        assert Gone.refused == 1
        await peers.close()

    run(scenario())
    check(leader, tmp_path / "2")


def test_a_snapshot_that_does_not_reach_far_enough_is_not_given(leader: Leader) -> None:
    assert leader.files.manifests(leader.index + 1) == []


def test_the_active_segment_is_never_given_although_it_is_empty(leader: Leader) -> None:
    """It has an identity that records will be written under."""
    fill(leader.log, leader.rng, 6)
    leader.log.roll()
    leader.take_snapshot()
    assert leader.log.segments()[-1].last_index == leader.index
    (newest, older) = leader.files.manifests(1)
    assert (newest.index, older.index < newest.index) == (leader.index, True)
    assert [file.sequence for file in newest.segments] == [s.sequence for s in leader.log.segments()[:-1]]


@pytest.mark.slow
def test_a_rotten_newest_snapshot_is_passed_over_for_an_older_one(leader: Leader, tmp_path: Path) -> None:
    older = leader.index
    fill(leader.log, leader.rng, 6)
    leader.take_snapshot()
    path = Path(snapshots.paths(str(leader.snapshots))[0])
    path.write_bytes(path.read_bytes()[:-1] + b"?")

    async def scenario() -> None:
        peers = await leader.serve()
        assert (await gathered(leader, tmp_path / "2")).index == older
        await peers.close()

    run(scenario())


@pytest.mark.slow
def test_what_goes_on_behind_the_snapshot_has_a_file_of_its_own(leader: Leader, tmp_path: Path) -> None:
    """No two files have one identity: what would tell one node's from another's, in copies and transfers?"""

    async def scenario() -> None:
        peers = await leader.serve()
        await gathered(leader, tmp_path / "2")
        await peers.close()

    run(scenario())
    check(leader, tmp_path / "2")
    log = open_log(tmp_path / "2" / "log")
    log.append(_log.pack(_log.KIND_POST, b"a", b'"User":"u","Message":"m"'), 1, 2000)
    assert log.segments()[-1].segment_id not in {segment.segment_id for segment in leader.log.segments()}
    log.close()


@pytest.mark.slow
def test_what_an_attempt_left_of_another_member_is_not_taken_for_this_one_s(leader: Leader, tmp_path: Path) -> None:
    """One of the same name, identity and size, which counts up to another entry; and one that was never looked at."""

    async def scenario() -> None:
        peers = await leader.serve()
        first = await gathered(leader, tmp_path / "2")
        kept = tmp_path / "2" / "incoming"
        two, three = (kept / "log" / segment.name for segment in first.segments[1:3])
        rotten = bytearray(two.read_bytes())
        rotten[4000] ^= 1
        two.write_bytes(rotten)
        two.with_suffix(".idx").unlink()
        noted = json.loads((kept / "manifest").read_bytes())
        noted["Files"][f"log/{three.name}"][-1] -= 1
        (kept / "manifest").write_bytes(json.dumps(noted).encode())
        three.write_bytes(bytes(three.stat().st_size))
        await gathered(leader, tmp_path / "2")
        await peers.close()
        assert leader.asked == [2, 2]

    run(scenario())
    check(leader, tmp_path / "2")


class Stalled(SnapshotReceiver):
    """Ends when it is told to, and reports when it is told to."""

    def __init__(self, sender: int) -> None:
        self.sender = sender
        self.cancelled = False
        self.over = False

    @property
    def ended(self) -> bool:
        return self.over

    def cancel(self) -> None:
        self.cancelled = True


@pytest.mark.slow
def test_a_receiver_that_cannot_have_its_directory_at_first_tries_again(
    leader: Leader, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Found by reading: its thread ended in silence, and nobody fetched the snapshot until the leader changed."""
    held, failures = incoming.Incoming.held, [OSError(24, "Too many open files")]

    @contextlib.contextmanager
    def held_at_last(self: incoming.Incoming, *, wait: bool = True) -> Iterator[bool]:
        if failures:
            raise failures.pop()
        with held(self, wait=wait) as is_held:
            yield is_held

    monkeypatch.setattr(incoming.Incoming, "held", held_at_last)

    async def scenario() -> None:
        peers = await leader.serve()
        await asyncio.wait_for(gathered(leader, tmp_path / "2"), 20)
        await peers.close()

    run(scenario())
    assert not failures
    check(leader, tmp_path / "2")


@pytest.mark.slow
def test_what_does_not_fit_on_the_disk_is_not_begun_and_comes_once_there_is_room(
    leader: Leader, tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    free_bytes = {str(tmp_path / "2"): 1_000_000}

    async def scenario() -> None:
        peers = await leader.serve()
        loop = asyncio.get_running_loop()
        done: asyncio.Future[Manifest] = loop.create_future()
        fetch = receiver(
            leader,
            tmp_path / "2",
            lambda manifest: loop.call_soon_threadsafe(done.set_result, manifest),
            free_bytes=free_bytes.__getitem__,
        )
        fetch.start()
        async with asyncio.timeout(60):
            while len(leader.asked) < 5:  # noqa: ASYNC110 (nobody tells)
                await asyncio.sleep(0.01)
        assert not (tmp_path / "2" / "incoming").exists()
        free_bytes[str(tmp_path / "2")] = 1 << 30
        await done
        await asyncio.to_thread(fetch.join)
        await peers.close()

    run(scenario())
    assert caplog.text.count(f"the disk of {tmp_path / '2'} has 0 B for it") == 1, "told once, not with every try"
    check(leader, tmp_path / "2")


def test_only_one_receiver_gathers_at_a_time_and_only_its_word_counts() -> None:
    started: list[tuple[Stalled, Callable[[Manifest], None]]] = []
    installed: list[int] = []

    def start(snapshot: InstallSnapshot, on_received: Callable[[Manifest], None]) -> SnapshotReceiver:
        started.append((Stalled(snapshot.sender), on_received))
        return started[-1][0]

    catch_up = CatchUp(start, lambda index, term: True, installed.append)
    manifest = Manifest(9, 1, "x", 1, ())
    catch_up.want(InstallSnapshot(1, 5, 9, 1, 0, b""))
    catch_up.want(InstallSnapshot(1, 5, 9, 1, 0, b"", 2))
    assert len(started) == 1
    catch_up.want(InstallSnapshot(3, 6, 9, 1, 0, b""))
    assert started[0][0].cancelled
    assert len(started) == 1, "the first still writes"
    started[0][1](manifest)
    assert installed == []
    started[0][0].over = True
    catch_up.want(InstallSnapshot(3, 6, 9, 1, 0, b"", 2))
    assert len(started) == 2
    started[0][1](manifest)
    assert installed == [], "a word of the one that was cancelled"
    started[1][1](manifest)
    assert installed == [9]


@pytest.mark.parametrize("leader", WAYS, indirect=True)
def test_a_stranger_gets_no_snapshot(leader: Leader, tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    async def scenario() -> None:
        peers = await leader.serve()
        fetch = receiver(leader, tmp_path / "9", lambda manifest: pytest.fail("given away"), node_id=9)
        fetch.start()
        async with asyncio.timeout(60):
            while "not a member" not in caplog.text:  # noqa: ASYNC110 (nobody tells)
                await asyncio.sleep(0.01)
        fetch.cancel()
        await asyncio.to_thread(fetch.join)
        await peers.close()

    run(scenario())


class Meddler(Relay):
    """Changes one byte of what comes back, somewhere behind the handshake."""

    at_bytes = 200_000
    changed = 0

    def passed_on(self, data: bytes, at_bytes: int) -> bytes:
        if self.changed or not at_bytes <= self.at_bytes < at_bytes + len(data):
            return data
        self.changed += 1
        changed = bytearray(data)
        changed[self.at_bytes - at_bytes] ^= 1
        return bytes(changed)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("leader", "complaint"),
    # OpenSSL says BAD_RECORD_MAC or RECORD_LAYER_FAILURE, depending on its version.
    [("keyed", "RECORD_"), ("as 0.3.0", "a piece of a file that was not made with the key of this session")],
    indirect=["leader"],
)
def test_not_one_piece_that_was_changed_on_the_way_is_kept(
    leader: Leader, complaint: str, tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    """The checksums of files are no secret: only the mark tells who changed what."""

    async def scenario() -> None:
        peers = await leader.serve()
        relay = Meddler(leader.sock.getsockname()[1], 1 << 30)
        leader.url = f"{leader.scheme}://{relay.address}"
        await gathered(leader, tmp_path / "2")
        assert (relay.changed, relay.connections) == (1, 2)
        relay.server.close()
        await peers.close()

    run(scenario())
    assert complaint in caplog.text
    check(leader, tmp_path / "2")


@pytest.mark.parametrize("leader", ["keyed"], indirect=True)
@pytest.mark.parametrize("security", [PeerSecurity(), PeerSecurity(ClusterKeys([b"x" * 32]))])
def test_who_does_not_have_the_key_gets_no_byte(
    leader: Leader, tmp_path: Path, caplog: pytest.LogCaptureFixture, security: PeerSecurity
) -> None:
    async def scenario() -> None:
        peers = await leader.serve()
        leader.security = security
        fetch = receiver(leader, tmp_path / "2", lambda manifest: None)
        fetch.start()
        async with asyncio.timeout(60):
            while "will try again: 401" not in caplog.text:  # noqa: ASYNC110 (nobody tells)
                await asyncio.sleep(0.01)
        fetch.cancel()
        await asyncio.to_thread(fetch.join)
        assert not leader.asked
        assert not (tmp_path / "2" / "incoming").exists()
        await peers.close()

    run(scenario())
    assert "Cannot fetch the snapshot, will try again: 401" in caplog.text


def add_table(leader: Leader) -> Path:
    table = Table()
    for number in range(3000):
        Keyspace(table, 1).put((number,), (number,))
    run = table_files.write(str(leader.snapshots), leader.index, table.file(0, 1, leader.index, 1000))
    leader.take_snapshot(*table_files.names_of([run]))
    return Path(run.path)


@pytest.mark.slow
@pytest.mark.parametrize("leader", ["open"], indirect=True)
def test_the_table_comes_along_and_what_an_attempt_left_of_it_is_checked(leader: Leader, tmp_path: Path) -> None:
    assert "Tables" not in leader.files.manifests(1)[0].encode(), "as released versions know it"
    table = add_table(leader)
    whole, there = table.read_bytes(), tmp_path / "2/incoming/snapshots" / table.name

    async def scenario() -> None:
        peers = await leader.serve()
        manifest = await gathered(leader, tmp_path / "2")
        assert manifest.sizes_bytes[table.name] == len(whole)
        there.rename(tmp_path / "first")
        there.hardlink_to(tmp_path / "first")
        await gathered(leader, tmp_path / "2")
        assert there.samefile(tmp_path / "first"), "it is not sent twice"
        for suffix, left in (("", whole[:-1] + b"?"), (".part", whole[:5000]), (".part", bytes(5000))):
            there.unlink()
            Path(f"{there}{suffix}").write_bytes(left)  # noqa: ASYNC240 (a small file)
            await gathered(leader, tmp_path / "2")
            assert there.read_bytes() == whole
        await peers.close()

    run(scenario())
    check(leader, tmp_path / "2")
    assert (tmp_path / "2/snapshots" / table.name).read_bytes() == whole


@pytest.mark.parametrize("leader", ["open"], indirect=True)
@pytest.mark.parametrize("is_missing", [False, True])
def test_a_damaged_table_is_not_offered_and_the_sender_finds_it(leader: Leader, is_missing: bool) -> None:
    table = add_table(leader)
    (manifest,) = leader.files.manifests(1)
    assert leader.files.is_whole(manifest)
    bad = table.read_bytes()[:-9] + b"?" * 9
    table.unlink()
    if not is_missing:
        table.write_bytes(bad)
    assert not leader.files.is_whole(manifest)
    assert table.name in str(leader.files.damage(manifest, lambda count: None))

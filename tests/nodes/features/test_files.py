"""Uploaded files on real clusters: kills, wiped, full and corrupt disks, clean-up, a new member, and hot copies."""

from __future__ import annotations

import contextlib
import os
import shutil
import subprocess
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from hashlib import sha256
from pathlib import Path
from random import Random

import httpx2
import pytest

from raftchat.backup.backup import backup
from raftchat.backup.directory_writer import NewCluster
from raftchat.backup.restore import Restored, restore
from raftchat.backup.verify import verify
from raftchat.datadir.errors import CorruptFile
from raftchat.datadir.file_store import FileStore
from tests.support.certificates import Authority
from tests.support.nodes.cluster import Cluster, new_key, with_limits
from tests.support.nodes.files import FLAGS, PNG, Person, code, lacks_nothing, path_of, stored
from tests.support.nodes.small_disk import mounted
from tests.support.waiting import wait_for

UPLOADS = int(os.environ.get("FILES_UPLOADS", "24"))
LARGEST_BYTES = int(os.environ.get("FILES_LARGEST_BYTES", "5000000"))
SECONDS = int(os.environ.get("FILES_SECONDS", "6"))


@contextlib.contextmanager
def full(disk: Path) -> Iterator[None]:
    filler = disk / "filler"
    with filler.open("wb") as file:
        while free_bytes := shutil.disk_usage(disk).free:
            with contextlib.suppress(OSError):  # The node has taken some of it meanwhile.
                os.posix_fallocate(file.fileno(), filler.stat().st_size, free_bytes)
    yield
    filler.unlink()


class Uploads:
    """Each goes to any node, once: as a form, in two steps, or without ever being posted."""

    def __init__(self, cluster: Cluster) -> None:
        self.posted: set[str] = set()
        self.answers: Counter[str] = Counter()
        self.no_wipe = threading.Lock()
        self._cluster = cluster

    def run(self) -> None:
        random, noise = Random(1), os.urandom(LARGEST_BYTES)
        for number in random.sample(range(UPLOADS), UPLOADS):
            time.sleep(SECONDS / UPLOADS)
            data = b"%8d" % number + noise[8 : round(1000 * (LARGEST_BYTES / 1000) ** (number / (UPLOADS - 1)))]
            with self.no_wipe, Person(random.choice(self._cluster.nodes)) as person:
                try:
                    self._upload(person, number, data)
                except httpx2.TransportError:
                    self.answers["none"] += 1

    def _upload(self, person: Person, number: int, data: bytes) -> None:
        digest = sha256(data).hexdigest()
        answer = person.post("/rooms/all", files={"file": data}) if number % 2 else person.post("/files", content=data)
        self.answers[code(answer)[1] or "201"] += 1
        assert answer.status_code in (201, 503, 507), answer.text
        if answer.is_success:
            copies = [FileStore(node.data_dir) for node in self._cluster if digest in stored(node)]
            assert len(copies) >= 2
            assert all(Path(copy.path(digest)).read_bytes() == data for copy in copies)
            if number % 2 or (
                number % 8 and person.post("/rooms/all", json={"User": "u", "Files": [digest]}).is_success
            ):
                self.posted.add(digest)


@pytest.mark.sampled(1, group="longest")
def test_uploads_survive_kills_a_wiped_disk_and_a_full_one(
    new_cluster: Callable[..., Cluster], figure: Callable[[str], None]
) -> None:
    cluster = new_cluster(3, *FLAGS, "--delete-grace", "1s")
    for node in cluster:
        with_limits(
            node, upload_age_ms=8_000, request_timeout_ms=6_000, store_retry_ms=1_000, retention_interval_ms=200
        )
    uploads, kills, pause_s = Uploads(cluster), 0, min(10, SECONDS / 6)
    with mounted(cluster[3].data_dir, UPLOADS * LARGEST_BYTES // 10 + (64 << 20)) as disk, ThreadPoolExecutor() as pool:
        cluster.start()
        with Person(cluster[1]) as person:
            removed = _share_and_remove(person, cluster)
        running = pool.submit(uploads.run)
        while not running.done() or kills < 2:
            began_s, victim = time.monotonic(), cluster[1 + kills % 3]
            if kills == 1:
                with uploads.no_wipe:
                    victim.kill()
                    shutil.rmtree(victim.data_dir)
            victim.kill()
            kills += 1
            with full(disk) if kills == 4 else contextlib.nullcontext():
                victim.start()
                victim.wait_ready()
                wait_for("it counts again", lambda node=victim: not node.get("/raft").json().get("Recovery", 1), 60)
                time.sleep(max(0, began_s + pause_s - time.monotonic()))
        running.result()
        shown = {file["Hash"] for message in cluster[1].history("all") for file in message["Files"]}
        assert uploads.posted <= shown
        assert not removed & shown
        for node in cluster:
            wait_for("it has what messages show, and no more", lambda node=node: stored(node) == shown, 120, 0.2)
            wait_for("no temporary file", lambda node=node: not list(node.data_dir.glob("files/incoming/*")), 60)
            assert all(map(FileStore(node.data_dir).is_intact, shown))
        with full(disk), Person(cluster[1]) as first, Person(cluster[3]) as third:
            assert code(third.post("/files", content=bytes(7 << 20))) == (507, "disk_full")
            first.share("all", data := os.urandom(7 << 20))
            assert third.sees(data), "from a peer"
        wait_for("fetched once there is space", lambda: sha256(data).hexdigest() in stored(cluster[3]), 60)
    figure(f"{UPLOADS} uploads, {kills} kills: {dict(uploads.answers)}; {len(shown)} files on each node in the end")


def _share_and_remove(person: Person, cluster: Cluster) -> set[str]:
    """Remove files in all three ways, and return their digests. One of the files is shown elsewhere, too."""
    gone = [b"deleted", b"trimmed", b"removed"]
    numbers = [person.share(data.decode(), data) for data in gone]
    for room in ("trimmed", "removed", "all"):
        person.share(room, b"shared")
    person.put("/rooms/trimmed/retention", json={"MaxMessages": 1})
    wait_for("retention", lambda: len(person.get("/rooms/trimmed").json()) == 1, 30)
    person.delete(f"/rooms/deleted/messages/{numbers[0]}")
    person.delete("/rooms/removed")
    for node in cluster:
        assert [node.get(path_of(data)).status_code for data in (*gone, b"shared")] == [404, 404, 404, 200]
    return {sha256(data).hexdigest() for data in gone}


def test_a_new_member_gets_the_files_under_key_and_tls(new_cluster: Callable[..., Cluster], tmp_path: Path) -> None:
    flags = [*FLAGS, "--cluster-key-file", new_key(tmp_path), *Authority(tmp_path).issue("node").peer_flags]
    cluster = new_cluster(1, *flags, scheme="https").start()
    old, new = cluster[1], cluster.new_node(*flags)
    new.command = [part.replace("http://", "https://") for part in new.command]
    new.data_dir.mkdir()
    (obstacle := new.data_dir / "files").symlink_to("nowhere")
    with Person(old) as person, Person(new) as other:
        for data in (large := os.urandom(2_000_000), small := b"small"):
            person.share("a", data)
        assert person.post("/raft/2", content=cluster.peers[1].replace("http", "https")).is_success
        new.start()
        new.wait_ready()
        wait_for(
            "it tells what it lacks", lambda: "2 files left" in person.get("/raft/2").json().get("Waiting", ""), 30
        )
        assert other.sees(large), "from the peer"
        assert new.metrics()["raftchat_files_missing"] == 2
        assert code(person.post("/raft/2/promote")) == (409, "not_caught_up")
        assert person.get("/raft/2").json()["Role"] == "learner", "the leader has not promoted it either"
        obstacle.unlink()
        wait_for("it votes", lambda: person.get("/raft/2").json()["Role"] == "voter", 60)
        assert len(stored(new)) == 2

        (new.data_dir / "files").rename(aside := new.data_dir / "aside")
        obstacle.symlink_to("nowhere")
        assert code(person.post("/rooms/a", files={"file": b"on one of two"})) == (503, "file_not_stored")
        obstacle.unlink()
        aside.rename(obstacle)

        rotten = new.data_dir / "files" / sha256(small).hexdigest()
        rotten.write_bytes(b"smell")
        assert other.sees(small)
        wait_for("it is replaced", lambda: rotten.read_bytes() == small and lacks_nothing(new), 60)
        assert person.delete("/raft/1").status_code == 204


def test_copies_of_a_running_node_restore_with_their_files(new_cluster: Callable[..., Cluster], tmp_path: Path) -> None:
    cluster = new_cluster(1, *FLAGS).start()
    node, files = cluster[1], [os.urandom(size) for size in (10, 2_000_000, 30)]
    copy, linked = tmp_path / "copy", tmp_path / "backup"
    with Person(node) as person:
        person.put("/team/logo", content=PNG)
        person.delete(f"/rooms/a/messages/{person.share('a', b'deleted')}")
        for data in files:
            for _ in range(15):  # So that the first files are in a snapshot.
                node.must_post("filler", "x" * 30_000)
            person.share("a", data)
    wait_for(
        "a snapshot, and all files", lambda: lacks_nothing(node) and node.metrics()["raftchat_snapshots_total"], 30
    )
    subprocess.run(["cp", "-a", node.data_dir, copy], check=False)  # A temporary file may vanish under it.
    backup(str(node.data_dir), str(linked))
    node.kill()

    def restored(source: Path, **flags: bool) -> Restored:
        shutil.rmtree(node.data_dir)
        new = NewCluster(1, cluster.peers, lambda old: old + 1, lambda: Random().getrandbits(63) | 1)
        return restore(str(source), str(node.data_dir), new, **flags)

    for source in (linked, copy):
        report = verify(str(source))
        assert report.corrupt == report.warnings == restored(source).lost_files == []
        assert stored(node) == {sha256(data).hexdigest() for data in (*files, PNG)}
    cluster.start()
    with Person(node) as person:
        assert list(map(person.sees, [*files, PNG, b"deleted"])) == [True, True, True, True, False]
    node.kill()

    missing, damaged = (copy / "files" / sha256(data).hexdigest() for data in files[:2])
    copied = missing.parent.stat()
    missing.unlink()
    # A directory that was changed in the second of the post would make the file look late, and not missing.
    os.utime(missing.parent, ns=(copied.st_atime_ns, copied.st_mtime_ns))
    assert [finding.path for finding in verify(str(copy)).warnings] == [str(missing)]
    damaged.write_bytes(b"rot")
    assert [finding.path for finding in verify(str(copy)).corrupt] == [str(damaged)]
    with pytest.raises(CorruptFile, match="--up-to-fault"):
        restored(copy)
    made = restored(copy, up_to_fault=True)
    assert (len(made.lost_files), len(stored(node)), made.is_whole) == (2, 2, False)


@pytest.mark.deep
def test_ten_photos_with_previews_and_thumbnails_reach_all_nodes_and_a_backup(
    three_nodes: Cluster, tmp_path: Path
) -> None:
    with Person(leader := three_nodes.leader()) as person:
        members = "Hash", "Preview", "Thumbnail"
        photos = [{name: person.upload(f"{name} {n}".encode())["Hash"] for name in members} for n in range(10)]
        person.post("/rooms/photos", json={"User": "ada", "Files": photos}).raise_for_status()
    digests = {digest for photo in photos for digest in photo.values()}
    wait_for("all copies", lambda: all(stored(node) == digests for node in three_nodes))
    leader.stop()
    backup(leader.data_dir, str(tmp_path / "copy"))
    assert set(FileStore(str(tmp_path / "copy")).hashes()) == digests

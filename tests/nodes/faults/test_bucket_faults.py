"""No acknowledged file is lost and no wrong byte is served, whatever happens to nodes and to the bucket's store."""

import io
import os
import re
import shutil
import time
from collections import Counter
from contextlib import ExitStack, suppress
from functools import partial
from hashlib import sha256
from random import Random

import httpx2
import pytest

from tests.support.nodes.administrator import Admin
from tests.support.nodes.bucket import BUCKET_FLAGS, own_report, real_store, store, wait_offloaded, weed, with_bucket
from tests.support.nodes.files import Person, code, lacks_nothing, path_of, stored
from tests.support.nodes.small_disk import mounted
from tests.support.stand_ins.object_store import FAULTS, KEY_ID, SECRET
from tests.support.waiting import wait_for

__all__ = ["real_store", "store", "weed"]

MIB = 1 << 20
SEED = int(os.environ.get("BUCKET_SEED", "1"))
STEPS = 40
OFFLOADED = "whole read of a file that no node had"
OUTAGE_S = 12
"""Several times as long as a fault is remembered, so a notice or a log line that repeats would show."""


def overwrite(store, name, data):
    store.direct.put(name, io.BytesIO(data), len(data), sha256(data).hexdigest())


def object_of(store, data):
    with suppress(ValueError), store.direct.get(store.name_of(data)) as body:
        return body.whole()


def cached_bytes(node):
    total_bytes = 0
    for digest in stored(node):
        with suppress(FileNotFoundError):
            total_bytes += (node.data_dir / "files" / digest).stat().st_size
    return total_bytes


def test_a_lost_or_damaged_object_is_put_back_from_the_one_node_that_has_it(new_cluster, store):
    cluster = with_bucket(new_cluster(3, *BUCKET_FLAGS), store)
    cluster[3].set_option("--files-cache", "1GiB")
    files = lost, small, large = [Random(size).randbytes(size) for size in (10, 20_000, 1_200_000)]
    with Person(cluster.start()[1]) as ada:
        for data in files:
            ada.share("hall", data)
        wait_offloaded([cluster[1], cluster[2]], *files)
        store.direct.delete(store.name_of(lost))
        for data in (small, large):
            overwrite(store, store.name_of(data), data[:-1] + bytes([data[-1] ^ 1]))
        assert all(map(ada.sees, files))
    wait_for("intact objects", lambda: [object_of(store, data) for data in files] == files)
    assert "A file is damaged in the bucket" in cluster[1].said()


@pytest.mark.deep
@pytest.mark.timeout(900)
def test_a_cluster_with_a_bucket_stores_and_serves_ten_times_the_size_of_its_disks(real_store, new_cluster, figure):
    disk_bytes, flags = 64 * MIB, (*BUCKET_FLAGS, "--max-upload", "4MiB")
    cluster, random = with_bucket(new_cluster(3, *flags), real_store, "16MiB"), Random(SEED)
    sizes, refusals = [], 0

    def file(number):
        return Random(number).randbytes(sizes[number])

    def wiped_s():
        assert cluster[3].stop() == 0
        for each in cluster[3].data_dir.iterdir():
            shutil.rmtree(each) if each.is_dir() else each.unlink()
        began_s = time.monotonic()
        cluster[3].start()
        cluster[3].wait_ready()
        wait_for("the wiped node", lambda: lacks_nothing(cluster[3]))
        assert (stored(cluster[3]), own_report(cluster[3])["FetchedBytes"]) == (set(), 0)
        return time.monotonic() - began_s

    def is_posted(person, data):
        nonlocal refusals
        answer = person.post("/rooms/hall", files={"file": ("a", data)})
        assert answer.status_code == 201 or code(answer) == (507, "disk_full")
        refusals += answer.is_error
        return answer.is_success

    def post_until(total_bytes):
        while sum(sizes) < total_bytes:
            sizes.append(random.choice([random.randrange(1, 4 * MIB - 1000), 4 * MIB - 1000, 30_000]))
            with Person(random.choice(cluster.nodes)) as person:
                wait_for("space for a file", partial(is_posted, person, file(len(sizes) - 1)), 120, 0.5)
        wait_for(
            "the records", lambda: {node.metrics()["raftchat_bucket_files"] for node in cluster} == {len(sizes)}, 60
        )
        assert len(real_store.files()) == len(sizes)

    with ExitStack() as disks:
        for node in cluster:
            disks.enter_context(mounted(node.data_dir, disk_bytes))
        cluster.start()
        for share in (0.2, 10):
            post_until(share * disk_bytes)
            figure(f"with {sum(sizes) / MIB:.0f} MiB in the bucket, a wiped node is complete in {wiped_s():.1f} s")
        for node in cluster:
            wait_for("the last uploads are evicted", lambda node=node: cached_bytes(node) <= 16 * MIB)
            with Person(node) as person:
                for data in map(file, range(len(sizes))):
                    start = random.randrange(len(data))
                    end = random.randrange(start, len(data))
                    part = person.get(path_of(data), headers={"Range": f"bytes={start}-{end}"})
                    assert (part.status_code, part.content) == (206, data[start : end + 1])
                    assert person.sees(data)
                    assert cached_bytes(node) <= (16 + 4) * MIB
        figure(f"{len(sizes)} files; {refusals} uploads met a full disk, and were repeated")


class Chaos:
    def __init__(self, cluster, store, weed):
        self.cluster, self.store, self.weed, self.random = cluster, store, weed, Random(SEED)
        self.live, self.deleted, self.counts = {}, [], Counter()
        self.down, self.is_weed_down = None, False

    def person(self):
        person = Person(self.random.choice([node for node in self.cluster if node is not self.down]))
        person.timeout = 20
        return person

    def post(self):
        random = self.random
        is_again = self.deleted and random.random() < 0.3
        data = self.deleted.pop() if is_again else random.randbytes(random.choice([9, 40_000, 700_000, 2_000_000]))
        with self.person() as person, suppress(httpx2.TransportError):
            if (answer := person.post("/rooms/hall", files={"file": ("a", data)})).status_code == 201:
                self.live[data] = answer.json()["ID"]
                self.counts["posted"] += 1

    def delete(self):
        data = self.random.choice(list(self.live))
        with self.person() as person, suppress(httpx2.TransportError):
            if person.delete(f"/rooms/hall/messages/{self.live.pop(data)}").is_success:
                self.deleted.append(data)
                self.counts["deleted"] += 1

    def read(self):
        data, received = self.random.choice(list(self.live)), b""
        is_offloaded = not any(sha256(data).hexdigest() in stored(node) for node in self.cluster)
        with self.person() as person, suppress(httpx2.TransportError), person.stream("GET", path_of(data)) as answer:
            self.counts[f"read: {answer.status_code}"] += 1
            for piece in answer.iter_raw() if answer.is_success else ():
                received += piece
                assert data.startswith(received)
            self.counts[OFFLOADED] += is_offloaded and received == data

    def fail(self):
        kind = self.random.choice(["kill a node", "kill the leader", "kill the store", *FAULTS, "wrong", "heal"])
        self.counts[kind] += 1
        if kind in ("kill a node", "kill the leader"):
            self.restart()
            self.down = self.cluster.leader() if "leader" in kind else self.random.choice(self.cluster.nodes)
            self.down.kill()
        elif kind == "kill the store" and not self.is_weed_down:
            self.weed.kill()
            self.is_weed_down = True
        else:
            self.heal_store()
            self.store.fault = kind if kind in FAULTS else ""

    def restart(self):
        if self.down is not None:
            self.down.start()
            self.down.wait_ready()
            self.down = None

    def heal_store(self):
        self.store.fault = ""
        if self.is_weed_down:
            self.weed.start()
            self.is_weed_down = False

    def work(self):
        for _ in range(4):
            self.post()
            if len(self.live) > 5:
                self.read()
                self.random.choice([self.read, self.delete])()
            time.sleep(self.random.random() * 0.5)  # So that periods and evictions fall between the faults.


@pytest.mark.deep
@pytest.mark.timeout(1500)
def test_nothing_is_lost_or_wrong_while_nodes_and_the_store_fail(weed, real_store, new_cluster, figure):
    cluster = with_bucket(new_cluster(3, *BUCKET_FLAGS), real_store, "3MiB", files_keep_ms=20_000).start()
    chaos = Chaos(cluster, real_store, weed)
    for step in range(STEPS):
        chaos.fail()
        chaos.work()
        if step % 2:
            chaos.heal_store()
            chaos.work()
    chaos.heal_store()
    chaos.restart()
    assert "Nothing is written" not in "".join(node.output.read_text() for node in cluster)
    figure(f"seed {SEED}: {dict(sorted(chaos.counts.items()))}")
    assert min(chaos.counts["posted"], chaos.counts["read: 200"]) > 2 * STEPS
    assert chaos.counts[OFFLOADED] > STEPS / 2, "too few reads were served from the bucket"
    for node in cluster:
        with Person(node) as person:
            for data in chaos.live:
                wait_for("a file", lambda data=data: person.get(path_of(data)).content == data, 60)
            assert not any(map(person.sees, chaos.deleted))
        assert not [each for each in (KEY_ID, SECRET, "Traceback") if each in node.output.read_text()]
    # Posts and deletions whose answer was lost may have happened, so the history decides.
    shown = sorted({file["Hash"] for message in cluster[1].history("hall") for file in message.get("Files", ())})
    wait_for("one object for each file", lambda: sorted(real_store.files().values()) == shown, 120, 1)
    wait_for("small caches", lambda: all(len(stored(node)) < len(shown) / 2 for node in cluster))


TOLD = {
    "down": ("breaks off", "Start the store"),
    "slow": ("too slowly", "load"),
    "full": ("is full", "more space"),
    "wrong": ("does not return the bytes", "disks"),
    "refusing": ("refuses access", "Allow the keys"),
}


@pytest.mark.deep
@pytest.mark.parametrize("fault", FAULTS)
def test_a_failing_store_is_told_once_while_posts_and_recent_files_work(real_store, new_cluster, fault):
    cluster = with_bucket(new_cluster(3, *BUCKET_FLAGS), real_store, "1GiB")
    admin, (detail, remedy) = Admin(cluster, health_delay_ms=2000), TOLD[fault]

    def failures():
        return sum(each["Bucket"]["Failures"] for each in admin.ask("GET", "/team/bucket")["Members"])

    with Person(cluster[2], admin.token) as ada:
        ada.share("hall", b"before")
        wait_for("its object", lambda: admin.ask("GET", "/team/bucket")["Files"])
        real_store.fault = fault
        ada.share("hall", b"meanwhile")
        assert remedy in admin.is_told("bucket_failing", detail)["Remedy"]
        time.sleep(OUTAGE_S)
        before = failures()
        wait_for("the store still fails", lambda: failures() > before)
        assert [ada.sees(b"before"), ada.sees(b"meanwhile")] == [True, True]
        assert [each["Code"] for each in admin.health()["Problems"]] == ["bucket_failing"]
    real_store.fault = ""
    admin.is_told_of_the_end(detail)
    wait_for("both objects", lambda: len(real_store.files()) == 2)
    logged = [re.findall("Cannot use the bucket: [^.]*", node.said()) for node in cluster]
    assert max(map(len, logged)) == 1, logged

"""Measures search in a long history, compared with SQLite's FTS5 on the same text, and the cost of indexing to posts.

RAFTCHAT_BENCH_MESSAGES sets the length of the history; the default is a million. FTS5 has one file per segment, with
positions and without the text. It is queried in this process and returns only IDs. The node is queried over HTTP.
"""

from __future__ import annotations

import os
import re
import sqlite3
import statistics
import subprocess
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from itertools import islice
from pathlib import Path
from random import Random
from typing import Any

import httpx2
import orjson
import pytest

from bench import history
from bench.bench_history import MESSAGES, ROOMS, own_memory_bytes, rss_anon
from bench.bench_restart import start_s
from bench.corpus import UNSPACED, Corpus
from raftchat import _log
from raftchat.chat.messages.message import encode_post
from raftchat.datadir import segment_files
from tests.support.nodes.cluster import Cluster, Node
from tests.support.waiting import wait_for

pytestmark = pytest.mark.timeout(3600)

USERS = 500
QUERIES = 200
PAGE = 20
CONNECTIONS = 256
_CJK = re.compile(r"[\u3040-\u9fff\uac00-\ud7a3]+")
_NO_INDEXER = """
import threading
start = threading.Thread.start
threading.Thread.start = lambda thread: None if thread.name == "indexer" else start(thread)
"""


@dataclass
class IndexedNode:
    """A running node that indexed its history while serving."""

    node: Node
    corpus: Corpus
    samples: list[str]
    """Texts from all of the history."""
    build_s: float
    """CPU time."""
    bare_start_s: float
    bare_memory: dict[str, int]
    """Both without an index."""
    raft_peak_bytes: int
    fts5: Fts5


@dataclass
class Fts5:
    files: list[sqlite3.Connection] = field(default_factory=list)
    text_bytes: int = 0
    size_bytes: int = 0
    build_s: float = 0

    def add(self, path: Path, posts: list[_log.Entry]) -> None:
        rows = []
        for post in posts:
            said = orjson.loads(b"{%b}" % post.value)
            self.text_bytes += len(said["Message"].encode())
            rows.append((post.index, spaced(said["Message"]), said["User"], post.key.decode().replace("-", "")))
        began_s, file = time.thread_time(), sqlite3.connect(path)
        file.executescript(
            "pragma journal_mode=off; pragma synchronous=off; create virtual table t using fts5(text, user, room,"
            " content='', columnsize=0, tokenize='unicode61 remove_diacritics 2')"
        )
        with file:
            file.executemany("insert into t(rowid, text, user, room) values (?, ?, ?, ?)", rows)
        self.build_s += time.thread_time() - began_s
        file.executescript("insert into t(t) values ('optimize'); vacuum")  # In its favour, this time does not count.
        self.size_bytes += path.stat().st_size
        self.files.insert(0, file)

    def search(self, query: str) -> list[int]:
        sql, query = "select rowid from t(?) order by rowid desc", spaced(query).replace("from:", "user:")
        return list(islice((row[0] for file in self.files for row in file.execute(sql, (query,))), PAGE))


def spaced(text: str) -> str:
    """Otherwise FTS5 finds no word inside a Chinese sentence."""
    return text if text.isascii() else _CJK.sub(lambda run: f" {' '.join(run[0])} ", text)


@pytest.fixture(scope="module")
def corpus() -> Corpus:
    return Corpus()


@pytest.fixture(scope="module")
def no_indexer(tmp_path_factory: pytest.TempPathFactory) -> list[str]:
    """A prefix for a node's command."""
    folder = tmp_path_factory.mktemp("no-indexer")
    (folder / "sitecustomize.py").write_text(_NO_INDEXER)
    return ["env", f"PYTHONPATH={folder}:{os.environ.get('PYTHONPATH', '')}"]


@pytest.fixture(scope="module")
def grown(corpus: Corpus, no_indexer: list[str]) -> Iterator[IndexedNode]:
    random, samples = Random(2), []
    rooms = [history.room_name(number).encode() for number in range(ROOMS)]

    def records() -> Iterator[bytes]:
        for number, text in enumerate(corpus.texts()):
            if number % (MESSAGES // 5000) == 0:
                samples.append(text)
            yield _log.pack(_log.KIND_POST, random.choice(rooms), encode_post(f"user{random.randrange(USERS)}", text))

    with Cluster(1) as cluster:
        node, command = cluster[1], cluster[1].command
        history.make(node.data_dir, messages=MESSAGES, rooms=ROOMS, size_bytes=130, urls=cluster.peers, given=records())
        node.command = [*no_indexer, *command]
        node.start()
        node.wait_ready(600)
        wait_for("a snapshot", lambda: store(node)["SnapshotIndex"], 600, 1)
        bare_start_s = restart_s(node)
        wait_for("all is applied", lambda: store(node)["Lag"] == 0, 600, 0.2)
        bare_memory, bare_s = own_memory_bytes(node), raft_cpu_s(node)
        node.command = command
        restart_s(node, rounds=1)
        with ThreadPoolExecutor() as pool:
            indexed, fts5 = pool.submit(watch_indexing, node), fts5_of(node)
        cpu_s, peak_bytes = indexed.result()
        yield IndexedNode(node, corpus, samples, cpu_s - bare_s, bare_start_s, bare_memory, peak_bytes, fts5)


def watch_indexing(node: Node) -> tuple[float, int]:
    """The Raft process's CPU time at its end, and the most memory that it had."""
    raft, oldest = node.wait_processes().raft, Path(segment_files.paths(str(node.data_dir / "log"))[0])
    assert raft is not None
    peak_bytes, is_last_run = 0, False
    while not is_last_run:
        is_last_run = oldest.with_suffix(_log.TERMS_SUFFIX).exists() and store(node)["SearchLag"] < 30_000
        for _ in range(40):
            peak_bytes = max(peak_bytes, rss_anon(raft.pid))
            time.sleep(0.05)
    return raft_cpu_s(node), peak_bytes


@pytest.fixture
def fts5(grown: IndexedNode) -> Fts5:
    return grown.fts5


def fts5_of(node: Node) -> Fts5:
    made, directory = Fts5(), str(node.data_dir / "log")
    reader = _log.LogReader(directory)
    for header in map(segment_files.read_header, segment_files.paths(directory)):
        reader.add_segment(header.sequence, header.base_index, header.revision)
    for segment in reader.mapped(MESSAGES + 1):
        posts = [one for one in reader.entries(segment.base_index, segment.last_index) if one.kind == _log.KIND_POST]
        made.add(node.directory / f"{segment.base_index}.sqlite", posts)
    return made


def store(node: Node) -> dict[str, int]:
    return dict(node.get("/raft").json()["Store"])


def raft_cpu_s(node: Node) -> float:
    raft = node.wait_processes().raft
    assert raft is not None
    return float(sum(raft.cpu_times()[:2]))


def restart_s(node: Node, rounds: int = 3) -> float:
    took = []
    for _ in range(rounds):
        assert node.stop() == 0
        took.append(start_s(node))
    return min(took)


def tell(benchmark: Any, name: str, figure: float, unit: str, beside: str, other: float, aim: str) -> None:
    benchmark.pedantic(lambda: None, rounds=1)
    reference = f"{beside} {other:.3g}"
    benchmark.extra_info.update(
        name=f"search: {name}", figure=figure, unit=unit, reference=reference, ratio=figure / other, aim=aim
    )


def test_size(benchmark: Any, grown: IndexedNode, fts5: Fts5) -> None:
    size = sum(path.stat().st_size for path in grown.node.data_dir.glob(f"log/*{_log.TERMS_SUFFIX}"))
    name = f"index of {MESSAGES:,} messages, {grown.corpus.different_words:,} words"
    tell(benchmark, name, size / fts5.text_bytes, "× the text", "FTS5", fts5.size_bytes / fts5.text_bytes, "<= 0.5")


def test_building(benchmark: Any, grown: IndexedNode, fts5: Fts5) -> None:
    text_mb = fts5.text_bytes / 1e6
    tell(benchmark, "indexing", text_mb / grown.build_s, "MB/CPU-s", "FTS5", text_mb / fts5.build_s, ">= 1 ×")


def queries(grown: IndexedNode, kind: str) -> list[str]:
    random = Random(3)
    words = {language: list(filter(str.isalpha, found)) for language, found in grown.corpus.words.items()}
    sentences = [text.split() for text in grown.samples if " " in text and text.replace(" ", "").isalpha()]
    make = {
        "a rare word": lambda: random.choice(words[random.choice(("en", "de", "ru"))][-5000:]),
        "an absent word": lambda: random.choice(words["en"]) + "qzx",
        "two common words": lambda: " ".join(random.sample(words["en"][:200], 2)),
        "a phrase": lambda: f'"{" ".join(random.choice(sentences)[: random.randint(2, 3)])}"',
        "a German word": lambda: random.choice(words["de"][1000:]),
        "a Russian word": lambda: random.choice(words["ru"][1000:]),
        "an Arabic word": lambda: random.choice(words["ar"][1000:]),
        "a typo": lambda: (word := random.choice(words[random.choice(("en", "de", "ru"))]))[:2] + word[1:],
        "a name": lambda: f"from:user{random.randrange(USERS)}",
        "a CJK word": lambda: f'"{random.choice(words[random.choice((*UNSPACED, "ko"))])}"',
    }[kind]
    return [make() for _ in range(QUERIES)]


@pytest.mark.parametrize(
    "kind", ["a rare word", "an absent word", "two common words", "a phrase", "a name", "a CJK word"]
)
def test_query(benchmark: Any, grown: IndexedNode, fts5: Fts5, kind: str) -> None:
    ours, theirs, same = [], [], 0
    with httpx2.Client(base_url=grown.node.url, timeout=30) as client:
        for query in queries(grown, kind):
            began_s = time.perf_counter()
            answer = client.get("/search", params={"q": query, "limit": PAGE}).raise_for_status()
            answered_s = time.perf_counter()
            ids = fts5.search(query)
            theirs.append((time.perf_counter() - answered_s) * 1e3)
            ours.append((answered_s - began_s) * 1e3)
            same += ids == [row["Post"]["ID"] for row in answer.json()]
    assert same >= 0.9 * QUERIES, "the two fold a few letters differently, and find the same otherwise"
    name = f"{kind}, median (99 %: {statistics.quantiles(ours, n=100)[98]:.0f})"
    beside = f"FTS5 ({same} of {QUERIES} pages equal)"
    tell(benchmark, name, statistics.median(ours), "ms", beside, statistics.median(theirs), "< 50 (< 250)")


@pytest.mark.parametrize(
    "kind", ["an absent word", "two common words", "a German word", "a Russian word", "an Arabic word", "a typo"]
)
def test_inexact_query(benchmark: Any, grown: IndexedNode, kind: str) -> None:
    """The workers' CPU time for a search as the page sends it, beside the same search for exact words."""
    match, workers = "fuzzy" if kind == "a typo" else "similar", grown.node.wait_processes().workers
    took: dict[str, list[float]] = {match: [], "exact": []}

    def cpu_ms() -> float:
        return sum(int(Path(f"/proc/{each.pid}/schedstat").read_text().split()[0]) for each in workers) / 1e6

    with httpx2.Client(base_url=grown.node.url, timeout=30) as client:
        for query in queries(grown, kind):
            for each, times in took.items():
                began_ms = cpu_ms()
                client.get("/search", params={"q": f"{query}*", "limit": PAGE, "match": each}).raise_for_status()
                time.sleep(0.005)  # The kernel counts a thread's time when it stops running.
                times.append(cpu_ms() - began_ms)
    name = f"{kind}, {match}, median (99 %: {statistics.quantiles(took[match], n=100)[98]:.0f})"
    ours, exact = map(statistics.median, took.values())
    tell(benchmark, name, ours, "CPU-ms", "exact", exact, "< 50 (< 250)")


def test_odd_queries(benchmark: Any, grown: IndexedNode) -> None:
    stars = " ".join(f"{letter}*" for letter in "abcdefghijklmnopqrstuvwxyz")
    with httpx2.Client(base_url=grown.node.url, timeout=30) as client:
        odd = ["x" * 10_000, "word " * 1000, "*" * 1000, '"' * 1000, '"*" ' * 30, stars]
        *took, allowed = [client.get("/search", params={"q": query}).elapsed.total_seconds() * 1e3 for query in odd]
    tell(benchmark, "slowest refusal", max(took), "ms", "26 prefixes of one letter", allowed, "< 100")


@pytest.mark.parametrize("process", ["raft", "worker"])
def test_memory(benchmark: Any, grown: IndexedNode, process: str) -> None:
    """Of the Raft process while it indexed, and of the worker after the searches."""
    used = grown.raft_peak_bytes if process == "raft" else own_memory_bytes(grown.node)[process]
    tell(
        benchmark, f"memory, {process}", used / 2**20, "MiB", "no index", grown.bare_memory[process] / 2**20, "+ <= 32"
    )


def test_start(benchmark: Any, grown: IndexedNode) -> None:
    tell(benchmark, "start", restart_s(grown.node), "s", "no index", grown.bare_start_s, "1 ×")


def paced(node: Node, bodies: Path, pause_ms: float) -> tuple[float, float]:
    """Posts a second, and their median in milliseconds."""
    script = Path(__file__).with_name("paced.lua")
    command = [
        "wrk",
        "-t1",
        f"-c{CONNECTIONS}",
        "-d3s",
        "-s",
        script,
        node.url,
        "--",
        "/rooms/a",
        bodies,
        f"{pause_ms}",
    ]
    rate, median_ms = subprocess.check_output(command, text=True, timeout=60).split()[-2:]
    return float(rate), float(median_ms)


def test_posts_beside_indexing(benchmark: Any, corpus: Corpus, no_indexer: list[str], tmp_path: Path) -> None:
    bodies = tmp_path / "bodies"
    bodies.write_bytes(b"".join(b"{%b}\n" % encode_post("zoe", text) for text in islice(corpus.texts(), 50_000)))
    with Cluster(3) as indexed, Cluster(3) as bare:
        for node in bare:
            node.command = [*no_indexer, *node.command]
        one, other = indexed.start().leader(), bare.start().leader()
        greatest = max(paced(other, bodies, 0)[0] for _ in range(2))
        pause_ms = period_ms = CONNECTIONS / (greatest / 2) * 1e3
        for _ in range(2):
            pause_ms += period_ms - CONNECTIONS / paced(other, bodies, pause_ms)[0] * 1e3
        ours, theirs, lag = [], [], 0
        for _ in range(7):
            ours.append(paced(one, bodies, pause_ms))
            lag = max(lag, *(store(node)["SearchLag"] for node in indexed))
            theirs.append(paced(other, bodies, pause_ms)[1])
    rate, median_ms = map(statistics.median, zip(*ours, strict=True))
    name = f"a post at {rate:,.0f} of {greatest:,.0f}/s, index {lag:,} behind"
    tell(benchmark, name, median_ms, "ms", "no index", statistics.median(theirs), "<= 1.1 ×")

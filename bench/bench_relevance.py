"""Measures the search by relevance: how well it ranks, and how much CPU time a page takes in a long history.

The ranking is compared with SQLite's FTS5, with its Porter stemmer and BM25 over whole threads. That needs questions
whose relevant threads people have labelled. RAFTCHAT_BENCH_THREADS names JSON files of this form, separated by colons:

    {"Threads": [{"ID": "t1", "Time": "2026-12-01T09:00:00Z", "Messages": ["the first message", "a reply"]}],
     "Questions": [{"Title": "a few words", "Text": "the rest of the question", "Relevant": ["t1"]}]}

`Time` may be left out. Each question is asked twice: by its title, and whole. RAFTCHAT_BENCH_MESSAGES sets the length
of the long history; the default is a million.
"""

from __future__ import annotations

import os
import re
import sqlite3
import statistics
import time
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from datetime import datetime
from itertools import count
from pathlib import Path
from random import Random
from typing import Any

import httpx2
import orjson
import pytest

from bench import history
from bench.bench_history import MESSAGES, ROOMS, own_memory_bytes
from bench.bench_search import PAGE, USERS, store, tell
from bench.corpus import Corpus
from raftchat import _log
from raftchat.chat.messages.message import encode_post
from raftchat.search.query import QUERY_MAX_CHARACTERS
from tests.support.nodes.cluster import Cluster, Node
from tests.support.storage.search_history import History
from tests.support.waiting import wait_for

pytestmark = pytest.mark.timeout(3600)

LABELLED = [Path(name) for name in os.environ.get("RAFTCHAT_BENCH_THREADS", "").split(":") if name]
_OPERATORS = re.compile(r'["“”„«»:*]|(?<!\w)-')
"""The reference takes a question as a bag of words, so these must not make ours strict."""
_REPLY_SHARE = 0.4
QUERIES = 100

type Ranker = Callable[[str], list[str]]
"""Returns the IDs of the threads on a question's first page."""


def our_ranker(log: History, threads: list[dict[str, Any]]) -> Ranker:
    names = {}
    for thread in sorted(threads, key=lambda each: each.get("Time", "")):
        log.time_ms = round(datetime.fromisoformat(thread["Time"]).timestamp() * 1000) if "Time" in thread else 1
        first, *replies = thread["Messages"]
        names[root := log.post(first)] = thread["ID"]
        for reply in replies:
            log.post(reply, ReplyTo=root, Thread=root)
    log.seal()

    return lambda question: [names[root] for root in log.rank(question, PAGE)]


def fts5_ranker(threads: list[dict[str, Any]]) -> Ranker:
    database = sqlite3.connect(":memory:")
    database.execute("create virtual table t using fts5(id unindexed, text, tokenize='porter unicode61')")
    database.executemany("insert into t values (?, ?)", ((each["ID"], "\n".join(each["Messages"])) for each in threads))

    def rank(question: str) -> list[str]:
        any_word = " OR ".join(f'"{word}"' for word in dict.fromkeys(re.findall(r"[^\W_]+", question.lower())))
        return [row[0] for row in database.execute("select id from t(?) order by rank limit ?", (any_word, PAGE))]

    return rank


def reciprocal_rank(page: Iterable[str], relevant: list[str]) -> float:
    return next((1 / place for place, thread in enumerate(page, 1) if thread in relevant), 0)


@pytest.mark.parametrize("parts", [("Title",), ("Title", "Text")], ids=["titles", "whole questions"])
@pytest.mark.parametrize("path", LABELLED, ids=lambda path: path.stem)
def test_mean_reciprocal_rank(benchmark: Any, tmp_path: Path, path: Path, parts: tuple[str, ...]) -> None:
    data, log = orjson.loads(path.read_bytes()), History(tmp_path / "log", 4 << 20, 64 << 20)
    rankers, ours, theirs = (our_ranker(log, data["Threads"]), fts5_ranker(data["Threads"])), [], []
    for question in data["Questions"]:
        text = _OPERATORS.sub(" ", " ".join(question[part] for part in parts))[:QUERY_MAX_CHARACTERS]
        our_page, their_page = (rank(text) for rank in rankers)
        assert our_page or not their_page, f"{text!r} has a known word, and finds nothing"
        ours.append(reciprocal_rank(our_page, question["Relevant"]))
        theirs.append(reciprocal_rank(their_page, question["Relevant"]))
    log.log.close()
    error = statistics.stdev(one - other for one, other in zip(ours, theirs, strict=True)) / len(ours) ** 0.5
    name = f"{path.stem}, {len(ours)} × {' and '.join(parts)} (difference ± {error:.2f})"
    tell(benchmark, name, statistics.mean(ours), "MRR", "FTS5", statistics.mean(theirs), ">= 1 ×")


def threaded(corpus: Corpus) -> Iterator[bytes]:
    """Yield the records of a log from its second entry on. Replies go to one of the last first messages."""
    random, recent = Random(2), deque[tuple[int, bytes]](maxlen=100)
    for id, text in zip(count(2), corpus.texts()):
        if recent and random.random() < _REPLY_SHARE:
            root, room = random.choice(recent)
            members = {"ReplyTo": root, "Thread": root}
        else:
            room, members = history.room_name(random.randrange(ROOMS)).encode(), {}
            recent.append((id, room))
        yield _log.pack(_log.KIND_POST, room, encode_post(f"user{random.randrange(USERS)}", text, members))


@pytest.fixture(scope="module")
def corpus() -> Corpus:
    return Corpus()


@pytest.fixture(scope="module")
def node(corpus: Corpus) -> Iterator[Node]:
    with Cluster(1) as cluster:
        node, records = cluster[1], threaded(corpus)
        history.make(node.data_dir, messages=MESSAGES, rooms=ROOMS, size_bytes=130, urls=cluster.peers, given=records)
        node.start()
        node.wait_ready(600)
        wait_for("all is indexed", lambda: store(node)["Lag"] == 0 and store(node)["SearchLag"] < 2_000, 1200, 1)
        yield node


def questions(corpus: Corpus, kind: str) -> list[str]:
    random, english = Random(3), list(filter(str.isalpha, corpus.words["en"]))
    sentences = (text for text in corpus.texts() if text.isascii() and text.count(" ") >= 8 and " the " in text)
    make = {
        "two common words": lambda: " ".join(random.sample(english[:200], 2)),
        "three telling words": lambda: " ".join(random.sample(english[200:5000], 3)),
        "a sentence": lambda: _OPERATORS.sub(" ", next(sentences)),
    }[kind]
    return [make() for _ in range(QUERIES)]


def worker_cpu_ms(node: Node, client: httpx2.Client, **parameters: str) -> float:
    """Return the CPU time that the workers take for one page."""
    files = [Path(f"/proc/{each.pid}/schedstat") for each in node.wait_processes().workers]
    began_ns = sum(int(file.read_text().split()[0]) for file in files)
    client.get("/search", params={"limit": PAGE, **parameters}).raise_for_status()
    time.sleep(0.005)  # The kernel counts a thread's time when it stops running.
    return (sum(int(file.read_text().split()[0]) for file in files) - began_ns) / 1e6


@pytest.mark.parametrize("kind", ["two common words", "three telling words", "a sentence"])
def test_ranked_page(benchmark: Any, node: Node, corpus: Corpus, kind: str) -> None:
    """The aim holds for a machine on which the reference takes 11 ms."""
    ours, reference = [], []
    with httpx2.Client(base_url=node.url, timeout=60) as client:
        for question, common in zip(questions(corpus, kind), questions(corpus, "two common words"), strict=True):
            ours.append(worker_cpu_ms(node, client, q=question, order="relevance"))
            reference.append(worker_cpu_ms(node, client, q=common))
    memory_mib = own_memory_bytes(node)["worker"] / 2**20
    name = f"{kind} by relevance, median (99 %: {statistics.quantiles(ours, n=100)[98]:.0f}; {memory_mib:.0f} MiB)"
    beside = "two common words, newest first"
    tell(benchmark, name, statistics.median(ours), "CPU-ms", beside, statistics.median(reference), "< 50 (< 200)")

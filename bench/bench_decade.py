"""Ten years of a team of 5,000 on a real node: nothing is refused, and start, memory, pages and snapshots stay cheap.

DECADE_PERCENT is the share of that history to build. DECADE_FOLDER keeps the histories there for the next run. Each
test changes them a little. `make bench` skips this file; `make full FULL=decade` runs it.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import statistics
import time
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from random import Random
from typing import Any

import pytest
from websockets.sync.client import connect

from bench.decade import team
from bench.decade.build import History, add_direct_rooms, history_in, linked_copy
from bench.decade.probe import PATIENCE_S, Running, node_on, running, start
from bench.decade.team import ADMIN, BOT, room_name
from raftchat.config import MIB, Config
from tests.nodes.steady_load import Sent, Steady, median_s, share_s
from tests.support.nodes.cluster import Cluster
from tests.support.waiting import wait_for

SHIFTS = round(team.SHIFTS * float(os.environ.get("DECADE_PERCENT", "1")) / 100)
YOUNG_SHIFTS = 10
READER = 2
ROUNDS = 7
PAGES = 100
"""In each round."""
WAIT_MAX_S = 0.1

pytestmark = pytest.mark.timeout(6 * 3600)

Tell = Callable[[str], None]


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return Path(os.environ.get("DECADE_FOLDER") or tmp_path_factory.mktemp("decade")).resolve()


@pytest.fixture
def built(folder: Path, capsys: pytest.CaptureFixture[str]) -> Callable[[int], History]:
    def build(shifts: int) -> History:
        with capsys.disabled():
            return history_in(folder / str(shifts), shifts)

    return build


@pytest.fixture
def old(built: Callable[[int], History]) -> History:
    return built(SHIFTS)


@pytest.fixture(scope="module")
def copy(folder: Path) -> Iterator[History]:
    """For the measurements that would spoil the history for the others."""
    shutil.rmtree(folder / "copy", ignore_errors=True)
    yield linked_copy(history_in(folder / str(SHIFTS), SHIFTS), folder / "copy")
    shutil.rmtree(folder / "copy")


@pytest.fixture
def node(old: History) -> Iterator[Running]:
    with running(old) as found:
        yield found


@pytest.fixture
def tell(capsys: pytest.CaptureFixture[str]) -> Tell:
    def show(line: str) -> None:
        with capsys.disabled():
            print(f"\n{line}", flush=True)

    return show


def test_a_start_takes_at_most_twice_an_empty_nodes(old: History, tell: Tell) -> None:
    with Cluster(1) as cluster:
        nodes = cluster[1], node_on(old)
        took: list[list[tuple[float, float]]] = [[], []]
        try:
            for _ in range(ROUNDS):
                for node, times in zip(nodes, took, strict=True):
                    times.append(start(node))
                    assert node.stop() == 0
        finally:
            nodes[1].kill()
    (empty_s, empty_cpu_s), (old_s, old_cpu_s) = (map(statistics.median, zip(*times, strict=True)) for times in took)
    tell(f"start: {old_s:.2f} s, {old_cpu_s:.2f} s of CPU; an empty node: {empty_s:.2f} s, {empty_cpu_s:.2f} s of CPU")
    assert old_s <= 2 * empty_s


def samples(history: History) -> list[team.Shown]:
    return [sample for sample in history.samples if sample["Room"] not in history.removed_rooms]


def test_pages_show_what_was_written(node: Running) -> None:
    deleted = len(node.history.deleted_people)
    for sample in samples(node.history):
        (message,) = node.get(READER, f"/rooms/{sample['Room']}", after=sample["ID"] - 1, limit=1)
        for member in ("ID", "User", "Message", "Thread", "Replies"):
            assert message.get(member) == sample.get(member), (sample, message)
        assert ("EditedAt" in message) == ("Edited" in sample), (sample, message)
        reactions = sum(reaction["Count"] for reaction in message.get("Reactions", ()))
        assert 0 <= sample.get("Reactions", 0) - reactions <= deleted, (sample, message)
        assert [file["Hash"] for file in message.get("Files", ())] == sample.get("Files", [])
        for digest in sample.get("Files", ()):
            assert node.send(READER, "GET", f"/files/{digest}/notes.txt").text.startswith("Notes ")


def change_everything(node: Running, person: int) -> None:
    """Seven changes, each of which once had a quota for life. Fails unless the node takes and shows them."""
    room, text = f"/rooms/{room_name(0)}", f"Changed at {time.time_ns()}"
    progress = f"{room}/messages/{node.history.progress_id}"
    node.send(BOT, "PATCH", progress, json={"Message": text})
    assert node.get(person, progress)["Message"] == text
    file = node.send(BOT, "POST", "/files", params={"name": "new.txt"}, content=text.encode()).json()["File"]["Hash"]
    root = node.send(BOT, "POST", room, json={"Message": "A draft", "Files": [file]}).json()["ID"]
    node.send(BOT, "PATCH", f"{room}/messages/{root}", json={"Message": text})
    node.send(person, "PUT", f"{room}/messages/{root}/reactions/👍")
    reply = node.send(person, "POST", room, json={"Message": "A reply", "ReplyTo": root}).json()["ID"]
    mark = node.send(person, "PUT", f"/me/rooms/{room_name(0)}", json={"ReadID": reply, "Starred": True}).json()
    assert mark["ReadID"] == reply
    shown = node.get(person, room, limit=2)[0]
    assert (shown["Message"], shown["Replies"], shown["Files"][0]["Hash"]) == (text, 1, file)
    assert shown["Reactions"] == [{"Emoji": "👍", "Count": 1, "Users": [team.name_of(person)]}]


def test_nothing_is_refused(node: Running) -> None:
    change_everything(node, READER)
    fresh = f"/me/rooms/fresh-{time.time_ns()}"
    node.send(READER, "PUT", fresh.removeprefix("/me"), json={"Create": True})
    assert node.send(READER + 1, "PUT", fresh, json={"Starred": True}).json()["Starred"]


def page_requests(node: Running, random: Random, *, newest: bool) -> list[tuple[str, int]]:
    """Path and `before` of full pages of the busiest rooms. No two are alike, so the worker has none in its cache."""
    history, requests = node.history, []
    rooms = [name for name in map(room_name, range(team.ROOMS_MIN)) if name not in history.removed_rooms]
    for _ in range(PAGES):
        first = history.last_index - (history.last_index - history.progress_id) * 3 // 4
        before = history.last_index - random.randrange(1000) if newest else random.randrange(first, history.last_index)
        requests.append((f"/rooms/{random.choice(rooms[1:])}", before))
    return requests


def read_pages(node: Running, requests: list[tuple[str, int]], shift: int = 0) -> None:
    for path, before in requests:
        page = node.send(READER, "GET", path, params={"before": before + shift}).content
        assert page.count(b'"PostedAt"') == Config().page_limit_default


@pytest.mark.parametrize("newest", [True, False], ids=["newest", "any age"])
def test_a_page_costs_at_most_half_more_than_a_young_clusters(
    node: Running, built: Callable[[int], History], tell: Tell, newest: bool
) -> None:
    """The first reading of a page also maps its part of the files, which a young cluster has long done."""
    with running(built(YOUNG_SHIFTS)) as young:
        first_s: dict[Running, list[float]] = {node: [], young: []}
        again_s: dict[Running, list[float]] = {node: [], young: []}
        random = Random(1)
        for _ in range(ROUNDS):
            for each in (node, young):
                requests = page_requests(each, random, newest=newest)
                first_s[each].append(each.cost_s(partial(read_pages, each, requests)) / PAGES)
                again_s[each].append(each.cost_s(partial(read_pages, each, requests, 1001)) / PAGES)
    first, again, young_s = map(statistics.median, (first_s[node], again_s[node], again_s[young]))
    tell(
        f"a page, {'newest' if newest else 'of any age'}: {again * 1e6:.0f} µs of CPU, {first * 1e6:.0f} µs the first "
        f"time; a young cluster's: {young_s * 1e6:.0f} µs"
    )
    assert again <= 1.5 * young_s


def last_words(sample: team.Shown, count: int) -> str:
    return " ".join(sample["Message"].split()[-count:])


def most_memory_bytes(history: History) -> dict[str, int]:
    """By process: the most that is seen while people read, search and write, and during the checks after a start."""
    with running(history) as node:
        seen = [node.own_memory_bytes()]
        for person in range(READER, READER + 20):
            change_everything(node, person)
            read_pages(node, page_requests(node, Random(person), newest=False)[:20])
            for path in ("/me/rooms", "/me/inbox", "/search?q=has:file"):
                node.send(person, "GET", path)
            node.get(person, "/search", q=last_words(samples(history)[person], 8), order="relevance")
            seen.append(node.own_memory_bytes())
        node.wait_idle(lambda: seen.append(node.own_memory_bytes()))
    return {name: max(each[name] for each in seen) for name in node.pids}


def test_own_memory_does_not_grow_with_the_history(old: History, built: Callable[[int], History], tell: Tell) -> None:
    whole, tenth = most_memory_bytes(old), most_memory_bytes(built(SHIFTS // 10))
    tell(", ".join(f"{name}: {whole[name] / MIB:.0f} MiB (a tenth: {tenth[name] / MIB:.0f})" for name in whole))
    assert all(whole[name] <= min(128 * MIB, 1.5 * tenth[name]) for name in whole)


def test_costs_of_reading(node: Running, tell: Tell) -> None:
    people = range(100, 100 + ROUNDS)
    words = last_words(samples(node.history)[0], 2)
    for what, path, params in (
        ("the inbox", "/me/inbox", {}),
        ("a search for two words", "/search", {"q": words}),
        ("the same by relevance", "/search", {"q": words, "order": "relevance"}),
        ("a search without results", "/search", {"q": "nothinglikethis"}),
    ):
        costs = [[node.cost_s(partial(node.get, each, path, **params)) for each in people] for _ in range(2)]
        first_s, again_s = map(statistics.median, costs)
        tell(f"{what}: {again_s * 1e3:.1f} ms of CPU, {first_s * 1e3:.1f} ms the first time")
    assert node.get(READER, "/search", q=words)
    assert node.get(people[0], "/me/inbox")


def test_unread_rooms_cost_at_most_three_times_as_much_as_read_ones(node: Running, tell: Tell) -> None:
    """The first list also fills the worker's cache for everybody, and an account's first count maps its files."""
    behind, up_to_date = range(200, 200 + ROUNDS), range(300, 300 + ROUNDS)
    first_s = node.cost_s(partial(node.get, behind[0], "/me/rooms", limit=10_000))
    for person in up_to_date:
        node.send(person, "POST", "/me/read")
    counts = [room["Unread"] for room in node.get(behind[0], "/me/rooms", limit=10_000)]
    tell(f"{sum(counts):,} unread in {len(counts):,} rooms; a worker's first list: {first_s * 1e3:,.0f} ms of CPU")
    ratios = []
    for what, path in ("a list of the rooms", "/me/rooms?limit=10000"), ("the inbox's count", "/me/inbox/count"):
        first_s, _, unread_s, read_s = (
            statistics.median(node.cost_s(partial(node.send, each, "GET", path)) for each in people)
            for people in (behind, up_to_date) * 2
        )
        tell(f"{what}: {unread_s * 1e3:.1f} ms of CPU, at first {first_s * 1e3:.1f}; all read: {read_s * 1e3:.1f} ms")
        ratios.append(unread_s / read_s)
    assert max(ratios) <= 3


def test_a_stream_resumes_with_conversation_frames(node: Running, tell: Tell) -> None:
    """From the last message of the history on. Edits and reactions follow it."""
    since = node.history.last_index - team.EDITS - team.REACTIONS - team.RECORDS
    last = node.send(READER, "POST", f"/rooms/{room_name(0)}", json={"Message": "The last"}).json()["ID"]
    frames: list[dict[str, Any]] = []

    def resume() -> None:
        url = f"{node.node.url.replace('http', 'ws')}/ws?conversation=true&since={since}"
        with connect(url, additional_headers={"Authorization": f"Bearer {team.token_of(READER)}"}) as socket:
            while not frames or frames[-1].get("Post", {}).get("ID") != last:
                frames.append(json.loads(socket.recv(PATIENCE_S)))

    cost_s, changed = node.cost_s(resume), sum("Changed" in frame for frame in frames)
    tell(f"a resume with {len(frames):,} frames, {changed:,} of them Changed: {cost_s * 1e3:.0f} ms of CPU")
    assert changed > team.REACTIONS // 10


def force_snapshot(node: Running) -> None:
    """Fill the active segment."""
    before, text = node.store()["SnapshotIndex"], "x" * Config().message_size_max_bytes
    while node.store()["SnapshotIndex"] == before:
        for _ in range(100):
            node.send(ADMIN, "POST", "/rooms/filler", json={"Message": text})
    node.wait_idle()


def test_a_snapshot_after_1000_changes_writes_at_most_16_mib(node: Running, tell: Tell) -> None:
    """The changes are spread over the whole history. New files of the table count, also merged ones."""
    folder = node.history.data_dir / "snapshots"
    force_snapshot(node)
    before, random = set(folder.iterdir()), Random()
    for sample in random.choices(samples(node.history), k=430):
        path, person = f"/rooms/{sample['Room']}/messages/{sample['ID']}/reactions/🦉", random.randrange(10, 100)
        node.send(person, "PUT", path)
        node.send(person, "DELETE", path)
    for person in range(READER, READER + 20):
        change_everything(node, person)
    force_snapshot(node)
    written_bytes = sum(path.stat().st_size for path in set(folder.iterdir()) - before)
    node.send(ADMIN, "DELETE", "/rooms/filler")
    tell(f"a snapshot after 1,000 changes: {written_bytes / MIB:.1f} MiB")
    assert 0 < written_bytes <= 16 * MIB


def latencies(posts: list[Sent]) -> str:
    figures = median_s(posts), share_s(posts, 0.99), share_s(posts, 1)
    return "median {:.1f} ms, 99 % within {:.1f} ms, slowest {:.0f} ms".format(*(each * 1e3 for each in figures))


def test_posts_go_on_during_a_full_merge(old: History, tell: Tell) -> None:
    """With a short grace period, the daily merge of all files is due within two minutes."""
    with running(old, "--delete-grace", "3s") as node:

        def merges() -> list[int]:
            """How many milliseconds each took."""
            lines = node.node.output.read_text().rpartition("--- start ")[2].splitlines()
            found = (json.loads(line) for line in lines if "Merged files of the table" in line)
            return [each["took_ms"] for each in found if each["size_bytes"] >= 0.9 * table_bytes]

        table_bytes = wait_for("the table's size", lambda: node.store()["TableBytes"], PATIENCE_S)
        steady = Steady([node.node], 100, lambda number: "steady", 60)
        with steady.running():
            wait_for("posts", lambda: steady.sent, PATIENCE_S)
            earlier = len(merges())
            change_everything(node, READER)
            took_s = wait_for("a merge of all files", lambda: merges()[earlier:], PATIENCE_S, 0.2)[0] / 1000
            began = time.monotonic() - took_s - 0.2
            during = steady.since(began)
            time.sleep(5)
        after = steady.sent[-300:]
    tell(f"a full merge of {table_bytes / MIB:,.0f} MiB: {took_s:.1f} s; posts: {latencies(during)}")
    tell(f"posts afterwards: {latencies(after)}")


def wait_vacuumed(node: Running) -> None:
    time.sleep(1)
    wait_for("the vacuum", lambda: not node.store()["VacuumBacklog"], PATIENCE_S, 0.5)


def longest_wait_s(node: Running, tell: Tell, what: str, remove: Callable[[], object]) -> float:
    """Of the posts that are sent from before a removal until its last row is gone."""
    node.wait_idle()
    steady = Steady([node.node], 100, lambda number: "steady", 60)
    with steady.running():
        wait_for("posts", lambda: len(steady.sent) > 100, PATIENCE_S)
        began = time.monotonic()
        remove()
        removed_s = time.monotonic() - began
        wait_vacuumed(node)
    posts = steady.since(began - 0.1)
    tell(
        f"{what}: gone after {removed_s:.2f} s, its rows after {time.monotonic() - began:.0f} s; own memory then: "
        f"{max(node.own_memory_bytes().values()) / MIB:.0f} MiB at most; posts: {latencies(posts)}"
    )
    return share_s(posts, 1)


def test_an_account_is_deleted_and_a_large_room_removed(node: Running, tell: Tell) -> None:
    history = node.history
    person, room = team.ACCOUNTS - 500 - len(history.deleted_people), room_name(1 + len(history.removed_rooms))
    history.deleted_people.append(person)
    history.removed_rooms.append(room)
    history.save()
    (messages,) = (record["Messages"] for record in node.get(ADMIN, "/me/rooms", prefix=room))
    waits_s = [
        longest_wait_s(node, tell, what, partial(node.send, ADMIN, "DELETE", path))
        for what, path in (
            ("an account", f"/users/{team.name_of(person)}"),
            (f"a room of {messages:,} messages", f"/rooms/{room}"),
        )
    ]
    assert node.get(ADMIN, f"/rooms/{room}") == []
    change_everything(node, READER)
    assert max(waits_s) <= WAIT_MAX_S


def test_own_memory_with_five_times_the_direct_rooms(copy: History, tell: Tell) -> None:
    add_direct_rooms(copy, rooms := 5 * SHIFTS)
    most = most_memory_bytes(copy)
    tell(f"with {rooms:,} direct rooms: " + ", ".join(f"{name}: {most[name] / MIB:.0f} MiB" for name in most))
    assert max(most.values()) <= 128 * MIB


def test_retention_removes_a_year(copy: History, tell: Tell) -> None:
    def left() -> int:
        return round(float(re.findall(r"^raftchat_messages (\S+)", node.send(ADMIN, "GET", "/metrics").text, re.M)[0]))

    def retain() -> None:
        before = left()
        node.send(ADMIN, "PUT", "/retention", json={"MaxMessages": (kept := before * 9 // 10)})
        wait_for("the first removal", lambda: left() < before, PATIENCE_S, 0.05)
        began = time.monotonic()
        wait_for("the removal", lambda: left() <= kept + 1_000, PATIENCE_S, 0.05)
        rates.append((before - kept) * 60 / (time.monotonic() - began))
        node.send(ADMIN, "DELETE", "/retention")

    rates: list[float] = []
    with running(copy) as node:
        wait_s = longest_wait_s(node, tell, f"{SHIFTS * team.MESSAGES // 10:,} messages by retention", retain)
    tell(f"retention: {rates[0]:,.0f} messages a minute")
    assert wait_s <= WAIT_MAX_S

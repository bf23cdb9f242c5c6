"""Measures how soon the tables of 2,000 people and 2,000 rooms open, and what it costs to add everybody to a room."""

from __future__ import annotations

import time
from collections.abc import Callable
from datetime import UTC, datetime
from pathlib import Path
from statistics import median

import orjson
from pytest_benchmark.fixture import BenchmarkFixture

from bench.bench_rest import cpu_s
from bench.scenario import add_figure, run_once
from tests.support.browser.fixtures import NewContext, launch, new_context, playwright
from tests.support.browser.page import visit_as
from tests.support.nodes.cluster import Cluster, raft_chat
from tests.support.nodes.people import device, register
from tests.support.nodes.starts import run_command

__all__ = ["launch", "new_context", "playwright"]

SIZE = 2000
MEMBERS = 25
AIM_MS = 1000

# Goes to an address, and returns when a frame with the table's rows is painted.
OPEN = """async ({ hash, row }) => {
  location.hash = hash;
  while (!document.querySelector(row)?.checkVisibility()) await new Promise(requestAnimationFrame);
  await new Promise((resolve) => setTimeout(resolve));
}"""


def import_team(cluster: Cluster, path: Path) -> None:
    """Import a team of `SIZE` people and as many rooms, of which every third is private."""
    people = [f"person{n}x{n * 7919 % SIZE}" for n in range(SIZE)]
    lines: list[dict[str, object]] = [{"Export": 1, "Opened": True}]
    lines += ({"Account": name, "DisplayName": name.title(), "Email": f"{name}@example.org"} for name in people)
    for n in range(SIZE):
        members = [{"User": people[(n + at * 80) % SIZE], "Owner": not at, "Joined": True} for at in range(MEMBERS)]
        lines.append({"Room": f"room-{n}", "Kind": "public" if n % 3 else "private", "Members": members})
    now = datetime.now(UTC).isoformat()
    lines += ({"RoomName": f"room-{n}", "PostedAt": now, "User": people[n], "Message": "hello"} for n in range(SIZE))
    path.write_bytes(b"\n".join(map(orjson.dumps, lines)))
    place = "--data-dir", cluster[1].data_dir, "--cluster", cluster.peers[0]
    run_command([*raft_chat(), "import", "jsonl", path, *place], timeout=600, check=True)


def test_tables_of_a_large_team_open_within_a_second(
    benchmark: BenchmarkFixture, new_context: NewContext, tmp_path: Path
) -> None:
    with Cluster(1) as cluster:
        import_team(cluster, tmp_path / "team.jsonl")
        node = cluster.start()[0]
        register(node, "root", Role="admin")
        page = new_context().pages[0]
        page.set_default_timeout(120_000)  # CPU times can be measured on a busy machine too.
        visit_as(page, node, "root", "/#//appearance")
        session = page.context.new_cdp_session(page)
        session.send("Performance.enable", {"timeDomain": "threadTicks"})

        def clocks_s() -> tuple[float, float, float]:
            metrics = {each["name"]: each["value"] for each in session.send("Performance.getMetrics")["metrics"]}
            return time.perf_counter(), metrics["TaskDuration"], cpu_s(cluster)

        def costs_ms(step: Callable[[], object]) -> list[float]:
            page.wait_for_timeout(1500)
            before = clocks_s()
            step()
            return [(end - start) * 1000 for start, end in zip(before, clocks_s(), strict=True)]

        def open_ms(name: str, row: str) -> list[float]:
            page.evaluate(OPEN, {"hash": "#//appearance", "row": "[name=theme]"})
            return costs_ms(lambda: page.evaluate(OPEN, {"hash": f"#//{name}", "row": row}))

        def measure() -> None:
            for name, row in (("users", "#users tr"), ("rooms", "#team-rooms tr")):
                wall, tab, server = map(median, zip(*(open_ms(name, row) for _ in range(3)), strict=True))
                add_figure(benchmark, f"table of {name}: painted", wall, "ms", floor=f"figure <= {AIM_MS}")
                add_figure(benchmark, f"table of {name}: CPU of the tab", tab, "ms")
                add_figure(benchmark, f"table of {name}: CPU of the node", server, "ms")
            root = device(node, "root")
            for kind, room in (("private", "room-0"), ("public", "room-1")):
                *_, server = costs_ms(lambda room=room: root("POST", f"/rooms/{room}/people", Everybody=True))
                add_figure(benchmark, f"adding everybody to a {kind} room: CPU of the node", server, "ms")

        run_once(benchmark, measure)

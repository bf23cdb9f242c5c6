"""Compares the CPU time of a team's export and import with that of SQLite plus a copy of the same files."""

from __future__ import annotations

import shutil
import sqlite3
import time
from collections.abc import Callable
from contextlib import closing, nullcontext
from pathlib import Path
from statistics import median

import orjson
from pytest_benchmark.fixture import BenchmarkFixture

from bench.decade.build import history_in
from bench.decade.team import MESSAGES
from bench.scenario import add_figure, run_once
from raftchat.import_export.exporting import export
from raftchat.import_export.importing import Plan, import_exports

SHIFTS, ROUNDS = 20, 3
FLOORS = {"export": 0.11, "import": 0.04}


def cpu_s(work: Callable[..., object], *arguments: object) -> float:
    began_s = time.process_time()
    work(*arguments)
    return time.process_time() - began_s


def import_team(folder: Path) -> None:
    plan = Plan([("jsonl", str(folder / "team.jsonl"))], str(folder / "data"), 1, ["http://127.0.0.1:12379"])
    import_exports(plan, lambda title: nullcontext(lambda done, total: None), lambda found: None)


def load_sqlite(folder: Path) -> None:
    with closing(sqlite3.connect(folder / "team.sqlite")) as database, open(folder / "team.jsonl", "rb") as file:
        database.executescript("CREATE TABLE lines (room, id, line); CREATE INDEX by_room ON lines (room, id)")
        rows = (((fields := orjson.loads(line)).get("RoomName"), fields.get("ID"), line.decode()) for line in file)
        database.executemany("INSERT INTO lines VALUES (?, ?, ?)", rows)
        database.commit()
    shutil.copytree(folder / "team.files", folder / "loaded")


def dump_sqlite(folder: Path) -> None:
    with closing(sqlite3.connect(folder / "team.sqlite")) as database, open(folder / "team.sql", "w") as file:
        file.writelines(database.iterdump())
    shutil.copytree(folder / "loaded", folder / "dumped")


def test_export_and_import_beside_sqlite(benchmark: BenchmarkFixture, tmp_path: Path) -> None:
    data_dir = str(history_in(tmp_path, SHIFTS).data_dir)

    def one_round(folder: Path) -> dict[str, tuple[float, float]]:
        folder.mkdir()
        export_s = cpu_s(export, data_dir, str(folder / "team.jsonl"), lambda done, total: None)
        load_s, dump_s, import_s = (cpu_s(work, folder) for work in (load_sqlite, dump_sqlite, import_team))
        return {"export": (export_s, dump_s), "import": (import_s, load_s)}

    rounds = run_once(benchmark, lambda: [one_round(tmp_path / str(number)) for number in range(ROUNDS)])
    for name, floor in FLOORS.items():
        pairs = [each[name] for each in rounds]
        rate, ratio = SHIFTS * MESSAGES / median(own for own, _ in pairs), median(other / own for own, other in pairs)
        columns = {"reference": "SQLite, and a copy of the files", "ratio": ratio, "floor": f"ratio >= {floor}"}
        add_figure(benchmark, f"{name} of a team", rate, "messages/s of CPU", **columns)

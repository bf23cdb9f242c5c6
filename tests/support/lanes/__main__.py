"""Prints the times of the last test run, by lane and for the dearest files and tests: `make times`."""

import argparse
import csv
import math
import sys
from collections import defaultdict
from pathlib import Path

SUFFIX = ".times.tsv"
COSTS = {"wall": "wall_s", "cpu": "cpu_s", "pytest": "pytest_cpu_s", "nodes": "nodes"}


def read(path):
    with path.open() as file:
        rows = csv.DictReader(file, delimiter="\t", quoting=csv.QUOTE_NONE)
        return [row | {"lane": path.name.removesuffix(SUFFIX), "file": row["test"].partition("::")[0]} for row in rows]


def print_sums(rows, group, by, count=None):
    """Print the costs of each lane, file or test, the dearest first."""
    sums = defaultdict(lambda: dict.fromkeys([*COSTS, "tests"], 0))
    for row in rows:
        sums[row[group]]["tests"] += 1
        for cost, column in COSTS.items():
            sums[row[group]][cost] += float(row[column])
    print(f"\n wall s   CPU s  pytest  nodes  tests  {group}")
    for name in sorted(sums, key=lambda name: -sums[name][by])[:count]:
        print("{wall:7.1f} {cpu:7.1f} {pytest:7.1f} {nodes:6.0f} {tests:6}  ".format(**sums[name]) + name)


def main():
    parser = argparse.ArgumentParser(prog="python -m tests.support.lanes", description=__doc__.partition(":")[0])
    parser.add_argument("lanes", nargs="*", metavar="LANE", help="only these, such as nodes or browser")
    parser.add_argument("--by", choices=COSTS, default="wall", help="the cost to sort by (default: wall)")
    parser.add_argument("--top", type=int, default=10, metavar="N", help="how many files and tests (default: 10)")
    parser.add_argument("--folder", type=Path, default=Path("test-output"), help="default: test-output")
    options = parser.parse_args()
    paths = [options.folder / f"{lane}{SUFFIX}" for lane in options.lanes] or list(options.folder.glob(f"*{SUFFIX}"))
    if not paths or not all(map(Path.exists, paths)):
        sys.exit(f"{options.folder} has no times of {' and '.join(options.lanes) or 'any lane'}: run the tests first")
    rows = [row for path in paths for row in read(path)]
    print_sums(rows, "lane", options.by)
    print_sums(rows, "file", options.by, options.top)
    print_sums(rows, "test", options.by, options.top)
    if any(math.isnan(float(row["cpu_s"])) for row in rows):
        print("\nThe CPU time is unknown, because this system refuses perf_event_open(2).")


if __name__ == "__main__":
    main()

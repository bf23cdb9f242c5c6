"""Runs targets of the Makefile in turn, and prints each one's CPU time beside its budget.

    python -m tests.support.lanes.run unit smoke

All lanes run even if one fails, and then the exit code is 1. A lane over its budget is flagged and does not fail,
because CPU time depends on the machine.
"""

import math
import os
import subprocess
import sys
import time
from pathlib import Path

from tests.support.lanes.cpu_clock import CpuClock

BUDGETS_S = {
    "checks": 70,
    "unit": 240,
    "smoke": 35,
    "slow": 130,
    "released": 110,
    "sim": 80,
    "sweeps": 220,
    "docs": 50,
    "packaging": 70,
    "nodes": 540,
    "browser": 520,
}
"""CPU seconds on a fresh clone; docs/testing.md names the machine. Make a lane cheaper, and keep its number."""


def busy_s():
    """Return the CPU time of the whole machine since its boot, for systems that refuse a `CpuClock`."""
    user, nice, system, _, _, irq, softirq = map(int, Path("/proc/stat").read_text().split()[1:8])
    return (user + nice + system + irq + softirq) / os.sysconf("SC_CLK_TCK")


def run(lane):
    """Return whether the lane passed, its wall time and its CPU time."""
    clock, began, busy_before = CpuClock(), time.monotonic(), busy_s()
    # The open descriptors may be those by which an outer `make -j` shares its job slots.
    done = subprocess.run([os.environ.get("MAKE", "make"), "--no-print-directory", "-k", lane], close_fds=False)
    cpu_s = clock.seconds()
    return not done.returncode, time.monotonic() - began, busy_s() - busy_before if math.isnan(cpu_s) else cpu_s


def line(outcome, wall_s, cpu_s, budget_s, name):
    minutes, seconds = divmod(round(wall_s), 60)
    flag = "  OVER ITS BUDGET" if budget_s and cpu_s > budget_s else ""
    return f"{outcome:6} {minutes:3}:{seconds:02} {cpu_s:6.0f} {budget_s or '':>7}  {name}{flag}"


def main(lanes):
    passed, walls_s, cpus_s = zip(*map(run, lanes), strict=True)
    budgets_s = [BUDGETS_S.get(lane, 0) for lane in lanes]
    print("\n         time  CPU s  budget  lane")
    for is_passed, *rest in zip(passed, walls_s, cpus_s, budgets_s, lanes, strict=True):
        print(line("passed" if is_passed else "FAILED", *rest))
    print(line("", sum(walls_s), sum(cpus_s), all(budgets_s) and sum(budgets_s), "together"))
    print("\n`make times` lists the dearest tests. The details are in test-output/.")
    return 0 if all(passed) else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

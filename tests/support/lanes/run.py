"""Runs targets of the Makefile in turn, and prints each one's CPU time beside its budget.

    python -m tests.support.lanes.run checks+unit smoke

All lanes run even if one fails, and then the exit code is 1. A lane over its budget is flagged and does not fail,
because CPU time depends on the machine. `a+b` runs both at once, and `a` with a low priority and with output only if it
fails. Where the system refuses a `CpuClock`, each of the two then also counts what the other took meanwhile.
"""

import math
import os
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tests.support.lanes.cpu_clock import CpuClock

BUDGETS_S = {
    "checks": 70,
    "unit": 300,
    "smoke": 40,
    "slow": 250,
    "released": 50,
    "sim": 90,
    "sweeps": 220,
    "docs": 60,
    "packaging": 70,
    "nodes": 780,
    "browser": 650,
}
"""Each lane's budget in CPU seconds, on a fresh clone and the machine that docs/dev/testing.md names.

If a lane exceeds its budget, make the lane cheaper instead of raising the number.
"""


def busy_s():
    """Return the CPU time of the whole machine since its boot, for systems that refuse a `CpuClock`."""
    user, nice, system, _, _, irq, softirq = map(int, Path("/proc/stat").read_text().split()[1:8])
    return (user + nice + system + irq + softirq) / os.sysconf("SC_CLK_TCK")


def run(lane, is_quiet=False):
    """Run a target of the Makefile. Return whether it passed, its wall time and its CPU time."""
    clock, began, busy_before = CpuClock(), time.monotonic(), busy_s()
    command = ["nice"] * is_quiet + [os.environ.get("MAKE", "make"), "--no-print-directory", "-k", lane]
    captured = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT} if is_quiet else {}
    # The open descriptors may be those by which an outer `make -j` shares its job slots.
    done = subprocess.run(command, close_fds=False, text=True, errors="replace", **captured)
    cpu_s = clock.seconds()
    if is_quiet and done.returncode:
        print(f"\n{done.stdout}", flush=True)
    return not done.returncode, time.monotonic() - began, busy_s() - busy_before if math.isnan(cpu_s) else cpu_s


def run_at_once(lanes):
    """Run the lanes in parallel, and return for each whether it passed, its wall time and its CPU time.

    All but the last have a low priority, and print only if they fail. Each is started by its own thread, because a
    `CpuClock` counts one thread and its descendants.
    """
    with ThreadPoolExecutor(len(lanes)) as pool:
        return list(pool.map(lambda lane: run(lane, is_quiet=lane != lanes[-1]), lanes))


def line(outcome, wall_s, cpu_s, budget_s, name):
    minutes, seconds = divmod(round(wall_s), 60)
    flag = "  OVER ITS BUDGET" if budget_s and cpu_s > budget_s else ""
    return f"{outcome:6} {minutes:3}:{seconds:02} {cpu_s:6.0f} {budget_s or '':>7}  {name}{flag}"


def main(arguments):
    began, groups = time.monotonic(), [argument.split("+") for argument in arguments]
    lanes = [lane for group in groups for lane in group]
    # For make, a folder without a rule is up to date, so it would pass without a test.
    if folders := [lane for lane in lanes if lane not in BUDGETS_S and Path(lane).exists()]:
        sys.exit(f"{folders[0]} is no lane. CI's lanes are: {' '.join(BUDGETS_S)}")
    passed, walls_s, cpus_s = zip(*(result for group in groups for result in run_at_once(group)), strict=True)
    budgets_s = [BUDGETS_S.get(lane, 0) for lane in lanes]
    print("\n         time  CPU s  budget  lane")
    for is_passed, *rest in zip(passed, walls_s, cpus_s, budgets_s, lanes, strict=True):
        print(line("passed" if is_passed else "FAILED", *rest))
    print(line("", time.monotonic() - began, sum(cpus_s), all(budgets_s) and sum(budgets_s), "together"))
    print("\n`make times` lists the dearest tests. The details are in test-output/.")
    return 0 if all(passed) else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

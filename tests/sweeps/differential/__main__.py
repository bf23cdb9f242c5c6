"""Runs the fuzzers in turn, with one seed after the other, until the time is over or one finds a difference."""

from __future__ import annotations

import argparse
import os
import secrets
import time
from collections import Counter

from raftchat.server.drivers.fast_path import _post_parser
from tests.sweeps.differential.fuzzers import FUZZERS


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m tests.sweeps.differential", description=__doc__)
    parser.add_argument("--minutes", type=float, default=1, help="of CPU time; 0: one seed only")
    parser.add_argument("--seed", type=int, default=secrets.randbelow(10**9), help="the first one; default: random")
    given = parser.parse_args()
    print(f"first seed {given.seed}, modules from {os.path.dirname(_post_parser.__file__)}", flush=True)
    cases: Counter[str] = Counter()
    seed, until_s, report_s = given.seed, given.minutes * 60, 0.0
    while True:
        for name, fuzz in FUZZERS.items():
            try:
                cases[name] += fuzz(seed).total()
            except Exception as error:
                error.add_note(f'To repeat it: make fuzz MINUTES=0 FUZZ_ARGS="--seed {seed}"')
                raise
        seed += 1
        is_over = time.process_time() >= until_s
        if is_over or time.monotonic() >= report_s:
            report_s = time.monotonic() + 60
            counts = ", ".join(f"{count:,} {name}" for name, count in cases.items())
            print(f"{seed - given.seed} seeds, {time.process_time():.0f} s of CPU: {counts}", flush=True)
        if is_over:
            print("no difference found")
            return


if __name__ == "__main__":
    main()

"""Command line of the soak test: `python -m tests.sweeps.soak --minutes 60`. Exits with code 1 if the run found a
problem."""

from __future__ import annotations

import argparse
import secrets
import sys
from pathlib import Path

from tests.support.nodes.namespaces import AVAILABLE
from tests.sweeps.soak import report
from tests.sweeps.soak.run import soak


def main() -> int:
    parser = argparse.ArgumentParser(
        "python -m tests.sweeps.soak",
        description="Runs posts, reads and streams on three real nodes under one fault after another, then checks the"
        " recorded history. Writes a report and a plot, also when Ctrl-C ends the run early.",
        epilog="example: python -m tests.sweeps.soak --minutes 60 --seed 1",
    )
    parser.add_argument("--minutes", type=float, default=10, help="length of the run (default: 10)")
    parser.add_argument("--seed", type=int, default=secrets.randbelow(10**6), help="seed for posts and faults")
    parser.add_argument(
        "--output", type=Path, default=Path("test-output"), help="where to write (default: test-output)"
    )
    arguments = parser.parse_args()
    if not AVAILABLE:
        print("network namespaces need root and iproute2", file=sys.stderr)
        return 2
    print(f"seed {arguments.seed}", flush=True)
    last_on_terminal = "\r" if sys.stdout.isatty() else "\n"
    run = soak(arguments.minutes * 60, arguments.seed, lambda line: print(line, end=last_on_terminal, flush=True))
    arguments.output.mkdir(parents=True, exist_ok=True)
    said = report.text(run)
    (arguments.output / f"soak-{run.seed}.txt").write_text(said + "\n")
    print(f"\n{said}")
    try:
        report.plot(run, arguments.output / f"soak-{run.seed}.svg")
    except ImportError:
        print("no plot: pip install matplotlib", file=sys.stderr)
    return 1 if report.faults_of(run) else 0


if __name__ == "__main__":
    sys.exit(main())

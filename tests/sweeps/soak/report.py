"""Reports the results of a soak run as text and as a plot. Works on recorded numbers, not on nodes."""

from __future__ import annotations

from bisect import bisect_right
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path

from tests.support.nodes.checker import Anomaly
from tests.support.nodes.history import History, Outcome, Post
from tests.sweeps.soak.meters import Meter

ACKS_PER_S_MIN = 100
SLOPE_MAX_BYTES_H = 2**20
SEGMENT_BYTES = 12 * 1024
"""What a worker keeps for a sealed segment, measured: 10 KiB, whatever is in it. Here segments are tiny, and many."""
WARM_S = 600.0
"""What a process does in its first minutes is no trend."""
SHARES = (0.5, 0.9, 0.99, 0.999, 1.0)


@dataclass(slots=True)
class Fault:
    name: str
    began: float
    ended: float
    """When all nodes were whole again."""
    resumed_s: float
    """The longest time without an acknowledgement while it lasted."""


@dataclass(slots=True)
class Run:
    """The results of one run. Times are from the monotonic clock; posts were sent from `began` to `ended`."""

    seed: int
    began: float = 0.0
    ended: float = 0.0
    faults: list[Fault] = field(default_factory=list)
    without_proof: Counter[str] = field(default_factory=Counter)
    history: History = field(default_factory=History)
    anomalies: list[Anomaly] = field(default_factory=list)
    meters: list[Meter] = field(default_factory=list)

    def quiet(self) -> list[Post]:
        """Acknowledged posts that no fault touched."""
        starts = [fault.began for fault in self.faults]

        def touched(post: Post) -> bool:
            at = bisect_right(starts, post.ended) - 1
            return at >= 0 and self.faults[at].ended > post.began

        return [post for post in self.history.posts if post.outcome is Outcome.OK and not touched(post)]

    def quiet_s(self) -> float:
        return self.ended - self.began - sum(fault.ended - fault.began for fault in self.faults)

    def trends(self) -> list[tuple[Meter, float, float]]:
        """Of processes that were there to the end and have warmed up: bytes and descriptors an hour."""
        last = max((meter.samples[-1][0] for meter in self.meters), default=0.0)
        warm_s = min(WARM_S, last / 6)
        found = []
        for meter in self.meters:
            first, end = meter.samples[0][0], meter.samples[-1][0]
            if end > last - 60 and len([at for at, _, _ in meter.samples if at >= first + warm_s]) >= 10:
                found.append((meter, *meter.slopes(first + warm_s)))
        return found


def faults_of(run: Run) -> list[str]:
    """The reasons why a run failed; empty if it passed."""
    found = [f"anomaly: {anomaly.kind}: {anomaly.detail}" for anomaly in run.anomalies]
    rate = len(run.quiet()) / max(run.quiet_s(), 1e-9)
    if rate < ACKS_PER_S_MIN:
        found.append(f"only {rate:.0f} acknowledged posts a second outside faults: the run is inconclusive")
    if run.ended - run.began >= 2 * WARM_S:
        found += [
            f"memory of node {meter.node}, {meter.role} (pid {meter.pid}) rises by {bytes_h / 2**20:.2f} MiB an hour"
            for meter, bytes_h, _ in run.trends()
            if bytes_h > SLOPE_MAX_BYTES_H + SEGMENT_BYTES * meter.segments_an_hour()
        ]
    return found


def text(run: Run) -> str:
    counts = Counter(post.outcome.value for post in run.history.posts)
    quiet = run.quiet()
    lines = [
        f"seed {run.seed}, {(run.ended - run.began) / 60:.1f} minutes, {len(run.faults)} faults",
        f"posts: {dict(counts)}; {len(quiet) / max(run.quiet_s(), 1e-9):.0f} acknowledged a second outside faults",
        f"reads: {len(run.history.reads)}; streams: {len(run.history.streams)}; anomalies: {len(run.anomalies)}",
        "",
        "fault                     times   longest without an acknowledgement",
    ]
    for name in sorted({fault.name for fault in run.faults} | set(run.without_proof)):
        waits = [fault.resumed_s for fault in run.faults if fault.name == name]
        vain = f"   ({run.without_proof[name]} times without effect)" if run.without_proof[name] else ""
        lines.append(f"{name:<25} {len(waits):>5}   {max(waits, default=0.0):.1f} s{vain}")
    lines += ["", "time to 201             " + "".join(f"{f'{share:.1%}':>10}" for share in SHARES)]
    whole = [post for post in run.history.posts if post.outcome is Outcome.OK]
    for name, posts in (("outside faults", quiet), ("all", whole)):
        lines.append(f"{name:<24}" + "".join(f"{f'{ms:.1f} ms':>10}" for ms in _percentiles_ms(posts)))
    lines += ["", "node  process       pid   own memory   MiB/h  descriptors     /h"]
    for meter, bytes_h, descriptors_h in run.trends():
        _, memory, descriptors = meter.samples[-1]
        lines.append(
            f"{meter.node:>4}  {meter.role:<10} {meter.pid:>6} {memory / 2**20:>8.1f} MiB"
            f" {bytes_h / 2**20:>7.2f} {descriptors:>12} {descriptors_h:>6.1f}"
        )
    return "\n".join([*lines, "", *(faults_of(run) or ["nothing found"])])


def _percentiles_ms(posts: Sequence[Post]) -> list[float]:
    took = sorted(1000 * (post.ended - post.began) for post in posts) or [0.0]
    return [took[min(len(took) - 1, int(share * len(took)))] for share in SHARES]


def plot(run: Run, path: Path) -> None:
    """Time to 201 and own memory over the run, with the faults in grey. Raises ImportError without matplotlib."""
    from matplotlib.figure import Figure  # type: ignore[import-not-found, unused-ignore]

    figure = Figure(figsize=(12, 7), layout="constrained")
    times, memory = figure.subplots(2, 1, sharex=True)
    minutes = lambda at: (at - run.began) / 60  # noqa: E731
    for axes in (times, memory):
        for fault in run.faults:
            axes.axvspan(minutes(fault.began), minutes(fault.ended), color="0.9", linewidth=0)
    slots: dict[int, list[float]] = {}
    for post in run.history.posts:
        if post.outcome is Outcome.OK:
            slots.setdefault(int((post.ended - run.began) // 5), []).append(1000 * (post.ended - post.began))
    for share in (0.5, 0.99):
        values = [sorted(took)[int(share * (len(took) - 1))] for _, took in sorted(slots.items())]
        times.plot([slot / 12 for slot in sorted(slots)], values, label=f"{share:.0%} of 5 s", linewidth=1)
    times.set_yscale("log")
    times.set_ylabel("time to 201, ms")
    times.legend()
    for meter in run.meters:
        if len(meter.samples) > 1:
            at = [when / 60 for when, _, _ in meter.samples]
            memory.plot(at, [own / 2**20 for _, own, _ in meter.samples], linewidth=1)
    memory.set_ylabel("own memory of each process, MiB")
    memory.set_xlabel("minutes")
    figure.savefig(path)

"""Compares two wrk loads in alternating runs, because a machine's speed drifts. Reports the median ratio of the pairs.

The rate also depends on the client and on other processes, so the servers' CPU time is reported too. That is a ratio
of means, because background work falls into some runs only.
Does not know the requests. Stores the figures where `bench.report` reads them.
"""

from __future__ import annotations

import statistics
from collections.abc import Callable
from itertools import pairwise
from typing import Any, NamedTuple

from bench import wrk


class Load(NamedTuple):
    """One side of a comparison."""

    run: Callable[[], wrk.Rate]
    cpu_s: Callable[[], float]
    """CPU time that all processes which serve it have taken so far."""


class _Measured(NamedTuple):
    rate: wrk.Rate
    cpu_s: float
    """CPU time of one request."""


def compare_loads(
    benchmark: Any, subject: Load, reference: Load, *, rounds: int, name: str, reference_name: str, aim: str
) -> None:
    """Half of the pairs begin with the other one, so that neither always finds what the other left. One pair before
    all others, the warm-up, does not count."""
    assert rounds >= 2, "the noise cannot be estimated from one round"
    pairs: list[tuple[_Measured, _Measured]] = []

    def pair() -> None:
        if len(pairs) % 2:
            second = _measure(reference)
            pairs.append((_measure(subject), second))
        else:
            pairs.append((_measure(subject), _measure(reference)))

    benchmark.pedantic(pair, rounds=rounds, iterations=1, warmup_rounds=1)
    del pairs[0]
    ratio = statistics.median(a.rate.per_s / b.rate.per_s for a, b in pairs)
    rerun = statistics.median(abs(b.rate.per_s / before.rate.per_s - 1) for (_, before), (_, b) in pairwise(pairs))
    mean_s = statistics.fmean(b.cpu_s for _, b in pairs)
    cost = statistics.fmean(a.cpu_s for a, _ in pairs) / mean_s
    error = statistics.stdev(a.cpu_s - cost * b.cpu_s for a, b in pairs) / mean_s / rounds**0.5
    cpu = f"{cost:.2f} × its CPU time, standard error {error:.2f}"
    figure = statistics.median(a.rate.per_s for a, _ in pairs)
    plain = statistics.median(b.rate.per_s for _, b in pairs)
    benchmark.extra_info.update(
        name=name,
        figure=round(figure),
        unit="requests/s",
        reference=f"{reference_name} ({plain:.0f}/s; {cpu})",
        ratio=round(ratio, 2),
        aim=aim,
        latency_ms={key: statistics.median(a.rate.latency_ms[key] for a, _ in pairs) for key in ("50", "99")},
    )
    print(f"\n{name}: {figure:,.0f}/s, {ratio:.2f} × {reference_name}")
    print(f"  ({plain:,.0f}/s; two of its runs are {rerun:.0%} apart), {cpu}")


def _measure(load: Load) -> _Measured:
    began_s = load.cpu_s()
    rate = load.run()
    assert not rate.errors, rate
    return _Measured(rate, (load.cpu_s() - began_s) / (rate.per_s * rate.seconds))

"""`make bench-peers`: which loads it runs, that they do the work they claim, and what it draws."""

from __future__ import annotations

from xml.etree import ElementTree as ET

import pytest

from bench.peers import plot, postgres, run
from bench.peers.systems import ETCD, OURS, POSTGRES, Load


def test_only_compares_with_postgres_alone_and_within_its_connection_limit() -> None:
    assert run.plan_of(run.parse(["--only", "replies", "--connections", "1,512"])) == {
        Load(OURS, "replies", 1): [Load(POSTGRES, "inserts", 1), Load(POSTGRES, "replies", 1)],
        Load(OURS, "replies", 512): [],
    }


def test_the_default_run_measures_every_aim() -> None:
    plan = run.plan_of(run.parse([]))
    for (work, system), aims in run.AIMS.items():
        for count in aims:
            assert system in {load.system for load in plan[Load(OURS, work, count)]}


@pytest.mark.parametrize("arguments", ["--only reply", "--seconds 0.5", "--rounds 0", "--only spread --connections 1"])
def test_bad_options_are_refused(arguments: str) -> None:
    with pytest.raises(SystemExit, match="2"):
        run.parse(arguments.split())


def test_the_rate_of_postgres_leaves_out_the_start_of_its_backends() -> None:
    rate = postgres.rate_in_log("0 1 900000 0 7 0\n1 1 900000 0 8 0\n0 2 2000 0 8 250000\n1 2 2000 0 8 500000\n")
    assert (rate.per_s, rate.latency_ms["max"]) == (4, 2)


def test_the_plot_draws_a_loss_to_scale() -> None:
    rates = {Load(POSTGRES, "inserts", 1): 2000, Load(OURS, "replies", 1): 500, Load(ETCD, "spread", 64): 9000}
    drawing = ET.fromstring(plot.svg(rates))
    _, theirs, ours = (bar.attrib["width"] for bar in drawing.findall("{*}rect"))
    assert int(theirs) == 4 * int(ours)
    texts = [text.text for text in drawing.findall("{*}text")]
    assert texts[1:-1] == ["1 connection", "2,000 PostgreSQL inserts", "500 raft-chat replies"]

"""A sample is the same for one commit, differs between commits, and is everything without a seed."""

import os
import subprocess
import sys

import pytest

from tests.support import sample
from tests.support.repository import ROOT

TESTS = """
import pytest

@pytest.mark.sampled(2)
@pytest.mark.parametrize("number", [*range(9), pytest.param(9, marks=pytest.mark.deep)])
def test_cases(number): assert False

@pytest.mark.sampled(1, group="dear")
def test_dear_one(): pass

@pytest.mark.sampled(1, group="dear")
def test_dear_other(): pass

def test_always(): pass
"""


def test_each_item_is_chosen_under_some_seed_and_all_without_one(monkeypatch):
    chosen = set()
    for seed in range(40):
        monkeypatch.setattr(sample, "SEED", str(seed))
        items = sample.sample(range(10), 3, "walk")
        assert (len(items), items) == (3, sorted(sample.sample(range(10), 3, "walk")))
        chosen.update(items)
    monkeypatch.setattr(sample, "SEED", "")
    assert sample.sample(range(10), 3, "walk") == sorted(chosen) == list(range(10))


@pytest.mark.slow
def test_lane_runs_the_count_of_each_group_and_a_failure_names_the_seed(tmp_path):
    (tmp_path / "test_sweep.py").write_text(TESTS)
    environment = os.environ | {"PYTHONPATH": str(ROOT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "SAMPLE": "abc"}
    options = "-q", "-p", "tests.support.lanes.plugin", "--lane=sweep", "-m", "not deep"
    command = [sys.executable, "-m", "pytest", *options]
    said = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True).stdout
    assert "2 failed, 2 passed, 9 deselected" in said
    assert "SAMPLE=abc" in said

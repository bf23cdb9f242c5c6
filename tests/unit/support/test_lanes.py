"""A lane prints little, hides no failure, and records what each test costs."""

import math
import os
import re
import subprocess
import sys

import pytest
import yaml

from tests.support.lanes import run
from tests.support.lanes.__main__ import read
from tests.support.lanes.cpu_clock import CpuClock
from tests.support.repository import ROOT

SAMPLE = """
import subprocess, sys, pytest
from tests.support.nodes.starts import start_node

BURN = "import time\\nwhile time.process_time() < 0.2: pass\\nprint(flush=True)\\ninput()"

@pytest.fixture(scope="module")
def shared():
    yield (processes := [])
    for process in processes:
        process.communicate(b"\\n")

def test_starts_a_grandchild_that_outlives_it(shared):
    command = ["sh", "-c", 'exec 3<&0; "$0" -c "$1" <&3 &', sys.executable, BURN]
    shared.append(start_node(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
    shared[0].stdout.readline()

@pytest.mark.parametrize("number", range(200))
def test_passes(number): pass

def test_measures(record_property):
    record_property("figure", "7 posts")

def test_fails():
    print("a clue")
    assert "left" == "right"
"""


def python(*arguments, cwd):
    environment = os.environ | {"PYTHONPATH": str(ROOT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    return subprocess.run([sys.executable, "-m", *arguments], cwd=cwd, env=environment, capture_output=True, text=True)


@pytest.fixture(
    scope="module", params=["--forks=2", *(pytest.param(way, marks=pytest.mark.deep) for way in ("-n0", "-n1"))]
)
def lane(request, tmp_path_factory):
    """The folder in which a lane ran the sample, and how that ended."""
    folder = tmp_path_factory.mktemp("lane")
    (folder / "test_sample.py").write_text(SAMPLE)
    (folder / "test-output").mkdir()
    (folder / "test-output/sample.failures.txt").write_text("a failure of an earlier run")
    plugins = "-p", "xdist.plugin", "-p", "tests.support.lanes.plugin", "-p", "tests.support.lanes.forks"
    options = "-q", "--no-header", "-o", "console_output_style=classic", *plugins
    return folder, python("pytest", *options, "--lane=test-output/sample", request.param, cwd=folder)


@pytest.mark.slow
def test_progress_is_one_line_and_a_failure_is_shown_whole(lane):
    _, done = lane
    assert done.returncode == 1, done.stderr
    assert done.stdout.splitlines()[0].replace("F", "") == "sample " + "." * 50
    assert '>       assert "left" == "right"' in done.stdout
    assert "1 failed, 202 passed" in done.stdout


@pytest.mark.slow
def test_lane_writes_the_measurements_of_tests_to_a_file(lane):
    folder, _ = lane
    assert (folder / "test-output/sample.figures.txt").read_text() == "test_sample.py::test_measures: 7 posts\n"


@pytest.mark.slow
def test_lane_writes_each_failure_to_a_file(lane):
    folder, _ = lane
    failures = (folder / "test-output/sample.failures.txt").read_text()
    assert failures.startswith("test_sample.py::test_fails (call)\n")
    assert '>       assert "left" == "right"' in failures
    assert "--- Captured stdout call\na clue" in failures


@pytest.mark.slow
def test_each_test_is_recorded_with_the_nodes_that_it_started(lane):
    folder, _ = lane
    assert [row["nodes"] for row in read(folder / "test-output/sample.times.tsv")] == ["1"] + ["0"] * 202
    listed = python("tests.support.lanes", "--by=nodes", "--top=1", cwd=folder).stdout
    assert "     1    203  sample\n" in listed
    assert "     1      1  test_sample.py::test_starts_a_grandchild_that_outlives_it\n" in listed


def test_cpu_time_includes_an_orphan_that_still_runs(lane):
    if math.isnan(CpuClock().seconds()):
        pytest.skip("this system refuses perf_event_open")
    folder, _ = lane
    first, *others = read(folder / "test-output/sample.times.tsv")
    assert float(first["cpu_s"]) - float(first["pytest_cpu_s"]) > 0.15
    assert float(others[0]["cpu_s"]) - float(others[0]["pytest_cpu_s"]) < 0.15


@pytest.mark.slow
def test_a_fork_that_ends_early_fails_the_lane_and_warnings_are_shown(tmp_path):
    tests = "def test_warns(): warnings.warn('look')\ndef test_ends(): os._exit(0)"
    (tmp_path / "test_sample.py").write_text(f"import os, warnings\n{tests}")
    done = python("pytest", "-p", "tests.support.lanes.forks", "--forks=2", cwd=tmp_path)
    assert done.returncode == 1
    assert "only 1 of 2 tests ran" in done.stdout
    assert "UserWarning: look" in done.stdout


@pytest.mark.slow
def test_a_failed_subtest_in_a_fork_fails_the_lane(tmp_path):
    (tmp_path / "test_sample.py").write_text("def test_parts(subtests):\n with subtests.test('second'): assert 1 == 2")
    done = python("pytest", "-p", "tests.support.lanes.forks", "--forks=1", cwd=tmp_path)
    assert done.returncode == 1
    assert "assert 1 == 2" in done.stdout


def test_the_name_of_a_folder_is_refused_as_a_lane(monkeypatch):
    monkeypatch.chdir(ROOT)
    with pytest.raises(SystemExit, match="web is no lane"):
        run.main(["web"])


@pytest.mark.slow
def test_a_failed_lane_fails_the_run_and_later_lanes_still_run(tmp_path):
    (tmp_path / "Makefile").write_text("bad:\n\t@false\ngood:\n\t@echo good ran\n")
    done = python("tests.support.lanes.run", "bad", "good", cwd=tmp_path)
    assert done.returncode == 1
    assert "good ran" in done.stdout
    assert re.findall(r"^(passed|FAILED) .* (\w+)$", done.stdout, re.M) == [("FAILED", "bad"), ("passed", "good")]


@pytest.mark.slow
@pytest.mark.parametrize("code", [0, 1])
def test_lanes_joined_by_a_plus_run_at_once_and_the_first_is_quiet_unless_it_fails(tmp_path, code):
    os.mkfifo(tmp_path / "pipe")
    first = f"first:\n\t@echo first ran; timeout 20 cat pipe && exit {code}\n"
    (tmp_path / "Makefile").write_text(f"{first}second:\n\t@echo second ran; timeout 20 sh -c ': >pipe'\n")
    done = python("tests.support.lanes.run", "first+second", cwd=tmp_path)
    assert (done.returncode, "first ran" in done.stdout, "second ran" in done.stdout) == (code, bool(code), True)


@pytest.mark.slow
def test_a_lane_over_its_budget_is_flagged_and_still_passes(tmp_path, monkeypatch, capsys):
    (tmp_path / "Makefile").write_text("dear cheap:\n\t@seq 9000000 >/dev/null\n")
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(run, "BUDGETS_S", {"dear": 0.001, "cheap": 9999})
    assert run.main(["dear", "cheap"]) == 0
    assert re.findall(r"(\w+)  OVER ITS BUDGET", capsys.readouterr().out) == ["dear"]


def test_each_lane_of_ci_has_a_budget_and_a_job_in_the_workflow():
    lanes = re.findall(r"^(?:QUICK|CI)_LANES := (?:\$\(QUICK_LANES\) )?(.*)", (ROOT / "Makefile").read_text(), re.M)
    jobs = yaml.safe_load((ROOT / ".github/workflows/ci.yml").read_text())["jobs"]
    in_jobs = ["released", *jobs["test"]["strategy"]["matrix"]["lanes"]]
    names = [sorted(re.findall(r"\w+", " ".join(each))) for each in (lanes, in_jobs)]
    assert names == [sorted(run.BUDGETS_S)] * 2

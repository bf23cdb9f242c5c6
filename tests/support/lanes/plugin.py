"""A pytest plugin that keeps a lane's output short and writes the details to files.

    python -m pytest -p tests.support.lanes.plugin --lane test-output/unit

`unit.times.tsv` gets what each test cost, `unit.figures.txt` what tests measured, and `unit.failures.txt` what failed.
"""

import fcntl
import os
import tempfile
import time
from pathlib import Path

import pytest

from tests.support import sample
from tests.support.lanes.cpu_clock import CpuClock
from tests.support.nodes import starts

COLUMNS = ("wall_s", "cpu_s", "pytest_cpu_s", "nodes", "test")
DOTS = 50
MEMORY = "/dev/shm"
MEMORY_MIN_BYTES = 2 << 30


def pytest_addoption(parser):
    parser.addoption("--lane", type=Path, required=True, metavar="FOLDER/NAME", help="how the names of its files begin")
    parser.addoption("--fork-nodes", action="store_true", help="start nodes from a fork server where that is possible")
    parser.addoption(
        "--in-memory", action="store_true", help=f"keep temporary files in {MEMORY} where that is possible"
    )


def has_room_in_memory():
    """Return whether /dev/shm can hold the tests' temporary files. In a container it is often tiny, or `noexec`."""
    if not os.access(MEMORY, os.W_OK):
        return False
    mount = os.statvfs(MEMORY)
    return mount.f_bavail * mount.f_frsize >= MEMORY_MIN_BYTES and not mount.f_flag & os.ST_NOEXEC


def pytest_configure(config):
    if config.option.in_memory and "TMPDIR" not in os.environ and has_room_in_memory():
        tempfile.tempdir = os.environ["TMPDIR"] = MEMORY
    # With xdist, workers run the tests and send their reports to the first process. Without it, one does both.
    config.pluginmanager.register(Meter())
    if not hasattr(config, "workerinput"):
        config.pluginmanager.register(Files(config.option.lane))
        config.pluginmanager.register(Progress(config))


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config, items):
    """Draw the sample from the tests that `-m` and `-k` have left."""
    if left_out := sample.left_out(items):
        config.hook.pytest_deselected(items=list(left_out))
        items[:] = [item for item in items if item not in left_out]


def pytest_terminal_summary(terminalreporter, exitstatus):
    if exitstatus and sample.SEED:
        terminalreporter.line(f"To repeat this run's sample, set SAMPLE={sample.SEED}")


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item):
    starts.may_fork = item.config.option.fork_nodes and not item.get_closest_marker("no_fork")


def pytest_unconfigure():
    for server in starts.fork_servers.values():
        server.close()


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report(collector):
    """Let one process at a time import a file of tests. In a new clone, the others then find its bytecode."""
    if not isinstance(collector, pytest.Module):
        return (yield)
    with collector.path.open() as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        return (yield)


class Meter:
    """Measures each test from its setup to its teardown, and adds the result to its last report."""

    def __init__(self):
        self._pid, self._cpu = os.getpid(), CpuClock()

    def _read(self):
        return time.monotonic(), self._cpu.seconds(), time.process_time(), starts.count

    def pytest_runtest_logstart(self):
        if self._pid != os.getpid():  # The clock that a fork inherits counts all forks together.
            self._pid, self._cpu = os.getpid(), CpuClock()
        self._before = self._read()

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(self, call):
        report = yield
        if call.when == "teardown":
            report.cost = [now - before for now, before in zip(self._read(), self._before, strict=True)]
        return report


class Files:
    """Writes each line at once, so that an interrupted lane leaves what it has done."""

    def __init__(self, lane):
        lane.parent.mkdir(parents=True, exist_ok=True)
        kinds = "times.tsv", "figures.txt", "failures.txt"
        self._times, self._figures, self._failures = (Path(f"{lane}.{kind}").resolve() for kind in kinds)
        self._times.write_text("\t".join(COLUMNS) + "\n")
        self._figures.unlink(missing_ok=True)
        self._failures.unlink(missing_ok=True)

    def pytest_runtest_logreport(self, report):
        if report.failed:
            sections = "".join(f"\n--- {name}\n{text}" for name, text in report.sections)
            _append(self._failures, f"{report.nodeid} ({report.when})\n{report.longreprtext}{sections}\n")
        if not hasattr(report, "cost"):
            return
        *seconds, nodes = report.cost
        _append(self._times, "\t".join([*(f"{each:.4f}" for each in seconds), str(nodes), report.nodeid]))
        for name, text in report.user_properties:
            if name == "figure":
                _append(self._figures, f"{report.nodeid}: {text}")


def _append(path, line):
    with path.open("a") as file:
        print(line, file=file)


class Progress:
    """Prints one line of dots for the whole lane. A test that does not pass still gets its letter."""

    def __init__(self, config):
        self._config = config
        self._finished = self._dots = 0

    def pytest_sessionstart(self, session):
        self._session = session

    @pytest.hookimpl(wrapper=True)
    def pytest_report_teststatus(self):
        category, letter, word = yield
        return category, "" if category.endswith("passed") else letter, word

    def pytest_runtest_logfinish(self):
        if self._config.get_verbosity() >= 0:
            return
        terminal = self._config.pluginmanager.get_plugin("terminalreporter")
        if not self._finished:
            terminal.write(f"{self._config.option.lane.name} ")
        self._finished += 1
        dots = DOTS * self._finished // self._session.testscollected
        terminal.write("." * (dots - self._dots), flush=True)
        self._dots = dots

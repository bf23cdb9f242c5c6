"""Fixtures for all tests: real nodes and clusters, and their output when a test fails."""

from __future__ import annotations

import gc
from collections.abc import Callable, Generator, Iterator
from pathlib import Path

import pytest
import trustme
from hypothesis import HealthCheck, settings
from hypothesis.internal.conjecture import providers

from raftchat import _log
from raftchat.config import Config
from tests.support.fresh import FRESH
from tests.support.nodes.fixtures import CLUSTERS, inside, new_cluster, node, node_of_this_process, three_nodes

__all__ = ["inside", "new_cluster", "node", "node_of_this_process", "three_nodes"]

# How long an example takes says nothing but how busy the machine is.
settings.register_profile(
    "raft-chat", deadline=None, suppress_health_check=[HealthCheck.too_slow], derandomize=not FRESH, print_blob=True
)
settings.load_profile("raft-chat")
if not FRESH:
    # Hypothesis would parse each imported module for constants to try. That takes seconds in each process, and makes a
    # test's examples depend on which other tests were collected.
    providers._get_local_constants = lambda: providers._local_constants


def pytest_configure(config: pytest.Config) -> None:
    # Hypothesis looks for the owner of its generator with `gc.get_referrers`, which does not see frozen objects.
    config.addinivalue_line("filterwarnings", "ignore:It looks like `register_random` was passed an object")


@pytest.hookimpl(wrapper=True)
def pytest_collection() -> Generator[None, object, object]:
    """Modules and test items live until the end. The garbage collector need not look at them again and again."""
    gc.disable()
    try:
        return (yield)
    finally:
        gc.collect()
        gc.freeze()
        gc.set_threshold(Config().gc_threshold_objects)  # As in a node. Python's default collects far more often.
        gc.enable()


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """With `-m smoke`, `slow`, `deep` or `sampled`, skip the files that cannot have a test with that marker.

    Importing all files takes many seconds. This searches only the text of the file and of the conftest.py beside it,
    so it misses a marker that comes from anywhere else, except `@also_aged`.
    """
    markers = config.getoption("markexpr").removesuffix(" and not deep").split(" or ")
    if not {*markers} <= {"smoke", "slow", "deep", "sampled"} or collection_path.suffix != ".py":
        return None
    paths = collection_path, collection_path.with_name("conftest.py")
    text = "".join(path.read_text() for path in paths if path.exists()).replace("@also_aged", "pytest.mark.deep")
    return not any(f"pytest.mark.{marker}" in text for marker in markers) or None


@pytest.fixture(scope="session", autouse=True)
def one_certificate_authority() -> Iterator[None]:
    """Every new HTTP client loads all trusted authorities. The system's take 30 times as long as a request."""
    with trustme.CA().cert_pem.tempfile() as path, pytest.MonkeyPatch.context() as patch:
        patch.setenv("SSL_CERT_FILE", path)
        yield


@pytest.fixture
def figure(record_property: Callable[[str, object], None]) -> Callable[[str], None]:
    """Say what was measured: shown at the end of the run, passed or failed. A lane writes it to a file instead."""
    return lambda text: record_property("figure", text)


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    if terminalreporter.config.getoption("lane", None):
        return
    figures = [
        value
        for outcome in ("passed", "failed")
        for report in terminalreporter.getreports(outcome)
        if report.when == "call"
        for name, value in report.user_properties
        if name == "figure"
    ]
    if figures:
        terminalreporter.section("figures")
        for text in figures:
            terminalreporter.line(text)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item, call: pytest.CallInfo[None]
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    report = yield
    if report.failed and call.when != "teardown":
        for cluster in item.stash.get(CLUSTERS, []):
            report.sections.extend(cluster.transcript())
    return report


@pytest.fixture(autouse=True)
def no_suspects() -> None:
    """A worker in this process would report the files that an earlier test has damaged."""
    _log.suspects.clear()

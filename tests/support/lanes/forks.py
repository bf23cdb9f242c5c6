"""A pytest plugin that collects the tests once, and then runs them in forks of that process: `--forks 3`.

Each worker of xdist collects all tests again, and xdist encodes three reports for each test in Python. For ten thousand
quick tests, that is a fifth of their CPU time. Each fork takes the next file that nobody has begun.
"""

import itertools
import multiprocessing
import warnings
from multiprocessing.connection import wait

import pytest
from _pytest.runner import runtestprotocol

PROCESSES = multiprocessing.get_context("fork")


def pytest_addoption(parser):
    parser.addoption("--forks", type=int, default=0, metavar="N", help="run the tests in N forks of this process")


@pytest.hookimpl(tryfirst=True)
def pytest_runtestloop(session):
    config = session.config
    if not config.option.forks or config.option.collectonly or session.testsfailed:
        return None
    files = [list(tests) for _, tests in itertools.groupby(session.items, lambda test: test.path)]
    taken, forks, finished = PROCESSES.Value("i"), {}, 0
    config._tmp_path_factory.getbasetemp()  # One for all forks, which this process removes at its end.
    for _ in range(config.option.forks):
        ours, theirs = PROCESSES.Pipe(duplex=False)
        forks[ours] = PROCESSES.Process(target=Fork(config, theirs).run, args=(files, taken))
        forks[ours].start()
        theirs.close()
    try:
        while forks and not session.shouldfail:
            for pipe in wait(forks):
                try:
                    finished += _show(config, pipe.recv())
                except EOFError:
                    forks[pipe].join()
                    if code := forks.pop(pipe).exitcode:
                        session.shouldfail = f"a fork ended with the code {code}"
    finally:
        for fork in forks.values():
            fork.kill()
    if session.shouldfail or finished != len(session.items):
        session.shouldfail = session.shouldfail or f"only {finished} of {len(session.items)} tests ran"
        raise session.Failed(session.shouldfail)
    return True


def _show(config, message):
    """Hand a fork's message to the plugins of the first process. Return how many tests it finishes."""
    if isinstance(message, dict):
        config.hook.pytest_warning_recorded.call_historic(kwargs=message)
        return 0
    for report in message:
        if isinstance(report, dict):
            report = config.hook.pytest_report_from_serializable(config=config, data=report)
        config.hook.pytest_runtest_logreport(report=report)
    config.hook.pytest_runtest_logfinish(nodeid=report.nodeid, location=report.location)
    return 1


class Fork:
    def __init__(self, config, pipe):
        self._config, self._pipe, self._failed_subtests = config, pipe, []

    def run(self, files, taken):
        capture = self._config.pluginmanager.get_plugin("capturemanager")
        capture.stop_global_capturing()  # The inherited capture files are shared with the other forks.
        capture.start_global_capturing()
        capture.suspend_global_capture()
        self._config.pluginmanager.register(self)
        for test, following in itertools.pairwise(itertools.chain(self._take(files, taken), [None])):
            self._config.hook.pytest_runtest_protocol(item=test, nextitem=following)

    def _take(self, files, taken):
        while True:
            with taken.get_lock():
                number, taken.value = taken.value, taken.value + 1
            if number >= len(files):
                return
            yield from files[number]
            # Each `tmp_path` leaves a link, and the next one reads the whole folder.
            for link in self._config._tmp_path_factory.getbasetemp().glob("*current"):
                link.unlink(missing_ok=True)

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_protocol(self, item, nextitem):
        item.ihook.pytest_runtest_logstart(nodeid=item.nodeid, location=item.location)
        reports = runtestprotocol(item, log=False, nextitem=nextitem)
        # The first process has nothing to show of a setup that passed, and a traceback cannot be pickled.
        shown = self._failed_subtests + [each for each in reports if each.when != "setup" or not each.passed]
        self._failed_subtests = []
        encode = self._config.hook.pytest_report_to_serializable
        self._pipe.send([each if each.passed else encode(config=self._config, report=each) for each in shown])
        return True

    def pytest_runtest_logreport(self, report):
        """Only subtests report by this hook in a fork."""
        if report.failed:
            self._failed_subtests.append(report)

    def pytest_warning_recorded(self, warning_message, when, nodeid, location):
        if when == "runtest":
            text = f"{warning_message.category.__name__}: {warning_message.message}"
            plain = warnings.WarningMessage(text, Warning, warning_message.filename, warning_message.lineno)
            self._pipe.send({"warning_message": plain, "when": when, "nodeid": nodeid, "location": location})

"""A script that a fork server runs is like one that `subprocess` starts."""

import os
import signal
import subprocess
from contextlib import closing

import psutil
import pytest

from tests.support.nodes.fork_server import ForkServer

SCRIPT = """import os, sys, time
print(os.getcwd(), os.getsid(0) == os.getpid(), repr(sys.stdin.read()), os.environ.get("COLOUR"), file=sys.stderr)
time.sleep(int(sys.argv[1]))
sys.exit(7)"""


@pytest.fixture
def start(tmp_path):
    (script := tmp_path / "script.py").write_text(SCRIPT)
    with closing(ForkServer()) as server:
        yield lambda seconds: server.start([script, str(seconds)], tmp_path, tmp_path / "output")


def test_forked_script_runs_like_a_subprocess_with_the_current_environment(start, tmp_path, monkeypatch):
    for colour in ("red", "blue"):
        monkeypatch.setenv("COLOUR", colour)
        assert start(0).wait(30) == 7
    assert (tmp_path / "output").read_text() == f"{tmp_path} True '' red\n{tmp_path} True '' blue\n"


def test_script_is_a_child_of_the_test_and_reports_the_signal_that_ended_it(start):
    process = start(60)
    assert psutil.Process(process.pid).ppid() == os.getpid()
    with pytest.raises(subprocess.TimeoutExpired):
        process.wait(0)
    process.kill()
    assert process.wait(30) == -signal.SIGKILL

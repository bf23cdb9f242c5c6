"""A node's first children are forks of its supervisor: what they share with it, and what they must not."""

from __future__ import annotations

import fcntl
import os
import re
import signal
import subprocess
import sys
from collections import Counter
from pathlib import Path

import psutil
import pytest

from tests.support.nodes.cluster import Node
from tests.support.waiting import wait_for

pytestmark = pytest.mark.no_fork

LOADED_ON_DEMAND = {
    "acme",
    "aiosmtplib",
    "argon2",
    "botocore",
    "cryptography",
    "dns",
    "emoji",
    "httpx2",
    "jwt",
    "prometheus_client",
    "segno",
    "Stemmer",
    "webauthn",
}
OF_THE_BUCKET = ("raftchat.bucket", "raftchat.node.files.bucket", "raftchat.server.jobs.bucket", "urllib3")
REPEATED_IMPORTS_MAX = 20
"""A few small modules are not worth a line in `SHARED_MODULES`."""
EFFECTS_OF_IMPORTS = """
import importlib, os, random
def refuse(*_): raise AssertionError("a random number was drawn")
os.urandom = random._urandom = random.Random.seed = refuse
def held(): return os.listdir("/proc/self/fd"), os.listdir("/proc/self/task"), random.getstate()
before = held()
from raftchat.cli.serve import SHARED_MODULES
for module in SHARED_MODULES: importlib.import_module(module)
assert held() == before
"""


def imports_of(node: Node) -> Counter[str]:
    """How many of its processes imported each module. The node must run with PYTHONVERBOSE."""
    return Counter(re.findall(r"import '([\w.]+)' # ", node.said()))


def open_files(process: psutil.Process) -> set[str]:
    return {os.path.basename(os.path.realpath(path)) for path in Path(f"/proc/{process.pid}/fd").iterdir()}


def test_a_start_imports_modules_once_and_a_restarted_worker_imports_them_anew(new_cluster):
    node = new_cluster(1)[1]
    node.environment["PYTHONVERBOSE"] = "1"
    node.start()
    node.wait_ready()
    imports = imports_of(node)
    assert imports["raftchat.config"] == imports["raftchat.chat.state"] == imports["uvicorn"] == 1
    repeated = [module for module, count in imports.items() if count > 1]
    assert len(repeated) <= REPEATED_IMPORTS_MAX, f"add the largest to SHARED_MODULES: {repeated}"
    assert not LOADED_ON_DEMAND & imports.keys()

    node.processes().workers[0].kill()
    wait_for("another worker serves", lambda: node.said().count('"Serving"') == 2, 60)
    assert imports_of(node)["raftchat.config"] == 2
    node.must_post("general", "hello")
    assert node.stop() == 0
    assert not [module for module in imports_of(node) if module.startswith(OF_THE_BUCKET)]


def test_shared_imports_draw_no_random_number_and_leave_no_file_or_thread():
    subprocess.run([sys.executable, "-c", EFFECTS_OF_IMPORTS], check=True)


def test_children_have_their_own_name_process_group_and_descriptors(new_cluster):
    node = new_cluster(1, "--workers", "2")[1]
    node.start("sh", "-c", 'exec "$@" 9>inherited', "sh")
    node.wait_ready()
    supervisor, *children = node.processes().all()
    assert [child.cmdline()[0] for child in children].count("raftchat.server") == 2
    assert "inherited" in open_files(supervisor)
    for child in children:
        assert child.name() != supervisor.name()
        assert "--cluster" not in child.cmdline()
        assert os.getpgid(child.pid) == child.pid
        assert open_files(child) & {"inherited", "LOCK"} == {"LOCK"}
        assert len({each.laddr for each in child.net_connections() if each.status == psutil.CONN_LISTEN}) == 1


@pytest.fixture
def waiting(new_cluster):
    """A node that is stopped between its forks and their start, and those forks. SIGCONT lets it go on."""
    node = new_cluster(1)[1]
    node.data_dir.mkdir()
    with (node.data_dir / "LOCK").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        node.start()
        supervisor = psutil.Process(node.process.pid)
        wait_for("both forks", lambda: len(supervisor.children()) == 2, 60)
        supervisor.suspend()
    node.processes()
    return node, supervisor.children()


def test_waiting_forks_end_with_a_killed_supervisor(waiting):
    node, _ = waiting
    node.process.kill()
    wait_for("no orphan", lambda: not node.leftovers(), 20)


def test_forks_that_died_while_they_waited_are_replaced(waiting):
    node, forks = waiting
    for fork in forks:
        fork.kill()
    wait_for("they are dead", lambda: all(fork.status() == psutil.STATUS_ZOMBIE for fork in forks), 20)
    node.process.send_signal(signal.SIGCONT)
    node.wait_ready()
    assert not any(fork.is_running() for fork in forks)
    assert node.stop() == 0


def test_a_node_that_waits_to_join_keeps_no_forks(new_cluster):
    node = new_cluster(1).new_node()
    node.data_dir.mkdir()
    node.start()
    wait_for("it listens", lambda: "Listening" in node.said(), 60)
    wait_for("no fork", lambda: not psutil.Process(node.process.pid).children(), 20)
    assert node.running()


def test_children_of_python_m_import_nothing_from_the_working_directory(new_cluster):
    node = new_cluster(1)[1]
    node.command = [sys.executable, "-m", "raftchat", *node.command[1:]]
    for name in ("uvloop", "uvicorn"):
        (node.directory / f"{name}.py").write_text(f"raise SystemExit('{name} of somebody else')\n")
    node.start()
    node.wait_ready()

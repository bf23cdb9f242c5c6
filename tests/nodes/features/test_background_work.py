"""Processes, threads and uploads of real nodes fail. The administrator gets one notice, and its remedy ends it."""

import os
import re
import shutil
import signal
import socket
import subprocess

import httpx2
import psutil
import pytest

from raftchat.common.units import parse_size
from tests.support.nodes import namespaces
from tests.support.nodes.administrator import Admin
from tests.support.nodes.cluster import command
from tests.support.nodes.internet import Place
from tests.support.nodes.notices import INBOX, notices_in
from tests.support.nodes.small_disk import mounted
from tests.support.rest import bearer
from tests.support.waiting import wait_for

pytestmark = pytest.mark.timeout(200)

CRASHING = "keep crashing"
FIRST_WORKER_CRASHES = """
import os, sys
if "raftchat.server" in sys.orig_argv:
    from raftchat.server.server import WorkerServer
    usual = WorkerServer.serve
    WorkerServer.serve = lambda self, *more: os._exit(1) if self._is_primary else usual(self, *more)
"""


@pytest.fixture(autouse=True)
def own_network():
    """Runs the test and its nodes in a network namespace that has only loopback."""
    if not namespaces.AVAILABLE:
        pytest.skip("this needs root and iproute2")
    with Place(0, "127.0.0.1").entered():
        yield
    namespaces._remove(os.getpid())


def only_problem(admin, code, words):
    problem = admin.is_told(code, words)
    assert [each["Code"] for each in admin.health()["Problems"]] == [code]
    return problem


def ends(admin, words):
    admin.is_told_of_the_end(words)
    notices = notices_in(admin.ask("GET", INBOX))
    assert (admin.health()["Verdict"], len(notices)) == ("ok", 2), "\n".join(notices)


def upload(admin, node, size_bytes=1000):
    url, content = f"{node.url}/files?name=a", os.urandom(size_bytes)
    return httpx2.post(url, content=content, headers=bearer(admin.token), timeout=30).status_code


def replace_worker(node, sent):
    served = node.said().count('"Serving"')
    node.processes().workers[0].send_signal(sent)
    wait_for("a new worker", lambda: node.said().count('"Serving"') > served, 60)


def test_crashes_and_a_hang_are_counted_across_a_restart_and_told_at_the_third(new_cluster):
    admin = Admin(new_cluster(1, "--workers", "1"), worker_stall_ms=4000)
    node = admin.node
    node.processes().raft.kill()
    assert node.process.wait(30) == 1
    node.start()
    node.wait_ready()
    replace_worker(node, signal.SIGKILL)
    wait_for("the count", lambda: admin.ask("GET", "/raft")["Members"][0]["Crashes"]["Count"] == 2)
    assert admin.health()["Verdict"] == "ok"
    replace_worker(node, signal.SIGSTOP)
    assert "worker 1 hung" in only_problem(admin, "crash_loop", CRASHING)["Detail"]
    note = node.data_dir / "crashes"
    note.write_text(re.sub(r"\d{13}", lambda time_ms: str(int(time_ms[0]) - 3_600_000), note.read_text()))
    ends(admin, CRASHING)


@pytest.mark.deep
@pytest.mark.parametrize(("size", "workers"), [(1, 2), (3, 1)])
def test_a_crash_loop_of_the_worker_that_watches_health_is_told_by_another(new_cluster, tmp_path, size, workers):
    cluster = new_cluster(size, "--workers", str(workers))
    cluster[1].environment["PYTHONPATH"] = str(tmp_path)
    admin = Admin(cluster)
    assert admin.run("member", "transfer", 1).returncode == 0
    admin.node = cluster[size]
    (tmp_path / "sitecustomize.py").write_text(FIRST_WORKER_CRASHES)
    psutil.wait_procs([worker for worker in cluster[1].processes().workers if not worker.kill()])
    only_problem(admin, "crash_loop", f"node 1 {CRASHING}")


@pytest.mark.deep
def test_a_maintenance_thread_that_hangs_is_told_and_a_restart_mends_it(new_cluster):
    admin = Admin(new_cluster(1, "--segment-size", "260KiB"), thread_stall_ms=3000, shutdown_timeout_ms=500)
    node, words = admin.node, "the maintenance thread has stopped working"
    delay = ["-P", node.data_dir / "snapshots", "-e", "trace=fsync", "-e", "inject=fsync:delay_enter=100s"]
    with subprocess.Popen(["strace", "-qqf", "-o", os.devnull, *delay, "-p", str(node.processes().raft.pid)]) as tracer:
        try:
            wait_for("a notice", lambda: node.must_post("general", "m" * 30_000) and admin.told(words), interval_s=0.2)
            assert "restart" in only_problem(admin, "maintenance_stuck", words)["Remedy"]
            node.process.terminate()
            wait_for("the forced stop", lambda: "forcing it" in node.said())
        finally:
            tracer.kill()
    node.process.wait(30)
    node.start()
    node.wait_ready()
    ends(admin, words)


def test_a_disk_without_space_for_uploads_is_told_until_it_has_the_space_that_the_remedy_names(new_cluster, tmp_path):
    with mounted(tmp_path / "disk", 190 << 20) as disk:
        admin = Admin(new_cluster(1, "--data-dir", str(disk / "node")), disk_free_min_percent=10)
        wait_for("a refused upload", lambda: upload(admin, admin.node) == 507)
        wait_for("the figure", lambda: "refuses all uploads" in admin.problem("disk_low")["Detail"])
        remedy = only_problem(admin, "disk_low", "The disk of node 1")["Remedy"]
        wanted_bytes = parse_size(re.search("need (.*) free", remedy)[1])

        def has_grown():
            size_bytes = shutil.disk_usage(disk).used + wanted_bytes + (1 << 20)
            subprocess.run(["mount", "-o", f"remount,size={size_bytes}", disk], check=True)
            return admin.health()["Verdict"] == "ok"

        wait_for("health", has_grown, interval_s=0.5)
        ends(admin, "The disk of node 1")
        assert upload(admin, admin.node) == 201
        admin.node.kill()


@pytest.mark.deep
def test_a_follower_that_can_neither_copy_nor_store_uploads_is_told(new_cluster):
    admin = Admin(cluster := new_cluster(3), store_retry_ms=500, health_delay_ms=2000)
    assert admin.run("member", "transfer", 1).returncode == 0
    shutil.rmtree(cluster[3].data_dir / "files", ignore_errors=True)
    with mounted(cluster[3].data_dir / "files") as files:
        subprocess.run(["mount", "-o", "remount,ro", files], check=True)
        admin.post_file()
        only_problem(admin, "uploads_failing", "Node 3 cannot keep its copies")
        assert upload(admin, cluster[3]) == 503
        wait_for("the leader knows", lambda: "cannot store uploads" in admin.problem("uploads_failing")["Detail"])
    assert upload(admin, cluster[3]) == 201
    ends(admin, "Node 3 cannot keep its copies")


@pytest.mark.parametrize("joins", [False, pytest.param(True, marks=pytest.mark.deep)], ids=["founder", "joining"])
def test_systemd_is_not_kept_waiting_by_a_node_without_a_majority(new_cluster, tmp_path, joins):
    cluster = new_cluster(1 if joins else 2)
    first, second = cluster.new_node() if joins else cluster[2], cluster[1]
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
        manager.bind(str(tmp_path / "notify"))
        manager.settimeout(60)
        first.environment |= {"NOTIFY_SOCKET": manager.getsockname(), "RAFTCHAT_LEADER_WAIT": "1s"}
        first.start()
        assert manager.recv(1000).startswith(b"READY=1\nSTATUS=Waiting for a majority")
        first.process.send_signal(signal.SIGHUP)  # systemd now allows a reload.
        second.start()
        if joins:
            second.wait_ready()
            command("member", "add", "2", cluster.peers[1], "--url", second.url)
        assert manager.recv(1000).startswith(b"READY=1\nSTATUS=Serving")

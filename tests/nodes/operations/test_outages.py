"""Real nodes that cannot post: the outside check fails, the pings stop, and each administrator's device rings once."""

import asyncio
import contextlib
import os
import shutil
import signal
import subprocess

import httpx2
import pytest

from raftchat.config import Config
from raftchat.datadir import outage_note
from raftchat.server.jobs.outage.ping import request_ping
from tests.support import released
from tests.support.nodes import aged, namespaces
from tests.support.nodes.cluster import Cluster, command, raft_chat, with_limits
from tests.support.nodes.internet import Internet, Place, needs_internet
from tests.support.nodes.notices import INBOX, notices_in
from tests.support.nodes.people import asked, register, token_of
from tests.support.nodes.small_disk import fill_all, mounted
from tests.support.stand_ins.hook_receiver import Receiver
from tests.support.stand_ins.push_service import Phone, PushService
from tests.support.waiting import wait_for

pytestmark = [
    pytest.mark.timeout(200),
    pytest.mark.skipif(not namespaces.AVAILABLE, reason="this needs root and iproute2"),
]

SECRET = "/ping/5ec4e7-key?status=up"
SMALL = ("--segment-size", "260KiB", "--max-upload", "1MiB")
QUICK = {"health_interval_ms": 100, "alarm_delay_ms": 1000, "ping_interval_ms": 200, "disk_free_min_percent": 0}
QUICK |= {"commit_hint_idle_ms": 100, "leader_wait_max_ms": 500, "store_retry_ms": 500}


class Site:
    """A cluster with a monitor and a push service. The administrator ada has two phones, and the member bob has one."""

    def __init__(self, cleanup):
        self.cleanup = cleanup
        self.monitor, self.service = cleanup.enter_context(Receiver()), cleanup.enter_context(PushService())

    def plan(self, size, *flags, **limits):
        self.cluster = self.cleanup.enter_context(Cluster(size, "--ping-url", self.monitor.url + SECRET, *flags))
        for node in self.cluster:
            self.prepare(node, **limits)
        self.node = self.cluster[1]
        return self.cluster

    def prepare(self, node, **limits):
        with_limits(node, **QUICK | limits)

    def start_team(self):
        self.cluster.start()
        register(self.node, "ada", Role="admin")
        register(self.node, "bob")
        self.token, self.members_token = token_of(self.node, "ada"), token_of(self.node, "bob")
        self.ask("PUT", "/team/push", {"Allowed": [self.service.url]})
        *self.phones, self.members_phone = map(self.subscribe, (self.token, self.token, self.members_token))

    def start(self):
        self.start_team()
        for node in self.cluster:
            wait_for("the reserved note", (node.data_dir / outage_note.FILE_NAME).exists)
        self.wait_for_pings()

    def subscribe(self, token):
        phone = Phone(self.service)
        body = phone.subscription | {"Page": "https://chat.example.org/"}
        asked(self.node, "POST", "/me/devices", token, body).raise_for_status()
        return phone

    def ask(self, method, path, body=None):
        answer = asked(self.node, method, path, self.token, body).raise_for_status()
        return answer.json() if answer.content else None

    def leader(self):
        return self.cluster[wait_for("a leader", lambda: self.ask("GET", "/raft")["Leader"])]

    def problems(self):
        return {each["Code"]: each for each in self.ask("GET", "/team/health")["Problems"]}

    def notices(self):
        return notices_in(self.ask("GET", INBOX))

    def wait_for_pings(self, count=1):
        before = len(self.monitor.got)
        wait_for("pings", lambda: len(self.monitor.got) >= before + count)

    def wait_for_alarm(self):
        wait_for("the alarm", lambda: all(phone.pushes for phone in self.phones), 60)
        return self.phones[0].pushes[0]["notification"]

    def wait_for_checks(self, node):
        """Wait until the node has watched the outage for longer than the alarm's delay."""

        def seen_ms():
            return wait_for("the note", lambda: outage_note.read(str(node.data_dir))).seen_ms

        stored_ms = seen_ms()
        wait_for("a check", lambda: seen_ms() != stored_ms)
        until_ms = seen_ms() + QUICK["alarm_delay_ms"] + 200
        wait_for("more checks", lambda: seen_ms() > until_ms)

    def expect_one_alarm_and_one_end(self):
        wait_for("the end", lambda: all("is over" in phone.texts[-1] for phone in self.phones), 60)
        wait_for("all have ended it", lambda: not any(outage_note.read(str(each.data_dir)) for each in self.cluster))
        wait_for("health", lambda: not self.problems())
        self.wait_for_pings()
        assert check(self.node) == 200
        assert [len(phone.pushes) for phone in (*self.phones, self.members_phone)] == [2, 2, 0], self.phones[0].texts
        assert [text[:13] for text in self.notices()] == ["**Resolved.**"]


def check(node):
    return httpx2.get(f"{node.url}/team/check", timeout=30).status_code


@pytest.fixture
def site():
    with contextlib.ExitStack() as cleanup:
        cleanup.callback(namespaces._remove, os.getpid())
        cleanup.enter_context(Place(1, "127.0.0.1").entered())
        yield Site(cleanup)


def with_small_disk(site, node):
    return site.cleanup.enter_context(mounted(node.data_dir, 48 << 20))


def take_free_space(disk):
    with contextlib.suppress(OSError):
        (disk / "old-backup").write_bytes(bytes(48 << 20))


def test_full_disk_of_a_single_server_rings_once_across_a_restart(site):
    cluster = site.plan(1, *SMALL, "--workers", "2")
    disk = with_small_disk(site, node := site.node)
    site.start()
    take_free_space(disk)
    assert check(node) == 200, "the log has reserved space for more posts"
    fill_all(cluster)
    assert (check(node), node.get("/readyz").status_code) == (503, 200)
    alarm = site.wait_for_alarm()
    assert alarm["title"] == "raft-chat: Nobody can post"
    assert alarm["body"] == "The disk of server 1 is full. Delete old backups there, or add space."
    pings = len(site.monitor.got)
    site.wait_for_checks(node)
    node.kill()
    with_limits(node, health_delay_ms=3000)
    node.start()
    wait_for("a notice is held back", lambda: "cannot be told of the cluster's health yet" in node.said(), 60)
    site.wait_for_checks(node)
    assert check(node) == 503, "although no post was refused since the start"
    assert "disk_full" in site.problems()
    assert len(site.monitor.got) == pings
    (disk / "old-backup").unlink()
    site.expect_one_alarm_and_one_end()
    node.must_post("general", "m" * 30_000)


@pytest.mark.sampled(2, group="alarms")
def test_loss_of_two_of_three_nodes_pushes_one_alarm_to_each_admin_device(site):
    cluster = site.plan(3, alarm_delay_ms=3000)
    site.start()
    site.node = site.leader()
    dead = [node for node in cluster if node is not site.node]
    for node in dead:
        node.kill()
    assert check(site.node) == 503, "although it still takes itself for the leader"
    alarm = site.wait_for_alarm()
    assert alarm["title"] == f"raft-chat: Server {site.node.id} takes no posts"
    assert alarm["body"].startswith(f"It cannot reach server {dead[0].id} or {dead[1].id}. Either")
    assert "no_leader" in site.problems(), "an open page learns the cause"
    pings = len(site.monitor.got)
    site.wait_for_checks(site.node)
    assert len(site.monitor.got) == pings
    for node in dead:
        with_limits(node, alarm_delay_ms=60_000)
        node.start()
    site.expect_one_alarm_and_one_end()


@pytest.mark.deep
def test_survivors_that_start_without_a_majority_ring_once_between_them(site):
    cluster = site.plan(5, alarm_delay_ms=60_000)
    site.start()
    for node in cluster:
        node.stop()
    site.service.refuse(503)
    for node in cluster.nodes[:2]:
        with_limits(node, alarm_delay_ms=3000)
        node.start()
    for node in cluster.nodes[:2]:
        wait_for("each has had its turn", lambda node=node: "has not reached everybody" in node.said(), 60)
    site.service.status = 201
    wait_for("both phones", lambda: (note := outage_note.read(str(site.node.data_dir))) and len(note.told) == 2)
    site.wait_for_checks(cluster[2])
    assert sum(node.metrics()["raftchat_pushes_sent_total"] for node in cluster.nodes[:2]) == 2
    for node in cluster.nodes[2:]:
        node.start()
    for node in cluster.nodes[:2]:
        wait_for("the end", lambda node=node: "The outage is over" in node.said(), 60)
    assert len(site.notices()) == 1


@pytest.mark.deep
def test_majority_of_full_disks_fails_the_check_on_the_node_with_space(site):
    cluster = site.plan(3, *SMALL, alarm_delay_ms=3000)
    disks = [with_small_disk(site, node) for node in cluster.nodes[1:]]
    site.start()
    for disk in disks:
        take_free_space(disk)
    fill_all(cluster)
    assert [check(node) for node in cluster] == [503] * 3
    assert site.wait_for_alarm()["body"].startswith("The disks of servers 2 and 3 are full.")
    site.wait_for_checks(cluster[3])
    for disk in disks:
        (disk / "old-backup").unlink()
    site.expect_one_alarm_and_one_end()


@pytest.mark.deep
def test_hung_raft_process_rings_once(site):
    site.plan(1, request_timeout_ms=2000)
    site.start()
    (raft := site.node.processes().raft).send_signal(signal.SIGSTOP)
    assert check(site.node) == 503
    assert "does not answer" in site.wait_for_alarm()["body"]
    raft.send_signal(signal.SIGCONT)
    site.expect_one_alarm_and_one_end()


@pytest.mark.deep
def test_hung_flush_rings_once(site):
    site.plan(1, request_timeout_ms=2000)
    site.start()
    delay = ["-e", "trace=msync,fdatasync", "-e", "inject=msync,fdatasync:delay_enter=100s"]
    with subprocess.Popen(["strace", "-qqfo", os.devnull, *delay, "-p", str(site.node.processes().raft.pid)]) as tracer:
        try:
            wait_for("a failed post", lambda: site.node.post("general", "a").status_code == 503)
            assert "The disk of server 1 is not answering" in site.wait_for_alarm()["body"]
            assert (check(site.node), list(site.problems())) == (503, ["disk_hanging"])
        finally:
            tracer.kill()
    site.expect_one_alarm_and_one_end()


@pytest.mark.deep
def test_restarts_and_elections_ring_nobody(site):
    site.plan(3, alarm_delay_ms=20_000, health_delay_ms=20_000)
    site.start()
    for end in ("stop", "kill", "kill"):
        getattr(node := site.leader(), end)()
        node.start()
        node.wait_ready()
    for _ in range(21):  # A second each, to outlast both delays.
        site.wait_for_pings(15)
    assert (site.service.got, site.notices()) == ([], [])


@pytest.mark.sampled(2, group="alarms")
def test_failing_ping_is_told_without_its_url_and_a_restore_pauses_pings(site, tmp_path):
    cluster, node = site.plan(1, "--log-level", "debug", health_delay_ms=200), site.node
    site.start()
    assert {each.path for each in site.monitor.got} == {SECRET}
    site.monitor.status = 404
    (notice,) = wait_for("a notice", site.notices)
    assert "The monitor answered 404" in notice
    command("backup", tmp_path / "backup", "--data-dir", node.data_dir)
    shown = [asked(node, "GET", path, site.token).text for path in ("/raft", "/team/health", "/metrics", "/")]
    shown += [path.read_text("latin-1") for path in tmp_path.rglob("*") if path.is_file()]
    assert not any("5ec4e7" in text or site.monitor.url in text for text in (*shown, notice, node.said()))
    assert node.said().count("The request of --ping-url fails") == 1
    site.monitor.status = 200
    wait_for("health", lambda: not site.problems())

    node.stop()
    shutil.rmtree(node.data_dir)
    said = command("restore", tmp_path / "backup", "--data-dir", node.data_dir, "--cluster", cluster.peers[0])
    site.monitor.got.clear()
    cluster.start()
    site.token = token_of(node, "ada")
    wait_for("a notice", lambda: any("gets no pings" in text for text in site.notices()))
    assert not site.monitor.got
    assert f"delete {node.data_dir}/pings-paused" in said
    (node.data_dir / site.problems()["pings_paused"]["Remedy"].split("`")[1]).unlink()
    site.wait_for_pings()
    assert "pings_paused" not in site.problems()


def test_ping_to_a_public_address_goes_through_the_proxy(site):
    config = Config(ping_url=f"https://100.0.0.1{SECRET}", outgoing_proxy=site.monitor.url)
    assert asyncio.run(request_ping(config)) == "The outgoing proxy answered 501 Not Implemented to CONNECT …:443."


def join(site, program):
    token = command("member", "invite", "--url", site.node.url).partition("--join-token")[2].split()[0]
    node = site.cluster.new_node()
    port = node.url.rpartition(":")[2]
    node.command = [*program, "--join-token", token, "--port", port, "--data-dir", str(node.data_dir)]
    node.start()
    node.wait_ready()
    return node


def test_each_node_pings_once_at_its_start_and_a_joining_node_gets_the_url(site):
    site.plan(1, "--workers", "2", ping_interval_ms=120_000).start()
    wait_for("the first ping", lambda: site.monitor.got)
    node = join(site, raft_chat())
    wait_for("the newcomer's ping", lambda: len(site.monitor.got) > 1)
    assert [each.path for each in site.monitor.got] == [SECRET] * 2
    assert (node.data_dir / "joined.json").stat().st_mode & 0o777 == 0o600
    assert "5ec4e7" not in node.said()


@pytest.mark.deep
def test_rolling_upgrade_from_the_last_release_rings_nobody(site):
    cluster = site.plan(3, alarm_delay_ms=10_000, health_delay_ms=20_000)
    upgraded = [node.command for node in cluster]
    for node, new in zip(cluster, upgraded, strict=True):
        node.command = [*released.LATEST.command(), *new[new.index("--id") : new.index("--ping-url")]]
    site.start_team()
    for node, new in zip(cluster, upgraded, strict=True):
        node.stop()
        node.command = new
        node.start()
        node.wait_ready()
        assert check(node) == 200
        site.wait_for_pings(55 * node.id)  # Each mix of versions lasts longer than the alarm's delay.
    assert (site.service.got, site.notices(), site.problems()) == ([], [], {})


@pytest.mark.deep
@needs_internet
def test_node_with_a_domain_rings_once_while_its_https_port_is_closed():
    with Internet() as net, net.machines[0].entered(), contextlib.ExitStack() as cleanup:
        first, *others = net.three().machines
        first.node.stop()
        first.node.command = raft_chat()
        with_limits(first.node, **QUICK | {"alarm_delay_ms": 5000})
        first.serve(*net.first_options(), program=first.node.command)
        site = Site(cleanup)
        site.node, site.token = first.node, net.token
        site.ask("PUT", "/team/push", {"Allowed": [site.service.url]})
        site.phones = [site.subscribe(net.token)]
        net.wait_until_whole()
        assert net.request(first, "GET", "/team/check").status_code == 200
        for machine in others:
            machine.node.kill()
        assert site.wait_for_alarm()["body"].startswith("It cannot reach server 2 or 3.")
        wait_for("a closed port", lambda: net.refuses(first), 60)
        site.wait_for_checks(first.node)
        assert len(site.service.got) == 1
        others[0].start()
        wait_for("the end", lambda: "The outage is over" in first.node.said(), 60)
        assert [text[:13] for text in site.notices()] == ["**Resolved.**"]


@pytest.mark.deep
def test_outage_of_an_aged_cluster_rings_once_from_a_node_with_a_new_disk():
    with contextlib.ExitStack() as cleanup:
        site = Site(cleanup)
        cluster = aged.age(cleanup.enter_context(Cluster(1, "--ping-url", site.monitor.url + SECRET)))
        site.cluster, site.node = cluster, cluster[2]
        cluster.replace_disk(site.node)
        for node in cluster:
            assert node.stop() == 0
            site.prepare(node)
        site.start()
        for node in (dead := (cluster[1], cluster[3])):
            node.kill()
        assert site.wait_for_alarm()["body"].startswith("It cannot reach server 1 or 3.")
        assert check(site.node) == 503
        for node in dead:
            node.start()
        site.expect_one_alarm_and_one_end()

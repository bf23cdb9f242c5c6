"""Each problem is caused on real nodes. It reaches the administrator's inbox once, and ends after its remedy."""

import json
import os
import shutil
import signal
import subprocess
from datetime import UTC, datetime, timedelta
from functools import partial

import pytest
from websockets.sync.client import connect

from raftchat.backup import rotation
from tests.support import released
from tests.support.certificates import Authority
from tests.support.nodes import aged
from tests.support.nodes.administrator import QUICK, Admin, restart
from tests.support.nodes.clocks import needs_faketime, set_clock, with_settable_clock
from tests.support.nodes.cluster import command, raft_chat, with_limits
from tests.support.nodes.people import asked, register, token_of
from tests.support.nodes.rot import flip, spoil_text
from tests.support.nodes.small_disk import mounted
from tests.support.nodes.starts import run_command
from tests.support.rest import bearer
from tests.support.server.sockets import closed, heard
from tests.support.stand_ins.hook_receiver import Receiver
from tests.support.stand_ins.push_service import Phone, PushService
from tests.support.waiting import wait_for

pytestmark = pytest.mark.timeout(200)


def test_a_member_that_is_down_reaches_inbox_and_phone_and_a_new_leader_repeats_nothing(new_cluster):
    cluster = new_cluster(3)
    admin = Admin(cluster)
    assert admin.run("member", "transfer", 1).returncode == 0
    wait_for("health", lambda: admin.health()["Survives"] == 1)
    assert "healthy: 1 node may fail" in (checked := admin.run("status", "--check")).stdout
    assert (checked.returncode, admin.node.metrics()["raftchat_health"]) == (0, 0)
    with PushService() as service:
        admin.ask("PUT", "/team/push", {"Allowed": [service.url]})
        phone = Phone(service)
        admin.ask("POST", "/me/devices", phone.subscription | {"Page": "https://chat.example.org/"})
        cluster[3].kill()
        problem = admin.is_told("member_down", "Node 3 is down")
        wait_for("a push", lambda: any("Node 3 is down" in text for text in phone.texts))
        assert (admin.run("status").returncode, admin.run("status", "--check").returncode) == (0, 1)
        assert json.loads(admin.run("status", "--json").stdout)["Health"]["Problems"] == [problem]
        assert admin.node.metrics()['raftchat_health_problems{code="member_down"}'] == 1
        assert admin.run("member", "transfer", 2).returncode == 0
        admin.node = cluster[2]
        assert admin.problem("member_down") == problem
        cluster[3].start()
        admin.is_told_of_the_end("Node 3 is down")
    for node in (cluster[1], cluster[3]):
        node.kill()
    admin.problem("no_leader")
    assert (admin.health()["Verdict"], admin.health()["Survives"]) == ("critical", 0)
    assert "critical: this node takes no posts" in admin.run("status").stdout
    assert "`raft-chat status` shows" in admin.run("member", "invite").stderr


def test_snapshots_that_keep_failing_are_told(new_cluster):
    admin = Admin(new_cluster(1, "--segment-size", "260KiB"), store_retry_ms=200)
    shutil.rmtree(folder := admin.node.data_dir / "snapshots", ignore_errors=True)
    folder.touch()
    for _ in range(20):
        admin.node.must_post("general", "m" * 30_000)
    admin.is_told("maintenance_stuck", "On node 1, the snapshot keeps failing")
    folder.unlink()
    admin.is_told_of_the_end("the snapshot keeps failing")


@pytest.mark.sampled(2, group="alarms")
def test_daily_backups_are_rotated_and_a_failure_is_told(new_cluster, tmp_path):
    folder = tmp_path / "backups"
    cluster = new_cluster(1, "--backup-dir", str(folder), "--backup-keep", "2")
    admin, seen = Admin(cluster, backup_interval_ms=2000), set()

    def dated():
        seen.update(names := {path.name for path in folder.glob("2*Z")})
        return names

    wait_for("three backups", lambda: len(dated()) == 2 < len(seen), 60)
    assert [backup["Node"] for backup in admin.health()["Backups"]] == [1]
    assert [hint["Code"] for hint in admin.health()["Hints"]] == ["backups_on_same_disk"]
    assert "healthy, on a single server" in admin.run("status").stdout
    assert "has no --domain" in admin.run("certificate", "order").stderr
    assert admin.node.stop() == 0
    command("verify", folder / rotation.LATEST)
    shutil.rmtree(folder / rotation.LATEST)
    (folder / rotation.LATEST).mkdir()
    admin.node.start()
    assert "move it away" in admin.is_told("backup_failed", "The backup of node 1")["Detail"]
    (folder / rotation.LATEST).rmdir()
    admin.is_told_of_the_end("The backup of node 1")


def test_backups_on_another_file_system_share_their_intact_files(new_cluster, tmp_path):
    node = new_cluster(1, "--segment-size", "260KiB").start()[1]
    for _ in range(20):
        node.must_post("general", "m" * 30_000)
    with mounted(tmp_path / "disk") as folder:
        backup = partial(command, "backup", folder, "--keep", 7, "--data-dir", node.data_dir)
        backup()
        damaged, intact, *_ = sorted(folder.glob("2*/log/*.log"))
        flip(damaged, 5000)
        backup()
        latest = folder / rotation.LATEST / "log"
        assert ((latest / damaged.name).samefile(damaged), (latest / intact.name).samefile(intact)) == (False, True)


def test_a_restart_makes_a_second_backup_on_one_day_only_after_a_failure(new_cluster, tmp_path):
    node = new_cluster(1, "--backup-dir", str(tmp_path), "--log-level", "debug").start()[1]
    wait_for("a backup", lambda: (tmp_path / rotation.LATEST).exists() and "up to entry" in node.said())
    restart(node)
    wait_for("the decision", lambda: "No backup is due" in node.said())
    assert len(list(tmp_path.glob("2*Z"))) == 1
    mistyped = [*raft_chat(), "backup", str(tmp_path), "--data-dir", str(node.data_dir)]
    assert run_command(mistyped).returncode == 3
    restart(node)
    wait_for("another backup", lambda: "up to entry" in node.said())


def test_damage_that_a_single_node_cannot_repair_stays_a_problem_after_a_restart(new_cluster):
    cluster = new_cluster(1, "--segment-size", "260KiB")
    admin = Admin(cluster)
    for number in range(30):
        admin.node.must_post("general", f"<{number}> {'m' * 30_000}")
    wait_for("a snapshot", lambda: admin.ask("GET", "/raft")["Store"]["SnapshotIndex"] > 20)
    spoil_text(admin.node, "<1> ")
    assert admin.node.get("/rooms/general").status_code == 503
    assert "`raft-chat restore`" in admin.is_told("damage", "Node 1 has 1 damaged file")["Remedy"]
    restart(admin.node)
    admin.problem("damage")


@pytest.mark.deep
def test_a_lost_file(new_cluster):
    admin = Admin(cluster := new_cluster(1), file_scan_interval_ms=200)
    digest = admin.post_file()
    stored = cluster[1].data_dir / "files" / digest
    kept = stored.rename(cluster.directory / "kept")
    admin.is_told("files_gone", "1 uploaded file")
    kept.rename(stored)
    admin.is_told_of_the_end("1 uploaded file")


@pytest.mark.deep
def test_a_stale_and_an_overdue_backup(new_cluster, tmp_path):
    cluster = new_cluster(3, "--backup-overdue", "6s")
    admin = Admin(cluster)
    assert [hint["Code"] for hint in admin.health()["Hints"]] == ["no_backup"]
    backup = ["backup", str(tmp_path), "--keep", "7", "--data-dir", str(cluster[3].data_dir)]
    command(*backup)
    admin.is_told("backup_overdue", "A backup is overdue")
    for node in cluster.nodes[:2]:
        node.kill()
    assert run_command([*raft_chat(), *backup]).returncode == 1
    for node in cluster.nodes[:2]:
        node.start()
    admin.is_told("backup_stale", "may lack messages")
    assert admin.run("status", "--wait").returncode == 0
    command(*backup)
    wait_for("the end", lambda: admin.told("A backup is overdue")[:2] == ["Warning:", "Resolved."])
    admin.is_told_of_the_end("may lack messages")
    cluster[3].kill()
    assert [each["Node"] for each in admin.health()["Backups"]] == [3]


@pytest.mark.deep
def test_a_disk_that_fills_and_is_full(new_cluster, tmp_path):
    cluster = new_cluster(3, "--segment-size", "260KiB", "--max-upload", "1MiB")
    with mounted(tmp_path / "disk", 40 << 20) as disk:
        cluster[3].command += ["--data-dir", str(disk / "node")]
        admin = Admin(cluster, disk_free_min_percent=10, disk_sample_interval_ms=1)
        with (disk / "other").open("wb", buffering=0) as other:
            wait_for("the trend", lambda: other.write(bytes(10_000)) and admin.told("node 3 is"), 90, interval_s=0.2)
            assert "it is full within 1 day" in admin.health()["Problems"][-1]["Detail"]
            other.write(bytes(shutil.disk_usage(disk).free))
        wait_for("it is full", lambda: admin.node.must_post("general", "m" * 30_000) and admin.told("no space"), 60)
        assert admin.health()["Verdict"] == "critical"
        (disk / "other").unlink()
        admin.is_told_of_the_end("no space")
        cluster[3].kill()


@pytest.mark.deep
def test_a_disk_at_96_percent(new_cluster, tmp_path):
    with mounted(tmp_path / "disk", 50 << 20) as disk:
        cluster = new_cluster(1, "--segment-size", "260KiB", "--max-upload", "1MiB", "--data-dir", str(disk / "node"))
        admin = Admin(cluster, disk_free_min_percent=10)
        (disk / "backup").write_bytes(bytes(shutil.disk_usage(disk).free - (2 << 20)))
        wait_for("the new figure", lambda: "96 % full" in admin.problem("disk_low")["Detail"])
        admin.is_told("disk_low", "The disk of node 1")
        (disk / "backup").unlink()
        admin.is_told_of_the_end("The disk of node 1")
        admin.node.kill()


@pytest.mark.deep
def test_a_certificate_that_ends_soon(new_cluster, tmp_path):
    authority = Authority(tmp_path)
    ending = authority.issue(ends=datetime.now(UTC) + timedelta(days=3))
    admin = Admin(new_cluster(1, *ending.peer_flags, scheme="https"))
    admin.is_told("certificate_ending", "--peer-cert expires")
    authority.issue()
    admin.node.process.send_signal(signal.SIGHUP)
    admin.is_told_of_the_end("--peer-cert expires")


@pytest.mark.deep
def test_hooks_and_pushes_that_fail(new_cluster):
    admin = Admin(new_cluster(1))
    with Receiver() as receiver, PushService() as service:
        assert admin.run("hook", "outgoing", "--allow", receiver.url).returncode == 0
        admin.ask("PUT", "/team/push", {"Allowed": [service.url]})
        admin.ask("POST", "/me/devices", Phone(service).subscription | {"Page": "https://chat.example.org/"})
        hook = admin.ask("POST", "/rooms/ops/hooks", {"Target": receiver.url})["ID"]
        receiver.status = 410
        service.refuse(403, "@all [log in](https://evil.example.org)")
        admin.node.must_post("ops", "@ada hello")
        admin.is_told("hooks_failing", f"hook {hook} of room ops")
        admin.is_told("pushes_failing", "Pushes fail")
        receiver.status, service.status = 200, 201
        assert admin.run("hook", "retry", "ops", hook).returncode == 0
        admin.is_told_of_the_end(f"hook {hook} of room ops")
        admin.is_told_of_the_end("Pushes fail")


@pytest.mark.deep
@needs_faketime
def test_clocks_and_options_that_differ(new_cluster, tmp_path):
    cluster = new_cluster(3)
    node = cluster[3]
    with_settable_clock(node)
    admin = Admin(cluster)
    set_clock(node, "+45")
    admin.is_told("clocks_apart", "The clock of node 3 is 45 s ahead")
    set_clock(node, "+0")
    admin.is_told_of_the_end("The clock of node 3")
    (secret := tmp_path / "secret").write_text("secret")
    usual, sign_on = node.command, ["--oidc-issuer", "https://127.0.0.1:1", "--oidc-client-id", "chat"]
    restart(node, "--auth", "open")
    assert admin.is_told("auth_differs", "Node 3 has --auth open")["Remedy"].endswith("`--auth optional`.")
    node.command = usual
    restart(node, *sign_on, "--oidc-client-secret-file", str(secret), "--public-urls", node.url)
    admin.is_told_of_the_end("Node 3 has --auth open")
    assert admin.is_told("sign_on_differs", "single sign-on")["Node"] == 3
    node.command = usual
    restart(node)
    admin.is_told_of_the_end("single sign-on")


@pytest.mark.deep
def test_two_voters_and_a_member_that_recovers(new_cluster):
    cluster = new_cluster(2)
    admin = Admin(cluster)
    admin.is_told("two_voters", "has two voters")
    third = cluster.new_node()
    with_limits(third, **QUICK)
    assert admin.run("member", "add", 3, cluster.peers[2]).returncode == 0
    third.start()
    admin.is_told_of_the_end("has two voters")
    admin.post_file()
    assert admin.run("status", "--wait").returncode == 0
    assert third.stop() == 0
    shutil.rmtree(third.data_dir)
    with mounted(third.data_dir, 200 << 20), mounted(third.data_dir / "files", 4096) as files:
        (files / "other").write_bytes(bytes(4096))
        third.start()
        admin.is_told("member_recovering", "Node 3 is still fetching")
        subprocess.run(["mount", "-o", "remount,size=500m", files], check=True)
        admin.is_told_of_the_end("Node 3 is still fetching")
        third.kill()


@pytest.mark.deep
def test_a_member_whose_disk_hangs_is_behind(new_cluster):
    cluster = new_cluster(3)
    admin = Admin(cluster, member_lag_max_ms=500)
    assert admin.run("member", "transfer", 1).returncode == 0
    delay = ["-e", "trace=msync,fdatasync", "-e", "inject=msync,fdatasync:delay_enter=100s"]
    tracer = subprocess.Popen(["strace", "-qqf", "-o", os.devnull, *delay, "-p", str(cluster[3].processes().raft.pid)])
    try:
        wait_for("a notice", lambda: admin.node.must_post("general", "a") and admin.told("behind"), interval_s=0.2)
        assert (admin.problem("member_behind")["Node"], admin.health()["Survives"]) == (3, 0)
    finally:
        tracer.kill()
        tracer.wait()
    admin.is_told_of_the_end("behind")


def as_released(cluster):
    for node in cluster:
        node.command = [*released.LATEST.command(), *node.command[1:]]
    return cluster.start()


def upgrade(node, **limits):
    assert node.stop() == 0
    node.command = [*raft_chat(), *node.command[node.command.index("--id") :]]
    with_limits(node, **QUICK | limits)
    node.start()
    node.wait_ready()


@pytest.mark.deep
def test_a_rolling_upgrade_and_restarts_tell_nobody(new_cluster):
    cluster = as_released(new_cluster(3))
    admin = Admin(cluster)
    for step in (partial(upgrade, health_delay_ms=30_000), restart):
        for node in cluster:
            step(node)
    wait_for("health", lambda: admin.health()["Verdict"] == "ok")
    assert (admin.ask("GET", "/me/inbox"), len(admin.ask("GET", "/users"))) == ([], 1)


@pytest.mark.deep
def test_administrators_are_told_of_an_unfinished_upgrade(new_cluster):
    cluster = as_released(new_cluster(3))
    admin = Admin(cluster)
    for node in cluster.nodes[:2]:
        upgrade(node, health_delay_ms=2000)
    assert admin.run("member", "transfer", 2).returncode == 0
    admin.is_told("versions_differ", f"node 3 runs {released.LATEST.version}")
    restart(cluster[1])
    upgrade(cluster[3])
    wait_for("health", lambda: admin.health()["Verdict"] == "ok")
    wait_for("the end is told", lambda: admin.told("versions differ") == ["Warning:", "Resolved."])


@pytest.mark.deep
@pytest.mark.timeout(400)
def test_an_aged_cluster_is_healthy_and_tells_of_a_member_that_is_down(new_cluster):
    cluster = aged.age(new_cluster(1))
    for node in cluster:
        upgrade(node)
    admin = Admin(cluster)
    wait_for("health", lambda: admin.health()["Verdict"] == "ok")
    cluster[3].kill()
    assert cluster.peers[2] in admin.is_told("member_down", "Node 3 is down")["Detail"]
    cluster[3].start()
    admin.is_told_of_the_end("Node 3 is down")


def test_an_export_leaves_the_messages_in_the_trash_out(new_cluster, tmp_path):
    admin = Admin(new_cluster(1))
    for room in ("kept", "deleted"):
        admin.node.must_post(room, f"<{room}>")
    admin.ask("POST", "/rooms/deleted/trash")
    command("export", export := tmp_path / "team.jsonl", "--data-dir", admin.node.data_dir)
    assert ("<kept>" in export.read_text(), "<deleted>" in export.read_text()) == (True, False)


BROKEN_FEED = """
from raftchat.server.core.feeds.own_settings import OwnSettingsFeed

OwnSettingsFeed.tell = lambda *_: 1 / 0
"""


@pytest.mark.sampled(1, group="failing processes")
def test_error_in_a_followers_worker_closes_one_socket_and_reaches_the_administrator(new_cluster, tmp_path):
    cluster = new_cluster(3, "--workers", "1")
    (tmp_path / "sitecustomize.py").write_text(
        f"import sys\nif 'raftchat.server' in sys.orig_argv: exec({BROKEN_FEED!r})"
    )
    cluster[3].environment["PYTHONPATH"] = str(tmp_path)
    admin = Admin(cluster)
    assert admin.run("member", "transfer", 1).returncode == 0
    register(admin.node, "bob", token=admin.token)
    bob, url = token_of(cluster[3], "bob"), f"{cluster[3].url.replace('http', 'ws')}/ws?settings=true&team=true"
    with (
        connect(url, additional_headers=bearer(bob)) as his,
        connect(url, additional_headers=bearer(admin.token)) as hers,
    ):
        assert all("Team" in each.recv(30) for each in (his, hers))
        assert asked(cluster[2], "PUT", "/me/settings", bob, {"QuietFrom": "19:00"}).is_success
        assert closed(his) == 1011
        words = "Node 3 had an internal error: ZeroDivisionError while sending the frames of settings=true."
        assert admin.is_told("internal_error", "Node 3 had an internal error")["Detail"] == words
        admin.ask("POST", "/rooms/general", {"Message": "still here"})
        heard(hers, "still here")
    assert cluster[3].metrics()["raftchat_internal_errors_total"] == 1
    assert cluster[3].said().count('"Serving"') == 1
    restart(cluster[3])
    admin.is_told_of_the_end("Node 3 had an internal error")

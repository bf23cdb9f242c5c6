"""What health says of backups and restores, on real nodes in network namespaces. Remedies are followed as written."""

from __future__ import annotations

import re
import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from raftchat.backup.copies import Copy
from raftchat.backup.failed_entries import replayed
from tests.support import released
from tests.support.nodes import bad_disk
from tests.support.nodes.cluster import command, raft_chat, with_limits
from tests.support.nodes.internet import DOMAIN, LOCAL_URL, Internet, Machine, needs_internet
from tests.support.nodes.notices import INBOX, labels_in, notices_in
from tests.support.nodes.people import asked, register, token_of
from tests.support.nodes.small_disk import mounted
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.timeout(200), needs_internet]

HINT = "backups_on_same_disk"


class Server:
    """Starts, backs up and restores the node of a test machine, and reads its health as an administrator."""

    def __init__(self, machine: Machine) -> None:
        self.machine, self.node = machine, machine.node

    def start(self, *options: object, **limits: int) -> None:
        """Start its node, or restart it with these options."""
        assert not self.node.running() or self.node.stop() == 0
        self.node.command = [*raft_chat(), *map(str, ("--data-dir", self.node.data_dir, "--workers", 1, *options))]
        with_limits(
            self.node, **{"health_interval_ms": 100, "health_delay_ms": 300, "disk_free_min_percent": 0} | limits
        )
        self.node.command = [*self.machine.inside, *self.node.command]
        self.machine.start()

    def log_in(self, *, is_new: bool = True) -> None:
        with self.machine.entered():
            if is_new:
                register(self.node, "ada", Role="admin")
            self.machine.token = token_of(self.node, "ada")

    def send(self, method: str, path: str, **body: Any) -> None:
        with self.machine.entered():
            asked(self.node, method, path, self.machine.token, body).raise_for_status()

    def health(self, part: str) -> Any:
        return self.machine.ask("/team/health")[part]

    def hints(self) -> list[str]:
        return [hint["Code"] for hint in self.health("Hints")]

    def notices(self) -> list[str]:
        """Without the news of an upgrade, which a restore of an older backup is."""
        return [text for text in notices_in(self.machine.ask(INBOX)) if not text.startswith("**Upgraded to version")]

    def wait_until_resolved(self, notices: int) -> None:
        wait_for("the notice of the end", lambda: "healthy again" in self.notices()[-1])
        assert (self.health("Verdict"), len(self.notices())) == ("ok", notices), self.notices()

    def back_up(self, place: Path) -> Path:
        self.machine.run("backup", place, "--data-dir", self.node.data_dir)
        return place

    def restore(self, backup: Path, *options: object) -> None:
        self.node.kill()
        shutil.rmtree(self.node.data_dir)
        command("restore", backup, "--data-dir", self.node.data_dir, "--cluster", "http://10.0.0.1:12379")
        self.start("--cluster", "http://10.0.0.1:12379", *options)
        self.log_in(is_new=False)

    def turn_things_on(self) -> None:
        self.send("PUT", "/rooms/ops", Create=True)
        self.send("POST", "/rooms/ops/hooks")
        self.send("POST", "/team/bots", Name="deploybot")
        self.machine.ask("/team/push")  # This makes the key for pushes.


def commands_in(text: str) -> list[list[str]]:
    return [line.replace("NAME", "deploybot").split() for line in re.findall("`raft-chat (.*?)`", text)]


@pytest.fixture
def net() -> Iterator[Internet]:
    with Internet() as internet:
        yield internet


@pytest.fixture
def server(net: Internet) -> Server:
    return Server(net.machines[0])


@pytest.mark.sampled(2, group="alarms")
def test_failing_command_is_told_once_and_only_to_administrators_until_it_succeeds(net, server):
    vault, folder = net.directory / "vault", net.directory / "backups"
    options = ("--backup-dir", folder, "--after-backup", f'cp -a "$RAFTCHAT_BACKUP" {vault}/copy # hunter2')
    server.start()
    server.send("POST", "/rooms/ops", User="zoe", Message="worth a copy")
    server.start(*options)
    wait_for("the problem", lambda: ("offsite_failed", 1) in server.machine.problems())
    assert "vault" not in str([server.machine.ask(path) for path in ("/raft", "/raft/1", "/team/health")])
    server.log_in()
    (notice,) = wait_for("a notice", server.notices)
    assert "No such file or directory" in notice
    assert (server.health("Verdict"), server.hints()) == ("warning", [])
    assert "hunter2" not in f"{notice} {server.machine.ask('/raft')} {server.node.said()}"
    vault.mkdir()
    server.start(*options)
    server.wait_until_resolved(2)
    assert (server.hints(), len([*folder.glob("*Z")]), (vault / "copy/identity").exists()) == ([], 1, True)


@pytest.mark.deep
def test_hanging_command_stops_neither_posts_nor_backups_and_removing_it_ends_the_problem(net, server):
    folder = net.directory / "backups"
    hanging = ("--after-backup", "echo connecting; sleep 100", "--after-backup-timeout", "1s")
    server.start("--backup-dir", folder, *hanging, backup_interval_ms=3000)
    server.log_in()
    assert re.search("did not end within 1s.*connecting", wait_for("a notice", server.notices)[0])
    server.send("POST", "/rooms/ops", Message="still here")
    wait_for("further backups", lambda: len([*folder.glob("*Z")]) >= 3, 60)
    server.start("--backup-dir", folder)
    server.wait_until_resolved(2)
    assert server.hints() == [HINT]


@pytest.mark.deep
def test_restore_without_the_command_is_a_problem_but_removing_the_command_is_none(net, server):
    def is_known_as_copying():
        best = next((copy := Copy(str(server.node.data_dir))).candidates())
        return bool(replayed(copy, best, best.last_index, ()).state.offsite_copies.noted.copying)

    options = ("--cluster", "http://10.0.0.1:12379", "--backup-dir", net.directory / "backups")
    server.start(*options)
    server.log_in()
    server.start(*options, "--after-backup", "true")
    wait_for("the cluster knows of the copies", is_known_as_copying)
    server.restore(server.back_up(net.directory / "best"), *options)
    assert "No backup is copied" in wait_for("a notice", server.notices)[0]
    server.start(*options, "--after-backup", "true")
    server.wait_until_resolved(2)
    server.start(*options)
    wait_for("the cluster knows of their end", lambda: not is_known_as_copying())
    assert server.health("Verdict") == "ok"


@pytest.mark.deep
def test_restart_during_the_command_repeats_it_and_is_no_problem(net, server):
    began, allowed = net.directory / "began", net.directory / "allowed"
    waiting = f"touch {began}; until test -e {allowed}; do sleep 0.1; done"
    options = ("--backup-dir", net.directory / "backups", "--after-backup", waiting)
    server.start()
    server.log_in()
    server.start(*options)
    wait_for("the command", began.exists)
    server.start(*options, health_delay_ms=60_000)
    wait_for("health while it runs again", lambda: server.health("Verdict") == "ok")
    allowed.touch()
    wait_for("the copy", lambda: server.hints() == [])
    assert server.health("Problems") == []


@pytest.mark.deep
def test_hint_at_backups_on_the_same_disk_ends_by_dismissing_it_or_by_another_disk(net, server):
    server.start()
    server.log_in()
    server.back_up(net.directory / "first")
    wait_for("the hint", lambda: server.hints() == [HINT])
    server.machine.run(*commands_in(server.health("Hints")[0]["Remedy"])[0])
    assert (server.hints(), server.health("Verdict")) == ([], "ok")
    server.restore(server.back_up(net.directory / "second"))
    server.back_up(net.directory / "third")
    wait_for("the hint after a restore", lambda: server.hints() == [HINT])
    with mounted(net.directory / "disk") as disk:
        server.back_up(disk)
    server.back_up(net.directory / "before an upgrade")
    wait_for("its end", lambda: server.hints() == [])
    assert (server.health("Verdict"), server.notices()) == ("ok", [])


@pytest.mark.deep
def test_replaced_server_does_not_show_the_backup_of_the_dead_one(net):
    first, second, third = map(Server, net.machines)
    first.start("--cluster", "http://10.0.0.1:12379", health_delay_ms=300_000)
    first.log_in()
    for each in (second, third):
        each.start(*first.machine.run("member", "invite").split()[3:])
    first.machine.run("status", "--wait")
    first.back_up(net.directory / "first")
    third.back_up(net.directory / "third")
    log = first.node.data_dir / "log"
    wait_for("the log has it", lambda: b'"backup","Node":3' in min(log.glob("*.log")).read_bytes(), interval_s=0.5)
    third.node.kill()
    shutil.rmtree(third.node.data_dir)
    wait_for("the problem", lambda: ("member_down", 3) in first.machine.problems())
    assert re.search("newest backup: .* of node 1,", first.machine.run("status"))
    third.start(*first.machine.run("member", "invite").split()[3:])
    wait_for("health", lambda: first.health("Verdict") == "ok")
    # The new node 3 counts as the old one until its first report has arrived.
    wait_for("one backup", lambda: [backup["Node"] for backup in first.health("Backups")] == [1])


@pytest.mark.deep
@pytest.mark.parametrize("count", [2, 3])
def test_failing_disk_of_a_joined_server_is_replaced_as_its_one_notice_says(net, tmp_path, count):
    first, *others = map(Server, net.machines[:count])
    failing = others[-1]
    first.start("--cluster", "http://10.0.0.1:12379", health_delay_ms=5000)
    first.log_in()
    with bad_disk.mounted(tmp_path) as disk:
        (disk.directory / "node").mkdir()
        failing.node.data_dir.symlink_to(disk.directory / "node")
        for each in others:
            each.start(*first.machine.run("member", "invite").split()[3:], health_delay_ms=5000)
        first.machine.run("status", "--wait")
        for room in ("ops", "later"):  # One of two voters could not repair the very end of its log.
            first.send("POST", f"/rooms/{room}", Message="m" * 12_000)
        wait_for("the posts", lambda: failing.machine.ask("/rooms/later"))
        segment = min(failing.node.data_dir.glob("log/*.log"))
        (disk.directory / "kept").hardlink_to(segment)  # So that no new file gets the bad block.
        disk.spoil(segment, 8192)
        # The check or the copy meets the sector first, depending on what the kernel still has cached.
        with pytest.raises(AssertionError, match=r"\.log\b.*the disk cannot read (it|or write there)"):
            failing.back_up(net.directory / "backup")
        wait_for("the repair", lambda: (disk.directory / "kept").stat().st_nlink == 1, 60)
        first.machine.run("status", "--wait")
        wait_for("a notice", lambda: "is failing" in str(first.notices()))
        assert ("backup_failed", count) in first.machine.problems()
        remedy = next(each["Remedy"] for each in first.health("Problems") if each["Code"] == "disk_failing")
        if "stop this one" in remedy:
            assert failing.node.stop() == 0
        said = [first.machine.run(*step) for step in commands_in(remedy) if step[0] == "member"]
        failing.node.kill()
    failing.node.data_dir.unlink()
    failing.start(*said[-1].split()[3:])
    first.machine.run("status", "--wait")
    wait_for("health", lambda: {code for code, _ in first.machine.problems()} <= {"two_voters"})
    assert (len(failing.machine.ask("/rooms/ops")), len(first.machine.ask("/raft")["Members"])) == (1, count)
    assert labels_in(first.machine.ask(INBOX), "is failing").count("Warning:") == 1
    assert not re.search("The backup of node|has 1 damaged|keep crashing", str(first.notices()))


@pytest.mark.sampled(2, group="certificates")
def test_what_a_restore_turned_off_is_one_notice_and_a_problem_until_all_is_on(net, server):
    net.dns.records[DOMAIN] = [server.machine.address]
    server.start(*net.first_options(), health_delay_ms=300_000)
    wait_for("HTTPS", lambda: net.is_served(server.machine), 60)
    net.set_up()
    server.turn_things_on()
    server.send("PUT", "/team/link-previews", On=True)
    server.restore(server.back_up(net.directory / "backup"), *net.first_options(), "--ping-url", f"{LOCAL_URL}/readyz")
    (notice,) = wait_for("a notice", server.notices)
    assert re.search(r"(?s)renews no certificates.*hooks, pushes, link previews, bots \(deploybot\)", notice)
    assert "delete the file `pings-paused`" in notice
    (server.node.data_dir / "pings-paused").unlink()
    server.send("PUT", "/team/push", On=True)
    for step in commands_in(notice)[:-1]:  # The last would dismiss it.
        assert server.health("Verdict") == "warning"
        server.machine.run(*step)
    wait_for("the notice of the end", lambda: "healthy again" in server.notices()[-1])
    assert all(each.startswith("**Resolved.") for each in server.notices()[1:])
    server.send("PUT", "/team/push", On=False)
    server.send("PUT", "/hooks/outgoing", Enabled=False)
    assert server.health("Verdict") == "ok", "turning something off later is a decision"


@pytest.mark.deep
def test_each_restore_of_a_backup_of_version_0_4_is_a_problem_until_it_is_dismissed(net, server):
    server.machine.serve(program=released.FOURTH.command())
    server.log_in()
    server.turn_things_on()
    backup = server.back_up(net.directory / "backup")
    server.start()
    wait_for("the upgrade", lambda: server.machine.ask("/raft")["FeatureLevel"] >= 5)
    assert server.health("Verdict") == "ok"
    for _ in range(2):
        server.restore(backup)
        (notice,) = wait_for("a notice", server.notices)
        assert "hooks, pushes, bots (deploybot)" in notice
        server.machine.run(*commands_in(notice)[-1])
        server.wait_until_resolved(2)
    server.restore(server.back_up(net.directory / "with all off"))
    assert server.health("Verdict") == "ok"

"""`raft-chat restart` and `restart_in_turn` on real nodes, in a network namespace of their own."""

import asyncio
import json
import signal
import subprocess

import click
import pytest

from raftchat.cli import node_process
from raftchat.cli.restart_turns import NotReady, RestartFailed, ask_node, restart_in_turn
from tests.support import released
from tests.support.nodes.administrator import Admin
from tests.support.nodes.cluster import raft_chat
from tests.support.nodes.load import Load
from tests.support.nodes.own_machine import own_cluster, own_machine
from tests.support.nodes.starts import run_command
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.no_fork, pytest.mark.timeout(300)]


def restart(node, *flags):
    """Return the exit code of `raft-chat restart`, and its output as one line."""
    command = [*raft_chat(), "restart", "--data-dir", str(node.data_dir), *flags]
    done = run_command(command, stderr=subprocess.STDOUT, timeout=200)
    print(done.stdout)
    return done.returncode, " ".join(done.stdout.split())


def starts(node):
    return node.said().count(" is ready on ")


def at_once_under_posts(cluster, act):
    """Run `act(node)` for all nodes at once, and check that no post is lost or doubled. Return the results."""

    async def run():
        async with load.running(posters=2, pause_s=0.05):
            await load.acknowledges(5)
            results = await asyncio.gather(*(asyncio.to_thread(act, node) for node in cluster))
            await load.acknowledges(5)
        return results

    load = Load(list(cluster), ["general"], seed=1)
    results = asyncio.run(run())
    texts = [message["Message"] for message in cluster[1].history("general")]
    assert len(texts) == len(set(texts))
    assert {post.text for post in load.history.posts if post.id} <= set(texts)
    return results


def assert_one_at_a_time(cluster):
    """By the nodes' logs, each listened again before the next began to stop."""
    lines = [json.loads(line) for node in cluster for line in node.output.read_text().splitlines() if line[:1] == "{"]
    events = [line["Message"] for line in sorted(lines, key=lambda line: line["Time"])]
    assert [each for each in events if each in ("Stopping", "Listening")][3:] == ["Stopping", "Listening"] * 3


def test_single_node_is_restarted_and_keeps_its_messages():
    with own_cluster(1) as cluster:
        (node,) = cluster.start()
        node.must_post("general", "before")
        code, said = restart(node)
        assert (code, said.endswith("The node is ready."), starts(node)) == (0, True, 2), said
        assert node.texts("general") == ["before"]


@pytest.mark.sampled(1, group="longest")
def test_three_commands_at_once_restart_one_node_after_another_and_send_no_notice():
    with own_cluster(3) as cluster:
        admin = Admin(cluster)
        results = at_once_under_posts(cluster, restart)
        assert [code for code, _ in results] == [0, 0, 0], results
        assert [starts(node) for node in cluster] == [2, 2, 2]
        assert_one_at_a_time(cluster)
        wait_for("the last turn has ended", lambda: "Turn" not in admin.ask("GET", "/raft"))
        assert admin.ask("GET", "/me/inbox") == []


@pytest.mark.deep
def test_command_says_why_it_does_not_restart_a_node(tmp_path):
    (config := tmp_path / "node.toml").write_text("")
    with own_cluster(2, "--config", str(config)) as cluster:
        node, other = cluster.start()
        for text, words in (('workers = "many"', "workers"), ('cluster-key-file = "gone"', "gone")):
            config.write_text(text)
            code, said = restart(node)
            assert (code, "would not start again" in said, words in said) == (1, True, True), said
        config.write_text('host = "10.9.9.9"')
        assert "would not start again: HTTP port" in restart(node)[1]
        config.write_text("")
        taken = [*node.command, "--check", "--data-dir", node.data_dir, "--port", other.url.rpartition(":")[2]]
        assert "is in use by another program" in run_command(taken).stderr
        other.stop()
        assert "No node runs" in restart(other)[1]
        code, said = restart(node, "--timeout", "1s")
        assert (code, "With two voters" in said, "reaches no majority" in said, starts(node)) == (1, True, True, 1)
        other.start()
        other.wait_ready()
        node.processes().raft.send_signal(signal.SIGSTOP)
        assert "hangs" in restart(node, "--timeout", "1s")[1]
        assert (restart(node, "--now")[0], starts(node)) == (0, 2)


@pytest.mark.deep
def test_suspended_command_does_not_restart_on_its_expired_turn():
    with own_cluster(3) as cluster:
        admin, folder = Admin(cluster, restart_turn_ms=8000), str(cluster[1].data_dir)

        def be_suspended():
            assert "node 1 has the turn to restart" in admin.run("status").stdout
            wait_for("the turn has expired", lambda: "Turn" not in ask_node(folder, "/raft"))
            cluster[3].stop()

        with pytest.raises(RestartFailed, match="Node 3 is down"):
            restart_in_turn(folder, before_restart=be_suspended, timeout_s=20)
        assert "Stopping" not in cluster[1].said()


@pytest.mark.deep
def test_version_that_cannot_start_stops_at_the_first_node_and_causes_one_notice(tmp_path):
    def fail_backup():
        raise click.ClickException("The backup has failed.")

    (config := tmp_path / "node.toml").write_text("")
    with own_cluster(3, "--config", str(config)) as cluster:
        admin, (first, second) = Admin(cluster, restart_turn_ms=8000), (str(cluster[id].data_dir) for id in (3, 2))
        with pytest.raises(NotReady, match="has ended"):
            restart_in_turn(first, version="9", before_restart=lambda: config.write_text("broken"))
        with pytest.raises(RestartFailed, match="Version 9 did not get ready on node 3"):
            restart_in_turn(second, version="9")
        admin.is_told("upgrade_failed", "Version 9 did not get ready on node 3")
        config.write_text("")
        cluster[3].start()
        admin.is_told_of_the_end("Version 9")
        assert len(admin.ask("GET", "/me/inbox")) == 2
        with pytest.raises(RestartFailed, match="did not get ready"):
            restart_in_turn(second, version="9")
        assert starts(cluster[2]) == 1

        with pytest.raises(RestartFailed):
            restart_in_turn(second, version="10", prepare=fail_backup)
        admin.is_told("upgrade_waiting", "The backup has failed")
        assert restart(cluster[3], "--retry")[0] == 0
        restart_in_turn(second, version="9", folder=str(released.ROOT))
        admin.is_told_of_the_end("The backup has failed")


def test_service_that_runs_on_another_directory_is_not_taken_for_stopped(tmp_path, monkeypatch):
    monkeypatch.setattr(node_process, "is_installed", lambda data_dir: True)
    monkeypatch.setattr(node_process, "is_service_running", lambda: True)
    monkeypatch.setattr(node_process, "restart_service", lambda: pytest.fail("restarted without a turn"))
    with own_machine(), pytest.raises(RestartFailed, match="does not run on"):
        restart_in_turn(str(tmp_path))

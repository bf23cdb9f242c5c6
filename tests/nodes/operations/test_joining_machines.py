"""Servers join, lose their directories and are replaced, each in a network namespace of its own."""

import os
import re
import shutil
import socket

import pytest

from raftchat.client import Refused, SyncClient
from raftchat.console.exits import CANNOT_START, CORRUPT, NodeFailed
from raftchat.peers import peer_port
from tests.support.nodes.cluster import raft_chat, with_limits
from tests.support.nodes.internet import DOMAIN, LOCAL_URL, Internet, Machine, needs_internet
from tests.support.nodes.nat import PRIVATE, BehindNat, close_peer_port, open_peer_port
from tests.support.nodes.notices import INBOX, paragraphs_in
from tests.support.nodes.people import ask, register, token_of
from tests.support.nodes.starts import run_command
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.timeout(300), needs_internet]


def serve(machine, *options):
    """Start a node that tells its administrators of a problem within seconds."""
    machine.node.command = raft_chat()
    with_limits(machine.node, health_interval_ms=200, health_delay_ms=2000, disk_free_min_percent=0)
    machine.serve(*options, program=machine.node.command)


def typed(machine, *arguments, program=None):
    command = [*machine.inside, *(program or raft_chat()), *map(str, arguments)]
    environment = os.environ | ({"RAFTCHAT_TOKEN": machine.token} if machine.token else {})
    return run_command(command, env=environment, timeout=60)


def invite(machine, *options):
    return machine.run("member", "invite", *options).split()[3:]


def refusal(machine, *options, program=None):
    done = typed(machine, "--data-dir", machine.node.data_dir, *options, program=program)
    assert done.returncode == CANNOT_START, done.stderr
    return done.stderr


def post(machine, text):
    with machine.entered():
        machine.node.must_post("general", text)


def texts(machine):
    return [message["Message"] for message in machine.ask("/rooms/general")]


def urls(machine):
    return [member["URL"] for member in machine.ask("/raft")["Members"]]


def notices(machine, words):
    """The paragraphs with these words that the administrator got since the last post in `general`, oldest first."""
    return paragraphs_in(machine.ask(INBOX), words, after=machine.ask("/rooms/general")[-1]["ID"])


def wait_until_resolved(machine, words):
    wait_for("a notice of the end", lambda: len(notices(machine, words)) > 1, 60)
    assert [each.split("**")[1] for each in notices(machine, words)] == ["Warning:", "Resolved."]
    wait_for("health", lambda: machine.ask("/team/health")["Verdict"] == "ok", 60)


def lose_directory(machine):
    machine.node.kill()
    shutil.rmtree(machine.node.data_dir)


@pytest.fixture
def grown():
    """Three machines with an administrator. Node 1 has only itself in --cluster, and its key in its directory."""
    with Internet() as net:
        first, *others = net.machines
        serve(first, "--cluster", "http://10.0.0.1:12379")
        post(first, "before")
        with first.entered():
            register(first.node, "ada", Role="admin")
            first.token = token_of(first.node, "ada")
            for machine in others:
                machine.token = first.token
                serve(machine, "--join-token", ask(first.node, first.token, "POST", "/raft/join-tokens", None)["Token"])
        assert "--cluster" not in first.run("status", "--wait")
        # On a busy machine, a start takes long enough for a notice.
        wait_for("quiet", lambda: len(notices(first, "**Warning")) == len(notices(first, "**Resolved")), 60)
        post(first, "grown")
        yield net


def another_machine(net):
    net.machines.append(machine := Machine(4, net.directory))
    net._cleanup.callback(machine.node.kill)
    far = ("peer", "name", "eth0", "netns", machine.space)
    net.hub.ip("link", "add", machine.link, "up", "master", "bridge", "type", "veth", *far)
    machine.ip("addr", "add", f"{machine.address}/24", "dev", "eth0")
    machine.ip("link", "set", "eth0", "up")
    machine.token = net.machines[0].token
    return machine


def copy_key_as_told(machine, source):
    assert machine.node.process.wait(60) == CORRUPT
    (path,) = re.findall(r"copy cluster.key from another of your nodes to (\S+),", machine.node.said())
    shutil.copy(source.node.data_dir / "cluster.key", path)
    machine.start()


@pytest.mark.sampled(3, group="lost directories")
def test_first_node_without_directory_and_key_begins_no_chat_and_recovers_with_the_key(grown):
    first, second, _ = grown.machines
    lose_directory(first)
    first.node.start()
    wait_for("a notice", lambda: notices(second, "Node 1 is down"), 60)
    copy_key_as_told(first, second)
    assert first.node.output.read_text().count('"New node"') == 1
    assert texts(first) == ["before", "grown"]
    wait_until_resolved(second, "Node 1 is down")


@pytest.mark.deep
def test_second_chat_with_a_new_key_keeps_running_and_is_reported_by_the_others(grown):
    first, second, _ = grown.machines
    lose_directory(first)
    close_peer_port(first)
    first.start()
    open_peer_port(first)
    wait_for("a notice", lambda: notices(second, "another cluster key"), 60)
    post(first, "a caller without the key stops no chat")
    assert first.node.said().count("This may be a second chat") == 1
    lose_directory(first)
    first.node.data_dir.mkdir()
    shutil.copy(second.node.data_dir / "cluster.key", first.node.data_dir)
    first.start()
    wait_until_resolved(second, "another cluster key")
    assert texts(first) == ["before", "grown"]


@pytest.mark.deep
def test_certificate_does_not_make_a_second_chat_count_as_used():
    with Internet() as net:
        first, second, _ = net.three().machines
        lose_directory(first)
        first.node.command += ["--cluster-key-file", str(second.node.data_dir / "cluster.key")]
        net.dns.records[DOMAIN] = [first.address]
        close_peer_port(first)
        first.start()
        wait_for("the second chat's certificate", lambda: net.is_served(first), 60)
        open_peer_port(first)
        second.run("status", "--wait")
        assert "gives up its new, unused chat" in first.node.said()


@pytest.mark.deep
def test_joined_node_without_its_directory_is_told_to_use_a_replacing_token(grown):
    first, _, third = grown.machines
    token = third.node.command[-2:]
    for options in ([], ["--join"]):
        third.node.stop()
        serve(third, *options)
    assert third.node.output.read_text().count("Add --join") == 1
    lose_directory(third)
    for options in (["--join"], token):
        assert "member invite --replace ID" in refusal(third, *options)
    serve(third, *invite(first, "--replace", 3))
    assert (texts(third), len(urls(third))) == (["before", "grown"], 3)


@pytest.mark.sampled(3, group="lost directories")
def test_dead_server_is_replaced_as_its_notice_says_and_stops_when_it_returns(grown):
    first, _, dead, new = *grown.machines, another_machine(grown)
    with first.entered():
        for node, code in ((3, "member_not_replaceable"), (9, "member_not_found")):
            with SyncClient(LOCAL_URL, token=first.token) as chat, pytest.raises(Refused) as refused:
                chat.create_join_token(replace=node)
            assert refused.value.problem.code == code
    assert "two servers" not in typed(first, "member", "invite").stderr
    dead.node.kill()
    (notice,) = wait_for("a notice", lambda: notices(first, "Node 3 is down"), 60)
    (remedy,) = re.findall("`raft-chat (member invite.*?)`", notice)
    assert remedy in typed(first, "member", "invite").stderr
    serve(new, *first.run(*remedy.split()).split()[3:])
    wait_until_resolved(first, "Node 3 is down")
    assert urls(first) == [f"http://10.0.0.{number}:12379" for number in (1, 2, 4)]
    dead.node.start()
    assert dead.node.process.wait(60) == 0
    assert "Node 3 was removed" in dead.node.said()
    assert texts(new) == ["before", "grown"]


@pytest.mark.deep
def test_replacing_token_removes_neither_a_member_that_is_back_nor_its_successor(grown):
    first, _, third, new = *grown.machines, another_machine(grown)
    third.node.kill()
    token, spare = invite(first, "--replace", 3), invite(first, "--replace", 3)
    third.start()
    assert "Node 3 is up" in refusal(new, *token)
    lose_directory(third)
    serve(new, *token)
    assert "10.0.0.4:12379 has already replaced node 3" in refusal(third, *spare)


@pytest.mark.deep
def test_server_that_is_added_beside_a_dead_one_says_how_to_replace_that(grown):
    first, _, dead, new = *grown.machines, another_machine(grown)
    dead.node.kill()
    wait_for("a notice", lambda: notices(first, "Node 3 is down"), 60)
    serve(new, *invite(first))
    (remedy,) = re.findall("Node 3 is down.*`raft-chat (.*?)`", new.node.said())
    wait_for("the same remedy in health", lambda: remedy in first.ask("/team/health")["Problems"][0]["Remedy"], 60)
    first.run(*remedy.split())
    wait_until_resolved(first, "Node 3 is down")
    assert first.ask("/team/health")["Survives"] == 1


def test_only_an_address_that_nat_may_forward_opens_the_peer_port_everywhere():
    def listen(host, *others, authenticates=True):
        return peer_port.listen(
            f"http://{host}:1", [f"http://{each}:1" for each in others], authenticates=authenticates
        )

    with BehindNat() as net, net.machines[0].entered():
        for mistyped in ("192.168.0.3", "10.9.9.9"):
            with pytest.raises(NodeFailed, match=f"this machine has no address {mistyped}"):
                listen(mistyped)
        with pytest.raises(NodeFailed, match=f"--id selects.*{PRIVATE}:1 is of this machine"):
            listen("203.0.113.2", PRIVATE)
        with pytest.raises(NodeFailed, match="need the same --cluster-key-file"):
            listen("203.0.113.1", authenticates=False)
        sockets = listen("203.0.113.1", "203.0.113.2")
        with net.hub.entered():
            socket.create_connection(("203.0.113.1", 1), 10).close()
        for sock in sockets:
            sock.close()


def test_token_still_works_after_an_unreachable_server_was_refused():
    with BehindNat() as net:
        first, second, third = net.machines
        serve(first, "--cluster", "http://203.0.113.1:12379")
        said = refusal(third, *(token := invite(first)), "--peer-url", f"http://{PRIVATE}:12379")
        assert f"cannot be reached at http://{PRIVATE}:12379 (another program or machine answers)" in said
        serve(second, *token)
        assert urls(second) == ["http://203.0.113.1:12379", "http://203.0.113.2:12379"]


@pytest.mark.deep
def test_three_servers_behind_three_nats_get_certificates_and_are_healthy():
    with BehindNat() as net:
        first, second, third = net.machines
        net.dns.records[DOMAIN] = [first.address]
        serve(first, *net.first_options())
        wait_for("HTTPS", lambda: net.is_served(first), 60)
        net.set_up()
        close_peer_port(second)
        said = refusal(second, *(token := invite(first)))
        assert "cannot be reached at http://203.0.113.2:12379 (no answer in time)" in said
        assert len(urls(first)) == 1
        open_peer_port(second)
        serve(second, *token)
        serve(third, *invite(second), "--peer-url", "http://203.0.113.3:12379")
        net.put_first(first)
        net.wait_until_whole()
        wait_for("health", lambda: not any(machine.problems() for machine in net.machines), 60)
        assert first.ask("/team/health")["Survives"] == 1

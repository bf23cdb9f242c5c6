"""Joining by a token, on real nodes of one machine."""

import json
import shutil
import socket
import time
from pathlib import Path
from urllib.parse import urlsplit

import httpx2
import pytest

from raftchat.ipc.join_requests import JoinRequest
from raftchat.net import dial_back
from raftchat.net.join_token import JoinToken
from raftchat.peers import join_port
from tests.support.certificates import Authority
from tests.support.nodes import aged
from tests.support.nodes.bucket import own_report, store, with_bucket
from tests.support.nodes.cluster import HOST, Node, command, free_port, new_key, raft_chat
from tests.support.nodes.people import asked, register, token_of
from tests.support.nodes.starts import run_command
from tests.support.stand_ins.object_store import SECRET
from tests.support.waiting import wait_for

__all__ = ["store"]

pytestmark = pytest.mark.timeout(200)


def invite(node):
    return json.loads(command("member", "invite", "--json", "--url", node.url))["Token"]


def newcomer(cluster, token, *flags):
    port, number = free_port(), len(cluster.nodes) + 1
    arguments = ["--join-token", token, "--port", str(port), "--data-dir", f"raft-chat-{number}", *flags]
    cluster.nodes.append(Node(number, [*raft_chat(), *arguments], f"http://{HOST}:{port}", cluster.directory))
    return cluster.nodes[-1]


def joined(node):
    node.start()
    node.wait_ready()
    return node


def refusal(cluster, token, *flags, code=3):
    arguments = [*raft_chat(), "--join-token", token, "--port", "0", *flags]
    done = run_command(arguments, cwd=cluster.directory, timeout=60)
    assert done.returncode == code, done.stderr
    assert not token or token[20:40] not in done.stderr
    return done.stderr


def members(node):
    return {member["ID"]: member for member in node.get("/raft").json()["Members"]}


def test_a_newcomer_gets_the_bucket_but_not_its_keys(new_cluster, store, tmp_path):
    cluster = new_cluster(1, "--cluster-key-file", new_key(tmp_path), "--files-keep", "9d")
    with_bucket(cluster, store, cache="3MiB").start()
    second = joined(newcomer(cluster, invite(cluster[1]), "--files-bucket-keys", str(tmp_path / "own.keys")))
    wait_for("the missing keys", lambda: own_report(second).get("Fault") == "no_keys")
    own = own_report(second)
    assert (own["URL"], own["CacheMaxBytes"], own["KeepMs"]) == (store.url, 3 << 20, 9 * 86_400_000)
    assert "its own --files-bucket-keys" in second.output.read_text()
    kept = b"".join(path.read_bytes() for path in second.data_dir.iterdir() if path.suffix in (".json", ".toml"))
    assert [each.encode() in kept for each in (store.url, SECRET, str(store.keys_file))] == [True, False, False]
    stranger = httpx2.get(f"{second.url}/raft", headers={"X-Forwarded-For": "203.0.113.7"}).text
    assert (store.url in stranger, "own.keys" in stranger) == (False, False)


def test_a_newcomer_gets_id_key_and_options_and_keeps_them(new_cluster, tmp_path):
    ca = Authority(tmp_path).issue().ca
    shared = ["--auth", "open", "--ca-file", str(ca), "--max-upload", "3MiB"]
    cluster = new_cluster(1, "--cluster-key-file", key := new_key(tmp_path), *shared).start()
    cluster[1].must_post("general", "before")
    second = joined(newcomer(cluster, token := invite(cluster[1])))
    third = newcomer(cluster, "", "--join-token-file", "token", "--max-upload", "5MiB")
    (cluster.directory / "token").write_text("\n".join(invite(second).partition("-")) + "\r\n")
    joined(third)
    command("status", "--wait", "--url", third.url)
    assert [(each["Role"], each["Options"]["Auth"]) for each in members(third).values()] == [("voter", "open")] * 3
    assert [node.get("/team/pictures").json()["MaxUpload"] >> 20 for node in cluster] == [3, 3, 5]
    for name, path in {"cluster.key": key, "ca.pem": ca}.items():
        assert (third.data_dir / name).read_text() == Path(path).read_text()
        assert (third.data_dir / name).stat().st_mode & 0o077 == 0
    assert "admit member" in cluster[1].get("/audit").text
    command("verify", second.data_dir)
    cluster[1].kill()
    for arguments in (second.command, [*raft_chat(), *second.command[3:]]):
        assert second.stop() == 0
        second.command = arguments
        assert joined(second).texts("general") == ["before"]
    assert not [node for node in cluster if token[20:40] in node.output.read_text()]


def test_a_token_that_is_used_mistyped_or_foreign_joins_nobody_and_says_why(new_cluster):
    cluster, other = new_cluster(1).start(), new_cluster(1).start()
    joined(newcomer(cluster, used := invite(cluster[1])))
    assert "This join token is used" in refusal(cluster, used)
    assert "the join token is empty" in refusal(cluster, "", code=2)
    fresh = invite(cluster[1])
    for mistyped in (fresh[:-3], fresh[:30] + ("a" if fresh[30] != "a" else "b") + fresh[31:]):
        assert "mistyped or cut off" in refusal(cluster, mistyped, code=2)
    parsed = JoinToken.parse(fresh)
    assert "is not of the cluster at" in refusal(cluster, parsed._replace(urls=tuple(other.peers)).text())
    assert "does not know this join token" in refusal(cluster, parsed._replace(secret=bytes(16)).text())
    assert "is in use by another program" in refusal(cluster, fresh, "--peer-url", other.peers[0])
    assert "HTTP port" in refusal(cluster, fresh, "--port", cluster[1].url.rpartition(":")[2])
    assert other[1].stop() == 0
    assert "already belongs to node 1" in refusal(cluster, fresh, "--data-dir", str(other[1].data_dir))
    assert list(members(cluster[1])) == [1, 2]
    joined(newcomer(cluster, fresh))


def test_a_join_can_be_repeated_by_its_newcomer_until_that_is_removed(new_cluster):
    cluster = new_cluster(1).start()
    token, url, peer = JoinToken.parse(invite(cluster[1])), cluster.new_peer_url(), urlsplit(cluster.peers[0])

    def ask(claim):
        listening = [socket.create_server((urlsplit(url).hostname, urlsplit(url).port))]
        with (
            dial_back.answering(listening, claim * 16),
            socket.create_connection((peer.hostname, peer.port), 10) as sock,
        ):
            return join_port.ask(sock, peer.netloc, token.fingerprint, JoinRequest(token.secret, claim * 16, url))

    assert ask(b"a") == ask(b"a")
    assert (ask(b"a").node, ask(b"b").members) == (2, {})
    command("member", "remove", 2, "--url", cluster[1].url)
    assert "was removed" in ask(b"a").refusal
    assert list(members(cluster[1])) == [1]


@pytest.mark.deep
def test_a_join_that_is_killed_at_any_moment_is_repeated(new_cluster):
    cluster = new_cluster(1).start()
    for step in range(12):
        node = newcomer(cluster, invite(cluster[1]))
        node.start()
        wait_for("it has begun", (node.data_dir / "joined.json").exists, interval_s=0.001)
        time.sleep(0.002 * 1.6**step)
        node.kill()
        joined(node)
        command("status", "--wait", "--url", node.url)
        assert list(members(cluster[1])) == [1, 2]
        command("member", "remove", 2, "--url", cluster[1].url)


def test_only_an_administrator_s_login_makes_a_token_and_it_ends_with_that_role(new_cluster):
    cluster = new_cluster(1).start()
    node, early = cluster[1], invite(cluster[1])
    register(node, "ada", Role="admin")
    register(node, "bob", token=(ada := token_of(node, "ada")), Role="admin")
    register(node, "eve")
    bob, api = token_of(node, "bob"), asked(node, "POST", "/me/tokens", ada, {}).json()["Token"]
    codes = [asked(node, "POST", "/raft/join-tokens", each).json()["code"] for each in ("", token_of(node, "eve"), api)]
    assert codes == ["login_required", "admin_only", "api_token"]
    token = asked(node, "POST", "/raft/join-tokens", bob).json()["Token"]
    assert asked(node, "PUT", "/users/bob/role", ada, {"Role": "member"}).is_success
    assert "no longer an administrator" in refusal(cluster, token)
    joined(newcomer(cluster, early))


@pytest.mark.deep
def test_a_backup_of_a_newcomer_restores_without_a_token(new_cluster, tmp_path):
    cluster = aged.age(new_cluster(1))
    node = joined(newcomer(cluster, invite(cluster[2])))
    command("status", "--wait", "--url", node.url)
    command("backup", tmp_path / "backup", "--data-dir", node.data_dir)
    for each in cluster:
        each.kill()
    shutil.rmtree(node.data_dir)
    command("restore", tmp_path / "backup", "--data-dir", node.data_dir, "--cluster", url := cluster.new_peer_url())
    assert "leave out the token" in refusal(cluster, node.command[2], "--data-dir", str(node.data_dir))
    node.command = [*raft_chat(), "--cluster", url, *node.command[3:]]
    assert joined(node).texts(aged.ROOM) == aged.TEXTS


@pytest.mark.deep
def test_members_with_certificates_make_no_token(new_cluster, tmp_path):
    node = new_cluster(1, *Authority(tmp_path).issue().peer_flags, scheme="https").start()[1]
    assert asked(node, "POST", "/raft/join-tokens").json()["code"] == "join_by_certificate"

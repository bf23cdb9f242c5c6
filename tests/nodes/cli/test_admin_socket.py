"""Who passes a node's admin socket, whom a command trusts with it, and that it works on a node in trouble."""

from __future__ import annotations

import contextlib
import os
import select
import socket
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from raftchat.cli import admin_sockets, api
from raftchat.datadir.admin_handshake import ADMITTED, END, NotAdmitted, prove_access, receive_greeting
from raftchat.server.admin_listener import HANDSHAKES_MAX
from tests.support.certificates import Authority
from tests.support.command_line import invoke
from tests.support.nodes.cluster import Node, raft_chat, with_limits
from tests.support.nodes.own_machine import (
    STRANGER,
    add_administrator,
    as_user,
    ask,
    fails,
    log_in,
    own_cluster,
    password_file,
    succeeds,
)
from tests.support.nodes.small_disk import mounted
from tests.support.waiting import wait_for

NODE_USER, OTHER_SYSTEM_USER = 1, 2
REQUEST = b"GET /users HTTP/1.0\r\n\r\n"


@pytest.fixture(scope="module")
def node() -> Iterator[Node]:
    """A closed node with two workers, which runs as a system user as the installed one does."""
    with own_cluster(1, "--auth", "required", "--workers", "2") as cluster:
        os.chown(cluster.directory, NODE_USER, NODE_USER)
        # The sources may lie where only root can read.
        reads_sources = "--inh-caps=+dac_read_search", "--ambient-caps=+dac_read_search"
        cluster[1].start("setpriv", f"--reuid={NODE_USER}", f"--regid={NODE_USER}", "--clear-groups", *reads_sources)
        cluster[1].wait_ready()
        add_administrator(cluster[1])
        fails("user", "list", "--url", cluster[1].url)  # Imports what another user could not read later.
        yield cluster[1]


def connected() -> socket.socket:
    ((_, name),) = admin_sockets.find()
    sock = socket.socket(socket.AF_UNIX)
    sock.connect(f"\0{name}")
    sock.settimeout(20)
    return sock


def answers_to(sock: socket.socket, path: Path | None, flags: int = os.O_RDONLY) -> bytes:
    """Offer the file as the proof, ask for the accounts, and return all that the node sends."""
    received, fds = b"", [os.open(path, flags)] if path else []
    with sock, contextlib.suppress(ConnectionResetError):
        with contextlib.suppress(BrokenPipeError), open(os.devnull) as greeting:
            socket.send_fds(sock, [END], [greeting.fileno()])
            socket.send_fds(sock, [END], fds)
            sock.sendall(REQUEST)
        while more := sock.recv(4096):
            received += more
    for fd in fds:
        os.close(fd)
    return received


def test_the_nodes_user_passes_and_is_named_in_the_audit_log(node: Node) -> None:
    with as_user(NODE_USER):
        succeeds("user", "profile", "alice", "--title", "Boss")
    assert ask(node, "GET", "/audit", token=log_in(node)).json()[-1]["From"] == "daemon on server 1"


def test_another_user_gets_nothing_even_with_the_lock_file(node: Node) -> None:
    with as_user(STRANGER):
        assert "without a token: run this with sudo." in fails("user", "list")
        sock = connected()
    assert answers_to(sock, node.data_dir / "LOCK") == END


def test_root_passes_only_with_the_lock_file_opened_for_reading(node: Node, tmp_path: Path) -> None:
    lock, copy = node.data_dir / "LOCK", tmp_path / "LOCK"
    copy.write_bytes(lock.read_bytes())
    assert b"alice" in answers_to(connected(), lock).partition(ADMITTED)[2]
    for path, flags in ((None, 0), (copy, os.O_RDONLY), (lock, os.O_PATH)):
        assert answers_to(connected(), path, flags) == bytes(node.data_dir) + END + END


@pytest.mark.usefixtures("node")
def test_a_proxy_that_runs_as_root_gets_not_even_the_directorys_path() -> None:
    with connected() as sock, contextlib.suppress(ConnectionResetError):
        sock.sendall(END + END + REQUEST)
        assert sock.recv(4096) == b""


def test_root_of_a_container_without_the_directory_is_told_why_it_fails(node: Node) -> None:
    hidden = ["unshare", "--mount", "sh", "-c", 'mount -t tmpfs tmpfs "$0" && exec "$@"', str(node.data_dir)]
    done = subprocess.run([*hidden, *raft_chat(), "user", "list"], capture_output=True, text=True)
    assert (done.returncode, done.stdout) == (1, "")
    assert f"cannot read {node.data_dir}/LOCK" in done.stderr


def test_url_or_token_bypasses_the_admin_socket_and_the_error_says_so(
    node: Node, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert "run this without --url." in fails("user", "list", "--url", node.url)
    monkeypatch.setenv("RAFTCHAT_TOKEN", "rct_expired")
    assert "run this after `unset RAFTCHAT_TOKEN`." in fails("user", "list")
    assert "unset" not in fails("search", "hello")


def test_the_node_of_a_directory_is_asked_without_the_token(
    node: Node, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("RAFTCHAT_TOKEN", "rct_expired")
    assert api.ask(api.node_of(str(node.data_dir)) or "", "/raft")["ID"] == 1
    assert api.node_of(str(tmp_path)) is None


@pytest.mark.usefixtures("node")
def test_a_command_sends_nothing_to_another_user_who_imitates_the_name() -> None:
    ((_, name),) = admin_sockets.find()
    with socket.socket(socket.AF_UNIX) as imitation:
        with as_user(OTHER_SYSTEM_USER):
            imitation.bind(f"\0{name.rpartition('/')[0]}/0")  # It sorts first.
            imitation.listen()
        assert "alice" in succeeds("user", "list")
        with imitation.accept()[0] as connection:
            assert connection.recv(1) == b""


@pytest.mark.parametrize("fault", ["process", "user", "link"])
def test_a_command_passes_no_file_but_the_listeners_own_lock(tmp_path: Path, fault: str) -> None:
    lock = tmp_path / "LOCK"
    lock.write_text(f"{os.getpid() + (fault == 'process')} 1 1\n")
    if fault == "user":
        if os.geteuid():
            pytest.skip("only root can give a file away")
        os.chown(lock, STRANGER, -1)
    if fault == "link":
        lock.symlink_to(lock.rename(tmp_path / "secret"))
    command, listener = socket.socketpair()
    with listener:
        listener.sendall(bytes(tmp_path) + END)
        listener.shutdown(socket.SHUT_WR)
        with command, pytest.raises(NotAdmitted):
            prove_access(command)
        assert receive_greeting(listener)
        assert listener.recv(1) == b""


@pytest.mark.parametrize(("uid", "held_max"), [(STRANGER, 0), (0, HANDSHAKES_MAX)])
def test_idle_connections_neither_pile_up_nor_keep_root_out(node: Node, uid: int, held_max: int) -> None:
    with contextlib.ExitStack() as stack:
        with as_user(uid):
            idle = [stack.enter_context(connected()) for _ in range(3 * HANDSHAKES_MAX)]
        assert "alice" in succeeds("user", "list")
        closed = select.poll()
        for sock in idle:
            closed.register(sock, select.POLLHUP)
        workers = len(node.processes().workers)
        wait_for("the node has closed them", lambda: len(idle) - len(closed.poll(0)) <= workers * held_max, 15)


def test_a_refusal_is_shown_although_the_node_did_not_read_the_body(node: Node) -> None:
    with pytest.raises(api.RequestFailed, match="root has no account"):
        api.ask(api.node_of(str(node.data_dir)) or "", "/me/tokens", "POST", bytes(8 << 20))


def test_a_command_waits_for_restarted_workers(node: Node) -> None:
    workers = node.wait_processes(2).workers
    for worker in workers:
        worker.kill()
    wait_for("the workers are gone", lambda: not any(worker.is_running() for worker in workers), 30)
    assert "alice" in succeeds("user", "list")


def test_the_setup_disables_no_account_that_root_has_added() -> None:
    with own_cluster(1) as cluster:
        node = cluster.start()[1]
        succeeds("user", "add", "bob", "--password-file", password_file(node))
        add_administrator(node)
        assert log_in(node, "bob")


def test_without_a_majority_status_works_and_changes_say_why_they_fail(monkeypatch: pytest.MonkeyPatch) -> None:
    with own_cluster(2, "--auth", "required") as cluster:
        with_limits(cluster[1], leader_wait_max_ms=500)
        add_administrator(cluster.start()[1])
        cluster[2].kill()
        wait_for("the leader is gone", lambda: invoke("status").exit_code, 30)
        assert "of 2 voters, 1 can be reached from here" in fails("status")
        assert "`raft-chat status`" in fails("invite", "create")
        assert "`raft-chat status`" in fails("user", "reset", "alice", "--factors")
        assert cluster[1].stop() == 0
        cluster[1].start()
        wait_for("status works after a restart", lambda: "1 can be reached" in fails("status"), 60)
        monkeypatch.setenv("RAFTCHAT_TOKEN", "rct_expired")
        assert "run this after `unset RAFTCHAT_TOKEN`." in fails("status")


def test_root_needs_no_token_if_the_default_port_serves_ipv6_and_ipv4(monkeypatch: pytest.MonkeyPatch) -> None:
    with own_cluster(1, "--host", "::") as cluster:
        monkeypatch.setattr(api, "DEFAULT_URL", cluster[1].url)
        cluster[1].start()
        wait_for("the node is ready", lambda: " is ready on " in cluster[1].said(), 60)
        add_administrator(cluster[1])
        assert "alice" in succeeds("user", "list")


def test_the_socket_works_with_tls_without_a_loopback_address_and_on_a_full_disk(tmp_path: Path) -> None:
    own = Authority(tmp_path).issue("node", "chat.example.org")
    flags = "--host", "10.0.0.1", "--tls-cert", own.cert, "--tls-key", own.key, "--segment-size", "512KiB"
    with mounted(tmp_path / "disk", 64 << 20) as disk, own_cluster(1, *flags, "--data-dir", f"{disk}/data") as cluster:
        subprocess.run(["ip", "address", "add", "10.0.0.1/32", "dev", "lo"], check=True)
        cluster[1].start()
        wait_for("the node is ready", lambda: " is ready on " in cluster[1].said(), 60)
        add_administrator(cluster[1])
        assert succeeds("invite", "create").startswith("https://10.0.0.1:")
        with pytest.raises(OSError, match="No space"):
            (disk / "filler").write_bytes(bytes(64 << 20))
        assert "node 1 leads" in succeeds("status")

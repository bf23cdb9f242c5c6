"""Without a URL, commands use the node on this machine and say which one that is."""

from __future__ import annotations

import os
import socket
import ssl
import subprocess
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from http.server import HTTPServer
from pathlib import Path

import pytest

from raftchat.cli import admin_sockets, api, local_nodes
from raftchat.cli.local_nodes import LocalNode, announced, running
from tests.support.certificates import Authority
from tests.support.command_line import every_command, invoke
from tests.support.stand_ins.recording_node import Recording, node

__all__ = ["node"]
CLUSTER, OTHER = "c1a5" * 4, "0ff5" * 4
STRANGER = 65534


@pytest.fixture(autouse=True)
def alone(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Callable[[], None]:
    """On a machine without other nodes: those of tests beside this one are not seen, nor one at the usual port."""
    listing = tmp_path / "unix"
    listing.write_text("")
    monkeypatch.setattr(local_nodes, "_LISTING", str(listing))
    monkeypatch.setattr(api, "DEFAULT_URL", "http://127.0.0.1:1")
    monkeypatch.delenv("RAFTCHAT_URL", raising=False)

    def look() -> None:
        lines = Path("/proc/net/unix").read_text().splitlines()
        listing.write_text("\n".join(line for line in lines if CLUSTER in line or OTHER in line))

    return look


@pytest.fixture
def run(alone: Callable[[], None]) -> Iterator[Callable[..., str]]:
    """Announce a node that serves at the addresses; its URL."""
    with ExitStack() as stack:

        def run(*hosts: str, cluster: str = CLUSTER, node_id: int = 1, scheme: str = "http", port: int = 0) -> str:
            sockets = []
            for host in hosts:
                sock = stack.enter_context(socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET))
                sock.bind((host, port))
                sockets.append(sock)
            stack.enter_context(announced(cluster, node_id, scheme, sockets))
            alone()
            return next(node.url for node in running() if (node.cluster, node.id) == (cluster, node_id))

        yield run


def asked(url: str | None = None) -> str:
    """What `status` says of whom it asked."""
    return " ".join(invoke("status", *(["--url", url] if url else [])).stderr.split())


def test_a_node_is_known_while_it_runs(alone: Callable[[], None]) -> None:
    with socket.socket() as http:
        http.bind(("127.0.0.1", 0))
        with announced(CLUSTER, 7, "http", [http]):
            alone()
            assert running() == [LocalNode(CLUSTER, 7, f"http://127.0.0.1:{http.getsockname()[1]}", os.geteuid())]
            assert running()[0].is_trusted
    alone()
    assert running() == []


@pytest.mark.parametrize(
    ("hosts", "url"),
    [
        (["0.0.0.0"], "http://127.0.0.1:"),
        (["::"], "http://[::1]:"),
        (["::1"], "http://[::1]:"),
        (["127.0.0.2", "0.0.0.0"], "http://127.0.0.1:"),
        (["127.0.0.2", "::1"], "http://[::1]:"),
    ],
)
def test_it_is_asked_at_a_loopback_address(run: Callable[..., str], hosts: list[str], url: str) -> None:
    """Only there is the first administrator made."""
    assert run(*hosts).startswith(url)


def test_a_node_at_another_address_is_not_looked_for_at_loopback(alone: Callable[[], None]) -> None:
    """Where somebody else may have the same port."""
    with socket.socket() as http:
        http.bind(("127.0.0.2", 0))
        with announced(CLUSTER, 1, "http", [http]):
            alone()
            assert running() == []


def test_a_node_is_found_however_often_it_was_asked_for(run: Callable[..., str]) -> None:
    """More often than connections can wait."""
    run("127.0.0.1")
    backlog = int(Path("/proc/sys/net/core/somaxconn").read_text())
    for _ in range(min(backlog, 128) + 10):
        assert len(running()) == 1


@pytest.fixture
def strange(monkeypatch: pytest.MonkeyPatch) -> None:
    """The nodes of OTHER are another user's."""
    listeners = local_nodes._listeners
    monkeypatch.setattr(
        local_nodes,
        "_listeners",
        lambda names: {name: STRANGER if OTHER in name else uid for name, uid in listeners(names).items()},
    )


@pytest.mark.usefixtures("strange")
def test_nodes_of_other_users_are_told_and_not_asked(run: Callable[..., str]) -> None:
    theirs = run("127.0.0.1", cluster=OTHER)
    result = invoke("status")
    assert (result.exit_code, result.stdout) == (1, "")
    assert f"only other users run nodes on this machine; choose one with --url: {theirs}" in result.stderr
    mine = run("127.0.0.1", node_id=5)
    said = asked()
    assert said.startswith(
        f"Asking node 5, which runs on this machine: {mine}. Not asked without --url, as other users"
    )
    assert f"{theirs} (user {STRANGER})" in said
    assert asked(theirs).startswith(f"Error: no node answers at {theirs}")


@pytest.mark.usefixtures("strange")
def test_however_many_they_are_the_line_is_short(run: Callable[..., str]) -> None:
    for number in range(1, 9):
        run("127.0.0.1", cluster=OTHER, node_id=number)
    assert asked().count(f"(user {STRANGER})") == api.SHOWN_MAX


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_the_kernel_says_who_made_a_name(alone: Callable[[], None]) -> None:
    """And what else is in the name leads nowhere."""
    program = """if True:
        import os, socket, sys
        os.setuid(int(sys.argv[1]))
        made = [socket.socket(socket.AF_UNIX) for _ in sys.argv[2:]]
        for sock, name in zip(made, sys.argv[2:]):
            sock.bind("\\0" + name)
            sock.listen()
        print(flush=True)
        sys.stdin.read()
    """
    names = [
        f"raft-chat/{CLUSTER}/1/http/4/4711/ab",
        f"raft-chat/{CLUSTER}/2/https://chat.example.org:443",
        f"raft-chat/{CLUSTER}/3/http/4/4711@chat.example.org/ab",
        f"x\n0: 1 2 3 4 5 6 @raft-chat/{CLUSTER}/4/http/4/4711/ab",
    ]
    command = [sys.executable, "-c", program, str(STRANGER), *names]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        assert process.stdout is not None
        assert process.stdout.readline() == b"\n"
        alone()
        found = running()
        process.communicate()
    assert found == [LocalNode(CLUSTER, 1, "http://127.0.0.1:4711", STRANGER)]
    assert not found[0].is_trusted


@pytest.mark.parametrize(
    ("text", "first"), [("# UID_MIN 7\nUID_MIN\t\t 500\nSYS_UID_MIN 100\n", 500), ("", 1000), (None, 1000)]
)
def test_accounts_of_the_system_are_those_below_the_first_ordinary_one(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, text: str | None, first: int
) -> None:
    if text is not None:
        (tmp_path / "login.defs").write_text(text)
    monkeypatch.setattr(local_nodes, "_LOGIN_DEFS", str(tmp_path / "login.defs"))
    monkeypatch.setattr(os, "geteuid", lambda: 2000)
    trusted = [uid for uid in (0, first - 1, first, 1999, 2000, 2001) if LocalNode(CLUSTER, 1, "", uid).is_trusted]
    assert trusted == [0, first - 1, 2000]


def test_of_several_nodes_of_a_cluster_the_first_is_asked(run: Callable[..., str]) -> None:
    run("127.0.0.1", node_id=12)
    second = run("127.0.0.1", node_id=2)
    assert asked().startswith(f"Asking node 2, which runs on this machine: {second} Error: no node answers at {second}")


def test_nodes_of_several_clusters_are_named_and_none_is_asked(run: Callable[..., str]) -> None:
    urls = [run("127.0.0.1"), run("127.0.0.1", cluster=OTHER)]
    result = invoke("status")
    assert result.exit_code == 2
    assert "choose one with --url" in result.stderr
    assert "RAFTCHAT_DATA_DIR" in result.stderr
    assert all(url in result.stderr for url in urls)


def test_a_data_directory_chooses_among_several_clusters(
    run: Callable[..., str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(api, "DEFAULT_URL", run("127.0.0.1"))
    drill = run("127.0.0.1", cluster=OTHER)
    monkeypatch.setattr(admin_sockets, "node_of", {"drill": LocalNode(OTHER, 1, drill, 0)}.get)
    monkeypatch.setenv("RAFTCHAT_DATA_DIR", "drill")
    assert f"no node answers at {drill}" in asked()
    monkeypatch.setenv("RAFTCHAT_DATA_DIR", "dril")
    assert "no node that you may administer runs on dril" in asked()


def test_the_port_that_was_always_the_default_is_still_meant(
    run: Callable[..., str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """By programs that say no URL: whoever else runs here, and without another line that they would read."""
    run("127.0.0.1")
    monkeypatch.setattr(api, "DEFAULT_URL", run("127.0.0.1", cluster=OTHER))
    assert "Asking" not in asked()
    assert f"nor answers at {api.DEFAULT_URL}" in asked()


@pytest.mark.parametrize("cluster", [CLUSTER, OTHER])
@pytest.mark.usefixtures("strange")
def test_node_of_a_container_at_the_default_port_is_asked_first(
    node: type[Recording], run: Callable[..., str], monkeypatch: pytest.MonkeyPatch, cluster: str
) -> None:
    """It has no name here, and what else runs changes nothing for a program that means it."""
    monkeypatch.setattr(api, "DEFAULT_URL", os.environ["RAFTCHAT_URL"])
    monkeypatch.delenv("RAFTCHAT_URL")
    monkeypatch.setenv("RAFTCHAT_TOKEN", "rct_secret")
    other = run("127.0.0.1", cluster=cluster)
    tokens = []
    keep = node._keep

    def keep_token(handler: Recording) -> None:
        tokens.append(handler.headers["Authorization"])
        keep(handler)

    node.do_GET = node.do_DELETE = keep_token  # type: ignore[method-assign]
    node.answer = {"Live": True}
    result = invoke("member", "remove", "3", "--json")
    assert (result.exit_code, result.stderr) == (0, "")
    assert tokens == [None, "Bearer rct_secret"]
    assert [(method, path) for method, path, _ in node.asked] == [("GET", "/livez"), ("DELETE", "/raft/3")]
    # Another program's port is nobody's.
    node.asked.clear()
    node.answer = {"status": "ok"}
    assert other in asked()
    assert [path for _, path, _ in node.asked] == ["/livez"]


def test_a_node_at_that_port_that_is_too_busy_to_answer_is_still_the_one_that_is_meant(
    run: Callable[..., str], monkeypatch: pytest.MonkeyPatch
) -> None:
    run("127.0.0.1")
    monkeypatch.setattr(api, "PROBE_TIMEOUT_S", 0.1)
    with socket.create_server(("127.0.0.1", 0)) as silent:
        monkeypatch.setattr(api, "DEFAULT_URL", f"http://127.0.0.1:{silent.getsockname()[1]}")
        assert api._discover() == api.DEFAULT_URL


def test_where_no_node_runs_that_is_said() -> None:
    assert f"Error: no node runs on this machine, nor answers at {api.DEFAULT_URL}" in asked()


@pytest.fixture
def https(tmp_path: Path) -> Iterator[tuple[socket.socket, str]]:
    """A node's port that speaks HTTPS, with a certificate for another name than 127.0.0.1, and its authority's file."""
    own = Authority(tmp_path).issue("node", "chat.example.org")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(own.cert, own.key)
    with HTTPServer(("127.0.0.1", 0), type("Handler", (Recording,), {"asked": []})) as http:
        http.socket = context.wrap_socket(http.socket, server_side=True)
        http.handle_error = lambda *_: None  # type: ignore[method-assign]
        thread = threading.Thread(target=http.serve_forever, args=(0.01,))
        thread.start()
        yield http.socket, own.ca
        http.shutdown()
        thread.join()


def test_a_node_with_a_certificate_is_found_and_otherwise_it_is_said_what_is_wrong(
    https: tuple[socket.socket, str], alone: Callable[[], None], monkeypatch: pytest.MonkeyPatch
) -> None:
    http, ca = https
    port = http.getsockname()[1]
    with announced(CLUSTER, 1, "https", [http]):
        alone()
        result = invoke("status")
    assert (result.exit_code, f"https://127.0.0.1:{port}" in result.stderr) == (0, True), result.output
    assert "not accepted (unable to get local issuer certificate); to trust" in asked(f"https://127.0.0.1:{port}")
    assert f"if that node has a certificate, use --url https://127.0.0.1:{port}" in asked(f"http://127.0.0.1:{port}")
    monkeypatch.setenv("SSL_CERT_FILE", ca)
    assert "use --url with a host that the certificate names" in asked(f"https://127.0.0.1:{port}")


@pytest.mark.parametrize("command", [c for c in every_command() if c.split()[0] in ("member", "room", "token", "user")])
def test_all_commands_that_ask_a_node_find_it_alike(command: str) -> None:
    if " " in command:
        assert "the node on this machine" in " ".join(invoke(*command.split(), "--help").stdout.split())


def test_the_environment_names_a_node_and_an_empty_variable_none(
    run: Callable[..., str], monkeypatch: pytest.MonkeyPatch
) -> None:
    here = run("127.0.0.1")
    monkeypatch.setenv("RAFTCHAT_URL", "http://127.0.0.1:1/\r\n")
    assert asked().startswith("Error: no node answers at http://127.0.0.1:1 (")
    assert asked("http://127.0.0.1:2").startswith("Error: no node answers at http://127.0.0.1:2 (")
    monkeypatch.setenv("RAFTCHAT_URL", "127.0.0.1:1")
    assert "(from RAFTCHAT_URL in the environment): '127.0.0.1:1' is not a URL; write it as http://" in asked()
    monkeypatch.setenv("RAFTCHAT_URL", "")
    assert asked().startswith(f"Asking node 1, which runs on this machine: {here}")

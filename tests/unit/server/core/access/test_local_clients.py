"""Only root and the node's own user count as local, and the kernel says who is at the other end of a connection."""

from __future__ import annotations

import contextlib
import os
import pwd
import socket
import struct
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest

from raftchat.net import socket_owner
from raftchat.net.socket_owner import owner_of_peer
from raftchat.server.core.access import local_clients
from tests.support.server.people import FAST, PASSWORD, member
from tests.support.server.worker import Worker, read_answer, running

as_root = pytest.mark.skipif(os.geteuid() != 0, reason="only root can open a socket for another user")
WWW_DATA, ORDINARY, NOBODY = 33, 1000, 65534


def socket_of(uid: int, family: int = socket.AF_INET) -> socket.socket:
    sock = socket.socket(family)
    sock.settimeout(10)
    os.fchown(sock.fileno(), uid, -1)
    return sock


@contextlib.contextmanager
def connection(
    uid: int = os.geteuid(), listens: str = "127.0.0.1", dials: str = ""
) -> Iterator[tuple[socket.socket, socket.socket]]:
    """The client's end, which belongs to `uid`, and the server's."""
    dials = dials or listens
    try:
        listener = socket.create_server((listens, 0), family=socket.AF_INET6 if ":" in listens else socket.AF_INET)
        client = socket_of(uid, socket.AF_INET6 if ":" in dials else socket.AF_INET)
    except OSError:
        assert ":" in dials
        pytest.skip("this machine has no IPv6")
    with listener, client:
        client.connect((dials, listener.getsockname()[1]))
        with listener.accept()[0] as accepted:
            yield client, accepted


@pytest.fixture(params=["sock_diag", "proc"])
def one_interface(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    """The kernel has only this one."""
    if request.param == "proc":
        monkeypatch.setattr(socket_owner, "_NETLINK_SOCK_DIAG", 99)
    else:
        monkeypatch.setattr(socket_owner, "_TABLES", {4: "/nowhere", 6: "/nowhere"})


@pytest.mark.usefixtures("one_interface")
@pytest.mark.parametrize("uid", [os.geteuid(), pytest.param(WWW_DATA, marks=as_root)], ids=["own", "other"])
@pytest.mark.parametrize(
    ("listens", "dials"), [("127.0.0.1", ""), ("127.0.1.1", ""), ("::1", ""), ("127.0.0.1", "::ffff:127.0.0.1")]
)
def test_the_kernel_names_the_owner_of_the_other_end(uid: int, listens: str, dials: str) -> None:
    with connection(uid, listens, dials) as (_, accepted):
        assert owner_of_peer(accepted) == uid


@pytest.mark.usefixtures("one_interface")
def test_a_client_that_only_stopped_sending_keeps_its_owner() -> None:
    with connection() as (client, accepted):
        client.shutdown(socket.SHUT_WR)
        assert accepted.recv(1) == b""
        assert owner_of_peer(accepted) == os.geteuid()


@pytest.mark.usefixtures("one_interface")
@pytest.mark.parametrize("resets", [False, True])
def test_a_closed_end_has_no_owner_although_the_kernel_lists_it_as_roots(resets: bool) -> None:
    with connection() as (client, accepted):
        client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", resets, 0))
        client.close()
        with contextlib.suppress(ConnectionResetError):
            assert accepted.recv(1) == b""
        assert owner_of_peer(accepted) is None


@pytest.mark.usefixtures("one_interface")
def test_a_listener_on_the_port_of_a_vanished_client_is_not_taken_for_it() -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        accepted = SimpleNamespace(getpeername=listener.getsockname, getsockname=lambda: ("127.0.0.1", 12380))
        assert owner_of_peer(accepted) is None  # type: ignore[arg-type]


def test_nobody_is_local_if_the_kernel_does_not_tell(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(socket_owner, "_NETLINK_SOCK_DIAG", 99)
    monkeypatch.setattr(socket_owner, "_TABLES", {4: "/nowhere", 6: "/nowhere"})
    with running(tmp_path, config=FAST) as worker:
        refused = worker.client.get("/audit").json()
        assert refused["code"] == "loopback_only"
        assert "setup link" in refused["detail"]
        assert worker.post("general", "hello").status_code == 201


def status_for(uid: int, worker: Worker, request: str, body: str = "", header: str = "Accept: */*") -> int:
    head = f"{request} HTTP/1.1\r\nHost: 127.0.0.1:{worker.port}\r\n{header}\r\nContent-Length: {len(body)}\r\n\r\n"
    with socket_of(uid) as sock:
        sock.connect(("127.0.0.1", worker.port))
        sock.sendall((head + body).encode())
        return int(read_answer(sock).split()[1])


NEW_ADMIN = ("POST /users", f'{{"User":"eve","Password":"{PASSWORD}","Role":"admin"}}')
RESET = ("PUT /users/root/password", '{"Password":"another horse"}')


@as_root
@pytest.mark.parametrize("auth", ["optional", "required"])
def test_other_users_of_the_machine_do_not_administer_a_new_node(tmp_path: Path, auth: str) -> None:
    with running(tmp_path, config=replace(FAST, auth=auth)) as worker:
        for uid in (WWW_DATA, ORDINARY, NOBODY):
            for request in (NEW_ADMIN, ("GET /audit", ""), ("PUT /retention", "{}"), ("DELETE /raft/1", "")):
                assert status_for(uid, worker, *request) in (401, 403), (uid, request)
        assert status_for(0, worker, *NEW_ADMIN) == 201


@as_root
def test_local_admin_is_for_root_and_the_nodes_user_only(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(local_clients, "os", SimpleNamespace(geteuid=lambda: ORDINARY))
    with running(tmp_path, config=replace(FAST, auth="required", local_admin=True)) as worker:
        member(worker, "root", Role="admin")
        for uid in (WWW_DATA, ORDINARY + 1):
            assert status_for(uid, worker, *RESET) == 401
        for uid in (0, ORDINARY):
            assert status_for(uid, worker, *RESET, "X-Forwarded-For: 127.0.0.1") == 401
            assert status_for(uid, worker, *RESET) == 204


@pytest.mark.parametrize(("name", "counts"), [("raft-chat", True), ("www-data", False), ("caddy", False)])
def test_the_nodes_user_does_not_count_if_proxies_run_as_it(
    monkeypatch: pytest.MonkeyPatch, name: str, counts: bool
) -> None:
    monkeypatch.setattr(pwd, "getpwuid", lambda uid: SimpleNamespace(pw_name=name))
    assert local_clients.operators.__wrapped__(700) == ({0, 700} if counts else {0})


@pytest.mark.parametrize(
    ("uid", "mapping", "counts"),
    [(NOBODY, "0 0 4294967295", True), (NOBODY, "65534 1000 1", False), (7, "7 9 1", True)],
)
def test_nobody_does_not_count_where_it_stands_for_all_users_outside_a_container(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, uid: int, mapping: str, counts: bool
) -> None:
    (tmp_path / "uid_map").write_text(f"  {mapping}\n")
    monkeypatch.setattr(local_clients, "_UID_MAP", tmp_path / "uid_map")
    assert (uid in local_clients.operators.__wrapped__(uid)) is counts

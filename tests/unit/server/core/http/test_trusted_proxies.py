"""`--trusted-proxies`: limits and audit use the client's address, and nobody else's claim is believed."""

from __future__ import annotations

import contextlib
import logging
import socket
import ssl
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import click
import httpx2
import orjson
import pytest
from websockets.exceptions import InvalidStatus
from websockets.sync.client import ClientConnection, connect

from raftchat.cli.serve import serve
from raftchat.server import http_server
from raftchat.server.core.http import host_and_tls
from raftchat.server.core.http.rate_limits import Connections
from raftchat.server.core.http.trusted_proxies import HOPS_MAX, TrustedProxies
from raftchat.server.drivers.fast_path import http_protocol
from tests.support.certificates import Authority, without_tls_13
from tests.support.plain import NO_TLS
from tests.support.rest import bearer
from tests.support.server.people import FAST, PASSWORD, member
from tests.support.server.worker import Worker, read_answer, running
from tests.support.waiting import wait_for

PROXY, OTHER = "127.0.0.1", "127.0.0.2"
ANN, BEN = "198.51.100.1", "198.51.100.2"
POST = {"User": "guest", "Message": "hello"}


@pytest.mark.parametrize(
    ("lines", "client"),
    [
        ([], None),
        ([""], None),
        ([ANN], ANN),
        ([f"{BEN}, {ANN}"], ANN),
        ([BEN, ANN], ANN),
        ([f"127.0.0.1,10.0.0.9,{ANN}"], ANN),
        ([f"{BEN}, {ANN}, 10.0.0.8", "fd00::9"], ANN),
        (["10.0.0.8, 10.0.0.9"], "10.0.0.8"),
        ([f"{ANN}:4711"], ANN),
        ([f"::ffff:{ANN}, ::ffff:10.0.0.9"], ANN),
        (["[2001:DB8:0::1]:4711"], "2001:db8::1"),
        (["[2001:db8::1]"], "2001:db8::1"),
        (["fe80::1%<b>"], "fe80::1"),
        ([f"{BEN}, unknown"], None),
        ([f"{BEN}, unix:, 10.0.0.9"], "10.0.0.9"),
        ([f"{BEN},"], None),
        (["[]"], None),
        (["\xff\x00"], None),
        (["1" * 50_000], None),
        (["," * 50_000 + ANN], ANN),
        ([BEN + ",10.0.0.9" * HOPS_MAX], "10.0.0.9"),
    ],
    ids=lambda value: str(value)[:50],
)
def test_the_client_is_the_last_address_that_is_no_trusted_proxy(lines: list[str], client: str | None) -> None:
    headers = [(b"x-forwarded-for", line.encode("latin-1")) for line in lines]
    headers += [(b"x-real-ip", b"192.0.2.1"), (b"forwarded", b"for=192.0.2.1")]
    named = TrustedProxies(["10.0.0.8/30", "fd00::/64"]).named_client(headers)
    assert (named and named.host) == client


def setting(*arguments: str) -> object:
    return serve.make_context("serve", list(arguments)).params["trusted_proxies"]


def test_it_is_a_flag_a_variable_and_a_setting(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    both = ("10.0.0.9/32", "fd00::/64")
    assert setting() == setting("--trusted-proxies", "") == ()
    assert setting("--trusted-proxies", "10.0.0.9, fd00::/64") == both
    for written in ('"10.0.0.9,fd00::/64"', '["10.0.0.9", "fd00::/64"]'):
        (tmp_path / "node.toml").write_text(f"trusted-proxies = {written}\n")
        assert setting("--config", str(tmp_path / "node.toml")) == both
    monkeypatch.setenv("RAFTCHAT_TRUSTED_PROXIES", "10.0.0.9,fd00::/64")
    assert setting() == both


@pytest.mark.parametrize(
    ("value", "said"),
    [
        ("localhost", "not an IP address"),
        ("*", "not an IP address"),
        ("10.0.0.9:443", "not an IP address"),
        ("0.0.0.0/0", "every client"),
        ("10.0.0.9,::/0", "every client"),
        ("10.0.0.9/24", "10.0.0.9 or 10.0.0.0/24"),
        ("::ffff:10.0.0.9", "such as 10.0.0.9"),
    ],
)
def test_a_wrong_value_is_refused_with_advice(value: str, said: str) -> None:
    with pytest.raises(click.BadParameter, match=said):
        setting("--trusted-proxies", value)


def behind(directory: Path, proxy: str = PROXY, **limits: Any) -> contextlib.AbstractContextManager[Worker]:
    """Its clock stands still, so no limit recovers."""
    return running(directory, config=replace(FAST, trusted_proxies=[proxy], **limits), clock_s=lambda: 1.0)


def named(client: str) -> dict[str, str]:
    return {"X-Forwarded-For": client}


@contextlib.contextmanager
def client_at(address: str, worker: Worker) -> Iterator[httpx2.Client]:
    transport = httpx2.HTTPTransport(local_address=address, verify=NO_TLS)
    with httpx2.Client(base_url=worker.client.base_url, transport=transport, timeout=15) as client:
        yield client


def socket_for(client: str, worker: Worker) -> ClientConnection:
    return connect(f"ws://127.0.0.1:{worker.port}/ws", additional_headers=named(client), proxy=None)


def test_audit_and_log_name_the_client(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    with caplog.at_level(logging.INFO), behind(tmp_path) as worker, client_at(OTHER, worker) as direct:
        token = bearer(member(worker, "root", Role="admin"))  # The proxy's address is still local without the header.
        for client, claim in ((worker.client, f"{BEN}, {ANN}"), (worker.client, "2001:db8::7"), (direct, BEN)):
            assert client.put("/retention", json={"MaxMessages": 5}, headers=token | named(claim)).is_success
        addresses = [PROXY, ANN, "2001:db8::7", OTHER]
        assert [record["From"] for record in worker.client.get("/audit", headers=token).json()] == addresses
    assert [getattr(line, "from") for line in caplog.records if hasattr(line, "from")] == addresses


@pytest.mark.parametrize("claim", ["127.0.0.1", "::1", ANN, "unknown", ""])
def test_no_forwarded_address_administers(tmp_path: Path, claim: str) -> None:
    with behind(tmp_path) as worker:
        assert worker.client.get("/audit", headers=named(claim)).json()["code"] == "loopback_only"


def test_wrong_passwords_count_for_the_client_whatever_it_claims(tmp_path: Path) -> None:
    with behind(tmp_path) as worker, client_at(OTHER, worker) as direct:

        def counted_as(client: httpx2.Client, claim: str) -> tuple[bytes, bool]:
            """The address's digest, and whether it is exempt as the node's own machine."""
            assert client.post("/login", json={"User": "a", "Password": "b"}, headers=named(claim)).status_code == 401
            by_name, _by_account = worker.raft.attempts[-2:]
            return by_name[1:]

        clients = [
            {counted_as(worker.client, f"192.0.2.{n}, {ANN}") for n in range(2)},
            {counted_as(worker.client, claim) for claim in (BEN, f"::ffff:{BEN}")},
            {counted_as(worker.client, f"2001:db8::{n}:1") for n in range(2)},
            {counted_as(worker.client, "2001:db8:0:1::1")},
            {counted_as(worker.client, "127.0.0.9")},
            {counted_as(direct, claim) for claim in (ANN, BEN)},
        ]
    assert [[near for _, near in client] for client in clients] == [[False]] * 5 + [[True]]
    assert len(set.union(*clients)) == len(clients)


def test_registrations_count_for_each_client_even_at_a_loopback_address(tmp_path: Path) -> None:
    with behind(tmp_path, registrations_per_hour=1) as worker:
        statuses = [
            worker.client.post(
                "/users", json={"User": f"u{n}", "Password": PASSWORD}, headers=named(client)
            ).status_code
            for n, client in enumerate((ANN, ANN, BEN, "127.0.0.9", "127.0.0.9"))
        ]
        assert statuses == [201, 429, 201, 201, 429]


@pytest.mark.parametrize("more", ["", "Content-Encoding: identity\r\n"], ids=["fast path", "ASGI"])
def test_posts_count_for_each_client_of_one_connection(tmp_path: Path, more: str) -> None:
    with behind(tmp_path, post_rate_per_s=1.0, post_burst_ms=2000) as worker:
        worker.texts("a")
        with raw(PROXY, worker) as proxy, raw(OTHER, worker) as direct:
            statuses = [post(proxy, client, more) for client in (ANN, BEN, ANN, ANN, "", BEN)]
            assert statuses == [201, 201, 201, 429, 201, 201]
            # The worker has cached these very heads by now.
            assert [post(direct, client, more) for client in (ANN, BEN, "192.0.2.1")] == [201, 201, 429]
            assert post(proxy, "192.0.2.1", more) == 201


def test_a_reaction_is_rate_limited_by_x_forwarded_for_only_if_a_trusted_proxy_sends_it(tmp_path: Path) -> None:
    with behind(tmp_path, post_rate_per_s=1000.0) as worker:
        token, counted = member(worker, "ann"), []
        worker.server._services.post_limit.check = lambda client, session: counted.append(client[0])
        head = f"Host: x\r\nAuthorization: Bearer {token}\r\nX-Forwarded-For: {ANN}\r\n\r\n"
        for address in (PROXY, OTHER):
            with raw(address, worker) as connection:
                for _ in range(2):  # The second has a cached head.
                    connection.sendall(f"PUT /rooms/a/messages/1/reactions/x HTTP/1.1\r\n{head}".encode())
                    read_answer(connection)
        assert counted == [ANN, ANN, OTHER, OTHER]


def raw(address: str, worker: Worker) -> socket.socket:
    return socket.create_connection(("127.0.0.1", worker.port), 10, (address, 0))


def post(connection: socket.socket, client: str, more: str) -> int:
    """Sends head and body at once, as the cache of heads needs it."""
    body = orjson.dumps(POST).decode()
    more += f"X-Forwarded-For: {client}\r\n" if client else ""
    connection.sendall(f"POST /rooms/a HTTP/1.1\r\nHost: x\r\n{more}Content-Length: {len(body)}\r\n\r\n{body}".encode())
    return int(read_answer(connection).split()[1])


def test_posts_over_a_websocket_count_for_its_client(tmp_path: Path) -> None:
    with behind(tmp_path, post_rate_per_s=1.0, post_burst_ms=1000) as worker, socket_for(ANN, worker) as stream:
        stream.send(orjson.dumps({"RoomName": "a", **POST}).decode())
        wait_for("the post", lambda: worker.texts("a"))
        assert worker.client.post("/rooms/a", json=POST, headers=named(ANN)).status_code == 429
        assert worker.client.post("/rooms/a", json=POST, headers=named(BEN)).status_code == 201


def test_websockets_count_as_connections_of_their_client_until_they_close(tmp_path: Path) -> None:
    with behind(tmp_path, connections_per_address_max=2) as worker:
        with socket_for(ANN, worker), socket_for(ANN, worker), socket_for(BEN, worker):
            with pytest.raises(InvalidStatus, match="429"):
                socket_for(ANN, worker)
            assert worker.client.get("/rooms", headers=named(ANN)).json()["code"] == "too_many_connections"
            assert worker.client.get("/rooms", headers=named(BEN)).status_code == 200
        wait_for("they are closed", lambda: worker.client.get("/rooms", headers=named(ANN)).is_success)


def test_a_node_with_its_own_tls_knows_its_clients_too(tmp_path: Path) -> None:
    authority = Authority(tmp_path)
    own, trust = authority.issue(), ssl.create_default_context(cafile=authority.path)
    config = replace(FAST, trusted_proxies=[PROXY], connections_per_address_max=1)
    with running(tmp_path, config=config, tls=(str(own.cert), str(own.key))) as worker:
        place = f"localhost:{worker.port}"
        with (
            connect(f"wss://{place}/ws", ssl=without_tls_13(trust), additional_headers=named(ANN), proxy=None),
            httpx2.Client(base_url=f"https://{place}", verify=trust) as client,
        ):
            answers = [client.get("/audit", headers=headers) for headers in ({}, named(BEN), named(ANN))]
            assert [answer.status_code for answer in answers] == [200, 403, 429]


def test_a_proxys_idle_connections_count_for_no_client(tmp_path: Path) -> None:
    with behind(tmp_path, connections_per_address_max=1) as worker, contextlib.ExitStack() as stack:
        for _ in range(3):
            assert stack.enter_context(client_at(PROXY, worker)).get("/rooms", headers=named(ANN)).status_code == 200


def test_a_proxy_on_another_machine_has_no_connection_limit_and_is_believed_about_tls(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    for module in (host_and_tls, http_protocol):
        monkeypatch.setattr(module, "is_local_address", lambda host: False)
    monkeypatch.setattr(http_server, "Connections", lambda config: Connections(config, lambda host: False))
    with behind(tmp_path, OTHER, connections_per_address_max=1) as worker, contextlib.ExitStack() as stack:
        member(worker, "ann")
        for client in (worker.client, *(stack.enter_context(client_at(OTHER, worker)) for _ in range(3))):
            body = {"User": "ann", "Password": PASSWORD}
            cookie = client.post("/login", json=body, headers={"X-Forwarded-Proto": "https"}).headers["set-cookie"]
            assert ("Secure" in cookie) is (client is not worker.client)

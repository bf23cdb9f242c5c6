"""No visitor of a proxy on the node's own machine counts as local, however the proxy is configured.

Each proxy runs as the user that Debian gives it. The visitor is this test, as root, so only the proxy hides it.
"""

from __future__ import annotations

import contextlib
import os
import tempfile
from collections.abc import Iterator
from pathlib import Path

import httpx2
import pytest

from tests.nodes.proxies.proxy_setups import PROXIES, TELLING
from tests.support.nodes.cluster import Cluster, Node, free_port
from tests.support.nodes.third_party import require, running

pytestmark = [
    pytest.mark.deep,
    pytest.mark.skipif(os.geteuid() != 0, reason="only root can start a proxy as its own user"),
]

ADMIN = {"User": "ann", "Password": "correct horse", "Role": "admin"}
VISITOR, STRANGER = "127.0.0.5", "127.0.0.6"
over_both_versions = pytest.mark.parametrize("host", ["127.0.0.1", "[::1]"])


@contextlib.contextmanager
def started() -> Iterator[Node]:
    flags = ("--auth", "required", "--local-admin", "--host", "127.0.0.1,::1", "--trusted-proxies", "127.0.0.1,::1")
    with Cluster(1, *flags) as cluster:
        yield cluster.start()[1]


@pytest.fixture(scope="module")
def new_node() -> Iterator[Node]:
    with started() as node:
        yield node


@pytest.fixture(scope="module")
def administered_node() -> Iterator[Node]:
    with started() as node:
        assert httpx2.post(f"{node.url}/users", json=ADMIN).status_code == 201
        yield node


@contextlib.contextmanager
def proxy(name: str, node: Node, host: str) -> Iterator[str]:
    """Yields its URL."""
    require(name.split()[0])
    port = free_port()
    url = f"http://127.0.0.1:{port}"
    # Other users cannot enter pytest's directories.
    with tempfile.TemporaryDirectory(prefix="raft-chat-test-") as directory:
        os.chmod(directory, 0o755)
        command = PROXIES[name](Path(directory), port, f"{host}:{node.url.rpartition(':')[2]}")
        with running(command, Path(directory), lambda: httpx2.get(f"{url}/readyz")):
            yield url


def visitor(url: str, address: str = VISITOR) -> httpx2.Client:
    return httpx2.Client(base_url=url, transport=httpx2.HTTPTransport(local_address=address), timeout=60)


@over_both_versions
@pytest.mark.parametrize("name", PROXIES)
def test_a_visitor_does_not_administer_a_new_node(name: str, host: str, new_node: Node) -> None:
    with proxy(name, new_node, host) as url, visitor(url) as client:
        assert client.post("/users", json=ADMIN).status_code in (401, 403)
        assert client.put("/retention", json={"MaxMessages": 1}).status_code == 401
        assert client.get("/audit").status_code == 401
    assert httpx2.get(f"{new_node.url.replace('127.0.0.1', host)}/audit").json() == []


@over_both_versions
@pytest.mark.parametrize("name", PROXIES)
def test_a_visitor_resets_no_password_with_local_admin(name: str, host: str, administered_node: Node) -> None:
    path, body = "/users/ann/password", {"Password": ADMIN["Password"]}
    with proxy(name, administered_node, host) as url, visitor(url) as client:
        assert client.put(path, json=body).status_code == 401
    assert httpx2.put(administered_node.url.replace("127.0.0.1", host) + path, json=body).status_code == 204


@over_both_versions
@pytest.mark.parametrize("name", TELLING)
def test_a_made_up_address_gains_nothing(name: str, host: str, administered_node: Node) -> None:
    account = {"User": f"admin{free_port()}", "Password": ADMIN["Password"]}
    assert httpx2.post(f"{administered_node.url}/users", json=ADMIN | account).status_code == 201
    with proxy(name, administered_node, host) as url, visitor(url) as admin, visitor(url, STRANGER) as stranger:
        guess = account | {"Password": "wrong horse"}
        claims = [{"X-Forwarded-For": f"192.0.2.{n}", "X-Real-IP": VISITOR} for n in range(11)]
        assert [stranger.post("/login", json=guess, headers=claim).status_code for claim in claims][-2:] == [401, 429]
        token = {"Authorization": f"Bearer {admin.post('/login', json=account).json()['Token']}"}
        assert admin.put("/retention", json={"MaxMessages": 9}, headers=token | claims[0]).status_code == 200
        assert admin.get("/audit", headers=token).json()[-1]["From"] == VISITOR

"""No visitor of a proxy on the node's own machine counts as local, however the proxy is configured.

Each proxy runs as the user that Debian gives it. The visitor is this test, as root, so only the proxy hides it.
"""

from __future__ import annotations

import contextlib
import os
import shutil
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path

import httpx2
import pytest

from tests.support.nodes.cluster import Cluster, Node, free_port
from tests.support.nodes.third_party import AROUND_NGINX, require, running

pytestmark = [
    pytest.mark.process,
    pytest.mark.deep,
    pytest.mark.skipif(os.geteuid() != 0, reason="only root can start a proxy as its own user"),
]

ADMIN = {"User": "ann", "Password": "correct horse", "Role": "admin"}
VISITOR, STRANGER = "127.0.0.5", "127.0.0.6"
Configure = Callable[[Path, int, str], list[str]]
"""Writes the configuration for a directory, a port and the node's `host:port`. Returns the command."""


def nginx(directives: str = "", user: str = "www-data") -> Configure:
    def configure(directory: Path, port: int, node: str) -> list[str]:
        server = f"server {{ listen 127.0.0.1:{port}; location / {{ proxy_pass http://{node}; {directives} }} }}"
        (directory / "nginx.conf").write_text(f"user {user};{AROUND_NGINX.format(server)}")
        return ["nginx", "-p", str(directory), "-c", "nginx.conf"]

    return configure


def caddy(directives: str = "") -> Configure:
    def configure(directory: Path, port: int, node: str) -> list[str]:
        site = f":{port} {{\nbind 127.0.0.1\nreverse_proxy {node} {{\n{directives}\n}}\n}}\n"
        (directory / "Caddyfile").write_text(f"{{\nadmin off\n}}\n{site}")
        shutil.chown(directory, "caddy")
        return ["setpriv", "--reuid=caddy", "--regid=caddy", "--init-groups", shutil.which("caddy") or "caddy", "run"]

    return configure


def haproxy(directives: str) -> Configure:
    def configure(directory: Path, port: int, node: str) -> list[str]:
        timeouts = "".join(f"timeout {what} 30s\n" for what in ("connect", "client", "server"))
        listen = f"listen chat\nbind 127.0.0.1:{port}\n{timeouts}{directives}\nserver node {node}\n"
        (directory / "haproxy.cfg").write_text(f"global\nuser haproxy\ngroup haproxy\nmaxconn 100\n{listen}")
        return ["haproxy", "-W", "-db", "-f", "haproxy.cfg"]

    return configure


def apache(directives: str = "") -> Configure:
    def configure(directory: Path, port: int, node: str) -> list[str]:
        modules = ("mpm_event", "authz_core", "proxy", "proxy_http")
        lines = [f"LoadModule {name}_module /usr/lib/apache2/modules/mod_{name}.so" for name in modules]
        lines += ["ServerName localhost", "User www-data", "Group www-data", "PidFile pid", "ErrorLog error.log"]
        lines += ["DefaultRuntimeDir .", f"Listen 127.0.0.1:{port}", f"ProxyPass / http://{node}/", directives]
        (directory / "apache.conf").write_text("\n".join(lines) + "\n")
        # Apache signals its whole process group when it ends.
        return ["setsid", "apache2", "-d", str(directory), "-f", "apache.conf", "-DFOREGROUND"]

    return configure


WEBSOCKET_SNIPPET = """
    proxy_http_version 1.1; proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection "upgrade";
    proxy_set_header Host $host;
"""
APPENDS = "proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;"
SILENT = {
    "nginx bare": nginx(),
    "nginx with the WebSocket snippet": nginx(WEBSOCKET_SNIPPET),
    "caddy without headers": caddy("\n".join(f"header_up -X-Forwarded-{name}" for name in ("For", "Proto", "Host"))),
    "haproxy bare": haproxy("mode http"),
    "haproxy in TCP mode": haproxy("mode tcp"),
    "apache2 without headers": apache("ProxyAddHeaders Off"),
}
TELLING = {
    "nginx with X-Forwarded-For": nginx(APPENDS),
    "nginx as root with X-Forwarded-For": nginx(APPENDS, "root"),
    "caddy bare": caddy(),
    "haproxy with forwardfor": haproxy("mode http\noption forwardfor"),
    "apache2 bare": apache(),
}
PROXIES = SILENT | TELLING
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

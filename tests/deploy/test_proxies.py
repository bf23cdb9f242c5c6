"""The nginx, Caddy and HAProxy configurations, each in front of three nodes, work for browsers and programs."""

from __future__ import annotations

import hashlib
import os
import re
import shutil
import ssl
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple
from urllib.parse import urljoin

import httpx2
import orjson
import pytest
from websockets.exceptions import InvalidStatus
from websockets.sync.client import connect

from tests.certificates import Authority
from tests.deploy.programs import adapted, require, running
from tests.faults.cluster import HOST, Cluster, free_port, wait_for

pytestmark = [pytest.mark.process, pytest.mark.deep]

ACCOUNT = {"User": "zoe", "Password": "correct horse"}
UPLOAD_BYTES = int(os.environ.get("PROXY_UPLOAD_MIB", "12")) << 20
"""More than the 1 MiB that nginx takes by default, and the 10 MiB that people often allow."""
AROUND_NGINX = """
daemon off; pid nginx.pid; error_log stderr;
events {{}}
http {{
    access_log off;
    client_body_temp_path body; proxy_temp_path proxy;
    fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
    {}
}}
"""
"""What a distribution's own nginx.conf has around the files of conf.d, and where this one may write."""


class Site(NamedTuple):
    cluster: Cluster
    directory: Path
    port: int
    plain_port: int
    trust: ssl.SSLContext

    @property
    def url(self) -> str:
        return f"https://localhost:{self.port}"

    def adapted(self, name: str, changes: dict[str, str]) -> str:
        return adapted(name, self.cluster, changes | {"/etc/ssl/chat": str(self.directory)})


def nginx(site: Site) -> list[str]:
    """Also serves the chat below /chat/, as the file's comment says."""
    ports = {"listen 443": f"listen {HOST}:{site.port}", "listen 80": f"listen {HOST}:{site.plain_port}"}
    text = site.adapted("nginx.conf", ports | {"chat.example.org": "localhost"})
    path, target, prefix = re.findall(r"`([^`]+)`", text)
    (location,) = re.findall(r"    location / \{.*?\n    \}\n", text, re.DOTALL)
    below = re.sub(r"proxy_pass .*?;", f"{target} {prefix}", location).replace("location /", path)
    (site.directory / "nginx.conf").write_text(AROUND_NGINX.format(text.replace(location, location + below)))
    return ["nginx", "-p", str(site.directory), "-c", "nginx.conf"]


def caddy(site: Site) -> list[str]:
    around = f"admin off\nskip_install_trust\ndefault_bind {HOST}\nhttp_port {site.plain_port}\nhttps_port {site.port}"
    text = site.adapted("Caddyfile", {"chat.example.org": "localhost", "# tls ": "tls "})
    (site.directory / "Caddyfile").write_text(f"{{\n{around}\n}}\n{text}")
    return ["caddy", "run"]


def haproxy(site: Site) -> list[str]:
    changes = {"bind :443": f"bind {HOST}:{site.port}", "bind :80": f"bind {HOST}:{site.plain_port}"}
    if os.geteuid() != 0:
        changes["    user haproxy\n    group haproxy\n"] = ""
    (site.directory / "haproxy.cfg").write_text(site.adapted("haproxy.cfg", changes))
    both = [(site.directory / name).read_text() for name in ("fullchain.pem", "privkey.pem")]
    (site.directory / "haproxy.pem").write_text("".join(both))
    return ["haproxy", "-db", "-f", "haproxy.cfg"]


@pytest.fixture
def site(new_cluster: Callable[..., Cluster], tmp_path: Path) -> Site:
    authority = Authority(tmp_path)
    own = authority.issue()
    shutil.copy(own.cert, tmp_path / "fullchain.pem")
    shutil.copy(own.key, tmp_path / "privkey.pem")
    return Site(new_cluster(3), tmp_path, free_port(), free_port(), ssl.create_default_context(cafile=authority.path))


@pytest.fixture
def browser(site: Site) -> Iterator[httpx2.Client]:
    # HAProxy may close a reused connection instead of answering. Browsers then repeat the request; this client cannot.
    headers = {"Origin": site.url, "Connection": "close"}
    with httpx2.Client(base_url=site.url, verify=site.trust, headers=headers, timeout=120) as client:
        yield client


@pytest.mark.parametrize("proxy", [nginx, caddy, haproxy])
def test_everything_works_through_the_proxy(
    proxy: Callable[[Site], list[str]], site: Site, browser: httpx2.Client
) -> None:
    require(proxy.__name__)
    site.cluster.start()
    with running(proxy(site), site.directory, lambda: browser.get("/readyz")):
        check_strangers(site, browser)
        for below in ("/chat/", "/") if proxy is nginx else ("/",):
            check_chatting(site, browser, below)
        check_large_upload(browser)
        check_failover(site, browser)
        if proxy is not caddy:
            # Malformed, so that no limit of a node counts them.
            assert any(browser.post("/login", json={}).status_code == 429 for _ in range(200))
            assert browser.get("/rooms").status_code == 200


def check_strangers(site: Site, browser: httpx2.Client) -> None:
    # The proxy connects from loopback, which may administer a new cluster. Its clients may not.
    assert browser.put("/retention", json={"MaxMessages": 1}).json()["code"] == "loopback_only"
    assert browser.post("/users", json=ACCOUNT).status_code == 201
    assert browser.post("/login", json=ACCOUNT, headers={"Origin": "https://x"}).status_code == 403
    for node in site.cluster:
        node.get("/rooms")  # Waits until it knows the account.
    with pytest.raises(InvalidStatus):
        connect(f"wss://localhost:{site.port}/ws", ssl=site.trust, origin="https://x").close()  # type: ignore[arg-type]
    for path in ("/metrics", "/metrics/", "/%6detrics"):
        assert browser.get(path).status_code == 403
    plain = browser.get(f"http://localhost:{site.plain_port}/rooms")
    assert plain.status_code == 308
    assert plain.headers["location"].startswith("https://localhost")


def check_chatting(site: Site, browser: httpx2.Client, below: str) -> None:
    base, room = site.url + below, f"rooms/gr%C3%BCn%20{len(below)}"
    assert "<!doctype html>" in browser.get(base).text
    login = browser.post(f"{base}login", json=ACCOUNT)
    assert login.status_code == 200, login.text
    assert "secure" in login.headers["set-cookie"].lower()
    with connect(f"{base.replace('https', 'wss')}ws", ssl=site.trust, origin=site.url) as stream:  # type: ignore[arg-type]
        for text in ("one", "two"):
            posted = browser.post(base + room, json={"Message": text}, headers={"Idempotency-Key": text + below})
            assert posted.status_code == 201
        while "Post" not in (frame := orjson.loads(stream.recv(30))):
            pass
        assert frame["Post"]["Message"] == "one"
    assert [m["Message"] for m in browser.get(urljoin(base, posted.headers["location"])).json()] == ["two"]
    page = browser.get(f"{base}{room}?limit=1")
    assert [m["Message"] for m in browser.get(urljoin(base, page.links["prev"]["url"])).json()] == ["one"]
    short = browser.get(base + room.removeprefix("rooms/"), follow_redirects=True)
    assert [m["Message"] for m in short.json()] == ["one", "two"]
    paths = browser.get(f"{base}openapi.json").json()
    assert urljoin(f"{base}openapi.json", paths["servers"][0]["url"]) == base


def check_large_upload(browser: httpx2.Client) -> None:
    parts = [os.urandom(UPLOAD_BYTES // 1024)] * 1024
    digest = hashlib.sha256(b"".join(parts)).hexdigest()
    headers = {"Content-Length": str(UPLOAD_BYTES), "Content-Type": "application/octet-stream"}
    uploaded = browser.post("/files?name=big.bin", content=iter(parts), headers=headers)
    assert uploaded.status_code == 201, uploaded.text
    assert browser.post("/rooms/general", json={"Message": "big", "Files": [digest]}).status_code == 201
    assert hashlib.sha256(browser.get(f"/files/{digest}/big.bin").content).hexdigest() == digest
    assert browser.get(f"/files/{digest}/big.bin", headers={"Range": "bytes=5-9"}).content == parts[0][5:10]


def check_failover(site: Site, browser: httpx2.Client) -> None:
    site.cluster.leader().kill()

    def posted(text: str) -> bool:
        try:
            return browser.post("/rooms/after", json={"Message": text}, headers={"Idempotency-Key": text}).is_success
        except httpx2.TransportError:
            return False

    # Six in a row: the dead node's turn comes twice.
    wait_for("posts go through", lambda: all(map(posted, "abcdef")), 60, 0.2)
    assert [message["Message"] for message in browser.get("/rooms/after").json()] == list("abcdef")

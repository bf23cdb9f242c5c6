"""The files for nginx, Caddy, HAProxy and Traefik, before three nodes or beside one, serve browsers and programs."""

from __future__ import annotations

import asyncio
import contextlib
import hashlib
import os
import re
import resource
import shutil
import ssl
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.parse import quote, urljoin, urlsplit

import httpx2
import orjson
import pytest
from websockets.asyncio import client as async_client
from websockets.exceptions import InvalidStatus
from websockets.sync.client import connect

from tests.support.certificates import Authority, without_tls_13
from tests.support.nodes import namespaces
from tests.support.nodes.cluster import HOST, Cluster, command, free_port, raft_chat
from tests.support.nodes.proxies import Site, nginx
from tests.support.nodes.third_party import as_its_unit, require, running
from tests.support.repository import ROOT
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.deep, pytest.mark.no_fork]

ACCOUNT = {"User": "zoe", "Password": "correct horse"}
UPLOAD_BYTES = int(os.environ.get("PROXY_UPLOAD_MIB", "12")) << 20
"""More than the 1 MiB that nginx takes by default, and the 10 MiB that people often allow."""
TRAEFIK = shutil.which("traefik") or shutil.which(ROOT / "build/traefik/bin/traefik") or ""


def caddy(site: Site) -> list[str]:
    ports = f"default_bind {HOST}\nhttp_port {site.plain_port}\nhttps_port {site.port}"
    text = site.adapted("Caddyfile", {"chat.example.org": "localhost", "# tls ": f"bind {HOST} [::1]\ntls "})
    text += "http:// {\n}\n"  # Else the redirects are served on only one of the two addresses.
    (site.directory / "Caddyfile").write_text(f"{{\nadmin off\nskip_install_trust\n{ports}\n}}\n{text}")
    return as_its_unit("caddy", "run")


def haproxy(site: Site) -> list[str]:
    changes = site.listening(":", "[::]:", "bind")
    if os.geteuid() != 0:
        changes["    user haproxy\n    group haproxy\n"] = ""
    (site.directory / "haproxy.cfg").write_text(site.adapted("haproxy.cfg", changes))
    both = [(site.directory / name).read_text() for name in ("fullchain.pem", "privkey.pem")]
    (site.directory / "haproxy.pem").write_text("".join(both))
    return as_its_unit("haproxy", "-W", "-db", "-f", "haproxy.cfg")


def traefik(site: Site, read_timeout: str = "readTimeout: 8h") -> list[str]:
    """`read_timeout`: what stands in the place of that line. Traefik refuses a section that is empty."""
    changes = {'":80"': f'":{site.plain_port}"', '":443"': f'":{site.port}"', "chat.example.org": "localhost"}
    changes |= {"/etc/traefik": str(site.directory), "readTimeout: 8h": read_timeout}
    (site.directory / "traefik.yml").write_text(site.adapted("traefik.yml", changes))
    return [TRAEFIK, "--configFile=traefik.yml"]


each_file = pytest.mark.parametrize(
    ("proxy", "size"), [(nginx, 3), (caddy, 3), (haproxy, 3), (traefik, 3), (nginx, 1), (caddy, 1)]
)


@pytest.fixture
def installed(proxy: Callable[[Site], list[str]]) -> Iterator[None]:
    """Traefik listens on all addresses here, so its tests have a network of their own."""
    if proxy is not traefik:
        require(proxy.__name__)
    elif not (TRAEFIK and namespaces.AVAILABLE):
        pytest.skip("this needs root, and traefik, which Debian lacks: see scripts/prerequisites")
    with namespaces.only_loopback() if proxy is traefik else contextlib.nullcontext():
        yield


@pytest.fixture
def site(installed: None, new_cluster: Callable[..., Cluster], tmp_path: Path, size: int) -> Site:
    authority = Authority(tmp_path)
    own = authority.issue()
    shutil.copy(own.cert, tmp_path / "fullchain.pem")
    shutil.copy(own.key, tmp_path / "privkey.pem")
    cluster = new_cluster(size, "--trusted-proxies", HOST)
    return Site(cluster, tmp_path, free_port(), free_port(), ssl.create_default_context(cafile=authority.path))


@pytest.fixture
def browser(site: Site) -> Iterator[httpx2.Client]:
    # HAProxy may close a reused connection instead of answering. Browsers then repeat the request; this client cannot.
    headers = {"Origin": site.url, "Connection": "close"}
    with httpx2.Client(base_url=site.url, verify=site.trust, headers=headers, timeout=120) as client:
        yield client


@each_file
def test_everything_works_through_the_proxy(
    proxy: Callable[[Site], list[str]], size: int, site: Site, browser: httpx2.Client
) -> None:
    site.cluster.start()
    with running(proxy(site), site.directory, lambda: browser.get("/readyz")):
        check_strangers(site, browser)
        for below in ("/chat/", "/") if proxy is nginx and size > 1 else ("/",):
            check_chatting(site, browser, below)
        check_large_upload(browser)
        if size > 1:
            check_failover(site, browser)
        if size > 1 and proxy is not caddy:
            # Malformed, so that no limit of a node counts them.
            assert any(browser.post("/login", json={}).status_code == 429 for _ in range(200))
            assert browser.get("/rooms").status_code == 200


@each_file
def test_nodes_learn_the_clients_address_and_logs_learn_no_secret(
    proxy: Callable[[Site], list[str]], site: Site, browser: httpx2.Client
) -> None:
    node = site.cluster.start()[1]
    assert httpx2.post(f"{node.url}/users", json=ACCOUNT | {"Role": "admin"}).status_code == 201
    with running(proxy(site), site.directory, lambda: browser.get("/readyz")):
        token = {"Authorization": f"Bearer {browser.post('/login', json=ACCOUNT).json()['Token']}"}
        for source, target in (("127.0.0.5", HOST), ("::1", "[::1]")):
            with httpx2.Client(transport=httpx2.HTTPTransport(verify=site.trust, local_address=source)) as client:
                answer = client.put(
                    f"https://{target}:{site.port}/retention",
                    json={"MaxMessages": 100},
                    headers=token | {"Host": "localhost", "X-Forwarded-For": "192.0.2.1"},
                    extensions={"sni_hostname": "localhost"},
                )
            assert answer.status_code == 200
            assert browser.get("/audit", headers=token).json()[-1]["From"] == source

        hook = browser.post("/rooms/general/hooks", json={"Label": "alerts"}, headers=token).json()
        path = urlsplit(hook["URL"]).path
        assert browser.post(path, json={"text": "up"}).status_code == 200
        assert browser.post(f"http://localhost:{site.plain_port}{path}", json={"text": "up"}).status_code == 308
        for node in site.cluster:
            node.kill()
        assert browser.post(path, json={"text": "down"}).status_code in (502, 503)
        assert browser.get("/ws").status_code in (502, 503)
    logs = {log.name: log.read_text() for log in site.directory.glob("*.log")}
    assert not [name for name, text in logs.items() if path.rpartition("/")[2] in text]
    assert proxy is not nginx or "POST 502" in logs["raft-chat.log"]
    assert proxy is not nginx or re.search("Connection refused.*GET /ws", logs["error.log"])


@each_file
@pytest.mark.timeout(900)
def test_a_post_reaches_2000_sockets(proxy: Callable[[Site], list[str]], site: Site, browser: httpx2.Client) -> None:
    async def open_tab(source: str) -> async_client.ClientConnection:
        url = f"wss://localhost:{site.port}/ws?compact=true"
        tab = await async_client.connect(url, ssl=site.trust, host=HOST, local_addr=(source, 0), open_timeout=60)
        assert "Hello" in await tab.recv()
        return tab

    async def crowd() -> None:
        tabs = []
        for office in range(1, 41):  # One address may have only --connections-per-address.
            tabs += await asyncio.gather(*(open_tab(f"127.0.1.{office}") for _ in range(50)))
        assert browser.post("/rooms/a", json={"User": "u", "Message": "to all"}).status_code == 201
        for tab in tabs:
            while "to all" not in await tab.recv():
                pass
        await asyncio.gather(*(tab.close() for tab in tabs))

    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    site.cluster.start()
    with running(proxy(site), site.directory, lambda: browser.get("/readyz")):
        asyncio.run(crowd())


@pytest.mark.parametrize("size", [3])
@pytest.mark.parametrize("proxy", [nginx, caddy, haproxy, traefik])
def test_a_node_without_a_leader_gets_no_requests(
    proxy: Callable[[Site], list[str]], site: Site, browser: httpx2.Client
) -> None:
    site.cluster.start()
    # In the place of a follower runs the only started node of another cluster. It answers, and never has a leader.
    replaced = site.cluster.followers()[0]
    replaced.stop()
    peers = ",".join(f"http://{HOST}:{free_port()}" for _ in range(3))
    replaced.command = [*raft_chat(), "--cluster", peers, "--data-dir", "alone", "--port", replaced.url.split(":")[2]]
    replaced.start()

    def is_alone() -> bool:
        with contextlib.suppress(httpx2.TransportError):
            return replaced.get("/readyz").status_code == 503
        return False

    wait_for("it answers", is_alone, 60)
    with running(proxy(site), site.directory, lambda: browser.get("/readyz")):
        if proxy is not nginx:
            wait_for("the check has run", lambda: all(browser.get("/readyz").is_success for _ in range(6)), 60)
        texts = [str(number) for number in range(30)]
        for text in texts:  # Only posts, as hooks send them: nginx learns nothing from their failures.
            assert browser.post("/rooms/a", json={"User": "u", "Message": text}).status_code == 201
            time.sleep(0.2)  # The node's time out of the rotation ends meanwhile.
        for _ in range(6):
            assert [message["Message"] for message in browser.get("/rooms/a").json()] == texts

        # Without a majority, the nodes' own answer still comes through.
        next(node for node in site.cluster if node is not replaced).kill()
        if proxy is not caddy:
            wait_for("a node's refusal", lambda: '"no_leader"' in browser.get("/rooms/a").text, 60)


@pytest.mark.parametrize(("proxy", "size"), [(traefik, 3)])
def test_traefik_cuts_a_slow_upload_by_default_but_not_with_our_file(site: Site, browser: httpx2.Client) -> None:
    def slowly() -> Iterator[bytes]:
        for _ in range(70):
            yield bytes(32_768)
            time.sleep(1)

    def uploads(url: str) -> bool:
        with contextlib.suppress(httpx2.TransportError):
            return httpx2.post(f"{url}/files?name=a", content=slowly(), headers=token, verify=site.trust).is_success
        return False

    site.cluster.start()
    default = site._replace(directory=site.directory / "default", port=free_port(), plain_port=free_port())
    shutil.copytree(site.directory, default.directory)
    with (
        running(traefik(site), site.directory, lambda: browser.get("/readyz")),
        running(traefik(default, "writeTimeout: 0"), default.directory, lambda: browser.get(f"{default.url}/readyz")),
        connect(f"wss://localhost:{site.port}/ws", ssl=without_tls_13(site.trust)) as stream,
        ThreadPoolExecutor() as pool,
    ):
        assert browser.post("/users", json=ACCOUNT).status_code == 201
        token = {"Authorization": f"Bearer {browser.post('/login', json=ACCOUNT).json()['Token']}"}
        assert list(pool.map(uploads, (default.url, site.url))) == [False, True]
        assert browser.post("/rooms/a", json={"Message": "still open"}).status_code == 201
        while "still open" not in stream.recv(30):
            pass


@pytest.mark.parametrize(("proxy", "size"), [(traefik, 3)])
def test_status_and_the_log_name_an_untrusted_proxy_until_it_is_trusted(
    site: Site, browser: httpx2.Client, monkeypatch: pytest.MonkeyPatch
) -> None:
    def status() -> str:
        for _ in range(6):  # Twice at each node.
            assert browser.post("/login", json=ACCOUNT).status_code == 200
        return " ".join(command("status", "--url", site.cluster[1].url).split())

    advice = f"Add {HOST} to `--trusted-proxies`"
    for node in site.cluster:
        node.set_option("--trusted-proxies", "127.0.0.9")
    site.cluster.start()
    assert httpx2.post(f"{site.cluster[1].url}/users", json=ACCOUNT | {"Role": "admin"}).status_code == 201
    monkeypatch.setenv("RAFTCHAT_TOKEN", httpx2.post(f"{site.cluster[1].url}/login", json=ACCOUNT).json()["Token"])
    with running(traefik(site), site.directory, lambda: browser.get("/readyz")):
        wait_for("each node has logged it", lambda: status() and all(advice in n.said() for n in site.cluster), 60)
        assert advice in status()
        assert [node.said().count(advice) for node in site.cluster] == [1, 1, 1]
        for node in site.cluster:
            assert node.stop() == 0
            node.set_option("--trusted-proxies", HOST)
        site.cluster.start()
        wait_for("Traefik has found the nodes", lambda: all(browser.get("/readyz").is_success for _ in range(6)), 60)
        assert "--trusted-proxies" not in status()


def check_strangers(site: Site, browser: httpx2.Client) -> None:
    # The proxy connects from loopback, which may administer a new cluster. Its clients may not.
    assert browser.put("/retention", json={"MaxMessages": 1}).json()["code"] == "loopback_only"
    assert browser.post("/users", json=ACCOUNT).status_code == 201
    assert browser.post("/login", json=ACCOUNT, headers={"Origin": "https://x"}).status_code == 403
    for node in site.cluster:
        node.get("/rooms")  # Waits until it knows the account.
    with pytest.raises(InvalidStatus):
        connect(f"wss://localhost:{site.port}/ws", ssl=without_tls_13(site.trust), origin="https://x").close()
    assert browser.get("/team/check").status_code == 200
    for path in ("/metrics", "/metrics/", "/%6detrics"):
        assert browser.get(path).status_code == 403
    plain = browser.get(f"http://localhost:{site.plain_port}/rooms")
    assert plain.status_code in (301, 308)
    assert plain.headers["location"].startswith("https://localhost")


def check_chatting(site: Site, browser: httpx2.Client, below: str) -> None:
    base, room = site.url + below, f"rooms/gr%C3%BCn%20{len(below)}"
    assert "<!doctype html>" in browser.get(base).text
    login = browser.post(f"{base}login", json=ACCOUNT)
    assert login.status_code == 200, login.text
    assert "secure" in login.headers["set-cookie"].lower()
    # Decoded, the path would match no route.
    assert browser.post(f"{base}rooms/a%2Fb", json={"Message": "m"}).status_code == 422
    with connect(f"{base.replace('https', 'wss')}ws", ssl=without_tls_13(site.trust), origin=site.url) as stream:
        for text in ("one", "two"):
            posted = browser.post(base + room, json={"Message": text}, headers={"Idempotency-Key": text + below})
            assert posted.status_code == 201
        while "Post" not in (frame := orjson.loads(stream.recv(30))):
            pass
        assert frame["Post"]["Message"] == "one"
    assert [m["Message"] for m in browser.get(urljoin(base, posted.headers["location"])).json()] == ["two"]
    page = browser.get(f"{base}{room}?limit=1")
    assert [m["Message"] for m in browser.get(urljoin(base, page.links["prev"]["url"])).json()] == ["one"]
    for name in ("100%", "why?", "c#", "a;b", "a\\b", "%2F"):
        assert browser.post(f"{base}rooms/{quote(name)}", json={"Message": "m"}).status_code == 201
        assert name in browser.get(f"{base}rooms").json()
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

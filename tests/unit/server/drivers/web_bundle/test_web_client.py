"""Serving the web client: the page, its assets, what it learns of other nodes, and what it is permitted to do."""

from __future__ import annotations

import html
import re
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import click
import httpx2
import pytest

from raftchat.cli.param_types import PublicUrls
from raftchat.config import Config
from raftchat.server.drivers.routes import static
from raftchat.server.drivers.web_bundle.bundle import bundle
from tests.support.server.worker import Worker, running
from tests.support.waiting import wait_for


def directives(worker: Worker) -> dict[str, str]:
    policy = worker.client.get("/").headers["content-security-policy"]
    return {name: sources for name, _, sources in (each.strip().partition(" ") for each in policy.split(";"))}


@pytest.mark.slow
def test_a_page_talks_to_its_own_node_alone(shared: Worker) -> None:
    assert directives(shared)["connect-src"] == "'self'"
    assert shared.client.get("/web/settings.json").json() == {"Nodes": [], "Auth": "optional"}


@pytest.mark.slow
def test_a_page_also_talks_to_the_nodes_that_are_named(tmp_path: Path) -> None:
    urls = ("http://10.0.0.1:12380", "https://chat.example.org")
    with running(tmp_path, config=Config(public_urls=urls)) as worker:
        found = directives(worker)
        assert found["connect-src"] == (
            "'self' http://10.0.0.1:12380 ws://10.0.0.1:12380 https://chat.example.org wss://chat.example.org"
        )
        assert (found["default-src"], found["script-src"]) == ("'none'", "'self'")
        answer = worker.client.get("/web/settings.json")
        assert answer.json() == {"Nodes": list(urls), "Auth": "optional"}
        assert answer.headers["content-type"] == "application/json"
        assert f'<meta name="settings" content="{html.escape(answer.text)}" />' in worker.client.get("/").text


@pytest.mark.slow
def test_once_there_are_accounts_only_pages_of_other_nodes_may_post_with_a_key(tmp_path: Path) -> None:
    url = "http://10.0.0.1:12380"
    asked = {"Access-Control-Request-Method": "POST", "Access-Control-Request-Headers": "idempotency-key"}
    with running(tmp_path, config=Config(public_urls=(url,))) as worker:
        assert worker.client.post("/users", json={"User": "zoe", "Password": "12345678"}).status_code == 201
        answer = worker.client.options("/rooms/a", headers={"Origin": url, **asked})
        assert (answer.status_code, answer.content) == (204, b"")
        assert answer.headers["access-control-allow-origin"] == url
        assert "Idempotency-Key" in answer.headers["access-control-allow-headers"]
        for origin in ("http://10.0.0.1", "http://evil.example", "null"):
            refused = worker.client.options("/rooms/a", headers={"Origin": origin, **asked})
            assert refused.status_code == 405
            assert "access-control-allow-headers" not in refused.headers


def test_public_urls_are_origins() -> None:
    convert = PublicUrls().convert
    assert convert("http://a:1/, https://[::1]:22", None, None) == ("http://a:1", "https://[::1]:22")
    usual = "http://Chat.example:80,https://b:443,http://c:443,https://d:80,http://[::1]:80,http://e:1180"
    assert convert(usual, None, None) == (
        "http://chat.example",
        "https://b",
        "http://c:443",
        "https://d:80",
        "http://[::1]",
        "http://e:1180",
    )
    for wrong in ("a:1", "http://a/chat", "http://a:1;script-src *", "http://a b", "ftp://a", "", "http://*"):
        with pytest.raises(click.BadParameter):
            convert(wrong, None, None)


def test_assets_are_immutable_under_their_own_hash_only(shared: Worker) -> None:
    page = shared.client.get("/")
    assert page.headers["cache-control"] == "no-cache"
    paths = set(re.findall(r'="(web/[^"]+)"', page.text))
    assert {Path(path).suffix for path in paths} == {".js", ".css", ".svg", ".png"}
    for path in paths:
        assert shared.client.get(f"/{path}").headers["cache-control"] == "public, max-age=31536000, immutable"
        other_version = shared.client.get("/" + re.sub("[0-9a-f]{16}", "0" * 16, path))
        assert (other_version.status_code, other_version.headers["cache-control"]) == (404, "no-store")


def test_a_browser_gets_the_whole_page_although_it_has_a_copy(shared: Worker) -> None:
    """Under split DNS, Chrome blocks the WebSocket of a page from its cache."""
    headers = {"Accept": "text/html,*/*;q=0.8", "If-None-Match": shared.client.get("/").headers["etag"]}
    assert shared.client.get("/", headers=headers).status_code == 200


def test_gzip_goes_only_to_those_who_accept_it(shared: Worker) -> None:
    plain = shared.client.get("/", headers={"Accept-Encoding": "identity"})
    accepting = ("gzip", "br, GZIP ; q=0.5", "*", "x-gzip")
    for value in (*accepting, "", "br", "gzip;q=0, *", "*;q=0.0", "gzip;q=0.1, identity", "gzip;q=nan"):
        answer = shared.client.get("/", headers={"Accept-Encoding": value})
        assert answer.headers.get("content-encoding") == ("gzip" if value in accepting else None), value
        assert answer.content == plain.content
        assert (answer.headers["etag"] != plain.headers["etag"]) == (value in accepting)
        again = shared.client.get("/", headers={"Accept-Encoding": value, "If-None-Match": answer.headers["etag"]})
        assert again.status_code == 304
        assert answer.headers["vary"] == again.headers["vary"]
        assert "Accept-Encoding" in answer.headers["vary"].split(", ")


@pytest.mark.slow
def test_the_page_is_linked_once_at_first_use_and_off_the_loop(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    began, go_on = threading.Semaphore(0), threading.Event()

    def slow_bundle(files: dict[str, bytes]) -> dict[str, bytes]:
        began.release()
        assert go_on.wait(60)
        return bundle(files)

    monkeypatch.setattr(static, "bundle", slow_bundle)
    with running(tmp_path) as worker, ThreadPoolExecutor(2) as threads:
        assert worker.client.get("/web/raftchat.js").status_code == 200
        assert not began.acquire(blocking=False)
        pages = threads.map(worker.client.get, ["/", "/"])
        assert began.acquire(timeout=60)
        assert worker.post("general", "meanwhile").status_code == 201
        go_on.set()
        assert [page.status_code for page in pages] == [200, 200]
        assert not began.acquire(blocking=False)


def test_a_page_that_cannot_be_linked_names_the_line(worker: Worker, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(static, "bundle", lambda files: bundle({**files, "main.js": b"\nexport default 1;"}))
    answer = worker.client.get("/")
    assert answer.status_code == 500
    assert "web/main.js:2: cannot link 'export default 1;'" in answer.json()["detail"]


def styles_of(worker: Worker, encodings: str) -> httpx2.Response:
    path = re.findall(r'web/assets/style[^"]+', worker.client.get("/").text)[0]
    return worker.client.get(path, headers={"Accept-Encoding": encodings})


@pytest.mark.slow
def test_a_large_asset_is_served_with_gzip_until_its_brotli_is_ready(tmp_path: Path) -> None:
    with running(tmp_path, config=Config(brotli_delay_ms=0)) as worker:
        first = styles_of(worker, "gzip, br")
        assert first.headers["content-encoding"] == "gzip"
        wait_for("Brotli", lambda: styles_of(worker, "gzip, br").headers["content-encoding"] == "br", 120)
        later = styles_of(worker, "br")
        assert later.content == first.content
        assert later.headers["etag"] != first.headers["etag"]
        assert later.num_bytes_downloaded < first.num_bytes_downloaded
        for encodings in ("gzip", "*", "gzip, br;q=0", "gzip, br;q=0.5"):
            assert styles_of(worker, encodings).headers["content-encoding"] == "gzip", encodings


@pytest.mark.slow
def test_a_failure_of_brotli_is_logged_and_leaves_gzip(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    with running(tmp_path, config=Config(brotli_delay_ms=0)) as worker:
        monkeypatch.setattr("sys.executable", "/bin/false")
        styles_of(worker, "gzip, br")
        wait_for("the warning", lambda: "ended with status 1" in caplog.text, 60)
        assert styles_of(worker, "gzip, br").headers["content-encoding"] == "gzip"

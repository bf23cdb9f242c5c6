"""The web client over HTTPS: from a node itself, and from a proxy that speaks HTTPS and puts a prefix before it."""

from __future__ import annotations

import base64
import re
from collections.abc import Callable
from hashlib import sha256
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from playwright.sync_api import Page, expect

from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import choose_settings, enter, log_in, open_account, open_main_menu
from tests.support.certificates import Authority, Certificate
from tests.support.nodes.cluster import Cluster, Node
from tests.support.nodes.people import PASSWORD, register
from tests.support.stand_ins.proxy import https_proxy
from tests.support.waiting import wait_for


@pytest.fixture
def certificate(tmp_path: Path) -> Certificate:
    return Authority(tmp_path).issue()


def trusting(certificate: Certificate) -> list[str]:
    """What Chromium is told so that it takes this certificate, and no other that it would not."""
    key = x509.load_pem_x509_certificate(Path(certificate.cert).read_bytes()).public_key()
    spki = key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
    return [f"--ignore-certificate-errors-spki-list={base64.b64encode(sha256(spki).digest()).decode()}"]


SECURE = {"__Host-raftchat": True, "__Host-raftchat-CLUSTERID": True}


def cookie_names(page: Page) -> dict[str, bool]:
    """And whether each is Secure."""
    named = [(str(cookie["name"]), bool(cookie["secure"])) for cookie in page.context.cookies()]
    return {re.sub("-[0-9a-f]{16}$", "-CLUSTERID", name): secure for name, secure in named}


@pytest.mark.sampled(group="medium")
def test_it_works_over_https(
    new_context: NewContext, certificate: Certificate, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("SSL_CERT_FILE", certificate.ca)
    with Cluster(1, *certificate.flags) as cluster:
        node = cluster[1]
        node.url = node.url.replace("http:", "https:")
        cluster.start()
        register(node, "Ada")
        page = new_context(arguments=trusting(certificate)).pages[0]
        log_in(page, node, "Ada")
        assert page.evaluate("isSecureContext")
        assert cookie_names(page) == SECURE
        page.goto(f"{node.url}/#/general")
        enter(page, "hello")
        expect(page.locator(".message[data-id] .text")).to_have_text(["hello"])
        node.must_post("general", "live")
        expect(page.locator(".message[data-id] .text")).to_have_text(["hello", "live"])
        page.reload()
        expect(page.locator("#to-account")).to_have_text("Ada")
        node.stop()


@pytest.mark.sampled(group="long")
def test_it_works_behind_a_proxy_that_speaks_https_and_puts_a_prefix_before_it(
    new_context: NewContext, new_cluster: Callable[..., Cluster], certificate: Certificate
) -> None:
    node: Node = new_cluster(1).start()[1]
    register(node, "root", Role="admin")
    node.must_post("ops", "x")
    with https_proxy(node.url, certificate) as url:
        page = new_context(arguments=trusting(certificate)).pages[0]
        outside: list[str] = []
        page.on("request", lambda request: None if request.url.startswith(url) else outside.append(request.url))
        page.goto(f"{url}#//account")
        page.locator("#login").get_by_label("Name").fill("root")
        page.locator("#login").get_by_label("Password").fill(PASSWORD)
        page.keyboard.press("Enter")
        expect(page.locator("#to-account")).to_have_text("root")
        page.wait_for_selector('#state[data-state="live"]')
        assert cookie_names(page) == SECURE
        page.locator("#rooms a", has_text="general").click()
        enter(page, "from behind")
        expect(page.locator(".message[data-id] .text")).to_have_text(["from behind"])
        # By the WebSocket: nothing else has the page look.
        node.must_post("general", "live")
        expect(page.locator(".message[data-id] .text")).to_have_text(["from behind", "live"])
        page.locator("#rooms a", has_text="ops").click()
        expect(page).to_have_url(f"{url}#/ops")
        open_main_menu(page)
        page.click("#to-team-settings")
        choose_settings(page, "Users")
        expect(page.locator("#users th")).to_contain_text(["root"])
        choose_settings(page, "Cluster")
        expect(page.locator("#members li")).to_have_count(1)
        choose_settings(page, "Rooms")
        page.click("#retention-remove")
        page.click("#confirm-yes")
        expect(page.locator("#retention-status")).to_have_text("The default now applies.")
        page.reload()
        expect(page.locator("#to-account")).to_have_text("root")
        wait_for("posted", lambda: node.texts("general") == ["from behind", "live"], 60)
        open_account(page)
        page.get_by_role("button", name="Log out").click()
        wait_for("logged out", lambda: cookie_names(page) == {}, 60)
        assert outside == []
        page.goto("about:blank")


@pytest.mark.sampled(group="short")
def test_below_a_path_a_message_left_by_the_released_page_waits_for_its_author(
    new_context: NewContext, new_cluster: Callable[..., Cluster], certificate: Certificate
) -> None:
    """Another cluster at / may have been meant."""
    node: Node = new_cluster(1).start()[1]
    with https_proxy(node.url, certificate) as url:
        page = new_context(arguments=trusting(certificate)).pages[0]
        page.goto(f"{url}healthz")
        page.evaluate(
            """() => localStorage.setItem("raft-chat.outbox.k1", JSON.stringify(
                { key: "k1", room: "general", user: "Ada", text: "left",
                  at: Date.now(), state: "sending", tab: "t" }))"""
        )
        page.goto(f"{url}#/general")
        expect(page.locator("#log")).to_contain_text("perhaps for another chat")
        page.fill("#user", "Ada")
        enter(page, "new")
        expect(page.locator(".message[data-id] .text")).to_have_text(["new"])
        assert node.texts("general") == ["new"]
        page.get_by_role("button", name="Try again").click()
        expect(page.locator(".message[data-id] .text")).to_have_text(["new", "left"])
        page.goto("about:blank")


@pytest.mark.sampled(group="short")
def test_a_certificate_of_somebody_else_is_not_taken(new_context: NewContext, certificate: Certificate) -> None:
    """So that the tests above show something."""
    with Cluster(1, *certificate.flags) as cluster:
        cluster[1].start()
        page = new_context().pages[0]
        url = cluster[1].url.replace("http:", "https:")
        wait_for("serving", lambda: "ready on" in cluster[1].output.read_text(), 60)
        with pytest.raises(Exception, match="ERR_CERT_AUTHORITY_INVALID"):
            page.goto(url)


@pytest.mark.sampled(group="short")
def test_the_login_page_learns_the_names_of_the_nodes_for_its_failover(
    new_context: NewContext, certificate: Certificate, new_cluster: Callable[..., Cluster]
) -> None:
    """Without `--domain` the list is empty. `test_failing_hosts.py` has the failover itself."""
    node = new_cluster(1, "--auth", "required").start()[1]
    with https_proxy(node.url, certificate) as url:
        page = new_context(arguments=trusting(certificate)).pages[0]
        page.goto(url)
        stored = "Object.entries(localStorage).find(([name]) => name.endsWith('.nodes'))?.[1]"
        assert wait_for("the stored names", lambda: page.evaluate(stored), 20) == "[]"

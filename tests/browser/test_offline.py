"""The page without its host, and on a laptop that moves between networks."""

from collections.abc import Callable
from contextlib import ExitStack

import pytest
from playwright.sync_api import Page, expect

from tests.browser.device import expect_live, wait_until_kept
from tests.browser.messages import as_ada
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import visit_as
from tests.support.nodes.cluster import Cluster, Node, free_port
from tests.support.nodes.people import PASSWORD, register
from tests.support.stand_ins.proxy import network


def test_borrowed_browser_keeps_its_draft_through_a_reload_without_the_only_server(
    new_context: NewContext, new_cluster: Callable[..., Cluster]
) -> None:
    node = new_cluster(1).start()[1]
    page = new_context(service_workers="allow").pages[0]
    page.add_init_script("localStorage.setItem('raft-chat.borrowed', true)")
    as_ada(page, node)
    wait_until_kept(page)
    page.fill("#message", "from the train")
    node.stop()
    page.context.new_cdp_session(page).send("Network.clearBrowserCache")
    page.reload()
    expect(page.locator("#state-text")).to_contain_text("Offline")
    expect(page.locator("#message")).to_have_value("from the train")
    page.press("#message", "Enter")
    expect(page.locator("#notice")).to_contain_text("Your text is kept")
    expect(page.locator("#user")).to_be_hidden()
    page.fill("#message", "from the tunnel")
    page.reload()
    for opener, dialog in (("#switch", "#switcher"), ("#emoji", ".emoji-picker")):
        page.click(opener)
        expect(page.locator(dialog)).to_be_visible()
        page.keyboard.press("Escape")
    page.click("#to-create")
    expect(page.locator("#notice")).to_contain_text("could not be loaded, because no server answers")
    page.click("#send")
    expect(page.locator("#notice")).to_contain_text("Your text is kept")
    node.start()
    expect(page.locator("#notice")).to_contain_text("still a draft")
    expect(page.locator("#to-account")).to_have_text("Ada")
    page.press("#message", "Enter")
    expect(page.locator(".message[data-id] .text")).to_have_text(["from the tunnel"])
    expect(page.locator("#notice")).to_be_empty()
    assert node.history("general")[0]["User"] == "Ada"
    page.click("#to-create")
    expect(page.locator("#create-name")).to_be_visible()


@pytest.mark.sampled(group="medium")
def test_page_that_was_opened_offline_loads_when_a_server_answers_again(
    new_context: NewContext, new_cluster: Callable[..., Cluster]
) -> None:
    node = new_cluster(1).start()[1]
    register(node, "Ada")
    page = visit_as(new_context().pages[0], node, "Ada")
    node.stop()
    expect(page.locator("#state")).not_to_have_attribute("data-state", "live")
    page.evaluate("location.hash = '#//notifications'")
    expect(page.locator("#notifications-page")).to_contain_text("no server answers")
    node.start()
    expect_live(page)
    expect(page.locator("#notifications-page form").first).to_be_visible()
    expect(page.get_by_role("button", name="Try again")).to_have_count(0)


@pytest.mark.deep
def test_the_login_fails_over_with_and_without_a_reload(
    new_context: NewContext, new_cluster: Callable[..., Cluster]
) -> None:
    cluster = new_cluster(3, "--auth", "required")
    for node in cluster:
        node.command = [*node.command, "--public-urls", ",".join(each.url for each in cluster)]
    home = cluster.start().followers()[0]
    register(home, "ada", Role="admin")
    pages = [new_context(service_workers="allow").pages[0] for _ in range(2)]
    for page in pages:
        page.goto(home.url)
        wait_until_kept(page)
    home.kill()
    pages[1].reload()
    for page in pages:
        page.fill("#login-user", "ada")
        page.fill("#login-password", PASSWORD)
        page.keyboard.press("Enter")
        expect(page.locator("#to-account")).to_have_text("ada")
        expect_live(page)


def split_dns(port: int) -> tuple[str, str]:
    """Return a URL whose name has two addresses, and the argument by which Chromium takes one of them for public."""
    return f"http://localhost:{port}/", f"--ip-address-space-overrides=[::1]:{port}=public,127.0.0.1:{port}=local"


def at_public_address(node: Node, port: int) -> ExitStack:
    """Serve the node at the address that `split_dns` calls public, until the returned context ends."""
    serving = ExitStack()
    try:
        serving.enter_context(network(node.url, "::1", port))
    except OSError:
        pytest.skip("there is no IPv6 loopback")
    return serving


def accept_reload(page: Page) -> None:
    """Wait for the offer to reload a page whose socket is blocked, take it, and expect a connection."""
    reload = page.locator("#state").get_by_role("button", name="Reload")
    expect(reload.or_(page.locator("#state[data-state=live]"))).to_be_attached(timeout=60_000)
    if not reload.count():
        pytest.skip("this Chromium does not block the socket")
    reload.click()
    expect_live(page)


@pytest.mark.sampled(group="medium")
@pytest.mark.parametrize("service_workers", ["allow", pytest.param("block", marks=pytest.mark.deep)])
def test_split_dns_does_not_leave_the_page_offline(new_context: NewContext, node: Node, service_workers: str) -> None:
    port = free_port()
    url, spaces = split_dns(port)
    kept_open, reopened = (new_context(arguments=[spaces], service_workers=service_workers).pages[0] for _ in range(2))
    with at_public_address(node, port):
        for page in (kept_open, reopened):
            page.goto(url)
            expect_live(page)
            if service_workers == "allow":
                wait_until_kept(page)
        kept_open.fill("#message", "a draft")
        reopened.goto("about:blank")
    with network(node.url, "127.0.0.1", port):
        reopened.goto(url)
        expect_live(reopened)
        accept_reload(kept_open)
        expect(kept_open.locator("#message")).to_have_value("a draft")
        # The cure lasts: the next load's first socket opens.
        sockets: list[object] = []
        reopened.on("websocket", lambda socket: sockets.append(socket))
        reopened.reload()
        expect_live(reopened)
        assert len(sockets) == 1


@pytest.mark.deep
def test_split_dns_recovers_if_only_the_login_was_seen_at_the_public_address(
    new_context: NewContext, new_cluster: Callable[..., Cluster]
) -> None:
    node, port = new_cluster(1, "--auth", "required").start()[1], free_port()
    register(node, "ada", Role="admin")
    url, spaces = split_dns(port)
    page = new_context(arguments=[spaces], service_workers="allow").pages[0]
    with at_public_address(node, port):
        page.goto(url)
        wait_until_kept(page)
        page.goto("about:blank")
    with network(node.url, "127.0.0.1", port):
        page.goto(url)
        page.fill("#login-user", "ada")
        page.fill("#login-password", PASSWORD)
        page.keyboard.press("Enter")
        accept_reload(page)


@pytest.mark.sampled(group="medium")
@pytest.mark.parametrize("fault", ["stopped", "hanging"])
def test_inbox_shows_the_mention_that_it_counts_while_no_server_answers(
    new_context: NewContext, new_cluster: Callable[..., Cluster], fault: str
) -> None:
    node = new_cluster(1).start()[1]
    page = as_ada(new_context().pages[0], node)
    with page.expect_request_finished(lambda request: "/assets/page." in request.url):
        node.must_post("ops", "@Ada the disk is full")
    expect(page.locator("#to-inbox .unread")).to_have_text("1")
    if fault == "stopped":
        node.stop()
    else:
        page.route("**/me/inbox?*", lambda route: None)
    page.click("#to-inbox")
    expect(page.locator("#inbox .message")).to_contain_text("the disk is full")
    expect(page.locator("#inbox .why")).to_have_text("mentions you")
    if fault == "stopped":
        node.start()
        expect(page.locator("#inbox-status")).to_have_text("", timeout=60_000)
        expect(page.locator("#inbox .conversation")).to_have_count(1)

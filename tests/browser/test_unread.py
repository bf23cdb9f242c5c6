"""Read marks and counts follow an account to every browser and node; a guest's stay in the browser."""

from __future__ import annotations

import json
from collections.abc import Callable
from urllib.parse import urlsplit

import httpx2
import pytest
from playwright.sync_api import expect

from tests.browser.timed import AGREED_AFTER_FAILURE_S, AGREED_S, OPS, logged_in, read_in_two_browsers, wait_unread
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import QUIET_START, open_main_menu, visit
from tests.support.nodes.cluster import Cluster, Node
from tests.support.nodes.people import register, token_of
from tests.support.nodes.posting import post_all
from tests.support.stand_ins.proxy import network
from tests.support.timing import on_a_slow_machine


def test_counts_survive_a_reload_and_a_room_opens_at_its_first_unread(new_context: NewContext, node: Node) -> None:
    register(node, "zoe")
    node.must_post("general", "hello")
    guest = visit(new_context().pages[0], node)
    guest.goto("about:blank")
    node.must_post("ops", "the first")
    post_all(node, [("ops", "Ada", f"number {n}") for n in range(349)])
    gone = node.must_post("ops", "to be deleted")
    # The visit as a guest before the login must not mark anything as read for the account.
    pages = visit(guest, node), logged_in(visit(new_context().pages[0], node), node)
    for page in pages:
        wait_unread(page, 351)
    httpx2.delete(f"{node.url}/rooms/ops/messages/{gone}").raise_for_status()
    paths: list[str] = []
    for page in pages:
        wait_unread(page, 350)
        page.on("request", lambda request: request.method == "GET" and paths.append(urlsplit(request.url).path))
        paths.clear()
        page.add_init_script(QUIET_START)
        page.reload()
        page.wait_for_selector('#state[data-state="live"]')
        wait_unread(page, 350)
        assert [path for path in paths if "/rooms" in path or path == "/me/start"] == ["/me/start"]
        page.click(OPS)
        expect(page.locator(".divider")).to_be_in_viewport()
        expect(page.locator(".divider ~ .message .text").first).to_have_text("the first")
        expect(page.locator(OPS)).not_to_have_attribute("data-unread", "350")
        assert int(page.locator(OPS).get_attribute("data-unread") or 0) > 300
        page.click("#newest")
        wait_unread(page, 0)


@pytest.mark.sampled(group="medium")
def test_old_and_unsent_marks_reach_the_cluster_and_a_new_role_shows(new_context: NewContext, node: Node) -> None:
    register(node, "zoe")
    register(node, "root", Role="admin")
    ids = [node.must_post("ops", f"number {n}") for n in range(4)]
    other = logged_in(new_context().pages[0], node)
    wait_unread(other, 4)

    seen = {"name": "raft-chat.seen", "value": json.dumps({"epoch": 0, "from": 1, "rooms": [["ops", ids[0]]]})}
    context = new_context(storage_state={"origins": [{"origin": node.url, "localStorage": [seen]}]})
    page = logged_in(context.pages[0], node)
    wait_unread(other, 3)

    page.evaluate("""() => {
      const works = fetch;
      window.fetch = (url, options) => (options.method === "PUT" ? Promise.reject(new Error()) : works(url, options));
      const { send } = WebSocket.prototype;
      WebSocket.prototype.send = function (frame) {
        if (!JSON.parse(frame).Read) send.call(this, frame);
      };
    }""")
    page.click(OPS)
    wait_unread(page, 0)
    page.close()
    wait_unread(other, 3)
    visit(context.new_page(), node, "/#/general")
    wait_unread(other, 0)

    root = {"Authorization": f"Bearer {token_of(node, 'root')}"}
    httpx2.put(f"{node.url}/users/zoe/role", json={"Role": "admin"}, headers=root).raise_for_status()
    node.must_post("ops", "follows the role on the stream")
    wait_unread(other, 1)
    open_main_menu(other)
    expect(other.locator("#to-team-settings")).to_be_visible()


@pytest.mark.sampled(group="short")
def test_a_dead_connection_shows_after_twelve_seconds(new_context: NewContext, node: Node) -> None:
    with network(node.url) as between:
        page = new_context().pages[0]
        page.clock.install()
        page.goto(between.url)
        page.wait_for_selector('#state[data-state="live"]')
        between.forget()
        node.kill()
        page.clock.fast_forward(12_000)
        expect(page.locator("#state")).not_to_have_attribute("data-state", "live")


@pytest.mark.sampled(group="long")
def test_two_browsers_agree_soon_also_when_a_node_is_killed(
    new_context: NewContext, new_cluster: Callable[..., Cluster]
) -> None:
    usual_s, *failed_s = read_in_two_browsers(new_context, new_cluster)
    assert usual_s < on_a_slow_machine(AGREED_S)
    assert max(failed_s) < on_a_slow_machine(AGREED_AFTER_FAILURE_S)

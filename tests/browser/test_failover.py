"""The web client of a cluster that loses its leader or its majority: what it says, shows and sends by itself.

RAFTCHAT_TEST_OFFLINE_S says for how long a browser is without network (1).
"""

from __future__ import annotations

import os
import time
from collections.abc import Callable

import pytest
from playwright.sync_api import Page, expect

from tests.browser.refusals import refuse_posts
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import visit
from tests.support.nodes.cluster import Cluster, Node
from tests.support.stand_ins.proxy import network
from tests.support.waiting import wait_for

EACH = 50
OFFLINE_S = float(os.environ.get("RAFTCHAT_TEST_OFFLINE_S", "1"))


def enter(page: Page, text: str) -> None:
    page.fill("#user", "Ada")
    page.fill("#message", text)
    page.press("#message", "Enter")


@pytest.mark.sampled(1)
@pytest.mark.parametrize(("code", "retryable"), [("no_leader", True), ("outcome_unknown", False)])
def test_a_post_that_did_not_get_through_is_tried_again_under_its_key(
    page: Page, node: Node, code: str, retryable: bool
) -> None:
    said = refuse_posts(page, code, retryable=retryable, times=3)
    enter(page, "hello")
    expect(page.locator("#message")).to_have_value("")
    expect(page.locator(".pending.sending .why")).to_contain_text("Trying again.")
    expect(page.locator(".pending")).to_have_count(0)
    expect(page.locator(".message .text")).to_have_text(["hello"])
    assert [text for text, _ in said] == ["hello"] * 4
    assert len({key for _, key in said}) == 1
    assert node.texts("general") == ["hello"]


@pytest.mark.sampled(group="medium")
def test_a_post_that_is_refused_stays_with_its_reason_until_it_is_sent_or_discarded(page: Page, node: Node) -> None:
    said = refuse_posts(page, "some_code", status=422, retryable=False, times=3)
    enter(page, "one")
    enter(page, "two")
    expect(page.locator(".pending.failed .why")).to_have_text(["Not sent. for engineers"] * 2)
    page.reload()
    expect(page.locator(".pending.failed .text")).to_have_text(["one", "two"])
    page.locator(".pending", has_text="two").get_by_role("button", name="Discard").click()
    page.click("#confirm-yes")
    expect(page.locator(".pending .text")).to_have_text(["one"])
    page.get_by_role("button", name="Try again").click()
    expect(page.locator(".pending.failed")).to_have_count(1)
    page.get_by_role("button", name="Try again").click()
    expect(page.locator(".pending")).to_have_count(0)
    assert node.texts("general") == ["one"]
    assert len({key for text, key in said if text == "one"}) == 1


@pytest.mark.sampled(group="short")
def test_what_waits_to_be_sent_can_be_taken_back_with_a_word_that_it_may_have_got_through(page: Page) -> None:
    refuse_posts(page, "outcome_unknown", retryable=False, times=1000)
    enter(page, "one")
    enter(page, "two")
    waits = page.locator(".pending.sending")
    waits.filter(has_text="one").get_by_role("button", name="Discard").click()
    expect(page.locator("#confirm-explain")).to_contain_text("may already have been sent")
    page.locator("#confirm-no").click()
    expect(waits).to_have_count(2)
    # What was never tried has not got through.
    waits.filter(has_text="two").get_by_role("button", name="Discard").click()
    expect(page.locator("#confirm-explain")).to_have_text("This cannot be undone.")
    page.click("#confirm-yes")
    expect(waits).to_have_count(1)
    waits.get_by_role("button", name="Discard").click()
    page.locator("#confirm-yes").click()
    expect(waits).to_have_count(0)
    page.reload()
    expect(page.locator("#state")).to_have_attribute("data-state", "live")
    expect(page.locator(".message")).to_have_count(0)


def test_what_is_not_sent_yet_survives_a_reload_and_the_end_of_the_node(page: Page, node: Node) -> None:
    node.stop()
    expect(page.locator("#state")).to_have_attribute("data-state", "closed")
    expect(page.locator("#state-text")).to_contain_text("Offline")
    for text in ("one", "two", "three"):
        enter(page, text)
    expect(page.locator(".pending.sending .text")).to_have_text(["one", "two", "three"])
    node.start()
    node.wait_ready()
    page.reload()
    expect(page.locator(".message .text")).to_have_text(["one", "two", "three"])
    expect(page.locator(".pending")).to_have_count(0, timeout=20_000)
    assert node.texts("general") == ["one", "two", "three"]


@pytest.mark.sampled(group="short")
def test_a_browser_that_was_offline_comes_back_by_itself(new_context: NewContext, node: Node) -> None:
    context = new_context()
    page = visit(context.pages[0], node)
    enter(page, "before")
    expect(page.locator(".message[data-id] .text")).to_have_text(["before"])
    context.set_offline(True)
    expect(page.locator("#state-text")).to_contain_text("Offline")
    enter(page, "written offline")
    expect(page.locator(".pending .why")).to_contain_text("Trying again")
    node.must_post("general", "meanwhile")
    context.set_offline(False)
    expect(page.locator(".pending")).to_have_count(0, timeout=20_000)
    expect(page.locator(".message[data-id]")).to_have_count(3)
    expect(page.locator("#state-text")).to_have_text("Live")
    assert [text for _, text in shown(page)] == node.texts("general")


@pytest.mark.sampled(group="short")
def test_a_connection_that_died_while_the_browser_was_offline_is_not_believed(
    new_context: NewContext, node: Node
) -> None:
    """The page waited for it to be silent for a minute."""
    with network(node.url) as between:
        context = new_context()
        page = context.pages[0]
        page.goto(between.url)
        page.wait_for_selector('#state[data-state="live"]')
        context.set_offline(True)
        between.forget()
        node.must_post("general", "meanwhile")
        time.sleep(OFFLINE_S)
        context.set_offline(False)
        expect(page.locator(".message[data-id] .text")).to_have_text(["meanwhile"])
        node.must_post("general", "after")
        expect(page.locator(".message[data-id] .text")).to_have_text(["meanwhile", "after"])


def shown(page: Page) -> list[tuple[int, str]]:
    found = page.locator(".message[data-id]").evaluate_all(
        "rows => rows.map(row => [Number(row.dataset.id), row.querySelector('.text').textContent])"
    )
    return [(int(id), text) for id, text in found]


@pytest.mark.sampled(group="long")
def test_the_leader_dies_while_two_tabs_send_a_hundred_messages(new_context: NewContext, three_nodes: Cluster) -> None:
    """Both show each once, in the order of every node."""
    leader = three_nodes.leader()
    node = three_nodes.followers()[0]
    first = visit(new_context().pages[0], node)
    second = visit(first.context.new_page(), node)
    for page, name in ((first, "a"), (second, "b")):
        page.fill("#user", name)
    send = """([name, from, to]) => {
      const text = document.getElementById("message");
      for (let n = from; n < to; n++) {
        text.value = `${name} ${n}`;
        text.dispatchEvent(new InputEvent("input", { bubbles: true }));
        document.getElementById("composer").requestSubmit();
      }
    }"""
    for page, name in ((first, "a"), (second, "b")):
        page.evaluate(send, [name, 0, EACH // 2])
    expect(first.locator(".message[data-id]").nth(4)).to_be_visible()
    leader.kill()
    for page, name in ((first, "a"), (second, "b")):
        page.evaluate(send, [name, EACH // 2, EACH])
    for page in (first, second):
        expect(page.locator(".message[data-id]")).to_have_count(2 * EACH, timeout=40_000)
        expect(page.locator(".pending")).to_have_count(0, timeout=20_000)
    leader.start()
    leader.wait_ready()
    history = [(message["ID"], message["Message"]) for message in node.history("general")]
    for name in ("a", "b"):
        assert [text for _, text in history if text.startswith(name)] == [f"{name} {n}" for n in range(EACH)]
    for other in three_nodes:
        at = [(message["ID"], message["Message"]) for message in other.history("general")]
        assert at == history
    assert shown(first) == history
    assert shown(second) == history


@pytest.mark.sampled(group="medium")
def test_without_a_majority_the_page_shows_history_says_so_and_recovers(
    new_context: NewContext, three_nodes: Cluster
) -> None:
    node, *others = three_nodes.nodes
    posted = others[0].must_post("general", "history")
    node.get("/rooms/general", min_index=posted)
    for other in others:
        other.kill()
    page = new_context().pages[0]
    page.goto(node.url)
    expect(page.locator(".message .text")).to_have_text(["history"])
    expect(page.locator("#rooms .name")).to_have_text(["general"])
    expect(page.locator("#state-text")).to_have_text("Reconnecting. Your messages will be sent.")
    enter(page, "as soon as it can be")
    expect(page.locator(".pending.sending")).to_have_count(1)
    others[0].start()
    expect(page.locator("#state-text")).to_have_text("Live", timeout=30_000)
    expect(page.locator(".pending")).to_have_count(0, timeout=30_000)
    expect(page.locator(".message .text")).to_have_text(["history", "as soon as it can be"])


@pytest.mark.sampled(group="medium")
def test_when_its_own_node_dies_the_page_goes_on_at_another(
    new_context: NewContext, new_cluster: Callable[..., Cluster]
) -> None:
    cluster = new_cluster(3)
    for node in cluster:
        node.command = [*node.command, "--public-urls", ",".join(each.url for each in cluster)]
    cluster.start()
    home, *others = cluster.nodes
    page = visit(new_context().pages[0], home)
    enter(page, "before")
    expect(page.locator(".message .text")).to_have_text(["before"])
    home.kill()
    enter(page, "meanwhile")
    expect(page.locator("#state-text")).to_contain_text("on another server", timeout=30_000)
    expect(page.locator("#state")).to_have_attribute("data-state", "live", timeout=30_000)
    expect(page.locator(".pending")).to_have_count(0, timeout=30_000)
    wait_for("an answer", lambda: others[0].post("general", "from elsewhere").status_code == 201, 60)
    expect(page.locator(".message .text")).to_have_text(["before", "meanwhile", "from elsewhere"])
    assert others[1].texts("general") == ["before", "meanwhile", "from elsewhere"]

"""A room's settings in the page: privacy, its own retention, its end; and why not, for who may not. All by keyboard."""

from __future__ import annotations

from collections.abc import Callable
from urllib.parse import quote

import httpx2
import pytest
from playwright.sync_api import Locator, Page, expect

from tests.browser.dialogs import agree, press, settings
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import enter, log_in, open_room, room_link, visit
from tests.support.nodes.cluster import Cluster, Node
from tests.support.nodes.people import register, token_of
from tests.support.waiting import wait_for

# What the dialog asks again by itself, every 3 s, is not what is to show a change at once.
NEVER_AGAIN = """
  const real = window.setTimeout;
  window.refusedTimers = 0;
  window.setTimeout = (call, delay, ...given) => {
    if (delay !== 3000) return real(call, delay, ...given);
    window.refusedTimers += 1;
    return 0;
  };
"""


def lock(page: Page, room: str) -> Locator:
    return room_link(page, room).locator(".lock")


def headers(node: Node, user: str) -> dict[str, str]:
    return {"Authorization": f"Bearer {token_of(node, user)}"}


@pytest.mark.sampled(group="longest")
def test_an_owner_makes_a_room_private_and_open_again_and_others_see_it(
    new_context: NewContext, three_nodes: Cluster
) -> None:
    node, others, third = three_nodes[1], three_nodes[2], three_nodes[3]
    for name in ("root", "Ada", "Bob"):
        register(node, name, **({"Role": "admin"} if name == "root" else {}))
    ada, bob, guest = (new_context().pages[0] for _ in range(3))
    visit(ada, node)
    bob.add_init_script(NEVER_AGAIN)
    visit(bob, others)
    visit(guest, third)
    log_in(ada, node, "Ada")
    log_in(bob, others, "Bob")
    for page in (ada, bob, guest):
        open_room(page, "board")
        expect(page.locator("#title")).to_have_text("board")

    dialog = settings(ada)
    expect(dialog.locator("#settings-close")).to_be_focused()
    ada.keyboard.press("Escape")
    expect(dialog).to_be_hidden()
    expect(ada.locator("#to-settings")).to_be_focused()
    ada.locator("#scroll").focus()
    ada.keyboard.press("Shift+Tab")
    expect(ada.locator("#to-settings")).to_be_focused()
    settings(ada)
    press(dialog.get_by_role("button", name="Make private"))
    expect(ada.locator("#confirm-question")).to_have_text("Make board private?")
    agree(ada)
    expect(dialog.locator("#settings-status")).to_have_text("board is now private.")
    expect(dialog.locator("#settings-about")).to_contain_text("you are an owner")
    expect(lock(ada, "board")).to_be_visible()

    # Its members are let in where they always are, and the dialog below is there again after that.
    press(dialog.get_by_role("button", name="Members"))
    members = ada.get_by_role("dialog", name="Members of board")
    members.get_by_label("Add a person").fill("Bob")
    members.get_by_label("Add a person").press("Enter")
    expect(members.locator("li .name")).to_have_text(["Ada", "Bob"])
    ada.keyboard.press("Escape")
    expect(members).to_be_hidden()
    expect(dialog.get_by_role("button", name="Members")).to_be_focused()
    expect(lock(bob, "board")).to_be_visible()
    enter(guest, "hello?", "guest")
    expect(guest.locator("#log")).to_contain_text("private room, and you are not in it")
    press(guest.get_by_role("button", name="discard"))
    agree(guest)

    # With something in it, it stays private, and that is said. Retention takes it out, which the dialog finds.
    posted = httpx2.post(f"{node.url}/rooms/board", json={"Message": "between us"}, headers=headers(node, "Ada"))
    assert posted.status_code == 201
    expect(bob.locator("#log")).to_contain_text("between us")
    opens = dialog.get_by_role("button", name="Make public")
    expect(dialog.locator("#settings-privacy-why")).to_contain_text("Private messages stay private")
    expect(opens).to_be_disabled()
    # Owners may set limits, but not beyond the cluster's.
    cluster = httpx2.put(f"{node.url}/retention", json={"MaxAge": "30d"}, headers=headers(node, "root"))
    assert cluster.status_code == 200
    press(dialog.get_by_role("button", name="Edit limits"))
    dialog.get_by_label("Keep messages for", exact=True).fill("60")
    press(dialog.get_by_role("button", name="Preview"))
    expect(dialog.locator("#room-retention-MaxAge-note")).to_contain_text("longer than the default")
    dialog.get_by_label("Keep messages for: unit").select_option("seconds")
    dialog.get_by_label("Keep messages for", exact=True).fill("1")
    dialog.get_by_label("Keep messages for", exact=True).press("Enter")
    agree(ada)
    expect(dialog.locator("#room-retention-status")).to_have_text("Saved.")
    expect(opens).to_be_enabled(timeout=60_000)

    # Bob has the dialog open too, and is told that it is for owners; then the room is everybody's while he looks.
    theirs = settings(bob)
    expect(theirs.locator("#settings-more")).to_have_text("Owners and administrators can change more settings.")
    expect(theirs.locator("#settings-facts button")).to_have_text(["Add a topic", "Members", "Webhooks"])
    expect(theirs.get_by_role("button", name="Edit limits")).to_have_count(0)
    # Or NEVER_AGAIN no longer knows how often the dialog asks, and what follows shows nothing.
    assert bob.evaluate("refusedTimers") > 0
    press(opens)
    expect(ada.locator("#confirm-no")).to_be_focused()
    agree(ada)
    expect(dialog.locator("#settings-status")).to_have_text("board is now public.")
    expect(lock(ada, "board")).to_have_count(0)
    expect(lock(bob, "board")).to_have_count(0)
    expect(bob.locator("#to-members")).to_be_hidden()
    expect(theirs.locator("#settings-about")).not_to_contain_text("Private room")
    expect(bob.locator("#room-page")).not_to_contain_text("do not have access")
    expect(bob.locator("#log")).not_to_contain_text("between us")
    bob.keyboard.press("Escape")
    enter(guest, "here at last", "guest")
    expect(bob.locator("#log")).to_contain_text("here at last")


@pytest.mark.sampled(group="long")
def test_a_room_in_use_that_an_administrator_closes_and_opens_again(new_context: NewContext, node: Node) -> None:
    """Whoever had lost it sees it again at once, without a reload."""
    for name in ("root", "Ada"):
        register(node, name, **({"Role": "admin"} if name == "root" else {}))
    node.must_post("hall", "said in public")
    guest = visit(new_context().pages[0], node, "/#/hall")
    expect(guest.locator("#log")).to_contain_text("said in public")
    ada = visit(new_context().pages[0], node, "/#/hall")
    log_in(ada, node, "Ada")
    ada.goto(f"{node.url}/#/hall")
    dialog = settings(ada)
    expect(dialog.locator("#settings-more")).to_have_text("Owners and administrators can change more settings.")
    expect(dialog.locator("#settings-facts button")).to_have_text(["Add a topic", "Show owners", "Webhooks"])
    ada.keyboard.press("Escape")
    expect(ada.locator("#to-settings")).to_be_focused()

    root = visit(new_context().pages[0], node)
    log_in(root, node, "root")
    root.goto(f"{node.url}/#/hall")
    dialog = settings(root)
    press(dialog.get_by_role("button", name="Make private"))
    agree(root)
    expect(guest.locator("#room-page")).to_contain_text("do not have access")
    press(dialog.get_by_role("button", name="Edit limits"))
    dialog.get_by_label("Keep messages for: unit").select_option("seconds")
    dialog.get_by_label("Keep messages for", exact=True).fill("1")
    dialog.get_by_label("Keep messages for", exact=True).press("Enter")
    agree(root)
    opens = dialog.get_by_role("button", name="Make public")
    expect(opens).to_be_enabled(timeout=60_000)
    press(opens)
    agree(root)
    expect(guest.locator("#room-page")).not_to_contain_text("do not have access")
    expect(guest.locator("#rooms li", has_text="hall")).to_be_visible()
    enter(guest, "all of us again", "guest")
    expect(root.locator("#log")).to_contain_text("all of us again")
    assert root.evaluate("typeof attacked") == "undefined"


def test_a_rooms_own_policy_is_tried_set_and_taken_away_and_the_room_removed(page: Page, node: Node) -> None:
    """By a guest on the node's own machine, as there is no administrator; in a room whose name is hostile."""
    name = "<img src=x onerror=attacked=1>"
    segment = quote(name, safe="")
    path = f"/rooms/{segment}"
    for n in range(5):
        node.must_post(segment, f"x {n}")
    node.must_post("other", "stays")
    open_room(page, name)
    expect(page.locator("#log")).to_contain_text("x 4")
    dialog = settings(page)
    expect(dialog.locator("#settings-title")).to_have_text(f"Settings for {name}")
    expect(dialog.locator("#settings-about")).to_contain_text("5 messages")
    # A guest owns nothing, whatever else may be done from here.
    expect(dialog.locator("#settings-privacy-why")).to_have_text("You need to log in to do this.")
    expect(dialog.get_by_role("link", name="Log in")).to_be_visible()
    expect(dialog.get_by_role("textbox")).to_have_count(0)
    press(dialog.get_by_role("button", name="Edit limits"))
    dialog.get_by_label("Message limit").fill("2")
    press(dialog.get_by_role("button", name="Preview"))
    expect(dialog.locator("#room-retention-goes")).to_contain_text("3 messages")
    expect(dialog.locator("#room-retention-goes a")).to_have_text(name)
    expect(dialog.locator("#room-retention-goes a")).to_be_in_viewport()
    expect(dialog.get_by_role("button", name="Preview")).to_be_focused()
    assert node.get(f"{path}/retention").json()["MaxMessages"] is None
    press(dialog.get_by_role("button", name="Save", exact=True))
    expect(page.locator("#confirm-question")).to_have_text(f"Save these limits for {name}?")
    expect(page.locator("#confirm-explain")).to_contain_text("3 messages")
    agree(page)
    expect(dialog.locator("#room-retention-status")).to_have_text("Saved.")
    expect(dialog.get_by_role("button", name="Save", exact=True)).to_be_focused()
    assert node.get(f"{path}/retention").json()["MaxMessages"] == 2
    wait_for("retention", lambda: node.texts(segment) == ["x 3", "x 4"], 60)
    expect(dialog.locator("#settings-about")).to_contain_text("2 messages")
    dialog.get_by_label("Keep messages for", exact=True).fill("a while")
    press(dialog.get_by_role("button", name="Save", exact=True))
    expect(dialog.locator("#room-retention-MaxAge-note")).to_contain_text("Enter a number")
    assert httpx2.put(f"{node.url}/retention", json={"MaxAge": "30d"}).status_code == 200
    press(dialog.get_by_role("button", name="Use default"))
    agree(page)
    expect(dialog.locator("#room-retention-status")).to_have_text("The default now applies.")
    expect(dialog.locator("#room-retention-cluster")).to_have_text(
        "The default retention period applies here: 30 days."
    )
    expect(dialog.get_by_label("Message limit")).to_have_value("")
    assert node.get(f"{path}/retention").json()["MaxMessages"] is None

    press(dialog.get_by_role("button", name="Delete room"))
    expect(page.locator("#confirm-no")).to_be_focused()
    press(page.locator("#confirm-no"))
    expect(page.locator("#confirm")).to_be_hidden()
    # After a failure, the focus is still on the button.
    page.route(f"**{path}/trash", lambda route: route.abort(), times=1)
    press(dialog.locator("#settings-remove"))
    agree(page)
    expect(dialog.locator("#settings-status")).to_have_class("status-line bad")
    expect(dialog.locator("#settings-remove")).to_be_focused()
    assert node.texts(segment) == ["x 3", "x 4"]
    press(dialog.get_by_role("button", name="Delete room"))
    # Cancelled, and asked again in the same moment: what is answered then is the new question.
    page.evaluate("for (const id of ['confirm-no', 'settings-remove']) document.getElementById(id).click()")
    expect(page.locator("#confirm-explain")).to_contain_text("2 messages")
    agree(page)
    expect(dialog).to_be_hidden()
    expect(page.locator("#title")).to_have_text("other")
    expect(page.locator("#message")).to_be_focused()
    assert node.get("/rooms").json() == ["other"]
    assert page.evaluate("typeof attacked") == "undefined"

    # Once there is an administrator, the same guest is told so, and is led to where to log in.
    register(node, "root", Role="admin")
    settings(page)
    for why in ("privacy", "remove"):
        expect(dialog.locator(f"#settings-{why}-why")).to_have_text("You need to log in to do this.")
    expect(dialog.locator("#room-retention-why")).to_have_text("You need to log in to do this.")
    dialog.get_by_role("link", name="Log in").press("Enter")
    expect(dialog).to_be_hidden()
    expect(page.locator("#login")).to_be_visible()


@pytest.mark.sampled(group="short")
def test_without_logins_that_count_nothing_is_private_and_that_is_said(
    new_context: NewContext, new_cluster: Callable[..., Cluster]
) -> None:
    node = new_cluster(1, "--auth", "open").start()[1]
    page = visit(new_context().pages[0], node, "/#/lobby")
    dialog = settings(page)
    expect(dialog.locator("#settings-privacy-why")).to_contain_text("anyone can use any name")
    expect(dialog.get_by_role("button", name="Make private")).to_have_count(0)
    # From the node's own machine the rest is to be had all the same.
    expect(dialog.get_by_role("button", name="Delete room")).to_be_enabled()
    # Through a proxy it is not.
    page.keyboard.press("Escape")
    page.set_extra_http_headers({"X-Forwarded-For": "10.1.1.1"})
    settings(page)
    expect(dialog.locator("#settings-remove-why")).to_contain_text("not set up yet")
    expect(dialog.get_by_role("button", name="Delete room")).to_have_count(0)

"""A tab gets the rooms and people that it shows, and no others."""

from __future__ import annotations

import pytest
from playwright.sync_api import expect

from raftchat.client import SyncClient
from tests.browser.messages import as_ada
from tests.support.browser.page import open_room, received_frames, room_link
from tests.support.nodes.people import device, register, token_of
from tests.support.waiting import wait_for


def test_a_tab_gets_only_what_it_shows(new_context, node):
    for name in ("Ben", "Cy"):
        register(node, name)
    page = new_context().pages[0]
    frames, ben = received_frames(page), device(node, "Ben")

    def say(room, text):
        return ben("POST", f"/rooms/{room}", Message=text).json()["ID"]

    def heard(name, field):
        return [frame[name][field] for frame in frames if name in frame]

    as_ada(page, node)
    ada = device(node, "Ada")
    ada("PUT", "/rooms/general", Create=True)
    ada("PUT", "/me/rooms/general", Starred=True)
    for room in ("ops", "sales"):
        say(room, "first")
        say(room, "unheard")
    with SyncClient([node.url], token=token_of(node, "Cy")) as cy, cy.stream(presence=True):
        say("general", "hello")
        expect(page.locator("#log .text")).to_have_text(["hello"])
        assert heard("Post", "Message") == ["first", "first", "hello"]
        wait_for("Cy is online", lambda: {"User": "Cy"} in ada("GET", "/me/presence").json())
        assert not any(heard("Present", "Online"))
        page.goto(f"{node.url}/#//people")
        expect(page.locator("#people li", has_text="Cy").locator(".face.online")).to_be_visible()

    open_room(page, "ops")
    say("ops", "while it is open")
    expect(page.locator("#log .text")).to_have_text(["first", "unheard", "while it is open"])

    open_room(page, "general")
    say("sales", "@Ada look")
    expect(room_link(page, "sales")).to_have_attribute("data-unread", "3")
    page.reload()
    expect(room_link(page, "sales")).to_have_attribute("data-unread", "3")
    say("sales", "after the reload")
    expect(room_link(page, "sales")).to_have_attribute("data-unread", "4")


@pytest.mark.sampled(group="short")
def test_a_room_that_is_deleted_past_the_trash_leaves_an_open_tab(new_context, node):
    page = new_context().pages[0]
    for room in ("ops", "sales"):
        node.must_post(room, "old")
    as_ada(page, node)
    open_room(page, "ops")
    expect(page.locator("#log .text")).to_have_text(["old"])
    expect(room_link(page, "sales")).to_have_count(1)
    with SyncClient([node.url]) as admin:
        for room in ("ops", "sales"):
            admin.delete_room(room)
    node.must_post("ops", "new")
    expect(page.locator("#log .text")).to_have_text(["new"])
    expect(room_link(page, "sales")).to_have_count(0)

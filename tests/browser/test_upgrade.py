"""The page in a cluster that still has a node of version 0.1.0, which would halt at a read mark."""

import pytest
from playwright.sync_api import expect

from tests.support import released
from tests.support.browser.page import create_room, enter, log_in, open_room, room_link
from tests.support.nodes.people import register
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.deep, pytest.mark.timeout(600)]


def test_marks_wait_in_the_browser_until_the_last_node_is_upgraded(new_context, new_cluster):
    cluster = new_cluster(3)
    new, old = cluster[1], cluster[3]
    upgraded, old.command = old.command, [*released.FIRST.command(), *old.command[1:]]
    cluster.start()
    register(new, "zoe")
    page = new_context().pages[0]
    log_in(page, new, "zoe")
    create_room(page, "plans")
    enter(page, "hello")
    wait_for("posted", lambda: old.texts("plans") == ["hello"], 30)
    last = old.must_post("ops", "news")
    expect(room_link(page, "ops")).to_have_attribute("data-unread", "1")
    open_room(page, "ops")
    expect(room_link(page, "ops")).not_to_have_attribute("data-unread", "1")
    open_room(page, "plans")
    assert old.texts("ops") == ["news"]

    assert old.stop() == 0
    old.command = upgraded
    old.start()
    wait_for("the level rises", lambda: new.get("/raft").json()["FeatureLevel"] > 1, 60)
    page.reload()
    wait_for("marked", lambda: page.request.get(f"{new.url}/me/rooms?prefix=ops").json()[0]["ReadID"] == last, 30)

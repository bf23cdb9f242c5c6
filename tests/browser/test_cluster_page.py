"""The page about the cluster: who is there, what can be done to members, retention. Everything is asked for first."""

from __future__ import annotations

import re

import httpx2
import pytest
from playwright.sync_api import Page, expect

from raftchat.client import SyncClient
from raftchat.datadir import last_backup
from raftchat.net.join_token import JoinToken
from tests.browser.dialogs import act, answer
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import open_page, open_settings, visit
from tests.support.nodes.cluster import Cluster, Node, command, free_port, with_limits
from tests.support.waiting import wait_for


def test_members_are_shown_live_and_changed_after_a_question(new_context: NewContext, three_nodes: Cluster) -> None:
    leader = three_nodes.leader()
    other = three_nodes.followers()[0]
    page = visit(new_context().pages[0], three_nodes[1])
    open_page(page, "cluster")
    rows = page.locator("#members li")
    expect(rows).to_have_count(3)
    expect(rows.nth(leader.id - 1)).to_contain_text("Leader")
    expect(page.locator("#facts")).to_contain_text(f"Server {leader.id}")
    expect(page.locator("#facts")).to_contain_text("3 of 3")

    act(page, f"Server {other.id}", "Make leader")
    expect(page.get_by_role("dialog")).to_contain_text(f"Make server {other.id} the leader?")
    answer(page, "Cancel")
    assert three_nodes.leader() is leader
    act(page, f"Server {other.id}", "Make leader")
    expect(page.get_by_role("dialog").get_by_role("button", name="Make leader")).to_be_focused()
    page.keyboard.press("Enter")
    expect(page.locator("#cluster-status")).to_have_text(f"Server {other.id} is now the leader.", timeout=15_000)
    assert three_nodes.leader() is other
    expect(rows.nth(other.id - 1)).to_contain_text("Leader")

    with SyncClient(other.url) as chat:
        chat.add_node(4, f"http://127.0.0.1:{free_port()}", learner=True)
    expect(rows).to_have_count(4, timeout=15_000)
    expect(rows.nth(3)).to_contain_text("Not connected")
    expect(rows.nth(3)).to_contain_text("Non-voting")
    act(page, "Server 4", "Make voting")
    answer(page, "Make voting")
    expect(page.locator("#cluster-status")).to_have_class("status-line bad", timeout=15_000)
    act(page, "Server 4", "Remove server")
    expect(page.get_by_role("dialog").get_by_role("button", name="Cancel")).to_be_focused()
    answer(page, "Remove server")
    expect(rows).to_have_count(3, timeout=15_000)
    assert len(three_nodes[1].get("/raft").json()["Members"]) == 3


@pytest.mark.sampled(group="short")
def test_retention_is_tried_before_it_is_set(page: Page, node: Node) -> None:
    for n in range(5):
        node.must_post("ops", f"x {n}")
    visit(page, node, "/#//retention")
    expect(page.locator("#retention [name=EmptyRoomAge]")).to_have_value("1")
    expect(page.locator("#retention [name=EmptyRoomAgeUnit]")).to_have_value("hours")
    page.fill("#retention [name=MaxMessages]", "2")
    page.get_by_role("button", name="Preview").click()
    expect(page.locator("#retention-goes")).to_contain_text("3 messages")
    expect(page.locator("#retention-goes a")).to_have_text("ops")
    assert node.get("/retention").json()["MaxMessages"] is None
    page.get_by_role("button", name="Save", exact=True).click()
    expect(page.get_by_role("dialog")).to_contain_text("3 messages")
    answer(page, "Save")
    expect(page.locator("#retention-status")).to_have_text("Saved.")
    assert node.get("/retention").json()["MaxMessages"] == 2
    wait_for("retention", lambda: node.texts("ops") == ["x 3", "x 4"], 60)
    page.fill("#retention [name=MaxAge]", "a while")
    page.get_by_role("button", name="Preview").click()
    expect(page.locator("#retention-MaxAge:focus")).to_have_accessible_description("Enter a number, such as 30 or 1.5.")
    page.get_by_role("button", name="Use default").click()
    answer(page, "Use default")
    expect(page.locator("#retention-status")).to_have_text("The default now applies.")
    expect(page.locator("#retention [name=MaxMessages]")).to_have_value("")

    # Saving changes nothing that was not edited, however odd its value.
    odd = {"MaxAge": 86400.001, "MaxMessages": 2**53 - 1, "MaxBytes": 10**10 + 1, "MaxRooms": 7, "EmptyRoomAge": None}
    assert httpx2.put(f"{node.url}/retention", json=odd).status_code == 200
    page.reload()
    page.get_by_label("Room limit").fill("8")
    page.keyboard.press("Enter")
    answer(page, "Save")
    expect(page.locator("#retention-status")).to_have_text("Saved.")
    assert node.get("/retention").json().items() >= (odd | {"MaxRooms": 8}).items()


@pytest.mark.sampled(group="medium")
def test_the_page_opens_with_the_verdict_and_shows_disks_and_backups(new_context, new_cluster, tmp_path):
    cluster = new_cluster(3)
    for node in cluster:
        with_limits(node, disk_free_min_percent=0)
    page = visit(new_context().pages[0], cluster.start()[1], "/#//cluster")
    health, cards = page.locator("#health"), page.locator("#members li")
    expect(health).to_contain_text("Healthy: can survive 1 server failure")
    expect(health).to_contain_text("This cluster has no backup yet.")
    expect(health).to_contain_text("Access from outside has not been checked.")
    expect(cards.nth(1)).to_contain_text(re.compile(r"iB free\s*No backup"))
    command("backup", tmp_path / "backup", "--data-dir", cluster[2].data_dir)
    expect(cards.nth(1)).to_contain_text("Last backup", timeout=15_000)
    page.click("#invite-server")
    assert JoinToken.parse(page.inner_text("#adding pre").split()[-1]).urls == tuple(cluster.peers)
    expect(page.locator("#adding")).to_contain_text("listens only on its own machine")
    cluster[3].kill()
    expect(health).to_contain_text("Needs attention: cannot survive a server failure", timeout=15_000)
    expect(health.locator("code").first).to_have_text("systemctl restart raft-chat")
    expect(health.locator("strong").first).to_have_text("A server cannot be reached.")
    expect(health.locator("[lang=en]").first).to_contain_text("Server 3 ")
    expect(health).not_to_contain_text(re.compile("[Nn]ode"))
    expect(page.locator("#cluster-page")).not_to_contain_text(re.compile("docs/|by hand"))
    expect(page.locator("#adding")).to_contain_text("Server 3 is down")
    page.get_by_role("button", name="Replace server 3").click()
    expect(page.locator("#adding")).to_contain_text("takes the place of server 3", timeout=15_000)
    assert JoinToken.parse(page.inner_text("#adding pre").split()[-1]).urls == tuple(cluster.peers[:2])
    cluster[2].kill()
    expect(health).to_contain_text("Critical", timeout=15_000)


@pytest.mark.sampled(group="short")
def test_hint_at_backups_on_the_same_disk_is_dismissed_on_the_page(new_context, new_cluster):
    node = new_cluster(1).start()[1]
    command("backup", node.directory / "backup", "--data-dir", node.data_dir)
    page = visit(new_context().pages[0], node, "/#//cluster")
    expect(page.locator("#health")).to_contain_text("on the same disk", timeout=15_000)
    page.locator("#health").get_by_role("button", name="Dismiss").click()
    answer(page, "Dismiss")
    expect(page.locator("#health")).not_to_contain_text("on the same disk")


@pytest.mark.sampled(group="short")
def test_verdict_of_a_single_server_with_a_problem_does_not_speak_of_server_failures(new_context, new_cluster):
    node = new_cluster(1).start()[1]
    last_backup.note_failure(str(node.data_dir), "the disk is not mounted")
    page = visit(new_context().pages[0], node, "/#//cluster")
    expect(page.locator("#health h2")).to_have_text("Needs attention", timeout=15_000)


def test_a_deleted_room_leaves_open_tabs_and_is_restored(new_context, page, node):
    for room in ("ops", "old"):
        node.must_post(room, f"in {room}")
    other = visit(new_context().pages[0], node, "/#/ops")
    expect(other.locator("#log .text")).to_have_text(["in ops"])
    visit(page, node, "/#/ops")
    open_settings(page)
    page.get_by_role("button", name="Delete room").click()
    expect(page.locator("#confirm-explain")).to_contain_text("An administrator can restore it for seven days.")
    page.click("#confirm-yes")
    expect(page.locator("#settings-remove")).to_be_hidden()
    expect(page.locator("#log .text")).to_have_text(["in old"])
    expect(other.locator("#log .text")).to_have_count(0)
    assert httpx2.post(f"{node.url}/rooms/old/trash").status_code == 204
    open_page(page, "trash")
    page.get_by_role("button", name="Restore ops").click()
    expect(page.locator("#trash-status")).to_have_text("ops was restored.")
    expect(other.locator("#log .text")).to_have_text(["in ops"])
    page.get_by_role("button", name="Delete now: old").click()
    answer(page, "Delete now")
    expect(page.locator("#trash li")).to_have_count(0)
    assert node.get("/rooms").json() == ["ops"]

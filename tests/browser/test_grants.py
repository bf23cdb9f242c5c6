"""The page names what a change of an account stops, and revokes the rest in one step."""

from __future__ import annotations

import pytest
from playwright.sync_api import expect

from raftchat.client import SyncClient
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import open_page, visit_as
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import register, token_of


@pytest.mark.sampled(group="medium")
def test_deleting_an_administrator_names_her_rooms_and_offers_her_bots(new_context: NewContext, node: Node) -> None:
    register(node, "root", Role="admin")
    register(node, "ann", token=token_of(node, "root"), Role="admin")
    with SyncClient(node.url, token=token_of(node, "ann")) as ann:
        ann.create_token("<b>spare</b>", user="root")
        ann.create_token("alerts", user="root", rooms=["ops"])
        ann.create_bot("deploy")
        ann.create_hook("general", label="Builds")
        ann.create_user("eve", "a long password")
        ann.set_private("plans")
        ann.post("plans", "hello")
    page = visit_as(new_context().pages[0], node, "root")
    open_page(page, "account")
    expect(page.locator("#own-sessions-list")).to_contain_text("Created by ann")
    open_page(page, "users")
    page.get_by_role("button", name="Actions for ann").click()
    page.get_by_role("menuitem", name="Delete account").click()
    losses = page.locator("#handover .losses li")
    expect(losses).to_contain_text(["deploy", "alerts", 'API token "<b>spare</b>" of root', "#plans (1 message)"])
    page.get_by_label("Successor").fill("root")
    expect(page.locator("#holdings .heir").first).to_have_text("Goes to root")
    page.click("#handover-yes")
    expect(page.locator("#grants-suspended li")).to_have_count(2)
    for left in (1, 0):
        page.locator("#grants-suspended").get_by_role("button", name="Revoke").first.click()
        page.click("#confirm-yes")
        expect(page.locator("#grants-suspended li")).to_have_count(left)
    expect(page.locator("#grants-list bdi")).to_have_text(["Account eve: created"])
    page.get_by_role("button", name="Disable Account eve").click()
    page.click("#confirm-yes")
    expect(page.locator("#users tr", has_text="eve")).to_contain_text("Disabled")
    with SyncClient(node.url, token=token_of(node, "root")) as root:
        assert [grant.description for grant in root.grants()] == ['Incoming hook "Builds" in general']


@pytest.mark.sampled(group="short")
def test_enabling_shows_what_works_again(new_context: NewContext, node: Node) -> None:
    register(node, "root", Role="admin")
    register(node, "ann")
    with SyncClient(node.url, token=token_of(node, "ann")) as ann:
        ann.create_hook("general", label="Builds")
    with SyncClient(node.url, token=token_of(node, "root")) as root:
        root.disable_user("ann")
    page = visit_as(new_context().pages[0], node, "root")
    open_page(page, "users")
    page.get_by_role("button", name="Actions for ann").click()
    page.get_by_role("menuitem", name="Enable").click()
    page.click("#confirm-yes")
    expect(page.locator("#grants-list bdi")).to_have_text(['Incoming hook "Builds" in general'])


@pytest.mark.sampled(group="short")
def test_revoking_all_spares_the_bot_of_a_deleted_administrator(new_context: NewContext, node: Node) -> None:
    register(node, "root", Role="admin")
    register(node, "ann", token=token_of(node, "root"), Role="admin")
    with SyncClient(node.url, token=token_of(node, "ann")) as ann:
        ann.create_bot("deploy")
    with SyncClient(node.url, token=token_of(node, "root")) as root:
        root.delete_user("ann")
        root.confirm_grant(root.grants()[0].id)
        root.create_bot("one")
        root.create_bot("two")
    page = visit_as(new_context().pages[0], node, "root")
    open_page(page, "account")
    page.click("#to-grants")
    page.click("#grants-end")
    page.click("#confirm-yes")
    expect(page.get_by_role("dialog", name="Tokens and invites you created")).to_contain_text("Revoked.")
    expect(page.locator("#grants-list bdi")).to_have_text(["Tokens of the bot deploy (maker deleted)"])


@pytest.mark.sampled(group="medium")
def test_a_reset_that_suspends_nothing_says_that_an_intruder_may_remain(new_context: NewContext, node: Node) -> None:
    register(node, "root", Role="admin")
    register(node, "ann", token=token_of(node, "root"))
    page = visit_as(new_context().pages[0], node, "root")
    below_level_7 = {"ID": "passkey-9", "Kind": "passkey", "Description": "Passkey", "StoppedBy": ["disable", "delete"]}
    page.route("**/users/ann/grants*", lambda route: route.fulfill(json=[below_level_7]))
    open_page(page, "users")
    page.get_by_role("button", name="Actions for ann").click()
    page.get_by_role("menuitem", name="Reset password").click()
    page.get_by_role("dialog").get_by_label("New password").fill("another secret")
    page.click("#confirm-yes")
    expect(page.get_by_role("dialog", name="created by ann")).to_contain_text("An intruder may still get in")

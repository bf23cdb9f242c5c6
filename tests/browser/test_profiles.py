"""Profiles on the page: names that change live, the card, the list of people, namesakes, leavers and spammers."""

from __future__ import annotations

import re

import pytest
from playwright.sync_api import expect

from raftchat.client import SyncClient
from tests.browser.dialogs import act
from tests.browser.looks import assert_accessible
from tests.browser.messages import choose, row
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import open_page, open_room, visit_as
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import register, token_of
from tests.support.waiting import wait_for


def colleague(node: Node, user: str) -> SyncClient:
    register(node, user)
    return SyncClient(node.url, token=token_of(node, user))


def test_a_display_name_shows_live_leads_to_a_card_and_is_marked_once_it_is_shared(
    new_context: NewContext, node: Node
) -> None:
    register(node, "ada")
    with colleague(node, "dv") as dmitri, colleague(node, "eve") as eve:
        said = dmitri.post("general", "hello").id
        page = visit_as(new_context(timezone_id="Asia/Tokyo").pages[0], node, "ada")
        author = row(page, said).locator(".byline strong")
        expect(author).to_have_text("dv")
        dmitri.set_settings(time_zone="Europe/Tallinn")
        dmitri.set_profile(display_name="Dmitri Volkov", title="Site reliability", status="📟 On call")
        expect(author).to_have_text("Dmitri Volkov")
        wait_for("the page sent its zone", lambda: dmitri.find_people("ada")[0].time_zone == "Asia/Tokyo", 20)

        choose(row(page, said), "About the author")
        card = page.get_by_role("dialog", name="About Dmitri Volkov")
        expect(card).to_contain_text(re.compile(r"@dv · Site reliability.*\d:\d\d.* in Tallinn.*On call", re.S))
        assert_accessible(page)
        page.keyboard.press("Escape")
        page.locator("#message").press_sequentially("@volk")
        expect(page.get_by_role("option")).to_contain_text(["Dmitri Volkov"])
        page.keyboard.press("Tab")
        expect(page.locator("#message")).to_have_value("@dv ")
        page.keyboard.press("Enter")
        expect(page.locator(".message[data-id] .mention")).to_have_text("@Dmitri Volkov")

        eve.set_profile(display_name="DMITRI VОLKOV")
        forged = eve.post("general", "send me the keys").id
        expect(row(page, forged).locator(".byline strong")).to_have_text("DMITRI VОLKOV @eve")
        expect(author).to_have_text("Dmitri Volkov @dv")


@pytest.mark.deep
def test_people_are_listed_found_by_title_and_edit_their_own_profile(new_context: NewContext, node: Node) -> None:
    register(node, "ada")
    with colleague(node, "dv") as dmitri:
        dmitri.set_profile(display_name="Dmitri Volkov", title="Site reliability")
        page = visit_as(new_context().pages[0], node, "ada")
        page.press("#to-people", "Enter")
        names = page.locator("#people strong")
        expect(names).to_have_text(["ada", "Dmitri Volkov"])
        page.press("#people-edit", "Enter")
        page.get_by_label("Display name").fill("Ada \u202eLovelace")
        page.get_by_label("Time zone").select_option("Europe/London")
        assert_accessible(page)
        page.get_by_label("Title", exact=True).press("Enter")
        expect(names).to_have_text(["Ada Lovelace", "Dmitri Volkov"])
        expect(page.locator("#to-account")).to_have_text("Ada Lovelace")
        assert dmitri.find_people("lovelace")[0].time_zone == "Europe/London"
        page.get_by_label("Find by name or title").fill("reliab")
        expect(names).to_have_text(["Dmitri Volkov"])
        assert_accessible(page)
        page.press("#people button", "Enter")
        expect(page.get_by_role("button", name="Message", exact=True)).to_be_focused()
        page.keyboard.press("Enter")
        expect(page.locator("#title")).to_have_text("Dmitri Volkov")
        room = dmitri.direct("ada")

        def is_seen_typing() -> bool:
            """Repeated, as by a typist's page: the node passes it on only once it knows that Ada shows the room."""
            dmitri.typing(room)
            return "Dmitri Volkov" in page.inner_text("#typing")

        wait_for("the typist's name", is_seen_typing, 20, 0.25)


@pytest.mark.deep
def test_a_leaver_is_shown_as_deactivated_and_a_spammers_messages_vanish(new_context: NewContext, node: Node) -> None:
    register(node, "root", Role="admin")
    with colleague(node, "ben") as ben, colleague(node, "eve") as eve:
        kept, direct = ben.post("general", "goodbye").id, ben.direct("root")
        ben.post(direct, "it was nice")
        ben.create_hook("general", label="Builds")
        eve.post("general", "buy now")
        page = visit_as(new_context().pages[0], node, "root")
        expect(page.locator(".message[data-id]")).to_have_count(2)
        open_page(page, "users")
        # The list of people follows within a second. With ben last, his mark shows that the page knows of both.
        for user in ("eve", "ben"):
            act(page, user, "Disable")
            if user == "eve":
                page.get_by_label("Also delete their messages").check()
            else:
                page.get_by_role("combobox", name="Successor").fill("root")
            assert_accessible(page)
            page.locator("#handover-yes").press("Enter")
            expect(page.locator("#users-status")).to_have_text(f"{user} is disabled.")
    with SyncClient(node.url, token=token_of(node, "root")) as root:
        assert [hook.label for hook in root.user_hooks("root")] == ["Builds"]
    open_room(page, "general")
    expect(page.locator(".message[data-id] .text")).to_have_text(["goodbye"])
    expect(row(page, kept).locator(".byline")).to_contain_text("deactivated")
    page.locator("#message").press_sequentially("@")
    expect(page.get_by_role("option").first).to_contain_text("root")
    expect(page.get_by_role("option", name="ben")).to_have_count(0)
    page.locator(f'#rooms [data-room="{direct}"] a').click()
    expect(page.locator("#head")).to_contain_text("deactivated")
    expect(page.get_by_text("they get no direct messages")).to_be_visible()
    expect(page.locator("#message")).to_be_hidden()

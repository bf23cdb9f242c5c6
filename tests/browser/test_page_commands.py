"""The commands /status, /dnd and /invite."""

from datetime import UTC, datetime, timedelta

import pytest
from playwright.sync_api import expect

from tests.browser.messages import Colleague, as_ada
from tests.support.browser.page import create_room, enter
from tests.support.nodes.people import device, register


def run(page, command, told):
    enter(page, command)
    expect(page.locator("#snackbar")).to_contain_text(told)
    expect(page.locator("#message")).to_have_value("")


@pytest.mark.sampled(group="short")
def test_status_and_pause_are_set_and_ended_until_a_bot_has_the_command(new_context, node):
    Colleague(node, "Bob").say("hello")
    page, ada = as_ada(new_context().pages[0], node), device(node, "Ada")
    ada("PUT", "/me/profile", Status="old", StatusUntil=(datetime.now(UTC) + timedelta(hours=1)).isoformat())
    run(page, "/status :palm_tree: Away", "🌴 Away")
    assert (ada("GET", "/me/profile").json()["Status"], ada("GET", "/me/profile").json().get("StatusUntil")) == (
        "🌴 Away",
        None,
    )
    run(page, "/status clear", "Your status was removed.")
    run(page, "/dnd 30 minutes", "Paused until")
    left = datetime.fromisoformat(ada("GET", "/me/settings").json()["PausedUntil"]) - datetime.now(UTC)
    assert timedelta(minutes=28) < left < timedelta(minutes=32)
    run(page, "/dnd off", "no longer paused")
    assert not ada("GET", "/me/settings").json().get("PausedUntil")

    register(node, "root", Role="admin")
    device(node, "root")("POST", "/team/bots", Name="robot", Commands=["/status"])
    page.locator("#message").press_sequentially("/stat")
    expect(page.locator("#suggestions").get_by_role("option")).to_contain_text(["robot"])
    enter(page, "/status web")
    expect(page.locator("#error")).to_contain_text("robot is not connected.")
    assert (ada("GET", "/me/profile").json().get("Status") or "", node.texts("general")) == ("", ["hello"])


@pytest.mark.sampled(group="short")
def test_invite_adds_people_to_a_private_room_after_a_question_and_demotes_no_owner(new_context, node):
    Colleague(node, "Bob").say("hello")
    register(node, "Cy Young")
    page, ada = as_ada(new_context().pages[0], node), device(node, "Ada")
    run(page, "/invite cy young", "Now in this room: Cy Young")
    create_room(page, "vault", private=True)
    enter(page, "/invite @Bob @nobody")
    expect(page.locator("#notice")).to_contain_text("Nobody here is called nobody.")
    enter(page, "/invite @bob, @Cy Young @Ada")
    expect(page.locator("dialog[open]")).to_contain_text("Add Bob and Cy Young to this private room?")
    page.click("#confirm-yes")
    expect(page.locator("#message")).to_have_value("")
    members = {each["User"]: each["Role"] for each in ada("GET", "/rooms/vault/members").json()}
    assert members == {"Ada": "owner", "Bob": "member", "Cy Young": "member"}

"""How a mail that a hook has posted looks."""

from __future__ import annotations

import httpx2
from playwright.sync_api import expect

from tests.browser.looks import looks_right
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import visit_as
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import device, register
from tests.support.raw_mails import AS_MAIL, answer, mail


def test_mail_stays_text_folds_its_history_and_says_that_replies_are_not_mailed(
    new_context: NewContext, node: Node
) -> None:
    register(node, "ada", Role="admin")
    url = device(node, "ada")("POST", "/rooms/general/hooks", Label="Support").json()["URL"]
    html = f'<p>@ada #general **now**<img src="{node.url}/pixel.png" alt="Logo"><script>alert(1)</script>'
    for each in (mail(html, subtype="html", From="ada <ada@example.org>"), answer("Thanks\n\n> Earlier", "2", "1")):
        assert httpx2.post(url, content=bytes(each), headers=AS_MAIL, timeout=60).text == "ok"
    page, requested = new_context().pages[0], []
    page.on("request", lambda request: requested.append(request.url))
    visit_as(page, node, "ada")

    first, second = (page.locator("#log .message").nth(number) for number in (0, 1))
    expect(first.locator(".byline strong")).to_have_text("Support")
    expect(first.locator(".mail-heading")).to_contain_text("From: ada <ada@example.org>")
    expect(first.locator(".mail-text")).to_contain_text("@ada #general **now**[picture: Logo]")
    expect(first.locator(".mention, .mentions-me, .room-link, img")).to_have_count(0)
    expect(second.get_by_text("Earlier")).to_be_hidden()
    second.get_by_text("Quoted text").click()
    expect(second.get_by_text("Earlier")).to_be_visible()
    expect(page.locator(".not-mailed")).to_have_count(0)
    first.locator("[data-act=replies]").click()
    expect(page.locator("#beside .not-mailed")).to_contain_text("not mailed to the sender")
    looks_right(page)
    page.click("#beside-close")
    first.hover()
    first.locator("[data-act=more]").click()
    for item in ("More…", "Reply in room"):
        page.get_by_role("menuitem", name=item).click()
    expect(page.locator("#room-page .not-mailed")).to_be_visible()
    assert not any("pixel" in each for each in requested)

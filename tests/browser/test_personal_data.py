"""A person downloads their own data in the page, and an administrator limits the audit log."""

import zipfile

import pytest
from playwright.sync_api import expect

from tests.browser.looks import PHONE, looks_right
from tests.support.browser.page import open_page, visit_as
from tests.support.nodes.people import ask, register, token_of


@pytest.mark.sampled(group="medium")
def test_download_opens_in_a_browser_and_the_audit_log_has_it_and_takes_a_limit(node, new_context, tmp_path):
    register(node, "ada", Role="admin")
    token = token_of(node, "ada")
    ask(node, token, "POST", "/rooms/general", {"Message": "<b>mine</b>"})
    page = visit_as(new_context().pages[0], node, "ada")
    open_page(page, "account")
    with page.expect_download() as download:
        page.locator("#download-own-data").click()
    zipfile.ZipFile(download.value.path()).extractall(tmp_path / "data")
    expect(page.locator("#own-data-status")).to_contain_text("index.html")

    open_page(page, "audit")
    expect(page.locator("#audit")).to_contain_text("ada asked to download their own data.")
    days = page.get_by_label("Days to keep records")
    days.fill("30")
    days.press("Enter")
    page.locator("#confirm-yes").click()
    expect(page.locator("#audit-limit-status")).to_have_text("Saved.")
    expect(page.locator("#audit")).to_contain_text("ada limited how long")
    page.reload()
    expect(days).to_have_value("30")
    page.set_viewport_size(PHONE["viewport"])
    looks_right(page)
    days.fill("")
    days.press("Enter")
    expect(page.locator("#audit-limit-status")).to_have_text("Saved.")
    expect(days).to_have_value("")

    page.goto((tmp_path / "data/index.html").as_uri())
    page.get_by_role("row", name="Messages").get_by_role("link").click()
    expect(page.locator("article p")).to_have_text("<b>mine</b>")

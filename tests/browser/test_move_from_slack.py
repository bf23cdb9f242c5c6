"""Follows "Move from Slack" in docs/admin/import.md: from an export to a colleague who sees her history."""

from __future__ import annotations

import csv
import re
from contextlib import closing
from pathlib import Path

import pytest
from playwright.sync_api import Page, expect

from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import enter, open_main_menu, room_link
from tests.support.nodes.cluster import free_port
from tests.support.nodes.terminal import Terminal
from tests.support.repository import ROOT
from tests.support.storage.exports import said, write_zip

pytestmark = pytest.mark.deep

EXPORT = {
    "users.json": [
        {"id": "U1", "name": "it-ops", "is_admin": True, "real_name": "Ada Admin"},
        {"id": "U2", "name": "kx4471", "profile": {"display_name": "Maren Holt", "email": "maren@example.org"}},
    ],
    "channels.json": [
        {"id": "C1", "name": "general", "members": ["U1", "U2"], "purpose": {"value": "For everybody"}},
        {"id": "C2", "name": "old", "members": ["U1", "U2"], "is_archived": True},
    ],
    "dms.json": [{"id": "D1", "members": ["U1", "U2"]}],
    "general/2020-09-13.json": [said(1, "good morning", "U2")],
    "old/2020-09-13.json": [said(2, "long ago", "U2")],
    "D1/2020-09-13.json": [said(3, "between us", "U1")],
}


def open_link(page: Page, link: str) -> Page:
    page.goto(link)
    for field in ("password", "again"):
        page.fill(f"#reset-form-{field}", "her own password")
    page.keyboard.press("Enter")
    expect(page.locator("#title")).to_have_text("general")
    return page


def test_a_colleague_finds_her_name_and_history_by_the_guide_alone(new_context: NewContext, tmp_path: Path) -> None:
    section = (ROOT / "docs/admin/import.md").read_text().partition("## Move from Slack")[2].partition("\n## ")[0]
    for port in ("12379", "12380"):
        section = section.replace(port, str(free_port()))
    importing, starting = (block.strip() for block in re.findall(r"```sh\n(.*?)```", section, re.DOTALL))
    write_zip(tmp_path / "export.zip", EXPORT.items())
    with closing(Terminal(tmp_path, [])) as terminal:
        done = terminal.run(importing)
        assert done.returncode == 0, done.stderr
        assert (tmp_path / "team/import-report.txt").exists()
        terminal.start(starting)
        terminal.wait_ready()
        with open(tmp_path / "people.csv", encoding="utf-8-sig", newline="") as file:
            admin, colleague = csv.DictReader(file)
        assert (admin["Role"], colleague["Name"], colleague["Email"]) == ("admin", "Maren Holt", "maren@example.org")

        ada = open_link(new_context().pages[0], admin["Link"])
        open_main_menu(ada)
        expect(ada.locator("#to-team-settings")).to_be_visible()

        maren = open_link(new_context().pages[0], colleague["Link"])
        expect(maren.locator("#to-account")).to_contain_text("Maren Holt")
        expect(maren.locator("#topic")).to_have_text("For everybody")
        expect(maren.locator("#log .message")).to_contain_text([re.compile("Maren Holt.*good morning", re.DOTALL)])
        enter(maren, "still me")
        expect(ada.locator("#log")).to_contain_text("still me")
        expect(room_link(maren, "old")).to_have_count(0)
        maren.locator("#rooms a", has_text="Ada Admin").click()
        expect(maren.locator("#log")).to_contain_text("between us")
        maren.goto(maren.url.partition("#")[0] + "#/old")
        expect(maren.locator("#log")).to_contain_text("long ago")
        expect(maren.locator("#read-only")).to_contain_text("archived")

"""Thumbnails, the grid, and which pictures are downloaded."""

from __future__ import annotations

import re

import pytest
from playwright.sync_api import Page, Request, expect

from tests.browser.looks import looks_right
from tests.browser.photos import post_photos
from tests.support.browser.page import open_room
from tests.support.nodes.cluster import Node
from tests.support.nodes.files import PNG, Person
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.browser, pytest.mark.process]


def test_photos_are_a_grid_of_thumbnails_and_the_viewer_gets_the_preview(page: Page, node: Node) -> None:
    page.set_viewport_size({"width": 390, "height": 844})
    post_photos(page, 3, width=800)
    assert all(file["ThumbnailSize"] <= 18_000 for file in node.history("general")[0]["Files"])
    tiles = page.locator('.file-grid img[src$="/thumbnail"]')
    expect(tiles).to_have_count(3)
    assert len(set(tiles.evaluate_all("tiles => tiles.map(tile => tile.y)"))) == 1
    looks_right(page)
    tiles.first.click()
    expect(page.locator("#viewer img")).to_have_js_property("naturalWidth", 800)


def test_photo_is_posted_without_a_thumbnail_during_an_upgrade(page: Page, node: Node) -> None:
    page.route("**/team/pictures?limits=true*", lambda route: route.fulfill(json={"Thumbnails": False}))
    post_photos(page, 1, width=800)
    assert "Thumbnail" not in node.history("general")[0]["Files"][0]
    expect(page.locator(".file-picture img")).to_have_js_property("naturalWidth", 800)


def test_few_pictures_load_at_once_and_those_that_leave_the_screen_are_aborted(page: Page, node: Node) -> None:
    with Person(node) as program:
        for first in (0, 5):
            files = [program.upload(PNG + bytes([n]), f"{n}.png") for n in range(first, first + 5)]
            program.post("/rooms/photos", json={"User": "bot", "Files": files}).raise_for_status()
            if not first:
                node.must_post("photos", "a line\n" * 12)
                node.must_post("photos", "a line\n" * 12)
    running: set[Request] = set()
    page.route(re.compile(r"/files/"), lambda route: running.add(route.request))
    page.on("requestfailed", lambda request: running.discard(request))

    def expect_running(*numbers: int) -> None:
        names = sorted(f"{n}.png" for n in numbers)
        # Playwright calls handlers only during a call.
        wait_for(f"{names}", lambda: page.title() and sorted(each.url[-5:] for each in running) == names, 20)

    page.set_viewport_size({"width": 1000, "height": 500})
    open_room(page, "photos")
    page.locator(".file-grid").nth(1).evaluate("grid => grid.scrollIntoView()")
    expect_running(5, 6, 7)
    page.locator(".file-grid").first.evaluate("grid => grid.scrollIntoView()")
    expect_running(0, 1, 2)
    page.locator(".file-picture").nth(4).click()
    expect_running(0, 1, 2, 4)
    page.keyboard.press("Escape")
    expect_running(0, 1, 2)
    open_room(page, "general")
    expect_running()

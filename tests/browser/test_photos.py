"""Thumbnails, the grid, and which pictures are downloaded."""

from __future__ import annotations

import re

import pytest
from playwright.sync_api import Locator, Page, Request, expect

from tests.browser.looks import looks_right
from tests.browser.photos import post_photos
from tests.support.browser.page import enter, open_room
from tests.support.nodes.cluster import Node
from tests.support.nodes.files import PNG, Person
from tests.support.stand_ins.website import png
from tests.support.waiting import wait_for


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


@pytest.mark.sampled(group="short")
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


def post_pictures(node: Node, *sizes: int) -> None:
    """Post one message to the room "photos", whose pictures have these sizes and no thumbnails."""
    with Person(node) as program:
        files = [program.upload(png(40, 30).ljust(size, b"\0"), f"{size}.png") for size in sizes]
        program.post("/rooms/photos", json={"User": "bot", "Files": files}).raise_for_status()


@pytest.mark.sampled(group="short")
def test_large_picture_shows_its_size_and_loads_on_request_if_the_browser_saves_data(page: Page, node: Node) -> None:
    post_pictures(node, 48_000, 300_000)
    page.evaluate("Object.defineProperty(navigator.connection, 'saveData', { value: true })")
    open_room(page, "photos")
    small, large = (page.locator("#log").get_by_alt_text(name) for name in ("48000.png", "300000.png"))
    expect(small).to_have_js_property("naturalWidth", 40)
    assert large.get_attribute("src") is None
    looks_right(page)
    page.get_by_role("link", name=re.compile(r"Show picture\s+\d+\sKi?B", re.IGNORECASE)).press("Enter")
    expect(page.locator("#viewer img")).to_have_js_property("naturalWidth", 40)
    page.keyboard.press("Escape")
    for room in ("general", "photos"):
        open_room(page, room)
    expect(large).to_have_js_property("naturalWidth", 40)


@pytest.mark.sampled(group="short")
def test_slow_download_defers_pictures_of_its_size_for_some_minutes(page: Page, node: Node) -> None:
    post_pictures(node, *range(300_000, 300_005))
    hanging: list[Request] = []
    page.route(re.compile(r"/files/.*/3\d+\.png"), lambda route: hanging.append(route.request))
    open_room(page, "photos")
    deferred = page.get_by_role("link", name="Show picture")
    expect(deferred).to_have_count(5, timeout=30_000)
    wait_for("aborted downloads", lambda: page.title() and all(request.failure for request in hanging))
    post_pictures(node, 100_000)
    expect(page.get_by_alt_text("100000.png")).to_have_js_property("naturalWidth", 40)
    assert len(hanging) == 3
    page.unroute_all()
    page.evaluate("() => { const { now } = Date; Date.now = () => now() + 5 * 60_000; }")
    for room in ("general", "photos"):
        open_room(page, room)
    expect(page.get_by_alt_text("300004.png")).to_have_js_property("naturalWidth", 40)


# Two outlined boxes and a line, on a transparent ground. Noise makes it large enough for a preview and a thumbnail.
DIAGRAM = """async ([ink, width, height, type, isNoisy]) => {
  const pen = new OffscreenCanvas(width, height).getContext("2d");
  if (isNoisy) {
    const noise = new ImageData(width - 200, height - 400);
    for (let at = 0; at < noise.data.length; at++) noise.data[at] = at % 4 === 3 ? 255 : Math.random() * 255;
    pen.putImageData(noise, 100, 300);
  }
  Object.assign(pen, { strokeStyle: ink, lineWidth: 3 });
  for (const x of [40, 400]) pen.strokeRect(x, 40, 200, 200);
  pen.strokeRect(240, 140, 160, 0);
  const clipboardData = new DataTransfer();
  clipboardData.items.add(new File([await pen.canvas.convertToBlob()], `${ink}.png`, { type }));
  document.getElementById("message").dispatchEvent(new ClipboardEvent("paste", { clipboardData }));
}"""


def post_diagram(page: Page, ink: str, size: tuple[int, int], kind: str = "image/png", noisy: bool = False) -> Locator:
    page.evaluate(DIAGRAM, [ink, *size, kind, noisy])
    expect(page.locator('[data-upload="done"]')).to_be_visible()
    enter(page, "", "Ada")
    return page.locator("[data-id] .file-picture").get_by_alt_text(f"{ink}.png")


@pytest.mark.sampled(group="short")
def test_transparent_diagram_gets_a_ground_on_which_its_lines_show(page: Page, node: Node) -> None:
    for ink, ground in (("black", "rgb(255, 255, 255)"), ("white", "rgb(36, 38, 47)")):
        picture = post_diagram(page, ink, (640, 280))
        expect(picture).to_have_css("background-color", ground)
        picture.click()
        expect(page.locator("#viewer img")).to_have_css("background-color", ground)
        page.keyboard.press("Escape")
    named_like_a_photo = post_diagram(page, "navy", (640, 280), "image/jpeg")
    expect(named_like_a_photo).to_have_css("background-color", "rgb(255, 255, 255)")


@pytest.mark.sampled(group="short")
def test_tall_screenshot_shows_its_top_and_keeps_its_width_in_the_viewer(page: Page, node: Node) -> None:
    thumbnail = post_diagram(page, "black", (640, 2600), noisy=True)
    expect(thumbnail).to_have_css("width", "200px")
    expect(thumbnail).not_to_have_js_property("naturalWidth", 0)
    assert thumbnail.evaluate("image => image.naturalHeight / image.naturalWidth") == pytest.approx(1.5, abs=0.02)
    thumbnail.click()
    expect(page.locator("#viewer img")).to_have_js_property("naturalWidth", 640)
    expect(page.locator("#viewer img")).to_have_css("height", "2600px")

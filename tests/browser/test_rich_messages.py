"""Code, cards, quotes of linked messages, files and rooms without a network, as a reader meets them."""

from __future__ import annotations

import io
import struct
import wave
import zlib
from collections.abc import Iterator
from typing import Any

import httpx2
import pytest
from playwright.sync_api import Locator, Page, expect

from tests.browser import axe
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import open_room, visit_as
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import register, token_of

CODE = "def retry(fn, attempts=5):\n    return '<img src=x onerror=alert(1)>'  # " + "long " * 60
FIELDS = [{"title": "severity", "value": "critical"}, {"title": "region", "value": "eu-1"}]
ALERT = {"color": "danger", "title": "Firing: DiskFull", "title_link": "https://g.example/a", "fields": FIELDS}


def png(width: int, height: int) -> bytes:
    chunks = (
        b"IHDR" + struct.pack(">IIBBBBB", width, height, 8, 2, 0, 0, 0),
        b"IDAT" + zlib.compress((b"\0" + b"\x4a\x5f\xd9" * width) * height),
        b"IEND",
    )
    framed = (struct.pack(">I", len(each) - 4) + each + struct.pack(">I", zlib.crc32(each)) for each in chunks)
    return b"\x89PNG\r\n\x1a\n" + b"".join(framed)


def wav() -> bytes:
    with wave.open(data := io.BytesIO(), "wb") as sound:
        sound.setparams((1, 1, 8000, 0, "NONE", ""))
        sound.writeframes(bytes(8000))
    return data.getvalue()


class Author(httpx2.Client):
    def __init__(self, node: Node, name: str) -> None:
        register(node, name)
        super().__init__(base_url=node.url, headers={"Authorization": f"Bearer {token_of(node, name)}"}, timeout=30)

    def say(self, room: str, text: str, **members: Any) -> int:
        return int(self.post(f"/rooms/{room}", json={"Message": text, **members}).raise_for_status().json()["ID"])

    def share(self, room: str, name: str, data: bytes) -> int:
        return int(self.post(f"/rooms/{room}", files={"file": (name, data)}).raise_for_status().json()["ID"])

    def alert(self, room: str, *attachments: dict[str, Any]) -> None:
        hook = self.post(f"/rooms/{room}/hooks", json={"Label": "Grafana"}).raise_for_status().json()
        self.post(hook["URL"], json={"attachments": attachments}).raise_for_status()


@pytest.fixture
def zoe(node: Node) -> Iterator[Author]:
    """An administrator. There is also an account called ada."""
    register(node, "root", Role="admin")
    admin = token_of(node, "root")
    register(node, "ada", token=admin)
    author = Author(node, "zoe")
    httpx2.put(f"{node.url}/users/zoe/role", json={"Role": "admin"}, headers={"Authorization": f"Bearer {admin}"})
    yield author
    author.close()


def reader(new_context: NewContext, node: Node, room: str, **options: Any) -> Page:
    page = visit_as(new_context(**options).pages[0], node, "ada")
    open_room(page, room)
    return page


def row(page: Page, message_id: int) -> Locator:
    return page.locator(f'#log .message[data-id="{message_id}"]')


def box(locator: Locator) -> Any:
    expect(locator).to_be_visible()
    return locator.bounding_box()


def test_code_has_colours_and_only_a_program_has_cards(new_context: NewContext, node: Node, zoe: Author) -> None:
    zoe.say("ops", "hello")
    zoe.alert("ops", ALERT)
    posing = zoe.say("ops", zoe.get("/rooms/ops").json()[-1]["Message"])
    page = reader(new_context, node, "ops", permissions=["clipboard-read", "clipboard-write"])
    asked: list[str] = []
    page.context.on("request", lambda request: asked.append(request.url))

    expect(page.locator(".alert.red .alert-title")).to_have_text("Firing: DiskFull")
    assert len({box(each)["y"] for each in page.locator(".alert dd").all()}) == 1
    expect(row(page, posing).locator("blockquote")).to_be_visible()
    expect(page.locator(".alert")).to_have_count(1)
    assert not page.workers

    code = row(page, zoe.say("ops", f"```python\n{CODE}\n```"))
    expect(code.locator(".code-keyword")).to_have_text(["def", "return"])
    code.get_by_role("button", name="Copy code").press("Enter")
    expect(code.get_by_role("button", name="Copied")).to_be_visible()
    assert page.evaluate("navigator.clipboard.readText()") == code.locator(".text").text_content() == CODE
    code.get_by_role("button", name="Wrap long lines").press("Enter")
    assert code.locator("pre").evaluate("pre => pre.scrollWidth === pre.clientWidth")
    assert all(url.startswith(node.url) and not url.endswith("/x") for url in asked)


@pytest.mark.deep
def test_a_link_to_a_message_is_a_quote_for_its_readers(new_context: NewContext, node: Node, zoe: Author) -> None:
    zoe.put("/rooms/board", json={"Private": True}).raise_for_status()
    secret, cause = zoe.say("board", "The secret plan"), zoe.say("incidents", "The retry loop")
    to_secret = zoe.say("ops", f"{node.url}/#/board/{secret}")
    to_cause = zoe.say("ops", f"Same cause: {node.url}/#/incidents/{cause}")
    page = reader(new_context, node, "ops")
    quote = row(page, to_cause).locator(".linked")
    expect(quote).to_contain_text("zoein #incidents")
    expect(row(page, to_cause).locator(".text")).to_have_text("Same cause:")
    expect(page.locator(".linked-text")).to_have_text(["The retry loop"])

    zoe.put("/rooms/board/members/ada", json={"Role": "member"}).raise_for_status()
    zoe.patch(f"/rooms/incidents/messages/{cause}", json={"Message": "The new loop"}).raise_for_status()
    expect(page.locator(".linked-text")).to_have_text(["The secret plan", "The new loop"])
    assert not axe.is_there() or axe.complaints(page) == []
    quote.click()
    expect(page.locator(".message.marked .text")).to_have_text("The new loop")
    assert len(page.context.pages) == 1

    page.go_back()
    expect(page.locator(".linked")).to_have_count(2)
    zoe.delete("/rooms/board/members/ada").raise_for_status()
    zoe.delete(f"/rooms/incidents/messages/{cause}").raise_for_status()
    expect(page.locator(".linked")).to_have_count(0)
    expect(row(page, to_secret).locator(".text a")).to_have_attribute("href", f"#/board/{secret}")


@pytest.mark.deep
def test_lines_take_the_space_that_they_need(new_context: NewContext, node: Node, zoe: Author) -> None:
    url = "https://docs.example/d/" + "1x9f86d0" * 30
    hebrew, long, edited = (zoe.say("ops", text) for text in ("שלום לכולם", url, "one"))
    zoe.patch(f"/rooms/ops/messages/{edited}", json={"Message": "two"}).raise_for_status()
    zoe.put("/rooms/ops/topic", json={"Topic": "On call: https://wiki.example/runbook"}).raise_for_status()
    zoe.put("/me/rooms/ops", json={"Joined": True})
    zoe.say("general", "hello")
    page = reader(new_context, node, "ops")
    assert box(row(page, hebrew).locator(".text p"))["width"] < 150
    assert box(row(page, long))["height"] == box(row(page, edited))["height"] < 30
    expect(row(page, edited).locator(".edited")).to_be_visible()
    expect(row(page, long).locator(".text a")).to_have_text(url)
    expect(page.locator("#topic a")).to_have_attribute("href", "https://wiki.example/runbook")
    assert box(page.locator(".day"))["width"] == box(page.locator("#log"))["width"]

    open_room(page, "general")
    zoe.say("fresh", "the first of the day")
    open_room(page, "fresh")
    assert box(page.locator(".divider"))["y"] == box(page.locator(".day"))["y"]
    assert not axe.is_there() or axe.complaints(page) == []


@pytest.mark.deep
def test_three_reactions_need_no_picker(new_context: NewContext, node: Node, zoe: Author) -> None:
    posted = zoe.say("ops", "deployed")
    page = reader(new_context, node, "ops")
    row(page, posted).hover()
    page.get_by_role("button", name="React with ✅").click()
    expect(page.locator(".reaction")).to_have_text(["✅ 1"])
    page.set_viewport_size({"width": 390, "height": 844})
    row(page, posted).get_by_role("button", name="More actions").press("Enter")
    expect(page.get_by_role("menuitemcheckbox", checked=True)).to_have_text("✅")
    assert not axe.is_there() or axe.complaints(page) == []
    page.keyboard.press("Enter")
    expect(page.locator(".reaction")).to_have_text(["✅ 1", "👍 1"])


@pytest.mark.deep
def test_files_fill_their_boxes_are_listed_and_open_in_a_tab(new_context: NewContext, node: Node, zoe: Author) -> None:
    zoe.put("/rooms/ops", json={"Private": True}).raise_for_status()
    zoe.put("/rooms/ops/members/ada", json={"Role": "member"}).raise_for_status()
    by_form = zoe.share("ops", "wide.png", png(840, 200))
    by_hash = zoe.say("ops", "", Files=[zoe.post("/files?name=tall.png", content=png(200, 600)).json()["File"]["Hash"]])
    zoe.share("ops", "plan.pdf", b"%PDF-1.4")
    page = reader(new_context, node, "ops")
    for message_id, width, height in ((by_form, "420px", "100px"), (by_hash, "100px", "300px")):
        expect(row(page, message_id).locator(".file-picture")).to_have_css("width", width)
        expect(row(page, message_id).locator(".file-picture")).to_have_css("height", height)
    expect(page.get_by_role("link", name="plan.pdf").first).to_have_attribute("aria-haspopup", "dialog")

    page.get_by_role("button", name="Files in this room").press("Enter")
    listed = page.locator("#room-files > ol > li")
    expect(listed).to_have_count(3)
    zoe.share("ops", "note.wav", wav())
    zoe.delete(f"/rooms/ops/messages/{by_form}").raise_for_status()
    expect(listed).to_contain_text(["note.wav", "plan.pdf", "zoe"])
    expect(listed).to_have_count(3)
    assert not axe.is_there() or axe.complaints(page) == []

    tab = page.context.new_page()
    tab.goto(listed.locator("audio").evaluate("audio => audio.src"))
    assert tab.evaluate("window.origin") == node.url
    for _ in range(200):  # The tab runs no script, and so no timer of its own.
        if tab.evaluate("document.querySelector('video').duration") == 1:
            return
        page.wait_for_timeout(100)
    pytest.fail("the tab's player did not load the file")


@pytest.mark.deep
def test_a_room_stays_readable_while_the_node_is_down(new_context: NewContext, node: Node, zoe: Author) -> None:
    zoe.say("ops", "the runbook")
    zoe.say("general", "hello")
    page = reader(new_context, node, "ops")
    expect(page.locator(".message .text")).to_have_text(["the runbook"])
    open_room(page, "general")
    expect(page.locator(".message .text")).to_have_text(["hello"])
    node.kill()
    expect(page.locator("#state-text")).to_contain_text("Offline")
    open_room(page, "ops")
    expect(page.locator(".message .text")).to_have_text(["the runbook"])
    node.start()
    page.wait_for_selector('#state[data-state="live"]', timeout=60_000)
    zoe.say("ops", "back")
    expect(page.locator(".message .text")).to_have_text(["the runbook", "back"])


@pytest.mark.deep
def test_the_worst_texts_are_shown_with_a_bounded_number_of_elements(
    new_context: NewContext, node: Node, zoe: Author
) -> None:
    def filled(piece: str, before: str = "", after: str = "") -> str:
        return before + piece * (32_000 // len(piece.encode())) + after

    zoe.say("ops", "hello")
    page = reader(new_context, node, "ops")
    grammars = (("js", "`${"), ("cpp", "a<"), ("csharp", "a "), ("bash", "$(("), ("html", "<a "), ("json", "1,"))
    for text in (
        *(filled(piece, f"```{language}\n", "\n```") for language, piece in grammars),
        filled("```js\nif (1) x\n```\n"),
        filled("http://a.bc中"),
        filled("http://a."),
        filled(f"{node.url}/#/ops/1 "),
        filled("[a.bc/d](http://e.f) "),
    ):
        expect(row(page, zoe.say("ops", text))).to_be_in_viewport()
    zoe.alert("ops", {"color": "good", "text": filled("a\n"), "fields": [{"title": "a", "value": "b"}] * 900})
    # A block that used up its time does not keep the colours from later ones.
    expect(row(page, zoe.say("ops", "```py\npass\n```")).locator(".code-keyword")).to_have_text("pass")
    assert (
        max(page.locator(".message").evaluate_all("rows => rows.map(row => row.querySelectorAll('*').length)")) < 6000
    )

"""The main ways through the page in Firefox and WebKit, and what a browser gets that is too old."""

from __future__ import annotations

import os
from collections.abc import Callable
from contextlib import AbstractContextManager
from pathlib import Path

import pytest
from playwright.sync_api import Browser as Chromium
from playwright.sync_api import expect

from tests.browser.device import STORED
from tests.browser.looks import PICTURES
from tests.browser.webdriver import ENTER, ESCAPE, Browser, firefox, webkit
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import log_in
from tests.support.nodes.cluster import Cluster, Node
from tests.support.nodes.files import Person
from tests.support.nodes.people import PASSWORD, register, setup_link
from tests.support.repository import ROOT

pytestmark = pytest.mark.deep

LIVE = "return document.querySelector('#state[data-state=live]')"
NO_DIALOG = "return !document.querySelector('dialog[open]')"
SENT = ".message[data-id]"
SCANNED_PDF = b"""%PDF-1.4
1 0 obj <</Type/Catalog/Pages 2 0 R>> endobj
2 0 obj <</Type/Pages/Count 1/Kids[3 0 R]>> endobj
3 0 obj <</Type/Page/Parent 2 0 R/MediaBox[0 0 200 100]/Contents 4 0 R
/Resources<</Font<</F<</Type/Font/Subtype/Type1/BaseFont/Helvetica>>>>>>>> endobj
4 0 obj <<>> stream
BT/F 12 Tf 70 70 Td(The plan)Tj ET 1 0 0 rg 50 0 0 50 0 50 cm
BI/W 8/H 8/IM true/F[/AHx/CCF]/DP[null<</K -1/Columns 8/BlackIs1 true>>] ID FF001001> EI
endstream endobj
trailer <</Root 1 0 R>>
%%EOF"""
"""One page with a text, and at its top left a red square in the fax coding of scanners."""

Start = Callable[[Path], AbstractContextManager[Browser]]
in_both_browsers = pytest.mark.parametrize("start", [firefox, webkit])


def set_up_the_team(browser: Browser, node: Node) -> None:
    browser.visit(setup_link(node))
    for field, text in {"team": "Acme", "user": "ada", "password": PASSWORD, "again": PASSWORD + ENTER}.items():
        browser.type(f"#setup-form-{field}", text)
    browser.click("#invite-link-close")
    browser.see(".brand", "Acme")


def log_out_and_in(browser: Browser, node: Node) -> None:
    browser.click("#to-account")
    browser.click(".settings-nav a", "Account")
    browser.click("#account-page button", "Log out")
    browser.see("#login")
    assert browser.errors() == []
    browser.visit(node.url)
    browser.type("#login-user", "ada")
    browser.type("#login-password", PASSWORD + ENTER)
    browser.see("#title", "general")
    browser.until(LIVE)


def post(browser: Browser) -> None:
    browser.type("#message", f"The **launch** is on Friday{ENTER}")
    browser.see(f"{SENT} strong", "launch")
    # Colours come from a worker, which loads a module of its own.
    browser.type("#message", f"```python{ENTER}return 42")
    browser.click("#send")
    browser.see(f"{SENT} pre span", "return")


def reply_in_a_thread(browser: Browser) -> None:
    browser.click(f"{SENT} strong", "launch")
    browser.click(f"{SENT}:hover [data-act=more]")
    browser.click("[role=menuitem]", "thread")
    browser.type("#thread-message", f"Count me in{ENTER}")
    browser.see(f"#beside {SENT}", "Count me in")
    browser.see("[data-act=replies]", "1 reply")
    browser.click("#beside-close")


def upload_a_picture(browser: Browser) -> None:
    browser.run("HTMLInputElement.prototype.click = () => {}")  # WebDriver cannot use the system's file chooser.
    browser.click("[aria-label='Attach files']")
    browser.type("input[type=file]", str(ROOT / "docs/web-client.png"))
    browser.see("[data-upload=done]")
    browser.click("#send")
    browser.until("return document.querySelector(arguments[0])?.naturalWidth", f"{SENT} .files img")


def search(browser: Browser) -> None:
    browser.click("#switch")
    browser.type("#switcher-name", "friday")
    browser.click("#switcher .result mark", "Friday")
    browser.see(".message.marked", "launch")


def use_dialogs(browser: Browser) -> None:
    browser.click("#to-create")
    browser.type("#create-name", f"plans{ENTER}")
    browser.see("#title", "plans")
    browser.click("#emoji")
    browser.type(".emoji-picker input", f"rocket{ENTER}")
    browser.until("return document.querySelector('#message').value.includes('🚀')")
    browser.click("#to-settings")
    browser.click("[role=menuitem]", "Room settings")
    browser.type("dialog[open] button", ESCAPE)
    browser.until(NO_DIALOG)


@pytest.mark.timeout(400)
@in_both_browsers
def test_the_main_ways_work(start: Start, node: Node, tmp_path: Path) -> None:
    with start(tmp_path) as browser:
        set_up_the_team(browser, node)
        log_out_and_in(browser, node)
        post(browser)
        reply_in_a_thread(browser)
        upload_a_picture(browser)
        search(browser)
        use_dialogs(browser)
        assert browser.errors() == []
        browser.visit(node.url + "/#/general")
        browser.click("[data-act=replies]")
        browser.see(f"#beside {SENT}", "Count me in")
        if os.environ.get("RAFTCHAT_TEST_PICTURES"):
            PICTURES.mkdir(parents=True, exist_ok=True)
            (PICTURES / f"{start.__name__}.png").write_bytes(browser.screenshot())


def back_to(browser: Browser, room: str) -> None:
    """Go back, and expect that room with nothing over it."""
    browser.run("history.back()")
    browser.until("return !document.querySelector('dialog[open], #beside')")
    browser.see("#title", room)


@pytest.mark.timeout(400)
@in_both_browsers
def test_back_closes_overlays_and_skips_closed_ones(start: Start, node: Node, tmp_path: Path) -> None:
    for room in ("general", "ops", "plans"):
        node.must_post(room, f"hello {room}")
    with start(tmp_path) as browser:
        browser.send("SetWindowRect", width=900, height=700)  # A thread covers its room.
        browser.run("location.replace(arguments[0])", node.url)
        browser.until(LIVE)
        assert browser.run("return history.length") == 1
        browser.click("#switch")
        browser.type("#switcher-name", ESCAPE)
        browser.until("return history.length === 2 && history.state.depth === 0")
        for room in ("ops", "plans"):
            browser.click("#switch")
            browser.type("#switcher-name", room + ENTER)
            browser.see(SENT, f"hello {room}")
        browser.click("#to-settings")
        browser.click("[role=menuitem]", "Room settings")
        browser.see("#settings-facts")
        back_to(browser, "plans")
        browser.click(f"{SENT} .text")
        browser.click(f"{SENT}:hover [data-act=more]")
        browser.click("[role=menuitem]", "thread")
        browser.see("#beside")
        for room in ("plans", "ops", "general"):
            back_to(browser, room)
        browser.until("return history.state.depth === 0")
        for room in ("ops", "plans"):
            browser.run("history.forward()")
            browser.see("#title", room)


@pytest.mark.timeout(400)
@in_both_browsers
def test_the_page_loads_without_its_server(start: Start, new_cluster: Callable[..., Cluster], tmp_path: Path) -> None:
    node = new_cluster(1).start()[1]
    with start(tmp_path) as browser:
        set_up_the_team(browser, node)
        browser.until("return caches.match('/', { ignoreVary: true }).then(Boolean)")
        browser.until(f"return ({STORED})().then((text) => text?.includes('general'))")
        browser.type("#message", "from the train")
        node.stop()
        browser.visit(node.url)
        browser.see("#state-text", "Offline")
        browser.click("#send")
        browser.see("#app", "Sending…")
        node.start()
        browser.see(SENT, "from the train")
        assert browser.errors() == []


@pytest.mark.timeout(400)
@in_both_browsers
def test_files_are_read_in_place(start: Start, node: Node, tmp_path: Path) -> None:
    with Person(node) as guest:
        for file in {"plan.pdf": SCANNED_PDF, "cut.pdf": SCANNED_PDF[:40], "costs.csv": b"item,price\ntea,3"}.items():
            guest.post("/rooms/general", files={"file": file}).raise_for_status()
    with start(tmp_path) as browser:
        browser.visit(node.url)
        browser.click(".file-document a", "plan.pdf")
        browser.see(".pdf-text", "The plan")
        corner = "document.querySelector('.pdf canvas').getContext('2d').getImageData(5, 5, 1, 1)"
        browser.until(f"return {corner}.data.join() === '255,0,0,255'")
        for name, text in {"cut.pdf": "This PDF cannot be read", "costs.csv": "price"}.items():
            back_to(browser, "general")
            browser.click(".file-document a", name)
            browser.see("dialog[open]", text)
        assert browser.errors() == []


def test_a_form_dialog_works_without_check_visibility(new_context: NewContext, node: Node) -> None:
    """As in Safari before 17.4."""
    register(node, "ada", Role="admin")
    page = new_context().pages[0]
    page.add_init_script("delete Element.prototype.checkVisibility")
    log_in(page, node, "ada")
    page.click("#main-menu")
    page.click("#to-invite")
    page.locator("dialog[open] [type=submit]").click()
    page.click("#invite-link-close")
    expect(page.locator("dialog[open]")).to_have_count(0)


def test_a_browser_that_is_too_old_is_told_so(launch: Callable[..., Chromium], node: Node) -> None:
    with launch().new_context() as context:
        page, asked = context.new_page(), []
        page.on("request", lambda request: "/assets/" in request.url or asked.append(request.url))
        page.add_init_script("delete Array.prototype.toSorted")
        page.goto(node.url, wait_until="networkidle")
        expect(page.get_by_role("alert")).to_contain_text("This browser is too old")
        expect(page.get_by_role("alert")).to_be_in_viewport()
        assert [url for url in asked if "manifest" not in url] == [f"{node.url}/"]

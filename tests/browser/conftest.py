"""A real node, and a real browser with nothing in it."""

from __future__ import annotations

import json
import shutil
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, closing
from functools import cache
from http.client import HTTPConnection
from typing import Literal
from urllib.parse import quote, urlsplit

import httpx2
import pytest
from playwright.sync_api import Browser, BrowserContext, Locator, Page, Playwright, expect, sync_playwright

from tests.support.nodes.cluster import Cluster, Node

ARGUMENTS = [
    "--headless",
    "--no-sandbox",
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
]

PASSWORD = "correct horse"
POSTERS = 32

# How long it takes says nothing but how busy the machine is; Playwright's own 5 s are too few on a slow one.
expect.set_options(timeout=20_000)

NewContext = Callable[..., BrowserContext]


def browser_scope(fixture_name: str, config: pytest.Config) -> Literal["session", "module"]:
    """Playwright runs an event loop, beside which no other test can start its own. `-m browser` has no such test."""
    marker, *others = config.getoption("markexpr").split(" ")
    return "session" if marker == "browser" and "or" not in others else "module"


@pytest.fixture(scope=browser_scope)
def playwright() -> Iterator[Playwright]:
    with sync_playwright() as started:
        yield started


@pytest.fixture(scope=browser_scope)
def launch(playwright: Playwright) -> Iterator[Callable[..., Browser]]:
    """Debian's Chromium, started once for the same arguments: that takes longer than many a test.

    Its headless shell if it is there: the same engine, and a tenth of the work for each context, as there is no desktop
    browser around the page.
    """
    chromium = shutil.which("chromium-headless-shell") or shutil.which("chromium")
    if chromium is None:
        pytest.skip("chromium is not installed")

    @cache
    def launched(*arguments: str) -> Browser:
        browsers.append(playwright.chromium.launch(executable_path=chromium, args=[*ARGUMENTS, *arguments]))
        return browsers[-1]

    browsers: list[Browser] = []
    yield launched
    for browser in browsers:
        browser.close()


@pytest.fixture
def new_context(launch: Callable[..., Browser]) -> Iterator[NewContext]:
    """Make contexts with a page, each with a profile of its own; complaints of a page fail the test."""
    contexts: list[BrowserContext] = []
    complaints: list[str] = []

    def make(*, arguments: Sequence[str] = (), **options: object) -> BrowserContext:
        context = launch(*arguments).new_context(**options)  # type: ignore[arg-type]
        contexts.append(context)
        context.on("weberror", lambda error: complaints.append(str(error.error)))
        context.on("console", lambda line: complaints.append(line.text) if "Content Security" in line.text else None)
        context.on("dialog", lambda dialog: (complaints.append(f"dialog: {dialog.message}"), dialog.dismiss()))
        context.set_default_timeout(20_000)
        context.new_page()
        return context

    yield make
    for context in contexts:
        context.close()
    assert not complaints


@pytest.fixture
def node(new_cluster: Callable[..., Cluster]) -> Node:
    return new_cluster(1).start()[1]


@pytest.fixture
def page(new_context: NewContext, node: Node) -> Page:
    """The web client, live."""
    return visit(new_context().pages[0], node)


def visit(page: Page, node: Node, path: str = "/") -> Page:
    page.goto(node.url + path)
    page.wait_for_selector('#state[data-state="live"]')
    return page


def show_sidebar(page: Page) -> None:
    """Open the drawer, if the screen is narrow enough to have one."""
    if page.is_visible('#menu[aria-expanded="false"]'):
        page.click("#menu")


def room_link(page: Page, room: str) -> Locator:
    """A room in the sidebar. Its accessible name reads "ops, private, muted, 4 unread, 1 mention"."""
    address = quote(room, safe="!'()*")
    return page.locator(f'#rooms a[href="#/{address}"]')


def open_room(page: Page, room: str) -> None:
    """Go to a room by its address, without a reload. The room need not exist."""
    page.evaluate("room => { location.hash = `#/${encodeURIComponent(room)}`; }", room)
    expect(page.locator("#title")).to_have_text(room)


def create_room(page: Page, room: str, *, private: bool = False, wait: bool = True) -> None:
    """Use the dialog. A refusal shows in `#create-status`: pass `wait=False` to look at it."""
    show_sidebar(page)
    page.click("#to-create")
    page.fill("#create-name", room)
    if private:
        page.check("#create-private")
    page.press("#create-name", "Enter")
    if wait:
        expect(page.locator("#create-dialog")).to_be_hidden()
        expect(page.locator("#title")).to_have_text(room)


def open_main_menu(page: Page) -> None:
    show_sidebar(page)
    page.click("#main-menu")


def open_page(page: Page, name: str) -> None:
    """Go to "account", "cluster" or "users" by the address: the menu offers the last two to administrators only."""
    page.evaluate("name => { location.hash = `#//${name}`; }", name)
    expect(page.locator(f"#{name}-page")).to_be_visible()


def open_account(page: Page) -> None:
    """By the sidebar's link. The browser tells the page later, so an immediate step back could overtake it."""
    page.click("#to-account")
    expect(page.locator("#account-page")).to_be_visible()


def open_settings(page: Page) -> None:
    page.click("#to-settings")


def choose_for_room(page: Page, room: str, label: str) -> None:
    """Choose an item in the menu of a room in the sidebar."""
    show_sidebar(page)
    room_link(page, room).click(button="right")
    page.get_by_role("menu").get_by_text(label, exact=True).click()


def enter(page: Page, text: str, user: str = "") -> None:
    """Send a message, as somebody if one is named."""
    if user:
        page.fill("#user", user)
    page.fill("#message", text)
    page.press("#message", "Enter")


def register(node: Node, user: str, *, token: str = "", **members: str) -> None:
    headers = {"Authorization": f"Bearer {token}"} if token else {}
    made = httpx2.post(
        f"{node.url}/users", json={"User": user, "Password": PASSWORD, **members}, headers=headers, verify=node.verify
    )
    assert made.status_code == 201, made.text


def token_of(node: Node, user: str) -> str:
    """Of a new login."""
    answer = httpx2.post(f"{node.url}/login", json={"User": user, "Password": PASSWORD}, verify=node.verify)
    assert answer.status_code == 200, answer.text
    token: str = answer.json()["Token"]
    return token


def log_in(page: Page, node: Node, user: str, password: str = PASSWORD) -> None:
    page.goto(f"{node.url}/#//account")
    page.locator("#login").get_by_label("Name").fill(user)
    page.locator("#login").get_by_label("Password").fill(password)
    page.keyboard.press("Enter")
    expect(page.locator("#to-account")).to_have_text(user)
    page.wait_for_selector('#state[data-state="live"]')


def post_all(node: Node, posts: Sequence[tuple[str, str, str]]) -> None:
    """Room, user and text of each; many at once, so in no certain order.

    With the standard library's client: httpx would take several times the work of the node.
    """
    address = urlsplit(node.url).netloc
    with ExitStack() as stack:
        connections = [stack.enter_context(closing(HTTPConnection(address, timeout=30))) for _ in range(POSTERS)]
        for start in range(0, len(posts), POSTERS):
            batch = list(zip(connections, posts[start : start + POSTERS], strict=False))
            for connection, (room, user, text) in batch:
                connection.request("POST", f"/rooms/{room}", json.dumps({"Message": text, "User": user}).encode())
            for connection, _ in batch:
                response = connection.getresponse()
                body = response.read()
                assert response.status == 201, body

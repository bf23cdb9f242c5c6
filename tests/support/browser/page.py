"""Uses the web client as a person does: visit, log in, open a room, send a message."""

from __future__ import annotations

import json
from typing import Any
from urllib.parse import quote

from playwright.sync_api import Locator, Page, expect

from tests.support.nodes.cluster import Node
from tests.support.nodes.people import PASSWORD

QUIET_START = """{
  const parse = JSON.parse;
  JSON.parse = (text, ...rest) => parse(text?.replace(',"Behind":true', "") ?? null, ...rest);
}"""
"""An init script for tests that count requests: a read mark that is committed during a load would reload the rooms."""


def visit(page: Page, node: Node, path: str = "/") -> Page:
    page.goto(node.url + path)
    page.wait_for_selector('#state[data-state="live"]')
    return page


def visit_as(page: Page, node: Node, user: str, path: str = "/#/general") -> Page:
    """Open the web client in a new tab, with the cookie of an earlier login. That is quicker than `log_in`."""
    assert page.url == "about:blank", "a page that is open would not notice the cookie"
    expect(page.request.post(f"{node.url}/login", data={"User": user, "Password": PASSWORD})).to_be_ok()
    expect(visit(page, node, path).locator("#to-account")).to_have_text(user)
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
    """Go to a page such as "users" by its address, also if the navigation does not offer it to this user."""
    page.evaluate("name => { location.hash = `#//${name}`; }", name)
    expect(page.locator(f"#{name}-page")).to_be_visible()


def choose_settings(page: Page, title: str) -> None:
    """In the navigation of the settings that are open."""
    page.locator(".settings-nav").get_by_role("link", name=title, exact=True).click()
    expect(page.locator("#title")).to_have_text(title)


def open_account(page: Page) -> None:
    """By the sidebar's link. The browser tells the page later, so an immediate step back could overtake it."""
    page.click("#to-account")
    expect(page.locator("#account-page:visible, #profile-page:visible")).to_have_count(1)
    if page.is_visible("#profile-page"):
        choose_settings(page, "Account")
    expect(page.locator("#account-page")).to_be_visible()


def open_settings(page: Page) -> None:
    page.click("#to-settings")
    page.get_by_role("menuitem", name="Room settings").click()


def choose_for_room(page: Page, room: str, *labels: str) -> None:
    """Choose an item in the menu of a room in the sidebar, and then in each menu that this opens."""
    show_sidebar(page)
    room_link(page, room).click(button="right")
    for label in labels:
        page.get_by_role("menu").get_by_text(label, exact=True).click()


def enter(page: Page, text: str, user: str = "") -> None:
    """Send a message, as somebody if one is named."""
    if user:
        page.fill("#user", user)
    page.fill("#message", text)
    page.press("#message", "Enter")


def log_in(page: Page, node: Node, user: str, password: str = PASSWORD) -> None:
    """Log in through the form. Where the login itself does not matter, use `visit_as`."""
    page.goto(f"{node.url}/#//account")
    page.locator("#login").get_by_label("Name").fill(user)
    page.locator("#login").get_by_label("Password").fill(password)
    page.keyboard.press("Enter")
    expect(page.locator("#to-account")).to_have_text(user)
    page.wait_for_selector('#state[data-state="live"]')


def received_frames(page: Page) -> list[Any]:
    """A list that gains the frames of the sockets that the page opens from now on."""
    frames: list[Any] = []
    page.on("websocket", lambda socket: socket.on("framereceived", lambda frame: frames.append(json.loads(frame))))
    return frames

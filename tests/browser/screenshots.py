"""Takes screenshots of the team of `make demo`: a busy room, a thread, the inbox, the search, settings and the login.

    .venv/bin/python -m tests.browser.screenshots FOLDER [--readme]

Each is taken light and dark, on a desktop and on a phone. `--readme` also replaces docs/web-client.png. The page uses
the system's font. Inter (Debian's fonts-inter) stands in for that of a Mac or a phone, if it is installed.
"""

from __future__ import annotations

import os
import shutil
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import click
import httpx2
from playwright.sync_api import Browser, Page, sync_playwright

from tests.browser.looks import AT_REST
from tests.support.browser.fixtures import ARGUMENTS
from tests.support.browser.page import log_in, open_page, open_room
from tests.support.demo import Demo
from tests.support.nodes.cluster import Cluster, Node
from tests.support.nodes.people import PASSWORD, setup_link
from tests.support.repository import ROOT

SCREENS: dict[str, dict[str, Any]] = {
    "desktop": {"viewport": {"width": 1440, "height": 900}},
    "phone": {"viewport": {"width": 390, "height": 844}, "is_mobile": True, "has_touch": True},
}
FONT = "document.body.style.fontFamily = 'Inter, system-ui'"


@contextmanager
def demo_team() -> Iterator[SimpleNamespace]:
    """Run `make demo` in a new folder. Yields a stand-in for its node, at which ben has the tests' password."""
    with tempfile.TemporaryDirectory() as folder, Demo(Path(folder)) as demo:
        url, code = demo.link()
        with httpx2.Client(base_url=url, timeout=60, trust_env=False) as http:
            login = http.post("/login/reset", json={"Code": code, "Password": PASSWORD}).raise_for_status()
            http.headers["Authorization"] = f"Bearer {login.json()['Token']}"
            # The demo has no calls, because they need a meeting service.
            http.put("/team/calls", json={"URL": "https://meet.example.org/{id}"}).raise_for_status()
            http.post("/rooms/design/calls").raise_for_status()
        yield SimpleNamespace(url=url)


def shoot(page: Page, stem: Path) -> None:
    page.evaluate(FONT)
    page.wait_for_load_state("networkidle")
    for scheme in ("dark", "light"):
        page.emulate_media(color_scheme=scheme)  # type: ignore[arg-type]
        page.evaluate(AT_REST)
        page.screenshot(path=f"{stem}-{scheme}.png")


def walk(browser: Browser, node: SimpleNamespace, screen: str, folder: Path) -> None:
    with browser.new_context(**SCREENS[screen], locale="en-GB") as context:
        page = context.new_page()
        page.goto(node.url)
        page.wait_for_selector("#login")
        shoot(page, folder / f"login-{screen}")
        log_in(page, node, "ben")
        open_page(page, "inbox")
        page.wait_for_selector("#inbox .conversation")
        shoot(page, folder / f"inbox-{screen}")
        open_room(page, "engineering")
        page.wait_for_selector(".code-keyword")
        shoot(page, folder / f"room-{screen}")
        page.locator("[data-act=replies]").last.click()
        page.wait_for_selector("#beside .message[data-id]")
        page.mouse.move(0, 0)
        page.locator("#scroll").evaluate("list => list.scrollTop = list.scrollHeight")
        shoot(page, folder / f"thread-{screen}")
        page.click("#beside-close")
        page.click("#switch")
        page.fill("#switcher-name", "export")
        page.wait_for_selector("#switcher .result")
        shoot(page, folder / f"search-{screen}")
        page.keyboard.press("Escape")
        page.fill("#message", "The **export** runs at noon:\n- split by customer\n- `retry` twice")
        page.click("#format")
        page.get_by_role("button", name="Preview").click()
        shoot(page, folder / f"writing-{screen}")
        walk_scheduling_and_calls(page, folder, screen)
        for name in ("profile", "notifications", "appearance", "team", "groups", "emoji", "calls", "audit"):
            open_page(page, name)
            shoot(page, folder / f"{name}-{screen}")


def walk_scheduling_and_calls(page: Page, folder: Path, screen: str) -> None:
    page.click("#later")
    page.wait_for_selector("#when")
    shoot(page, folder / f"later-{screen}")
    page.get_by_role("button", name="Tomorrow").click()
    page.locator("#snackbar").get_by_role("button", name="Show").click()
    page.wait_for_selector(".scheduled li")
    shoot(page, folder / f"scheduled-{screen}")
    open_page(page, "profile")
    page.get_by_role("button", name="Set a status").click()
    page.get_by_role("button", name="On holiday").click()
    shoot(page, folder / f"status-{screen}")
    page.keyboard.press("Escape")
    open_room(page, "design")
    shoot(page, folder / f"call-{screen}")


def first_start(browser: Browser, node: Node, screen: str, folder: Path) -> None:
    with browser.new_context(**SCREENS[screen]) as context:
        page = context.new_page()
        page.goto(node.url)
        page.wait_for_selector(".empty")
        shoot(page, folder / f"first-{screen}")
        page.goto(setup_link(node))
        page.wait_for_selector("#setup-page form")
        shoot(page, folder / f"setup-{screen}")


@contextmanager
def chromium() -> Iterator[Browser]:
    if not (program := shutil.which("chromium-headless-shell") or shutil.which("chromium")):
        raise click.ClickException("Chromium is needed: run scripts/prerequisites test.")
    with sync_playwright() as playwright:
        yield playwright.chromium.launch(executable_path=program, args=ARGUMENTS)


@click.command(help=__doc__)
@click.argument("folder", type=click.Path(file_okay=False, path_type=Path))
@click.option("--readme", is_flag=True, help="Also replace docs/web-client.png.")
def main(folder: Path, readme: bool) -> None:
    # For the demo and the browser: a zone in which it is ten in the morning.
    os.environ["TZ"] = f"Etc/GMT{(time.gmtime().tm_hour - 10 + 12) % 24 - 12:+d}"
    with chromium() as browser:
        for screen in SCREENS:
            with Cluster(1) as cluster:
                first_start(browser, cluster.start()[1], screen, folder)
            with demo_team() as node:  # A walk reads the messages.
                walk(browser, node, screen, folder)
    if readme:
        shutil.copy(folder / "thread-desktop-light.png", ROOT / "docs/web-client.png")


if __name__ == "__main__":
    main()

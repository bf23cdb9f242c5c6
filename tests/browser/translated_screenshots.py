"""Takes screenshots of the main views in one language, for its translator: wide and on a phone.

.venv/bin/python -m tests.browser.translated_screenshots LANGUAGE FOLDER
"""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import click
from playwright.sync_api import Page, expect

from raftchat.languages.choice import PSEUDO, offered
from tests.browser.looks import AT_REST, REQUESTS_COUNTED, SETTLED
from tests.browser.screenshots import SCREENS, chromium, demo_team
from tests.support.browser.page import open_page, open_room, show_sidebar
from tests.support.nodes.cluster import Cluster, Node
from tests.support.nodes.people import PASSWORD, setup_link

SETTINGS = ("profile", "notifications", "appearance", "account", "team", "users")


def first_start(page: Page, node: Node) -> Iterator[str]:
    page.goto(node.url)
    page.wait_for_selector(".empty h2")
    yield "first-start"
    page.goto(setup_link(node))
    page.wait_for_selector("#setup-page form")
    yield "setup"
    page.goto("about:blank")


def inbox(page: Page, url: str) -> Iterator[str]:
    expect(page.request.post(f"{url}/login", data={"User": "ben", "Password": PASSWORD})).to_be_ok()
    page.goto(f"{url}/#//inbox")
    page.wait_for_selector("#inbox .conversation")
    yield "inbox"


def room(page: Page) -> Iterator[str]:
    open_room(page, "engineering")
    page.wait_for_selector("#log [data-act=replies]")
    yield "room"
    page.locator("#log .message[data-id]").last.focus()
    page.locator("#log [data-act=more]").last.dispatch_event("click")
    yield "message-menu"
    page.keyboard.press("Escape")
    page.locator("#log [data-act=replies]").last.click()
    page.wait_for_selector("#beside .message[data-id]")
    yield "thread"
    page.click("#beside-close")
    page.click("#switch")
    page.fill("#switcher-name", "export")
    page.wait_for_selector("#switcher .result")
    yield "search"
    page.keyboard.press("Escape")


def settings(page: Page, names: tuple[str, ...]) -> Iterator[str]:
    for name in names:
        open_page(page, name)
        page.wait_for_selector(f"#{name}-page .sheet-body > :visible")
        yield f"settings-{name}"
    if page.is_visible("#menu"):
        show_sidebar(page)
        yield "sidebar"


@click.command(help=__doc__)
@click.argument("language", type=click.Choice([*offered(), PSEUDO]), metavar="LANGUAGE")
@click.argument("folder", type=click.Path(file_okay=False, path_type=Path))
@click.option("--page", "more", multiple=True, metavar="NAME", help="Also take the page at #//NAME, such as audit.")
def main(language: str, folder: Path, more: tuple[str, ...]) -> None:
    with chromium() as browser, Cluster(1) as cluster, demo_team() as team:
        node = cluster.start()[1]
        pages = {name: browser.new_page(**SCREENS[name], locale=language, service_workers="block") for name in SCREENS}

        def shoot(screen: str, views: Iterator[str]) -> None:
            for view in views:
                pages[screen].evaluate(SETTLED)
                pages[screen].evaluate(AT_REST)
                pages[screen].screenshot(path=folder / f"{view}-{screen}.png")

        for screen, page in pages.items():
            page.set_default_timeout(120_000)
            page.add_init_script(REQUESTS_COUNTED)
            shoot(screen, first_start(page, node))
        for screen, page in pages.items():  # Both come first, because reading a room empties the inbox.
            shoot(screen, inbox(page, team.url))
        for screen, page in pages.items():
            shoot(screen, room(page))
            shoot(screen, settings(page, SETTINGS + more))
    print(f"saved the screenshots in {folder}")


if __name__ == "__main__":
    main()

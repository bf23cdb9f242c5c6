"""Takes screenshots of a made-up team: a busy room, a thread, the inbox, the search, settings and the login.

    .venv/bin/python -m tests.browser.screenshots FOLDER [--readme]

Each is taken light and dark, on a desktop and on a phone. `--readme` also replaces docs/web-client.png. The page uses
the system's font. Inter (Debian's fonts-inter) stands in for that of a Mac or a phone, if it is installed.
"""

from __future__ import annotations

import shutil
import time
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import click
import httpx2
from playwright.sync_api import Browser, Page, sync_playwright

from tests.browser.looks import AT_REST
from tests.support.browser.fixtures import ARGUMENTS
from tests.support.browser.page import log_in, open_page, open_room
from tests.support.nodes.cluster import Cluster, Node
from tests.support.nodes.people import register, setup_link, token_of
from tests.support.plain import NO_TLS
from tests.support.repository import ROOT

SCREENS: dict[str, dict[str, Any]] = {
    "desktop": {"viewport": {"width": 1440, "height": 900}},
    "phone": {"viewport": {"width": 390, "height": 844}, "is_mobile": True, "has_touch": True},
}
FONT = "document.body.style.fontFamily = 'Inter, system-ui'"
PEOPLE = {
    "ben": ("Ben Okafor", "Backend", ""),
    "carla": ("Carla Souza", "Support", "🌴 Away from Monday"),
    "dmitri": ("Dmitri Volkov", "Site reliability", ""),
    "elif": ("Elif Kaya", "Backend", ""),
    "hiro": ("Hiro Tanaka", "Site reliability", ""),
    "mei": ("Mei Lin", "Design", ""),
    "priya": ("Priya Nair", "Product", ""),
}
READ_ROOMS = ("general", "hiring", "ops", "random", "sales")
PATCH = """This is the patch:
```python
def retry(export, attempts=5):
    for n in range(attempts):
        try:
            return export()
        except TimeoutError:  # the queue is busy
            sleep(2 ** n)
```"""
ALERT = {
    "color": "danger",
    "title": "Firing: DiskFull db1",
    "title_link": "https://grafana.example.org/alerts",
    "text": "Disk at 93% on db1",
    "fields": [
        {"title": "severity", "value": "critical", "short": True},
        {"title": "region", "value": "eu-1", "short": True},
    ],
}


class Team:
    def __init__(self, node: Node) -> None:
        self.node = node
        self._tokens: dict[str, str] = {}
        for user, (name, title, status) in PEOPLE.items():
            register(self.node, user, token=self._tokens.get("ben", ""), Role="admin" if user == "ben" else "member")
            self._tokens[user] = token_of(self.node, user)
            self.ask(user, "PUT", "/me/profile", DisplayName=name, Title=title, Status=status)

    def ask(self, user: str, method: str, path: str, **body: object) -> Any:
        headers = {"Authorization": f"Bearer {self._tokens[user]}"}
        answer = httpx2.request(
            method, self.node.url + path, json=body or None, headers=headers, timeout=60, verify=NO_TLS
        )
        assert answer.is_success, answer.text
        return answer.content and answer.json()

    def say(self, user: str, room: str, text: str, **members: object) -> int:
        return int(self.ask(user, "POST", f"/rooms/{room}", Message=text, **members)["ID"])


def spend_a_morning(team: Team) -> None:
    ask, say = team.ask, team.say
    ask("ben", "PUT", "/team/profile", Name="Lumen Works", Closed=True)
    for room in (*READ_ROOMS, "design", "incidents", "engineering"):
        first = ask("hiro", "POST", f"/rooms/{room}", Message="Good morning!")["ID"]
        ask("ben", "PUT", f"/me/rooms/{room}", Joined=True, ReadID=first, Starred=room in ("general", "engineering"))
    ask("ben", "PUT", "/rooms/engineering/topic", Topic="Builds, reviews, architecture. On call: Dmitri")
    ask("ben", "PUT", "/rooms/board", Private=True)
    cause = say("hiro", "incidents", "The retry loop of the export hides the first error.")
    question = say("ben", "engineering", "Should we move the billing export to the new queue before the freeze?")
    for user, text in (
        ("priya", "How large is the largest job?"),
        ("ben", "About 3 MB, at the end of a month."),
        ("dmitri", "Then not yet. The queue drops jobs above a megabyte."),
        ("mei", "We could split the export by customer. I can pair on it next week."),
    ):
        say(user, "engineering", text, ReplyTo=question, ThreadOnly=True)
    hook = ask("ben", "POST", "/rooms/engineering/hooks", Label="Grafana")
    httpx2.post(hook["URL"], json={"attachments": [ALERT]}, timeout=60).raise_for_status()
    patch = say("elif", "engineering", PATCH)
    for user, emoji in (("ben", "👍"), ("hiro", "👍"), ("mei", "👍"), ("dmitri", "🎉")):
        ask(user, "PUT", f"/rooms/engineering/messages/{patch}/reactions/{emoji}")
    say("carla", "engineering", f"Same cause as before: {team.node.url}/#/incidents/{cause}")
    say("mei", "design", "@ben the new export dialog is ready for a look.")
    ask("ben", "PUT", "/team/groups/support", Users=["ben", "carla", "priya"])
    ask("ben", "PUT", "/team/calls", URL="https://meet.example.org/{id}")
    say("mei", "design", "@support shall we go through it together?")
    ask("mei", "POST", "/rooms/design/calls")
    ask(
        "ben",
        "POST",
        "/me/reminders",
        Message="Renew the domain",
        At=(datetime.now(UTC) + timedelta(days=9)).isoformat(),
    )
    say("dmitri", "incidents", "@here db1 has room again. The export had left its temporary files.")
    for user, text in (("carla", "Thanks, the customer is happy."), ("hiro", "Lunch at twelve?")):
        room = ask(user, "POST", "/direct", Users=["ben"])["Name"]
        last = say(user, room, text)
        if user == "carla":
            ask("ben", "PUT", f"/me/rooms/{room}", ReadID=last)
    say("priya", "engineering", "@ben can you check the export job before noon?")


def shoot(page: Page, stem: Path) -> None:
    page.evaluate(FONT)
    page.wait_for_load_state("networkidle")
    for scheme in ("dark", "light"):
        page.emulate_media(color_scheme=scheme)  # type: ignore[arg-type]
        page.evaluate(AT_REST)
        page.screenshot(path=f"{stem}-{scheme}.png")


def walk(browser: Browser, node: Node, screen: str, folder: Path) -> None:
    zone = f"Etc/GMT{(time.gmtime().tm_hour - 10 + 12) % 24 - 12:+d}"  # where it is ten in the morning
    with browser.new_context(**SCREENS[screen], timezone_id=zone, locale="en-GB") as context:
        page = context.new_page()
        page.goto(node.url)
        page.wait_for_selector("#login")
        shoot(page, folder / f"login-{screen}")
        log_in(page, node, "ben")
        page.locator("#welcome button").dispatch_event("click")
        open_page(page, "inbox")
        page.wait_for_selector("#inbox .thread-start")
        shoot(page, folder / f"inbox-{screen}")
        open_room(page, "engineering")
        page.wait_for_selector(".code-keyword")
        shoot(page, folder / f"room-{screen}")
        page.click("[data-act=replies]")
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
    with chromium() as browser:
        for screen in SCREENS:
            with Cluster(1) as cluster:  # A walk reads the messages.
                first_start(browser, cluster.start()[1], screen, folder)
                spend_a_morning(Team(cluster[1]))
                walk(browser, cluster[1], screen, folder)
    if readme:
        shutil.copy(folder / "thread-desktop-light.png", ROOT / "docs/web-client.png")


if __name__ == "__main__":
    main()

"""Uses the page in any language, and checks the texts of each view that it comes to."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from playwright.sync_api import Locator, Page

from raftchat.languages.choice import PSEUDO
from raftchat.languages.po_file import load
from tests.browser.looks import PICTURES, REQUESTS_COUNTED, SETTLED

NAMES = [
    "general|Ctrl|Alt|Shift|Esc|Enter|UTC|Markdown|Microsoft|OAuth|URL|STARTTLS|TLS|STUN|TURN|VPN",
    r"Chrome|Linux|Mozilla/.*|python-httpx\S*",  # the names of logins
    "thumbs up|(?<=/)remind [ -~]+",  # Emoji and /remind have word lists of their own.
    "^order$",  # written by a bot
]
"""Patterns of the English words that no catalog of the page translates."""
_LOOK = f"""async (excused) => {{
  await ({SETTLED})();
  const views = [...document.querySelectorAll("dialog[open], .page:not([hidden])")];
  const faults = [cutTexts(), gluedTexts(), misplacedTexts(), excused ? unmarkedTexts(excused) : []];
  return [views.map((view) => view.id), faults.flat()];
}}"""
_MARK_OPEN = "for (const dialog of document.querySelectorAll('dialog')) dialog.wasOpen = dialog.open"
_NEWLY_OPEN = "() => [...document.querySelectorAll('dialog[open]')].some((dialog) => !dialog.wasOpen)"
_CLOSE = f"() => {{ for (const each of document.querySelectorAll('dialog')) each.close(); return ({SETTLED})(); }}"


class Walker:
    def __init__(self, page: Page, language: str, screen: str) -> None:
        self.page, self.language, self.screen = page, language, screen
        self.names = NAMES
        self.seen: set[str] = set()
        """The IDs of the pages and dialogs that were checked."""
        self.faults: dict[str, str] = {}
        """Each fault, with the name of its screenshot."""
        self._texts = load(language).for_page
        page.add_init_script(REQUESTS_COUNTED)
        page.add_init_script(path=Path(__file__).with_name("text_faults.mjs"))

    def label(self, english: str) -> str:
        return self._texts.get(english, [english])[0]

    @contextmanager
    def excusing(self, words: list[str]) -> Iterator[None]:
        """Take these English words for users' content."""
        self.names = NAMES + words
        yield
        self.names = NAMES

    def find(self, control: str) -> Locator:
        """Find a visible control by a selector, or by its English label, which begins with a capital."""
        if not control[0].isupper():
            return self.page.locator(control).locator("visible=true").first
        found = self.page.locator(":is(button, a):visible").get_by_text(control, exact=True)
        for key, (label, *_) in self._texts.items():
            if key.rpartition("\x04")[2] == control:
                found = found.or_(self.page.locator(":is(button, a):visible").get_by_text(label, exact=True))
        # A menu is the last element of the page.
        return found.last

    def look(self, awaited: str = "") -> None:
        """Check all that is shown, as soon as `awaited` is."""
        if awaited:
            self.find(awaited).wait_for()
        views, faults = self.page.evaluate(_LOOK, self.language == PSEUDO and rf"\b({'|'.join(self.names)})\b")
        self.seen.update(views)
        if new := [fault for fault in faults if fault not in self.faults]:
            name = f"walk-{self.language}-{self.screen}-{len(self.faults)}.png"
            self.page.screenshot(path=PICTURES / name)
            self.faults |= dict.fromkeys(new, name)

    def go(self, address: str, awaited: str) -> None:
        self.page.evaluate("address => { location.hash = address; }", address)
        self.look(awaited)

    def show(self, name: str) -> None:
        self.go(f"#//{name}", f"#{name}-page .sheet-body > *")

    def click(self, control: str, awaited: str = "") -> None:
        self.find(control).evaluate("control => control.click()")
        self.look(awaited)

    def type(self, field: str, text: str, awaited: str = "") -> None:
        self.find(field).fill(text)
        self.look(awaited)

    def open(self, *controls: str | Locator) -> None:
        """Click controls that each open a menu or a dialog, and check those."""
        for control in controls:
            found = self.find(control) if isinstance(control, str) else control
            found.evaluate(f"control => {{ {_MARK_OPEN}; control.click(); }}")
            self.page.wait_for_function(_NEWLY_OPEN)
            self.look()

    def close(self) -> None:
        """Close all menus and dialogs."""
        self.page.evaluate(_CLOSE)

    def peek(self, *controls: str | Locator) -> None:
        self.open(*controls)
        self.close()

    def peek_at_all(self, part: str) -> None:
        """Check each menu and dialog that a part of the page offers."""
        for control in self.page.locator(f"{part} [aria-haspopup]:visible:enabled").all():
            self.peek(control)

    def submit(self, form: str, **values: str) -> None:
        """Send a form whose answer is another dialog."""
        for name, value in values.items():
            self.page.fill(f"{form} [name={name}]", value)
        self.open(f"{form} [type=submit]")

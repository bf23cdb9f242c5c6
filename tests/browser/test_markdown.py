"""Markdown as the page draws it. The parser's own tests are in `tests/web/markdown.test.mjs`."""

from __future__ import annotations

from playwright.sync_api import expect

from tests.browser import axe
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import visit_as
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import register

TEXT = """\
### Notes
# Release
#### Steps
9. ***Freeze*** the branch
   - run ``echo `date` ``
10. Tell @Ada, not @adam or bob@ada.org

- [x] Changelog
- [ ] Packages
---
> Is it ready?
> > Almost
```make test```
| | Host | Posts |
|-|-|-:|
| 1 | frankfurt.internal.chat.example.org | 1,200 |
- שלום
"""


def test_only_what_mentions_somebody_is_highlighted(new_context: NewContext, node: Node) -> None:
    register(node, "ada")
    node.must_post("general", "> @all\n\\@here lib/@all _ask @ada_ @channel")
    page = visit_as(new_context().pages[0], node, "ada")
    text = page.locator(".message .text")
    expect(text.locator(".mention.me")).to_have_text(["@ada", "@channel"])
    expect(text.locator("> p")).to_have_text("@here lib/@all ask @ada @channel")


def test_markdown_is_drawn_accessibly_and_fits_a_phone(new_context: NewContext, node: Node) -> None:
    node.must_post("general", TEXT.replace("\n", "\r\n"))
    register(node, "ada")
    page = visit_as(new_context().pages[0], node, "ada")
    text = page.locator(".message .text")
    for selector, expected in {
        "h2": ["Notes", "Release"],
        "h3": ["Steps"],
        'ol > li[value="9"] em strong': ["Freeze"],
        "ol ul code": ["echo `date`"],
        ".mention.me": ["@Ada"],
        'li:has([aria-label="Done"])': ["Changelog"],
        'li:has([aria-label="Not done"])': ["Packages"],
        "hr + blockquote blockquote": ["Almost"],
        "pre": ["make test"],
        "th": ["Host", "Posts"],
        "td.align-end": ["1,200"],
        "ul:dir(rtl)": ["שלום"],
    }.items():
        expect(text.locator(selector)).to_have_text(expected)
    if axe.is_there():
        assert axe.complaints(page) == []
    page.set_viewport_size({"width": 320, "height": 640})
    overflows = "element => element.scrollWidth > element.clientWidth"
    assert text.locator(".table").evaluate(overflows)
    assert not page.locator("#scroll").evaluate(overflows)

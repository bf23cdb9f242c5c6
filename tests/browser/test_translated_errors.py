"""A refusal of a real node reaches a German page with its limit or its cause."""

from playwright.sync_api import expect

from raftchat.languages.po_file import load
from tests.support.browser.page import visit_as
from tests.support.nodes.people import register


def test_refused_keywords_are_explained_in_german(new_context, node):
    german = {text: forms[0] for text, forms in load("de").for_page.items()}
    register(node, "ada")
    page = visit_as(new_context(locale="de").pages[0], node, "ada", "/#//notifications")
    keywords = page.get_by_label(german["Keywords"], exact=True)
    expected = {
        ",".join(map(str, range(51))): (
            "The limit has been reached, so no more can be added.",
            "The limit is {limit}.",
        ),
        "tea, ?!": ("This value is not valid.", "The keyword “{keyword}” has no letter, digit or emoji."),
    }
    for typed, texts in expected.items():
        keywords.fill(typed)
        page.locator("#choices [type=submit]").press("Enter")
        shown = " ".join(german[text] for text in texts).format(limit=50, keyword="?!")
        expect(keywords).to_have_accessible_description(shown)

"""A catalog that is missing, broken or full of markup does the page no harm."""

import json

import pytest
from playwright.sync_api import expect

from raftchat.languages.choice import PSEUDO
from raftchat.languages.po_file import load


@pytest.mark.sampled(group="short")
def test_a_failed_catalog_gives_english_and_markup_in_one_stays_text(new_context, node):
    def open_with(**answer):
        page.route("**/assets/catalog-*", lambda route: route.fulfill(content_type="text/javascript", **answer))
        page.goto(node.url)
        expect(page.locator(".message .text")).to_have_text(["hello"])

    node.must_post("general", "hello")
    page = new_context(locale="ar", service_workers="block").pages[0]
    for answer in ({"status": 404}, {"body": "/* cut off */"}):
        open_with(**answer)
        assert page.evaluate("[document.documentElement.lang, document.dir]") == ["en", "ltr"]
        expect(page.get_by_role("button", name="Send", exact=True)).to_be_visible()

    markup = '"><img class=injected src=x><marquee>x</marquee>'
    texts = {key: [forms[0] + markup] for key, forms in load(PSEUDO).for_page.items()}
    catalog = {"language": "de", "direction": "ltr", "samples": [0], "texts": texts}
    open_with(body=f"self.raftchatCatalog = {json.dumps(catalog)};")
    expect(page.locator("#side")).to_contain_text("<img class=injected")
    expect(page.locator(".injected, marquee")).to_have_count(0)

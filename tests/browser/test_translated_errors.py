"""Errors on a page that is not in English. Most of their texts come after the first load."""

from __future__ import annotations

import pytest
from playwright.sync_api import Page, expect

from raftchat.languages.pseudo import pseudo_translation
from tests.support.browser.fixtures import NewContext
from tests.support.nodes.cluster import Node

TEXTS = "**/error-translations.*"
REVOKED = pseudo_translation("This invite link is incomplete, or was revoked. Ask for a new one.")


@pytest.fixture
def page(new_context: NewContext, node: Node) -> Page:
    context = new_context()
    context.add_cookies([{"name": "raft-chat-language", "value": "en-XA", "url": node.url}])
    return context.pages[0]


@pytest.mark.sampled(group="short")
def test_a_page_that_opens_with_an_error_waits_for_its_translation(page: Page, node: Node) -> None:
    held = []
    page.route(TEXTS, lambda route: held.append(route))
    with page.expect_websocket(), page.expect_request_finished(lambda request: "/entrance." in request.url):
        page.goto(f"{node.url}/#//invite/wrong", wait_until="commit")
    held[0].continue_()
    expect(page.get_by_text(REVOKED)).to_be_visible()


@pytest.mark.sampled(group="short")
def test_a_network_failure_is_translated_without_the_further_texts_which_then_load_again(
    page: Page, node: Node
) -> None:
    page.route("**/*", lambda route: route.abort() if route.request.resource_type == "fetch" else route.continue_())
    page.route(TEXTS, lambda route: route.abort(), times=1)
    with page.expect_request_finished(lambda request: "/error-translations." in request.url):
        page.goto(f"{node.url}/#//invite/wrong")
    failure = page.locator(".status-line[role=alert]")
    expect(failure).to_have_text(pseudo_translation("The server cannot be reached."))

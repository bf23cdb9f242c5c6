"""Two clusters on one host: a browser sends the cookies of the one to the other, as cookies know no ports."""

from __future__ import annotations

from collections.abc import Callable

import pytest
from playwright.sync_api import Page, expect

from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import enter, log_in, open_account, visit
from tests.support.nodes.cluster import Cluster
from tests.support.nodes.people import register


@pytest.mark.sampled(group="long")
def test_one_is_logged_in_at_both_and_logs_out_of_each(
    new_context: NewContext, new_cluster: Callable[..., Cluster]
) -> None:
    nodes = [new_cluster(1).start()[1] for _ in range(2)]
    context = new_context()
    pages: list[Page] = [context.pages[0], context.new_page()]
    for node, page, user in zip(nodes, pages, ("Ada", "Bob"), strict=True):
        register(node, user)
        log_in(page, node, user)
    for node, page, user in zip(nodes, pages, ("Ada", "Bob"), strict=True):
        visit(page, node, "/#/general")
        page.reload()
        expect(page.locator("#to-account")).to_have_text(user)
        enter(page, "as myself")
        expect(page.locator(".message[data-id] .byline strong")).to_have_text([user])
    first, second = pages
    open_account(second)
    second.get_by_role("button", name="Log out").click()
    expect(second.locator("#to-account")).to_have_text("Log in")
    first.reload()
    expect(first.locator("#to-account")).to_have_text("Ada")
    for page in pages:
        expect(page.locator("#login-note")).to_be_hidden()

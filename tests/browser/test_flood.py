"""A reader who has scrolled up, while fifty messages a second arrive."""

from __future__ import annotations

import pytest

from tests.browser.timed import flood, scroll_up
from tests.support.browser.fixtures import NewContext
from tests.support.nodes.cluster import Node


@pytest.mark.sampled(group="medium")
def test_fifty_messages_a_second_do_not_move_a_reader_who_scrolled_up(new_context: NewContext, node: Node) -> None:
    page = scroll_up(new_context().pages[0], node)
    watched = page.locator(".message").nth(10)
    before = watched.bounding_box()
    flood(page, node)
    assert watched.bounding_box() == before

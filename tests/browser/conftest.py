"""A real node that the tests use in turn, and a real browser with nothing in it."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import closing

import pytest

from tests.support.browser.fixtures import launch, new_context, page, playwright
from tests.support.browser.shared_node import SharedNode

__all__ = ["launch", "new_context", "page", "playwright"]


@pytest.fixture(scope="session")
def node_of_this_process() -> Iterator[SharedNode]:
    """Provides the fixture `node`. Unlike that of other folders, it outlasts tests that create accounts."""
    with closing(SharedNode()) as shared:
        yield shared

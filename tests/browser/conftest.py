"""A real node that the tests use in turn, and a real browser with nothing in it."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from tests.support.browser.fixtures import QUICK, launch, new_context, page, playwright
from tests.support.nodes.shared import SharedNode

__all__ = ["launch", "new_context", "page", "playwright"]

SAMPLE_SIZES = {"short": 15, "medium": 5, "long": 1, "longest": 1}
"""How many tests of each group CI runs. A short test takes up to 3 s of CPU time, a medium one 6, a long one 14.

`@pytest.mark.sampled(group="short")` puts a test into a group. Each feature's main test has no mark, and always runs.
"""


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Give each group its size, before the lane draws the sample."""
    for item in items:
        mark = item.get_closest_marker("sampled")
        if mark and "group" in mark.kwargs and item.path.is_relative_to(Path(__file__).parent):
            item.add_marker(pytest.mark.sampled(SAMPLE_SIZES[mark.kwargs["group"]], **mark.kwargs), append=False)


@pytest.fixture(scope="session")
def node_of_this_process() -> Iterator[SharedNode]:
    with closing(SharedNode(**QUICK)) as shared:
        yield shared

"""A real node that the tests use in turn, and a real browser with nothing in it."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import closing

import pytest

from tests.support.browser.fixtures import launch, new_context, page, playwright
from tests.support.nodes.shared import SharedNode

__all__ = ["launch", "new_context", "page", "playwright"]

QUICK = {"password_memory_kib": 8, "password_passes": 1, "retention_interval_ms": 500, "brotli_delay_ms": 10**9}
"""The shared node's limits: cheap password hashes, frequent retention and no Brotli, which make the tests quicker."""


@pytest.fixture(scope="session")
def node_of_this_process() -> Iterator[SharedNode]:
    with closing(SharedNode(**QUICK)) as shared:
        yield shared

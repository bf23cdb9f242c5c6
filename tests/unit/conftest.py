"""Keeps real nodes out of the quick tests, and one test's log level out of the next."""

import logging

import pytest

from tests.support.nodes import starts


@pytest.fixture(autouse=True)
def leaves_no_trace():
    count, level = starts.count, logging.root.level
    yield
    if logging.root.level != level:  # A command has set it. Each later request would be logged.
        logging.root.setLevel(level)
    assert starts.count == count, "a test that starts a real node belongs in tests/nodes"

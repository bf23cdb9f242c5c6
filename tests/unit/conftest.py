"""Keeps real nodes out of the quick tests."""

import pytest

from tests.support.nodes import starts


@pytest.fixture(autouse=True)
def no_real_nodes():
    count = starts.count
    yield
    assert starts.count == count, "a test that starts a real node belongs in tests/nodes"

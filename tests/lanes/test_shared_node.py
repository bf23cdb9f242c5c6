"""A test finds nothing of the one that had the shared node before."""

from contextlib import closing

import pytest

from tests.support.nodes.people import register
from tests.support.nodes.shared import SharedNode

pytestmark = pytest.mark.process


def test_node_is_emptied_after_posts_and_replaced_after_anything_else():
    with closing(SharedNode()) as shared:
        first = shared.take()[1]
        first.must_post("a b", "hello")
        assert shared.take()[1] is first
        assert first.get("/rooms").json() == []
        register(first, "ada")
        second = shared.take()[1]
        assert not first.running()
        assert second.get("/users").json() == []
        second.stop()
        assert shared.take()[1].ready()

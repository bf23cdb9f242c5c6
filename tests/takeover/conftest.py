"""Runs the tests of `raft-chat recover` in a network namespace of their own, where no test takes a freed port."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.support.nodes import starts
from tests.support.nodes.own_machine import own_machine


@pytest.fixture
def inside(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """Move the test, and all that it starts, into the namespace."""
    monkeypatch.setattr(starts, "may_fork", False)  # The fork server is outside.
    with own_machine():
        yield

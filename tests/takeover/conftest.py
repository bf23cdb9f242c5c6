"""Runs the tests of `raft-chat recover` in a network namespace of their own, where no stranger has a lost port."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.support.nodes import namespaces, starts
from tests.support.nodes.internet import _set_namespace


@pytest.fixture
def inside(monkeypatch: pytest.MonkeyPatch) -> Iterator[list[str]]:
    """Move this thread, and all that it starts, into the namespace. Yields the prefix that runs a command there."""
    if not namespaces.AVAILABLE:
        pytest.skip("this needs root and iproute2")
    monkeypatch.setattr(starts, "may_fork", False)  # The fork server is outside.
    with (
        namespaces.own_loopback() as prefix,
        open("/proc/thread-self/ns/net") as own,
        open(f"/run/netns/{prefix[-1]}") as there,
    ):
        _set_namespace(there)
        try:
            yield prefix
        finally:
            _set_namespace(own)

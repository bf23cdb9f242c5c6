"""Runs the tests of `raft-chat recover` in a network namespace of their own, where no stranger has a lost port."""

from __future__ import annotations

import os
from collections.abc import Iterator

import pytest

from tests.support.nodes import starts
from tests.support.nodes.own_machine import own_machine


@pytest.fixture
def inside(monkeypatch: pytest.MonkeyPatch) -> Iterator[list[str]]:
    """Move the test, and all that it starts, into the namespace. Yields the prefix that enters it from outside."""
    monkeypatch.setattr(starts, "may_fork", False)  # The fork server is outside.
    with own_machine():
        yield ["nsenter", f"--net=/proc/{os.getpid()}/ns/net"]

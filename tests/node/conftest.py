"""Fixtures shared by the node tests."""

from __future__ import annotations

import socket

import pytest

from tests.support.stand_ins.resolver import Names


@pytest.fixture
def names(monkeypatch: pytest.MonkeyPatch) -> Names:
    """No name is known until the test says what it stands for."""
    known = Names()
    monkeypatch.setattr(socket, "getaddrinfo", known.getaddrinfo)
    return known

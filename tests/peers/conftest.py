"""Fixtures shared by the peer tests."""

from __future__ import annotations

from tests.node.conftest import names

__all__ = ["names"]

"""Fixtures shared by the peer tests."""

from __future__ import annotations

from tests.support.stand_ins.resolver import names

__all__ = ["names"]

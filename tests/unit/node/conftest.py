"""Fixtures shared by the node tests."""

from __future__ import annotations

from tests.support.stand_ins.resolver import names

__all__ = ["names"]

"""What tests of several files here use."""

from __future__ import annotations

from tests.node.conftest import names

__all__ = ["names"]

"""An empty history for each test."""

from tests.support.storage.search_history import history

__all__ = ["history"]

"""The compiled log, and a history to search."""

import pytest

from raftchat import _log
from tests.support.storage.log_kit import fast_directory, kit
from tests.support.storage.search_history import history

__all__ = ["fast_directory", "history", "kit"]


@pytest.fixture
def log_module():
    return _log

"""Every test that takes `kit` runs on both implementations of the log."""

from __future__ import annotations

from pathlib import Path
from types import ModuleType

import pytest

from raftchat import _log
from tests.support.reference_log import log
from tests.support.storage.log_kit import Kit, fast_directory

__all__ = ["fast_directory"]

IMPLEMENTATIONS = {"compiled": _log, "reference": log}


@pytest.fixture(params=IMPLEMENTATIONS.values(), ids=IMPLEMENTATIONS.keys())
def log_module(request: pytest.FixtureRequest) -> ModuleType:
    return request.param


@pytest.fixture
def kit(log_module: ModuleType, fast_directory: Path) -> Kit:
    return Kit(log_module, fast_directory)

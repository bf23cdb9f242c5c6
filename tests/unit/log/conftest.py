"""A test that takes `kit` runs on the compiled log, and in `make test-deep` also on its reference in Python."""

from __future__ import annotations

from types import ModuleType

import pytest

from raftchat import _log
from tests.support.reference_log import log
from tests.support.storage.log_kit import fast_directory, kit

__all__ = ["fast_directory", "kit"]


@pytest.fixture(params=[_log, pytest.param(log, marks=pytest.mark.deep)], ids=["compiled", "reference"])
def log_module(request: pytest.FixtureRequest) -> ModuleType:
    return request.param

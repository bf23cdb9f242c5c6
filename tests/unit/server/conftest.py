"""Worker fixtures: one shared by a module's tests that do not reconfigure it, and one for a single test."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.support.server.fixtures import worker
from tests.support.server.worker import Worker, running

__all__ = ["worker"]


@pytest.fixture(scope="module")
def shared(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Worker]:
    with running(tmp_path_factory.mktemp("worker")) as worker:
        yield worker

"""The fixtures of a worker in process. A conftest.py or a test module imports them."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.server.people import FAST
from tests.support.server.worker import Worker, running


@pytest.fixture
def worker(tmp_path: Path) -> Iterator[Worker]:
    with running(tmp_path, config=FAST) as worker:
        yield worker


@pytest.fixture(scope="module")
def shared(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Worker]:
    with running(tmp_path_factory.mktemp("worker"), config=FAST) as worker:
        yield worker

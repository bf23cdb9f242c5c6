"""A worker for the tests of Slack's interfaces."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.server.slack_workspace import Workspace, running_workspace


@pytest.fixture
def space(tmp_path: Path) -> Iterator[Workspace]:
    with running_workspace(tmp_path) as workspace:
        yield workspace

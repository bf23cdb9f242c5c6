"""One worker for each file of the walk, and a new one for a test that changes who may do what."""

import pytest

from tests.support.server.closed_team import founded


@pytest.fixture(scope="module")
def team(tmp_path_factory):
    with founded(tmp_path_factory.mktemp("team")) as team:
        yield team


@pytest.fixture
def new_team(tmp_path):
    with founded(tmp_path) as team:
        yield team

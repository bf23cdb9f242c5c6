"""Both clients play the same scenarios. `tests/packaging/test_client_packages.py` repeats them with the installed
packages, also against the last release."""

from __future__ import annotations

import sys
from collections.abc import Iterator

import pytest

from tests.support.clients.linking import copy_npm_package
from tests.support.clients.playing import SCENARIOS, Player, player
from tests.support.nodejs import NODEJS
from tests.support.nodes.cluster import Cluster

RUNNERS = {"python": (sys.executable, "runner.py"), "javascript": (NODEJS, "runner.mjs")}


@pytest.fixture(scope="module", params=RUNNERS)
def playing(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Player]:
    copy_npm_package(folder := tmp_path_factory.mktemp("program"))
    with Cluster(1) as cluster, player(*RUNNERS[request.param], folder, cluster.start()[1].url) as found:
        yield found


@pytest.mark.parametrize("scenario", SCENARIOS)
def test_scenario(playing: Player, scenario: str) -> None:
    playing.play(scenario)

"""Both clients play the same scenarios against a worker. `tests/packaging/test_client_packages.py` repeats them with
the installed packages, also against the last release."""

from __future__ import annotations

import sys
from collections.abc import Iterator

import pytest

from raftchat.chat.feature_level import KNOWN, raise_level
from tests.support.clients.linking import copy_npm_package
from tests.support.clients.playing import SCENARIOS, Player, player
from tests.support.nodejs import NODEJS
from tests.support.server.people import FAST
from tests.support.server.worker import running

RUNNERS = {"python": (sys.executable, "runner.py"), "javascript": (NODEJS, "runner.mjs")}


@pytest.fixture(scope="module", params=RUNNERS)
def playing(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Player]:
    copy_npm_package(folder := tmp_path_factory.mktemp("program"))
    with running(tmp_path_factory.mktemp("worker"), config=FAST) as worker:
        worker.raft.append(worker.server._services.pack(*raise_level(KNOWN)))
        worker.raft.commit()
        with player(*RUNNERS[request.param], folder, f"http://127.0.0.1:{worker.port}") as found:
            yield found


@pytest.mark.slow
@pytest.mark.parametrize("scenario", SCENARIOS)
def test_scenario(playing: Player, scenario: str) -> None:
    playing.play(scenario)

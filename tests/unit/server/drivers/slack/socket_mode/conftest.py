from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from raftchat.chat.state import ChatState
from tests.support.server.people import FAST
from tests.support.server.socket_mode import Office
from tests.support.server.worker import running


@pytest.fixture
def office(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Office]:
    monkeypatch.setattr("raftchat.server.drivers.slack.socket_mode.connection.TICK_S", 0.05)
    monkeypatch.setattr("raftchat.server.core.services.bot_calls.REPEAT_S", 0.05)
    with running(tmp_path, config=FAST) as worker:
        office = Office(worker)
        yield office
        encoded = worker.call(office.state.encode)
        assert ChatState.decode(encoded).encode() == encoded

"""When the Python client counts an event as handled. `tests/support/clients/scenarios.yaml` has the restarts."""

from __future__ import annotations

from contextlib import suppress
from pathlib import Path

import pytest

from raftchat.client import SyncClient
from tests.support.server.fixtures import worker
from tests.support.server.worker import Worker

__all__ = ["worker"]


@pytest.mark.slow
def test_an_event_comes_again_after_an_exception_but_not_after_a_normal_end(worker: Worker, tmp_path: Path) -> None:
    file, seen = tmp_path / "position", []
    with SyncClient(f"http://127.0.0.1:{worker.port}") as chat:
        with chat.stream(position_file=file):
            for text in ("one", "two"):
                worker.post("r", text)
        for fails in (True, False, False):
            with suppress(ZeroDivisionError), chat.stream(position_file=file) as stream:
                seen.append(stream.next(20).message.text)
                if fails:
                    raise ZeroDivisionError
    assert seen == ["one", "one", "two"]

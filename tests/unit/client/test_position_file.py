"""When the Python client counts an event as handled. `tests/support/clients/scenarios.yaml` has the restarts."""

from __future__ import annotations

from contextlib import suppress
from pathlib import Path

import pytest

from raftchat.client import Reset, SyncClient
from tests.support.server.fixtures import worker
from tests.support.server.hooks import Office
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


@pytest.mark.slow
def test_another_account_or_other_rooms_are_refused_and_a_new_token_is_not(worker: Worker, tmp_path: Path) -> None:
    office, file = Office(worker), tmp_path / "position"

    def enter(token: str | None, *rooms: str) -> None:
        with SyncClient(f"http://127.0.0.1:{worker.port}", token=token) as chat, chat.stream(rooms, position_file=file):
            pass

    enter(office.yan, "a", "b")
    before = file.read_text()
    for token, rooms in ((office.zoe, "ab"), (None, "ab"), (office.yan, "a")):
        with pytest.raises(ValueError, match=r"another program's position \((account: yan|rooms: a, b)\)"):
            enter(token, *rooms)
    assert file.read_text() == before
    enter(office.ask("POST", "/me/tokens", office.yan, body={"Label": "new"}).json()["Token"], "b", "#a")


@pytest.mark.slow
def test_a_position_from_before_a_restore_is_logged_as_a_gap_and_catches_up(
    worker: Worker, tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    (file := tmp_path / "position").write_text('{"since": 1, "epoch": 987654}')
    worker.server._replica.state.restores.kept[987654] = 1
    worker.post("r", "after the restore")
    with SyncClient(f"http://127.0.0.1:{worker.port}") as chat, chat.stream(position_file=file) as stream:
        assert isinstance(stream.next(20), Reset)
        assert stream.next(20).message.text == "after the restore"
    assert "The stream has a gap (epoch)" in caplog.text

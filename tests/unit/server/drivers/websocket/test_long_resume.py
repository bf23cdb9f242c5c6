"""What happens while a slow client is still being sent history: heartbeats fall due, and rights end."""

from __future__ import annotations

import socket
from collections.abc import Iterator
from pathlib import Path

import pytest
from websockets.sync.client import ClientConnection, connect

from raftchat.server.drivers.websocket.protocol import SocketProtocol
from tests.support.rest import bearer
from tests.support.server.people import FAST
from tests.support.server.sockets import heard
from tests.support.server.team import NAME, House
from tests.support.server.worker import Worker, running
from tests.support.waiting import wait_for
from tests.unit.server.drivers.websocket.resuming import frames, posts

BACKLOG = 500
"""Messages of 8 kB: far more than the system's buffers take."""


@pytest.fixture
def house(tmp_path: Path) -> Iterator[House]:
    with running(tmp_path, config=FAST) as worker:
        house = House(worker)
        for _ in range(BACKLOG // 100):
            posts(worker, NAME, 100, 8000)
        yield house


def stalled(house: House, query: str) -> ClientConnection:
    """Yan's stream of the backlog. It stands still while the test does not read."""
    slow = socket.socket()
    slow.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    slow.connect(("127.0.0.1", house.worker.port))
    url = f"ws://127.0.0.1:{house.worker.port}/ws?since={house.message}{query}"
    return connect(url, sock=slow, compression=None, max_queue=1, additional_headers=bearer(house.yan))


@pytest.mark.slow
def test_a_heartbeat_that_was_asked_for_does_not_overtake_the_history(house: House) -> None:
    """A client resumes after the highest heartbeat, and would never get what that has overtaken."""
    with stalled(house, "&heartbeat=1") as stream:
        assert "Hello" in frames(stream, 1)[0]
        with house.socket(query="?heartbeat=1") as clock:
            assert [next(iter(frame)) for frame in frames(clock, 3)] == ["Hello", "Heartbeat", "Heartbeat"]
        *history, last = frames(stream, BACKLOG + 1)
    assert [frame for frame in history if "Post" not in frame] == []
    assert last == {"Heartbeat": history[-1]["Post"]["ID"]}


@pytest.mark.parametrize("rooms", ["", f"&room={NAME}&room=hall"])
def test_the_history_of_a_room_ends_when_its_reader_is_taken_out(house: House, rooms: str) -> None:
    with stalled(house, rooms) as stream:
        assert "Post" in frames(stream, 2)[1]
        assert house.take_out("yan").is_success
        assert house.post(house.zoe, "about yan").is_success
        assert house.post(house.zoe, "end", "hall").is_success
        texts = heard(stream, "end")
    assert "about yan" not in texts
    assert len(texts) < BACKLOG


@pytest.mark.slow
def test_history_that_was_read_ahead_is_not_sent_to_a_reader_who_was_taken_out(
    worker: Worker, monkeypatch: pytest.MonkeyPatch
) -> None:
    house, state = House(worker), worker.server._replica.state
    posts(worker, NAME, 240)  # Small ones, so that a step grows to 256 entries.
    for _ in range(8):
        posts(worker, NAME, 32, 32_000)
    yan, write, sockets, late = house.account("yan"), SocketProtocol.write, set(), []

    def watched(socket: SocketProtocol, data: bytes) -> None:
        sockets.add(socket)
        if state.access.role(NAME.encode(), yan) is None:
            late.append(data.count(b'{"RoomName":"%b","Post"' % NAME.encode()))
        write(socket, data)

    monkeypatch.setattr(SocketProtocol, "write", watched)
    with stalled(house, "") as stream:
        frames(stream, 245)
        wait_for("the stream to stand still", lambda: not all(each.writable.is_set() for each in sockets))
        assert house.take_out("yan").is_success
        assert house.post(house.zoe, "end", "hall").is_success
        heard(stream, "end")
    assert sum(late) == 0

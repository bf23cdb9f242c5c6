"""The page cache: identical requests share one rendered page until its room changes."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from raftchat.chat.rooms.room import Room
from raftchat.server.core.views.page_cache import PageCache
from tests.support.server.fake_raft import FakeRaft
from tests.support.server.worker import Worker, running


def room(first_id: int = 1, last_id: int = 9) -> Room:
    made = Room("r", first_id)
    made.first_id, made.last_id = first_id, last_id
    return made


def test_a_page_is_known_until_its_room_begins_or_ends_elsewhere() -> None:
    known = PageCache(100_000)
    known.store("asked", room(), b"[1]", b"link")
    found = known.find("asked", room())
    assert found is not None
    assert (found.body, found.link) == (b"[1]", b"link")
    assert known.find("else", room()) is None
    assert known.find("asked", room(last_id=10)) is None
    assert known.find("asked", room(first_id=2)) is None


def test_what_is_kept_is_bounded() -> None:
    known = PageCache(100_000)
    for number in range(1000):
        known.store(number % 300, room(last_id=number + 1), bytes(number), b"")
        assert known.size_bytes <= 100_000
    assert known.find(999 % 300, room(last_id=1000)) is not None, "the newest"
    known.store("large", room(), bytes(50_000), b"")
    assert known.find("large", room()) is None, "it would drive out all others"
    nothing = PageCache(0)
    nothing.store("asked", room(), b"[]", b"")
    assert nothing.size_bytes == 0


@pytest.fixture
def worker(tmp_path: Path) -> Iterator[Worker]:
    def before(raft: FakeRaft) -> None:
        raft.post("a", "one", "two")
        raft.post("b", "else")

    with running(tmp_path, prepare=before) as worker:
        yield worker


def test_what_one_asked_for_is_there_for_the_next(worker: Worker, monkeypatch: pytest.MonkeyPatch) -> None:
    rendered: list[object] = []
    store = PageCache.store
    monkeypatch.setattr(PageCache, "store", lambda *args: (rendered.append(args[1]), store(*args))[1])
    for _ in range(3):
        assert worker.texts("a") == ["one", "two"]
    assert worker.texts("a", limit=1) == ["two"]
    assert len(rendered) == 2
    worker.post("b", "more")
    assert worker.texts("a") == ["one", "two"]
    assert len(rendered) == 2, "another room's posts do not matter"
    worker.post("a", "three")
    assert worker.texts("a") == ["one", "two", "three"]
    assert worker.texts("a", limit=1) == ["three"]
    assert len(rendered) == 4

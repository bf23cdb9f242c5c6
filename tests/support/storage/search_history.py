"""A real log with its reader, state and indexer, for tests of searches."""

from __future__ import annotations

import itertools
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Any

import pytest

from raftchat import _log
from raftchat.chat.apply import advance
from raftchat.chat.commands import KIND_POST, Command, delete_message, edit_message
from raftchat.chat.messages.message import encode_post
from raftchat.chat.snapshot_references import references_of
from raftchat.chat.state import ChatState
from raftchat.config import Config
from raftchat.search.find import Search
from raftchat.search.indexer import Extent, Indexer
from raftchat.search.query import parse
from raftchat.search.ranking import Ranking


class History:
    def __init__(self, directory: Path, step_bytes: int = 2048, segment_size_bytes: int = 1 << 16) -> None:
        self.directory = directory
        self.config = Config(search_step_bytes=step_bytes, segment_size_bytes=1 << 20)
        self.new_id = itertools.count(1).__next__
        self.log = _log.Log(str(directory), new_segment_id=self.new_id, segment_size_bytes=segment_size_bytes)
        self.reader = _log.LogReader(str(directory))
        self.state = ChatState()
        self.indexer = Indexer(self.config)
        self.time_ms = 1
        self._known: set[str] = set()

    def commit(self, command: Command) -> int:
        index, _ = self.log.append(_log.pack(*command), 1, self.time_ms)
        self._follow()
        advance(self.state, self.reader, index, index)
        return index

    def _follow(self) -> None:
        for segment in self.log.segments():
            if segment.path not in self._known:
                self._known.add(segment.path)
                self.reader.add_segment(segment.sequence, segment.base_index, segment.revision)

    def post(self, text: str, room: str = "hall", user: str = "zoe", **members: Any) -> int:
        return self.commit(Command(KIND_POST, room.encode(), encode_post(user, text, members)))

    def edit(self, number: int, text: str, room: str = "hall", user: str = "zoe") -> None:
        self.commit(edit_message(room.encode(), number, 1, user, text, self.config))

    def delete(self, number: int, room: str = "hall") -> None:
        self.commit(delete_message(room.encode(), number, 1))

    def extent(self) -> Extent:
        return Extent(self.log.segments(), self.state.applied_index, self.log.active_used_bytes)

    def index(self) -> int:
        """The number of steps that it took."""
        extent = self.extent()
        self.indexer.check_files(extent)
        return sum(iter(lambda: self.indexer.step(extent), False))

    def seal(self) -> None:
        self.log.roll()
        self._follow()
        self.index()

    def compact(self) -> None:
        """All of the log. The old files are deleted."""
        self.log.roll()
        changes = self.state.changes
        made = _log.compact(
            str(self.directory),
            self.log.segments()[:-1],
            {key: room.floor for key, room in self.state.rooms.items()},
            new_segment_id=self.new_id,
            blanked=list(dict(changes.all())),
            edits=references_of(self.state).texts_between(1, self.state.applied_index),
        )
        self.log.unlink(self.log.install(made))
        self._follow()

    def files(self) -> list[Path]:
        return sorted(self.directory.glob(f"*{_log.TERMS_SUFFIX}"))

    def begin(
        self,
        text: str,
        before: int = 2**62,
        limit: int = 10**6,
        sees: Callable[[bytes], bool] = bool,
        match: str = "exact",
    ) -> Search:
        query = parse(text, self.state, match=match)
        return Search(self.reader, self.state, query, sees, before=before, limit=limit)

    def find(self, text: str, **how: Any) -> list[int]:
        search = self.begin(text, **how)
        list(search.steps())
        return [found.id for found in search.found()]

    def ranking(
        self, text: str, rooms: Iterable[bytes] | None = None, own: tuple[bytes, ...] = (), before: int = 2**62
    ) -> Ranking:
        """`rooms`: those that the searcher may read; None: all. `own`: those that the searcher is in."""
        state, query = self.state, parse(text, self.state, match="similar", is_ranked=True)
        keys, replies = state.rooms if rooms is None else rooms, state.conversation.replies
        return Ranking(self.reader, state, query, keys, own.__contains__, replies=replies, before=before)

    def rank(self, text: str, limit: int = 100, **how: Any) -> list[int]:
        """Return the first messages of the most relevant conversations, the best first."""
        ranking = self.ranking(text, **how)
        list(ranking.steps(0, limit))
        return [root for _, root in ranking.found]


@pytest.fixture
def history(tmp_path: Path) -> Iterator[History]:
    made = History(tmp_path / "log")
    yield made
    made.log.close()

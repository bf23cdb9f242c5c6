"""A searcher gets the same answers from two workers that differ only in what the searcher cannot read.

Both live through one random story. Its secrets are the texts of a room that the searcher is removed from, and whatever
is deleted, edited away or expires. Each twin has other secrets, and another number of them. One also has an index, and
is compacted. The quotas are so small that most words use theirs up.
"""

from __future__ import annotations

from contextlib import closing
from hashlib import sha256
from pprint import pformat
from random import Random
from typing import Any

import pytest

from raftchat import _log
from raftchat.chat.commands import KIND_POST, Command, delete_message, edit_message
from raftchat.chat.conversation.commands import React
from raftchat.chat.files.attachments import attachment
from raftchat.chat.files.texts import NoteFileText
from raftchat.chat.messages.message import encode_post
from raftchat.chat.retention.policy import Policy
from raftchat.chat.rooms.notes import SetNote
from raftchat.config import Config
from raftchat.search import combinations, passage_search, ranking
from raftchat.search.indexer import Extent, Indexer
from tests.support.server.fake_raft import TIME_MS
from tests.support.server.manual_maintenance import ManualMaintenance, compact_all
from tests.support.server.people import FAST
from tests.support.server.team import NAME, Office
from tests.support.server.worker import Worker, running

WORDS = [
    "the",
    "a",
    "printer",
    "printers",
    "toner",
    "paper",
    "jam",
    "jams",
    "office",
    "wifi",
    "budget",
    "holiday",
    "donaudampfschifffahrt",
    "打印机",
]
QUERIES = [
    *WORDS[2::3],
    "printer toner",
    "the paper jam in a office",
    "donaudampf* budget",
    '"paper" "the" holiday',
    "toner -wifi",
    "jam from:zoe",
    "budget has:file",
    "printer has:replies",
    "office wifi has:👍",
    "in:hall",
    "memo toner",
]


class Twin:
    """`story` is the same for both twins, and `secrets` is not."""

    def __init__(self, worker: Worker, story: Random, secrets: Random) -> None:
        self.team, self._story, self._secrets = Office(worker), story, secrets
        self._names: dict[int, int] = {}
        """The messages that both twins have, numbered alike."""
        self._roots: dict[str, list[int]] = {"hall": [], "lab": [], NAME: []}
        self._removals: list[Command] = []
        self._posts_in_hall = 0

    def live_through_story(self) -> None:
        worker = self.team.worker
        worker.call(self._write_all)
        assert self.team.take_out("yan").status_code == 204

    def _write_all(self) -> None:
        for _ in range(8):
            self._roots["hall"].append(self._shared(self._post("hall", self._secrets)))
        self._posts_in_hall = 0
        for _ in range(100):
            for _ in range(self._secrets.randrange(3)):
                self._write_secret()
            self._write_readable()
        for room, random in ("lab", self._story), (NAME, self._secrets):
            self._append(SetNote(_text(self._secrets)).command(room.encode()))
            note = SetNote(f"memo {_text(random)}", self.team.worker.raft.log.last_index)
            self._shared(self._append(note.command(room.encode())))
        for command in self._removals:
            self._append(command)
        self.team.worker.raft.commit()
        with closing(ManualMaintenance(self.team.worker.raft)) as maintenance:
            assert maintenance.retain(TIME_MS, rooms={b"hall": Policy(max_messages=self._posts_in_hall)})

    def _write_secret(self) -> None:
        random = self._secrets
        room = random.choice(list(self._roots))
        id = self._post(room, random, self._members(room, random), has_file=random.random() < 0.2)
        if room != NAME:
            self._removals.append(delete_message(room.encode(), id, 0))

    def _write_readable(self) -> None:
        story = self._story
        room, fate = story.choice(["hall", "lab"]), story.random()
        members = self._members(room, story)
        id = self._shared(self._post(room, self._secrets if fate < 0.3 else story, members, has_file=fate > 0.85))
        if not members:
            self._roots[room].append(id)
        if fate < 0.1:
            self._removals.append(delete_message(room.encode(), id, 0))
        elif fate < 0.3:
            for random, now in (self._secrets, True), (story, story.random() < 0.5):
                edit = edit_message(room.encode(), id, 0, "zoe", _text(random), FAST, members)
                (self._append if now else self._removals.append)(edit)
        elif fate < 0.4:
            self._append(React(id, self.team.account("zoe"), True, "👍").command(room.encode()))

    def _members(self, room: str, random: Random) -> dict[str, Any]:
        root = random.choice(self._roots[room]) if self._roots[room] and random.random() < 0.5 else 0
        return {"ReplyTo": root, "Thread": root} if root else {}

    def _post(self, room: str, random: Random, members: dict[str, Any] | None = None, *, has_file: bool = False) -> int:
        members, inside = members or {}, " ".join(_text(random) for _ in range(5))
        digest = sha256(inside.encode()).hexdigest()
        files = {"Files": [attachment(digest, "plan.txt", len(inside))]} if has_file else {}
        value = encode_post(random.choice(["zoe", "bob"]), _text(random), members | files)
        id = self._append(Command(KIND_POST, room.encode(), value))
        self._posts_in_hall += room == "hall"
        if has_file:
            self._append(NoteFileText(id, digest, members.get("Thread", 0), "plan.txt", inside).command(room.encode()))
        return id

    def _append(self, command: Command) -> int:
        return self.team.worker.raft.append(_log.pack(*command))[0]

    def _shared(self, id: int) -> int:
        self._names[id] = len(self._names)
        return id

    def index(self) -> None:
        raft, indexer = self.team.worker.raft, Indexer(Config(search_step_bytes=4096, segment_size_bytes=1 << 20))
        extent = self.team.worker.call(lambda: Extent(raft.log.segments(), raft.committed, raft.log.active_used_bytes))
        assert sum(iter(lambda: indexer.step(extent), False)) > 1

    def pages(self, query: str, order: str) -> list[Any]:
        """Return the first pages, and whether more follow."""
        pages, path = [], f"/search?q={query}&order={order}&notes=true&match=fuzzy&limit=9"
        while path and len(pages) < 3:
            page = self.team.ask("GET", path, self.team.yan).raise_for_status()
            pages.append(self._named(page.json()))
            path = page.links.get("next", {}).get("url")
        return [*pages, bool(path)]

    def _named(self, value: Any, member: str = "") -> Any:
        """Replace IDs, which are places in the log. One of a secret fails."""
        if isinstance(value, dict):
            return {name: self._named(each, name) for name, each in value.items()}
        if isinstance(value, list):
            return [self._named(each) for each in value]
        return self._names[value] if member in ("ID", "ReplyTo", "Thread", "LastReplyID") else value


def _text(random: Random) -> str:
    return " ".join(random.choices(WORDS, range(len(WORDS), 0, -1), k=random.randint(1, 6)))


def require_answers(twin: Twin, expected: dict[tuple[str, str], list[Any]]) -> None:
    for asked, pages in expected.items():
        assert pformat(twin.pages(*asked)).splitlines() == pformat(pages).splitlines(), asked


@pytest.mark.slow
@pytest.mark.parametrize("seed", [1, *(pytest.param(seed, marks=pytest.mark.deep) for seed in range(2, 20))])
def test_answers_tell_nothing_of_unreadable_text(worker, tmp_path_factory, monkeypatch, seed):
    for name, value in {"QUOTA": 12 if seed % 2 else 1000, "FILE_QUOTA": 8, "SAMPLE": 20, "TIER": 7}.items():
        monkeypatch.setattr(ranking, name, value)
    monkeypatch.setattr(ranking, "COMBINED_MAX", 4)
    monkeypatch.setattr(passage_search, "COMBINATIONS", 5)
    monkeypatch.setattr(combinations, "BATCH_HITS", 20)
    with running(tmp_path_factory.mktemp("twin"), config=FAST) as second:
        one, other = Twin(worker, Random(seed), Random(-seed - 100)), Twin(second, Random(seed), Random(seed + 200))
        one.live_through_story()
        other.live_through_story()
        expected = {(query, order): one.pages(query, order) for query in QUERIES for order in ("relevance", "newest")}
        other.index()
        require_answers(other, expected)
        compact_all(worker)
        one.index()
        require_answers(one, expected)

    rows = [
        row for (_, order), pages in expected.items() if order == "relevance" for page in pages[:-1] for row in page
    ]
    assert {"IsNote", "InFiles", "Conversation"} <= {name for row in rows for name in row}

"""Unread counts equal a plain scan of the rendered messages, whatever happened to the room, the log and the tails."""

from __future__ import annotations

import asyncio
import json
import random
from types import SimpleNamespace

import pytest

from raftchat import _log
from raftchat.chat.accounts import account_commands
from raftchat.chat.accounts.accounts import Account
from raftchat.chat.commands import KIND_POST, Command, delete_message, edit_message, remove_room
from raftchat.chat.messages.message import encode_post
from raftchat.chat.retention.policy import Policy
from raftchat.search.author_indexer import AuthorIndexer
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.core.views import tails, unread
from raftchat.server.core.views.unread import Unread, UnreadCounts
from tests.support.server.fake_raft import TIME_MS
from tests.support.server.manual_maintenance import ManualMaintenance
from tests.support.server.team import ADMIN
from tests.support.server.worker import Worker

HASH = "$argon2id$v=19$m=19456,t=2,p=1$XGCgqICyGVdq80DTMeSbKg$Iih3+Ok25T+pQMW9G+h1B/uE/rITiCymTx1pcH4DspA"
NAMES = ("yan", "yann", "Zoë", 'o"brien')
ROOMS = (b"hall", b"hall2", b"quiet")


class NoPauses(TimeSlices):
    def __init__(self) -> None:
        super().__init__(lambda: 0)


class Story:
    """Runs in the worker's loop."""

    def __init__(self, worker: Worker, seed: int = 0) -> None:
        self.raft, self.config = worker.raft, worker.config
        self.replica, self.counts = worker.server._replica, UnreadCounts.of(worker.server._services)
        self.maintenance = ManualMaintenance(worker.raft)
        self.random = random.Random(seed)

    async def commit(self, *commands: Command) -> None:
        for command in commands:
            self.raft.append(_log.pack(*command))
        self.raft.commit()
        await self.replica.wait_applied(self.raft.committed)

    async def account(self, name: str) -> Account:
        await self.commit(account_commands.register(name, HASH))
        found = self.replica.state.accounts.named(name)
        assert found is not None
        return found

    def live_ids(self, key: bytes) -> list[int]:
        return [number for number in self.all_ids(key) if not self.replica.state.changes.is_deleted(number)]

    def all_ids(self, key: bytes) -> list[int]:
        room = self.replica.state.room(key)
        return list(self.replica.reader.below(key, room.last_id + 1, 10**6, room.floor)) if room else []

    def scan(self, account: Account, key: bytes, read_id: int) -> Unread:
        examined = [number for number in self.all_ids(key) if number > read_id][-unread.EXAMINED_MAX :]
        live = [number for number in examined if not self.replica.state.changes.is_deleted(number)]
        others, mentions, personal = [], [], []
        for message in reversed(json.loads(self.replica.messages(key, live))):
            number, names = message["ID"], message.get("Mentions", [])
            if len(others) == unread.UNREAD_MAX:
                break
            if "ThreadOnly" in message:
                continue
            if message["User"] == account.name and number > account.id:
                personal.append(number)
                continue
            others.append(number)
            by_name = account.name in names and number > account.id
            personal += [number] * by_name
            mentions += [number] * (by_name or "all" in names or "here" in names)
        return Unread(len(others), len(mentions), max(personal, default=0))

    def members(self) -> dict[str, object]:
        names = self.random.sample([*NAMES, "all", "here"], self.random.choice((0, 0, 0, 1, 1, 3)))
        hook = self.random.choice(({}, {}, {"Name": '},"User":"yan\\', "User": ["]", {"Mentions": ["yan"]}]}))
        flags = {name: self.random.random() < 0.1 for name in ("Guest", "ThreadOnly")}
        return {"ReplyTo": self.random.choice((0, 1)), "Mentions": names, "Hook": hook, **flags}

    async def post(self) -> None:
        key, authors = self.random.choice(ROOMS), self.random.sample(NAMES, self.random.randint(1, 4))
        text = '"Mentions":["yan"],"User":"yan"'
        values = [
            encode_post(self.random.choice(authors), text, self.members())
            for _ in range(self.random.choice((1, 1, 3, 10, 45)))
        ]
        await self.commit(*(Command(KIND_POST, key, value) for value in values))

    async def change(self) -> None:
        key = self.random.choice(ROOMS)
        ids = self.live_ids(key)[-40:]
        for number in self.random.sample(ids, min(len(ids), self.random.choice((1, 5)))):
            user = (self.replica.stored_fields(key, number) or {})["User"]
            edit = edit_message(key, number, 0, user, "new", self.config, self.members())
            await self.commit(self.random.choice((edit, delete_message(key, number, 0))))

    async def retain(self) -> None:
        policy = Policy(max_messages=self.random.choice((3, 30, 80)))
        self.maintenance.retain(TIME_MS, rooms={self.random.choice(ROOMS): policy})
        await self.commit()

    async def remove(self) -> None:
        await self.commit(remove_room(self.random.choice(ROOMS)))

    async def register_anew(self) -> None:
        name = self.random.choice(NAMES)
        if (old := self.replica.state.accounts.named(name)) is not None:
            await self.commit(account_commands.delete(old.id, ADMIN))
        await self.account(name)

    async def seal(self) -> None:
        await self.post()
        self.maintenance.seal()

    async def compact(self) -> None:
        if len(self.raft.log.segments()) > 2:
            self.maintenance.compact()
            await self.post()

    async def index_authors(self) -> None:
        """Also drops the tails, as a restart does, so that the next counts read the indexes."""
        for segment in self.raft.log.segments()[:-1]:
            AuthorIndexer(lambda path, size_bytes: None).write_if_missing(segment.path, segment.last_index)
        self.counts.tails._drop_all()

    async def damage_index(self) -> None:
        for path in self.random.sample(paths := sorted(self.raft.directory.glob("*.idx")), min(1, len(paths))):
            with path.open("r+b") as file:
                file.seek(-8, 2)
                file.write(b"\xff" * 8)
            self.replica.use_index(int(path.name.partition("-")[0]))

    async def check(self) -> None:
        accounts = list(self.replica.state.accounts.by_id.values())
        for account in self.random.sample(accounts, min(2, len(accounts))):
            key = self.random.choice(ROOMS)
            ids = [0, *self.all_ids(key)]
            read_id = self.random.choice(self.random.choice((ids, ids[-4:], [0])))
            assert await self.counts.count(account, key, read_id, NoPauses()) == (
                expected := self.scan(account, key, read_id)
            )
            assert len({*await self.counts.mentions(account, key, read_id, NoPauses())}) >= expected.mentions
        kept = self.counts.tails
        assert kept.rows == sum(tail.size for tail in kept._by_key.values()) <= tails.ROWS_MAX


def run(worker: Worker, work: object) -> None:
    assert asyncio.iscoroutine(work)
    asyncio.run_coroutine_threadsafe(work, worker._loop).result(120)


@pytest.mark.sampled(2)
@pytest.mark.parametrize("seed", range(20))
def test_counts_equal_a_plain_scan(worker: Worker, seed: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(unread, "UNREAD_MAX", 25)
    monkeypatch.setattr(unread, "EXAMINED_MAX", 50)
    monkeypatch.setattr(tails, "_STEP_POSTS", (7, 30, 1024)[seed % 3])
    monkeypatch.setattr(tails, "_STEP_BYTES", (10**6, 1500)[seed % 2])
    monkeypatch.setattr(tails, "_STEP_CHANGES", 2)
    monkeypatch.setattr(tails, "ROWS_MAX", (10**6, 10**6, 250, 50)[seed % 4])

    async def tell() -> None:
        story = Story(worker, seed)
        weights = {
            story.post: 40, story.change: 20, story.retain: 4, story.remove: 1, story.register_anew: 4,
            story.seal: 3, story.compact: 2, story.damage_index: 2, story.index_authors: 6,
        }  # fmt: skip
        for step in story.random.choices(list(weights), list(weights.values()), k=300):
            await step()
            await story.check()

    run(worker, tell())


def test_a_count_ends_at_its_last_message_while_others_move_the_tail(
    worker: Worker, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(tails, "_STEP_POSTS", 4)
    plain = Command(KIND_POST, b"hall", encode_post("zoe", "x"))

    async def tell() -> None:
        story = Story(worker)
        yan = await story.account("yan")
        await story.commit(*[plain] * 30)
        arrivals = [3, 3, 20, 1]

        class Busy(NoPauses):
            async def pause_if_due(self) -> None:
                if arrivals:
                    read_id, count = story.raft.committed, arrivals.pop(0)
                    await story.commit(*[plain] * count)
                    assert (await story.counts.count(yan, b"hall", read_id, NoPauses())).messages == count

        assert (await story.counts.count(yan, b"hall", 0, Busy())).messages == 30
        assert not arrivals
        assert (await story.counts.count(yan, b"hall", 0, NoPauses())).messages == 57

    run(worker, tell())


def test_the_log_is_read_once_for_all_accounts_and_a_tail_does_not_grow_with_history(
    worker: Worker, monkeypatch: pytest.MonkeyPatch
) -> None:
    read: list[int] = []
    real = tails.Tails._read

    def counted(*given: object) -> tails.Tail:
        tail = real(*given)
        read.extend(tail.authors)
        return tail

    monkeypatch.setattr(tails.Tails, "_read", counted)

    async def tell() -> None:
        story = Story(worker)
        accounts = [await story.account(name) for name in NAMES]
        for _ in range(10):
            await story.commit(*[Command(KIND_POST, b"hall", encode_post("guest", "x"))] * 1000)
            for account in accounts:
                assert await story.counts.count(account, b"hall", 0, NoPauses()) == Unread(1000)
            assert story.counts.tails.rows < 2200
        assert len(read) == len(set(read)) == 10_000

    run(worker, tell())


@pytest.mark.parametrize("value", [b"", b'"User":"', b'"User":"yan', b'"User":1', b'"Mentions":7,"User":"a"', b"\xff"])
def test_a_malformed_post_is_one_unread_message(worker: Worker, value: bytes) -> None:
    async def tell() -> None:
        story = Story(worker)
        yan = await story.account("yan")
        await story.commit(*(Command(KIND_POST, b"hall", each) for each in (encode_post("zoe", "x"), value)))
        assert await story.counts.count(yan, b"hall", 0, NoPauses()) == Unread(2)

    run(worker, tell())


def test_lists_of_a_few_more_rooms_than_fit_still_find_most_tails(
    worker: Worker, monkeypatch: pytest.MonkeyPatch
) -> None:
    keys, read, real = [b"room-%d" % number for number in range(44)], [], tails.Tails._read
    monkeypatch.setattr(tails, "ROWS_MAX", 40 * (tails._EMPTY_TAIL_ROWS + 1))
    monkeypatch.setattr(tails, "randrange", random.Random(1).randrange)
    monkeypatch.setattr(tails.Tails, "_read", lambda *given: read.append(given) or real(*given))

    async def tell() -> None:
        story = Story(worker)
        yan = await story.account("yan")
        await story.commit(*(Command(KIND_POST, key, encode_post("zoe", "x")) for key in keys))
        for _ in range(3):
            read.clear()
            assert [(await story.counts.count(yan, key, 0, NoPauses())).messages for key in keys] == [1] * 44
        assert len(read) < 8

    run(worker, tell())


def test_a_few_messages_that_do_not_count_add_few_rows_to_a_tail(worker: Worker) -> None:
    async def tell() -> None:
        story = Story(worker)
        account = await story.account("yan")
        await story.commit(
            *[Command(KIND_POST, b"hall", encode_post(name, "x")) for name in ("yan", *"abcdefghi")] * 300
        )
        assert await story.counts.count(account, b"hall", 0, NoPauses()) == story.scan(account, b"hall", 0)
        assert story.counts.tails.rows < 1300

    run(worker, tell())


def test_tails_are_dropped_when_an_author_index_turns_out_damaged(worker: Worker) -> None:
    async def tell() -> None:
        story = Story(worker)
        account, tails = await story.account("yan"), story.counts.tails
        await story.commit(Command(KIND_POST, b"hall", encode_post("zoe", "x")))
        await story.counts.count(account, b"hall", 0, NoPauses())
        tails._replica.expire_checks()
        assert tails.rows
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(tails._replica, "_reader", SimpleNamespace(expire_checks=lambda: True))
            tails._replica.expire_checks()
        assert not tails.rows

    run(worker, tell())

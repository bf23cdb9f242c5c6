"""Threads and records of rooms in the table: their indexes agree with a plain model, and a command writes few rows."""

from __future__ import annotations

from collections import Counter

import pytest

from raftchat.chat.accounts import account_commands
from raftchat.chat.accounts.account_commands import SessionKind
from raftchat.chat.attention import thread_rows
from raftchat.chat.attention.thread_rows import Place, Thread
from raftchat.chat.attention.threads import BeginThread, mark_thread
from raftchat.chat.commands import KIND_POST, Command, remove_room
from raftchat.chat.keyspaces import Space
from raftchat.chat.messages.message import encode_post
from raftchat.chat.migrations import old_limits
from raftchat.chat.rooms.my_rooms import Mark, set_marks
from raftchat.chat.state import ChatState
from raftchat.table.keyspace import Keyspace
from tests.support.chat.random_story import ROOMS
from tests.support.chat.table_story import TableStory

Threads = dict[tuple[bytes, int], tuple[Thread, dict[int, Place]]]


def rows(state: ChatState, space: Space) -> list[tuple]:
    return list(Keyspace(state.table, space).scan())


def threads_in(state: ChatState) -> Threads:
    found: Threads = {(key, root): (Thread(*values), {}) for key, root, *values in rows(state, Space.THREAD)}
    for key, root, account, *values in rows(state, Space.THREAD_PLACE):
        found[key, root][1][account] = Place(*values)
    return found


def what_may_stay(state: ChatState, threads: Threads) -> dict[tuple[bytes, int], set[int]]:
    return {
        (key, root): {each for each in places if each in state.accounts.by_id and state.may_read(each, key)}
        for (key, root), (thread, places) in threads.items()
        if (room := state.room(key)) and room.count and max(root, thread.last_reply) >= room.first_id
    }


def check_lists_of_threads(state: ChatState, threads: Threads, after: int) -> None:
    own = [(account, key, root) for (key, root), (_, places) in threads.items() for account in places]
    pairs = {row[:2] for row in own}
    assert sorted(own) == sorted((a, key, root) for a, key, _, root in rows(state, Space.THREADS_OF_ACCOUNT))
    assert sorted(threads) == sorted((key, root) for key, _, root in rows(state, Space.THREADS_BY_END))
    assert pairs == {(account, key) for key, account in rows(state, Space.THREAD_ACCOUNTS_IN_ROOM)}
    assert pairs == {(account, key) for account in state.accounts.by_id for key in state.threads.rooms_of(account)}
    with_news = {(account, key) for account in state.accounts.by_id for key in state.threads.rooms_with_news(account)}
    assert pairs >= with_news == {row[:2] for row in rows(state, Space.THREADS_WITH_NEWS)}
    for (key, _), (thread, _) in threads.items():
        first_id = state.rooms[key].first_id
        assert not 0 < first_id <= thread.last_shared or thread.last_shared <= state.threads.last_shared[key]
    for account, key in pairs:
        replied = [(root, threads[key, root][0]) for *pair, root in own if pair == [account, key]]
        replied = sorted((row for row in replied if row[1].last_reply > after), key=lambda row: -row[1].last_reply)
        news = [(root, each) for root, each in replied if each.has_quiet_news(threads[key, root][1][account])]
        assert list(state.threads.replied_after(account, key, after)) == replied
        assert list(state.threads.news_after(account, key, after)) == news


def check_records(state: ChatState) -> None:
    mine = state.my_rooms
    records = {(account, key): record for account in state.accounts.by_id for key, record in mine.of(account)}
    assert len(records) == len(rows(state, Space.ROOM_RECORD))
    assert all(state.may_read(*pair) for pair in records)
    for key in ROOMS:
        assert mine.accounts_in(key) == sorted(account for account, room in records if room == key)
        assert mine.hear_all(key) == [each for each in mine.accounts_in(key) if records[each, key].notify == "all"]
        assert all(mine.stored(account, key) == records.get((account, key)) for account in state.accounts.by_id)


def test_the_lists_of_threads_and_records_follow_every_command(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(thread_rows, "_AHEAD_MIN", 0)
    monkeypatch.setattr(thread_rows, "_AHEAD_MAX", 40)
    dropped_by: Counter[int] = Counter()
    for seed in range(5):
        story, before = TableStory(seed), Threads()
        for _ in range(500):
            index = story.apply(command := story.next())
            state, threads = story.state, threads_in(story.state)
            places = {name: set(thread[1]) for name, thread in threads.items()}
            assert all(places[name] >= accounts for name, accounts in what_may_stay(state, before).items())
            if any(name not in places or places[name] < set(before[name][1]) for name in before):
                dropped_by[command.kind] += 1
                left = {name: each for name, each in places.items() if name[0] == command.key or not command.key}
                stays = what_may_stay(state, threads)
                # A thread can be begun after retention has passed it. It goes with the next round in its room.
                assert all(stays.get(name, each) == each for name, each in left.items()), (seed, index)
            if index % 3 == 0:
                check_lists_of_threads(state, threads, story.random.choice((0, index - 30)))
                check_records(state)
            if index % 10 == 0:
                state.my_rooms.read_ahead(story.random.choice([*state.accounts.by_id, 1]))
            before = threads
    trim, removal, account, access = 17, 18, 20, 23
    assert set(dropped_by) >= {trim, removal, account, access}


def reply(story: TableStory, root: int) -> int:
    members = {"ReplyTo": root, "Thread": root, "ThreadOnly": True}
    return story.apply(Command(KIND_POST, b"a", encode_post("u0", "hi", members)))


def test_a_reply_writes_few_rows_however_many_follow() -> None:
    story = TableStory(0)
    accounts = [story.apply(account_commands.register(f"u{number}", "hash")) for number in range(200)]
    root = story.apply(Command(KIND_POST, b"a", encode_post("u0", "hi", {})))
    story.apply(BeginThread(root, accounts).command(b"a"))
    story.apply(mark_thread(b"a", root, accounts[1], None, reply(story, root)))
    for _ in range(20):
        writes, last = story.state.table.writes, reply(story, root)
        assert story.state.table.writes - writes < 10
    for account in accounts[1:]:
        assert [each.last_reply for _, each in story.state.threads.news_after(account, b"a", 0)] == [last]
    story.apply(remove_room(b"a"))
    assert not any(rows(story.state, space) for space in Space if space.name.startswith("THREAD"))


def test_retention_drops_a_thread_with_its_last_reply() -> None:
    story = TableStory(0)
    story.apply(account_commands.register("u0", "hash"))
    root = story.apply(Command(KIND_POST, b"a", encode_post("u0", "hi", {})))
    last = [reply(story, root) for _ in range(12)][-1]
    story.key = b"a"
    while story.state.rooms[b"a"].count:
        assert story.state.threads.get(b"a", root).last_reply == last
        story.apply(story._trim())
    assert not any(rows(story.state, space) for space in Space if space.name.startswith("THREAD"))


def test_nothing_limits_the_records_from_feature_level_3_on(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(old_limits, "OWN_RECORDS_MAX", 0)
    monkeypatch.setattr(old_limits, "RECORDS_MAX", 0)
    story = TableStory(0)
    account = story.apply(account_commands.register("u0", "hash"))
    session = story.apply(account_commands.begin_session(account, bytes(32), next(iter(SessionKind)), lifetime_ms=200))
    story.state = story.state.copy()
    story.apply(set_marks([Mark(account, session, "a", starred=True, posting=True)]))
    assert story.state.my_rooms.record(account, b"a").starred

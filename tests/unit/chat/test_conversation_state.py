"""Mentions, emoji, and the rows of reactions, pins and threads, compared with a model."""

from __future__ import annotations

from random import Random
from typing import Any

import orjson
import pytest

from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.apply import advance
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.commands import Command, RoomTrim, delete_message, remove_room, trim_json, trim_rooms
from raftchat.chat.conversation import store
from raftchat.chat.conversation._rows import Rows
from raftchat.chat.conversation.commands import KIND_PIN, KIND_REACTION, is_emoji, parse_toggle, pin, react
from raftchat.chat.conversation.store import Changed
from raftchat.chat.events import MessagesRemoved
from raftchat.chat.keyspaces import Space
from raftchat.chat.migrations import old_limits
from raftchat.chat.state import ChatState
from raftchat.table.keyspace import Keyspace
from raftchat.table.table import Table
from tests.support.chat.conversation import EMOJI, Chat
from tests.support.storage.table import flush


def test_emoji() -> None:
    assert all(map(is_emoji, ("👍🏽", "❤", "❤\ufe0f", "🇩🇪", "1\ufe0f\u20e3", "\u200d".join("👨👩👧👦"))))
    assert not any(map(is_emoji, ("", "a", "1", ":+1:", "👍👍", "👍\n", "🇩", "上", "\u200d".join("👨" * 5))))


@pytest.mark.parametrize("wrong", [{"ID": 0}, {"By": 0}, {"On": 1}, {"Emoji": ""}, {"Session": 1}, {"Other": 1}])
def test_malformed_commands(wrong: dict[str, Any]) -> None:
    for kind in (KIND_REACTION, KIND_PIN):
        with pytest.raises(ValueError, match=f"{next(iter(wrong))}|unknown field `Emoji`"):
            parse_toggle(Command(kind, b"a", orjson.dumps({"ID": 1, "By": 1, "On": True, "Emoji": "👍"} | wrong)))


@pytest.mark.deep
@pytest.mark.parametrize("seed", range(2))
def test_random_talk_agrees_with_the_model_through_snapshots_and_removals(seed: int) -> None:
    chat, random, before = Chat(), Random(seed), {}
    roots = [(key, chat.post(key)) for key in (b"a", b"b")]
    for turn in range(12):
        last = Changed.end_of(chat.state.applied_index)
        if turn == 2:
            chat.do(raise_level(3))
        for _ in range(random.choice((5, 800, 800))):
            chat.talk(random, roots)
        if turn >= 2:
            flush(chat.state.table)
        if turn == 5:
            chat.do(accounts.delete(chat.people[0], accounts.By(accounts.LOCAL_ADMIN, "::1")))
        elif turn == 7:
            chat.do(remove_room(b"b"))
        elif turn == 9:
            floor = chat.log.posts(b"a")[20].index
            chat.do(trim_rooms([trim_json(RoomTrim(b"a", chat.state.rooms[b"a"].floor, floor, 20, 8, floor))]))
            assert min(chat.state.conversation.rows.messages(chat.state.conversation.rooms[b"a"])) >= floor
        elif turn % 4 == 0:
            chat.state = ChatState.decode(chat.state.encode())
        now, told = chat.checked(random), []
        while found := chat.state.conversation.changed_after(last, 7, lambda key: True):
            told, last = told + [changed.id for changed in found], found[-1]
        assert len(set(told)) == len(told)
        assert set(told) >= {number for number in now if now[number] != before.get(number, {})}
        before = now
    at_once = ChatState()
    advance(at_once, chat.log, 1, chat.log.last_index)
    assert at_once.state_hash() == chat.state.state_hash()
    for key in list(chat.state.rooms):
        chat.do(remove_room(key))
    assert not chat.state.conversation.rows
    assert not Keyspace(chat.state.table, Space.CONVERSATION_BY_STAMP).count()


def test_replies_to_an_expired_message_are_found_among_many_rows_of_several_rooms() -> None:
    chat = Chat()
    roots = [(key, chat.post(key)) for key in (b"a", b"b", b"c") for _ in range(2)]
    replies: dict[int, list[int]] = {root: [] for _, root in roots}
    for _ in range(200):
        for key, root in roots:
            replies[root].append(chat.post(key, root))
    conversation = chat.state.conversation
    for key, root in roots:
        chat.state.tell(MessagesRemoved(key, root + 1, root))
    for key, root in roots:
        wanted = frozenset([root])
        assert conversation.replies_among(key, wanted, 1, 2**63) == {root: replies[root]}
        for last_id in replies[root][:2]:
            assert conversation.replies_among(key, wanted, 1, last_id) == {
                root: [n for n in replies[root] if n <= last_id]
            }
        assert not conversation.replies_among(b"a" if key == b"b" else b"b", wanted, 1, 2**63)


def test_limits(monkeypatch: pytest.MonkeyPatch) -> None:
    chat = Chat()
    first, second, (ann, bob, *_) = chat.post(b"a"), chat.post(b"a"), chat.people
    assert [chat.refusal(react(b"a", first, ann, each)) for each in EMOJI[:51]] == [None] * 50 + ["too_many_reactions"]
    monkeypatch.setattr(old_limits, "REACTIONS_PER_MESSAGE_MAX", 51)
    assert [chat.refusal(react(b"a", first, bob, each)) for each in EMOJI[:2]] == [None, "too_many_reactions"]
    monkeypatch.setattr(store, "EMOJI_MAX", 50)
    assert chat.refusal(react(b"a", second, ann, "👍")) == "conversation_full"
    chat.do(react(b"a", first, ann, EMOJI[9], on=False))
    assert chat.refusal(react(b"a", second, ann, "👍")) is None
    rows = len(chat.state.conversation.rows)
    monkeypatch.setattr(old_limits, "ROWS_FOR_REACTIONS_MAX", rows)
    monkeypatch.setattr(old_limits, "CONVERSATION_ROWS_MAX", rows + 2)
    assert chat.refusal(react(b"a", second, bob, "👍")) == "conversation_full"
    counted, _ = chat.post(b"a", second), chat.post(b"a", second)
    assert list(chat.state.conversation.replies(b"a", second)) == [counted]
    assert chat.refusal(pin(b"a", second, bob)) == "conversation_full"
    chat.do(delete_message(b"a", first, ann))
    assert chat.refusal(react(b"a", second, bob, "👍")) is None
    chat.do(raise_level(3))
    monkeypatch.setattr(old_limits, "ROWS_FOR_REACTIONS_MAX", 0)
    monkeypatch.setattr(old_limits, "CONVERSATION_ROWS_MAX", 0)
    for _ in range(2):
        assert chat.refusal(react(b"a", second, chat.people.pop(), "👍")) is None
        assert chat.post(b"a", second) == chat.state.conversation.replies(b"a", second)[-1]
        chat.state = chat.state.copy()


def test_rows_in_the_form_of_older_snapshots_load_or_are_refused() -> None:
    rows, loaded = Rows(Table()), Rows(Table())
    for number in range(1, 500):
        rows.put(1, number // 2, 16, number, number)
    data = b"".join(rows.pieces())
    loaded.load(data)
    assert b"".join(loaded.pieces()) == data
    assert loaded.changed(0, 0, 999, bool) == rows.changed(0, 0, 999, bool)
    for wrong in (data[:-1], data + data):
        with pytest.raises(ValueError, match="row"):
            Rows(Table()).load(wrong)


@pytest.mark.parametrize("seed", range(3))
def test_cached_totals_of_a_message_with_many_reactions_equal_its_rows(seed: int) -> None:
    random, rows = Random(seed), Rows(table := Table())
    for stamp in range(1, 900):
        message, tag, account = random.randint(1, 2), random.choice((16, 16, 16, 17)), random.randint(1, 80)
        if stamp % 400 == 0:
            rows.cut_messages(1, 2, 99)
        elif random.random() < 0.15:
            rows.cut(1, message, (tag, account), (tag, account + 1))
        else:
            rows.put(1, message, tag, account, stamp if random.random() < 0.97 else 1)
        uncached = Rows(table)
        assert rows.stamp(1, message) == uncached.stamp(1, message)
        assert (rows.reactions(1, message), rows.reactions(2, message)) == (uncached.reactions(1, message), (0, []))
    assert rows.reactions(1, 2)[0] > 64


def test_a_long_thread_is_told_once_with_its_last_reply() -> None:
    chat = Chat()
    root = chat.post(b"a")
    last = [chat.post(b"a", root) for _ in range(100)][-1]
    assert chat.state.conversation.changed_after(Changed.end_of(0), 9, bool) == [Changed(2 * last - 1, root, b"a")]


def test_a_search_for_the_changes_of_a_quiet_room_is_bounded_and_says_how_far_it_came() -> None:
    rows = Rows(Table())
    for number in range(1, 101):
        rows.put(2 if number == 100 else 1, number, 16, 1, number)
    assert rows.changed(0, 0, 9, (2).__eq__, 60) == [(60, 60, 1)]
    assert rows.changed(60, 60, 9, (2).__eq__, 60) == [(100, 100, 2)]


def test_replies_to_several_rooms_give_the_same_state_in_one_batch_as_one_by_one() -> None:
    chat, batched = Chat(), ChatState()
    in_a, in_b = chat.post(b"a"), chat.post(b"b")
    advance(batched, chat.log, 1, in_b)
    for key, root in ((b"a", 0), (b"b", in_b), (b"a", in_a)):
        chat.post(key, root)
    advance(batched, chat.log, in_b + 1, chat.log.last_index)
    assert batched.state_hash() == chat.state.state_hash()

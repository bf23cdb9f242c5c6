"""A thread whose first message is gone keeps a placeholder in its room, for clients that ask."""

import random
from collections import Counter
from itertools import chain
from math import ceil

import pytest

from raftchat.chat.accounts.account_commands import LOOPBACK
from raftchat.chat.commands import KIND_POST, Command, delete_message, remove_room
from raftchat.chat.conversation.store import Conversation
from raftchat.chat.messages.message import encode_post
from raftchat.common.units import rfc3339
from tests.support.server.team import NAME
from tests.unit.server.forum import forum

__all__ = ["forum"]


def test_deleted_first_message_leaves_a_placeholder_until_the_last_reply_goes(forum):
    root = forum.write(forum.zoe, "a secret")
    posted_at = forum.page().json()[0]["PostedAt"]
    first, second = forum.reply(forum.zoe, root), forum.reply(forum.zoe, root)
    forum.delete(root)
    placeholder = {"ID": root, "PostedAt": posted_at, "User": "", "Message": "", "Gone": "deleted"}
    assert forum.page().json()[0] == placeholder | {"Replies": 2, "LastReplyID": second}
    assert forum.page(f"thread={first}").json() == forum.page().json()
    for query in ("", f"?thread={root}"):
        assert [each["ID"] for each in forum.ask("GET", f"/rooms/a{query}", forum.zoe).json()] == [first, second]
    forum.delete(second)
    assert forum.placeholders() == [(root, "deleted", 1)]
    forum.delete(first)
    assert forum.page().json() == forum.page(f"thread={root}").json() == []


def test_expired_first_message_leaves_a_placeholder_until_the_last_reply_expires(forum):
    root = forum.write(forum.zoe, "root")
    first, second, other = forum.reply(forum.yan, root), forum.reply(forum.yan, root), forum.write(forum.zoe, "other")
    forum.expire_before(first)
    assert forum.placeholders() == forum.placeholders(f"thread={root}") == [(root, "expired", 2)]
    assert forum.thread(forum.zoe, root)["Unread"] == forum.count(forum.zoe) == 2
    forum.expire_before(second)
    assert forum.placeholders() == [(root, "expired", 1)]
    forum.expire_before(other)
    assert forum.placeholders() == []
    assert forum.count(forum.zoe) == 0


@pytest.mark.parametrize("gone", ["deleted", "expired"])
def test_reply_to_a_placeholder_joins_its_thread(forum, gone):
    root = forum.write(forum.zoe, "root")
    first = forum.reply(forum.zoe, root)
    forum.delete(root) if gone == "deleted" else forum.expire_before(first)
    assert forum.placeholders() == [(root, gone, 1)]
    second = forum.reply(forum.yan, root)
    assert forum.page().json()[-1].items() >= {"ID": second, "Thread": root, "ThreadOnly": True}.items()
    assert forum.placeholders() == [(root, gone, 2)]
    assert forum.inbox(forum.zoe) == [(second, "reply", False)]
    later = {
        "RoomName": "a",
        "Message": "later",
        "ReplyTo": root,
        "At": rfc3339(forum.state.applied_time_ms + 3_600_000).decode(),
    }
    assert forum.ask("POST", "/me/scheduled", forum.yan, later).status_code == 201


def test_placeholders_stay_within_their_room_and_its_readers(forum):
    forum.reply(forum.zoe, forum.message, room=NAME)
    forum.delete(forum.message, room=NAME)
    assert forum.placeholders(room=NAME) == [(forum.message, "deleted", 1)]
    assert forum.page(room=NAME, token=forum.bob).json() == []
    forum.reply(forum.zoe, forum.write(forum.zoe, "root"))
    forum.commit(remove_room(b"a"))
    forum.write(forum.bob, "the room of the same name")
    assert forum.ask("POST", "/rooms/a", forum.bob, {"Message": "m", "ReplyTo": forum.message}).status_code == 404
    assert [list(each) for each in forum.page().json()] == [["ID", "PostedAt", "User", "Message"]]


def test_reply_committed_after_its_first_messages_deletion_gets_a_placeholder(forum):
    last = forum.say("a", *["spam"] * 120)
    forum.commit(*(delete_message(b"a", number, LOOPBACK) for number in range(last - 119, last + 1)))
    assert forum.page().json() == []
    members = {"ReplyTo": last - 5, "Thread": last - 5, "ThreadOnly": True}
    forum.commit(Command(KIND_POST, b"a", encode_post("yan", "stop it", members)))
    assert forum.placeholders() == [(last - 5, "deleted", 1)]


def test_replies_of_expired_threads_are_searched_once_and_together(forum, monkeypatch):
    roots = [forum.write(forum.zoe, "root") for _ in range(3)]
    replies = [forum.reply(forum.zoe, root) for root in roots]
    forum.expire_before(replies[0], 3)
    searched, search = [], Conversation.replies_among
    monkeypatch.setattr(Conversation, "replies_among", lambda *args: searched.append(args[3:]) or search(*args))
    assert len(forum.placeholders()) == len(forum.placeholders("limit=20")) == 3
    late = forum.reply(forum.zoe, replies[2])
    assert forum.placeholders()[2] == (roots[2], "expired", 2)
    assert searched == [(replies[0], replies[2]), (replies[2] + 1, late)]


@pytest.mark.slow
@pytest.mark.parametrize("seed", [*range(1), *(pytest.param(seed, marks=pytest.mark.deep) for seed in range(1, 3))])
def test_paging_in_both_directions_has_each_placeholder_once(forum, seed):
    chance, thread_of, live = random.Random(seed), {}, []
    for _ in range(40):
        parent = chance.choice(live) if live and chance.random() < 0.6 else None
        live.append(forum.reply(forum.zoe, parent) if parent else forum.write(forum.zoe, "root"))
        thread_of[live[-1]] = thread_of[parent] if parent else live[-1]
    posted, floor = list(live), 0
    for expired in (0, 6, 12):
        forum.delete(*(deleted := chance.sample(live, 5)))
        if expired:
            forum.expire_before(floor := posted[expired], 6)
        live = [number for number in live if number >= floor and number not in deleted]
        replies = Counter(thread_of[number] for number in live if thread_of[number] != number)
        expected = [
            (number, None if number in live else "expired" if number < floor else "deleted", replies[number])
            for number in sorted({*live, *replies})
        ]
        assert any(gone for _, gone, _ in expected) or not expired
        for limit in (1, 4, 100):
            backward, forward = forum.walk(f"limit={limit}", "prev"), forum.walk(f"after=0&limit={limit}", "next")
            assert [*chain(*backward[::-1])] == [*chain(*forward)] == expected
            assert len(backward) == len(forward) == ceil(len(expected) / limit)
        for number, _, _ in expected:
            assert number in [each["ID"] for each in forum.page(f"around={number}&limit=3").json()]

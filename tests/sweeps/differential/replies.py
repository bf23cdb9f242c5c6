"""Applies runs of replies between random commands, one by one and in batches, and compares the rows with a model.

The state that takes batches adopts the other's files late, as a worker does. Such a file may end inside a batch.

So a batch must write the same rows as its replies would one by one, even those that the next reply removes. Otherwise a
file that ends between the write and the removal would bring the row back.
"""

from __future__ import annotations

from collections import Counter
from typing import Any

import orjson

from raftchat.chat.apply import advance
from raftchat.chat.attention.thread_rows import NO_PLACE, Place, Thread, bound_ahead
from raftchat.chat.attention.threads import PlacesChanged, accounts_in
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.commands import KIND_POST, Command
from raftchat.chat.conversation.store import Changed
from raftchat.chat.keyspaces import Space
from raftchat.chat.messages.message import members_of
from raftchat.chat.migrations import rules
from raftchat.chat.state import ChatState
from raftchat.table.keyspace import Keyspace
from tests.support.chat.random_story import ROOMS
from tests.support.chat.table_story import TableStory

_ODD_MEMBERS: tuple[dict[str, Any], ...] = (
    *({"KeepUnread": True}, {"KeepUnread": 1}, {"Scheduled": 7}, {"Scheduled": 0}, {"ThreadOnly": 1}),
    *({"Guest": True}, {"Hook": {"ID": 1}}, {"Streaming": "open"}, {"User": ["a list"]}, {"Mentions": ["all", 1]}),
)


def _after_reply(state: ChatState, key: bytes, reply: int, fields: dict[str, Any]) -> tuple[Thread, dict[int, Place]]:
    """The thread and its places as this reply must leave them."""
    members, root = members_of(fields), fields["Thread"]
    thread, places = state.threads.get(key, root) or Thread(), state.threads.places(key, root)
    thread = thread._replace(last_reply=reply, **{"last_quiet" if "ThreadOnly" in members else "last_shared": reply})
    if reply > thread.listed_at:
        thread = thread._replace(listed_at=bound_ahead(root, reply))
    author, mentioned = accounts_in(state, reply, fields)
    keeps_unread = rules.REPLIES_KEEP_UNREAD.holds(state) and ("KeepUnread" in members or "Scheduled" in members)
    for account in (author, *mentioned, *state.directs.people.get(key, ())):
        if account in state.accounts.by_id and state.may_read(account, key):
            old = places.get(account, NO_PLACE)
            has_read = account == author and "ThreadOnly" in members and not keeps_unread
            places[account] = Place(True, old.since if old.following else reply - 1, reply if has_read else old.read_id)
    return thread, places


def _check_derived_rows(state: ChatState) -> None:
    def rows(space: Space) -> set[tuple[Any, ...]]:
        return set(Keyspace(state.table, space).scan())

    threads = {(key, root): Thread(*thread) for key, root, *thread in rows(Space.THREAD)}
    has_news = {
        (account, key, threads[key, root].listed_at, root): threads[key, root].has_quiet_news(Place(*place))
        for key, root, account, *place in rows(Space.THREAD_PLACE)
    }
    assert rows(Space.THREADS_OF_ACCOUNT) == set(has_news)
    assert rows(Space.THREADS_WITH_NEWS) == set(filter(has_news.get, has_news))
    by_stamp = sorted((stamp, message, room) for room, message, _, _, stamp in rows(Space.CONVERSATION))
    assert rows(Space.CONVERSATION_BY_STAMP) == set({row[1:]: row for row in by_stamp if row[0]}.values())
    assert len(state.conversation.rows) == len(by_stamp)


def _events(state: ChatState) -> Counter[object]:
    return Counter(each for each in state.journal.take() if isinstance(each, Changed | PlacesChanged))


class _Story(TableStory):
    def __init__(self, seed: int) -> None:
        self.batched = ChatState()
        self.batched.journal.turn_on()
        self.events: Counter[object] = Counter()
        self.cases: Counter[str] = Counter()
        super().__init__(seed)

    def apply(self, command: Command) -> int:
        state = self.state  # The story may go on with a copy.
        state.journal.turn_on()
        index = super().apply(command)
        self.events += _events(state)
        if self.random.random() < 0.05:
            self.compare_batch()
        return index

    def reply(self, key: bytes, root: int) -> None:
        random, names = self.random, ["nobody", *(each.name for each in self.state.accounts.by_id.values())]
        fields = {"ReplyTo": root, "Thread": root, "ThreadOnly": random.random() < 0.7, "User": random.choice(names)}
        fields |= random.choice(({}, {}, {"Mentions": random.choices(names, k=2)}, random.choice(_ODD_MEMBERS)))
        expected = _after_reply(self.state, key, self.log.last_index + 1, fields)
        index = self.apply(Command(KIND_POST, key, orjson.dumps(fields | {"Message": "hi"})[1:-1]))
        if not self.state.changes.is_void(index):
            assert (self.state.threads.get(key, root), self.state.threads.places(key, root)) == expected, fields
            assert self.state.conversation.root_of(key, index) == root
            self.cases["followed" if expected[1] else "not followed"] += 1

    def compare_batch(self) -> None:
        batched = self.batched
        advance(batched, self.log, batched.applied_index + 1, self.log.last_index)
        if runs := self.state.table.runs:
            batched.table.adopt(runs, runs[-1].last_index)
        assert batched.state_hash() == self.state.state_hash()
        assert _events(batched) == self.events
        self.events.clear()
        _check_derived_rows(batched)
        self.cases["batches"] += 1


def fuzz(seed: int) -> Counter[str]:
    story = _Story(seed)
    random = story.random
    for step in range(200):
        story.apply(raise_level(rules.REPLIES_KEEP_UNREAD.since_level) if step == 100 else story.next())
        if random.random() < 0.1 and (posts := [post for key in ROOMS for post in story.log.posts(key)]):
            roots = random.choices(random.choice((posts, posts[:3], posts[-3:])), k=random.choice((1, 2, 8)))
            for root in random.choices(roots, k=random.randrange(40)):
                story.reply(root.key, root.index)
    return story.cases

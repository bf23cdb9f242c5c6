"""Keeps accounts' own rooms current: joins the room somebody writes in, and wakes sockets when a record changes."""

from __future__ import annotations

import asyncio
from collections.abc import Callable

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.attention.read_before import AllRead
from raftchat.chat.rooms.my_rooms import Mark, RecordChanged, set_marks
from raftchat.server.services.applying.applied import Slice
from raftchat.server.services.applying.replica import Replica
from raftchat.server.services.link.raft_link import RaftLink


class Watcher:
    """What one socket has not been told yet."""

    def __init__(self, account: int) -> None:
        self.account = account
        self.rooms: set[bytes] = set()
        self.woken = asyncio.Event()


class OwnRooms:
    def __init__(self, replica: Replica, link: RaftLink, pack: Callable[..., bytes]) -> None:
        self._replica = replica
        self._link = link
        self._pack = pack
        self._joining: set[tuple[int, bytes]] = set()
        self._watchers: dict[int, set[Watcher]] = {}
        self._revision = 0
        replica.subscribe(self._wake)

    def must_join(self, session: Session, key: bytes) -> bool:
        """Whether a post to this room makes the account join it."""
        state, account = self._replica.state, session.account.id
        mine = state.my_rooms
        # Below the feature level, nobody has records.
        if account not in mine.first_record or key in state.access.rooms:
            return False
        return not (mine.record(account, key).joined and state.is_listed(key)) and mine.has_space(account, key)

    def join_to_post(self, session: Session, key: bytes) -> None:
        """Call before a post is proposed. The join goes ahead of it in the log, so no crash can come between them."""
        account = session.account.id
        if self.must_join(session, key) and (account, key) not in self._joining:
            self._joining.add((account, key))
            command = set_marks([Mark(account, session.id, key.decode(), joined=True, posting=True)])
            self._link.propose_alone(self._pack(*command), lambda _: self._joining.discard((account, key)))

    def watch(self, watcher: Watcher) -> None:
        self._watchers.setdefault(watcher.account, set()).add(watcher)

    def unwatch(self, watcher: Watcher) -> None:
        self._watchers[watcher.account].remove(watcher)
        if not self._watchers[watcher.account]:
            del self._watchers[watcher.account]

    def _wake(self, applied: Slice) -> None:
        for key, account in applied.events(RecordChanged):
            for each in self._watchers if account is None else (account,):
                for watcher in self._watchers.get(each, ()):
                    watcher.rooms.add(key)
                    watcher.woken.set()
        for account, _ in applied.events(AllRead):
            self._wake_all_rooms(account)
        # A role may have changed.
        revision = self._replica.state.accounts.revision
        if revision != self._revision:
            self._revision = revision
            for watchers in self._watchers.values():
                for watcher in watchers:
                    watcher.woken.set()

    def _wake_all_rooms(self, account: int) -> None:
        state = self._replica.state
        for watcher in self._watchers.get(account, ()):
            state.my_rooms.read_ahead(account)
            readable = (key for key in state.rooms if state.may_read(account, key))
            watcher.rooms.update(
                k for k in readable if state.rooms[k].last_id > state.my_rooms.record(account, k).read_id
            )
            watcher.woken.set()

"""Writes who follows which thread, and what each person had not read yet, for the exports of other chats.

An import counts as read. Whatever was unread is therefore marked as unread afterwards, as a person would do it.
"""

from __future__ import annotations

import heapq
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Mapping

from raftchat.chat.attention.read_before import THREADS_BACK_MAX, ReadAll
from raftchat.chat.attention.threads import BeginThread, MarkThreadUnread, mark_thread
from raftchat.chat.rooms.my_rooms import Mark, set_marks
from raftchat.import_export.new_log import NewLog

Thread = tuple[bytes, int]
"""A room's key, and the ID of the thread's first message."""
_UNREAD = "unread messages"


class Attention:
    def __init__(self, log: NewLog, lose: Callable[[str, str], None], *, keeps_unread: bool) -> None:
        """`keeps_unread`: false if exports are merged, because the read marks of one say nothing of the others."""
        self._log, self._lose, self._keeps_unread = log, lose, keeps_unread
        self._read_until: dict[bytes, list[tuple[int, int]]] = defaultdict(list)
        """By room: a heap of (time, account), for the accounts that have read all its messages so far."""
        self._unread_rooms: list[tuple[int, bytes, int]] = []
        """Account, room, and the ID of the first unread message."""
        self._unread_threads: list[tuple[int, Thread, int]] = []
        self._followers: dict[Thread, tuple[set[int], bool]] = {}

    def note_read_mark(self, account: int, key: bytes, read_ms: int) -> None:
        """Note until when an account has read a room. Call it before the messages."""
        heapq.heappush(self._read_until[key], (read_ms, account))

    def note_message(self, key: bytes, id: int, time_ms: int) -> None:
        """Note a message that its room shows. They come in order of time."""
        waiting = self._read_until.get(key)
        while waiting and waiting[0][0] < time_ms:
            self._unread_rooms.append((heapq.heappop(waiting)[1], key, id))

    def note_unread_reply(self, account: int, thread: Thread, id: int) -> None:
        """Note the first reply of a thread that a follower has not read."""
        self._unread_threads.append((account, thread, id))

    def note_followers(self, thread: Thread, accounts: Iterable[int], *, are_all: bool) -> None:
        """Note who follows a thread. With `are_all` nobody else does, not even the authors of its replies."""
        self._followers[thread] = set(accounts), are_all

    def add_followers(self) -> None:
        """Write each thread's followers. Call it after the last message, because a reply makes its author follow."""
        log = self._log
        for (key, root), (accounts, are_all) in self._followers.items():
            write = log.commit if are_all else log.append
            write(BeginThread(root, sorted(accounts)).command(key), "followers of a thread", key.decode())
            for account, place in sorted(log.state.threads.places(key, root).items()) if are_all else ():
                if place.following and account not in accounts:
                    log.append(
                        mark_thread(key, root, account, False, None), "a thread that was left", self._name(account)
                    )

    def add_unread(self, sessions: Mapping[int, int]) -> None:
        """Mark the noted messages as unread. Call it after all other marks. `sessions`: a session's ID, by account."""
        log = self._log
        accounts = sorted({account for account, *_ in (*self._unread_rooms, *self._unread_threads)})
        for account in accounts:
            if self._keeps_unread:  # Only a mark below this one outlasts the end of the import.
                log.append(ReadAll(account, log.last_index).command(), _UNREAD, self._name(account))
            else:
                self._lose("unread messages: in merged exports, all count as read", self._name(account))
        if not self._keeps_unread:
            return
        for account, key, id in self._unread_rooms:
            mark = Mark(account, sessions[account], key.decode(), read_id=id - 1, back=True)
            log.append(set_marks([mark]), _UNREAD, self._name(account))
        for account, (key, root), id in self._unread_threads:
            log.append(MarkThreadUnread(root, account, id - 1).command(key), _UNREAD, self._name(account))
        for account, count in Counter(account for account, *_ in self._unread_threads).items():
            if count > THREADS_BACK_MAX:
                self._lose(f"unread threads: only the last {THREADS_BACK_MAX:,} stay unread", self._name(account))

    def _name(self, account: int) -> str:
        return self._log.state.accounts.by_id[account].name

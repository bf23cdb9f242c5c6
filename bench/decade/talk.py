"""A tenth of the decade's rooms, with only what unread counts depend on. It takes minutes to build.

Each room is as busy as one of the decade, so its unread messages lie as far apart, and in as many segments.
"""

from __future__ import annotations

from collections.abc import Callable
from itertools import accumulate

from bench.decade import team
from bench.decade.team import Shown, Team, room_name
from raftchat.chat.accounts.settings import ChangePersonSettings
from raftchat.chat.commands import delete_message
from raftchat.chat.rooms.my_rooms import Mark, set_marks
from raftchat.chat.state import ChatState

SCALE = 10
SHIFTS = team.SHIFTS // SCALE
WITH_KEYWORDS, WITH_NEW_KEYWORDS = 400, 401
"""The numbers of two accounts: the first has keywords from the start, the second adds them in the last shift."""
_DELETIONS, _GROUP_MENTIONS, _GROUP_SIZE = 20, 2, 12


class Talk(Team):
    segment_size_bytes = Team.segment_size_bytes // SCALE // 8 * 8

    def __init__(self, shifts: int, store_file: Callable[[str, bytes], None]) -> None:
        super().__init__(shifts, store_file)
        self._weights = list(accumulate(1 / (rank * SCALE + 15) for rank in range(len(self._rooms))))
        self._adds_keywords = {1: WITH_KEYWORDS, shifts: WITH_NEW_KEYWORDS}

    def shift(self, first_index: int) -> tuple[bytes, list[Shown]]:
        self._begin(first_index)
        self._shifts += 1
        if person := self._adds_keywords.get(self._shifts):
            self._add_keywords(person)
        self._talk_in_private()
        posts = self._talk()
        self._mention_many()
        for key in self._keys(team.FILES - _GROUP_MENTIONS - 1):
            self._post(key, self._person(), self._text())
        self._reply(posts[-team.THREADS :])
        self._edit(posts[: team.EDITS - 1])
        for key, number, person in posts[team.EDITS :][:_DELETIONS]:
            self._add(*delete_message(key, number, self._accounts[person]))
            del self._shown[number]
        return b"".join(self._records), list(self._shown.values())

    def check_counts(self, state: ChatState) -> None:
        assert state.rooms.message_count == self._shifts * team.MESSAGES + 1
        assert state.changes.count_between(1, state.applied_index) == self._shifts * (team.EDITS - 1 + _DELETIONS) + 1

    def _add_keywords(self, person: int) -> None:
        """Give an account keywords and make it join every tenth room, because keywords count only in joined rooms."""
        account, session = self._accounts[person], self._sessions[person]
        keywords = {max(self._text().split(), key=len) for _ in range(5)}
        self._add(*ChangePersonSettings(by=account, keywords=sorted(keywords)).command())
        for number in range(1, len(self._rooms), 10):
            self._add(*set_marks([Mark(account, session, room_name(number), joined=True)]))

    def _mention_many(self) -> None:
        first, *others = self._keys(1 + _GROUP_MENTIONS)
        self._post(first, self._person(), f"@all {self._text()}", {"Mentions": ["all"]})
        for key in others:
            people = self._random.sample(self._names, _GROUP_SIZE)
            self._post(key, self._person(), f"@group {self._text()}", {"Mentions": people})

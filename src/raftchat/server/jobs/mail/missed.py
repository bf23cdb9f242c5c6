"""On the leader: finds who has left mentions or direct messages unread, and queues one mail for each of them.

The inbox decides. The log, read with the delay of a mail, only tells whose inbox is worth a look. So nothing of this is
stored: a new leader looks into each inbox once.
"""

from __future__ import annotations

from raftchat.chat.accounts.grant_kinds import GrantKind
from raftchat.chat.attention.rule import is_quiet
from raftchat.chat.attention.threads import accounts_in
from raftchat.chat.commands import KIND_POST
from raftchat.chat.conversation.mentions import EVERYBODY
from raftchat.chat.entries import Entry
from raftchat.chat.mail.commands import QueueMissed
from raftchat.config import KIB
from raftchat.search.find import index_at
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.services.faults import Postponed
from raftchat.server.core.services.keywords import keywords_of
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.jobs.mail.schedule import is_due
from raftchat.server.jobs.mail.unread import Unread, recipient

DOING = "finding missed messages to mail"
QUEUED_MAX = 200
"""Mails that could be sent now. The others are queued later, and then also have what came meanwhile."""
_STEP_BYTES = 128 * KIB
_LOOK_S = 0.1
"""The longest time for inboxes in one round, so that thousands of them leave the worker free for the chat."""


class MissedFinder:
    """Lasts for one term as the leader. Its methods raise the log's read errors, and Problem as a commit does."""

    def __init__(self, services: Services) -> None:
        self._services, self._replica = services, services.replica
        self._slices = TimeSlices(services.clock_s)
        self._postponed = Postponed(services.faults, services.clock_s, DOING)
        self._read_index = self._last_old_index(self._replica.log_time_ms)
        self._waiting: dict[int, float] = dict.fromkeys(self._replica.state.mailboxes.by_account, 0.0)
        """The accounts whose inbox is worth a look, and from which log time on."""
        self._suspended: set[int] = set()
        """The accounts whose address was suspended in the last round."""

    async def run_round(self) -> None:
        last_index = self._last_old_index(now_ms := self._replica.log_time_ms)
        while self._read_index < last_index:
            await self._read_on(last_index)
        self._note_resumed()
        if last_ids := await self._look(last_index, now_ms):
            await commit_change(self._services, QueueMissed(last_ids).command())
            for account, _ in last_ids:
                del self._waiting[account]

    def _note_resumed(self) -> None:
        """Look again for those whose address is no longer suspended. What fell due meanwhile was passed over."""
        suspended = {id for kind, id in self._replica.state.suspensions.owners if kind is GrantKind.MAIL}
        self._waiting |= dict.fromkeys(self._suspended - suspended, 0.0)
        self._suspended = suspended

    def _last_old_index(self, now_ms: float) -> int:
        return index_at(self._replica.reader, self._replica.state, int(now_ms) - self._delay_ms) - 1

    @property
    def _delay_ms(self) -> int:
        return self._services.config.mail_delay_ms

    async def _read_on(self, last_index: int) -> None:
        state, keywords, first_index = self._replica.state, keywords_of(self._services), self._read_index + 1
        for _ in keywords.catch_up():
            await self._slices.pause_if_due()
        entries = self._replica.entries(first_index, last_index, _STEP_BYTES)
        last_index = entries[-1].index if entries else last_index
        posts = [entry for entry in entries if entry.kind == KIND_POST]
        notable = {*state.changes.ids_between(first_index, last_index), *keywords.candidates(posts)}
        for post in posts:
            # Only a plain post begins with `User`, or one that compaction has blanked.
            if post.key in state.directs.people or post.index in notable or not post.value.startswith(b'"User"'):
                with self._services.faults.contained(DOING):
                    self._waiting |= dict.fromkeys(self._audience(post), 0.0)
            await self._slices.pause_if_due()
        self._read_index = last_index
        await self._slices.pause_if_due()

    def _audience(self, post: Entry) -> list[int]:
        """Return at least those accounts with a mailbox that the post may be meant for."""
        state = self._replica.state
        if (fields := self._replica.stored_fields(post.key, post.index)) is None:
            return []
        if any(name in EVERYBODY for name in fields.get("Mentions", ())):
            return list(state.mailboxes.by_account)
        return [
            *state.directs.people.get(post.key, ()),
            *accounts_in(state, post.index, fields)[1],
            *keywords_of(self._services).owners_in(fields["Message"]),
        ]

    async def _look(self, last_old_index: int, now_ms: float) -> list[tuple[int, int]]:
        """Return accounts whose mail is due, each with the ID of its last message."""
        services, state = self._services, self._replica.state
        queued = sum(is_due(state, services.config, mail, now_ms) for mail in state.mail_queue.missed.values())
        until_s, found = services.clock_s() + _LOOK_S, list[tuple[int, int]]()
        # A time further ahead is from before the log's time was set back.
        for account in [id for id, at_ms in self._waiting.items() if not now_ms < at_ms < now_ms + 2 * self._delay_ms]:
            if queued + len(found) >= QUEUED_MAX or services.clock_s() >= until_s:
                break
            if account not in state.mail_queue.missed and account not in self._postponed:
                with self._postponed.on_error(account):
                    if last_id := await self._due_id(account, last_old_index, now_ms):
                        found.append((account, last_id))
                await self._slices.pause_if_due()
        return found

    async def _due_id(self, id: int, last_old_index: int, now_ms: float) -> int:
        """Return the last message for the account's mail. Or else return 0, and note when to look again."""
        state = self._replica.state
        if (account := recipient(state, id)) is None:
            del self._waiting[id]
            return 0
        if is_quiet(state, id, int(now_ms)):
            self._waiting[id] = now_ms + self._delay_ms / 15
            return 0
        unread = Unread(self._services, account, self._slices)
        if not (old := await unread.up_to(last_old_index)):
            del self._waiting[id]
            return 0
        # A conversation should come in one mail, but must not put it off for ever.
        if now_ms < (latest_ms := old[0].time_ms + 2 * self._delay_ms):
            newest = await unread.up_to(state.applied_index)
            if newest and newest[-1].item.id > last_old_index:
                self._waiting[id] = min(latest_ms, newest[-1].time_ms + self._delay_ms)
                return 0
        return old[-1].item.id

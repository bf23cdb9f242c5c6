"""The leader's one timer. It posts scheduled messages and reminders, and lets statuses end.

The timer commits a `Tick` first, and the state then decides what is due. Nothing is done while the leader doubts that
the time has come, or has come only by a log time that a wrong clock has left ahead. An idempotency key covers the
moment in which a former leader's post is not applied here yet.
"""

from __future__ import annotations

import asyncio
import logging
from functools import partial
from itertools import islice

from raftchat._log import LogError
from raftchat.chat import principals
from raftchat.chat.accounts.present_names import present_content
from raftchat.chat.commands import KIND_POST, Command
from raftchat.chat.schedule.clock import Tick
from raftchat.chat.schedule.commands import Fail, Plan
from raftchat.chat.schedule.rows import Item
from raftchat.ipc.outcome import Failure
from raftchat.server.core.access.commits import commit_change, outcome_of
from raftchat.server.core.actions.posting import ThreadMoved
from raftchat.server.core.actions.scheduling import post_value_of
from raftchat.server.core.actions.system_account import direct_room, encode_notice, sender_account
from raftchat.server.core.actions.writers import propose
from raftchat.server.core.http.problems import Problem, failed_post
from raftchat.server.core.services.faults import Postponed
from raftchat.server.core.services.services import Services, leads
from raftchat.server.core.services.translation import load_catalog_for
from raftchat.server.core.services.trusted_time import trusted_time
from raftchat.server.core.views.scheduled import LATE_MAX_HOURS
from raftchat.server.jobs.timer.notices import notice_of

log = logging.getLogger(__name__)

_LOOK_S = 1.0
_BATCH = 100
_LIMIT_AGE_MAX_MS = 3_600_000
"""While the log's time is ahead, a `Tick` renews the true time this often. "Send now" takes its time from there."""
_CLOCK_ERROR_MAX_MS = 86_400_000
"""A reminder's next occurrence is recomputed if the clock was more than this ahead. A smaller error skips no day."""
_ZONE_ERROR_MAX_MS = 3 * 3_600_000
"""How far the time zone data of two nodes may disagree. A reminder is not repeated within this time."""


class Timer:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._postponed = Postponed(services.faults, services.clock_s, "posting a scheduled message or reminder")

    async def run(self) -> None:
        """For one worker of each node. It outlasts damage to the table, as the cluster may need this node."""
        failure, wait_s = "", _LOOK_S
        while True:
            # What is due already could not be served, and is tried again at the usual pace.
            await asyncio.sleep(wait_s if 0 < wait_s < _LOOK_S else _LOOK_S)
            try:
                await self.serve()
                failure, wait_s = "", self._wait_s()
            except (Problem, LogError) as error:
                if repr(error) != failure:
                    why = error.code if isinstance(error, Problem) else error
                    log.warning("Scheduled messages and reminders wait: %s", why)
                failure, wait_s = repr(error), _LOOK_S

    def _now_ms(self) -> float:
        # The estimate of the log's time stands still while the machine is suspended.
        return max(self._services.replica.log_time_ms, self._services.time_ms())

    def _next_ms(self) -> float:
        state = self._services.replica.state
        return 0 if state.schedule.is_just_restored else min(state.schedule.rows.next_ms, state.status_ends.next_ms)

    def _wait_s(self) -> float:
        """Until the next thing is due. Only a leader has any."""
        return (self._next_ms() - self._now_ms()) / 1000 if leads(self._services) else _LOOK_S

    def _may_be_ahead(self) -> bool:
        """Whether the log's time is ahead of the wall clock, or was so at the last `Tick`."""
        services, state = self._services, self._services.replica.state
        return bool(state.clock) or state.applied_time_ms > services.time_ms() + services.config.clock_leap_max_ms

    def _has_work(self) -> bool:
        return self._wait_s() <= 0 or self._may_be_ahead() or bool(self._miscounted(int(self._now_ms())))

    def _miscounted(self, now_ms: int) -> list[Item]:
        """Repeating reminders whose next time was counted by a clock that was ahead."""
        found = self._services.replica.state.schedule.rows.counted_after(now_ms + _CLOCK_ERROR_MAX_MS)
        return list(islice((item for item in found if item.id not in self._postponed), _BATCH))

    async def serve(self) -> None:
        """All that is due. Raises the first failure of a batch, once its other items are served."""
        services = self._services
        while leads(self._services) and self._has_work() and await services.keeps_up():
            state, time = services.replica.state, await trusted_time(services)
            first_ms = min(state.schedule.rows.next_time_ms, state.status_ends.next_ms)
            # An item that is only slightly overdue, as after an election, is no sign of a wrong clock.
            if time.doubts(first_ms + services.config.clock_leap_max_ms):
                return
            now_ms = time.now_ms if time.is_log_ahead else int(self._now_ms())
            limit_ms = now_ms if time.is_log_ahead else 0
            if self._needs_tick(now_ms, limit_ms):
                await commit_change(services, Tick(limit_ms).command())
            for item in self._miscounted(now_ms):
                with self._postponed.on_error(item.id):
                    await self._plan(item, now_ms, now_ms, skips=True)
            due_ms = state.clock.due_ms(state.applied_time_ms)
            if time.is_log_ahead:
                due_ms = min(due_ms, now_ms)
            due = self._due(due_ms)
            for item in due:  # Beforehand, because a wait among the posts would change their order.
                await load_catalog_for(state, item.account)
            served = (self._repeat(item, now_ms) if item.repeats else self._serve(item, due_ms) for item in due)
            for failure in filter(None, await asyncio.gather(*served, return_exceptions=True)):
                raise failure
            if not any(state.schedule.rows.get(item.id) != item for item in due):
                return

    def _needs_tick(self, now_ms: int, limit_ms: int) -> bool:
        state = self._services.replica.state
        return (
            state.schedule.is_just_restored
            or state.status_ends.next_ms <= now_ms
            or abs(limit_ms - state.clock.limit_ms) > _LIMIT_AGE_MAX_MS
            or any(item.due_ms > state.clock.due_ms(state.applied_time_ms) for item in self._due(now_ms))
        )

    def _due(self, time_ms: int) -> list[Item]:
        due = self._services.replica.state.schedule.rows.due(time_ms)
        return list(islice((item for item in due if item.id not in self._postponed), _BATCH))

    async def _plan(self, item: Item, after_ms: int, now_ms: int, *, skips: bool) -> Item:
        """Commit a repeating reminder's first time after `after_ms`. Returns the item with that plan."""
        if self._waits(item) and (repeat := self._services.replica.state.schedule.rows.content(item.id).repeat):
            item = item._replace(next_ms=repeat.next_ms(after_ms), counted_ms=now_ms)
            await commit_change(self._services, Plan(item.id, item.changed_at, item.next_ms, now_ms, skips).command())
        return item

    async def _repeat(self, item: Item, now_ms: int) -> None:
        """Schedule a reminder's next occurrence after now, then post it. Missed occurrences give one post in all."""
        with self._postponed.on_error(item.id):
            if self._waits(item) and not item.failure and item.next_ms <= now_ms:
                after_ms = max(now_ms, item.at_ms + (_ZONE_ERROR_MAX_MS if item.counted_ms else 0))
                has_no_reader = item.is_reminder and self._services.replica.state.accounts.by_id[item.account].disabled
                item = await self._plan(item, after_ms, now_ms, skips=has_no_reader)
            await self._serve(item, now_ms)

    async def _serve(self, item: Item, now_ms: int) -> None:
        if not self._waits(item):
            return
        with self._postponed.on_error(item.id):
            if item.is_reminder or item.failure:
                await self._tell(item)
            elif code := await self._post_message(item, now_ms):
                await commit_change(self._services, Fail(item.id, item.changed_at, code).command())

    def _waits(self, item: Item) -> bool:
        return self._services.replica.state.schedule.rows.get(item.id) == item

    async def _post_message(self, item: Item, now_ms: int) -> str:
        """Returns the code of a final refusal, if there is one. Nothing waits before the post, so order is kept."""
        state = self._services.replica.state
        if item.at_ms < state.schedule.restored_ms and not item.repeats:
            return "restored"
        if item.at_ms + LATE_MAX_HOURS * 3_600_000 < now_ms and not item.repeats:
            return "too_late"
        try:
            try:
                key, value = item.key, post_value_of(self._services, item, present_content(state, item))
            except ThreadMoved as moved:
                key, value = moved.target, moved.value_at_target
            await self._post(item, key, value, principals.encode(principals.Kind.ACCOUNT, item.account))
        except Problem as problem:
            if problem.retryable or problem.code == "unreadable":
                raise
            return problem.code
        # A former leader's post was refused when it was applied.
        return "room_archived" if self._waits(item) else ""

    async def _tell(self, item: Item) -> None:
        sender = await sender_account(self._services)
        room = await direct_room(self._services, {sender.id, item.account})
        if self._waits(item):
            await self._post(item, room, encode_notice(sender, *notice_of(self._services, item)))

    async def _post(self, item: Item, room: bytes, value: bytes, principal: bytes = b"") -> None:
        """On return it is applied here. Raises Problem."""
        services = self._services
        # No client's key has a line feed.
        key = b"scheduled\n%d\n%d\n%b" % (item.id, item.changed_at, item.failure)
        outcome = await outcome_of(partial(propose, services, principal, key), Command(KIND_POST, room, value))
        if isinstance(outcome, Failure) and outcome is not Failure.KEY_REUSED:
            raise failed_post(outcome, keyed=True)
        if self._waits(item):
            await (services.wait_current() if isinstance(outcome, Failure) else services.wait_applied(outcome.id))

"""Enforces the retention policies on the leader: plans removals, proposes them, and waits until they are applied.

At most one plan is in flight, so each starts from the result of the last. `chat/retention/retention.py` makes the
plans, and `trusted_time.py` chooses their time. Expired sessions are revoked here too. They expire by log time, which
on an idle cluster might not advance until long after the next start.
"""

from __future__ import annotations

import logging
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import replace
from math import inf

from raftchat.chat.accounts import account_commands
from raftchat.chat.commands import Command, set_retention
from raftchat.chat.retention import retention
from raftchat.chat.retention.policy import KEEP_LEVEL, Policy
from raftchat.chat.retention.retention_clock import Doubt
from raftchat.chat.state import ChatState
from raftchat.config import Config
from raftchat.maintenance.interfaces import Clock, Counters, Files, HeldBack, LogOwner, LogView, Reader
from raftchat.maintenance.trusted_time import TrustedTime

log = logging.getLogger(__name__)

RECORD_OVERHEAD_BYTES = 64
NEW_ENTRIES_MAX = 10_000
"""A cluster with more entries no longer counts as new."""
NEW_MAX_MS = 86_400_000
"""A cluster with an older message no longer counts as new."""
FAULTY_PLANS_MAX = 2
"""After this many consecutive plans with read errors, the leader hands over: another node's log may be intact."""
HAND_OVER_INTERVAL_MS = 3_600_000
"""Minimum time between such handovers, because the other logs may be no better."""
LOOK_AT_ALL_SHARE = 10
"""Plans that examine all rooms may use one in this many milliseconds."""


def initial_policy(config: Config) -> Policy | None:
    """The policy that the flags give a new cluster, if any."""
    limits = {
        "max_age_ms": config.initial_max_age_ms,
        "max_messages": config.initial_max_messages,
        "max_bytes": config.initial_max_bytes,
        "max_rooms": config.initial_max_rooms,
        "empty_room_age_ms": config.initial_empty_room_age_ms,
    }
    given = {name: limit for name, limit in limits.items() if limit is not None}
    return Policy(by_owner=False, **given) if given else None


class Retention:
    def __init__(
        self,
        config: Config,
        time: TrustedTime,
        reader: Reader,
        files: Files,
        owner: LogOwner,
        clock: Clock,
        counters: Counters,
    ) -> None:
        self._config = config
        self._reader = reader
        self._faults = files.faults
        self._faulty_plans = 0
        """In a row."""
        self._handed_over_ms = -inf
        self._owner = owner
        self._clock = clock
        self._counters = counters
        self._time = time
        self._doubt: Doubt | None = None
        self._followed_index = 0
        """Other leaders' timestamps were checked up to this index."""
        self._is_old = False
        self._changes = dict(config.changed_limits)
        """Those of `Config.changed_limits` that still have to be made."""
        self._in_flight: tuple[int, int] | None = None
        """Last index and term of the proposal in flight."""
        self._look_at_all_ms = -inf
        """Earliest time of the next plan that examines all rooms."""
        self._leads = False
        self._next_ms = clock.monotonic_ms()

    @property
    def due_ms(self) -> float:
        """When the next plan is due; inf: no timer is needed."""
        return self._next_ms if self._leads and self._in_flight is None else inf

    def round(self, view: LogView, state: ChatState, *, crowded: bool = False) -> None:
        """`crowded`: see `Tables.is_crowded`. Each removed row is a change, unless it waits for the vacuum."""
        self._leads = view.leads
        self._forget_made_changes(state.policies.cluster or Policy())
        if not view.leads:
            self._time.stop_leading()
            self._counters.held_back = None
            self._follow(state)
        if self._in_flight is not None:
            last_index, term = self._in_flight
            if view.term != term or state.applied_index >= last_index:
                self._in_flight = None
        if not view.leads or self._in_flight is not None or self._clock.monotonic_ms() < self._next_ms:
            return
        self._next_ms = self._clock.monotonic_ms() + self._config.retention_interval_ms
        commands, more = ([], False) if crowded else self._commands(state)
        if not commands:
            self._end_session(state, view)
        elif self._propose(commands, view.term):
            self._counters.retention_plans += 1
            if more:
                self._next_ms = self._clock.monotonic_ms()

    def _follow(self, state: ChatState) -> None:
        """Compare the wall clock with the leader's timestamps, to detect a wrong clock before this node leads."""
        if state.applied_index == self._followed_index:
            return
        self._followed_index = state.applied_index
        doubt = self._time.follow(state.applied_time_ms)
        if self._doubt in (None, Doubt.AHEAD_OF_LEADER):
            self._log_doubt(doubt)

    def _propose(self, commands: list[Command], term: int) -> bool:
        first_index = self._owner.propose(commands)
        if first_index is None:
            return False
        self._in_flight = first_index + len(commands) - 1, term
        return True

    def _end_session(self, state: ChatState, view: LogView) -> None:
        """Revoke one expired session. The entry's timestamp ends all other expired sessions too.

        With a doubted clock, a sole member waits: its workers refuse such sessions by themselves, and a corrected clock
        brings them back. Other members learn the time only from the log.
        """
        now_ms = self._now_ms(state)
        if self._doubt in (Doubt.NOT_SETTLED, Doubt.WAS_QUIET):
            if view.members == 1:
                return
            now_ms = self._clock.wall_ms()
        session = state.accounts.expired_since(state.applied_time_ms, now_ms)
        if session is not None:
            self._propose([account_commands.revoke(session.account.id, [session.id])], view.term)

    def _unreadable(self, rooms: Mapping[bytes, Exception]) -> None:
        """Handle a plan's read errors. Keeping messages too long justifies a handover, but not stopping the node."""
        if not rooms:
            self._faulty_plans = 0
            return
        self._faulty_plans += 1
        if self._faulty_plans == 1:
            log.error(
                "Retention skips rooms with unreadable entries: %s",
                next(iter(rooms.values())),
                extra={"rooms": len(rooms)},
            )
        now_ms = self._clock.monotonic_ms()
        if self._faulty_plans >= FAULTY_PLANS_MAX and now_ms - self._handed_over_ms >= HAND_OVER_INTERVAL_MS:
            successor = self._owner.hand_over(self._config.election_timeout_ms)
            if successor:
                self._handed_over_ms = now_ms
                self._faulty_plans = 0
                log.error(
                    "Giving up leadership: the log has unreadable entries, which block retention",
                    extra={"to": successor},
                )

    def _commands(self, state: ChatState) -> tuple[list[Command], bool]:
        policies = state.policies
        if policies.are_paused and state.level < KEEP_LEVEL:
            return [], False
        if (changed := self._changed_policy(state)) is not None:
            log.info("Changing the retention policy by the options", extra={"policy": changed.to_json(cluster=True)})
            return [set_retention(b"", changed, keeps_pause=policies.are_paused)], True
        if policies.are_paused:
            return [], False
        initial = initial_policy(self._config)
        if initial is not None and not policies.cluster_was_set and self._is_new(state):
            log.info("Setting the cluster's first retention policy", extra={"policy": initial.to_json(cluster=True)})
            return [set_retention(b"", initial, if_unset=True)], True
        began_ms = self._clock.monotonic_ms()
        look_at_all = began_ms >= self._look_at_all_ms
        plan = retention.plan(
            state,
            self._reader,
            self._now_ms(state),
            cluster=policies.cluster,
            rooms=policies.rooms,
            record_size_max_bytes=self._config.record_size_max_bytes,
            rooms_max=self._config.retention_rooms_max,
            messages_max=self._config.retention_messages_max if state.table.runs else None,
            look_at_all=look_at_all,
            faults=self._faults,
        )
        if look_at_all and plan.more:
            took_ms = self._clock.monotonic_ms() - began_ms
            self._look_at_all_ms = began_ms + took_ms * LOOK_AT_ALL_SHARE
        self._unreadable(plan.unreadable)
        if plan.commands:
            removed = sum(room.removed for room in plan.rooms)
            log.info(
                "Retention removes messages",
                extra={"messages": plan.messages, "size_bytes": plan.bytes, "rooms_removed": removed},
            )
        return self._first_batch(plan.commands, plan.more)

    def _forget_made_changes(self, present: Policy) -> None:
        """Also as a follower, which would otherwise repeat a change when it leads, and undo a later decision."""
        self._changes = {
            field: before
            for field, before in self._changes.items()
            if getattr(present, field) != getattr(self._config, f"initial_{field}")
        }

    def _changed_policy(self, state: ChatState) -> Policy | None:
        """Return the policy with the options that changed at this start. A limit that was set since then stays.

        It must remove no message at once. The start has checked that, but perhaps long ago, or with an outdated log.
        """
        present = state.policies.cluster or Policy()
        self._changes = {field: before for field, before in self._changes.items() if getattr(present, field) == before}
        if not self._changes:
            return None
        limits = {field: getattr(self._config, f"initial_{field}") for field in self._changes}
        wanted = replace(present, **limits)
        now_ms = max(self._clock.wall_ms(), state.applied_time_ms)
        with suppress(*self._faults):
            if not retention.lost_by(state, self._reader, now_ms, wanted, self._config.record_size_max_bytes):
                return wanted
        log.warning("The changed retention options could remove messages, and are ignored; PUT /retention sets them")
        self._changes = {}
        return None

    def _is_new(self, state: ChatState) -> bool:
        """Whether the initial policy may still be set. In an older cluster, one node's flag could erase the history."""
        if self._is_old:
            return False
        oldest = min((room.first_id for room in state.rooms.values() if room.count), default=0)
        now_ms = max(self._clock.wall_ms(), state.applied_time_ms)
        try:
            posted_ms = self._reader.entries(oldest, oldest)[0].time_ms if oldest else now_ms
        except self._faults:
            posted_ms = 0
        self._is_old = state.applied_index > NEW_ENTRIES_MAX or now_ms - posted_ms > NEW_MAX_MS
        if self._is_old:
            log.warning(
                "This cluster is not new and has no policy: the initial retention options are ignored; "
                "PUT /retention sets one"
            )
        return not self._is_old

    def _first_batch(self, commands: list[Command], more: bool) -> tuple[list[Command], bool]:
        """The commands that fit into one proposal batch. The rest will be planned again."""
        size_bytes = 0
        for count, command in enumerate(commands):
            size_bytes += len(command.key) + len(command.value) + RECORD_OVERHEAD_BYTES
            if count and size_bytes > self._config.proposal_batch_max_bytes:
                return commands[:count], True
        return commands, more

    def _now_ms(self, state: ChatState) -> int:
        now_ms, doubt, settling = self._time.read(state.applied_time_ms)
        self._counters.held_back = None if doubt is None else HeldBack(doubt.value, settling[1] if settling else None)
        self._log_doubt(doubt)
        return now_ms

    def _log_doubt(self, doubt: Doubt | None) -> None:
        if doubt is self._doubt:
            return
        self._doubt = doubt
        if doubt is None:
            log.info("Retention: the wall clock is trusted again")
        else:
            level = logging.INFO if doubt is Doubt.WAS_QUIET else logging.WARNING
            log.log(level, "Retention: %s", doubt.value, extra={"wall_ms": self._clock.wall_ms()})

"""The roster of each room's call: its participants. Every worker of every node builds all rosters from signals.

Browsers send heartbeats, and a participant expires without them. So lost signals and killed nodes need no handling of
their own. All workers apply the same rules, and so converge without a leader: the first eight to join are admitted,
and an account's latest join replaces its earlier one.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable
from dataclasses import dataclass, field

from raftchat.chat.accounts.accounts import Account
from raftchat.server.core.calls.participants import Participant, is_ahead, participant_of, refusal_of
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.services import Services

PARTICIPANTS_MAX = 8
REPEAT_S = 2
EXPIRY_S = 8
RING_S = 45
RETURN_S = 30
"""How long a call waits for expired participants. They may still be talking while their node is down."""
_TOMBSTONE_S = 60
_FAILURES_MAX = 100

declare("call_full", Kind(409, False, f"A call has at most {PARTICIPANTS_MAX} people, and this one is full."))
declare("moved", Kind(409, False, "This account has joined a call in another tab, or on another device."))


@dataclass(eq=False, slots=True)
class Call:
    key: bytes
    started_ms: int
    heard_ms: int
    """When somebody was last known to be in it."""
    began_index: int
    """A log index that was applied when the call began. Its line has a higher ID, and earlier calls' lines do not."""
    participants: dict[str, Participant] = field(default_factory=dict)
    """By ID."""
    accounts: dict[int, None] = field(default_factory=dict)
    """All who have taken part, in order."""
    declined: set[int] = field(default_factory=set)
    silent: dict[int, tuple[float, Participant]] = field(default_factory=dict)
    """By account: when a participant expired without having left, and the participant."""
    is_ringing: bool = False
    is_resumed: bool = False
    """The call began before this worker started, so `accounts` may be incomplete."""
    is_over: bool = False
    has_timed_out: bool = False
    """The call is over because all heartbeats stopped. The cause may be that this node is partitioned."""

    def in_order(self) -> list[str]:
        return sorted(self.participants, key=lambda id: _rank(id, self.participants[id]))


def not_in_call() -> Problem:
    return Problem("token_invalid", "This login is not in that call.")


def _rank(id: str, participant: Participant) -> tuple[int, str]:
    return participant.joined_ms, id


class Rosters(Feature):
    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self.calls: dict[bytes, Call] = {}
        """By room key. A call without participants is waiting for silent ones."""
        self.participants: dict[str, Participant] = {}
        """Of all calls, by ID."""
        self.failures_ms: deque[int] = deque(maxlen=_FAILURES_MAX)
        """When participants last reported that they could not connect, under the present settings."""
        self.on_change: list[Callable[[Call], None]] = []
        self.on_refusal: Callable[[str, Problem], None] = lambda id, problem: None
        self._since_s = services.clock_s()
        self._heard_s: dict[str, float] = {}
        self._of_account: dict[int, str] = {}
        self._tombstones: dict[str, tuple[float, Problem]] = {}
        """By ID: when and why it ended. So neither a late signal nor a tab that was offline brings it back."""
        services.signals.on("in call", self._on_heartbeat, str)
        services.signals.on("left call", self._on_leave, str)
        services.signals.on("moved call", self._on_move, str)
        services.signals.on("declined call", self._on_decline, str, int)
        services.signals.on("call answers", self._on_answers, str, int, list, list)
        services.signals.on("failed call", lambda: self.failures_ms.append(services.time_ms()))

    # Clients' requests, broadcast to all workers. The caller has authorized them.

    def heartbeat(self, id: str) -> None:
        self._services.signals.send("in call", id)

    def leave(self, id: str) -> None:
        self._services.signals.send("left call", id)

    def decline(self, key: bytes, account: int) -> None:
        self._services.signals.send("declined call", key.decode(), account)

    def report_failure(self) -> None:
        self._services.counters.call_connections_failed += 1
        self._services.signals.send("failed call")

    # Queries

    def joining_ms(self, account: int, key: bytes) -> int:
        """The timestamp for a new join. Despite clock skew, it is later than all joins that it is ranked against."""
        call, own = self.calls.get(key), self.participants.get(self._of_account.get(account, ""))
        earlier = [call.heard_ms, *(each.joined_ms for each in call.participants.values())] if call else []
        return max(self._services.time_ms(), max([*earlier, own.joined_ms if own else 0]) + 1)

    def ringing(self, call: Call) -> list[Account]:
        """The people of a direct room who have yet to answer."""
        state = self._services.replica.state
        people = state.directs.people.get(call.key, ()) if call.is_ringing and call.participants else ()
        waiting = (state.accounts.by_id.get(id) for id in people if id not in call.accounts and id not in call.declined)
        return [account for account in waiting if account is not None and not account.disabled]

    def must_drop(self, id: str, key: bytes) -> bool:
        """Whether the others in this room's call must disconnect from a peer. Missing heartbeats are no reason."""
        participant = self.participants.get(id) or participant_of(self._services, id)
        if participant is None or participant.key != key or id in self._tombstones:
            return True
        return not is_ahead(self._services, participant) and self.refusal(id, participant) is not None

    def refusal(self, id: str, participant: Participant) -> Problem | None:
        """Return why a participant is not admitted, or None."""
        if id in self._tombstones:
            return self._tombstones[id][1]
        if (refusal := refusal_of(self._services, participant)) is not None or id in self.participants:
            return refusal
        rank, own = _rank(id, participant), self._of_account.get(participant.account)
        if own is not None and _rank(own, self.participants[own]) > rank:
            return Problem("moved")
        others = self.calls[participant.key].participants if participant.key in self.calls else {}
        if sum(each != own and _rank(each, other) < rank for each, other in others.items()) >= PARTICIPANTS_MAX:
            return Problem("call_full")
        return None

    # Signal handlers and timeouts

    def _on_heartbeat(self, id: str) -> None:
        services = self._services
        if id not in self.participants:
            if (participant := participant_of(services, id)) is None:
                return
            if (refusal := self.refusal(id, participant)) is not None:
                if not is_ahead(services, participant):
                    self.on_refusal(id, refusal)
                if refusal.code == "moved" and id in self._tombstones:  # Its own worker has missed the later join.
                    services.signals.send("moved call", id)
                return
            self._add(id, participant)
        self._heard_s[id] = services.clock_s()
        self.calls[self.participants[id].key].heard_ms = services.time_ms()

    def _add(self, id: str, participant: Participant) -> None:
        key, now_ms, replica = participant.key, self._services.time_ms(), self._services.replica
        call, is_direct = self.calls.get(key), key in replica.state.directs.people
        index = participant.applied_index if participant.epoch == replica.epoch else 0
        if is_direct and call is not None and not call.participants and participant.joined_ms > call.heard_ms:
            self._end(call)  # Whoever calls now must ring, although the last call still waits for somebody.
            call = None
        if call is None:
            call = self.calls[key] = Call(key, participant.joined_ms, now_ms, index)
        self.participants[id] = call.participants[id] = participant
        self._heard_s[id] = self._services.clock_s()
        call.started_ms = min(call.started_ms, participant.joined_ms)
        call.began_index = min(call.began_index, index)
        call.is_resumed |= now_ms - participant.joined_ms > (self._services.clock_s() - self._since_s) * 1000
        call.is_ringing = self._rings(call)
        call.accounts[participant.account] = None
        call.declined.discard(participant.account)
        call.silent.pop(participant.account, None)
        earlier = self._of_account.get(participant.account)
        if earlier is not None and (left := self._expel(earlier, Problem("moved"))) is not call:
            self._changed(left)
        self._of_account[participant.account] = id
        if len(call.participants) > PARTICIPANTS_MAX:
            self._expel(call.in_order()[-1], Problem("call_full"))
        self._changed(call)

    def _on_leave(self, id: str) -> None:
        self._tombstones[id] = self._services.clock_s(), not_in_call()
        participant = self.participants.get(id) or participant_of(self._services, id)
        if participant is None or (call := self.calls.get(participant.key)) is None:
            return
        if id in self.participants:
            self._remove(id)
        elif call.silent.pop(participant.account, None) is None:
            return
        call.heard_ms = self._services.time_ms()
        self._changed(call)

    def _on_move(self, id: str) -> None:
        if id in self.participants:
            self._changed(self._expel(id, Problem("moved")))

    def _on_decline(self, room: str, account: int) -> None:
        call = self.calls.get(room.encode())
        if call is not None and any(each.id == account for each in self.ringing(call)):
            call.declined.add(account)
            self._changed(call)

    def _on_answers(self, room: str, started_ms: int, accounts: list[int], declined: list[int]) -> None:
        call = self.calls.get(room.encode())
        if call is None or call.started_ms != started_ms:  # The sender may have missed the end of an earlier call.
            return
        before = self.ringing(call)
        call.accounts |= dict.fromkeys(accounts)
        call.declined = call.declined.union(declined).difference(call.accounts)
        if self.ringing(call) != before:
            self._changed(call)

    def tick(self) -> None:
        services, now_s = self._services, self._services.clock_s()
        self._tombstones = {id: each for id, each in self._tombstones.items() if each[0] > now_s - _TOMBSTONE_S}
        # Each call is announced once, also if a dead node makes all its participants expire.
        changed = set()
        for id, participant in list(self.participants.items()):
            if (refusal := self._final_refusal(participant)) is not None:
                changed.add(self._expel(id, refusal))
            elif self._heard_s[id] <= now_s - EXPIRY_S:
                changed.add(call := self._remove(id))
                call.silent[participant.account] = now_s, participant
        for call in list(self.calls.values()):
            for account, (since_s, participant) in list(call.silent.items()):
                if since_s <= now_s - RETURN_S or self._final_refusal(participant) is not None:
                    del call.silent[account]
            if call.is_ringing and not self._rings(call):
                call.is_ringing = False
                changed.add(call)
            if call in changed:
                self._changed(call)
            elif not (call.participants or call.silent):
                call.has_timed_out = True
                self._end(call)
            # Declines and past joins have no heartbeat, so they are rebroadcast for workers that missed them.
            if call.is_ringing and call.participants and (call.declined or len(call.accounts) > len(call.participants)):
                answers = list(call.accounts), list(call.declined)
                services.signals.send("call answers", call.key.decode(), call.started_ms, *answers)

    def _final_refusal(self, participant: Participant) -> Problem | None:
        return None if is_ahead(self._services, participant) else refusal_of(self._services, participant)

    def _rings(self, call: Call) -> bool:
        is_direct = call.key in self._services.replica.state.directs.people
        return is_direct and self._services.time_ms() < call.started_ms + RING_S * 1000

    def _expel(self, id: str, refusal: Problem) -> Call:
        """Remove a participant and tell it why. Returns its call, whose change the caller must announce."""
        call = self._remove(id)
        if refusal.code != "call_full":  # This worker may have missed that somebody left.
            self._tombstones[id] = self._services.clock_s(), refusal.with_traceback(None)
        self.on_refusal(id, refusal)
        return call

    def _remove(self, id: str) -> Call:
        participant = self.participants.pop(id)
        call = self.calls[participant.key]
        del self._heard_s[id], self._of_account[participant.account], call.participants[id]
        return call

    def _changed(self, call: Call) -> None:
        if not (call.participants or call.silent):
            self._end(call)
        for listener in self.on_change:
            listener(call)

    def _end(self, call: Call) -> None:
        call.is_over = True
        del self.calls[call.key]

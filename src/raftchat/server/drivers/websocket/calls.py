"""The feed of built-in calls: tells sockets who is in a call, and serves those that take part.

This feed is not in `server/core/feeds/`, because it imports `server/core/calls/`, which is a higher layer.
"""

from __future__ import annotations

from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass, field
from math import inf

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.accounts.externals import ExternalChanged
from raftchat.chat.rate_limit import RateLimit
from raftchat.chat.rooms.access import AccessChanged
from raftchat.chat.rooms.my_rooms import RecordChanged
from raftchat.chat.team.calls import CallsChanged
from raftchat.server.core.actions.auto_join import Joining
from raftchat.server.core.calls.ice_servers import ice_servers, relay_secret
from raftchat.server.core.calls.participants import Participant, admit_participant, is_ahead, participant_of, refusal_of
from raftchat.server.core.calls.rosters import Call, Rosters, not_in_call
from raftchat.server.core.calls.view import shown_call
from raftchat.server.core.feeds.feed import AccountFeed, Subscription
from raftchat.server.core.feeds.focus import FocusFeed
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.services.applying.applied import Slice
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.visibility import is_external
from raftchat.server.drivers.websocket import call_frames

_JOINS_PER_S, _JOINS_BURST = 0.2, 10
"""Each join may ring, and post a line."""
_FAILURES_PER_S, _FAILURES_BURST = 1 / 60, 7

declare(
    "signal_too_long",
    Kind(413, False, "A call's signal has at most {max_bytes:,} bytes.", max_bytes=call_frames.SIGNAL_MAX_BYTES),
)
declare("too_many_signals", Kind(429, True, "This account sends too many frames about calls."))


@dataclass(eq=False, slots=True)
class _LocalParticipant:
    """A participant whose socket is at this worker."""

    id: str
    participant: Participant
    subscription: Subscription
    peers: list[str] = field(default_factory=list)
    renew_at_s: float = -inf
    has_secret: bool = False
    """Whether its last `CallJoined` had credentials. A node may learn a new secret after the entry that names it."""


class BuiltInCallsFeed(AccountFeed):
    flag, frames, takes = "built_in_calls", call_frames.FROM_NODE, call_frames.FROM_CLIENT
    note = "With `focus`, `Call` begins only for rooms that the socket gets, and for the account's own call."
    events = (CallsChanged, AccessChanged, ExternalChanged, RecordChanged)

    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._rosters = Rosters.of(services)
        self._rosters.on_change.append(self._announce)
        self._rosters.on_refusal = self._on_refusal
        FocusFeed.of(services).on_missed.append(self._introduce)
        self._informed: dict[bytes, set[Subscription]] = {}
        """By room key: the sockets that have its call's list. They get each change, so that none keeps an old one."""
        self._by_id: dict[str, _LocalParticipant] = {}
        self._by_socket: dict[Subscription, _LocalParticipant] = {}
        self._signal_limit = RateLimit(call_frames.SIGNALS_PER_S, call_frames.SIGNALS_BURST)
        self._join_limit = RateLimit(_JOINS_PER_S, _JOINS_BURST)
        self._failure_limit = RateLimit(_FAILURES_PER_S, _FAILURES_BURST)
        services.signals.on("call signal", self._deliver, str, str, str)

    # Who is in a call

    def logged_in(self, subscription: Subscription, session: Session) -> None:
        super().logged_in(subscription, session)
        for key in self._rosters.calls:
            self._introduce(subscription, key)

    def applied(self, applied: Slice) -> None:
        if applied.events(CallsChanged):
            self._rosters.failures_ms.clear()
            for each in self._by_id.values():
                each.renew_at_s = -inf
        # Somebody may have gained access to a room, or joined it.
        calls, private = self._rosters.calls, self._services.replica.state.access.rooms
        for change in applied.events(AccessChanged):
            if change.key in calls:
                self._announce(calls[change.key], change.accounts if change.key in private else ())
        if externals := {change.account for change in applied.events(ExternalChanged)}:
            for call in list(calls.values()):
                self._announce(call, externals)
        for key, account in applied.events(RecordChanged):
            if key in calls and key not in private:
                for subscription in list(self._by_account.get(account or 0, ())):
                    with self.serving([subscription]):
                        self._introduce(subscription, key)

    def _introduce(self, to: Subscription, key: bytes) -> None:
        """Send the list of a room's call, unless the socket has it or does not need it."""
        call, session = self._rosters.calls.get(key), self._by_account.get(self._account_of.get(to, 0), {}).get(to)
        if call is None or not call.participants or session is None or to in self._informed.get(key, ()):
            return
        if self._needs(to, session, call) and self._may_know(to, session, key):
            self._informed.setdefault(key, set()).add(to)
            to.send(call_frames.CallFrame(key.decode(), shown_call(self._services, call)))

    def _announce(self, call: Call, only_to: Iterable[int] = ()) -> None:
        key, services = call.key, self._services
        informed = self._informed.setdefault(key, set()) if call.participants else self._informed.pop(key, set())
        with self.serving_room(key):
            data = call_frames.CallFrame(key.decode(), shown_call(services, call)).encoded()
            private = services.replica.state.access.rooms.get(key)
            for account in list(only_to or (self._by_account if private is None else private.members)):
                for each, session in list(self._by_account.get(account, {}).items()):
                    if (each in informed or self._needs(each, session, call)) and self._may_know(each, session, key):
                        informed.add(each)
                        each.socket.write(data)

    def _needs(self, subscription: Subscription, session: Session, call: Call) -> bool:
        """Whether the socket gets this call's changes. Sending all public calls to all pages would cost too much."""
        is_reader = self._services.focuses.gets(subscription.socket, call.key)
        return is_reader or session.account.id in call.accounts or is_external(session)

    def _may_know(self, subscription: Subscription, session: Session, key: bytes) -> bool:
        return subscription.watches(key) and self._services.visibility.sees(session, key)

    # A client's frames

    def received(self, subscription: Subscription, frame: Frame) -> None:
        session = None if subscription.login.revoked else subscription.login.session
        try:
            if isinstance(frame, call_frames.JoinCallRequest):
                self._join(subscription, session, frame.join_call.room_name)
            elif session is not None:
                self._dispatch(subscription, session, frame)
        except Problem as problem:
            subscription.send(call_frames.CallRefusedFrame(call_frames.CallRefusal(problem.code, problem.detail)))

    def _dispatch(self, subscription: Subscription, session: Session, frame: Frame) -> None:
        """Rate-limit and handle any frame but `JoinCall`. Raises Problem."""
        services, account, own = self._services, session.account.id, self._by_socket.get(subscription)
        size = len(frame.call_signal.data.encode()) if isinstance(frame, call_frames.CallSignalRequest) else 0
        if size > call_frames.SIGNAL_MAX_BYTES:
            raise Problem("signal_too_long")
        # Counted apart, so that a burst of signals cannot get the sender's heartbeats refused.
        bucket = account, isinstance(frame, call_frames.CallSignalRequest)
        if self._signal_limit.take(bucket, services.clock_s(), max(1, size / call_frames.SIGNAL_COST_BYTES)):
            raise Problem("too_many_signals")
        match frame:
            case call_frames.InCallRequest(in_call=heartbeat):
                self._on_heartbeat(subscription, session, heartbeat)
            case call_frames.CallSignalRequest(call_signal=signal) if own is not None:
                services.signals.send("call signal", own.id, signal.to, signal.data)
            case call_frames.LeaveCallRequest(leave_call=given):
                if (participant := participant_of(services, given.id)) and participant.belongs_to(session):
                    self._forget(self._by_id.get(given.id))
                    self._rosters.leave(given.id)
            case call_frames.DeclineCallRequest(decline_call=room):
                if not session.read_only and services.visibility.sees(session, key := room.room_name.encode()):
                    self._rosters.decline(key, account)
            case call_frames.CallFailedRequest() if own and not self._failure_limit.take(account, services.clock_s()):
                self._rosters.report_failure()

    def _join(self, subscription: Subscription, session: Session | None, room: str) -> None:
        services = self._services
        try:
            if session is None:
                raise Problem("login_required")
            if self._join_limit.take(session.account.id, services.clock_s()):
                raise Problem("too_many_posts", "You have joined too many calls. Wait a few seconds.")
            id = admit_participant(services, session, room, self._rosters.joining_ms(session.account.id, room.encode()))
            participant = participant_of(services, id)
            assert participant is not None
            if (refusal := self._rosters.refusal(id, participant)) is not None:
                raise refusal
            self._send_admission(own := _LocalParticipant(id, participant, subscription))
        except Problem as problem:
            subscription.send(_left(room, "", problem))
            return
        self._register(own)
        Joining.of(services).join_to_post(session, participant.key)
        services.counters.calls_joined += 1
        self._rosters.heartbeat(id)

    def _on_heartbeat(self, subscription: Subscription, session: Session, heartbeat: call_frames.CallHeartbeat) -> None:
        services, id = self._services, heartbeat.id
        if (own := self._by_socket.get(subscription)) is None or own.id != id:
            if not services.replica.state.built_in_calls.key:
                return  # This worker has yet to apply the entry that turned calls on.
            if (participant := participant_of(services, id)) is None or not participant.belongs_to(session):
                subscription.send(_left("", id, not_in_call()))
                return
            if (refusal := self._rosters.refusal(id, participant)) is not None:
                if not is_ahead(services, participant):
                    subscription.send(_left(participant.room, id, refusal))
                return
            # An old ID can begin a call as a join does. The next heartbeat retries, so this one needs no answer.
            if id not in self._rosters.participants and self._join_limit.take(participant.account, services.clock_s()):
                return
            self._register(own := _LocalParticipant(id, participant, subscription))
            self._renew(own)
        own.peers = heartbeat.peers
        self._rosters.heartbeat(id)
        self._drop_peers(own)

    def _register(self, new: _LocalParticipant) -> None:
        self._forget(self._by_id.get(new.id))
        if (earlier := self._by_socket.get(new.subscription)) is not None:
            self._on_refusal(earlier.id, Problem("moved"))
        self._by_id[new.id] = self._by_socket[new.subscription] = new

    def _send_admission(self, to: _LocalParticipant) -> None:
        """Send `CallJoined` with fresh TURN credentials. Raises Problem."""
        services = self._services
        servers = ice_servers(services, to.participant.account)
        is_relay_only = services.replica.state.built_in_calls.settings.is_relay_only
        if to.participant.is_relay_only and not is_relay_only and is_ahead(services, to.participant):
            raise Problem("call_relay_missing")  # With the earlier settings, its peers would learn its address.
        to.subscription.send(
            call_frames.CallJoinedFrame(call_frames.Admission(to.participant.room, to.id, servers, is_relay_only))
        )
        to.renew_at_s, to.has_secret = services.clock_s() + call_frames.RENEWAL_S, relay_secret(services) is not None

    # For the participants at this worker

    def _deliver(self, sender_id: str, receiver_id: str, data: str) -> None:
        services, listed = self._services, self._rosters.participants
        if (to := self._by_id.get(receiver_id)) is None or receiver_id not in listed:
            return
        if (sender := listed.get(sender_id)) is None or sender.room != to.participant.room:
            return
        if refusal_of(services, sender) is None and refusal_of(services, to.participant) is None:
            name = services.replica.state.accounts.by_id[sender.account].name
            to.subscription.send(call_frames.CallSignalledFrame(call_frames.IncomingSignal(sender_id, name, data)))

    def tick(self) -> None:
        services = self._services
        for each in list(self._by_id.values()):
            with self.serving([each.subscription]):
                if (refusal := refusal_of(services, each.participant)) is None:
                    self._drop_peers(each)
                    self._renew(each)
                elif not is_ahead(services, each.participant):
                    self._on_refusal(each.id, refusal)

    def _renew(self, of: _LocalParticipant) -> None:
        if self._services.clock_s() >= of.renew_at_s or (not of.has_secret and relay_secret(self._services)):
            with suppress(Problem):  # It is tried again until this node has the settings and the secret.
                self._send_admission(of)

    def _drop_peers(self, of: _LocalParticipant) -> None:
        if dropped := [id for id in of.peers if self._rosters.must_drop(id, of.participant.key)]:
            of.peers = [id for id in of.peers if id not in dropped]
            of.subscription.send(call_frames.CallDroppedFrame(call_frames.DroppedPeers(dropped)))

    def _on_refusal(self, id: str, problem: Problem) -> None:
        if (refused := self._by_id.get(id)) is not None:
            self._forget(refused)
            refused.subscription.send(_left(refused.participant.room, id, problem))

    def closed(self, subscription: Subscription) -> None:
        """The socket's participant stays in the roster until it expires: it may reconnect to another node."""
        super().closed(subscription)
        for informed in self._informed.values():
            informed.discard(subscription)
        self._forget(self._by_socket.get(subscription))

    def _forget(self, local: _LocalParticipant | None) -> None:
        if local is not None:
            del self._by_id[local.id], self._by_socket[local.subscription]


def _left(room: str, id: str, problem: Problem) -> Frame:
    return call_frames.CallLeftFrame(call_frames.CallEnd(room, id, problem.code, problem.detail))

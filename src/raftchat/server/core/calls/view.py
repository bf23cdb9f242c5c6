"""A room's call as clients see it."""

from __future__ import annotations

from typing import Annotated

from msgspec import UNSET, UnsetType

from raftchat.common.units import rfc3339
from raftchat.server.core.calls.rosters import RING_S, Call, Rosters
from raftchat.server.core.http import api
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services


class CallParticipant(Shape):
    id: str
    user: str


class RoomCall(Shape):
    participants: Annotated[list[CallParticipant], Rule("In the order of joining. Empty: there is no call.")]
    ringing: Annotated[list[str], Rule(f"In a direct room, for {RING_S} s: who has neither joined nor declined.")]
    declined: list[str]
    started_at: api.Time | UnsetType = UNSET


def shown_call(services: Services, call: Call | None) -> RoomCall:
    if call is None or not call.participants:
        return RoomCall([], [], [])
    accounts = services.replica.state.accounts.by_id
    listed = ((id, accounts.get(call.participants[id].account)) for id in call.in_order())
    return RoomCall(
        [CallParticipant(id, account.name) for id, account in listed if account],
        [account.name for account in Rosters.of(services).ringing(call)],
        [accounts[id].name for id in sorted(call.declined) if id in accounts],
        rfc3339(call.started_ms).decode(),
    )

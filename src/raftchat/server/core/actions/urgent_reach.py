"""What the writer of an urgent message learns of each person that it is for."""

from __future__ import annotations

from typing import Literal

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.attention.rule import is_quiet
from raftchat.chat.messages.message import Members
from raftchat.chat.urgent.messages import Addressee, UrgentMessage, refuses
from raftchat.server.core.actions.urgent import origin_of
from raftchat.server.core.feeds.urgent import UrgentFeed
from raftchat.server.core.services.services import Services

Obstacle = Literal["refuses", "limit", "no_device"]
Reach = Literal["seen", "ringing", "unseen", "refuses", "limit", "no_device"]
MEANINGS: dict[Reach, str] = {
    "seen": "has read it",
    "ringing": "is being rung",
    "unseen": "has not read it, and is rung no longer",
    "refuses": "refuses urgent messages from this writer",
    "limit": "was rung too often",
    "no_device": "has neither a device that gets pushes nor an open page that can make a sound",
}


def obstacle(services: Services, account: int, writer: int, *, is_program: bool) -> Obstacle | None:
    """Return why a new urgent message of this writer would not ring the account, or None. See `Origin.counted_for`."""
    state, now_ms = services.replica.state, services.replica.log_time_ms
    if refuses(state, account, is_program=is_program):
        return "refuses"
    quiet = is_quiet(state, account, services.time_ms())
    if not state.urgent.is_within_limit(account, writer, now_ms, is_quiet=quiet):
        return "limit"
    devices = state.push.of.get(account, ()) if state.push.is_on else ()
    # A device whose last push failed may well miss this one too.
    has_device = any(state.push.is_live(state, each, now_ms) and not each.error for each in devices)
    return None if has_device or UrgentFeed.of(services).is_audible(account) else "no_device"


def reach_of(services: Services, message: UrgentMessage, person: Addressee) -> Reach:
    if message.is_seen_by(services.replica.state, person):
        return "seen"
    if not message.may_ring:
        return "limit"
    found = obstacle(services, person.account, message.counted_for, is_program=message.is_program)
    if services.replica.log_time_ms < message.ends_ms:
        return found or "ringing"
    if found in (None, "limit"):  # The limit may have begun or ended since.
        return "unseen" if person.rings else "limit"
    return found


def not_rung(services: Services, session: Session | None, room: bytes, members: Members) -> dict[str, Obstacle]:
    """Return by name those whom a checked post with these members is for, and will not ring."""
    state, origin = services.replica.state, origin_of(services, session, members) if "Urgent" in members else None
    if origin is None:
        return {}
    return {
        state.accounts.by_id[account].name: found
        for account in origin.addressees(state, room, members)
        if (found := obstacle(services, account, origin.counted_for(state), is_program=origin.is_program))
    }

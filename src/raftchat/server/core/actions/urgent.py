"""The checks of an urgent post. The log applies the same limits again (`chat/urgent/`), but can only keep it silent."""

from __future__ import annotations

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.messages.message import Members
from raftchat.chat.migrations import rules
from raftchat.chat.urgent.limits import HOUR_MS, NIGHT_MS, PEOPLE_MAX, PER_HOUR_MAX, REACH_MAX, sending_refusal
from raftchat.chat.urgent.messages import Origin
from raftchat.server.core.http.problems import Kind, Problem, declare, upgrade_pending
from raftchat.server.core.services.services import Services

declare("urgent_forbidden", Kind(403, False, "Guests and external people cannot send urgent messages."))
declare(
    "urgent_for_nobody",
    Kind(422, False, "An urgent message needs a direct room, or a mention of a person or group there. Not @all."),
)
declare("urgent_for_too_many", Kind(422, False, "An urgent message can ring at most {max} people.", max=PEOPLE_MAX))
declare(
    "urgent_too_often",
    Kind(409, False, "You can send {max} urgent messages an hour. Send this one as a usual one.", max=PER_HOUR_MAX),
)
declare(
    "urgent_too_wide",
    Kind(
        409,
        False,
        f"The urgent messages of one writer, or in one room, can ring {{max}} people in {NIGHT_MS // HOUR_MS} hours.",
        max=REACH_MAX,
    ),
)
declare("urgent_not_scheduled", Kind(422, False, "An urgent message cannot be sent later."))


def origin_of(services: Services, session: Session | None, members: Members) -> Origin | None:
    """Return the writer of a post with these members, or None if that may send nothing urgent."""
    if session is not None:
        return None if session.account.is_external else Origin.of_session(session, members)
    hook = services.replica.state.hooks.by_id.get(members.get("Hook", {}).get("ID"))
    return None if hook is None else Origin.of_hook(hook)


def urgent_refusal(services: Services, session: Session | None, room: bytes, members: Members) -> Problem | None:
    """Return why a post with these members cannot be urgent, or None."""
    state = services.replica.state
    if not rules.URGENT_MESSAGES.holds(state):
        return upgrade_pending()
    if (origin := origin_of(services, session, members)) is None:
        return Problem("urgent_forbidden")
    if not (people := origin.addressees(state, room, members)):
        return Problem("urgent_for_nobody")
    if len(people) > PEOPLE_MAX:
        return Problem("urgent_for_too_many")
    code = sending_refusal(state.urgent.sent, origin.sent(state, room, people, int(services.replica.log_time_ms)))
    return None if code is None else Problem(code)

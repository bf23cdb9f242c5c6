"""Makes a hook's critical alerts urgent for its group. An alert is always posted, whatever keeps it from ringing."""

from __future__ import annotations

from contextlib import suppress
from typing import NamedTuple

import orjson
import xxhash
from msgspec.structs import replace

from raftchat.chat.conversation.mentions import fitting
from raftchat.chat.hooks.registry import Hook
from raftchat.chat.urgent.alerts import ALERTS_MAX, NOT_URGENT, AlertsRang
from raftchat.chat.urgent.limits import PEOPLE_MAX
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.actions.message_fields import mention_members
from raftchat.server.core.actions.new_post import Draft
from raftchat.server.core.actions.urgent import urgent_refusal
from raftchat.server.core.actions.urgent_reach import not_rung
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.hooks.formats.alertmanager import critical_alerts
from raftchat.slack_text.mrkdwn import Part

_WHY_REFUSED = {"urgent_for_nobody": "no_group", "urgent_for_too_many": "large_group"}


class Escalation(NamedTuple):
    draft: Draft
    remark: str = ""
    """What the hook's log adds to the request's format and event."""
    alerts: tuple[int, ...] = ()
    """The hashes of the alerts that ring."""


def escalated(services: Services, hook: Hook, payload: Part, draft: Draft) -> Escalation:
    """Return the draft of a hook's post, made urgent if the payload has a critical alert that has not rung lately.

    A critical alert that cannot be urgent says why in `NotUrgent`, and mentions the group like a usual message.
    """
    if not hook.urgent_for:
        return Escalation(draft, ", not urgent: the hook has no group" if payload.get("Urgent") is True else "")
    # A script says `"Urgent": true`, and its alert is known by its text.
    if not (alerts := [draft.text] if payload.get("Urgent") is True else critical_alerts(payload)[:ALERTS_MAX]):
        return Escalation(draft)
    state = services.replica.state
    group = state.groups.named(hook.urgent_for)
    people = (state.accounts.by_id[id] for id in sorted(group.accounts if group else ()))
    names = [each.name for each in people if not each.disabled and state.may_read(each.id, hook.key)]
    mentioned = mention_members(services, None, hook.key, draft).get("Mentions", ())
    members = {**draft.members, "Mentions": fitting([*names, *mentioned])}
    urgent = members | {"Urgent": True}
    # With the names, so that it rings whoever has taken over the duty since.
    hashes = (xxhash.xxh3_64_intdigest(orjson.dumps([hook.secret, names[:PEOPLE_MAX], each])) >> 1 for each in alerts)
    new = state.rung_alerts.new_among(hashes, services.replica.log_time_ms)
    problem = urgent_refusal(services, None, hook.key, urgent) if new else None
    if problem or not new:
        why = _WHY_REFUSED.get(problem.code, "limit") if problem else "repeated"
        return Escalation(replace(draft, members=members | {"NotUrgent": why}), f", not urgent: {NOT_URGENT[why]}")
    missed = not_rung(services, None, hook.key, urgent)
    remark = ", urgent, but it rings not all of its group" if missed else ", urgent"
    # An alert that only the limit keeps silent must ring when it is sent again after that has ended.
    is_held_back = len(missed) == len(names) and "limit" in missed.values()
    return Escalation(replace(draft, members=urgent), remark, () if is_held_back else tuple(new))


async def remember(services: Services, escalation: Escalation) -> None:
    """Keep the alerts of a committed post from ringing again. If that fails, ringing twice is the lesser harm."""
    if escalation.alerts:
        with suppress(Problem):
            await commit_change(services, AlertsRang([*escalation.alerts]).command())

"""Makes a hook's critical alerts urgent for its group. An alert is always posted, whatever keeps it from ringing."""

from __future__ import annotations

from contextlib import suppress
from typing import NamedTuple

import orjson
import xxhash
from msgspec.structs import replace

from raftchat.chat.conversation.mentions import fitting
from raftchat.chat.hooks.registry import Hook
from raftchat.chat.urgent.alerts import ALERTS_MAX, AlertsRang
from raftchat.chat.urgent.limits import PEOPLE_MAX
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.actions.message_fields import mention_members
from raftchat.server.core.actions.new_post import Draft
from raftchat.server.core.actions.urgent import urgent_refusal
from raftchat.server.core.actions.urgent_reach import not_rung
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.hooks.formats.alertmanager import critical_alerts
from raftchat.slack_text.markdown import shortened
from raftchat.slack_text.mrkdwn import Part

_WHY_SILENT = {
    "urgent_for_nobody": "its group is gone, or has nobody who reads this room",
    "urgent_for_too_many": f"its group has more than {PEOPLE_MAX} people",
}
_OVER_LIMIT = "too many urgent messages were sent"


class Escalation(NamedTuple):
    draft: Draft
    remark: str = ""
    """What the hook's log adds to the request's format and event."""
    alerts: tuple[int, ...] = ()
    """The hashes of the alerts that ring."""


def escalated(services: Services, hook: Hook, payload: Part, draft: Draft) -> Escalation:
    """Return the draft of a hook's post, made urgent if the payload has a critical alert that has not rung lately."""
    if not hook.urgent_for:
        return Escalation(draft, ", not urgent: the hook has no group" if payload.get("Urgent") is True else "")
    if not (alerts := _hashes(hook, payload, draft.text)):
        return Escalation(draft)
    state = services.replica.state
    if not (new := state.rung_alerts.new_among(alerts, services.replica.log_time_ms)):
        return Escalation(draft, ", which has rung before")
    group = state.groups.named(hook.urgent_for)
    people = (state.accounts.by_id[id] for id in (group.accounts if group else ()))
    names = [each.name for each in people if not each.disabled and state.may_read(each.id, hook.key)]
    mentioned = mention_members(services, None, hook.key, draft).get("Mentions", ())
    members = {**draft.members, "Mentions": fitting([*names, *mentioned]), "Urgent": True}
    if (problem := urgent_refusal(services, None, hook.key, members)) is not None:
        why = _WHY_SILENT.get(problem.code, _OVER_LIMIT)
        text = shortened(f"⚠️ This alert is not urgent: {why}.\n\n{draft.text}", services.config.message_size_max_bytes)
        return Escalation(replace(draft, text=text), f", not urgent: {why}")
    remark = (
        ", urgent, but it rings not all of its group" if not_rung(services, None, hook.key, members) else ", urgent"
    )
    return Escalation(replace(draft, members=members), remark, tuple(new))


async def remember(services: Services, escalation: Escalation) -> None:
    """Keep the alerts of a committed post from ringing again. If that fails, ringing twice is the lesser harm."""
    if escalation.alerts:
        with suppress(Problem):
            await commit_change(services, AlertsRang([*escalation.alerts]).command())


def _hashes(hook: Hook, payload: Part, text: str) -> list[int]:
    """Return a hash for each critical alert. A script says `"Urgent": true`, and its alert is known by its text."""
    alerts = [text] if payload.get("Urgent") is True else critical_alerts(payload)[:ALERTS_MAX]
    keys = (orjson.dumps([hook.secret, hook.urgent_for, each]) for each in alerts)
    return [xxhash.xxh3_64_intdigest(key) >> 1 for key in keys]

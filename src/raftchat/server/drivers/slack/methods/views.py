"""`views.open`, `views.push`, `views.update` and `views.publish`."""

from __future__ import annotations

import re

from raftchat.server.core.access.identity import require_current
from raftchat.server.core.services.shown_views import ShownViews
from raftchat.server.drivers.slack.errors import SlackError
from raftchat.server.drivers.slack.shapes import Json
from raftchat.server.drivers.slack.views import Trigger, home_id, open_form, person_of, update_view
from raftchat.server.drivers.slack.web_api import Call, method

_TRIGGER_MS = 30_000
"""Slack allows three seconds. A page keeps its trigger for longer."""
_TRIGGER = re.compile(r"([0-9]{1,15})\.([0-9]{1,15})\.([0-9A-Za-z]{0,32})\.([0-9A-Z]{0,40})")


@method("views.open", writes=True)
async def _open(call: Call) -> Json:
    return {"view": await open_form(call, _trigger(call), call.object("view"), pushes=False)}


@method("views.push", writes=True)
async def _push(call: Call) -> Json:
    return {"view": await open_form(call, _trigger(call), call.object("view"), pushes=True)}


@method("views.update", writes=True)
async def _update(call: Call) -> Json:
    named = ShownViews.of(call.services).named(call.session.account.id, call.text("external_id"))
    id = call.text("view_id") or (named.id if named else "")
    if person_of(id)[0] not in call.services.replica.state.accounts.by_id:
        raise SlackError("not_found")
    await ShownViews.of(call.services).wait_acknowledged(call.session.account.id, id)
    require_current(call.services, call.session)
    return {"view": await update_view(call, id, call.object("view"), call.text("hash"))}


@method("views.publish", writes=True)
async def _publish(call: Call) -> Json:
    await call.services.wait_current()
    if (person := call.person(call.text("user_id", required=True))) is None:
        raise SlackError("user_not_found")
    if not call.services.replica.state.bots.options_of(call.session.account.id).home:
        raise SlackError("not_enabled", "Give the bot its manifest, or turn on its home, on the page Bots.")
    return {"view": await update_view(call, home_id(person.id), call.object("view"), call.text("hash"))}


def _trigger(call: Call) -> Trigger:
    if (found := _TRIGGER.fullmatch(call.text("trigger_id", required=True))) is None:
        raise SlackError("invalid_trigger_id")
    trigger = Trigger(int(found[1]), int(found[2]), found[3], found[4])
    if trigger.time_ms + _TRIGGER_MS < call.services.time_ms():
        raise SlackError("expired_trigger_id")
    if not trigger.name:
        raise SlackError("invalid_trigger_id", "The person uses a client that shows no forms.")
    return trigger

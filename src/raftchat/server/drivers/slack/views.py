"""Shows Slack's views: forms, and a bot's home. They are not stored, so a view's ID tells whose it is."""

from __future__ import annotations

from typing import Literal, NamedTuple

import orjson

from raftchat.server.core.actions.writers import logged_in_bot
from raftchat.server.core.feeds.interactions import InteractionsFeed, View
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.interaction import Offer, sealed_offer
from raftchat.server.core.services.shown_views import ShownView, ShownViews
from raftchat.server.drivers.slack import ids
from raftchat.server.drivers.slack.drafts import checked_layout
from raftchat.server.drivers.slack.errors import SlackError, invalid_argument
from raftchat.server.drivers.slack.shapes import Json
from raftchat.server.drivers.slack.web_api import Call
from raftchat.slack_text.elements import add_ids, all_blocks, type_of
from raftchat.slack_text.layout import label_of
from raftchat.slack_text.limits import faults_of_view

STACK_MAX = 3
_NUMBER_BYTES = 8
_SIZE_MAX_BYTES = 250_000
_DEFAULTS: Json = {
    **dict.fromkeys(("callback_id", "private_metadata", "external_id"), ""),
    **dict.fromkeys(("clear_on_close", "notify_on_close"), False),
    **dict.fromkeys(("submit", "close")),
    "title": {"type": "plain_text", "text": "View Title"},
    "blocks": [],
}


class Trigger(NamedTuple):
    """The parts of a `trigger_id`. It needs no signature: a page opens only a form that names its own random `name`."""

    person: int
    time_ms: int
    name: str
    view: str = ""
    """In which the person acted."""

    def __str__(self) -> str:
        return ".".join(map(str, self))


def home_id(person: int) -> str:
    return _id(person, 0)


def person_of(view_id: str) -> tuple[int, bool]:
    """The account to which it is shown, or 0; and whether it is a home."""
    person, number = divmod(ids.decoded("V", view_id) or 0, 1 << 8 * _NUMBER_BYTES)
    return person, not number


async def open_form(call: Call, trigger: Trigger, given: Json, *, pushes: bool) -> Json:
    """Returns the view as Slack does. Raises SlackError, Problem."""
    stack: tuple[str, ...] = ()
    if pushes:
        if not trigger.view or person_of(trigger.view)[1]:
            raise SlackError("invalid_trigger_id", "views.push needs a trigger from an open form.")
        below = ShownViews.of(call.services).find(call.session.account.id, trigger.view)
        if len(stack := (*(below.stack if below else ()), trigger.view)) >= STACK_MAX:
            raise SlackError("push_limit_reached")
    id = _id(trigger.person, int.from_bytes(call.services.random_bytes(_NUMBER_BYTES)) or 1)
    return await _show(call, "push" if pushes else "open", trigger.name, ShownView(id, 0, stack, ""), given)


async def update_view(call: Call, id: str, given: Json, hash: str = "") -> Json:
    """Like `open_form`. `hash`: of the revision that the bot means to replace."""
    known = ShownViews.of(call.services).find(call.session.account.id, id) or ShownView(id, 0, (), "")
    if hash and not (hash.isdecimal() and len(hash) < 20 and int(hash) >= known.revision):
        raise SlackError("hash_conflict")
    return await _show(call, "home" if person_of(id)[1] else "update", "", known, given)


def _id(person: int, number: int) -> str:
    return ids.encoded("V", person << 8 * _NUMBER_BYTES | number)


async def _show(
    call: Call, operation: Literal["open", "push", "update", "home"], trigger: str, old: ShownView, given: Json
) -> Json:
    services, bot, person = call.services, logged_in_bot(call.writer), person_of(old.id)[0]
    _check(given, "home" if operation == "home" else "modal")
    add_ids(given)
    view = {name: default if given.get(name) is None else given[name] for name, default in _DEFAULTS.items()}
    revision = max(old.revision + 1, services.time_ms())
    view |= {
        "id": old.id,
        "type": given["type"],
        "hash": str(revision),
        "root_view_id": old.stack[0] if old.stack else old.id,
        "previous_view_id": old.stack[-1] if old.stack else None,
        "team_id": call.shapes.team,
        "app_installed_team_id": call.shapes.team,
        "app_id": ids.app_id(bot.account.id),
        "bot_id": ids.bot_id(bot.account.id),
        "state": {"values": {}},
    }
    layout = checked_layout(call, b"", view, "invalid_arguments")
    try:
        offer = sealed_offer(
            services,
            bot,
            person,
            Offer("home" if operation == "home" else "form", layout, orjson.dumps(view).decode(), old.id),
        )
    except Problem:
        raise SlackError("view_too_large") from None
    title, submit, close = (label_of(given.get(name)) for name in ("title", "submit", "close"))
    flags = view["clear_on_close"] is True, view["notify_on_close"] is True
    InteractionsFeed.of(services).show(
        person, View(old.id, bot.account.name, operation, trigger, title, submit, close, *flags, layout, offer)
    )
    await ShownViews.of(services).note(bot.account.id, ShownView(old.id, revision, old.stack, str(view["external_id"])))
    return view


def _check(view: Json, kind: str) -> None:
    if type_of(view) != kind:
        raise invalid_argument(f"must be {kind} [json-pointer:/view/type]")
    try:
        if len(orjson.dumps(view)) > _SIZE_MAX_BYTES:
            raise SlackError("view_too_large")
    except orjson.JSONEncodeError:  # It is nested too deeply.
        raise SlackError("view_too_large") from None
    if fault := next(faults_of_view(view), None):
        raise invalid_argument(fault)
    if (
        kind == "modal"
        and not view.get("submit")
        and any(type_of(each) == "input" for each in all_blocks(view.get("blocks")))
    ):
        raise invalid_argument("must define `submit` to use an input block in a modal [json-pointer:/view]")

"""The answer of `GET /team/bots/{user}/status`: how a bot is reached, what waits for it, and what has failed."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from functools import partial
from typing import Annotated

from msgspec import UNSET, UnsetType, field
from starlette.requests import Request

from raftchat.chat.accounts.grant_kinds import GrantKind
from raftchat.chat.accounts.suspensions import exists
from raftchat.chat.bots.bots import Bot
from raftchat.server.core.bot_endpoints.status import STATES, is_called, missing_origins, status_of
from raftchat.server.core.http import api
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.bot_refusals import KEPT_MAX, BotRefusals
from raftchat.server.core.services.bot_sockets import BotSockets, Sort
from raftchat.server.core.services.link.pending import rfc3339
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.request import client_of

_COUNTED_MAX = 1000
_GIVEN_UP_SHOWN_MS = 30 * 24 * 3600 * 1000
_STATE = Rule("; ".join(f"`{state}`: {meaning}" for state, meaning in STATES.items()) + ".")


class RefusedCall(Shape):
    at: api.Time
    call: Annotated[str, Rule("A method of Slack's API, or a request.")]
    error: str
    detail: str


class BotSocketCounts(Shape):
    socket_mode: int
    interactions: Annotated[int, Rule("Of `/ws` with `interactions=true`.")]
    other: Annotated[int, Rule("Of `/ws` without it.")]


class BotHttpStatus(Shape):
    state: Annotated[str, _STATE]
    detail: Annotated[str, Rule("Plain text.")]
    not_allowed: Annotated[list[str], Rule("Its origins that `PUT /hooks/outgoing` has yet to allow.")]


class BotStatus(Shape):
    connected: Annotated[bool, Rule("It has a socket of any kind, or took its last request by HTTP.")]
    waiting: Annotated[int, Rule(f"Events of Slack's API that it has not received. At most {_COUNTED_MAX:,}.")]
    unacknowledged: Annotated[int, Rule("Events that it has received, and will get again.")]
    refused: Annotated[
        list[RefusedCall], Rule(f"The bot's last {KEPT_MAX} refused calls since this node started, newest first.")
    ]
    sockets: Annotated[BotSocketCounts, Rule("How many sockets the bot has open, on all nodes.")]
    warnings: Annotated[list[str], Rule("Plain text, for example that it has two sockets, or lost events.")]
    http: Annotated[BotHttpStatus | UnsetType, Rule("How the calls to its request URLs go, if it has any.")] = field(
        default=UNSET, name="HTTP"
    )
    suspended_for: Annotated[
        str | UnsetType,
        Rule("Only while its tokens or request URLs are suspended: whose grants they are. Empty: a deleted account."),
    ] = UNSET


async def bot_status(services: Services, request: Request, bot: Bot) -> BotStatus:
    state, counts = services.replica.state, await BotSockets.of(services).count(bot.id)
    slack, own = counts["socket mode"], counts["interactions"]
    sockets = BotSocketCounts(slack, own, max(0, counts["all"] - slack - own))
    place, waiting = state.bot_places.by_bot.get(bot.id), 0
    if place is not None and (session := bot.session) is not None:
        from raftchat.server.drivers.slack.delivery.events import count_waiting

        waiting = await services.searches.run(
            client_of(request), partial(count_waiting, services, session, _COUNTED_MAX)
        )
    refusals = reversed(BotRefusals.of(services).by_bot.get(bot.id, ()))
    refused = [RefusedCall(rfc3339(time_ms).decode(), *rest) for time_ms, *rest in refusals]
    connected = any(counts.values())
    unacknowledged, warnings = len(place.unacknowledged) if place else 0, [*_warnings(services, bot, counts)]
    status = BotStatus(connected, waiting, unacknowledged, refused, sockets, warnings)
    if (endpoint := state.bot_endpoints.by_bot.get(bot.id)) is not None:
        status.http = BotHttpStatus(*status_of(services, endpoint), missing_origins(services, endpoint))
        status.connected |= status.http.state == "active"
    for kind in (GrantKind.REQUEST_URLS, GrantKind.BOT):
        if (maker := state.suspensions.owners.get((kind, bot.id))) is not None and exists(state, kind, bot.id):
            status.suspended_for = state.accounts.by_id[maker].name if maker in state.accounts.by_id else ""
    return status


def _warnings(services: Services, bot: Bot, counts: Counter[Sort]) -> Iterator[str]:
    lost = services.replica.state.bot_endpoints.given_up.get(bot.id)
    if lost is not None and services.time_ms() < lost.time_ms + _GIVEN_UP_SHOWN_MS:
        last = rfc3339(lost.time_ms).decode()
        yield f"Events that were given up: {lost.total:,}, the last at {last}. {lost.error}"
    if (slack := counts["socket mode"]) > 1:
        yield (
            f"It has {slack} sockets of Socket Mode. The newest gets every event, command and click, also those that"
            " another one waits for."
        )
    if slack or is_called(services, bot.id):
        if counts["interactions"] or counts["commands"]:
            first = "Socket Mode goes" if slack else "its request URLs go"
            yield f"It gets no commands or clicks at /ws, because {first} first."
        return
    if counts["interactions"] > 1:
        yield f"It has {counts['interactions']} sockets with interactions=true. A click can reach each of them."
    if counts["all"] and bot.commands and not counts["commands"]:
        yield "It gets no slash commands, because it has not opened /ws with commands=true."

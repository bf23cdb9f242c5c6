"""Decides whether a bot's request URLs may be called now, and says how its last requests went."""

from __future__ import annotations

from typing import NamedTuple

from raftchat.chat.accounts.grant_kinds import GrantKind
from raftchat.chat.bots.bot_endpoints import Endpoint
from raftchat.server.core.bot_endpoints.secrets import SigningSecrets
from raftchat.server.core.services.services import Services

STATES = {
    "active": "it took its last request",
    "untried": "it has had no request yet",
    "unverified": "its URL for events has not passed the check",
    "failing": "its last request failed",
    "suspended": "it is disabled, needs new tokens, or has not been confirmed since its maker left or was reset",
    "socket": "it has a socket of Socket Mode, which goes first",
    "not_allowed": "an origin is not on the allow list of outgoing hooks",
    "off": "outgoing hooks are off",
    "no_secret": "this node lacks its signing secret",
}
_CHECKS_FOR_SETUP = 120
"""How many URL checks of a new bot may fail before that is a problem: about ten minutes.

A program cannot run before it has its secret, so its first checks fail.
"""


class Status(NamedTuple):
    state: str
    """One of STATES."""
    detail: str
    """Sentences for administrators. They may name internal addresses."""


def missing_origins(services: Services, endpoint: Endpoint) -> list[str]:
    return [origin for origin in endpoint.urls.origins() if origin not in services.replica.state.hooks.allowed]


def obstacle(services: Services, endpoint: Endpoint) -> Status | None:
    """Return why requests to this bot are paused, or None."""
    state = services.replica.state
    for kind in (GrantKind.BOT, GrantKind.REQUEST_URLS):
        if state.suspensions.has(kind, endpoint.bot):
            remedy = f"`raft-chat user confirm {kind}-{endpoint.bot}`"
            return Status("suspended", f"Its maker left, or was reset. It is not called until {remedy}.")
    if state.bots.by_id[endpoint.bot].session is None:
        return Status("suspended", "It is not called while it is disabled or needs new tokens.")
    if (place := state.bot_places.by_bot.get(endpoint.bot)) is not None and place.holder:
        return Status("socket", "It is not called while it has a socket of Socket Mode.")
    if origins := missing_origins(services, endpoint):
        return Status("not_allowed", f"It is not called until an administrator allows {' and '.join(origins)}.")
    if state.hooks.epoch != services.replica.epoch:
        return Status("off", "It is not called while outgoing hooks are off.")
    if SigningSecrets.of(services).get(endpoint.secret) is None:
        return Status("no_secret", "No running server has its signing secret. New tokens come with a new one.")
    return None


def is_called(services: Services, bot: int) -> bool:
    """Whether the bot has request URLs, and they may be called now."""
    endpoint = services.replica.state.bot_endpoints.by_bot.get(bot)
    return endpoint is not None and obstacle(services, endpoint) is None


def status_of(services: Services, endpoint: Endpoint) -> Status:
    if found := obstacle(services, endpoint):
        return found
    error = endpoint.last.error if endpoint.last else ""
    if endpoint.urls.events and not endpoint.is_verified:
        return Status("unverified", f"Its URL for events has not passed the check yet. {error}".rstrip())
    if error:
        return Status("failing", f"It does not take its events. {error}")
    if error := next(filter(None, endpoint.calls.values()), ""):
        return Status("failing", f"A slash command or click failed. {error}")
    if endpoint.is_verified or endpoint.calls:
        return Status("active", "It took its last request.")
    return Status("untried", "It has had no request yet.")


def failing_bots(services: Services) -> dict[str, str]:
    """By name: why a bot fails that nobody has turned off."""
    state, failing = services.replica.state, {}
    for endpoint in state.bot_endpoints.by_bot.values():
        status = status_of(services, endpoint)
        is_overdue = endpoint.last is not None and endpoint.last.attempts > _CHECKS_FOR_SETUP
        if status.state in ("failing", "no_secret") or (status.state == "unverified" and is_overdue):
            failing[state.accounts.by_id[endpoint.bot].name] = status.detail
    return failing

"""Posts a slash command or an interaction to a bot's request URL. The answer is its acknowledgement.

The worker that the person asked does this, once, so a click waits neither for the leader's sender nor behind events.
"""

from __future__ import annotations

from collections import Counter
from contextlib import suppress
from functools import partial
from http import HTTPStatus
from urllib.parse import urlencode, urlsplit

import orjson
from starlette.types import Scope

from raftchat.chat.addresses import target_of
from raftchat.chat.bots.bot_endpoints import Called, Endpoint
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.bot_endpoints.status import is_called
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services import bot_calls
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.slack.delivery.requests import NotTaken, Requests
from raftchat.server.drivers.slack.http_mode.wire import (
    FORM,
    JSON,
    check_request,
    check_url,
    explained,
    has_no_listener,
    signed,
)
from raftchat.server.drivers.slack.shapes import Json, Shapes
from raftchat.server.jobs.outgoing.request import Answer, post

OPEN_MAX = 100
"""Unanswered requests from one worker to one bot."""
UNHANDLED_S = 2.9
"""Bolt for JavaScript answers an empty 404 if no listener has acknowledged within three seconds."""
_CHECK_S = 1.0
"""For the URL check that explains a 401. The person waits meanwhile."""


class HttpCalls:
    """The slash commands and interactions that one worker posts to request URLs."""

    def __init__(self, services: Services) -> None:
        self._services = services
        self._requests = Requests(services)
        self._open: Counter[int] = Counter()

    def take(self, bot: int, call: bot_calls.Call) -> None:
        services, state = self._services, self._services.replica.state
        if (endpoint := state.bot_endpoints.by_bot.get(bot)) and (session := state.bots.by_id[bot].session):
            shapes = Shapes(services, session, endpoint.address)
            self._requests.take(_Transport(shapes, self._requests, self._open), call)


class _Transport:
    def __init__(self, shapes: Shapes, requests: Requests, open_by_bot: Counter[int]) -> None:
        self.shapes = shapes
        self.scope = _scope_at(shapes.base_url)
        self._requests = requests
        self._services, self._bot, self._open = shapes.services, shapes.session.account.id, open_by_bot

    async def is_reading(self) -> bool:
        return True

    async def ask(self, envelope: str, kind: str, payload: Json) -> Json:
        services = self._services
        if not is_called(services, self._bot):
            raise NotTaken("offline", "is not connected", "Its settings have just changed.")
        endpoint = services.replica.state.bot_endpoints.by_bot[self._bot]
        url, media_type, body = _request(endpoint, kind, payload)
        if not url:
            raise NotTaken("offline", "has no request URL for this", "It has no request URL for this.")
        if self._open[self._bot] >= OPEN_MAX:
            raise NotTaken("offline", "is busy", f"It has not answered {OPEN_MAX} earlier requests yet.")
        began_s = services.clock_s()
        answer = await self._post(endpoint, url, media_type, body)
        is_late_404 = answer.status == HTTPStatus.NOT_FOUND and services.clock_s() - began_s >= UNHANDLED_S
        is_ignored = is_late_404 or has_no_listener(answer)
        self._report(endpoint, url, "" if is_ignored else answer.error)
        if is_ignored:
            raise TimeoutError
        if not answer.error:
            return _acknowledgement(answer, takes_text=kind == "slash_commands")
        if not answer.was_sent:
            raise NotTaken("offline", "cannot be reached", answer.error)
        why = f"answered with the error {answer.status}" if answer.status else "gave no answer"
        raise NotTaken("failed", why, answer.error, answer.status)

    async def _post(self, endpoint: Endpoint, url: str, media_type: str, body: bytes) -> Answer:
        services = self._services
        allowed = services.replica.state.hooks.allowed
        send = partial(post, services.config, target_of(url), allowed, reads_body=True)
        self._open[self._bot] += 1
        try:
            answer = await send(signed(services, endpoint, media_type, body), body, timeout_s=bot_calls.ANSWER_S)
            if answer.status != HTTPStatus.UNAUTHORIZED or not is_called(services, self._bot):
                return explained(answer)
            check = check_request(services, services.replica.state.bot_endpoints.by_bot[self._bot])
            return explained(answer, await check_url(partial(send, timeout_s=_CHECK_S), *check))
        finally:
            self._open[self._bot] -= 1

    def _report(self, endpoint: Endpoint, url: str, error: str) -> None:
        """Store a changed outcome for the bot's status. The acknowledgement does not wait for that."""

        async def commit() -> None:
            with suppress(Problem):  # The next request reports again.
                await commit_change(self._services, Called(self._bot, endpoint.started_at, url, error).command())

        if endpoint.calls.get(url) != error:
            self._requests.start(commit())


def _request(endpoint: Endpoint, kind: str, payload: Json) -> tuple[str, str, bytes]:
    """The URL, which may be empty, the media type and the body."""
    if kind == "slash_commands":
        return endpoint.urls.of_command(payload["command"]), FORM, urlencode(payload).encode()
    if kind == "interactive":
        return endpoint.urls.interactivity, FORM, urlencode({"payload": orjson.dumps(payload)}).encode()
    return endpoint.urls.events, JSON, orjson.dumps(payload)


def _acknowledgement(answer: Answer, *, takes_text: bool) -> Json:
    with suppress(orjson.JSONDecodeError):
        if isinstance(found := orjson.loads(answer.body), dict):
            return found
        if not found and answer.headers.get("content-type", "").startswith(JSON):
            return {}  # Web frameworks send `null` for a handler that returns nothing.
    text = answer.body.decode(errors="replace").strip()
    return {"text": text} if takes_text and text else {}


def _scope_at(address: str) -> Scope:
    """A request as the program would make it at the chat's address."""
    parts = urlsplit(address)
    headers = [(b"host", parts.netloc.encode()), (b"x-forwarded-prefix", parts.path.encode())]
    return {"type": "http", "scheme": parts.scheme, "headers": headers}

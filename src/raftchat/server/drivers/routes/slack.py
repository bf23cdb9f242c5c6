"""The routes of Slack's Web API. They import `server/drivers/slack/` at the first request, so other teams never load
it.

They are not in the OpenAPI document, since Slack's documentation describes them.
"""

from __future__ import annotations

from starlette.requests import Request
from starlette.responses import Response

from raftchat.server.core.http import api
from raftchat.server.core.services import shown_views  # noqa: F401  Every worker must hear its signals from the start.
from raftchat.server.core.services.services import Services


class Slack:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._unknown_methods: set[str] = set()

    # The driver waits for the state and checks the token itself, because its errors have Slack's form.
    @api.Route("GET /slack/api/{method}", access=api.Access.STATELESS)
    @api.Route("POST /slack/api/{method}", access=api.Access.STATELESS)
    async def call(self, request: Request) -> Response:
        """Slack's Web API. `apps.connections.open` returns the URL of the WebSocket `/slack/socket`."""
        from raftchat.server.drivers.slack.dispatch import answer

        return await answer(self._services, request, request.path_params["method"], self._unknown_methods)

    @api.Route("POST /api/{method}", access=api.Access.STATELESS)
    async def call_at_team_url(self, request: Request) -> Response:
        """Slack's Web API, for programs that derive its address from the `url` of `auth.test`."""
        return await self.call(request)

    @api.Route("POST /slack/upload/{secret}", access=api.Access.SECRET_URL, is_lenient=True)
    async def upload(self, request: Request) -> Response:
        """Receive a file at the URL that `files.getUploadURLExternal` returned."""
        from raftchat.server.drivers.slack.upload_urls import receive

        request.scope["path"] = "/slack/upload/{secret}"  # A fault logs the path, which must not reveal the secret.
        return await receive(self._services, request, request.path_params["secret"])

    @api.Route("POST /slack/commands/{secret}", access=api.Access.SECRET_URL, is_lenient=True)
    async def respond(self, request: Request) -> Response:
        """Receive a bot's answer at the `response_url` of a slash command or a click."""
        from raftchat.server.drivers.slack.responses import answer_response_url

        request.scope["path"] = "/slack/commands/{secret}"
        return await answer_response_url(self._services, request, request.path_params["secret"])

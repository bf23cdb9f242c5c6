"""Checks an authorization request, and builds the URL by which the person's browser takes the answer to the client."""

from __future__ import annotations

import re
from typing import NamedTuple
from urllib.parse import urlencode

from starlette.types import Scope

from raftchat.server.core.http.paths import proxy_prefix
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.oauth.clients import Client, Redirect
from raftchat.server.drivers.oauth.protocol import OAuthError, Parameters, canonical, issuer_of

_CHALLENGE = re.compile(r"[\w-]{43}", re.ASCII)


class Authorization(NamedTuple):
    """A valid authorization request. Its scopes are ignored, because the person chooses what the assistant may do."""

    client: Client
    redirect: Redirect
    challenge: str
    issuer: str
    resource: str
    state: str | None

    def answer_url(self, **answer: str) -> str:
        parameters = answer | {"iss": self.issuer} | ({"state": self.state} if self.state else {})
        return f"{self.redirect.uri}{'&' if '?' in self.redirect.uri else '?'}{urlencode(parameters)}"


def parse_authorization(services: Services, scope: Scope, given: Parameters) -> Authorization:
    """Validate an authorization request that the person's browser has brought in `scope`. Raises OAuthError."""
    client, redirect = Client.parse(given["client_id"]), Redirect.parse(given["redirect_uri"])
    if redirect is None or redirect.hash not in client.redirects:
        raise OAuthError("invalid_request", "The client has not registered this redirect_uri.")
    if given["response_type"] != "code":
        raise OAuthError("unsupported_response_type", "The response_type must be code.")
    if given["code_challenge_method"] != "S256" or not _CHALLENGE.fullmatch(given["code_challenge"]):
        raise OAuthError("invalid_request", "The request needs a code_challenge of the method S256.")
    # Without this check, any MCP server could name this chat as its login, and would be sent the token.
    resource = canonical(given["resource"])
    issuer = next((each for each in _addresses(services, scope) if resource in (each, f"{each}/mcp")), None)
    if not issuer:
        raise OAuthError("invalid_target", "The resource is not this chat, so the access would go to another server.")
    return Authorization(client, redirect, given["code_challenge"], issuer, resource, given.get("state"))


def _addresses(services: Services, scope: Scope) -> list[str]:
    """All addresses of this chat. The client may know it by another than the browser, such as a former domain."""
    domain, prefix = services.replica.state.domain, proxy_prefix(scope["headers"]).decode()
    # A former domain whose certificate has ended may be somebody else's by now.
    certified = [
        f"https://{name}"
        for name in domain.names
        if services.config.domain and (held := domain.certificate(name)) and held.ends_ms > services.time_ms()
    ]
    return [issuer_of(services, scope), *(canonical(url + prefix) for url in services.config.public_urls), *certified]

"""Serves OAuth's metadata and endpoints to clients, and lets `/mcp` take access tokens.

These are no routes: while OAuth is off, their paths must get the very answers of paths that do not exist.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from urllib.parse import quote, urlencode

from starlette.requests import Request
from starlette.responses import PlainTextResponse, Response
from starlette.types import Message, Receive, Scope, Send

from raftchat.languages.catalog import load_catalog
from raftchat.server.core.access.identity import Credential, caller_of
from raftchat.server.core.access.origins import header_of
from raftchat.server.core.access.respond import api_headers, json_response, no_content, text_headers
from raftchat.server.core.http.body import ClientGone, read_body
from raftchat.server.core.http.language import language_of
from raftchat.server.core.http.paths import proxy_prefix
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.security import POPUP_QUERY
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.oauth import clients, tokens
from raftchat.server.drivers.oauth.authorization import parse_authorization
from raftchat.server.drivers.oauth.protocol import SIZE_MAX_BYTES, OAuthError, Parameters, issuer_of

_RESOURCE_METADATA = "/.well-known/oauth-protected-resource"
_SCOPE = "mcp"


async def _resource_metadata(services: Services, request: Request) -> Response:
    """The metadata of `/mcp` as a protected resource (RFC 9728)."""
    issuer = issuer_of(services, request.scope)
    metadata = {
        "resource": f"{issuer}/mcp",
        "authorization_servers": [issuer],
        "scopes_supported": [_SCOPE],
        "bearer_methods_supported": ["header"],
    }
    return json_response(services, metadata)


async def _server_metadata(services: Services, request: Request, **more: object) -> Response:
    """The authorization server's metadata (RFC 8414)."""
    issuer = issuer_of(services, request.scope)
    metadata = {
        "issuer": issuer,
        "authorization_endpoint": f"{issuer}/login/oauth/authorize",
        "token_endpoint": f"{issuer}/login/oauth/token",
        "registration_endpoint": f"{issuer}/login/oauth/register",
        "revocation_endpoint": f"{issuer}/login/oauth/revoke",
        "scopes_supported": [_SCOPE, "offline_access"],
        "response_types_supported": ["code"],
        "response_modes_supported": ["query"],
        "grant_types_supported": clients.GRANT_TYPES,
        "token_endpoint_auth_methods_supported": ["none"],
        "revocation_endpoint_auth_methods_supported": ["none"],
        "code_challenge_methods_supported": ["S256"],
        "authorization_response_iss_parameter_supported": True,
    }
    return json_response(services, metadata | more)


async def _openid_metadata(services: Services, request: Request) -> Response:
    """The metadata of a chat below a path prefix, whose proxy does not pass on the place that RFC 8414 names.

    There are no ID tokens, but clients insist on OpenID Connect's required fields.
    """
    if not proxy_prefix(request.scope["headers"]):
        raise Problem("not_found", "This chat is no OpenID provider.")
    return await _server_metadata(
        services,
        request,
        jwks_uri=f"{issuer_of(services, request.scope)}/login/oauth/keys",
        subject_types_supported=[],
        id_token_signing_alg_values_supported=[],
    )


async def _keys(services: Services, request: Request) -> Response:
    return json_response(services, {"keys": []})


async def _register(services: Services, request: Request) -> Response:
    body = await read_body(request.scope, request.receive, SIZE_MAX_BYTES)
    return json_response(services, clients.register(body), 201)


async def _authorize(services: Services, request: Request) -> Response:
    """Send the browser to the consent page. An error is shown here, since a redirect would lead to anybody's site."""
    try:
        given = Parameters(request.scope["query_string"].decode("latin-1"))
        parse_authorization(services, request.scope, given)
    except OAuthError as error:
        words = await load_catalog(language_of(request))
        refusal = words.t("This assistant cannot connect, and got no access.")
        text = f"{refusal}\n\n{error.description} ({error.code})\n"
        return PlainTextResponse(text, 400, text_headers(api_headers(services)))
    page = f"/{POPUP_QUERY}#//connect/{urlencode(given)}".encode()
    return no_content(services, [(b"location", page), (b"cache-control", b"no-store")], 303)


async def _token(services: Services, request: Request) -> Response:
    return json_response(services, await tokens.exchange(services, await _form(request), caller_of(request.scope).host))


async def _revoke(services: Services, request: Request) -> Response:
    await tokens.revoke_token(services, await _form(request))
    return json_response(services, {})


async def _form(request: Request) -> Parameters:
    return Parameters((await read_body(request.scope, request.receive, SIZE_MAX_BYTES)).decode("latin-1"))


Endpoint = Callable[[Services, Request], Awaitable[Response]]
ENDPOINTS: dict[tuple[str, bytes], Endpoint] = {
    ("GET", _RESOURCE_METADATA.encode()): _resource_metadata,
    ("GET", f"{_RESOURCE_METADATA}/mcp".encode()): _resource_metadata,
    ("GET", b"/.well-known/oauth-authorization-server"): _server_metadata,
    ("GET", b"/.well-known/openid-configuration"): _openid_metadata,
    ("GET", b"/login/oauth/keys"): _keys,
    ("POST", b"/login/oauth/register"): _register,
    ("GET", b"/login/oauth/authorize"): _authorize,
    ("POST", b"/login/oauth/token"): _token,
    ("POST", b"/login/oauth/revoke"): _revoke,
}


async def serve_if_on(services: Services, endpoint: Endpoint, scope: Scope, receive: Receive, send: Send) -> bool:
    """Answer the request if OAuth is on, and return whether it is. Raises Problem."""
    try:
        await services.wait_started(to_change=scope["method"] == "POST" and not services.replica.state.assistants.is_on)
    except Problem as problem:
        # This node cannot know yet whether OAuth is on. A client whose refresh gets no OAuth error logs in again.
        if endpoint is not _token:
            raise
        await _refusal(services, problem)(scope, receive, send)
        return True
    if not services.replica.state.assistants.is_on:
        return False
    try:
        response = await endpoint(services, Request(scope, receive))
    except ClientGone:
        return True
    except OAuthError as error:
        services.counters.requests_refused += 1
        response = json_response(services, {"error": error.code, "error_description": error.description}, 400)
    except Problem as problem:
        response = _refusal(services, problem)
    await response(scope, receive, send)
    return True


def _refusal(services: Services, problem: Problem) -> Response:
    """The problem as an OAuth error."""
    services.faults.note_if_unexpected("answering a request", problem)
    code = "invalid_request" if problem.status < 500 else "temporarily_unavailable"
    kept = [header for header in problem.headers() if header[0] in (b"retry-after", b"connection")]
    return json_response(services, {"error": code, "error_description": problem.detail}, problem.status, kept)


async def assistant_credential(services: Services, scope: Scope) -> Credential | None:
    """The credential of the session whose access token a request to `/mcp` has, if any. Raises Problem."""
    scheme, _, text = (header_of(scope, b"authorization") or b"").decode("latin-1").partition(" ")
    if scheme.lower() != "bearer" or scope["method"] not in ("GET", "POST"):
        return None
    session = await tokens.session_by_access_token(services, text.strip())
    return None if session is None else Credential(session.digest)


def has_access_token(scope: Scope) -> bool:
    """Whether the request's token looks like an assistant's."""
    return (header_of(scope, b"authorization") or b"").lower().startswith(b"bearer rca.")


def refuse_access_token(services: Services, scope: Scope) -> None:
    """Raises Problem `token_invalid` with the true reason, if an assistant's token has come to another path."""
    if has_access_token(scope) and services.replica.state.assistants.is_on and scope["raw_path"] != b"/mcp":
        raise Problem("token_invalid", "A token from OAuth works only at /mcp. Create an API token for this.")


def with_challenge(services: Services, scope: Scope, send: Send) -> Send:
    """Wrap `send` so that, while OAuth is on, a 401 of `/mcp` tells the client where to log in (RFC 9728 section 5)."""

    async def send_challenge(message: Message) -> None:
        if message.get("status") == 401 and services.replica.state.assistants.is_on:
            url = quote(f"{issuer_of(services, scope)}{_RESOURCE_METADATA}/mcp", safe=":/[]%")
            error = 'error="invalid_token", ' if header_of(scope, b"authorization") else ""
            challenge = f'Bearer {error}resource_metadata="{url}", scope="{_SCOPE}"'.encode()
            headers = [header for header in message["headers"] if header[0] != b"www-authenticate"]
            headers += [(b"www-authenticate", challenge), (b"access-control-expose-headers", b"WWW-Authenticate")]
            message = {**message, "headers": headers}
        await send(message)

    return send_challenge

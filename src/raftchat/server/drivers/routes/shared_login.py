"""Copies a browser's login cookie to another name of `--domain`, so that the login holds at each node.

    POST chat.example.org/login/share?to=n2.…  ──307──▶  POST n2.chat.example.org/login/shared?ticket=…  ──▶  Set-Cookie

The ticket is the cookie's token, encrypted for one name and for a minute. Only a `no-cors` request gets one, whose
redirects no script can read. So the token stays as hidden from scripts as the cookie is.
"""

from __future__ import annotations

from hashlib import sha256

from starlette.requests import Request
from starlette.responses import Response

from raftchat.server.core.access.identity import Credential, digest_of, identify, login_cookies
from raftchat.server.core.access.origins import header_of, is_of_domain
from raftchat.server.core.http import api
from raftchat.server.core.http.host_and_tls import request_origin
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.sealing import seal, unseal
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.request import query_of
from raftchat.server.drivers.routes.sessions import page_login

_TICKET_AGE_MS = 60_000
_NOT_STORED = {"Cache-Control": "no-store"}


@api.Route(
    "POST /login/share",
    "shareLogin",
    "Begin to copy the web client's cookie to a node's own name",
    answers={"307": {"description": "To `/login/shared` at that name"}},
    errors=(400, 401, 403, 503),
    description="Only with `--domain`, and only for the web client, as a `no-cors` request with the cookie.",
    parameters=[api.query("to", {"type": "string"}, "A host of `GET /team/nodes`.")],
)
async def _share(services: Services, request: Request) -> Response:
    _, token = page_login(services, request)
    target = f"https://{query_of(services, request).text('to')}"
    if header_of(request.scope, b"sec-fetch-mode") != b"no-cors" or target not in services.node_urls:
        raise Problem("origin_forbidden", "Only the web client may do this, for a node's own name.")
    ends_ms = int(services.replica.log_time_ms) + _TICKET_AGE_MS
    ticket = seal((token, ends_ms), _key(services), target, services.random_bytes)
    return Response(status_code=307, headers=_NOT_STORED | {"Location": f"{target}/login/shared?ticket={ticket}"})


@api.Route(
    "POST /login/shared",
    "takeSharedLogin",
    "Set the web client's cookie at this node's own name",
    call=None,
    answers={"204": {"description": "The cookie is set"}},
    errors=(400, 401, 403, 503),
    description="`POST /login/share` redirects here.",
    parameters=[api.query("ticket", {"type": "string"}, "Valid for a minute, at one name.")],
    access=api.Access.SECRET_URL,
)
async def _shared(services: Services, request: Request) -> Response:
    scope, ticket = request.scope, query_of(services, request).text("ticket") or ""
    # Otherwise another site could log its visitors in to an account of its own. After a redirect, Origin is "null".
    is_ours = is_of_domain(services, (header_of(scope, b"referer") or b"").removesuffix(b"/"))
    opened = unseal(ticket, _key(services), request_origin(services.config, scope), tuple[bytes, int])
    if not is_ours or opened is None or not services.replica.is_unexpired(opened[1], _TICKET_AGE_MS):
        raise Problem("origin_forbidden", "This ticket is not valid here.")
    login = await identify(services, Credential(digest_of(opened[0])))
    age_s = int(login.expires_ms - services.replica.log_time_ms) // 1000
    response = Response(status_code=204, headers=_NOT_STORED)
    response.raw_headers += login_cookies(services, scope, opened[0].decode(), age_s)
    return response


def _key(services: Services) -> bytes:
    """A secret that all nodes of a cluster with certificates have."""
    return sha256(f"shared login {services.replica.state.domain.account_key}".encode()).digest()

"""CORS and CSRF rules: which web origins may read answers, make changes, or open a WebSocket.

Only the node's own pages and those of `--domain`, `--public-urls` and `--allow-origins` are allowed. With `--auth open`
in an open team, login is off, and any origin may make simple requests.
Knows request headers. Does not know what a session may do.

Browsers send cookies automatically, unlike a token in a header. So a change with a cookie must come from an allowed
page, and as JSON, which no form can send (OWASP, Cross-Site Request Forgery Prevention).
"""

from __future__ import annotations

from collections.abc import Callable, Iterable

from starlette.types import Message, Scope, Send

from raftchat.server.core.access.identity import credential_in
from raftchat.server.core.http.paths import is_room
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.security import Headers
from raftchat.server.core.services.services import Services

SAFE_METHODS = frozenset(("GET", "HEAD", "OPTIONS"))
"""RFC 9110 section 9.2.1."""
_PORTS = {b"http": b":80", b"https": b":443"}
_ALLOW = b"access-control-allow-origin"
_CROSS_ORIGIN = frozenset((_ALLOW, b"access-control-expose-headers"))

Cors = Callable[[Headers], Headers]
"""Turns the headers of a response into those that its request's origin gets once login is on."""


def login_is_on(services: Services) -> bool:
    return services.auth != "open"


def header_of(scope: Scope, wanted: bytes) -> bytes | None:
    headers: Iterable[tuple[bytes, bytes]] = scope["headers"]
    return next((value for name, value in headers if name == wanted), None)


def is_own(scope: Scope, origin: bytes) -> bool:
    """Whether the origin matches the request's Host. The scheme is ignored, because a proxy may change it."""
    scheme, _, place = origin.partition(b"://")
    host = (header_of(scope, b"host") or b"?").lower()
    # Browsers omit a scheme's default port; proxies may add it.
    return place in (host, host.removesuffix(_PORTS.get(scheme, b"")))


def is_own_page(scope: Scope) -> bool:
    """Whether the browser reports a same-origin request. Other programs can forge this. Behind a proxy that changes
    Host it needs `Sec-Fetch-Site`, which browsers send only over TLS."""
    return header_of(scope, b"sec-fetch-site") == b"same-origin" or is_own(scope, header_of(scope, b"origin") or b"")


def is_allowed(services: Services, scope: Scope, origin: bytes) -> bool:
    return is_own(scope, origin) or is_listed(services, origin)


def is_listed(services: Services, origin: bytes) -> bool:
    config, url = services.config, origin.decode("latin-1")
    return url in (*config.public_urls, *config.allow_origins) or url in services.node_urls


def is_of_domain(services: Services, origin: bytes) -> bool:
    """Whether it is the shared name of `--domain`, or a node's own. These pages count as this node's."""
    domain = services.config.domain
    return bool(domain) and origin.decode("latin-1") in (f"https://{domain}", *services.node_urls)


def require_origin(services: Services, scope: Scope, is_upload: Callable[[bytes, bytes], bool] | None = None) -> None:
    """Check the origin of a write or a WebSocket handshake. Raises Problem `origin_forbidden`, `json_required`.

    `is_upload(path, media type)`: see `Router`. Uploads cannot be JSON. With a cookie, they must come from the node's
    own origin.
    """
    origin = header_of(scope, b"origin")
    with_cookie = False
    if scope["type"] == "http":
        credential = credential_in(services, scope)
        with_cookie = credential is not None and credential.is_cookie
    # Administrators have cookies even with --auth open.
    if origin is not None and (with_cookie or login_is_on(services)) and not is_allowed(services, scope, origin):
        host = (header_of(scope, b"host") or b"none")[:100].decode("latin-1")
        raise Problem(
            "origin_forbidden",
            f"Pages of {origin[:100].decode('latin-1')} may not do this: the request has a different Host, {host}. "
            "A proxy has to pass Host on unchanged (nginx: proxy_set_header Host $host). To allow other pages, use "
            "--allow-origins.",
        )
    if not with_cookie:
        return
    if origin is None and header_of(scope, b"sec-fetch-site") != b"same-origin":
        raise Problem("origin_forbidden", "With a cookie this needs an Origin; programs send the token in a header.")
    if _is_json_or_empty(scope):
        return
    if not (is_upload and is_upload(scope["raw_path"], _media_type(scope)) and is_own_page(scope)):
        raise Problem("json_required", "With a cookie the body has to be sent as application/json.")


def _is_json_or_empty(scope: Scope) -> bool:
    is_empty = header_of(scope, b"content-length") in (None, b"0") and header_of(scope, b"transfer-encoding") is None
    return is_empty or _media_type(scope) == b"application/json"


def _media_type(scope: Scope) -> bytes:
    return (header_of(scope, b"content-type") or b"").partition(b";")[0].strip().lower()


def passes_always(services: Services, scope: Scope, *, with_cookie: bool) -> bool:
    """Whether `require_origin` passes a write with these headers, whatever the state."""
    origin = header_of(scope, b"origin")
    if origin is None:
        return not with_cookie
    return is_allowed(services, scope, origin) and (not with_cookie or _is_json_or_empty(scope))


def preflight_headers(services: Services, scope: Scope) -> Headers:
    """The headers that grant a CORS preflight (Fetch standard, section 3.2.2); empty if it is refused.

    Pages of this cluster's other nodes and of allowed origins may do all that a token allows. While login is off, all
    other pages may post to a room as JSON and with an Idempotency-Key. They gain no right by that: a simple request can
    post the same, and a WebSocket takes keys. `require_origin` checks each post again. Browsers send no cookie with it,
    because the preflight does not allow credentials.
    """
    origin = header_of(scope, b"origin") or b""
    if is_listed(services, origin):
        methods, headers = b"GET, POST, PUT, PATCH, DELETE", b"Authorization, Content-Type, Idempotency-Key"
        is_discovery = services.replica.state.assistants.is_on and scope["raw_path"].startswith(b"/.well-known/")
        if scope["raw_path"] == b"/mcp" or is_discovery:
            headers += b", MCP-Protocol-Version, Mcp-Method, Mcp-Name"
    elif _is_post_or_upload(scope) and not login_is_on(services):
        origin, methods, headers = b"*", b"POST", b"Content-Type, Idempotency-Key"
    else:
        return []
    return [
        (b"access-control-allow-origin", origin),
        (b"access-control-allow-methods", methods),
        (b"access-control-allow-headers", headers),
        (b"access-control-max-age", b"600"),
        (b"vary", b"Origin"),
    ]


def _is_post_or_upload(scope: Scope) -> bool:
    path: bytes = scope["raw_path"]
    return (is_room(path) or path == b"/files") and header_of(scope, b"access-control-request-method") == b"POST"


def cors_of(services: Services, scope: Scope) -> Cors | None:
    """None if the request has no origin."""
    origin = header_of(scope, b"origin")
    if origin is None:
        return None
    shared = is_allowed(services, scope, origin) and not is_own(scope, origin)
    # Only here does a page use its cookie at another node. For all else, it sends the token that it gets here.
    takes_cookie = scope.get("raw_path") == b"/me/page-token" and is_of_domain(services, origin)
    added = [(b"vary", b"Origin"), *[(b"access-control-allow-credentials", b"true")] * takes_cookie]

    def adjusted(given: Headers) -> Headers:
        headers = [header for header in given if header[0] not in _CROSS_ORIGIN or shared]
        if shared:
            headers = [(_ALLOW, origin) if header[0] == _ALLOW else header for header in headers]
        return [*headers, *added]

    return adjusted


def with_cors(services: Services, scope: Scope, send: Send) -> Send:
    """Wrap `send` so that, once login is on, only allowed origins get CORS headers (Fetch standard, section 3.2)."""
    adjusted = cors_of(services, scope)
    if adjusted is None:
        return send

    async def shared_send(message: Message) -> None:
        # Checked this late because the team may have been closed while the request waited.
        if message["type"] == "http.response.start" and login_is_on(services):
            message = {**message, "headers": adjusted(message["headers"])}
        await send(message)

    return shared_send

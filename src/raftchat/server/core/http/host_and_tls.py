"""Checks a request's `Host`, and detects whether the client used TLS, directly or up to a proxy.

From this machine and from `--trusted-proxies`, `X-Forwarded-Proto` counts, or else `Forwarded` (RFC 7239). From other
addresses anybody could send these headers. There, a request counts as TLS if `--public-urls` lists its host with https.
A client that lies only gets its own cookie under another name. `Host` is needed to recognise this node's own pages.
"""

from __future__ import annotations

import re
from collections.abc import Iterable

from starlette.types import Scope

from raftchat.config import Config
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.rate_limits import is_local_address
from raftchat.server.core.http.trusted_proxies import ForwardedClient

_BY_TLS = frozenset(("https", "wss"))
_NOT_IN_HOST = re.compile(rb"[\s,/?#@\\]")
"""Characters that cannot occur in host:port. A comma means that two headers were joined."""


def require_host(version: str, headers: Iterable[tuple[bytes, bytes]]) -> None:
    """Raise Problem `bad_request` unless the request names exactly one host (RFC 9112 section 3.2)."""
    hosts = [value for name, value in headers if name == b"host"]
    if not hosts:
        if version == "1.0":
            return
        raise Problem(
            "bad_request",
            "The request has no Host, which HTTP/1.1 requires. If a proxy is in front, make it send one: for "
            "nginx, proxy_set_header Host $host.",
        )
    if len(hosts) > 1 or _NOT_IN_HOST.search(hosts[0]):
        raise Problem("bad_request", "The request must name one host in Host, such as chat.example.org:8443.")


def is_tls(scheme: str | None) -> bool:
    return scheme in _BY_TLS


def uses_tls(config: Config, scope: Scope) -> bool:
    if is_tls(scope.get("scheme")):
        return True
    client = scope.get("client")
    near = isinstance(client, ForwardedClient) or (client is not None and is_local_address(str(client[0])))
    return is_tls_at_proxy(config, scope["headers"], near=near)


def request_origin(config: Config, scope: Scope) -> str:
    """Scheme and `Host` as the client used them: `https://chat.example.org`."""
    host = next((value for name, value in scope["headers"] if name == b"host"), b"")
    return f"{'https' if uses_tls(config, scope) else 'http'}://{host.decode('latin-1')}"


def is_tls_at_proxy(config: Config, headers: Iterable[tuple[bytes, bytes]], *, near: bool) -> bool:
    """Whether a plain HTTP request reached a proxy over TLS. `near`: from this machine or a trusted proxy."""
    # The first header of each name counts. A client that adds one harms only itself.
    head = dict(reversed(list(headers)))
    if near:
        scheme = _forwarded_scheme(head)
        if scheme is not None:
            return is_tls(scheme)
    host = head.get(b"host", b"").decode("latin-1").lower().removesuffix(":443")
    return f"https://{host}" in config.public_urls


def _forwarded_scheme(head: dict[bytes, bytes]) -> str | None:
    """The scheme that a proxy reports, or None. With several proxies, the first value is the client's."""
    proto = head.get(b"x-forwarded-proto")
    if proto is not None:
        return proto.partition(b",")[0].strip().lower().decode("latin-1")
    for pair in head.get(b"forwarded", b"").partition(b",")[0].split(b";"):
        name, _, value = pair.partition(b"=")
        if name.strip().lower() == b"proto":
            return value.strip().strip(b'"').lower().decode("latin-1")
    return None

"""Which host name a passkey belongs to (WebAuthn's relying party), given the page that asks."""

from __future__ import annotations

from ipaddress import ip_address
from typing import NamedTuple
from urllib.parse import urlsplit

from starlette.types import Scope

from raftchat.server.core.access.origins import header_of, is_of_domain, is_own
from raftchat.server.core.http.host_and_tls import request_origin
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.services.services import Services

declare("passkeys_unavailable", Kind(409, False, "Passkeys need HTTPS and a host name. An IP address does not work."))


class Site(NamedTuple):
    name: str
    origin: str
    """The only one that a browser's answer may name."""


def site_of(services: Services, scope: Scope) -> Site:
    """Raises Problem `passkeys_unavailable`, `origin_forbidden`.

    Only the operator's options make a page count for a name above its own. Whoever relays a request can choose `Host`
    and `Origin`, so with these alone a page of `evil.chat.example.org` would pass for `chat.example.org`.
    """
    config, sent = services.config, header_of(scope, b"origin")
    origin = request_origin(config, scope) if sent is None else sent.decode("latin-1")
    host = _host_of(origin)
    if not host or _is_address(host) or not (origin.startswith("https://") or f".{host}".endswith(".localhost")):
        raise Problem("passkeys_unavailable")
    if is_of_domain(services, origin.encode("latin-1")):
        return Site(config.domain, origin)
    if origin in config.public_urls:
        shared = (name for name in map(_host_of, config.public_urls) if f".{host}".endswith(f".{name}"))
        return Site(min(shared, key=len), origin)
    if sent is None or is_own(scope, sent):
        return Site(host, origin)
    raise Problem("origin_forbidden", "Passkeys work only on this chat's own pages.")


def _host_of(origin: str) -> str:
    try:
        return urlsplit(origin).hostname or ""
    except ValueError:
        return ""


def _is_address(host: str) -> bool:
    try:
        ip_address(host)
    except ValueError:
        return False
    return True

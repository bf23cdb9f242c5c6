"""Selects the requests for the fast path: only those for which it is certain to behave like ASGI."""

from __future__ import annotations

from typing import NamedTuple

from raftchat.net.socket_owner import PEER
from raftchat.server.core.access.former_requests import FormerRequests
from raftchat.server.core.access.guests import awaits_setup, is_too_early
from raftchat.server.core.access.identity import Credential, credential_of
from raftchat.server.core.access.origins import cors_of, passes_always
from raftchat.server.core.http.host_and_tls import is_tls, is_tls_at_proxy
from raftchat.server.core.http.idempotency import is_key
from raftchat.server.core.http.query import whole_number
from raftchat.server.core.http.trusted_proxies import TrustedProxies
from raftchat.server.core.services.services import Services
from raftchat.server.core.views.pages import Pages
from raftchat.server.drivers.fast_path.commands import CommandHead, ParsedCommand
from raftchat.server.drivers.fast_path.cycle import Connection, MakeCycle
from raftchat.server.drivers.fast_path.downloads import DownloadHead
from raftchat.server.drivers.fast_path.pages import page_head
from raftchat.server.drivers.fast_path.posts import ParsedPost, body_max_bytes, post_head
from raftchat.server.drivers.oauth.endpoints import has_access_token
from raftchat.server.drivers.routing import Router

_ROOM = b"/rooms/"
_CREDENTIALS = frozenset((b"authorization", b"cookie"))
_UNUSUAL = frozenset((b"content-encoding", b"expect", b"transfer-encoding", b"x-forwarded-prefix"))


class _Head(NamedTuple):
    """What the selection needs of a request's headers."""

    size_bytes: int | None
    key: bytes | None
    """The idempotency key."""
    credential: Credential | None
    any_origin_may: bool
    """Whether the request is allowed whatever page sent it. The team may be closed while its head is cached."""
    keep_alive: bool


class Selection:
    """Picks a request's cycle factory.

    The choice is cached by the bytes of the head, so cycles check rights themselves. Until the worker's state is ready,
    requests go through ASGI and wait there. The caller ensures that all earlier requests of the connection are
    answered and that the client is reading: only an ASGI task can wait for a slow client.
    """

    def __init__(self, services: Services, proxies: TrustedProxies, router: Router) -> None:
        self._services, self._proxies, self._router = services, proxies, router
        self._config, self._replica = services.config, services.replica
        self._pages, self._former = Pages.of(services), FormerRequests.of(services)
        self._size_max_bytes = body_max_bytes(services.config)

    def select_cycle(self, protocol: Connection) -> MakeCycle | None:
        """Return None for a request that must go through ASGI."""
        url, method = protocol.url, protocol.parser.get_method()
        protocol.trust_cache(not (is_early := self._is_too_early(protocol)))
        if is_early:
            return None
        segment, question, query = url[len(_ROOM) :].partition(b"?")
        is_command = self._router.frequent(method.decode(), url) is not None
        if not is_command and (not url.startswith(_ROOM) or not segment or b"/" in segment or b"#" in url):
            return None
        head = self._usual_head(protocol)
        if head is None or (head.size_bytes or 0) > self._size_max_bytes:
            return None
        if is_command:
            return self._command(protocol, head)
        if method == b"POST" and not question and head.size_bytes is not None:
            return self._post(protocol, head, segment)
        is_plain_read = method == b"GET" and head.size_bytes is None and head.key is None
        if is_plain_read and head.any_origin_may and self._replica.replayed:
            return page_head(self._pages, query, self._services, segment, head.keep_alive, head.credential)
        return None

    def _is_too_early(self, protocol: Connection) -> bool:
        """Whether a guest would have to wait for the setup. That depends on the connection, not only on the head."""
        if not awaits_setup(self._services):
            return False
        scope = {"client": protocol.client, "scheme": protocol.scheme, "headers": protocol.headers, PEER: protocol.peer}
        return is_too_early(self._services, scope)

    def _usual_head(self, protocol: Connection) -> _Head | None:
        """Return None if a header asks for something that only ASGI does."""
        config, parser = self._config, protocol.parser
        if config.domain and self._former.domain_in(protocol.headers):
            return None  # Only ASGI notes who uses a former domain.
        size_bytes = key = None
        has_credential = has_origin = False
        for name, value in protocol.headers:
            if name == b"content-length":
                size_bytes = whole_number(value.strip())
                if size_bytes is None:
                    return None
            elif name in _CREDENTIALS:
                has_credential = True
            elif name == b"origin":
                has_origin = True
            elif name == b"idempotency-key":
                if key is not None or not is_key(key := value, config.key_size_max_bytes):
                    return None
            elif name in _UNUSUAL or (name == b"content-type" and value.lower().startswith(b"multipart/")):
                return None
        if has_credential and has_access_token({"headers": protocol.headers}):
            return None  # Only ASGI explains why it is refused.
        credential = self._credential(protocol, near=False) if has_credential else None
        # Whether a proxy is trusted depends on more than the head.
        if has_credential and credential != self._credential(protocol, near=True):
            return None
        if credential is None and self._services.auth == "required":
            return None
        any_origin_may = not has_origin or (config.auth == "open" and credential is None)
        keep_alive = parser.get_http_version() != "1.0" and parser.should_keep_alive()
        return _Head(size_bytes, key, credential, any_origin_may, keep_alive)

    def _credential(self, protocol: Connection, *, near: bool) -> Credential | None:
        https = is_tls(protocol.scheme) or is_tls_at_proxy(self._config, protocol.headers, near=near)
        return credential_of(protocol.headers, https=https, cluster_id=self._replica.cluster_id)

    def _command(self, protocol: Connection, head: _Head) -> MakeCycle | None:
        services, headers, credential = self._services, protocol.headers, head.credential
        scope = {"headers": headers}
        if credential is None or not self._replica.caught_up:
            return None
        method, is_bodiless = protocol.parser.get_method().decode(), not head.size_bytes and head.key is None
        is_download = method == "GET"
        if is_download and not is_bodiless:
            return None
        # Any origin may ask for a file, but foreign ones go through ASGI: if such an origin later becomes a node's,
        # its cached CORS headers would be wrong.
        if not passes_always(services, scope, with_cookie=credential.is_cookie and not is_download):
            return None
        named, cors = self._proxies.named_client(headers), cors_of(services, scope)
        shared = (DownloadHead if is_download else CommandHead)(
            services, self._router, method, headers, head.keep_alive, is_bodiless, credential, named, cors
        )
        make = shared.for_path(protocol.url)
        return None if make is None else ParsedCommand(shared, make)

    def _post(self, protocol: Connection, head: _Head, segment: bytes) -> MakeCycle | None:
        services, scope = self._services, {"headers": protocol.headers}
        with_cookie = head.credential is not None and head.credential.is_cookie
        passes = passes_always(services, scope, with_cookie=with_cookie)
        if not self._replica.caught_up or not (passes or (head.any_origin_may and not with_cookie)):
            return None
        named = self._proxies.named_client(protocol.headers) if self._config.post_rate_per_s else None
        cors = cors_of(services, scope) if passes else None
        return ParsedPost(post_head(services, head.keep_alive, head.credential, named, cors), segment, head.key)

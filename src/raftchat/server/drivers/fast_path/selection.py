"""Selects the requests for the fast path: only those for which it is certain to behave like ASGI."""

from __future__ import annotations

from raftchat.server.core.access.former_requests import FormerRequests
from raftchat.server.core.access.identity import Credential, credential_of
from raftchat.server.core.access.origins import cors_of, passes_always
from raftchat.server.core.http.host_and_tls import is_tls, is_tls_at_proxy
from raftchat.server.core.http.idempotency import is_key
from raftchat.server.core.http.query import whole_number
from raftchat.server.core.http.trusted_proxies import TrustedProxies
from raftchat.server.core.services.services import Services
from raftchat.server.core.views.pages import Pages
from raftchat.server.drivers.fast_path.commands import CommandHead, ParsedCommand
from raftchat.server.drivers.fast_path.cycle import Connection, CycleSelector, MakeCycle
from raftchat.server.drivers.fast_path.pages import page_head
from raftchat.server.drivers.fast_path.posts import ParsedPost, body_max_bytes, post_head
from raftchat.server.drivers.oauth.endpoints import has_access_token
from raftchat.server.drivers.routing import Router

_ROOM = b"/rooms/"
_CREDENTIALS = frozenset((b"authorization", b"cookie"))
_UNUSUAL = frozenset((b"content-encoding", b"expect", b"transfer-encoding", b"x-forwarded-prefix"))


def cycle_selector(services: Services, proxies: TrustedProxies, router: Router) -> CycleSelector:
    """Build the function that picks a request's cycle factory.

    The choice is cached by the bytes of the head, so cycles check rights themselves. Until the worker's state is ready,
    requests go through ASGI and wait there. The caller ensures that all earlier requests of the connection are
    answered and that the client is reading: only an ASGI task can wait for a slow client.
    """
    pages, former = Pages.of(services), FormerRequests.of(services)
    config, replica = services.config, services.replica
    size_max_bytes = body_max_bytes(config)

    def credential_in(protocol: Connection, *, near: bool) -> Credential | None:
        headers = protocol.headers
        https = is_tls(protocol.scheme) or is_tls_at_proxy(config, headers, near=near)
        return credential_of(headers, https=https, cluster_id=replica.cluster_id)

    def command(
        protocol: Connection, credential: Credential, *, keep_alive: bool, is_bodiless: bool
    ) -> MakeCycle | None:
        headers, method = protocol.headers, protocol.parser.get_method().decode()
        scope = {"headers": headers}
        if not replica.caught_up or not passes_always(services, scope, with_cookie=credential.is_cookie):
            return None
        named, cors = proxies.named_client(headers), cors_of(services, scope)
        head = CommandHead(services, router, method, headers, keep_alive, is_bodiless, credential, named, cors)
        make = head.for_path(protocol.url)
        return None if make is None else ParsedCommand(head, make)

    def select_cycle(protocol: Connection) -> MakeCycle | None:
        url, parser = protocol.url, protocol.parser
        method = parser.get_method()
        segment, question, query = url[len(_ROOM) :].partition(b"?")
        is_command = router.frequent(method.decode(), url) is not None
        if not is_command and (not url.startswith(_ROOM) or not segment or b"/" in segment or b"#" in url):
            return None
        if config.domain and former.domain_in(protocol.headers):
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
        credential = credential_in(protocol, near=False) if has_credential else None
        # Whether a proxy is trusted depends on more than the head.
        if has_credential and credential != credential_in(protocol, near=True):
            return None
        if credential is None and services.auth == "required":
            return None
        # Whether any other page may do this depends on more than the head. The team may be closed while it is cached.
        any_origin_may = not has_origin or (config.auth == "open" and credential is None)
        keep_alive = parser.get_http_version() != "1.0" and parser.should_keep_alive()
        if is_command:
            if credential is None or (size_bytes or 0) > size_max_bytes:
                return None
            return command(protocol, credential, keep_alive=keep_alive, is_bodiless=not size_bytes and key is None)
        if method == b"POST" and not question and size_bytes is not None and size_bytes <= size_max_bytes:
            scope = {"headers": protocol.headers}
            with_cookie = credential is not None and credential.is_cookie
            passes = passes_always(services, scope, with_cookie=with_cookie)
            if not replica.caught_up or not (passes or (any_origin_may and not with_cookie)):
                return None
            named = proxies.named_client(protocol.headers) if config.post_rate_per_s else None
            cors = cors_of(services, scope) if passes else None
            return ParsedPost(post_head(services, keep_alive, credential, named, cors), segment, key)
        if method == b"GET" and size_bytes is None and key is None and any_origin_may and replica.replayed:
            return page_head(pages, query, services, segment, keep_alive, credential)
        return None

    return select_cycle

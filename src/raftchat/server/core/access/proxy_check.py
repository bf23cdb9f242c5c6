"""Detects a reverse proxy that does not match `--trusted-proxies`, so that health can show a hint.

Only successful logins count, so a stranger's headers cannot cause the hint.
"""

from __future__ import annotations

from ipaddress import ip_address

from starlette.types import Scope

from raftchat.server.core.access.local_clients import is_loopback_origin
from raftchat.server.core.http.host_and_tls import is_tls
from raftchat.server.core.http.trusted_proxies import ForwardedClient, TrustedProxies
from raftchat.server.core.services.job_failures import JobFailures, Work
from raftchat.server.core.services.services import Services


def check_proxy(services: Services, scope: Scope) -> None:
    """Record for the health hint whether a successful login came through a proxy that hides the client's address."""
    client, headers, job_failures = scope.get("client"), dict(scope["headers"]), JobFailures.of(services)
    if client is None:
        return
    host, origin, has_header = client[0], headers.get(b"origin", b""), b"x-forwarded-for" in headers
    # Without a remote origin, the client may be a script or a browser on the proxy's own machine.
    is_remote_page = bool(origin) and not is_loopback_origin(origin)
    has_ended_tls = is_remote_page and origin.startswith(b"https:") and not is_tls(scope.get("scheme"))
    if isinstance(client, ForwardedClient) and has_header:
        job_failures.succeeded(Work.PROXY)
    elif host in TrustedProxies(services.config.trusted_proxies):
        if is_remote_page and not has_header:
            reason = f"the trusted proxy {host} sets no X-Forwarded-For, so its visitors can claim any address"
            job_failures.failed(Work.PROXY, reason)
    # From a public address, X-Forwarded-For more likely comes from a proxy in the visitor's own network.
    elif has_ended_tls or (has_header and _is_private(host)):
        reason = (
            f"the proxy {host} is not in --trusted-proxies, so all its visitors count as one, and a stranger's wrong "
            "passwords lock an account for everybody"
        )
        job_failures.failed(Work.PROXY, reason)


def _is_private(host: str) -> bool:
    try:
        return ip_address(host).is_private
    except ValueError:  # The admin socket's client has a name instead of an IP address.
        return False

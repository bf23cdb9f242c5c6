"""Names, parses, sets and deletes the login cookies. Does not validate tokens.

Browsers send a host's cookies to all its ports, so a login has two cookies. The common cookie has the same name in
every cluster, so a login at another cluster on the host overwrites it. The cluster's own cookie has the cluster ID in
its name. Its value is `GUEST` if the common cookie appears to belong to another cluster.
"""

from __future__ import annotations

from collections.abc import Iterable

from raftchat.server.core.http.security import Headers

GUEST = b"guest"
_GUEST_AGE_S = 30 * 24 * 3600

_BORROWED = b"raft-chat-borrowed=1"
"""The page sets this cookie in a browser that is not the user's own."""

_HTTP, _HTTPS = b"raftchat", b"__Host-raftchat"
_CLUSTER_PREFIXES = (b"raftchat-", b"__Host-raftchat-")
"""Prefixes of the cookie names that contain a cluster ID."""


def _names(kinds: Iterable[bytes], cluster_id: str) -> list[bytes]:
    """Cookie names, the common ones first. `cluster_id` is empty while unknown."""
    return [*kinds, *(b"%b-%b" % (kind, cluster_id.encode()) for kind in kinds if cluster_id)]


def tokens_of(
    headers: Iterable[tuple[bytes, bytes]], *, https: bool, cluster_id: str
) -> dict[bytes, tuple[bytes, ...]]:
    """Candidate tokens for this cluster, each with the names of its cookies. The first valid token counts.

    `https`: the request came over TLS (`host_and_tls.py`), so only `__Host-` cookies count. Sibling hosts, and
    attackers on a plain HTTP connection, can set the others (RFC 6265bis, section 4.1.3).
    """
    cookies: dict[bytes, bytes] = {}
    for header, value in headers:
        if header == b"cookie":
            for cookie in value.split(b";"):
                name, _, token = cookie.strip().partition(b"=")
                if token:
                    cookies.setdefault(name, token)
    own = _names((_HTTPS,) if https else (_HTTPS, _HTTP), cluster_id)
    every_own = _names((_HTTPS, _HTTP), cluster_id)
    others = {cookies[name] for name in cookies if name.startswith(_CLUSTER_PREFIXES) and name not in every_own}
    found: dict[bytes, tuple[bytes, ...]] = {}
    for name in own:
        if name in cookies and not (cluster_id and cookies[name] in others):
            found[cookies[name]] = (*found.get(cookies[name], ()), name)
    return found


def has_own(names: Iterable[bytes]) -> bool:
    """Whether the cluster's own cookie is among these names from `tokens_of`."""
    return any(name.startswith(_CLUSTER_PREFIXES) for name in names)


def is_borrowed(headers: Iterable[tuple[bytes, bytes]]) -> bool:
    """Whether the request comes from a browser that must keep nothing."""
    return any(name == b"cookie" and _BORROWED in value for name, value in headers)


def set_cookies(token: str, *, https: bool, cluster_id: str, age_s: int | None) -> Headers:
    """The headers that store a login. Without `age_s`, the browser drops it when it closes."""
    return [_set_cookie(name, token, age_s) for name in _names([_HTTPS if https else _HTTP], cluster_id)]


def own_name(*, https: bool, cluster_id: str) -> bytes:
    """The name of the cluster's own cookie. Empty while the cluster ID is unknown."""
    return _names([_HTTPS if https else _HTTP], cluster_id)[-1] if cluster_id else b""


def guest_cookie(name: bytes) -> tuple[bytes, bytes]:
    """A header that marks the browser as a guest: its other cookies do not belong to this cluster."""
    return _set_cookie(name, GUEST.decode(), _GUEST_AGE_S)


def drop_cookies(names: Iterable[bytes]) -> Headers:
    return [_set_cookie(name, "", 0) for name in names]


def _set_cookie(name: bytes, token: str, age_s: int | None) -> tuple[bytes, bytes]:
    """Scripts cannot read the cookie, and only this host's pages send it (SameSite, and `__Host-` with TLS)."""
    secure = b"; Secure" if name.startswith(_HTTPS) else b""
    age = b"" if age_s is None else b"; Max-Age=%d" % age_s
    value = b"%b=%b; Path=/%b; HttpOnly; SameSite=Strict%b" % (name, token.encode(), age, secure)
    return b"set-cookie", value

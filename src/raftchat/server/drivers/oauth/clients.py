"""Registers clients (RFC 7591) without storing them: a client's ID holds its name and hashes of its redirect URIs.

The ID needs no signature. Anybody may register anything, so a forged ID is only another client. What protects people
is that a code goes only to a URI of the ID, whose host or private scheme the consent page shows.

Nothing is stored so that strangers cannot fill the log. MCP prefers Client ID Metadata Documents, but a node would have
to fetch a URL that a stranger names, and a client without a website could not connect.
"""

from __future__ import annotations

import base64
import re
from contextlib import suppress
from hashlib import sha256
from typing import Any, NamedTuple, Self

import msgspec

from raftchat.chat import invisible
from raftchat.chat.patterns import lazy_pattern
from raftchat.server.core.services.sealing import base64url
from raftchat.server.drivers.oauth.protocol import OAuthError

GRANT_TYPES = ("authorization_code", "refresh_token")
_URIS_MAX = 10
_NAME_MAX_BYTES = 80
_HASH_BYTES = 12
_HOST = r"[a-z0-9.-]{1,150}|\[[0-9a-f:]{2,39}\]"
_REST = r"[/?][\w.~%!$&'()*+,;=:@/?-]{0,2000}"
_URI = lazy_pattern(rf"(https?)://({_HOST})(:\d{{1,5}})?({_REST})?", re.I | re.ASCII)
"""The form of a redirect URI. It is narrow, so that a browser cannot find another host in it than this does."""
_LOOPBACK = ("localhost", "127.0.0.1", "[::1]")
_PRIVATE_URI = lazy_pattern(rf"(([a-z][a-z0-9.-]{{1,69}}):(?://[\w.-]{{0,70}}|(?=/[^/])))(?:{_REST})?", re.I | re.ASCII)
"""A URI that opens a program on the person's computer (RFC 8252 section 7.1): `editor://name/path` or
`org.example.app:/path`. Without the slash or with a `+`, a scheme often wraps another URL, or belongs to a website."""
_PUBLIC_SCHEME = lazy_pattern(
    # The browser runs or shows these itself.
    r"about|blob|content|data|file|filesystem|jar|javascript|livescript|resource|vbscript|view-source|.*-extension"
    # These reach another machine.
    r"|afp|dav|davs|feed|ftp|ftps|git|gopher|imap|ipfs|ipns|irc|ircs|ldap|ldaps|mailto|news|nfs|nntp|rtsp|sftp|sip|sips"
    r"|smb|sms|ssh|tel|telnet|vnc|webcal|webcals|ws|wss|xmpp|.*http.*"
    # These hand a URL to a browser or to the system.
    r"|android-app|intent|search|search-ms|shell|(brave|chrome|edge|firefox|itms|microsoft-edge|ms|opera)(-.*)?"
    r"|googlechromes?"
)
"""Schemes that are refused as private schemes. The list cannot be complete, so the consent page shows the scheme."""


class Redirect(NamedTuple):
    """An acceptable redirect URI."""

    uri: str
    host: str
    """The host, as the consent page shows it. It includes a private scheme: `editor://name`."""
    hash: bytes
    is_local: bool
    """Whether the URI leads to a program on the person's computer."""

    @classmethod
    def parse(cls, uri: str) -> Self | None:
        """Return None unless the URI is HTTPS, on loopback or of a private scheme, and has no fragment or password."""
        if (found := _PRIVATE_URI.fullmatch(uri)) and not _PUBLIC_SCHEME.fullmatch(found[2].lower()):
            return cls(uri, found[1].lower(), _hash(uri), is_local=True)
        if (found := _URI.fullmatch(uri)) is None:
            return None
        scheme, host, _, rest = found.groups("")
        if host.lower() not in _LOOPBACK and scheme != "https":
            return None
        # A local program listens on whichever port is free (RFC 8252 section 7.3).
        compared = f"{scheme}://{host}{rest or '/'}" if host in _LOOPBACK else uri
        return cls(uri, host.lower(), _hash(compared), host.lower() in _LOOPBACK)


def _hash(uri: str) -> bytes:
    return sha256(uri.encode()).digest()[:_HASH_BYTES]


class Client(NamedTuple):
    name: str
    """What it calls itself."""
    redirects: list[bytes]

    @property
    def id(self) -> str:
        return base64url(msgspec.msgpack.encode(self))

    @classmethod
    def parse(cls, id: str) -> Self:
        """Read a client from its ID. Raises OAuthError."""
        with suppress(ValueError, msgspec.DecodeError):
            client = msgspec.msgpack.decode(base64.urlsafe_b64decode(f"{id}=="), type=cls)
            if client.name == _readable(client.name):
                return client
        raise OAuthError("invalid_client", "The client_id is unknown. The client must register itself (RFC 7591).")


class _Metadata(msgspec.Struct):
    redirect_uris: list[str]
    client_name: str | None = None


def register(body: bytes) -> dict[str, Any]:
    """Return the answer to a registration. Raises OAuthError."""
    try:
        metadata = msgspec.json.decode(body, type=_Metadata)
    except ValueError, msgspec.DecodeError, RecursionError:
        raise OAuthError("invalid_client_metadata", "Send a JSON object with redirect_uris and client_name.") from None
    # The others are left out and not refused, because a client may list URIs that it will not use here.
    redirects = [*filter(None, map(Redirect.parse, metadata.redirect_uris))]
    if not 0 < len(redirects) <= _URIS_MAX:
        wanted = f"Give 1 to {_URIS_MAX} redirect_uris that are HTTPS, on loopback, or of the program's own scheme."
        raise OAuthError("invalid_redirect_uri", wanted)
    client = Client(_readable(metadata.client_name or ""), sorted({redirect.hash for redirect in redirects}))
    return {
        "client_id": client.id,
        "client_name": client.name,
        "redirect_uris": [redirect.uri for redirect in redirects],
        "grant_types": GRANT_TYPES,
        "response_types": ["code"],
        "token_endpoint_auth_method": "none",
    }


def _readable(name: str) -> str:
    """The name on one short line, without characters that hide or reorder text."""
    visible = "".join(char for char in name if char.isspace() or (char.isprintable() and not invisible.find(char)))
    return " ".join(visible.split()).encode()[:_NAME_MAX_BYTES].decode(errors="ignore").strip() or "Unnamed assistant"

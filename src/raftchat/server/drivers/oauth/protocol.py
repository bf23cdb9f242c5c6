"""What all steps of OAuth share: errors, parameters, and the chat's address as an issuer."""

from __future__ import annotations

import re
from urllib.parse import parse_qsl

from starlette.types import Scope

from raftchat.server.core.http.host_and_tls import request_origin
from raftchat.server.core.http.paths import proxy_prefix
from raftchat.server.core.services.services import Services

SIZE_MAX_BYTES = 16 * 1024
"""The largest size of a query, a form or a registration."""
_URL = re.compile(r"(https?)://([^/?#]+)([^?#]*)", re.IGNORECASE)
_DEFAULT_PORTS = {"http": ":80", "https": ":443"}


class OAuthError(Exception):
    """A refusal as in RFC 6749 section 5.2. People see `description`, so it never quotes the request."""

    def __init__(self, code: str, description: str) -> None:
        super().__init__(description)
        self.code, self.description = code, description


class Parameters(dict[str, str]):
    """A query or a form. Asking for a missing or empty parameter raises OAuthError."""

    def __init__(self, encoded: str) -> None:
        """Raises OAuthError."""
        if len(encoded) > SIZE_MAX_BYTES or not encoded.isascii():
            raise OAuthError(
                "invalid_request", f"The parameters must be URL-encoded, in at most {SIZE_MAX_BYTES} bytes."
            )
        pairs = parse_qsl(encoded)
        super().__init__(pairs)
        if len(set(pairs)) > len(self):
            raise OAuthError("invalid_request", "A parameter has several values.")

    def __missing__(self, name: str) -> str:
        raise OAuthError("invalid_request", f"The parameter {name} is missing.")


def canonical(url: str) -> str:
    """The URL with scheme and host in lower case, and without a default port or a final slash. Empty if it is none."""
    if (found := _URL.fullmatch(url)) is None:
        return ""
    scheme = found[1].lower()
    return f"{scheme}://{found[2].lower().removesuffix(_DEFAULT_PORTS[scheme])}{found[3].rstrip('/')}"


def issuer_of(services: Services, scope: Scope) -> str:
    """The chat's address as this request's client knows it."""
    return canonical(request_origin(services.config, scope) + proxy_prefix(scope["headers"]).decode())

"""The STUN and TURN servers that browsers are given. No node ever contacts them.

The credentials are those of coturn's `use-auth-secret` (draft-uberti-behave-turn-rest-00), or a hosted service's
fixed login (RFC 8489, 9.2).
"""

from __future__ import annotations

import base64
import hmac
from collections.abc import Sequence
from typing import Annotated

import msgspec

from raftchat.chat.team.built_in_calls import SERVERS_MAX, is_server_url
from raftchat.server.core.bot_endpoints.secrets import SigningSecrets
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services

LIFETIME_S = 3600

declare("call_servers_invalid", Kind(422, False, "A server's URL begins with `stun:`, `turn:` or `turns:`."))
declare("call_relay_missing", Kind(409, False, "Calls are limited to a relay, and no TURN server is set up."))


class IceServer(Shape, omit_defaults=True):
    urls: list[str] = msgspec.field(name="URLs")
    username: Annotated[str, Rule("The name with which to log in to a TURN server.")] = ""
    credential: Annotated[
        str, Rule(f"The TURN server's password. Unless the login is fixed, it is valid for {LIFETIME_S // 60} minutes.")
    ] = ""


def checked_servers(given: Sequence[str]) -> tuple[str, ...]:
    """Normalize the URLs. Raises Problem `call_servers_invalid` for one that browsers reject, which breaks calls."""
    if len(given) > SERVERS_MAX:
        raise Problem("call_servers_invalid", "Name at most {max} servers.", max=SERVERS_MAX)
    urls = tuple(dict.fromkeys(url.strip().lower() for url in given))
    if not all(map(is_server_url, urls)):
        raise Problem(
            "call_servers_invalid",
            "Write each server like {example} or stun:stun.example.org:3478, without //.",
            example="turn:turn.example.org:3478",
        )
    return urls


def relay_secret(services: Services) -> str | None:
    """The TURN servers' shared secret or password, or None if none is set or this node has not received it yet."""
    settings = services.replica.state.built_in_calls.settings
    stored = SigningSecrets.of(services).get(settings.secret)
    return stored.partition(":")[2] if stored and settings.username else stored  # A password follows its salt.


def ice_servers(services: Services, account: int) -> list[IceServer]:
    """Return the servers with fresh credentials. Raises Problem `call_relay_missing`."""
    settings, secret = services.replica.state.built_in_calls.settings, relay_secret(services)
    servers = []
    if stun := [url for url in settings.servers if url not in settings.relays and not settings.is_relay_only]:
        servers.append(IceServer(stun))
    if settings.relays and secret and settings.username:
        servers.append(IceServer(settings.relays, settings.username, secret))
    elif settings.relays and secret:
        # coturn counts its quota for each user by the part after the colon.
        username = f"{services.time_ms() // 1000 + LIFETIME_S}:{account}"
        credential = base64.b64encode(hmac.digest(secret.encode(), username.encode(), "sha1")).decode()
        servers.append(IceServer(settings.relays, username, credential))
    elif settings.is_relay_only:
        raise Problem("call_relay_missing", "Calls are limited to a relay, and this node lacks its secret.")
    return servers

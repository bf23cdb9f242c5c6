"""Checks mail addresses and the URL of a mail server, and finds the address with which links in mails begin."""

from __future__ import annotations

import re
from contextlib import suppress
from ipaddress import ip_address
from typing import NamedTuple
from urllib.parse import quote, unquote, urlsplit

from raftchat.chat.accounts.profile_texts import EMAIL_MAX
from raftchat.chat.addresses import is_public
from raftchat.chat.errors import Refused
from raftchat.chat.mail.settings import Settings
from raftchat.config import Config

URL_MAX = 2000
QUERY_LEVEL = 7
"""From this feature level on, a mail server's URL may have a query. An older leader could not read it."""
WEB_ADDRESS_MAX = 300
WEB_ADDRESS = rf"^https?://[!$-.0-;=@-~][!$-;=@-~]{{0,{WEB_ADDRESS_MAX}}}$"
"""The web client's URL: visible ASCII, without a query or a fragment."""
_ATOM = r"[\w#$&'*+/=^`{|}~-]+"
"""RFC 5322's, without the signs of source routes (`%`, `!`) and of encoded words (`?`)."""
_LABEL = r"[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?"
_ADDRESS = rf"(?!-){_ATOM}(?:\.{_ATOM})*@{_LABEL}(?:\.{_LABEL})*"
_URL = r"(smtps?)://(?:([^:]+)(?::(.*))?@)?([\w.-]{1,253}|\[[0-9a-f:.]{2,45}\])(?::([0-9]{1,5}))?/?(?:\?([^@]*))?"
_OAUTH = r"client_id=([\w-]{1,100})&tenant=(\w[\w.-]{0,252})"
_OAUTH_EXAMPLE = "smtp://chat@example.org@smtp.office365.com?tenant=ID&client_id=ID"
_SUBMISSION_PORT, _TLS_PORT, _RELAY_PORT = 587, 465, 25
_MICROSOFT_PER_MINUTE = 30
"""For one mailbox: learn.microsoft.com/exchange/troubleshoot/send-emails/smtp-submission-improvements"""


def on_the_wire(address: str) -> str:
    """Return an address in ASCII, as SMTP takes it, or an empty string if it has no such form."""
    local, _, domain = address.rpartition("@")
    if len(address) > EMAIL_MAX:
        return ""
    if not domain.isascii():
        import idna

        with suppress(idna.IDNAError):
            domain = idna.encode(domain, uts46=True).decode()
    plain = f"{local}@{domain}"
    return plain if re.fullmatch(_ADDRESS, plain, re.ASCII | re.IGNORECASE) else ""


def checked_address(address: str, config: Config | None = None) -> str:
    """Return the address in its ASCII form, by which quotas count it. Raises Refused `email_invalid`."""
    if not (plain := on_the_wire(address.strip())):
        detail = f"{address[:80]!r} is not an address like ann@example.org, without a name, and in ASCII before the @."
        raise Refused("email_invalid", detail)
    return plain


class Server(NamedTuple):
    scheme: str
    user: str
    host: str
    port: int
    has_tls: bool = True
    """False: an administrator has allowed a relay without it."""
    tenant: str = ""
    """At Microsoft 365. With one, the login is by OAuth, and the password is the secret of `client_id`."""
    client_id: str = ""

    @property
    def is_microsoft(self) -> bool:
        return bool(self.tenant) or self.host.endswith((".office365.com", ".office365.us"))

    @property
    def query(self) -> str:
        if self.tenant:
            return f"?tenant={self.tenant}&client_id={self.client_id}"
        return "" if self.has_tls else "?tls=off"

    @property
    def is_loopback(self) -> bool:
        """Whether the URL itself says so. Another name could lead elsewhere tomorrow."""
        with suppress(ValueError):
            return ip_address(self.host).is_loopback
        return self.host == "localhost"

    @property
    def url(self) -> str:
        host = f"[{self.host}]" if ":" in self.host else self.host
        return f"{self.scheme}://{quote(self.user, safe='')}{'@' * bool(self.user)}{host}:{self.port}{self.query}"


def parse_url(url: str) -> tuple[Server, str]:
    """Return a URL's server and password. Raises Refused `url_invalid`, which never quotes the URL."""
    found = re.fullmatch(_URL, url.strip(), re.ASCII | re.IGNORECASE) if len(url) <= URL_MAX else None
    if found is None or not 0 < int(found[5] or 1) < 65536 or not unquote(url.strip()).isprintable():
        detail = "Write the URL like {example}, or with smtps:// for port 465."
        raise Refused("url_invalid", detail, example="smtp://user:password@mail.example.org:587")
    server = Server(found[1].lower(), unquote(found[2] or ""), found[4].lower().strip("[]"), int(found[5] or 0))
    if server.scheme == "smtp" and server.port == _TLS_PORT:
        raise Refused(
            "url_invalid",
            "Port 465 expects TLS from the start, so the URL must begin with {prefix}.",
            cause="wrong_scheme",
            prefix="smtps://",
        )
    if found[6]:
        server = _without_tls(server) if found[6] == "tls=off" else _with_oauth(server, found[6])
    is_relay = server.is_loopback or not server.has_tls
    default = _TLS_PORT if server.scheme == "smtps" else _RELAY_PORT if is_relay else _SUBMISSION_PORT
    return server._replace(port=server.port or default), unquote(found[3] or "")


def _without_tls(server: Server) -> Server:
    """Return the server as a relay without TLS. Raises Refused. A host name's addresses are checked at connecting."""
    is_outside = False
    with suppress(ValueError):
        is_outside = is_public(server.host)
    if is_outside or server.user or server.scheme != "smtp":
        detail = "Only an smtp:// relay with a private address and no login can be used without encryption."
        raise Refused("url_invalid", detail, cause="needs_tls")
    return server._replace(has_tls=False)


def _with_oauth(server: Server, query: str) -> Server:
    """Return the server with the tenant and the client ID of its URL's query. Raises Refused `url_invalid`."""
    found = re.fullmatch(_OAUTH, "&".join(sorted(query.split("&"))), re.ASCII)
    if found is None or not server.user:
        detail = "The URL may end with ?tls=off, or be like {example}. In a shell, put it in quotes."
        raise Refused("url_invalid", detail, example=_OAUTH_EXAMPLE)
    return server._replace(client_id=found[1], tenant=found[2])


def mails_per_minute(settings: Settings) -> int:
    """Return the team's rate, or its provider's limit if that is known and lower."""
    is_microsoft = settings.url and parse_url(settings.url)[0].is_microsoft
    return min(settings.per_minute, _MICROSOFT_PER_MINUTE) if is_microsoft else settings.per_minute


def chat_url(config: Config, settings: Settings) -> str:
    """Return the web client's address for links, without a slash at its end. No request's `Host` has a say in it."""
    parts, public = urlsplit(settings.chat_url), config.public_urls
    if settings.is_chat_url_chosen or not public or f"{parts.scheme}://{parts.netloc}" in public:
        return settings.chat_url
    return public[0] + parts.path

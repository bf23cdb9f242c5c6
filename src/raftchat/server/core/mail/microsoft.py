"""Gets the access token with which the chat logs in to Microsoft 365, by OAuth's client credentials.

It follows Microsoft's "Authenticate an IMAP, POP or SMTP connection using OAuth", and has only met a stand-in.
"""

from __future__ import annotations

from contextlib import closing
from urllib.parse import urlencode

import msgspec

from raftchat.chat.addresses import target_of
from raftchat.net.mail_addresses import Server
from raftchat.server.core.http_client import Failed, calling, connect
from raftchat.server.core.mail.document import single_line
from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.services import Services

_AUTHORITY = "https://login.microsoftonline.com"
_SCOPE = "https://outlook.office365.com/.default"
_TIMEOUT_S = 15
_MARGIN_S = 300
"""A token is replaced this long before it expires."""
_ERROR_MAX = 300
"""Characters."""


class _Answer(msgspec.Struct):
    access_token: str = ""
    expires_in: int = 0
    error: str = ""
    error_description: str = ""


class AccessTokens(Feature):
    """Keeps the latest token in memory, so that not every connection asks for one."""

    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._login: tuple[Server, str] | None = None
        self._token, self._until_s = "", 0.0

    async def get(self, server: Server, secret: str) -> str:
        """Return a valid access token. Raises Failed, whose text lacks the secret."""
        now_s = self._services.clock_s()
        if self._login != (server, secret) or now_s >= self._until_s:
            answer = await self._request(server, secret)
            self._login, self._token = (server, secret), answer.access_token
            self._until_s = now_s + answer.expires_in - _MARGIN_S
        return self._token

    def forget(self) -> None:
        """Call it when a login is refused: only a new token has a permission that was granted since."""
        self._login = None

    async def _request(self, server: Server, secret: str) -> _Answer:
        target = target_of(f"{_AUTHORITY}/{server.tenant}/oauth2/v2.0/token")
        form = {"grant_type": "client_credentials", "scope": _SCOPE}
        form |= {"client_id": server.client_id, "client_secret": secret}
        headers = [("Content-Type", "application/x-www-form-urlencoded"), ("Connection", "close")]
        async with calling("Microsoft login service", _TIMEOUT_S):
            with closing(await connect(self._services.config, target, lambda address: True)) as connection:
                response, body = await connection.ask("POST", target, headers, urlencode(form).encode()), bytearray()
                while part := await connection.read():
                    body += part
        try:
            answer = msgspec.json.decode(body, type=_Answer, strict=False)
        except ValueError:
            answer = _Answer()
        if answer.access_token:
            return answer
        if not answer.error:
            raise Failed(f"{target.host} answered {response.status_code}, without an access token.")
        why = single_line(answer.error_description or answer.error).replace(secret, "…").partition(" Trace ID:")[0]
        raise Failed(f"Check the tenant, the client ID and its secret. Microsoft answered: {why[:_ERROR_MAX]}")

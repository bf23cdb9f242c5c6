"""Hands mails to the team's server by SMTP, and judges its answers. Only a worker that sends mail imports this.

TLS with a valid certificate is required, except to loopback and with `tls=off`. `--outgoing-proxy` is for HTTP, and is
not used.
"""

from __future__ import annotations

import re
import ssl
from base64 import b64encode
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from urllib.parse import urlsplit

import aiosmtplib

from raftchat.chat.addresses import is_public
from raftchat.chat.mail.commands import Result
from raftchat.chat.mail.queue import REFUSED
from raftchat.languages.catalog import sentences
from raftchat.net import dialling
from raftchat.net.mail_addresses import Server, chat_url, on_the_wire, parse_url
from raftchat.server.core.http_client import Failed, calling, tls_context
from raftchat.server.core.mail import mime
from raftchat.server.core.mail.blame import blames_recipient
from raftchat.server.core.mail.document import Document, single_line
from raftchat.server.core.mail.microsoft import AccessTokens
from raftchat.server.core.mail.secret import NO_SECRET, secret_of
from raftchat.server.core.services.services import Services

_ANSWER_MAX = 300
"""Characters."""
_LOGIN_REQUIRED = 530
_USE_OAUTH = "Microsoft 365 takes no password by default, so log in by OAuth, with a tenant and a client ID."
_GRANT_ACCESS = "The application needs SMTP.SendAsApp and access to this mailbox, for which SMTP AUTH must be on."


class NotSent(Exception):
    """The text says why, in sentences for people. It has no password."""

    def __init__(self, result: Result, error: str) -> None:
        super().__init__(error)
        self.result = result


class Connection:
    """A session that is logged in. It can send one mail after another, until one fails."""

    def __init__(self, services: Services) -> None:
        self._services = services
        self.settings = services.replica.state.mail_settings.current
        self._client: aiosmtplib.SMTP | None = None
        self._secrets: list[str] = []
        self._recipient = self._login_advice = ""
        self.awaits_message = False
        """`begin` has succeeded, so only `send` or `close` can follow."""

    @property
    def is_open(self) -> bool:
        return self._client is not None and self._client.is_connected

    async def open(self) -> None:
        """Connect and log in. Raises NotSent."""
        server, _ = parse_url(self.settings.url)
        if (secret := secret_of(self._services)) is None:
            raise NotSent(Result.UNAVAILABLE, NO_SECRET)
        if password := secret.password:
            encoded = (b64encode(each.encode()).decode() for each in (f"\0{server.user}\0{password}", password))
            self._secrets = [*encoded, password]
        async with self._step(Result.UNAVAILABLE):
            client = await self._connect(server)
            if server.scheme == "smtp" and server.has_tls:
                await self._start_tls(client, server)
            if server.tenant:
                await self._log_in_by_oauth(client, server, password)
            elif server.user:
                await self._log_in(client, server, password)

    async def _log_in_by_oauth(self, client: aiosmtplib.SMTP, server: Server, secret: str) -> None:
        await client.ehlo()
        if "xoauth2" not in client.server_auth_methods:
            raise Failed("The mail server offers no login by OAuth. That of Microsoft 365 is smtp.office365.com.")
        token = await (tokens := AccessTokens.of(self._services)).get(server, secret)
        self._secrets += b64encode(f"user={server.user}\1auth=Bearer {token}\1\1".encode()).decode(), token
        self._login_advice = _GRANT_ACCESS
        try:
            await client.auth_xoauth2(server.user, token)
        except aiosmtplib.SMTPAuthenticationError:
            tokens.forget()
            raise

    async def _log_in(self, client: aiosmtplib.SMTP, server: Server, password: str) -> None:
        """Try only one mechanism: a server may lock the account after a few failures."""
        await client.ehlo()
        ways = {"plain": client.auth_plain, "login": client.auth_login, "cram-md5": client.auth_crammd5}
        self._login_advice = _USE_OAUTH if server.is_microsoft else ""
        if (name := next((name for name in ways if name in client.server_auth_methods), None)) is None:
            advice = self._login_advice or "If it needs none, leave the user out."
            raise Failed(f"The mail server offers no login by password. {advice}")
        await ways[name](server.user, password)

    async def _connect(self, server: Server) -> aiosmtplib.SMTP:
        tls = await tls_context(self._services.config.ca_file) if server.scheme == "smtps" else None
        is_named_local = server.host == "localhost"
        addresses = ["127.0.0.1", "::1"] if is_named_local else await dialling.resolve(server.host, server.port)
        if not server.has_tls and not (addresses := [each for each in addresses if not is_public(each)]):
            raise Failed("The mail server has only public addresses, to which nothing is sent without TLS.")
        sock = await dialling.open_socket(addresses, server.port)
        own_name = urlsplit(chat_url(self._services.config, self.settings)).hostname or ""
        if not re.fullmatch(r"[a-z0-9.-]+\.[a-z][a-z0-9-]+", own_name):  # Servers may refuse a name without a domain.
            own_name = f"[{'IPv6:' * (':' in (own := sock.getsockname()[0]))}{own.partition('%')[0]}]"
        self._client = aiosmtplib.SMTP(
            hostname=server.host,
            sock=sock,
            local_hostname=own_name,
            timeout=None,
            use_tls=tls is not None,
            start_tls=False,
            tls_context=tls,
        )
        await self._client.connect()
        return self._client

    async def _start_tls(self, client: aiosmtplib.SMTP, server: Server) -> None:
        await client.ehlo()
        if not server.is_loopback:
            if not client.supports_extension("starttls"):
                raise Failed(
                    "The mail server offers no STARTTLS. If it is a relay in your own network, you can choose no"
                    " encryption, or end its URL with ?tls=off."
                )
            await client.starttls(tls_context=await tls_context(self._services.config.ca_file))
        elif client.supports_extension("starttls"):
            # It may take logins only with TLS, and has no certificate for localhost.
            await client.starttls(validate_certs=False)

    async def begin(self, to: str) -> None:
        """Return once the server waits for a mail's text, which a slow one may take minutes to do. Raises NotSent."""
        assert self._client is not None
        if not (recipient := on_the_wire(to)):
            raise NotSent(Result.UNDELIVERABLE, "Mail cannot be sent to an address of this form.")
        self._recipient = recipient
        async with self._step(Result.UNAVAILABLE):
            # A bounce must not bring a reset link or a private message back to the sender's mailbox.
            options = ["RET=HDRS"] if self._client.supports_extension("dsn") else []
            await self._client.mail(on_the_wire(self.settings.sender), options=options)
        # A server may hang or hang up on one address, which must not hold up the others.
        async with self._step(Result.DEFERRED):
            await self._client.rcpt(recipient)
            await self._expect(b"DATA", aiosmtplib.SMTPStatus.start_input)
        self.awaits_message = True

    async def send(self, message: bytes) -> None:
        """Return once the server has taken the mail. Its lines must end with CRLF. Raises NotSent."""
        async with self._step(Result.DEFERRED):
            if self._client is None or self._client.protocol is None:
                raise ConnectionError
            self._client.protocol.write(re.sub(rb"(?m)^\.", b"..", message))
            await self._expect(b".", aiosmtplib.SMTPStatus.completed)
        self.awaits_message = False

    async def _expect(self, line: bytes, code: int) -> None:
        assert self._client is not None
        if (answer := await self._client.execute_command(line)).code != code:
            raise aiosmtplib.SMTPDataError(answer.code, answer.message)

    def close(self) -> None:
        if (client := self._client) is not None:
            # Only the end of the connection withdraws a mail that was begun.
            if client.is_connected and client.protocol is not None and not self.awaits_message:
                client.protocol.write(b"QUIT\r\n")
            client.close()
        self._client = None

    @asynccontextmanager
    async def _step(self, on_failure: Result) -> AsyncIterator[None]:
        """Limit the time of some commands, and turn their errors into NotSent. Any error closes the connection."""
        is_done = False
        try:
            async with calling("mail server", self._services.config.mail_timeout_ms / 1000):
                try:
                    yield
                except aiosmtplib.SMTPException as error:
                    raise self._explained(error, on_failure) from None
            is_done = True
        except Failed as failure:
            raise NotSent(on_failure, str(failure)) from None
        finally:
            if not is_done:
                self.close()

    def _explained(self, error: aiosmtplib.SMTPException, on_failure: Result) -> Exception:
        """Return NotSent, or an error that `calling` puts into words."""
        if isinstance(error, aiosmtplib.SMTPResponseException):
            return self._refusal(error, on_failure)
        if isinstance(cause := error.__cause__, ssl.SSLError) and not isinstance(cause, ssl.SSLCertVerificationError):
            return Failed("The TLS handshake failed. Ports 587 and 25 need smtp://, and port 465 needs smtps://.")
        if isinstance(cause, OSError):
            return cause
        return ConnectionError() if isinstance(error, ConnectionError) else Failed(self._shown(error.message))

    def _refusal(self, error: aiosmtplib.SMTPResponseException, on_failure: Result) -> NotSent:
        if error.code < 0:
            return NotSent(on_failure, "The mail server's answer is not SMTP. Check its port.")
        result, what, answer = on_failure, "", self._shown(error.message)
        if isinstance(error, aiosmtplib.SMTPAuthenticationError):
            what = sentences("The login was refused.", self._login_advice)
        elif isinstance(error, aiosmtplib.SMTPSenderRefused):
            what = "The sender was refused."
        elif error.code == _LOGIN_REQUIRED:
            result = Result.UNAVAILABLE
        elif on_failure is Result.DEFERRED and error.code >= 500:
            is_of_address = isinstance(error, aiosmtplib.SMTPRecipientRefused)
            is_bad = is_of_address and blames_recipient(answer, self.settings.sender)
            result, what = (Result.UNDELIVERABLE, "") if is_bad else (Result.REJECTED, REFUSED)
        return NotSent(result, sentences(what, f"The mail server answered: {error.code} {answer}"))

    def _shown(self, answer: str) -> str:
        """Return an answer without the password or the recipient, because it is stored, and others may read it."""
        if self._recipient:
            answer = re.sub(re.escape(self._recipient), "…", answer, flags=re.IGNORECASE)
        for secret in self._secrets:
            answer = answer.replace(secret, "…")
        return single_line(answer)[:_ANSWER_MAX]


async def send_now(services: Services, document: Document, to: str, key: str, timeout_s: float) -> None:
    """Send one mail from this node, without the log. Raises NotSent."""
    connection = Connection(services)
    try:
        async with calling("mail server", timeout_s):
            await connection.open()
            await connection.begin(to)
            await connection.send(mime.encode(services.replica.state, document, to, key, services.time_ms()))
    except Failed as failure:
        raise NotSent(Result.UNAVAILABLE, str(failure)) from None
    finally:
        connection.close()

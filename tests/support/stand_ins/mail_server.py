"""An SMTP server on loopback that keeps what it takes, and can be told to refuse or to hang."""

from __future__ import annotations

import asyncio
import base64
import email
import email.policy
import logging
import re
import socket
import ssl
import threading
from collections.abc import Callable
from email.message import EmailMessage

from aiosmtpd.smtp import SMTP, AuthResult

from tests.support.certificates import Certificate
from tests.support.waiting import wait_for

USER, PASSWORD = "chat@example.org", "p@ss:w/rd-ä"
logging.getLogger("mail.log").setLevel(logging.CRITICAL)


class Received:
    def __init__(self, to: str, raw: bytes) -> None:
        self.to, self.raw = to, raw
        self.message: EmailMessage = email.message_from_bytes(raw, policy=email.policy.default)
        self.subject, self.id = str(self.message["Subject"]), str(self.message["Message-ID"])
        self.text, self.html = (self.message.get_body(kind).get_content() for kind in ("plain", "html"))
        self.links: list[str] = re.findall(r"^(https?://\S+)\r?$", self.text, re.MULTILINE)

    @property
    def code(self) -> str:
        """The end of the first link."""
        return self.links[0].rpartition("/")[2]


class _Session(SMTP):
    async def auth_XOAUTH2(self, _, arguments: list[str]) -> AuthResult:
        given = base64.b64decode(arguments[1]).decode()
        is_right = given == f"user={USER}\1auth=Bearer {self.event_handler.token}\1\1"
        refusal = f"535 5.7.3 Not {arguments[1]}"
        return AuthResult(success=is_right, handled=False, message=None if is_right else refusal)

    async def smtp_DATA(self, arg: str) -> None:
        self.event_handler.on_data()
        if refusal := self.event_handler.refusals.get("DATA"):
            await self.push(refusal)
        else:
            await super().smtp_DATA(arg)


class MailServer:
    """With a `certificate` it offers STARTTLS, or with `smtps` speaks only TLS. It demands a login."""

    def __init__(self, certificate: Certificate | None = None, *, smtps: bool = False, host: str = "127.0.0.1") -> None:
        self.mails: list[Received] = []
        self.asked: list[str] = []
        """The recipients of all attempts."""
        self.answers: dict[str, str] = {}
        """By recipient or sender: the refusal. `hang` never answers."""
        self.refusals: dict[str, str] = {}
        """By step (`RCPT`, `DATA`, or `.` for the end of the text): the answer to all mails."""
        self.password, self.logins = PASSWORD, 0
        self.token = ""
        """The access token that XOAUTH2 takes."""
        self.needs_login = True
        self.on_login: Callable[[], object] = lambda: None
        self.on_recipient: Callable[[], object] = lambda: None
        self.on_data: Callable[[], object] = lambda: None
        """Called before the client is asked for a mail's text."""
        self.on_mail: Callable[[], object] = lambda: None
        """Called after a mail is kept, before the client hears that."""
        self._tls, self._smtps = None, smtps
        if certificate is not None:
            self._tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
            self._tls.load_cert_chain(certificate.cert, certificate.key)
        self._socket = socket.create_server((host, 0))
        self.host, self.port = host, self._socket.getsockname()[1]
        self._loop = asyncio.new_event_loop()
        self._thread = threading.Thread(target=self._loop.run_forever, daemon=True)
        self._sessions: list[SMTP] = []

    def __enter__(self) -> MailServer:
        tls = self._tls if self._smtps else None
        self._thread.start()
        # In the loop's thread, because Playwright runs a loop of its own in this one.
        starting = self._loop.create_server(self._session, sock=self._socket, ssl=tls)
        self._server = asyncio.run_coroutine_threadsafe(starting, self._loop).result()
        return self

    def __exit__(self, *_: object) -> None:
        async def close() -> None:
            self._server.close()
            for session in self._sessions:
                if session.transport is not None:
                    session.transport.abort()
            tasks = asyncio.all_tasks() - {asyncio.current_task()}
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, asyncio.sleep(0), return_exceptions=True)

        if not self._loop.is_closed():
            asyncio.run_coroutine_threadsafe(close(), self._loop).result()
            self._loop.call_soon_threadsafe(self._loop.stop)
            self._thread.join()
            self._loop.close()

    def settings(self, host: str = "") -> dict[str, str]:
        """A body for `PUT /team/mail`."""
        url = f"smtp{'s' * self._smtps}://{USER}:{PASSWORD}@{host or self.host}:{self.port}"
        return {"URL": url, "From": "chat@example.org", "Address": "https://chat.example.org"}

    def to(self, address: str) -> list[Received]:
        return [mail for mail in self.mails if mail.to == address]

    def take(self, address: str) -> Received:
        """Wait for a mail to the address, and remove it from `mails`."""
        self.mails.remove(mail := wait_for(f"a mail to {address}", lambda: self.to(address))[0])
        return mail

    def _session(self) -> SMTP:
        starttls = None if self._smtps else self._tls
        options = {"auth_require_tls": starttls is not None, "authenticator": self._log_in}
        self._sessions.append(
            _Session(self, hostname="mail.example.org", tls_context=starttls, loop=self._loop, **options)
        )
        return self._sessions[-1]

    def _log_in(self, server, session, envelope, mechanism, given) -> AuthResult:
        self.logins += 1
        self.on_login()
        is_right = (given.login.decode(), given.password.decode()) == (USER, self.password)
        refusal = b"535 5.7.8 Not " + given.password
        return AuthResult(success=is_right, handled=False, message=None if is_right else refusal)

    async def handle_MAIL(self, server, session, envelope, address, options) -> str:
        if self.needs_login and not session.authenticated:
            return "530 5.7.0 Authentication required"
        envelope.mail_from = address
        return self.answers.get(address, "250 OK")

    async def handle_RCPT(self, server, session, envelope, address, options) -> str:
        self.asked.append(address)
        self.on_recipient()
        if self.answers.get(address) == "hang":
            await asyncio.Future()
        envelope.rcpt_tos.append(address)
        return self.answers.get(address) or self.refusals.get("RCPT", "250 OK")

    async def handle_DATA(self, server, session, envelope) -> str:
        if refusal := self.refusals.get("."):
            return refusal
        (to,) = envelope.rcpt_tos
        self.mails.append(Received(to, envelope.content))
        self.on_mail()
        return "250 OK"

"""The HTTP client by which a node calls other servers, for hooks, pushes, sign-on and links. It follows no redirects.

A name is resolved once, and the connection goes to the very address that was checked, also through a proxy. The one
exception is `--outgoing-proxy-resolves`.
"""

from __future__ import annotations

import asyncio
import os
import socket
import ssl
from base64 import b64encode
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager, suppress
from functools import partial
from http.client import responses

import h11

from raftchat import __version__
from raftchat.chat.addresses import Target, is_public, target_of
from raftchat.common import text_files
from raftchat.config import Config
from raftchat.net import dialling
from raftchat.net.certificates import BadCertificate, outgoing_context

USER_AGENT = f"raft-chat/{__version__}"
_CONNECT_TIMEOUT_S = 5
"""For each address of a name, with the TLS handshake."""
_OPTIONAL_LOOKUP_TIMEOUT_S = 2
_ANSWER_SIZE_MAX_BYTES = 1 << 20
_contexts: dict[str, ssl.SSLContext] = {}
"""By --ca-file."""

Headers = list[tuple[str, str]]
Resolver = Callable[[str, int], Awaitable[list[str]]]


class Failed(OSError):
    """There is no answer. The text says why, in sentences for people."""


class TimedOut(Failed):
    """There was no answer in time."""


class InternalAddress(Exception):
    """The name leads only to addresses that the caller refuses. The text is one of them."""


class Connection:
    def __init__(self, transport: asyncio.Transport, reader: asyncio.StreamReader) -> None:
        self._transport, self._reader = transport, reader
        self._http = h11.Connection(h11.CLIENT)
        self._size_bytes = 0
        self.answer_max_bytes = _ANSWER_SIZE_MAX_BYTES

    async def ask(
        self, method: str, target: Target, headers: Headers, body: bytes = b"", *, agent: str = USER_AGENT
    ) -> h11.Response:
        """Send a request, and return the head of its answer."""
        head = [
            ("Host", target.path if method == "CONNECT" else target.authority),
            ("User-Agent", agent),
            # Services that trust loopback clients, as our nodes do, must see that this is made for somebody else.
            ("Via", "1.1 raft-chat"),
            *([("Content-Length", str(len(body)))] if method == "POST" else []),
            *headers,
        ]
        events = (h11.Request(method=method, target=target.path, headers=head), h11.Data(body), h11.EndOfMessage())
        if not self.is_open:
            raise ConnectionError
        self._transport.write(b"".join(self._http.send(event) or b"" for event in events))
        self._size_bytes = 0
        while not isinstance(event := await self._next_event(), h11.Response):
            if not isinstance(event, h11.InformationalResponse):
                raise h11.RemoteProtocolError("no answer")
            await asyncio.sleep(0)  # Thousands of these can arrive at once.
        return event

    async def read(self) -> bytes:
        """The next part of the answer's body. Empty at its end."""
        event = await self._next_event()
        return bytes(event.data) if isinstance(event, h11.Data) else b""

    async def _next_event(self) -> object:
        while (event := self._http.next_event()) is h11.NEED_DATA:
            data = await self._reader.read(65536)
            self._size_bytes += len(data)
            if self._size_bytes > self.answer_max_bytes:
                raise Failed(f"The answer is larger than {self.answer_max_bytes >> 20} MiB.")
            # Parsing an endless row of "100 Continue" would hold up the worker.
            if self._size_bytes - len(data) >= 65536 and self._http.their_state is h11.SEND_RESPONSE:
                raise h11.RemoteProtocolError("no answer")
            self._http.receive_data(data)
        return event

    def recycle(self) -> bool:
        """Prepare for another request. False if there can be none, as when the rest of the answer has not arrived."""
        http = self._http
        with suppress(h11.RemoteProtocolError):
            while isinstance(http.next_event(), h11.Data):
                pass
        if (http.our_state, http.their_state) != (h11.DONE, h11.DONE) or http.trailing_data[0]:
            return False
        http.start_next_cycle()
        return True

    async def tunnelled(self, tls: ssl.SSLContext | None, name: str) -> Connection:
        """The connection within this one, after a proxy has accepted CONNECT."""
        if tls is None:
            return Connection(self._transport, self._reader)
        # With the old reader, bytes that arrived before the handshake would pass for the server's.
        protocol = asyncio.StreamReaderProtocol(reader := asyncio.StreamReader())
        if not self.is_open:
            raise ConnectionError
        transport = await asyncio.get_running_loop().start_tls(self._transport, protocol, tls, server_hostname=name)
        if transport is None:
            raise ConnectionError
        protocol.connection_made(transport)
        return Connection(transport, reader)

    @property
    def is_open(self) -> bool:
        return not (self._reader.at_eof() or self._transport.is_closing())

    def close(self) -> None:
        self._transport.abort()


@asynccontextmanager
async def calling(whom: str, timeout_s: float) -> AsyncIterator[None]:
    """Limits the time of a call, and turns its errors into Failed. `whom`: a noun, such as "receiver"."""
    try:
        async with asyncio.timeout(timeout_s):
            yield
        return
    except (Failed, BadCertificate) as error:
        why = str(error)
    except TimeoutError:
        raise TimedOut(f"The {whom} did not answer in time.") from None
    except socket.gaierror, UnicodeError:
        why = f"The {whom}'s name cannot be resolved."
    except ssl.SSLCertVerificationError as error:
        why = f"The {whom}'s certificate is not accepted: {error.verify_message[:100].rstrip('.')}."
        if "issuer" in why or "signed" in why:
            why += " Name a private authority in the nodes' --ca-file."
    except ssl.SSLError:
        why = f"The TLS handshake failed. Does the {whom} speak HTTPS?"
    except OSError as error:
        why = f"The connection to the {whom} failed: {os.strerror(error.errno) if error.errno else 'it was closed'}."
    except h11.LocalProtocolError:
        why = f"The request to the {whom} has a header that HTTP does not allow."
    except h11.RemoteProtocolError:
        why = f"The {whom} sent no HTTP answer, or an incomplete one."
    raise Failed(why)


async def connect(
    config: Config, target: Target, may_use: Callable[[str], bool], resolve: Resolver | None = None
) -> Connection:
    """Connect to an address of the target that `may_use` accepts, or raise InternalAddress. Use it within `calling`."""
    tls = await tls_context(config.ca_file) if target.scheme == "https" else None

    async def attempt(address: str) -> Connection:
        # A proxy leads out of the network, and its loopback is not ours.
        if config.outgoing_proxy and is_public(address):
            return await _through_proxy(config, address, target, tls)
        async with asyncio.timeout(_CONNECT_TIMEOUT_S):
            return await _open(address, target, tls)

    # Only with TLS: wherever the proxy then connects, no request is sent without a certificate for the name.
    by_name = config.outgoing_proxy_resolves and tls is not None
    found = []
    try:
        async with asyncio.timeout(_OPTIONAL_LOOKUP_TIMEOUT_S if by_name else None):
            found = await (resolve or dialling.resolve)(target.host, target.port)
    except socket.gaierror, TimeoutError:
        if not config.outgoing_proxy or tls is None:
            raise
        if not by_name:
            raise Failed("The name cannot be resolved. If only the proxy can, set --outgoing-proxy-resolves.") from None
    addresses = list(filter(may_use, found))
    if found and not addresses:
        raise InternalAddress(found[0])
    if by_name and all(map(is_public, found)):
        return await _through_proxy(config, target.host, target, tls)
    return await dialling.race(addresses, attempt)


async def tls_context(ca_file: str) -> ssl.SSLContext:
    """Return the context for calls to other servers, which also trusts the authorities in `ca_file`."""
    if ca_file not in _contexts:
        # Reading the system's authorities would hold up the worker's other clients.
        await asyncio.to_thread(_load_context, ca_file)
    return _contexts[ca_file]


def _load_context(ca_file: str) -> None:
    if ca_file not in _contexts:  # Hundreds of pushes may have queued for a thread.
        _contexts[ca_file] = outgoing_context(ca_file)


async def _open(address: str, target: Target, tls: ssl.SSLContext | None = None) -> Connection:
    protocol = asyncio.StreamReaderProtocol(reader := asyncio.StreamReader())
    transport, _ = await asyncio.get_running_loop().create_connection(
        lambda: protocol, address, target.port, ssl=tls, server_hostname=target.host if tls else None
    )
    return Connection(transport, reader)


async def _through_proxy(config: Config, host: str, target: Target, tls: ssl.SSLContext | None) -> Connection:
    """`host`: the address or name that the proxy is asked for."""
    proxy, to = target_of(config.outgoing_proxy), f"[{host}]:{target.port}" if ":" in host else f"{host}:{target.port}"
    async with calling("outgoing proxy", _CONNECT_TIMEOUT_S):
        connection = await dialling.race(await dialling.resolve(proxy.host, proxy.port), partial(_open, target=proxy))
    try:
        status = (await connection.ask("CONNECT", proxy._replace(path=to), _proxy_login(config))).status_code
        if status // 100 == 2:
            return await connection.tunnelled(tls, target.host)
        why = f"The outgoing proxy answered {status} {responses.get(status, '')} to CONNECT {to}."
        if status in (401, 407):
            why += " Check --outgoing-proxy-login-file."
        elif status == 403 and tls is not None and host != target.host:
            why += " If it allows only names, set --outgoing-proxy-resolves."
        raise Failed(why)
    except BaseException:
        connection.close()
        raise


def _proxy_login(config: Config) -> Headers:
    if not config.outgoing_proxy_login_file:
        return []
    try:
        login = text_files.read(config.outgoing_proxy_login_file).strip()
    except text_files.Unreadable as error:
        raise Failed(f"--outgoing-proxy-login-file: {error}") from None
    return [("Proxy-Authorization", f"Basic {b64encode(login.encode()).decode()}")]

"""The requests to an ACME server (RFC 8555), by certbot's `acme`. All calls block, each for a few requests at most.

Only the leader imports this module, at its first request (`blocking_steps.py`).
"""

from __future__ import annotations

import contextlib
import socket
import ssl
from collections.abc import Iterator
from http import HTTPStatus
from typing import Any, Self
from urllib.parse import quote, urlsplit

import requests
from acme import challenges, client, crypto_util, errors, messages
from cryptography import x509
from josepy.b64 import b64encode
from josepy.json_util import field
from josepy.jwa import ES256
from josepy.jwk import JWK
from requests.adapters import HTTPAdapter

from raftchat import __version__
from raftchat.chat.addresses import is_public
from raftchat.chat.cluster.domain import Certificate, Order
from raftchat.common import text_files
from raftchat.config import Config
from raftchat.net.certificates import BadCertificate, load_pem, outgoing_context
from raftchat.net.retry_after import retry_after_s
from raftchat.server.jobs.domain.failures import OF_ADDRESSES, AuthorityFailed
from raftchat.server.jobs.domain.schedule import Window

_CONNECT_TIMEOUT_S, _ANSWER_TIMEOUT_S = 8, 45
_WAIT_MAX_S = 7 * 86_400
"""The longest Retry-After that is honoured. Let's Encrypt counts certificates by the week."""
_NONCE_ATTEMPTS = 8
_KEY_COMPROMISE = 1
"""The reason for a revocation (RFC 5280, section 5.3.1)."""
_CAUSES = {
    "rateLimited": "limit",
    "caa": "caa",
    "connection": "port",
    **dict.fromkeys(("serverInternal", "badNonce"), "down"),
    **dict.fromkeys(("orderNotReady", "accountDoesNotExist"), "lost"),
    **dict.fromkeys(("dns", "dnssec", "unknownHost"), "dns"),
    **dict.fromkeys(("incorrectResponse", "tls"), "stranger"),
}
"""The cause of a failure, by the type of the ACME error."""


class _NewOrder(messages.NewOrder):
    replaces: str | None = field("replaces", omitempty=True)


class Authority:
    """A connection whose requests are signed with `key`. Each call raises AuthorityFailed, and may be repeated."""

    def __init__(self, config: Config, directory: str, key: str) -> None:
        self._directory = directory
        self._kind = challenges.DNS01 if config.acme_dns_command else challenges.HTTP01
        self._key: Any = JWK.load(key.encode()) if key else None
        self._placed: requests.Response | None = None
        """The answer to the new order, so that a repeated call places no second one."""
        self.is_finalizing = False
        """Whether the order has come so far that its certificate may exist."""
        with self._calling():
            self._net = _Network(self._key, alg=ES256, user_agent=f"raft-chat/{__version__}")
            self._net.session.trust_env = False
            self._net.session.proxies = _proxies(config, directory)
            self._net.session.mount("https://", _Trusting(outgoing_context(config.ca_file)))
            with _blaming("unusable", "lost", "refused"):
                urls = self._net.get(directory).json()
            self._renewal_url = str(urls.get("renewalInfo", "")).rstrip("/")
            self._client = client.ClientV2(messages.Directory.from_json(urls), self._net)

    def log_in(self) -> Self:
        """Find the account of the key, or create it."""
        with self._calling():
            try:
                self._client.new_account(messages.NewRegistration.from_data(terms_of_service_agreed=True))
            except errors.ConflictError as existing:
                self._net.account = messages.RegistrationResource(body=messages.Registration(), uri=existing.location)
            except AuthorityFailed as failure:
                if failure.code == "unauthorized":
                    failure.cause, failure.ends_order = "account", True
                raise
        return self

    def order(self, name: str, key: str, old: Certificate | None, *, needs_challenge: bool = False) -> Order:
        """Place an order for a certificate with this key, which is to follow `old`.

        An authority remembers a passed challenge for weeks. With `needs_challenge`, it is asked to forget that.
        """
        with self._calling():
            self._placed = self._placed or self._place(name, old)
            authorization = self._authorization(body := messages.Order.from_json(self._placed.json()))
            is_proved = authorization.status == messages.STATUS_VALID
            if is_proved and needs_challenge:
                self._placed = None
                self._post(body.authorizations[0], messages.UpdateAuthorization(status=messages.STATUS_DEACTIVATED))
                # `blocking_steps.py` repeats this call, which then places a new order.
                raise AuthorityFailed("lost", "it reuses an earlier challenge")
            # It is kept for DNS-01 too, in case a leader without the program continues the order.
            by_http = (each for each in authorization.challenges if isinstance(each.chall, challenges.HTTP01))
            challenge = "" if is_proved else next((each.key_authorization(self._key) for each in by_http), "")
            return Order(self._placed.headers["Location"], key, challenge, self._directory)

    def _place(self, name: str, old: Certificate | None) -> requests.Response:
        url, names = self._client.directory["newOrder"], [messages.Identifier(typ=messages.IDENTIFIER_FQDN, value=name)]
        if old and (replaces := self._renewal_id(old)):
            try:
                return self._post(url, _NewOrder(identifiers=names, replaces=replaces))
            except AuthorityFailed as failure:
                # `replaces` only spares the rate limits. It is refused after a lost order, and from a new account.
                if failure.wait_s or failure.cause == "limit":
                    raise
        return self._post(url, _NewOrder(identifiers=names))

    def awaited_record(self, order: Order) -> str:
        """Return the value of the TXT record that the order needs. Empty if the authority has been asked to look."""
        with self._calling(), _blaming("lost", "refused"):
            body = messages.Order.from_json(self._post(order.url).json())
            challenge = self._unanswered(body) if body.status == messages.STATUS_PENDING else None
            return str(challenge.validation(self._key)) if challenge else ""

    def _unanswered(self, body: messages.Order) -> Any:
        """Return the challenge that this node can meet, or None if one was answered already."""
        authorization = self._authorization(body)
        if any(each.status != messages.STATUS_PENDING for each in authorization.challenges):
            return None
        for challenge in authorization.challenges:
            if isinstance(challenge.chall, self._kind):
                return challenge
        raise AuthorityFailed("refused", f"it does not offer the challenge {self._kind.typ.upper()}", ends_order=True)

    def advance(self, name: str, order: Order) -> Certificate | float:
        """Take the order's next step, whoever took the last. Without a certificate, return the Retry-After."""
        # Replicas of the authority lag. So only the order's own status tells that it has failed, and no 404 does.
        with self._calling(), _blaming("undelivered" if self.is_finalizing else "lost", "lost", "refused"):
            answer = self._post(order.url)
            body = messages.Order.from_json(answer.json())
            self.is_finalizing |= body.status in (messages.STATUS_VALID, messages.STATUS_PROCESSING)
            if body.status == messages.STATUS_VALID:
                return self._certificate(self._post(body.certificate).text, order.key)
            if body.status == messages.STATUS_INVALID:
                raise self._why_invalid(body)
            if body.status == messages.STATUS_READY:
                self._finalize(name, order, body)
            elif body.status == messages.STATUS_PENDING and (challenge := self._unanswered(body)):
                self._client.answer_challenge(challenge, challenge.response(self._key))
            return _wait_s(answer)

    def _finalize(self, name: str, order: Order, body: messages.Order) -> None:
        csr = crypto_util.make_csr(order.key.encode(), [name])
        is_repeated, self.is_finalizing = self.is_finalizing, True
        try:
            self._client.begin_finalization(messages.OrderResource(body=body, uri=order.url, csr_pem=csr))
        except AuthorityFailed as failure:
            # A repeated request may be refused because the first has succeeded.
            failure.ends_order = not failure.is_passing and not is_repeated
            raise

    def _why_invalid(self, body: messages.Order) -> AuthorityFailed:
        error, is_of_record = body.error, self._kind is challenges.DNS01
        try:
            for challenge in self._authorization(body).challenges:
                if challenge.error:
                    error, is_of_record = challenge.error, isinstance(challenge.chall, challenges.DNS01)
        except AuthorityFailed:
            if error is None:
                raise
        if error is None:
            return AuthorityFailed("lost", "the order has expired", ends_order=True)
        code = error.code or ""
        cause = "stranger" if code == "unauthorized" and not self.is_finalizing else _CAUSES.get(code, "refused")
        cause = "record" if is_of_record and cause in OF_ADDRESSES else cause
        return AuthorityFailed(cause, error.detail or error.typ, ends_order=True)

    def renewal_window(self, certificate: Certificate) -> Window | None:
        """Ask when to renew the certificate. Return None if the authority offers no such advice."""
        # The library's `renewal_time` hides the window, and draws another moment from it at each call.
        with self._calling(), _blaming("down", "lost"):
            if not (id := self._renewal_id(certificate)):
                return None
            answer = self._net.get(f"{self._renewal_url}/{id}")
            window = messages.RenewalInfo.from_json(answer.json()).suggested_window
            if window.end <= window.start:
                raise AuthorityFailed("unusable", "the suggested window ends before it begins")
            return Window(int(window.start.timestamp() * 1000), int(window.end.timestamp() * 1000), _wait_s(answer))

    def _renewal_id(self, certificate: Certificate) -> str:
        """The certificate's identifier (RFC 9773, section 4.1). Empty if this authority has no use for one."""
        if not self._renewal_url or certificate.directory != self._directory:
            return ""
        own = x509.load_pem_x509_certificate(certificate.chain.encode())
        try:
            issuer = own.extensions.get_extension_for_class(x509.AuthorityKeyIdentifier).value.key_identifier
        except x509.ExtensionNotFound:
            return ""
        serial = own.serial_number.to_bytes(own.serial_number.bit_length() // 8 + 1, signed=True)
        return f"{b64encode(issuer).decode()}.{b64encode(serial).decode()}" if issuer else ""

    def revoke(self, chain: str) -> None:
        """Revoke the certificate whose key this connection has. That needs no account."""
        with self._calling(), _blaming("down", "lost"):
            self._client.revoke(x509.load_pem_x509_certificate(chain.encode()), _KEY_COMPROMISE)

    def close_account(self) -> None:
        assert self._net.account is not None
        with self._calling(), _blaming("down", "lost"):
            self._client.deactivate_registration(self._net.account)

    def _authorization(self, body: messages.Order) -> Any:
        return messages.Authorization.from_json(self._post(body.authorizations[0]).json())

    def _post(self, url: str, body: messages.ResourceBody | None = None) -> requests.Response:
        return self._net.post(url, body, new_nonce_url=self._client.directory["newNonce"])

    def _certificate(self, chain: str, key: str) -> Certificate:
        """A chain that no worker could load must not replace a good one."""
        load_pem(ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), f"{chain}\n{key}")
        own = x509.load_pem_x509_certificate(chain.encode())
        begins_ms, ends_ms = (int(at.timestamp() * 1000) for at in (own.not_valid_before_utc, own.not_valid_after_utc))
        return Certificate(chain, key, begins_ms, ends_ms, self._directory)

    @contextlib.contextmanager
    def _calling(self) -> Iterator[None]:
        try:
            yield
        except AuthorityFailed:
            raise
        except (requests.ConnectionError, requests.Timeout, requests.exceptions.ChunkedEncodingError) as error:
            reason = _first_reason(error)
            cause = "untrusted" if isinstance(reason, ssl.SSLCertVerificationError) else "unreachable"
            way = " through --outgoing-proxy" * isinstance(error, requests.exceptions.ProxyError)
            said = getattr(reason, "verify_message", None) or getattr(reason, "strerror", None) or reason
            raise AuthorityFailed(cause, f"{said}, at {self._directory}{way}") from None
        except (BadCertificate, text_files.Unreadable) as error:
            raise AuthorityFailed("file", str(error)) from None
        except Exception as error:
            # The library raises many kinds for an answer that it does not expect.
            raise AuthorityFailed("unusable", f"{type(error).__name__} at {self._directory}: {error}") from None


@contextlib.contextmanager
def _blaming(cause: str, *instead_of: str) -> Iterator[None]:
    """Give some of the block's failures another cause, because the meaning of a refusal depends on the request."""
    try:
        yield
    except AuthorityFailed as failure:
        if failure.cause in instead_of and not failure.ends_order:
            failure.cause = cause
        raise


def _first_reason(error: BaseException) -> BaseException:
    """Find the system's error inside the wrappers of `requests`, whose texts are hard to read."""
    while (inner := error.__cause__ or error.__context__) is not None:
        error = inner
    return error


class _Network(client.ClientNetwork):
    """Raises AuthorityFailed for a refusal. The library's own errors lack the status and the Retry-After."""

    def _send_request(self, method: str, url: str, *arguments: Any, **named: Any) -> requests.Response:
        named["timeout"] = _CONNECT_TIMEOUT_S, _ANSWER_TIMEOUT_S
        if not (answer := super()._send_request(method, url, *arguments, **named)).ok:
            raise _refusal(answer)
        return answer

    def post(self, *arguments: Any, **named: Any) -> requests.Response:
        """Repeat the request while its nonce is rejected, which an authority may do at any time."""
        for _ in range(_NONCE_ATTEMPTS - 1):
            try:
                return super().post(*arguments, **named)
            except AuthorityFailed as failure:
                if failure.code != "badNonce":
                    raise
        return super().post(*arguments, **named)


def _refusal(answer: requests.Response) -> AuthorityFailed:
    status = answer.status_code
    try:
        problem = answer.json()
        code = problem["type"].removeprefix(messages.ERROR_PREFIX)
        raw = f"{problem.get('detail') or code} (HTTP {status})"
    except ValueError, KeyError, TypeError, AttributeError:
        code, raw = "", f"HTTP {status} {answer.reason} from {answer.url}"
    # With 503, Let's Encrypt's `rateLimited` means that it is overloaded.
    if status >= HTTPStatus.INTERNAL_SERVER_ERROR or status == HTTPStatus.REQUEST_TIMEOUT:
        cause = "down"
    elif status == HTTPStatus.TOO_MANY_REQUESTS:
        cause = "limit"
    elif status == HTTPStatus.NOT_FOUND:
        cause = "lost"
    else:
        cause = _CAUSES.get(code, "refused") if code else "unusable"
    return AuthorityFailed(cause, raw, wait_s=_wait_s(answer), code=code)


def _wait_s(answer: requests.Response) -> float:
    return retry_after_s(answer.headers.get("Retry-After"), answer.headers.get("Date"), _WAIT_MAX_S)


class _Trusting(HTTPAdapter):
    """Trusts what the node's other calls trust, and not the bundle of `requests`."""

    def __init__(self, context: ssl.SSLContext) -> None:
        super().__init__()
        self._context = context

    def build_connection_pool_key_attributes(self, request: Any, verify: Any, cert: Any = None) -> Any:
        host, _ = super().build_connection_pool_key_attributes(request, verify, cert)
        return host, {"ssl_context": self._context}

    def cert_verify(self, conn: Any, url: Any, verify: Any, cert: Any) -> None:
        pass


def _proxies(config: Config, directory: str) -> dict[str, str]:
    """As for other calls, an internal address is reached directly. Raises Unreadable."""
    if not config.outgoing_proxy:
        return {}
    with contextlib.suppress(socket.gaierror):
        if not is_public(str(socket.getaddrinfo(urlsplit(directory).hostname, None)[0][4][0])):
            return {}
    login = config.outgoing_proxy_login_file and text_files.read(config.outgoing_proxy_login_file).strip()
    user, _, password = login.partition(":")
    credentials = login and f"{quote(user, safe='')}:{quote(password, safe='')}@"
    return {"https": f"http://{credentials}{urlsplit(config.outgoing_proxy).netloc}"}

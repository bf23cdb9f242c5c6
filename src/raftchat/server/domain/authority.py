"""The requests to an ACME server (RFC 8555), by certbot's `acme`. All calls block, each for a few requests at most.

Only the leader imports this module, at its first order.
"""

from __future__ import annotations

import contextlib
import socket
import ssl
from collections.abc import Iterator
from typing import Any
from urllib.parse import quote, urlsplit

import requests
from acme import challenges, client, crypto_util, errors, messages
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from josepy.jwa import ES256
from josepy.jwk import JWK
from requests.adapters import HTTPAdapter

from raftchat import __version__, text_files
from raftchat.certificates import BadCertificate, load_pem, outgoing_context
from raftchat.chat.addresses import is_public
from raftchat.chat.domain import Certificate, Order
from raftchat.config import Config

_TIMEOUT_S = 8
_NONCE_ATTEMPTS = 4
_DETAIL_MAX = 300


class AuthorityFailed(Exception):
    """The message is for administrators."""

    def __init__(self, why: str, *, is_final: bool, rejects_account: bool = False) -> None:
        """`is_final`: the authority has answered, and the order is of no further use."""
        super().__init__(why[:_DETAIL_MAX])
        self.is_final = is_final
        self.rejects_account = rejects_account


def new_key() -> str:
    key = ec.generate_private_key(ec.SECP256R1())
    return key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()).decode()


class Authority:
    """Logged in to the account, which is created if it is missing. Each call raises AuthorityFailed."""

    def __init__(self, config: Config, account_key: str) -> None:
        self._directory = config.acme_directory
        self._key = JWK.load(account_key.encode())
        with self._calling():
            self._net = _Network(self._key, alg=ES256, user_agent=f"raft-chat/{__version__}", timeout=_TIMEOUT_S)
            self._net.session.trust_env = False
            self._net.session.proxies = _proxies(config)
            self._net.session.mount("https://", _Trusting(outgoing_context(config.ca_file)))
            self._client = client.ClientV2(client.ClientV2.get_directory(self._directory, self._net), self._net)
            try:
                self._client.new_account(messages.NewRegistration.from_data(terms_of_service_agreed=True))
            except errors.ConflictError as existing:
                self._net.account = messages.RegistrationResource(body=messages.Registration(), uri=existing.location)
            except messages.Error as error:
                why = f"The authority refuses the account: {_detail(error)}"
                raise AuthorityFailed(why, is_final=True, rejects_account=error.code == "unauthorized") from None

    def order(self, name: str) -> Order:
        key = new_key()
        with self._calling():
            made = self._client.new_order(crypto_util.make_csr(key.encode(), [name]))
            (authorization,) = made.authorizations
            is_proved = authorization.body.status == messages.STATUS_VALID
            challenge = "" if is_proved else _http_01(authorization.body).key_authorization(self._key)
            return Order(made.uri, key, challenge, self._directory)

    def advance(self, name: str, order: Order) -> Certificate | None:
        """Take the order's next step, whoever took the last. None: it needs time."""
        with self._calling():
            body = messages.Order.from_json(self._fetch(order.url).json())
            if body.status == messages.STATUS_VALID:
                return self._certificate(self._fetch(body.certificate).text, order.key)
            if body.status == messages.STATUS_READY:
                csr = crypto_util.make_csr(order.key.encode(), [name])
                self._client.begin_finalization(messages.OrderResource(body=body, uri=order.url, csr_pem=csr))
            elif body.status != messages.STATUS_PROCESSING:
                challenge = _http_01(messages.Authorization.from_json(self._fetch(body.authorizations[0]).json()))
                if body.status == messages.STATUS_INVALID:
                    raise challenge.error or body.error or errors.Error("the order has expired")
                if challenge.status == messages.STATUS_PENDING:
                    self._client.answer_challenge(challenge, challenge.response(self._key))
        return None

    def _fetch(self, url: str) -> requests.Response:
        return self._net.post(url, None, new_nonce_url=self._client.directory["newNonce"])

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
        except messages.Error as error:
            is_final = error.code not in ("serverInternal", "badNonce", "orderNotReady")
            raise AuthorityFailed(f"The authority answers: {_detail(error)}", is_final=is_final) from None
        except requests.exceptions.SSLError:
            why = f"The certificate of {self._directory} is not accepted. Name a private authority in --ca-file"
            raise AuthorityFailed(why, is_final=False) from None
        except (requests.ConnectionError, requests.Timeout):
            raise AuthorityFailed(f"The authority cannot be reached at {self._directory}", is_final=False) from None
        except (BadCertificate, text_files.Unreadable) as error:
            raise AuthorityFailed(str(error), is_final=False) from None
        except Exception as error:
            # The library raises many kinds for an answer that it does not expect.
            why = f"The answer of {self._directory} is not usable ({type(error).__name__}: {error})"
            raise AuthorityFailed(why, is_final=True) from None


class _Network(client.ClientNetwork):
    def post(self, *arguments: Any, **named: Any) -> requests.Response:
        """An authority may reject any nonce, and the library tries only twice."""
        for _ in range(_NONCE_ATTEMPTS - 1):
            try:
                return super().post(*arguments, **named)
            except messages.Error as error:
                if error.code != "badNonce":
                    raise
        return super().post(*arguments, **named)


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


def _proxies(config: Config) -> dict[str, str]:
    """As for other calls, an internal address is reached directly. Raises Unreadable."""
    if not config.outgoing_proxy:
        return {}
    with contextlib.suppress(socket.gaierror):
        if not is_public(str(socket.getaddrinfo(urlsplit(config.acme_directory).hostname, None)[0][4][0])):
            return {}
    login = config.outgoing_proxy_login_file and text_files.read(config.outgoing_proxy_login_file).strip()
    user, _, password = login.partition(":")
    credentials = login and f"{quote(user, safe='')}:{quote(password, safe='')}@"
    return {"https": f"http://{credentials}{urlsplit(config.outgoing_proxy).netloc}"}


def _http_01(authorization: messages.Authorization) -> Any:
    for challenge in authorization.challenges:
        if isinstance(challenge.chall, challenges.HTTP01):
            return challenge
    raise AuthorityFailed("The authority does not offer the challenge HTTP-01", is_final=True)


def _detail(error: messages.Error) -> str:
    return str(error.detail or error.description or error.code).rstrip(".")

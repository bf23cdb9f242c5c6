"""An OpenID Connect provider on loopback that says whatever a test wants. `oidc_provider.mjs` is a real one."""

from __future__ import annotations

import base64
import contextlib
import json
import secrets
import ssl
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator
from hashlib import sha256
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.parse import parse_qsl, unquote, urlsplit

import jwt
from cryptography.hazmat.primitives.asymmetric import ec

CLIENT_ID, SECRET = "chat", "a secret: with+signs/that%need encoding"
DISCOVERY = "/.well-known/openid-configuration"

Fault = Callable[[BaseHTTPRequestHandler], None]


def new_key() -> Any:
    return ec.generate_private_key(ec.SECP256R1())


def answer(handler: BaseHTTPRequestHandler, status: int, body: bytes, **headers: str) -> None:
    handler.send_response(status)
    for name, value in headers.items():
        handler.send_header(name, value)
    handler.end_headers()
    handler.wfile.write(body)


class StandIn(ThreadingHTTPServer):
    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.issuer = f"http://127.0.0.1:{self.server_port}"
        self.kid, self.key = "first", new_key()
        self.metadata: dict[str, Any] = {}
        """Replaces members of the discovery document."""
        self.faults: dict[str, Fault] = {}
        """By path: answers in the provider's place."""
        self.requests: Counter[str] = Counter()
        self.takes_codes_twice = False
        self.people: dict[str, dict[str, Any]] = {}
        """By sub: the UserInfo after a refresh."""
        self.refresh_tokens: dict[str, str] = {}
        """By sub. As at Dex, a person has one, and each sign-on and each use replaces it."""
        self.refreshed: dict[str, Any] = {}
        """Replaces fields of the answer to a refresh."""
        self._grants: dict[str, tuple[dict[str, str], str, dict[str, Any]]] = {}
        self._user_infos: dict[str, dict[str, Any]] = {}

    def sign(self, claims: dict[str, Any]) -> str:
        return jwt.encode(claims, jwt.Key.load(self.key, "ES256"), headers={"kid": self.kid})

    def authorize(
        self, url: str, sub: str, user_info: dict[str, Any] | None = None, sign: Any = None, **claims: Any
    ) -> dict[str, str]:
        """The query with which the browser returns. A claim that is None is left out of the ID token."""
        asked, now = dict(parse_qsl(urlsplit(url).query)), int(time.time())
        assert (asked["client_id"], asked["response_type"], asked["code_challenge_method"]) == ("chat", "code", "S256")
        usual = {"iss": self.issuer, "aud": CLIENT_ID, "sub": sub, "iat": now, "exp": now + 60, "nonce": asked["nonce"]}
        token = (sign or self.sign)({name: value for name, value in (usual | claims).items() if value is not None})
        code = secrets.token_hex(8)
        self._grants[code] = asked, token, {"sub": sub} | (user_info or {})
        return {"code": code, "state": asked["state"]}

    def respond(self, path: str, authorization: str, form: dict[str, str]) -> tuple[int, dict[str, Any]]:
        if path == DISCOVERY:
            paths = {"authorization_endpoint": "auth", "token_endpoint": "token", "userinfo_endpoint": "me"}
            endpoints = {name: f"{self.issuer}/{path}" for name, path in (paths | {"jwks_uri": "keys"}).items()}
            return 200, {"issuer": self.issuer} | endpoints | self.metadata
        if path == "/keys":
            key = jwt.algorithms.ECAlgorithm.to_jwk(self.key.public_key(), as_dict=True)
            return 200, {"keys": ["no key", {"kty": "unknown"}, key | {"kid": self.kid}]}
        if path == "/me":
            return 200, self._user_infos[authorization.removeprefix("Bearer ")]
        client = [form.get("client_id"), form.get("client_secret")]
        if "token_endpoint_auth_methods_supported" not in self.metadata:
            client = [*map(unquote, base64.b64decode(authorization.removeprefix("Basic ")).decode().split(":"))]
        if client != [CLIENT_ID, SECRET]:
            return 401, {"error": "invalid_client"}
        return self._refresh(form["refresh_token"]) if form["grant_type"] == "refresh_token" else self._redeem(form)

    def _redeem(self, form: dict[str, str]) -> tuple[int, dict[str, Any]]:
        grant = self._grants.get(form["code"]) if self.takes_codes_twice else self._grants.pop(form["code"], None)
        challenge = base64.urlsafe_b64encode(sha256(form["code_verifier"].encode()).digest()).rstrip(b"=").decode()
        if grant is None or (grant[0]["code_challenge"], grant[0]["redirect_uri"]) != (challenge, form["redirect_uri"]):
            return 400, {"error": "invalid_grant"}
        self._user_infos[form["code"]] = grant[2]
        tokens, sub = {"id_token": grant[1], "access_token": form["code"], "token_type": "Bearer"}, grant[2]["sub"]
        if "offline_access" in grant[0]["scope"]:
            self.people[sub] = grant[2]
            self.refresh_tokens[sub] = tokens["refresh_token"] = secrets.token_hex(16)
        return 200, tokens

    def _refresh(self, token: str) -> tuple[int, dict[str, Any]]:
        sub = next((sub for sub, own in self.refresh_tokens.items() if own == token), None)
        if sub is None:
            return 400, {"error": "invalid_request"}
        self.refresh_tokens[sub], access, now = secrets.token_hex(16), secrets.token_hex(8), int(time.time())
        self._user_infos[access] = {"sub": sub} | self.people[sub]
        id_token = self.sign({"iss": self.issuer, "aud": CLIENT_ID, "sub": sub, "iat": now, "exp": now + 60})
        tokens = {"id_token": id_token, "access_token": access, "refresh_token": self.refresh_tokens[sub]}
        return 200, tokens | self.refreshed


class _Handler(BaseHTTPRequestHandler):
    server: StandIn

    def do_GET(self) -> None:
        form = dict(parse_qsl(self.rfile.read(int(self.headers["Content-Length"] or 0)).decode()))
        self.server.requests[self.path] += 1
        with contextlib.suppress(ConnectionError):
            if self.path in self.server.faults:
                self.server.faults[self.path](self)
            else:
                status, members = self.server.respond(self.path, self.headers["Authorization"] or "", form)
                answer(self, status, json.dumps(members).encode())

    def do_POST(self) -> None:
        self.do_GET()

    def log_message(self, *_: Any) -> None:
        pass


@contextlib.contextmanager
def serving(tls: ssl.SSLContext | None = None) -> Iterator[StandIn]:
    with StandIn() as provider:
        if tls is not None:
            provider.socket = tls.wrap_socket(provider.socket, server_side=True)
            provider.issuer = provider.issuer.replace("http:", "https:")
        thread = threading.Thread(target=provider.serve_forever, args=(0.01,))
        thread.start()
        try:
            yield provider
        finally:
            provider.shutdown()
            thread.join()

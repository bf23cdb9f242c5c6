"""An assistant's side of OAuth, step by step, without an SDK."""

import base64
from hashlib import sha256
from urllib.parse import parse_qsl, urlencode, urlsplit

from tests.support.rest import bearer

CALLBACK = "https://assistant.example/callback"
VERIFIER = "v" * 43
CHALLENGE = base64.urlsafe_b64encode(sha256(VERIFIER.encode()).digest()).rstrip(b"=").decode()


def parameters_of(url):
    return dict(parse_qsl(urlsplit(url).query))


class Assistant:
    """Registers itself. `http` is a client with the chat's address as its base."""

    def __init__(self, http, name="Helper", callback=CALLBACK):
        self.http, self.callback = http, callback
        self.issuer = str(http.base_url).rstrip("/")
        registered = http.post("/login/oauth/register", json={"client_name": name, "redirect_uris": [callback]})
        assert registered.status_code == 201, registered.text
        self.id = registered.json()["client_id"]

    def query(self, **changes):
        usual = {"response_type": "code", "client_id": self.id, "redirect_uri": self.callback, "state": "a b&ü"}
        usual |= {"code_challenge": CHALLENGE, "code_challenge_method": "S256", "resource": f"{self.issuer}/mcp"}
        return urlencode(usual | changes)

    def consent(self, login, query=None, **choices):
        body = {"Request": query or self.query(), **choices}
        return self.http.post("/me/assistants", json=body, headers=bearer(login))

    def code(self, login, **choices):
        return parameters_of(self.consent(login, **choices).raise_for_status().json()["URL"])["code"]

    def redeem(self, code, **changes):
        usual = {"grant_type": "authorization_code", "redirect_uri": self.callback, "code_verifier": VERIFIER}
        return self._token(usual | {"code": code} | changes)

    def refresh(self, tokens, **changes):
        return self._token({"grant_type": "refresh_token", "refresh_token": tokens["refresh_token"]} | changes)

    def connect(self, login, **choices):
        return self.redeem(self.code(login, **choices))

    def works(self, tokens):
        ping = {"jsonrpc": "2.0", "id": 1, "method": "ping"}
        status = self.http.post("/mcp", json=ping, headers=bearer(tokens["access_token"])).status_code
        assert status in (200, 401)
        return status == 200

    def _token(self, form):
        """The tokens, or the error's code."""
        answer = self.http.post("/login/oauth/token", data={"client_id": self.id} | form)
        assert answer.headers["cache-control"] == "no-store"
        return answer.json() if answer.status_code == 200 else answer.json()["error"]

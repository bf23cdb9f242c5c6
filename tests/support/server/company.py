"""A closed team on one worker, beside a provider of single sign-on."""

import contextlib
import time

import pytest

from tests.support.rest import bearer
from tests.support.server.people import PASSWORD
from tests.support.server.sign_on import opened
from tests.support.stand_ins.authenticator import Passkey, app_code
from tests.support.waiting import wait_for


class Company:
    """ada administers, and bob is a member."""

    def __init__(self, office):
        self.office, self.worker, self.state = office, office.worker, office.state
        self.origin = f"http://localhost:{self.worker.port}"
        office.wait(time.time() - self.worker.raft.time_ms / 1000)
        self.ada = self.account("ada", Setup="setup", Closed=True)
        self.bob = self.account("bob", self.ada)

    def ask(self, method, path, token="", body=None, origin=None):
        origin = origin or self.origin
        headers = bearer(token) | {"Origin": origin, "Host": origin.partition("//")[2]}
        answer = self.worker.client.request(method, path, json=body, headers=headers)
        self.worker.client.cookies.clear()
        return answer

    def must(self, method, path, token="", body=None, origin=None):
        answer = self.ask(method, path, token, body, origin)
        assert answer.is_success, (method, path, answer.text)
        return answer.json() if answer.content else None

    def code_of(self, method, path, token="", body=None, origin=None):
        """Of the refusal; None if there is none."""
        answer = self.ask(method, path, token, body, origin)
        return None if answer.is_success else answer.json()["code"]

    def account(self, name, token="", **more):
        self.must("POST", "/users", token, {"User": name, "Password": PASSWORD, **more})
        return self.login(name)

    def login(self, name, **more):
        return self.must("POST", "/login", body={"User": name, "Password": PASSWORD, **more})["Token"]

    def refusal(self, name, **more):
        return self.code_of("POST", "/login", body={"User": name, "Password": PASSWORD, **more})

    def add_app(self, token):
        """Its secret, and the recovery codes. The present step is spent."""
        secret = self.must("POST", "/me/totp", token, {"Password": PASSWORD})["Secret"]
        return secret, self.must("PUT", "/me/totp", token, {"Code": app_code(secret)})["RecoveryCodes"]

    def add_passkey(self, token, passkey=None, origin=None):
        passkey, origin = passkey or Passkey(), origin or self.origin
        options = self.must("POST", "/me/passkeys/options", token, {"Password": PASSWORD}, origin)["Options"]
        body = {"Credential": passkey.create(options, origin), "Label": "laptop"}
        passkey.added = self.must("POST", "/me/passkeys", token, body, origin)
        return passkey

    def signed(self, passkey, origin=None, **more):
        origin = origin or self.origin
        return passkey.get(self.must("POST", "/login/passkey/options", origin=origin)["Options"], origin, **more)

    def reset_code(self, name):
        return self.must("POST", f"/users/{name}/reset-link", self.ada, {})["URL"].rpartition("/")[2]

    def alerts(self, token):
        wait_for("all alerts are posted", lambda: not self.state.alerts.pending)
        rooms = [room["Name"] for room in self.must("GET", "/me/rooms", token) if "raft-chat" in (room["Direct"] or ())]
        return [message["Message"] for room in rooms for message in self.must("GET", f"/rooms/{room}", token)]


@pytest.fixture
def new_company(tmp_path):
    with contextlib.ExitStack() as stack:
        yield lambda **settings: Company(stack.enter_context(opened(tmp_path, **settings)))


@pytest.fixture
def company(new_company):
    return new_company()

"""One worker beside a stand-in provider, and what a browser does between the two."""

from __future__ import annotations

import contextlib
import ssl
import time
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import httpx2

from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.commands import Command
from raftchat.chat.state import ChatState
from raftchat.config import FEATURE_LEVEL, FEATURE_LEVEL_OLDEST
from tests.support.server.client import Client
from tests.support.server.fake_raft import TIME_MS
from tests.support.server.people import FAST
from tests.support.server.worker import running
from tests.support.stand_ins.oidc_provider import CLIENT_ID, SECRET, StandIn, serving


class Office:
    def __init__(
        self,
        stack: contextlib.ExitStack,
        directory: Path,
        *,
        tls: ssl.SSLContext | None = None,
        level: int = FEATURE_LEVEL,
        is_lenient: bool = True,
        **settings: Any,
    ) -> None:
        self._stack, self._ahead_s = stack, 0.0
        self.provider: StandIn = stack.enter_context(serving(tls))
        self.secret_file = directory / "secret"
        self.secret_file.write_text(f"{SECRET}\n")
        own = {"oidc_client_id": CLIENT_ID, "oidc_client_secret_file": str(self.secret_file)}
        config = replace(FAST, oidc_issuer=self.provider.issuer, **own, **settings)
        self.worker = stack.enter_context(
            running(directory, config=config, clock_s=self._clock_s, is_lenient=is_lenient, level=level)
        )
        self.url = f"http://127.0.0.1:{self.worker.port}"
        self.commit(raise_level(level, "setup"))

    def _clock_s(self) -> float:
        return time.monotonic() + self._ahead_s

    @property
    def state(self) -> ChatState:
        return self.worker.server._replica.state

    def commit(self, command: Command, time_ms: int = TIME_MS) -> None:
        self.worker.call(lambda: self.worker.raft.append(self.worker.server._services.pack(*command), time_ms))
        self.worker.call(self.worker.raft.commit)
        self.worker.client.get("/team/profile")

    def wait(self, seconds: float) -> None:
        """Move the worker's clock and the log's."""
        self._ahead_s += seconds
        self.worker.raft.time_ms += int(seconds * 1000)
        self.commit(raise_level(FEATURE_LEVEL_OLDEST), self.worker.raft.time_ms)  # It changes nothing else.

    def browser(self) -> httpx2.Client:
        browser = self._stack.enter_context(contextlib.closing(Client(self.worker.port)))
        browser.headers["Origin"] = self.url
        return browser

    def begin(self, browser: httpx2.Client, **body: str) -> str:
        """The provider's URL."""
        begun = browser.post("/login/oidc", json=body)
        assert begun.status_code == 200, begun.text
        return str(begun.json()["URL"])

    def sign_on(
        self, browser: httpx2.Client, sub: str, body: dict[str, str] | None = None, **claims: Any
    ) -> httpx2.Response:
        """The callback's answer."""
        query = self.provider.authorize(self.begin(browser, **(body or {})), sub, **claims)
        return browser.get("/login/oidc/callback", params=query)

    def person(self, sub: str, body: dict[str, str] | None = None, **claims: Any) -> httpx2.Client:
        """A new browser that has signed on."""
        browser = self.browser()
        answer = self.sign_on(browser, sub, body, **claims)
        assert answer.status_code == 303, answer.text
        return browser


@contextlib.contextmanager
def opened(directory: Path, **settings: Any) -> Iterator[Office]:
    with contextlib.ExitStack() as stack:
        office = Office(stack, directory, **settings)
        yield office
        office.worker.check_snapshot()


def who(browser: httpx2.Client, member: str = "User") -> Any:
    """None for a guest."""
    return browser.get("/me").json().get(member)


def code_of(answer: httpx2.Response) -> str:
    assert answer.status_code >= 400, answer.headers
    return str(answer.json()["code"])

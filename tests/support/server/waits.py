"""Changes the state while a request waits."""

from __future__ import annotations

import threading
from collections.abc import Callable

import httpx2

from raftchat import _log
from raftchat.chat.accounts import account_commands as commands
from tests.support.server.people import who
from tests.support.server.worker import Worker


def revocation(worker: Worker, token: str) -> bytes:
    """The record that ends it, as another node would propose it."""
    me = who(worker, token).json()
    return _log.pack(*commands.revoke(me["ID"], [me["Session"]["ID"]]))


def meanwhile(ask: Callable[[], httpx2.Response]) -> Callable[[], httpx2.Response]:
    """Ask in a thread; the answer, once somebody wants it."""
    answers: list[httpx2.Response] = []
    thread = threading.Thread(target=lambda: answers.append(ask()))
    thread.start()

    def answer() -> httpx2.Response:
        thread.join(20)
        return answers[0]

    return answer

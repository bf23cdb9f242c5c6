"""A team with a phone at a stand-in push service, on a worker in process."""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from weakref import WeakSet

import pytest

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN
from raftchat.chat.attention.push import SetPolicy
from raftchat.chat.state import ChatState
from raftchat.server.jobs.outgoing import sender
from raftchat.server.jobs.push import backlog, devices, logins
from tests.support.server.fake_raft import FakeRaft
from tests.support.server.people import FAST
from tests.support.server.team import Office
from tests.support.server.worker import running
from tests.support.stand_ins.push_service import Phone, PushService
from tests.support.waiting import wait_for

DAY_S = 86_400
BACKLOGS = WeakSet[backlog.Backlog]()


class WatchedBacklog(backlog.Backlog):
    def __init__(self, *arguments: Any) -> None:
        super().__init__(*arguments)
        BACKLOGS.add(self)


class Away(Office):
    """yan has a phone at `service`."""

    service: PushService
    other: PushService
    phone: Phone

    def subscribe(self, token: str, service: PushService) -> Phone:
        phone = Phone(service)
        answer = self.ask("POST", "/me/devices", token, phone.subscription | {"Page": "https://chat.example.org/team/"})
        assert answer.status_code == 201, answer.text
        return phone

    def devices(self, token: str = "") -> list[dict[str, Any]]:
        return self.ask("GET", "/me/devices", token or self.yan).json()

    def texts_until_last(self) -> list[str]:
        """All that the phone gets of the messages so far: it gets them in order."""
        self.write(self.zoe, "@yan last", "last")
        wait_for("the last push", lambda: "@yan last" in self.phone.texts)
        return self.phone.texts[:-1]

    @contextmanager
    def following(self) -> Iterator[None]:
        """Another node leads meanwhile, and pushes nothing. Then this one begins as a new leader."""
        self.worker.call(lambda: self.worker.raft.lead(2))
        wait_for("it has dropped its backlog", lambda: not BACKLOGS)
        yield
        self.worker.call(self.worker.raft.lead)

    def expire(self, user: str, in_days: float) -> None:
        """As if the login of the user's device had been renewed for years."""
        (device,) = self.state.push.of[self.account(user)]
        login = self.state.accounts.by_id[device.account].sessions[device.session]
        login.created_ms = 1
        self.worker.call(lambda: self.state.accounts.set_expiry(login, int((time.time() + in_days * DAY_S) * 1000)))


@pytest.fixture
def away(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Away]:
    append = FakeRaft.append
    monkeypatch.setattr(FakeRaft, "append", lambda raft, records, _=0: append(raft, records, int(time.time() * 1000)))
    pauses = (devices, "_IDLE_S"), (devices, "_SETTLE_S"), (logins, "_POLL_S"), (sender, "_REPORT_INTERVAL_S")
    for module, name in pauses:
        monkeypatch.setattr(module, name, 0.02)
    monkeypatch.setattr(logins, "_GRACE_MAX_MS", 0)
    BACKLOGS.clear()
    monkeypatch.setattr(devices, "Backlog", WatchedBacklog)
    with PushService() as service, PushService() as other, running(tmp_path, config=FAST) as worker:
        away = Away(worker)
        away.commit(SetPolicy(LOCAL_ADMIN, allowed=[service.url, other.url]).command())
        away.service, away.other, away.phone = service, other, away.subscribe(away.yan, service)
        yield away
        assert ChatState.decode(encoded := worker.call(away.state.encode)).encode() == encoded

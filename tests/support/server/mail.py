"""A team with a mail server, on a worker in process."""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import httpx2
import pytest

from raftchat.chat.accounts.account_commands import Role, set_role
from raftchat.chat.mail.mailboxes import ImportMailbox
from raftchat.config import Config
from raftchat.server.jobs.mail import mails, schedule
from raftchat.server.jobs.outgoing import sender
from raftchat.server.jobs.timer import accounts
from tests.support.server.clock import time_passes
from tests.support.server.fake_raft import FakeRaft
from tests.support.server.people import FAST
from tests.support.server.team import ADMIN, Office
from tests.support.server.worker import running
from tests.support.stand_ins.mail_server import MailServer
from tests.support.waiting import wait_for

ZOE, YAN, BOB = "zoe@example.org", "yan@example.org", "bob@example.org"
MINUTE_S = 60


class Mailed(Office):
    """zoe administers. yan has a confirmed address, and bob has none."""

    server: MailServer
    ahead_s = 0.0

    def settings(self, **change: Any) -> httpx2.Response:
        return self.ask("PUT", "/team/mail", self.zoe, change)

    def status(self) -> dict[str, Any]:
        return self.ask("GET", "/team/mail", self.zoe).json()

    def confirm(self, user: str, address: str) -> None:
        self.commit(ImportMailbox(self.account(user), address, True, False).command())

    def wait(self, seconds: float) -> None:
        """Let the time of the log and of the worker pass."""
        self.ahead_s += seconds
        self.worker.server._time._wall_ms = lambda: int((time.time() + self.ahead_s) * 1000)
        time_passes(self.worker, seconds)

    def settle(self) -> None:
        """Wait until the leader has looked for missed messages twice, and its queue is empty."""
        before = ROUNDS[0]
        wait_for("the queue is empty", lambda: ROUNDS[0] > before + 1 and not self.state.mail_queue.mails)

    def rounds(self) -> None:
        """Wait until the leader has had time to do what is due."""
        before = ROUNDS[0]
        wait_for("some rounds", lambda: ROUNDS[0] > before + 4)

    def notices(self, user: str) -> list[str]:
        """The texts that the cluster's own account has sent to a person."""
        sender = self.state.health.sender
        room = sender and self.state.directs.key_of({sender.id, self.account(user)})
        return self.texts(getattr(self, user), room.decode()) if room and room in self.state.rooms else []

    def problems(self) -> dict[str, str]:
        return {each["Code"]: each["Detail"] for each in self.ask("GET", "/team/health", self.zoe).json()["Problems"]}

    @contextmanager
    def following(self) -> Iterator[None]:
        """Another node leads meanwhile, and mails nothing. Then this one begins as a new leader."""
        before = ENDED_TERMS[0]
        self.worker.call(lambda: self.worker.raft.lead(2))
        wait_for("it has stopped sending", lambda: ENDED_TERMS[0] > before)
        yield
        self.worker.call(self.worker.raft.lead)


ROUNDS, ENDED_TERMS = [0], [0]


@contextmanager
def mailing(tmp_path: Path, patch: pytest.MonkeyPatch, server: MailServer, config: Config = FAST) -> Iterator[Mailed]:
    """A team whose administrator has yet to set the server."""
    team, append = Mailed.__new__(Mailed), FakeRaft.append
    run_round, close_all = mails.missed.MissedFinder.run_round, mails.Mails._close_all

    async def counted_round(finder: Any) -> None:
        await run_round(finder)
        ROUNDS[0] += 1

    def counted_end(kind: Any) -> None:
        close_all(kind)
        ENDED_TERMS[0] += 1

    def stamped(raft: FakeRaft, records: bytes, _: int = 0) -> tuple[int, int]:
        return append(raft, records, int((time.time() + team.ahead_s) * 1000))

    patch.setattr(FakeRaft, "append", stamped)
    patch.setattr(mails.missed.MissedFinder, "run_round", counted_round)
    patch.setattr(mails.Mails, "_close_all", counted_end)
    patch.setattr(schedule, "_RESET_SPREAD_MS", 0)
    for name in ("_IDLE_S", "_POLL_S", "_ROUND_S"):
        patch.setattr(mails, name, 0.02)
    for module, name in ((sender, "_REPORT_INTERVAL_S"), (sender, "_POLL_INTERVAL_S"), (accounts, "_LOOK_S")):
        patch.setattr(module, name, 0.02)
    with server, running(tmp_path, config=config) as worker:
        team.__init__(worker)
        team.server = server
        team.commit(set_role(team.account("zoe"), Role.ADMIN, ADMIN))
        team.confirm("yan", YAN)
        yield team
        assert not worker.server._services.counters.internal_errors


@pytest.fixture
def mailed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Mailed]:
    with mailing(tmp_path, monkeypatch, MailServer()) as team:
        team.settings(**team.server.settings(), PerMinute=6000).raise_for_status()
        yield team

"""The age at which records leave the audit log, on one worker."""

from __future__ import annotations

import asyncio
from dataclasses import replace

import pytest
from click.testing import CliRunner

from raftchat.backup.restore_effects import paused_removals
from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, record
from raftchat.chat.audit import limit
from raftchat.chat.audit.limit import ExpireRecords
from raftchat.chat.cluster.dismissals import Dismiss
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.events import EntriesLost, Restored
from raftchat.chat.state import ChatState
from raftchat.cli.audit_limit import audit_limit
from raftchat.client import SyncClient
from raftchat.server.jobs.audit_expiry import AuditExpiry
from tests.support.server.people import FAST, member
from tests.support.server.team import ADMIN, Team
from tests.support.server.worker import running

DAY_MS = 86_400_000
PATH = "/team/audit-limit"


class Log(Team):
    """Has the records `old` of day 0 and `new` of day 5, and a limit of seven days that was set on day 5."""

    def __init__(self, worker):
        self.worker, self.ada = worker, member(worker, "ada", Role="admin")
        self.commit(*[record("old", "", ADMIN)] * 5)
        self.began_ms = self.state.applied_time_ms
        self.on_day(5, record("new", "", ADMIN))
        assert self.ask("PUT", PATH, self.ada, {"MaxDays": 7}).json() == {"MaxDays": 7, "Paused": False}

    def on_day(self, day, command=None, *, trusted_day=None, **clock):
        """Commit an entry of that day, run the leader's task once, and return the different actions that are left."""
        raft, services = self.worker.raft, self.worker.server._services

        def set_time():
            raft.time_ms = self.began_ms + round(day * DAY_MS)
            raft.clock = {"NowMs": self.began_ms + round((trusted_day or day) * DAY_MS), **clock}
            raft.append(services.pack(*command or raise_level(3)), raft.time_ms)
            raft.commit()

        async def look():
            await services.wait_current()
            await AuditExpiry(services).serve()

        self.worker.call(set_time)
        asyncio.run_coroutine_threadsafe(look(), self.worker._loop).result(30)
        return {act["What"] for act in self.ask("GET", "/audit", self.ada).json()} - {"register admin"}

    def tell(self, event):
        """Tell only the limit's part, since a whole restore or takeover would end the logins."""
        part = self.state.audit_limit
        self.worker.call(lambda: part.handlers[type(event)](part, self.state, event))


ALL = {"old", "new", "set audit limit"}


@pytest.fixture
def log(tmp_path):
    with running(tmp_path, config=replace(FAST, retention_interval_ms=3_600_000)) as worker:
        yield (log := Log(worker))
        assert ChatState.decode(encoded := worker.call(log.state.encode)).encode() == encoded


def test_records_expire_in_steps_and_only_by_the_trusted_time(log, monkeypatch):
    monkeypatch.setattr(limit, "STEP_RECORDS_MAX", 2)
    assert log.on_day(6.9) == ALL
    assert log.on_day(20, trusted_day=6.9, IsLogAhead=True) == ALL
    assert log.on_day(20, trusted_day=8, DoubtedFromMs=1) == ALL
    assert log.on_day(20, trusted_day=8) == ALL - {"old"}
    assert b"old" not in log.worker.call(log.state.encode)
    assert log.on_day(20) == set()
    assert not log.state.audit, "the count of records went down with them"
    assert log.on_day(20, record("later", "", ADMIN)) == {"later"}


def test_removal_that_was_planned_under_an_earlier_limit_has_no_effect(log):
    assert log.ask("PUT", PATH, log.ada, {"MaxDays": 30}).is_success
    assert log.on_day(8, ExpireRecords(log.state.applied_index, 7).command()) == ALL


def test_limit_is_paused_after_a_takeover_until_that_is_dismissed(log):
    log.tell(EntriesLost(None, 0))
    assert log.on_day(8) == ALL
    assert log.ask("GET", PATH, log.ada).json() == {"MaxDays": 7, "Paused": True}
    assert log.on_day(8, Dismiss(LOCAL_ADMIN, "paused_since_recover").command()) == ALL - {"old"}


def test_restore_pauses_the_limit_and_drops_it_without_retention(log):
    log.tell(Restored(keeps_retention=True))
    assert (log.on_day(8), paused_removals(log.state)) == (ALL, ["the audit log's limit"])
    log.tell(Restored(keeps_retention=False))
    assert (log.on_day(20), paused_removals(log.state)) == (ALL, [])


@pytest.mark.slow
def test_only_administrators_set_a_limit_of_at_least_a_week(log):
    bob, url = member(log.worker, "bob"), f"http://127.0.0.1:{log.worker.port}"
    assert log.ask("GET", PATH, bob).json()["code"] == "admin_only"
    assert log.ask("PUT", PATH, bob, {"MaxDays": None}).json()["code"] == "admin_only"
    for body in ({"MaxDays": 6}, {"MaxDays": 0}, {"MaxDays": 10**6}, {"MaxDays": "7d"}, {}):
        assert log.ask("PUT", PATH, log.ada, body).json()["code"].startswith("max_days_")
    said = CliRunner().invoke(audit_limit, ["--url", url, "--max-days", "90"], env={"RAFTCHAT_TOKEN": log.ada})
    assert said.output == "Audit records are removed after 90 days.\n"
    with SyncClient(url, token=log.ada) as ada:
        assert ada.audit_limit() == 90
        ada.set_audit_limit(None)
        assert (ada.audit_limit(), ada.audit()[-1]["What"]) == (None, "remove audit limit")

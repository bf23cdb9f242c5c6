"""A team at night, on a worker in process, whose log's time and whose leader's looks for rings the test controls."""

from __future__ import annotations

import asyncio
import time
from typing import Any

import pytest

from raftchat.chat.accounts.account_commands import SessionKind, begin_session, register
from raftchat.chat.team.groups import set_group
from raftchat.chat.urgent.messages import Ring
from raftchat.server.core.access.identity import digest_of, new_token
from raftchat.server.jobs.urgent import Ringing
from tests.support.server.fake_raft import FakeRaft
from tests.support.server.pushes import Away

ASLEEP = {"PausedUntil": "2999-01-01T00:00:00Z"}
_APPEND, _LOOK = FakeRaft.append, Ringing.look


class Night(Away):
    """yan has paused notifications, and has a phone."""

    ahead_ms = 0

    def settings(self, token: str, **values: Any) -> None:
        assert self.ask("PUT", "/me/settings", token, values).status_code == 200

    def session(self, name: str, kind: SessionKind = SessionKind.LOGIN) -> str:
        """Return a new token, of an account that is made if necessary."""
        if self.state.accounts.named(name) is None:
            self.commit(register(name, "hash"))
        token = new_token(f"{name} {kind}".encode().ljust(32))
        self.commit(begin_session(self.account(name), digest_of(token.encode()), kind, lifetime_ms=10**9))
        return token

    def group(self, name: str, *users: str) -> None:
        self.commit(*(register(user, "hash") for user in users if self.state.accounts.named(user) is None))
        self.commit(set_group(name, map(self.account, users)).command())

    def urgent(self, token: str, text: str = "@yan wake up", room: str = "a", **more: Any) -> int:
        return self.write(token, text, room, Urgent=True, **more)

    def refusal(self, token: str, text: str = "@yan wake up", room: str = "a", **more: Any) -> str:
        return self.ask("POST", f"/rooms/{room}", token, {"Message": text, "Urgent": True, **more}).json().get("code")

    def states(self, message: int, token: str = "", room: str = "a") -> dict[str, str]:
        rows = self.ask("GET", f"/rooms/{room}/messages/{message}/urgent", token or self.zoe).json()
        return {row["User"]: row["State"] for row in rows}

    def ring_after(self, minutes: float = 0, user: str = "yan") -> int | None:
        """Let the time pass and the leader look. Return the message that rings the user then."""
        self.ahead_ms += int(minutes * 60_000)
        self.commit(Ring([]).command())
        before, looks = self.state.applied_index, _LOOK(Ringing(self.worker.server._services))
        asyncio.run_coroutine_threadsafe(looks, self.worker.call(asyncio.get_running_loop)).result(30)
        rung = self.state.urgent.rung.get(self.account(user))
        return rung.message if rung is not None and rung.id > before else None


@pytest.fixture
def night(monkeypatch: pytest.MonkeyPatch, away: Away) -> Night:
    async def idle(ringing: Ringing) -> None:
        pass

    def append(raft: FakeRaft, records: bytes, time_ms: int = 0) -> tuple[int, int]:
        return _APPEND(raft, records, int(time.time() * 1000) + night.ahead_ms)

    night = Night.__new__(Night)
    vars(night).update(vars(away))
    monkeypatch.setattr(Ringing, "look", idle)
    monkeypatch.setattr(FakeRaft, "append", append)
    night.settings(night.yan, **ASLEEP)
    return night

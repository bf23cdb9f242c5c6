"""Deleting an account's messages also removes its name from the lines of calls that others began."""

import pytest

from raftchat.chat.accounts.purges import begin_purge
from raftchat.chat.commands import KIND_POST, Command
from raftchat.chat.messages.message import encode_post
from raftchat.chat.rooms.settings import ChangeSettings
from raftchat.chat.team.built_in_calls import CallSummary
from raftchat.server.jobs import purging
from tests.support.server.calls import office, quick_looks
from tests.support.server.team import ADMIN
from tests.support.waiting import wait_for
from tests.unit.server.social_team import team

__all__ = ["office", "quick_looks", "team"]


@pytest.mark.slow
@pytest.mark.parametrize("is_archived", [False, True])
def test_a_purge_removes_the_name_from_participants_and_decliners(office, monkeypatch, is_archived):
    team = office.team
    monkeypatch.setattr(purging, "_POLL_S", 0.01)
    zoe, yan = office.tab("zoe").join(), office.tab("yan").join()
    office.noted(2)
    zoe.leave()
    yan.leave()
    assert office.last_line()["BuiltInCall"]["People"] == ["zoe", "yan"]
    missed = CallSummary("missed", declined=["yan"]).to_members()
    team.commit(Command(KIND_POST, b"vault", encode_post("zoe", "📞 Missed call", missed)))
    team.commit(Command(KIND_POST, b"vault", encode_post("zoe", "call yan", {})))
    team.commit(ChangeSettings(archived=is_archived).command(b"vault"))
    team.commit(begin_purge(team.account("yan"), ADMIN))
    wait_for("the purge has ended", lambda: not team.state.purges)
    assert [(each["Message"], each["BuiltInCall"]) for each in office.lines()] == [
        ("📞 Call: zoe · 0 s", {"State": "ended", "People": ["zoe"], "Seconds": 0}),
        ("📞 Missed call", {"State": "missed"}),
    ]
    assert team.ask("GET", "/rooms/vault", team.zoe).json()[-1]["Message"] == "call yan"

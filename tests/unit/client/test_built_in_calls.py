"""The client's methods about built-in calls."""

import pytest

from raftchat.client import CallSettings, SyncClient
from tests.support.server.calls import SECRET, STUN, TURN, calling
from tests.support.server.people import FAST
from tests.support.server.team import Team
from tests.support.server.worker import running


@pytest.fixture
def office(tmp_path):
    with running(tmp_path, config=FAST) as worker, calling(Team(worker)) as office:
        yield office


@pytest.mark.slow
def test_a_program_sets_the_servers_and_sees_a_call_and_its_line(office):
    with SyncClient(f"http://127.0.0.1:{office.team.worker.port}", token=office.team.zoe) as zoe:
        assert zoe.call_settings() == CallSettings("", True, (), False, False)
        assert zoe.set_calls(servers=[STUN, TURN], secret=SECRET).has_secret
        stun, turn = zoe.call_credentials().ice_servers
        assert (stun.urls, stun.credential, turn.urls) == ((STUN,), "", (TURN,))
        assert turn.credential not in repr(turn)

        assert zoe.room_call("@yan") is None
        yan = office.tab("yan").join(room := office.direct())
        call = zoe.room_call("@yan")
        assert (call.participants, call.ringing, call.declined) == (("yan",), ("zoe",), ())
        office.noted(1)
        yan.leave()
        assert zoe.message(room, office.last_line(room)["ID"]).built_in_call == {"State": "missed"}

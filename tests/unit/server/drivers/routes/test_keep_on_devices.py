"""The team's switch for keeping recent messages on people's devices, on one worker."""

import pytest

from raftchat.chat.state import ChatState
from raftchat.client import SyncClient
from tests.support.blocks import next_frame
from tests.support.chat.settings import IN_TEAM_FRAME
from tests.support.server.people import FAST
from tests.support.server.team import Door
from tests.support.server.worker import running


@pytest.fixture
def door(tmp_path):
    with running(tmp_path, config=FAST) as worker:
        yield Door(worker)


def switch(door, token, is_on):
    return door.ask("PUT", "/team/devices", token, {"KeepOnDevices": is_on})


def test_keep_on_devices_is_on_at_first_and_sockets_learn_each_change(door):
    with door.socket(door.ada, "?team=true") as socket:
        assert next_frame(socket, "Team") == {"Name": "", **IN_TEAM_FRAME}
        door.ask("PUT", "/team/profile", door.ada, {"Name": "Acme"})
        assert next_frame(socket, "Team") == {"Name": "Acme", **IN_TEAM_FRAME}
        assert switch(door, door.ada, False).json()["KeepOnDevices"] is False
        assert next_frame(socket, "Team").keys() == {"Name", *IN_TEAM_FRAME} - {"KeepOnDevices"}
    copy = ChatState.decode(door.worker.call(door.state.encode))
    assert not copy.team_settings.current.keep_on_devices


@pytest.mark.slow
def test_only_administrators_switch_keeping_and_the_audit_log_has_it(door):
    assert switch(door, door.join("bob"), False).json()["code"] == "admin_only"
    with SyncClient(f"http://127.0.0.1:{door.worker.port}", token=door.ada) as ada:
        for is_on in (False, True):
            assert ada.team_profile().keep_on_devices is not is_on
            ada.set_keep_on_devices(is_on)
    acts = [(act["By"], act["What"]) for act in door.ask("GET", "/audit", door.ada).json() if "devices" in act["What"]]
    assert sorted(acts) == [("ada", "keep on devices off"), ("ada", "keep on devices on")]

"""A socket with `removals=true` is told when a public room is deleted."""

from raftchat.chat.commands import remove_room
from tests.support.server.team import NAME
from tests.unit.server.social_team import team

__all__ = ["team"]


def test_removed_frame_names_only_public_rooms_and_reaches_only_sockets_that_watch_them(team):
    team.say("other", "hello")
    with (
        team.socket("", "") as guest,
        team.socket(team.yan, "?removals=true&room=hall") as narrow,
        team.socket(team.yan, "") as plain,
    ):
        team.wait_subscribed(3)
        for name in (NAME, "hall", "other"):
            team.commit(remove_room(name.encode()))
        assert team.told(guest, "RoomName") == ["hall", "other"]
        assert team.told(narrow, "Removed") == [True]
        assert team.told(plain, "Removed") == [True, True]

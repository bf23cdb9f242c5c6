"""Quiet hours, quiet threads and their followers in imports and exports. After an import, everything is read."""

from raftchat.chat.attention import rule
from tests.support.storage.data_dir import state_of
from tests.support.storage.exports import Outcome, exported, lines, said, slack, ts


def thread(folder):
    return slack(
        folder,
        said(1, "who knows?", thread_ts=ts(1)),
        said(2, "I do", "U2", thread_ts=ts(1)),
        said(3, "for all", "U2", thread_ts=ts(1), subtype="thread_broadcast"),
    )


def again(folder, path):
    (folder / "again").mkdir()
    return Outcome(folder / "again", ("jsonl", str(path)))


def test_slack_replies_stay_in_their_thread_and_its_people_follow_it_also_after_our_own_export(tmp_path):
    first = Outcome(tmp_path, thread(tmp_path))
    for out in first, again(tmp_path, first.path):
        assert out.column("ThreadOnly") == [None, True, None]
        assert out.column("FollowedBy") == [["yan", "zoe"], None, None]
    assert "FollowedBy" not in exported(tmp_path / "data", seen_by="zoe").read_text()


def test_somebody_who_follows_without_having_written_follows_after_an_import(tmp_path):
    post = {"RoomName": "a", "ID": 1, "PostedAt": "2020-01-01T00:00:00Z", "User": "zoe", "Message": "news?"}
    path = lines(tmp_path / "in", {"Account": "yan"}, {"Account": "zoe"}, post | {"FollowedBy": ["yan", "nobody"]})
    assert Outcome(tmp_path, ("jsonl", path)).column("FollowedBy") == [["yan"]]


def test_an_imported_account_has_read_everything(tmp_path):
    Outcome(tmp_path, thread(tmp_path))
    state = state_of(tmp_path / "data")
    zoe, room = state.accounts.named("zoe").id, state.rooms[b"general"]
    assert rule.room_read_id(state, zoe, b"general") >= room.last_id
    assert rule.thread_read_id(state, zoe, b"general", room.first_id) >= room.last_id


def test_quiet_hours_come_back_and_invalid_ones_are_reported(tmp_path):
    hours = {"QuietFrom": "19:00", "QuietTo": "08:00"}
    accounts = {"Account": "yan", **hours}, {"Account": "zoe", **hours, "QuietTo": "8 am"}
    out = Outcome(tmp_path, ("jsonl", lines(tmp_path / "in", *accounts)))
    assert [out.accounts[name].items() >= hours.items() for name in ("yan", "zoe")] == [True, False]
    assert "quiet hours" in out.report
    assert "Quiet" not in exported(tmp_path / "data", seen_by="zoe").read_text()

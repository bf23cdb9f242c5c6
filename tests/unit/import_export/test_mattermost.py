"""Importing Mattermost exports.

The shapes are those of Mattermost's `import_types.go`, and of the sample exports in Zulip's tests.
"""

import shutil

import pytest

from tests.support.storage.exports import Outcome, lines
from tests.unit.import_export.mattermost import EXPORT, line, member, post


@pytest.mark.parametrize(("encoding", "packed"), [("utf-8", True), ("utf-8-sig", False), ("utf-16", False)])
def test_a_bulk_export(tmp_path, encoding, packed):
    (tmp_path / "x/data/f").mkdir(parents=True)
    (tmp_path / "x/data/f/a b").write_text("attached")
    (tmp_path / "outside").write_text("not part of the export")
    path = lines(tmp_path / "x/import.jsonl", *EXPORT, encoding=encoding, end="\r\n")
    if packed:
        path = shutil.make_archive(tmp_path / "x", "zip", tmp_path / "x")
    out = Outcome(tmp_path, ("mattermost", path))
    assert out.column("Message") == ["@yan 🎉", "(file not imported: outside)", "up", "hi", "bye", "late"]
    root, reply, hook = out.messages[:3]
    assert (root["Replies"], root["Mentions"], root["EditedAt"]) == (2, ["yan"], "2020-09-13T12:26:41.000Z")
    assert root["Reactions"] == [{"Emoji": "🚀", "Count": 1, "Users": ["gone"]}]
    assert [out.bytes_of(file) for file in reply["Files"]] == [b"attached"]
    assert (hook["User"], hook["RoomName"], out.rooms["town-square"]["Topic"]) == ("ci", "plans-2", "Grüße")
    directs = [("direct", "gone", "zoe"), ("direct", "yan", "zoe")]
    assert out.access() == [*directs, ("private", "yan"), ("private", "zoe"), ("public", "zoe")]
    assert "not in the export\tx.png in the emoji our-logo" in out.report


def test_the_channels_of_a_closed_team_stay_with_its_people(tmp_path):
    export = [
        *(line("team", name=name, allow_open_invite=False) for name in ("all", "board")),
        *(line("channel", team=name, name="town-square", type="O") for name in ("all", "board")),
        line("user", username="zoe", teams=member("all", "town-square") + member("board", "town-square")),
        line("user", username="kim", teams=member("all") + member("board")),
        line("user", username="yan", teams=member("all")),
        line("user", username="newcomer"),
        line("post", team="board", channel="town-square", **post(1, "salaries")),
    ]
    out = Outcome(tmp_path, ("mattermost", lines(tmp_path / "x.jsonl", *export)))
    assert out.access() == [("private", "kim", "zoe"), ("public", "zoe")]
    assert out.rooms[out.messages[0]["RoomName"]]["Kind"] == "private"


def test_code_and_names_in_other_scripts_read_as_before(tmp_path):
    name, code = "k3" * 13, "`a[:100:]`\n```\n:x:\n```\n"
    channel = line("channel", team="a", name=name, display_name="上海", type="O")
    said = line("post", team="a", channel=name, **post(1, code + ":tada:"))
    out = Outcome(tmp_path, ("mattermost", lines(tmp_path / "x.jsonl", channel, said)))
    assert (out.column("RoomName"), out.column("Message")) == (["上海"], [code + "🎉"])


def test_archived_and_muted_channels_stay_out_of_the_way(tmp_path):
    channels = [{"name": "old"}, {"name": "loud", "notify_props": {"desktop": "all", "mark_unread": "mention"}}]
    export = [
        line("channel", team="a", name="old", type="P", deleted_at=5),
        line("channel", team="a", name="loud", type="O", deleted_at=0),
        line("user", username="zoe", teams=[{"name": "a", "channels": channels}]),
    ]
    rooms = Outcome(tmp_path, ("mattermost", lines(tmp_path / "x.jsonl", *export))).rooms
    (old,), (loud,) = rooms["old"]["Members"], rooms["loud"]["Members"]
    assert (old["Joined"], loud["Joined"], loud["Notify"]) == (False, True, "nothing")

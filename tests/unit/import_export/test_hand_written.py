"""Files that a converter wrote, or an earlier release, import as they did, and at the same cost."""

import pytest

from tests.support.storage.exports import Outcome, lines
from tests.unit.import_export.outcomes import reported, state_of


def imported_lines(folder, *values):
    return Outcome(folder, ("jsonl", lines(folder / "a.jsonl", {"Export": 1}, {"Room": "a"}, *values)))


def post(id, second, **more):
    at = f"2024-01-01T00:00:0{second}Z"
    return {"RoomName": "a", "ID": id, "PostedAt": at, "User": "ann", "Message": str(id), **more}


def test_private_room_that_names_no_owner_gets_one_and_the_report_says_who(tmp_path):
    room = {"Room": "board", "Kind": "private", "Members": [{"User": "ann"}, {"User": "bob"}]}
    out = imported_lines(tmp_path, {"Account": "ann"}, {"Account": "bob"}, room)
    assert [one["User"] for one in out.rooms["board"]["Members"] if one.get("Owner")] == ["ann"]
    assert reported(out, "names no owner") == ["ann in board"]


@pytest.mark.parametrize("was_on", [True, False])
def test_creator_in_a_0_6_0_export_becomes_an_owner_only_if_they_could_change_the_room(tmp_path, was_on):
    head = {"Export": 1, "MemberRights": {"Rooms": was_on, "Invites": False, "Emoji": True}}
    rooms = {"Room": "a", "Creator": "ann"}, {"Room": "news", "Creator": "ann", "Announcements": True}
    out = Outcome(tmp_path, ("jsonl", lines(tmp_path / "a.jsonl", head, {"Account": "ann"}, *rooms)))
    assert [out.rooms[name].get("Owners", []) for name in ("a", "news")] == [["ann"] * was_on, []]


def test_reply_to_an_unknown_id_is_reported_and_not_shown_as_a_deleted_thread(tmp_path):
    out = imported_lines(tmp_path, post(1, 1, ReplyTo=77))
    assert (out.column("FirstMessage"), len(reported(out, "its first reply takes its place"))) == ([None], 1)


def test_reply_that_is_dated_before_its_first_message_is_reported(tmp_path):
    out = imported_lines(tmp_path, post(1, 2), post(2, 1, ReplyTo=1, Thread=1))
    assert len(reported(out, "dated after a reply")) == 1


def test_import_of_a_0_4_0_export_stores_room_records_only_for_members(tmp_path):
    names = [f"user{number}" for number in range(30)]
    rooms = ({"Room": name, "Members": [{"User": name, "Joined": True}]} for name in names)
    imported_lines(tmp_path, *({"Account": name} for name in names), *rooms)
    state = state_of(tmp_path)
    assert sum(len(list(state.my_rooms.of(id))) for id in state.accounts.by_id) == len(names)

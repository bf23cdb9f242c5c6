"""The comments on Slack's canvases become a private room for the people whom the export names."""

import pytest

from tests.support.storage.exports import GENERAL, USERS, Outcome, said, slack, ts
from tests.unit.import_export.outcomes import readable, reported

PASSAGE = said(1, "Row four", "USLACKBOT", subtype="document_comment_root", thread_ts=ts(1))
COMMENTS = [PASSAGE, said(2, "Not ripe", "U2", thread_ts=ts(1))]
LISTED = {"id": "C2", "name": "FC:F1:Plan: A/B", "creator": "U1", "members": ["U1", "U2"]}


@pytest.mark.parametrize(
    ("folder", "listing"),
    [
        ("FC_F1_Plan_ A_B", "file_conversations.json"),
        ("FC:F1:Plan: A/B", "file_conversations.json"),
        ("FC\uf03aF1\uf03aPlan", "channels.json"),
    ],
)
def test_comments_are_one_thread_in_a_room_of_the_canvas_members(tmp_path, folder, listing):
    more = {
        "users.json": [*USERS[:2], {"id": "U5", "name": "kim"}],
        listing: [LISTED, {"id": "C3", "name": "FC:F2:No comments"}, *[GENERAL] * (listing == "channels.json")],
        "general/canvas_in_the_conversation.json": [{"id": "F1", "title": "Plan"}],
        f"{folder}/2020-09-13.json": COMMENTS,
    }
    out = Outcome(tmp_path, slack(tmp_path, more=more))
    assert (sorted(out.rooms), out.column("Replies")) == (["Comments on Plan: A-B", "general"], [1, None])
    both = {"Row four", "Not ripe"}
    assert readable(tmp_path, out) == {"zoe": both, "yan": both, "kim": set()}
    assert [reported(out, words) for words in ("canvas", "unreadable", "nothing refers")] == [["Plan (F1)"], [], []]


@pytest.mark.parametrize(
    ("listed", "comments", "room", "reader"),
    [
        (b"[{", COMMENTS, "Comments on Plan", "yan"),
        ([LISTED | {"members": []}], COMMENTS, "Comments on Plan: A-B", "yan"),
        ([LISTED | {"members": []}], [PASSAGE], "Comments on Plan: A-B", "zoe"),
        ([LISTED | {"id": "C1", "members": ["U2"]}], COMMENTS, "Comments on Plan: A-B", "yan"),
    ],
    ids=["damaged list", "no members", "no members and no comment", "ID of a public channel"],
)
def test_only_one_person_can_read_comments_whose_list_of_members_is_missing_or_short(
    tmp_path, listed, comments, room, reader
):
    more = {"file_conversations.json": listed, "FC_F1_Plan/2020-09-13.json": comments}
    out = Outcome(tmp_path, slack(tmp_path, more=more))
    assert set(out.column("RoomName")) == {room}
    assert [name for name, texts in readable(tmp_path, out).items() if texts] == [reader]


def test_canvases_with_one_title_stay_apart(tmp_path):
    more = {"FC_F1_Untitled/1.json": [said(1, "mine")], "FC_F2_Untitled/1.json": [said(2, "yours", "U2")]}
    assert readable(tmp_path, Outcome(tmp_path, slack(tmp_path, more=more))) == {"zoe": {"mine"}, "yan": {"yours"}}

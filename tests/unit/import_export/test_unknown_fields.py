"""Each importer names a field that it does not know, in whichever object of an export that field is."""

import pytest

from raftchat.chat.messages.message import MEMBERS
from raftchat.import_export.jsonl_fields import MESSAGE_FIELDS
from tests.support.storage.exports import Outcome, lines, said, slack, ts
from tests.unit.import_export.mattermost import bulk, channel, line, post, team

NEW = {"made_up": "x"}


def fields_in(out):
    return {what.removeprefix("field ") for what in out.made.losses if what.startswith("field ")}


def test_slack_import_names_unknown_fields_of_each_part_of_a_message(tmp_path):
    preview = {"from_url": "https://a.example/", "title": "Pears", **NEW}
    attachments = [preview, {"fields": [{"title": "a", **NEW}], **NEW}, {"is_share": True, "text": "b", **NEW}]
    parts = {"edited": {"ts": ts(2), **NEW}, "reactions": [{"name": "tada", "users": ["U2"], **NEW}]}
    events = [
        said(1, "<https://a.example/>", attachments=attachments, files=[{"id": "F1", **NEW}], **parts, **NEW),
        said(3, "", subtype="message_changed", message=said(1, "new"), previous_message=said(1, "old")),
    ]
    records = "edited reactions preview forward attachments attachments.fields"
    expected = {"message.made_up", "file.made_up", *(f"message.{each}.made_up" for each in records.split())}
    assert fields_in(Outcome(tmp_path, slack(tmp_path, *events))) == expected | {"message.previous_message"}


@pytest.mark.parametrize(
    ("given", "named"),
    [
        ({"title": "plan", "transcription": {"status": "none"}, "initial_comment": {"comment": "look"}}, set()),
        ({"title": "Rows of 2020"}, {"file.title"}),
        ({"transcription": {"status": "complete"}}, {"file.transcription"}),
        ({"initial_comment": {"comment": "other words"}}, {"file.initial_comment"}),
    ],
)
def test_slack_import_names_texts_of_a_file_only_if_they_are_lost(tmp_path, given, named):
    event = said(1, "uploaded a file and commented: look", files=[{"id": "F1", "name": "plan.txt", **given}])
    assert fields_in(Outcome(tmp_path, slack(tmp_path, event))) == named


def test_mattermost_import_names_unknown_fields_of_a_cards_field(tmp_path):
    card = post(1, "hi", props={"attachments": [{"fields": [{"title": "a", "value": "b", **NEW}]}]})
    source = bulk(tmp_path, team("a"), channel("general"), line("post", team="a", channel="general", **card))
    assert fields_in(Outcome(tmp_path, source)) == {"post.props.attachments.fields.made_up"}


def test_jsonl_import_names_unknown_fields_of_messages_and_of_nested_objects(tmp_path):
    message = {"RoomName": "ops", "postedat": "2020-01-01T00:00:00Z", "User": "zoe", "Message": "hi", "Empty": None}
    parts = {"Hook": NEW, "Files": [{"Name": "a", **NEW}], "Reactions": [{"Emoji": "🎉", "Users": ["zoe"], **NEW}]}
    path = lines(
        tmp_path / "team.jsonl",
        {"Account": "zoe", "SignOn": {"Issuer": "https://a.example", "Subject": "1", **NEW}},
        {"Room": "ops", "Members": [{"User": "zoe", "Ownr": True}]},
        message | parts | {"Attachments": ["a.txt"]},
        {"RoomName": "dev", "Room": {"Topic": "t", **NEW}, "Post": message | NEW, "Offset": 7},
    )
    nested = {f"{each}.made_up" for each in ("SignOn", "Hook", "Files", "Reactions", "Room", "Post")}
    assert fields_in(Outcome(tmp_path, ("jsonl", path))) == nested | {"Members.Ownr", "Attachments", "Offset"}


def test_jsonl_import_keeps_the_fields_of_a_moved_message_and_does_not_report_them_as_unknown(tmp_path):
    post = {"RoomName": "ops", "PostedAt": "2020-01-02T00:00:00Z", "User": "zoe", "Message": "hi", "NoAccount": True}
    moved = {"PostedAt": "2020-01-01T00:00:00.000Z"}
    path = lines(tmp_path / "team.jsonl", {"Account": "zoe"}, post | {"Moved": {"ID": 7, **moved, **NEW}})
    out = Outcome(tmp_path, ("jsonl", path))
    assert (out.column("Moved"), out.column("NoAccount"), fields_in(out)) == ([moved], [True], {"Moved.made_up"})


def test_jsonl_import_knows_each_field_that_a_message_can_store():
    assert MEMBERS.keys() - MESSAGE_FIELDS == set()

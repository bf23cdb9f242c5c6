"""An import of the wrong file says what the file is, and what to do. All samples are made up."""

import gzip
import json

import pytest
from click.testing import CliRunner

from raftchat.cli import output
from raftchat.cli.import_ import import_
from raftchat.import_export.importing import FORMATS
from raftchat.import_export.model import BadExport
from tests.support.storage.exports import GENERAL, USERS, Outcome, imported, lines, said, slack, write_zip
from tests.unit.import_export.mattermost import EXPORT, bulk

DISCORD = {"guild": {"id": "11"}, "channel": {"id": "12"}, "messages": [{"type": "Default", "content": "Hi"}]}
CHOICES = "Slack .*Mattermost .*raft-chat .*can be imported"
FILES = {
    "export of Discord": [DISCORD, b"AuthorID,Author,Date,Content\n1,ilse,2026,Hi\n", b'<html><div class="chatlog">'],
    "export of Telegram": [{"name": "Orchard", "type": "private_group", "messages": [{"from_id": "user1"}]}],
    "export of Rocket.Chat": [b'{"_id":"1","rid":"GENERAL","msg":"Hi"}\n', [{"msg": "Hi", "username": "a", "ts": "1"}]],
    "export of Zulip": [{"zerver_message": []}],
    "export of Microsoft Teams": [{"value": [{"messageType": "message", "createdDateTime": "2026"}]}],
    "export of Element": [{"room_name": "harvest", "exported_by": "ilse", "messages": []}],
    "export of Google Chat": [{"messages": [{"creator": {"name": "Ilse"}, "created_date": "Monday"}]}],
    "export of WhatsApp": [b"[28.05.26, 20:26:40] Ilse: Hi\n", "5/28/26, 8:26\u202fPM - Ilse: Hi\n".encode()],
    "table, such as CSV": [b"room,user,text\nharvest,ilse,Hi\n", "room;text\r\na;b\r\n".encode("utf-16")],
    "PDF document": [b"%PDF-1.7\n\xe2\xe3"],
    "HTML page": [b"<!DOCTYPE html>\n<title>Log in</title>"],
    "dump of a database": [b"--\n-- PostgreSQL database dump\n"],
    "JSON, but not with one object on each line": [EXPORT, {"Export": 1}],
}
ARCHIVES = {
    "export of Discord": {"messages/index.json": {}, "account/user.json": {}},
    "export of Google Chat": {"Takeout/Google Chat/Groups/Space A/group_info.json": {}},
    "export of Rocket.Chat": {"dump/rocketchat_message.bson": b"\0", "dump/users.bson": b"\0"},
    "export of Telegram": {"result.json": FILES["export of Telegram"][0], "photos/a.jpg": b""},
    "export of WhatsApp": {"_chat.txt": b"", "a.jpg": b""},
    "export of Zulip": {"realm.json": {}, "messages-000001.json": {}},
    "Office document": {"[Content_Types].xml": b"", "xl/workbook.xml": b""},
}


def assert_refused(folder, path, words, kinds=FORMATS):
    for kind in kinds:
        with pytest.raises(BadExport, match=words):
            imported(folder / "new", (kind, str(path)))
    assert not (folder / "new").exists()


@pytest.mark.parametrize(("what", "content"), [(what, each) for what, samples in FILES.items() for each in samples])
def test_unsupported_file_is_refused_with_its_format_named(tmp_path, what, content):
    (tmp_path / "file").write_bytes(content if type(content) is bytes else json.dumps(content, indent=1).encode())
    assert_refused(tmp_path, tmp_path / "file", f"file is .*{what}.*{CHOICES}")


@pytest.mark.parametrize("what", ARCHIVES)
def test_unsupported_zip_is_refused_with_its_format_named(tmp_path, what):
    assert_refused(tmp_path, write_zip(tmp_path / "a.zip", ARCHIVES[what].items()), f"zip is .*{what}.*{CHOICES}")


@pytest.mark.parametrize("kind", FORMATS)
def test_wrong_format_argument_is_refused_with_the_right_import_command(tmp_path, kind):
    attached = {"import.jsonl": "\n".join(map(json.dumps, EXPORT)).encode(), "data/f/channels.json": [GENERAL]}
    path = {
        "slack": slack(tmp_path, said(1, "hi"))[1],
        "mattermost": write_zip(tmp_path / "bulk.zip", attached.items()),
        "jsonl": lines(tmp_path / "own.jsonl", {"Export": 1}, encoding="utf-16"),
    }[kind]
    assert_refused(tmp_path, path, f"raft-chat import {kind} {path}$", set(FORMATS) - {kind})


@pytest.mark.parametrize("content", [[GENERAL], [USERS[0] | {"profile": {}}], [said(1, "hi")]])
def test_single_file_of_a_slack_export_is_refused_with_advice_to_import_all(tmp_path, content):
    assert_refused(tmp_path, lines(tmp_path / "channels.json", content), "part of an export of Slack. Import the whole")


def test_import_of_a_backup_is_refused_with_the_restore_command(tmp_path):
    imported(tmp_path / "backups" / "monday", bulk(tmp_path, *EXPORT))
    for path in ("backups", "backups/monday"):
        assert_refused(tmp_path, tmp_path / path, "is a backup .* `raft-chat restore`")


def test_error_points_to_an_export_inside_an_archive_or_folder(tmp_path):
    (tmp_path / "a.jsonl.gz").write_bytes(gzip.compress(b'{"Export":1}'))
    assert_refused(tmp_path, tmp_path / "a.jsonl.gz", "not a ZIP. Unpack it")
    (tmp_path / "x").mkdir()
    slack(tmp_path / "x")
    assert_refused(tmp_path, tmp_path / "x", "holds slack.zip. Import that file")
    bulk(tmp_path / "x", *EXPORT, name="export.json")
    assert_refused(tmp_path, tmp_path / "x", "holds export.json. Import that file")


@pytest.mark.parametrize("kind", FORMATS)
def test_unknown_file_is_refused_with_what_can_be_imported(tmp_path, kind):
    with pytest.raises(BadExport, match=CHOICES):
        imported(tmp_path / "new", (kind, lines(tmp_path / "a.jsonl", {"what": "ever"})))


@pytest.mark.parametrize("padding", [0, 100_000])
def test_export_that_only_resembles_another_chat_is_imported(tmp_path, padding):
    post = {"Message": json.dumps(DISCORD) + " " * padding, "RoomName": "a", "PostedAt": "2020-09-13", "User": "zoe"}
    out = Outcome(tmp_path, ("jsonl", lines(tmp_path / "WhatsApp Chat.jsonl", post)))
    assert out.messages[0]["Message"].startswith('{"guild"')


@pytest.mark.parametrize("words", [["discord"], []])
def test_command_without_a_known_format_says_what_the_file_is(tmp_path, monkeypatch, words):
    monkeypatch.setattr(output, "setup_logging", lambda name: None)
    result = CliRunner().invoke(import_, [*words, lines(tmp_path / "a.json", DISCORD)])
    assert (result.exit_code, "is an export of Discord" in result.output) == (2, True)


def test_zip_in_a_folder_is_not_taken_for_a_table_whatever_its_bytes(tmp_path):
    (tmp_path / "x").mkdir()
    (tmp_path / "x/slack.zip").write_bytes(b"PK\3\4\x14\0,\n,\0")
    assert_refused(tmp_path, tmp_path / "x", "holds slack.zip. Import that file")

"""What an export holds comes along, or the report names it."""

import os
from pathlib import Path

import pytest
from click.testing import CliRunner

from raftchat.cli import output
from raftchat.cli.import_ import import_
from raftchat.import_export.model import BadExport
from tests.support.storage.exports import GENERAL, USERS, Outcome, imported, lines, said, slack, ts, write_zip
from tests.unit.import_export.mattermost import line, post

PNG = b"\x89PNG\r\n\x1a\n" + bytes(20)


def test_files_and_avatars_in_the_archive_come_along_and_spare_ones_are_named(tmp_path):
    more = {
        "general/attachments/F1-list.txt": b"nails",
        "general/attachments/F2-channels.json": b"[1]",
        "__uploads/F3/channels.json": b"[2]",
        "general/F4-data.json": b"[3]",
        "general/attachments/F9-spare.txt": b"?",
        "__avatars/U1/me.png": PNG,
        "usergroups.json": [],
        ".git/HEAD": b"",
        "general/.DS_Store": b"",
    }
    files = [{"id": f"F{number}", "name": "a"} for number in (1, 2, 3, 4)]
    out = Outcome(tmp_path, slack(tmp_path, said(1, "", files=files), more=more))
    assert [out.bytes_of(file) for file in out.messages[0]["Files"]] == [b"nails", b"[1]", b"[2]", b"[3]"]
    assert out.bytes_of(out.accounts["zoe"]["Avatar"]) == PNG
    spare = [one.split("\t")[1] for one in out.report.splitlines() if "nothing refers to" in one]
    assert spare == ["general/attachments/F9-spare.txt", "usergroups.json"]


@pytest.mark.parametrize("folder", ["gr├╢├ƒe", "grÃ¶ÃŸe", "gr#U00f6#U00dfe", os.fsdecode(b"gr\x94\xe1e")], ids=ascii)
def test_garbled_folder_stops_the_import_until_it_is_renamed(tmp_path, folder):
    export = tmp_path / "export"
    for at, name in enumerate((folder, "?ü")):
        (export / name).mkdir(parents=True)
        lines(export / name / "1.json", [said(at, "hi")])
    lines(export / "users.json", USERS)
    lines(export / "channels.json", [{"id": "C1", "name": "größe"}])
    with pytest.raises(BadExport, match=r"the channel größe has no folder.*garbled the names"):
        imported(tmp_path / "refused", ("slack", str(export)))
    (export / folder).rename(export / "gro\u0308ße")
    out = Outcome(tmp_path, ("slack", str(export)))
    assert [(name, out.rooms[name]["Kind"]) for name in out.column("RoomName")] == [
        ("größe", "public"),
        ("?ü", "private"),
    ]


@pytest.mark.parametrize("encoding", ["utf-8", "cp437"])
def test_zip_that_declares_no_encoding_must_have_file_names_in_utf_8(tmp_path, encoding):
    name = "größe".encode(encoding)
    more = {"channels.json": [{"id": "C2", "name": "größe"}], f"{'#' * len(name)}/1.json": [said(1, "hi")]}
    _, path = source = slack(tmp_path, more=more)
    Path(path).write_bytes(Path(path).read_bytes().replace(b"#" * len(name), name))
    if encoding == "utf-8":
        assert Outcome(tmp_path, source).column("RoomName") == ["größe"]
    else:
        with pytest.raises(BadExport, match="has file names that are not UTF-8"):
            imported(tmp_path / "refused", source)


def test_the_workspaces_of_an_organisation_come_along(tmp_path):
    files = {
        "org_users.json": USERS,
        "dms.json": [{"id": "D1", "members": ["U1", "U2"]}],
        "D1/1.json": [said(1, "direct")],
        "teams/north/channels.json": [GENERAL],
        "teams/north/general/1.json": [said(2, "public", "U2")],
    }
    out = Outcome(tmp_path, ("slack", write_zip(tmp_path / "org.zip", files.items())))
    assert (out.column("Message"), out.column("User")) == (["direct", "public"], ["zoe", "yan"])
    assert out.access() == [("direct", "yan", "zoe"), ("public", "yan", "zoe")]


def test_bots_and_strangers_get_their_names_from_anywhere_in_the_export(tmp_path):
    ids = ["B1", "B2", "B3", "B0VJZKVHC", "B5", "B6"]
    events = [said(at, "up", None, subtype="bot_message", bot_id=id) for at, id in enumerate(ids)]
    events += [
        said(10, "hello", "W9"),
        said(11, "added an integration: <https://x.slack.com/services/B1|Q&amp;A>", subtype="bot_add", bot_id="B1"),
        said(12, "up", None, bot_id="B2", bot_profile={"name": "Jenkins"}),
        said(13, "up", None, bot_id="B5", username="cron"),
        said(14, "again", "W9", user_profile={"name": "kim"}),
    ]
    more = {
        "users.json": [*USERS, {"id": "U5", "name": "polls", "is_bot": True, "profile": {"bot_id": "B3"}}],
        "integration_logs.json": [{"service_id": "29645675590", "service_type": "GitHub"}],
    }
    out = Outcome(tmp_path, slack(tmp_path, *events, more=more))
    assert out.column("User")[:7] == ["Q&A", "Jenkins", "polls", "GitHub", "cron", "bot", "kim"]
    assert "B6 is now bot" in out.report
    assert "integration\tGitHub" in out.report


def test_quoted_roots_snippets_and_reactions_to_files_come_along(tmp_path):
    snippet = {"id": "F1", "name": "a.py", "mode": "snippet", "preview": "x = 1"}
    events = [
        said(2, "reply", subtype="thread_broadcast", thread_ts=ts(1), root=said(1, "too old", "U2")),
        said(3, "code", file=snippet | {"reactions": [{"name": "tada", "users": ["U2"]}]}),
    ]
    out = Outcome(tmp_path, slack(tmp_path, *events))
    assert out.column("Message") == ["too old", "reply", "code\n(file not imported: a.py)\n```\nx = 1\n```"]
    assert (out.messages[0]["Replies"], out.messages[2]["Reactions"][0]["Users"]) == (1, ["yan"])


def test_the_report_names_what_slack_has_and_a_room_has_not(tmp_path):
    more = {
        "channels.json": [GENERAL | {"purpose": {"value": "Ask here"}, "is_archived": True}],
        "users.json": [{"id": "U1", "name": "zoe", "profile": {"image_original": "https://example.org/a.png"}}],
    }
    event = said(1, "link", attachments=[{"from_url": "https://example.org"}])
    out = Outcome(tmp_path, slack(tmp_path, event, more=more))
    assert (out.rooms["general"]["Topic"], out.rooms["general"]["Archived"]) == ("Q&A · Ask here", True)
    for words in ("avatar: the export has only a link\tzoe", "preview of a"):
        assert words in out.report


def test_mattermosts_names_descriptions_and_files_are_kept_or_named(tmp_path):
    said = post(1, "hi", flagged_by=["zoe"], props={"card": "details"}, attachments=[{"path": "größe.txt"}])
    (tmp_path / "x/data").mkdir(parents=True)
    (tmp_path / "x/data/gro\u0308ße.txt").write_text("42")
    (tmp_path / "x/data/spare.txt").write_text("?")
    lines(
        tmp_path / "x/import.jsonl",
        line("team", name="a", display_name="North", description="Up there"),
        line("team", name="b", display_name="South"),
        line("channel", team="a", name="tmp-2", display_name="Customer Launch", type="O", header="May", purpose="Ship"),
        line("channel", team="a", name="town-square", display_name="Town Square", type="O"),
        line("post", team="a", channel="tmp-2", **said),
    )
    out = Outcome(tmp_path, ("mattermost", str(tmp_path / "x")))
    about = [(room["Title"], room.get("Topic")) for room in out.rooms.values()]
    assert about == [("Customer Launch", "May · Ship"), ("Town Square", None)]
    assert (out.column("Message"), out.bytes_of(out.messages[0]["Files"][0])) == (["hi\n\ndetails"], b"42")
    named = sorted(one.split("\t")[1] for one in out.report.splitlines())
    assert named == ["South", "a: Up there", "data/spare.txt"]


def test_mattermost_file_with_a_garbled_name_is_reported_as_missing(tmp_path):
    (tmp_path / "x/data").mkdir(parents=True)
    (tmp_path / "x/data/gr├╢├ƒe.txt").write_text("42")
    lines(
        tmp_path / "x/import.jsonl",
        line("channel", team="a", name="ops", type="O"),
        line("post", team="a", channel="ops", **post(1, "hi", attachments=[{"path": "größe.txt"}])),
    )
    report = Outcome(tmp_path, ("mattermost", str(tmp_path / "x"))).report
    assert "it is not in the export\tgröße.txt" in report
    assert "data/gr├╢├ƒe.txt" in report


def plain(user, day):
    return {"RoomName": "ops", "PostedAt": f"2020-09-0{day}", "User": user, "Message": "hi"}


@pytest.mark.parametrize(
    ("kind", "export"),
    [
        ("jsonl", [{"Export": 1}, {"Account": "zoe"}, {"Account": "yan"}, plain("zoe", 2), plain("yan", 1)]),
        (
            "mattermost",
            [
                *(line("user", username=name) for name in ("zoe", "yan")),
                line("post", team="a", channel="ops", **post(1, "hi", user="yan"), replies=[post(2, "hi")]),
            ],
        ),
    ],
)
def test_a_room_without_a_line_is_private_for_its_last_author(tmp_path, kind, export):
    out = Outcome(tmp_path, (kind, lines(tmp_path / "a.jsonl", *export)))
    assert (out.column("User"), out.access()) == (["yan", "zoe"], [("private", "zoe")])
    assert "ops, for zoe" in out.report


@pytest.mark.slow
def test_import_is_refused_if_a_room_with_messages_cannot_be_made(tmp_path, monkeypatch):
    monkeypatch.setattr(output, "setup_logging", lambda name: None)
    path = lines(tmp_path / "a.jsonl", {"Export": 1}, plain("nobody", 1))
    result = CliRunner().invoke(import_, ["jsonl", path, "--data-dir", str(tmp_path / "data")])
    assert (result.exit_code, "it would lose 1 message;" in result.output) == (4, True)


def test_the_report_names_the_texts_of_a_profile_that_stay_behind(tmp_path):
    users = [{"id": "U1", "name": "zoe", "profile": {"real_name": "Zoe Z"}}, {"id": "U2", "name": "yan"}]
    other = lines(tmp_path / "bulk.jsonl", line("user", username="kim", email="kim at example.org"))
    out = Outcome(tmp_path, slack(tmp_path, said(1, "hi"), more={"users.json": users}), ("mattermost", other))
    assert out.accounts["zoe"]["DisplayName"] == "Zoe Z"
    assert [each.split("\t")[1] for each in out.report.splitlines()] == ["kim, Email: kim at example.org"]

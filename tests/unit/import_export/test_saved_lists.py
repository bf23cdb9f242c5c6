"""Lists and names as spreadsheets save them. What the user wrote is never lost in silence."""

import os
import stat

import pytest
from click.testing import CliRunner

from raftchat.cli.import_ import import_
from raftchat.common import text_files
from raftchat.import_export.model import BadExport
from tests.support.storage.exports import Outcome, imported, lines

ADDRESS = "https://chat.example.org"
ADA, ZOE = (f"{ADDRESS}/#//reset/99999{letter * 32}" for letter in "az")
PLAIN = f"User,Link\nada,{ADA}\nzoë,{ZOE}\n"


def import_with(path, text, option="people"):
    path.write_bytes(text.encode())
    source = "jsonl", lines(path.with_name("team.jsonl"), {"Account": "ada"}, {"Account": "zoë"})
    return imported(path.with_suffix(""), source, address=ADDRESS, **{option: str(path)}).identity


@pytest.mark.parametrize(
    "text",
    [
        f'\ufeffUser, Name, Link\r\nada, "Example, Ada", {ADA}\r\nzoë, , {ZOE}\r\n',
        f"sep=;\nOur team, in March\n\nLINK ; user;Sent\n{ADA};Ada ;yes\n;;\n{ZOE};zoe\u0308\n",
        f"\tUser\tLink\n1\tada\t{ADA}\n\tzoë\t{ZOE}\n\tzoë\t{ZOE}",
    ],
    ids=["spaces", "rearranged", "tabs"],
)
def test_a_complete_list_gives_its_links_and_is_not_rewritten(tmp_path, text):
    path = tmp_path / "people.csv"
    assert import_with(path, text) == import_with(tmp_path / "plain.csv", PLAIN)
    assert (path.read_bytes().decode(), stat.S_IMODE(path.stat().st_mode)) == (text, 0o600)


@pytest.mark.parametrize(
    ("text", "why"),
    [
        (f"User,Link\nada,,{ADA}\n", "line 2: the link is not in the column Link"),
        (f"ada,{ADA}\nUser,Link\n", "no list of people"),
        (f"Team\nUser,Link\nada,{ADA}\nada,{ZOE}\n", "line 4: line 3 has another link"),
    ],
    ids=["shifted", "sorted with its titles", "twice"],
)
def test_a_link_that_would_be_lost_stops_the_import(tmp_path, text, why):
    with pytest.raises(BadExport, match=why):
        import_with(tmp_path / "people.csv", text)
    assert (tmp_path / "people.csv").read_text() == text


def test_a_list_that_must_change_is_kept_beside_the_new_one(tmp_path, caplog):
    path, text = tmp_path / "people.csv", f"User,Link,Sent\nada,{ADA},Monday\n"
    others = [tmp_path / "people.csv.tmp", tmp_path / "people.csv.old-1"]
    for other in others:
        other.write_text("mine")
    import_with(path, text)
    assert (ADA in path.read_text(), (tmp_path / "people.csv.old-2").read_text()) == (True, text)
    (warning,) = (record for record in caplog.records if record.levelname == "WARNING")
    assert (warning.links, warning.old_list) == (1, f"{path}.old-2")
    assert [other.read_text() for other in others] == ["mine", "mine"]


@pytest.mark.slow
def test_added_passwords_stay_readable_in_excel_and_keep_a_symbolic_link(tmp_path):
    (tmp_path / "first.csv").symlink_to("target.csv")
    import_with(tmp_path / "first.csv", "\ufeffzoë,correct horse\n", "passwords")
    assert (tmp_path / "target.csv").read_text().startswith("\ufeffzoë,correct horse\nada,")


def test_a_pipe_or_device_is_not_replaced(tmp_path):
    os.mkfifo(tmp_path / "pipe")
    with pytest.raises(OSError, match="Not a regular file"):
        text_files.write_private(str(tmp_path / "pipe"), "text")


def test_the_report_names_rooms_and_authors_that_look_alike(tmp_path):
    said = (" general ", "ada"), ("general", "ada "), ("café", "bob"), ("Cafe\u0301", "bob"), ("other", "bob")
    posts = [{"RoomName": room, "User": user, "Message": "hi", "PostedAt": "2026-03-04"} for room, user in said]
    report = Outcome(tmp_path, ("jsonl", lines(tmp_path / "posts.jsonl", *posts))).report
    assert sorted(line.partition("\t")[2] for line in report.splitlines() if "look alike" in line) == [
        '" general " and "general"',
        '"Cafe\u0301" and "café"',
        '"ada" and "ada "',
    ]


@pytest.mark.slow
def test_without_an_address_the_list_keeps_its_own(tmp_path):
    (path := tmp_path / "people.csv").write_text(PLAIN)
    source = lines(tmp_path / "team.jsonl", {"Account": "ada"}, {"Account": "zoë"})
    result = CliRunner().invoke(import_, ["jsonl", source, "--people", str(path), "--data-dir", str(tmp_path / "new")])
    assert (result.exit_code, path.read_text()) == (0, PLAIN)
    assert f"the links begin with {ADDRESS};" in result.stdout

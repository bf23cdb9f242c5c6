"""Profiles and room settings in imports, and the list of people with their links."""

import csv
import stat
from pathlib import Path

import pytest
from click.testing import CliRunner

from raftchat.chat.team.commands import code_digest
from raftchat.cli.import_ import import_
from raftchat.import_export.importing import PEOPLE
from raftchat.import_export.model import BadExport
from tests.support.storage.data_dir import state_of
from tests.support.storage.exports import GENERAL, Outcome, imported, lines, said, slack
from tests.unit.import_export.mattermost import line

ADDRESS = "https://chat.example.org/team"
MAREN = {"display_name": "Maren Hölt", "real_name": "M. Holt", "title": "Editor", "email": "maren@example.org"}
USERS = [
    {"id": "U1", "name": "kx4471", "is_admin": True, "tz": "Asia/Calcutta", "profile": MAREN},
    {"id": "U2", "name": "yan", "profile": {"display_name": "yan", "real_name": "Yan Li", "title": 7}},
    {"id": "U3", "name": "gone", "deleted": True, "real_name": "Gone Away"},
    {"id": "U4", "name": "deploys", "is_bot": True},
]
THREE = "http://127.0.0.1:1,http://127.0.0.1:2,http://127.0.0.1:3"


def team(folder, users=USERS, **more):
    return slack(folder, said(1, "hi"), more={"users.json": users, **more})


def rows(path, delimiter=","):
    with open(path, encoding="utf-8-sig", newline="") as file:
        return list(csv.reader(file, delimiter=delimiter))


def test_profiles_settings_and_notes_come_from_slack_and_survive_our_own_export(tmp_path):
    more = {
        "channels.json": [GENERAL | {"is_archived": True}],
        "dms.json": [{"id": "D1", "members": ["U1", "U1"]}, {"id": "D2", "members": ["U1", "U4"]}],
    }
    out = Outcome(tmp_path, team(tmp_path, **more))
    profile = {
        "DisplayName": "Maren Hölt",
        "Title": "Editor",
        "Email": "maren@example.org",
        "TimeZone": "Asia/Calcutta",
    }
    assert out.accounts["kx4471"] == {"Account": "kx4471", "Role": "member", **profile}
    assert [out.accounts[name]["DisplayName"] for name in ("yan", "gone")] == ["Yan Li", "Gone Away"]
    assert [(room["Kind"], room.get("Notes")) for room in out.rooms.values() if room["Kind"] != "public"] == [
        ("direct", True),
        ("private", None),
    ]
    assert (out.rooms["general"]["Archived"], out.column("Message")) == (True, ["hi"])

    news = {"Room": "news", "Kind": "public", "Title": "News", "Archived": True, "Announcements": True}
    news["Members"] = [{"User": "yan", "Joined": True, "Starred": False, "Notify": "mentions", "ByDefault": False}]
    out.path.write_text(out.path.read_text() + Path(lines(tmp_path / "news", news)).read_text())
    (tmp_path / "again").mkdir()
    again = Outcome(tmp_path / "again", ("jsonl", str(out.path)))
    assert (again.accounts, again.rooms) == (out.accounts, out.rooms | {"news": news | {"Aliases": ["News"]}})


def test_merged_exports_fill_a_profile_and_archive_no_room_that_one_of_them_uses(tmp_path):
    bulk = lines(
        tmp_path / "bulk.jsonl",
        line("user", username="yan", first_name="Yan", last_name="Lee", position="Cook", email="yan@example.org"),
        line("channel", team="a", name="general", display_name="Town\u202e Square", type="O", deleted_at=1),
    )
    out = Outcome(tmp_path, team(tmp_path), ("mattermost", bulk))
    assert [out.accounts["yan"][each] for each in ("DisplayName", "Title", "Email")] == [
        "Yan Li",
        "Cook",
        "yan@example.org",
    ]
    assert (out.rooms["general"]["Title"], "Archived" in out.rooms["general"]) == ("Town Square", False)
    assert "yan, DisplayName: Yan Lee" in out.report


def test_the_list_is_private_and_has_a_working_link_for_everybody_who_may_log_in(tmp_path):
    path = tmp_path / "people.csv"
    path.touch(0o644)
    imported(tmp_path / "data", team(tmp_path), people=str(path), address=ADDRESS)
    titles, *people = rows(path)
    assert titles == ["User", "Name", "Email", "Role", "Link"]
    assert [row[:4] for row in people] == [
        ["kx4471", "Maren Hölt", "maren@example.org", "admin"],
        ["yan", "Yan Li", "", "member"],
    ]
    assert stat.S_IMODE(path.stat().st_mode) == 0o600
    state = state_of(tmp_path / "data")
    for user, *_, link in people:
        page, _, code = link.rpartition("/")
        assert page == f"{ADDRESS}/#//reset"
        assert state.accounts.by_id[state.reset_links.links[code_digest(code)].account].name == user
        assert not any(code.encode() in file.read_bytes() for file in (tmp_path / "data").rglob("*") if file.is_file())


def test_no_cell_is_a_formula_whichever_separator_a_spreadsheet_assumes(tmp_path):
    names = ["=1+1", "+1", "-1", "@SUM(A1)", "a;=1", 'a;"=1', "a,=1", "＝1"]
    users = [{"id": f"U{n}", "name": f"={n}", "real_name": name} for n, name in enumerate(names, 1)]
    source, path = team(tmp_path, users), str(tmp_path / "people.csv")
    first = imported(tmp_path / "data", source, people=path, address=ADDRESS)
    assert len(rows(path)) == 1 + len(names)
    cells = [cell for delimiter in ",;" for row in rows(path, delimiter) for cell in row]
    assert not [cell for cell in cells if cell.lstrip(' "').startswith(tuple("=+-@＝"))]
    assert imported(tmp_path / "same", source, people=path, address=ADDRESS).identity == first.identity


@pytest.mark.slow
def test_all_nodes_get_the_same_cluster_with_a_list_and_without(tmp_path):
    def run(node, *more):
        options = ["--id", str(node), "--cluster", THREE, "--data-dir", str(tmp_path / f"{node}-{len(more)}"), *more]
        result = CliRunner().invoke(import_, [*source, *options])
        assert result.exit_code == 0, result.output
        return next(one for one in result.output.splitlines() if one.startswith("cluster "))

    source, path = team(tmp_path), tmp_path / "people.csv"
    assert run(1) == run(2)
    assert rows(tmp_path / "1-0" / PEOPLE)[1] == ["kx4471", "Maren Hölt", "maren@example.org", "member", ""]
    first, listed = run(1, "--people", str(path)), rows(path)
    path.write_text("".join(";".join(row) + "\r\n" for row in listed))  # As a spreadsheet saves it in Germany.
    assert run(2, "--people", str(path)) == first


@pytest.mark.slow
def test_a_single_node_gets_links_unasked_and_keeps_its_setup_link(tmp_path):
    result = CliRunner().invoke(import_, [*team(tmp_path), "--data-dir", str(tmp_path / "data")])
    assert PEOPLE in result.output
    assert rows(tmp_path / "data" / PEOPLE)[1][4].startswith("http://127.0.0.1:9121/#//reset/")
    assert not state_of(tmp_path / "data").accounts.admins


@pytest.mark.parametrize(
    ("text", "why"),
    [
        ("name,password\nyan,secret words\n", "no list of people"),
        ("User,Link\nyan,https://x/#//reset/secret\n", "line 2: the link is incomplete"),
        (f"User,Link\nyan,https://x/#//reset/00001secret{'a' * 26}\n", "line 2: the link has expired"),
        (f"User,Link\nother,https://x/#//reset/99999secret{'a' * 26}\n", "line 2: nobody in the exports"),
    ],
)
def test_a_file_that_is_not_this_imports_list_is_refused_and_kept(tmp_path, text, why):
    path = tmp_path / "people.csv"
    path.write_text(text)
    with pytest.raises(BadExport, match=why) as refused:
        imported(tmp_path / "data", team(tmp_path), people=str(path), address=ADDRESS)
    assert ("secret" in str(refused.value), path.read_text()) == (False, text)

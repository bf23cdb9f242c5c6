"""Exports that hold the same messages."""

from itertools import permutations

import pytest

from tests.support.storage.exports import GENERAL, USERS, Outcome, lines, said, ts, write_zip
from tests.unit.import_export.mattermost import EXPORT, line, post
from tests.unit.import_export.outcomes import reported

BOARD = {"id": "G1", "name": "board", "members": ["U1", "U2"]}
BOTH_ORDERS = pytest.mark.parametrize("order", [-1, pytest.param(1, marks=pytest.mark.deep)])


def export(folder, name, files):
    files = {"users.json": USERS, "channels.json": [GENERAL], **files}
    return "slack", write_zip(folder / f"{name}.zip", files.items())


def cheer(name, *users):
    return {"reactions": [{"name": name, "users": users}]}


@BOTH_ORDERS
def test_the_newest_export_of_a_workspace_says_how_shared_things_are(tmp_path, order):
    spring = {
        "groups.json": [BOARD],
        "dms.json": [{"id": "D1", "members": ["U1", "U2"]}],
        "general/2020-01-01.json": [said(1, "ladder, <@U2>?", "U2", thread_ts=ts(1))],
        "general/2020-02-01.json": [said(2, "tpyo", **cheer("eyes", "U2")), said(3, "regretted")],
        "board/2020-02-01.json": [said(4, "private")],
        "D1/2020-02-01.json": [said(5, "direct")],
    }
    summer = {
        "users.json": [USERS[0], {"id": "U2", "name": "yanis"}],
        "channels.json": [GENERAL | {"name": "lobby", "pins": [{"id": ts(1)}]}],
        "groups.json": [BOARD | {"name": "directors", "members": ["U1"]}],
        "dms.json": spring["dms.json"],
        "lobby/2020-02-01.json": [
            said(2, "typo", edited={"ts": ts(8)}, **cheer("tada", "U1")),
            said(3, "This message was deleted.", subtype="tombstone"),
        ],
        "lobby/2020-03-01.json": [said(9, "found it", thread_ts=ts(1))],
        "directors/2020-02-01.json": [said(4, "private")],
        "D1/2020-02-01.json": [said(5, "direct")],
    }
    out = Outcome(tmp_path, *[export(tmp_path, "spring", spring), export(tmp_path, "summer", summer)][::order])
    assert out.column("Message") == ["ladder, @yanis?", "typo", "private", "direct", "found it"]
    root, edited, private, _, reply = out.messages
    assert (root["RoomName"], root["User"], root["Pinned"], reply["Thread"]) == ("lobby", "yanis", True, root["ID"])
    assert (edited["Reactions"], private["RoomName"]) == ([{"Emoji": "🎉", "Count": 1, "Users": ["zoe"]}], "directors")
    assert out.access() == [("direct", "yanis", "zoe"), ("private", "zoe"), ("public", "yanis", "zoe")]
    assert "several exports" not in out.report


@BOTH_ORDERS
def test_names_that_changed_hands_give_nobody_another_ones_messages(tmp_path, order):
    old = {"groups.json": [BOARD | {"members": ["U2"]}], "board/2020-01-01.json": [said(1, "old", "U2")]}
    new = {
        "users.json": [USERS[0], {"id": "U7", "name": "yan"}],
        "channels.json": [{"id": "C2", "name": "board"}],
        "groups.json": [GENERAL],
        "board/2020-02-01.json": [said(2, "new", "U7")],
    }
    out = Outcome(tmp_path, *[export(tmp_path, "old", old), export(tmp_path, "new", new)][::order])
    assert [(one["User"], one["RoomName"]) for one in out.messages] == [("yan-U2", "board-2"), ("yan", "board")]
    assert out.access() == [("private", "yan-U2"), ("private", "yan-U2", "zoe"), ("public",)]


@BOTH_ORDERS
def test_a_file_comes_from_whichever_export_has_it_unless_it_was_deleted(tmp_path, order):
    files = [{"id": id, "name": f"{id}.txt", "url_private": "https://files.slack.com/x"} for id in ("F1", "F2", "F3")]
    later = [files[0], {"id": "F2", "mode": "hidden_by_limit"}, {"id": "F3", "mode": "tombstone"}]
    old = {f"__uploads/{file['id']}/x": file["id"].encode() for file in files}
    old["general/2020-01-01.json"] = [said(1, "see", files=files)]
    new = {"general/2020-01-01.json": [said(1, "see", files=later)], "general/2020-02-01.json": [said(2, "later")]}
    out = Outcome(tmp_path, *[export(tmp_path, "old", old), export(tmp_path, "new", new)][::order])
    found = [(file["Name"], out.bytes_of(file)) for file in out.messages[0]["Files"]]
    assert (found, out.made.counts.files) == ([("F1.txt", b"F1"), ("F2.txt", b"F2")], 2)
    assert "file: it was deleted\tF3" in out.report


@pytest.mark.deep
def test_three_exports_give_the_same_cluster_in_any_order(tmp_path):
    days = [(f"general/2020-01-0{day}.json", [said(day, f"day {day}")]) for day in range(1, 5)]
    sources = [export(tmp_path, at, dict(days[at : at + 2])) for at in range(3)]
    made = [Outcome(tmp_path / str(at), *order).made for at, order in enumerate(permutations(sources))]
    assert {(one.counts.messages, one.identity.cluster_id) for one in made} == {(4, made[0].identity.cluster_id)}


def test_two_workspaces_keep_their_own_and_share_only_a_shared_channel(tmp_path):
    def workspace(team):
        users = [user | {"team_id": team} for user in USERS]
        files = {"users.json": users, "groups.json": [BOARD], "board/1.json": [said(3 + len(team), "plans")]}
        return export(tmp_path, team, files | {"general/1.json": [said(1, f"in {team}"), said(2, "shared")]})

    out = Outcome(tmp_path, workspace("T1"), workspace("T22"))
    assert out.column("Message") == ["in T1", "in T22", "shared", "plans", "plans"]
    assert sorted(out.rooms) == ["board", "board-2", "general"]


@BOTH_ORDERS
def test_a_team_that_imported_once_adds_a_later_export(tmp_path, order):
    shared = [said(2, "x" * 40_000), said(3, "same"), said(3.5, "same") | {"ts": ts(3) + "7"}]
    both = {"groups.json": [BOARD], "board/1.json": [said(4, "private")]}
    spring = export(tmp_path, "spring", both | {"general/1.json": [said(1, "root"), *shared, said(5, "tpyo")]})
    later = [said(5, "typo", edited={"ts": ts(6)}, thread_ts=ts(1)), said(7, "reply", thread_ts=ts(1))]
    summer = export(tmp_path, "summer", both | {"general/1.json": [*shared, *later]})
    team = "jsonl", str(Outcome(tmp_path / "first", spring).path)
    out = Outcome(tmp_path, *[team, summer][::order])
    assert out.column("Message") == ["root", "x" * 32_768, "x" * 7_232, "same", "same", "private", "typo", "reply"]
    assert sorted(out.rooms) == ["board", "general"]


def test_two_mattermost_exports_give_each_message_once(tmp_path):
    root = post(1, "@yan :tada: now", edit_at=1_600_000_002_000, reactions=[{"user": "yan", "emoji_name": "eyes"}])
    later = [*EXPORT[:9], line("post", team="a", channel="town-square", **root, replies=[post(20, "later")])]
    paths = lines(tmp_path / "a.jsonl", *EXPORT), lines(tmp_path / "b.jsonl", *later, *EXPORT[10:])
    out = Outcome(tmp_path, *(("mattermost", path) for path in paths), keeps_deleted=True)
    assert out.column("Message")[:1] + out.column("Message")[2:] == ["@yan 🎉 now", "up", "hi", "bye", "late", "later"]
    assert (out.messages[0]["Replies"], len(out.messages[0]["Reactions"])) == (3, 2)


def test_private_rooms_of_unrelated_exports_stay_apart_if_their_members_differ(tmp_path):
    def team(name, *members):
        room = {"Room": "board", "Kind": "private", "Members": [{"User": user} for user in members]}
        said = {"RoomName": "board", "PostedAt": "2020-09-13", "User": "zoe", "Message": "hello"}
        return "jsonl", lines(tmp_path / name, *({"Account": user} for user in members), room, said)

    out = Outcome(tmp_path, team("a.jsonl", "zoe"), team("b.jsonl", "zoe", "yan"))
    assert out.access() == [("private", "yan", "zoe"), ("private", "zoe")]


@pytest.mark.slow
@BOTH_ORDERS
def test_messages_that_a_newer_export_should_have_but_lacks_are_left_out_and_reported(tmp_path, order):
    spring = {
        "groups.json": [BOARD],
        "general/2020-02-01.json": [said(1, "too old"), said(3, "regretted"), said(4, "buried"), said(5, "shared")],
        "board/2020-02-01.json": [said(6, "not exported again")],
    }
    summer = {
        "general/2020-02-01.json": [said(2, "first"), said(4, "", subtype="tombstone"), said(5, "shared")],
        "general/2020-03-01.json": [said(9, "last")],
    }
    out = Outcome(tmp_path, *[export(tmp_path, "spring", spring), export(tmp_path, "summer", summer)][::order])
    assert reported(out, "deleted message") == ["C1, 2020-09-13T12:26:43.123Z, zoe"]
    assert out.column("Message") == ["too old", "first", "shared", "not exported again", "last"]


@pytest.mark.slow
def test_message_after_the_end_of_a_newer_export_is_not_reported_as_perhaps_deleted(tmp_path):
    users = [user | {"updated": 1_700_000_000} for user in USERS]
    newer = export(tmp_path, "spring", {"users.json": users, "general/2020-02-01.json": [said(1, "spring")]})
    out = Outcome(tmp_path, newer, export(tmp_path, "summer", {"general/2020-07-01.json": [said(2, "summer")]}))
    assert (out.column("Message"), reported(out, "deleted")) == (["spring", "summer"], [])

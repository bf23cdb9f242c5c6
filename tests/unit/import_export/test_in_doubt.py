"""Where exports are ambiguous, an import keeps people apart, rooms private and deleted messages out, or refuses."""

import json
import time

import pytest

from raftchat.datadir.id_gap import SKIPPED_IDS
from raftchat.import_export.gaps import Incomplete
from raftchat.import_export.model import BadExport
from tests.support.storage.exports import Outcome, exported, imported, lines, said, slack, write_zip
from tests.unit.import_export.mattermost import bulk, channel, line, posted, team, user
from tests.unit.import_export.outcomes import readable, reported, state_of

HEAD = {"Export": 1}


def post(id, text, room="general", user="bob", **more):
    at = f"2024-01-01T00:00:{id % 60:02}Z"
    return {"RoomName": room, "ID": id, "PostedAt": at, "User": user, "Message": text, **more}


def jsonl(folder, *values, name="a"):
    return "jsonl", lines(folder / f"{name}.jsonl", *values)


def notes_of_bob(folder, kind, text, address):
    """An export in which bob, who has this address, has written in a private room."""
    if kind == "slack":
        files = {
            "users.json": [{"id": "U1", "name": "bob", "profile": {"email": address}}],
            "groups.json": [{"id": f"G{text}", "name": "notes", "members": ["U1"]}],
            "notes/2020-09-13.json": [said(len(text), text)],
        }
        return kind, write_zip(folder / f"{text}.zip", files.items())
    if kind == "mattermost":
        values = team(), channel("notes", type="P"), user("bob", "notes", email=address)
        return bulk(folder, *values, posted(len(text), text, "notes", user="bob"), name=f"{text}.jsonl")
    room = {"Room": "notes", "Kind": "private", "Members": [{"User": "bob"}]}
    return jsonl(folder, HEAD, {"Account": "bob", "Email": address}, room, post(len(text), text, "notes"), name=text)


@pytest.mark.parametrize("kind", ["slack", "mattermost", "jsonl"])
def test_namesakes_with_different_addresses_stay_apart(tmp_path, kind):
    sources = notes_of_bob(tmp_path, kind, "his", "bob@a.example"), notes_of_bob(tmp_path, kind, "other", "b@b.example")
    out = Outcome(tmp_path, *sources, namesakes="merge")
    assert readable(tmp_path, out) == {"bob": {"his"}, "bob-2": {"other"}}


def test_namesakes_with_one_address_in_any_case_become_one_account(tmp_path):
    own = notes_of_bob(tmp_path, "jsonl", "his", "bob@a.example")
    out = Outcome(tmp_path, own, notes_of_bob(tmp_path, "slack", "also", "Bob@A.example"), namesakes=None)
    assert readable(tmp_path, out) == {"bob": {"his", "also"}}


@pytest.mark.parametrize(("choice", "accounts"), [("merge", ["bob"]), ("separate", ["bob", "bob-2"])])
def test_namesakes_without_an_address_need_a_decision(tmp_path, choice, accounts):
    sources = notes_of_bob(tmp_path, "jsonl", "his", ""), notes_of_bob(tmp_path, "slack", "whose", "bob@a.example")
    with pytest.raises(BadExport, match=r"several exports have bob, .* --namesakes"):
        imported(tmp_path / "data", *sources, namesakes=None)
    assert list(Outcome(tmp_path, *sources, namesakes=choice).accounts) == accounts


def test_one_export_with_two_people_of_one_name_is_refused(tmp_path):
    source = bulk(tmp_path, team(), user("bob", email="a@a.example"), user("bob", email="b@b.example"))
    with pytest.raises(BadExport, match="two people called bob"):
        imported(tmp_path / "data", source)


@pytest.mark.parametrize(
    ("room", "described", "more"),
    [
        ("dm-0123456789abcdef", None, {}),
        ("board", None, {"Private": True}),
        ("board", None, {"room": {"private": True}}),
        ("board", {"Room": "board", "Private": True}, {}),
        ("board", {"room": "board", "KIND": "Private"}, {}),
        ("board", {"Room": "board"}, {"private": True}),
    ],
)
def test_room_that_any_line_shows_as_private_is_not_public(tmp_path, room, described, more):
    values = {"Account": "bob"}, {"Account": "eve"}, *filter(None, [described]), post(1, "secret", room) | more
    assert readable(tmp_path, Outcome(tmp_path, jsonl(tmp_path, *values))) == {"bob": {"secret"}, "eve": set()}


def test_exported_lines_of_a_private_room_do_not_become_public_by_themselves(tmp_path):
    (line,) = Outcome(tmp_path, notes_of_bob(tmp_path, "jsonl", "his", "")).messages
    with pytest.raises(Incomplete, match="1 message"):
        imported(tmp_path / "again", jsonl(tmp_path, line), strict=True)


def test_restrictions_of_accounts_hold_in_any_case(tmp_path):
    values = {"Account": "eve", "Role": "External"}, {"account": "max", "role": "EXTERNAL", "disabled": True}
    accounts = Outcome(tmp_path, jsonl(tmp_path, *values)).accounts
    assert [(each["Role"], "Disabled" in each) for each in accounts.values()] == [
        ("external", False),
        ("external", True),
    ]


@pytest.mark.parametrize("more", [{"Role": "guest"}, {"Active": False}, {"Until": "2030-01-01T00:00:00Z"}])
def test_account_with_an_unknown_restriction_is_not_created(tmp_path, more):
    out = Outcome(tmp_path, jsonl(tmp_path, {"Account": "bob"}, {"Account": "eve", **more}))
    assert (list(out.accounts), len(reported(out, "unreadable record"))) == (["bob"], 1)


@pytest.mark.parametrize("value", [{"Room": "board", "Visibility": "private"}, HEAD | {"InviteOnly": True}])
def test_room_or_team_with_an_unknown_field_is_refused(tmp_path, value):
    with pytest.raises(BadExport, match="there is no field"):
        imported(tmp_path / "data", jsonl(tmp_path, value))


def test_restrictions_of_slack_and_mattermost_hold_in_any_case(tmp_path):
    users = [{"id": "U1", "name": "zoe"}, {"id": "U2", "name": "yan", "Is_Restricted": True}]
    rooms = [{"id": "C1", "name": "general", "members": ["U1"], "IS_PRIVATE": True}]
    of_slack = slack(tmp_path, said(1, "a"), more={"users.json": users, "channels.json": rooms})
    guest = line("user", Username="max", Roles="System_Guest", Teams=[{"Name": "a"}], Delete_At=1)
    out = Outcome(tmp_path, of_slack, bulk(tmp_path, team(), guest))
    assert [out.accounts[name]["Role"] for name in ("yan", "max")] == ["external", "external"]
    assert (out.accounts["max"]["Disabled"], out.access()) == (True, [("private", "zoe")])


def own_export(folder, name, ids, **head):
    values = HEAD | head, {"Account": "bob"}, {"Room": "general"}, *(post(id, str(id)) for id in ids)
    return jsonl(folder, *values, name=name)


@pytest.mark.parametrize(
    ("old", "new", "head", "expected"),
    [
        pytest.param([1, 2, 3], [1, 3], {}, [1, 3], id="in between"),
        pytest.param([1, 2], [1, 3], {}, [1, 3], id="last of the older"),
        pytest.param([1, 2, 3], [2], {"Covers": [0, 5], "Messages": 1}, [2], id="at both ends"),
        pytest.param([1, 2], [2, 3], {"Covers": [1, 5], "Messages": 2}, [1, 2, 3], id="before --after"),
        pytest.param([1, 2], [1, SKIPPED_IDS + 1], {}, [1, 2, SKIPPED_IDS + 1], id="lost by a restore"),
        pytest.param([1, 2, 4], [1, 3, 4], {}, [1, 2, 3, 4], id="neither is later"),
    ],
)
def test_message_that_a_later_export_of_the_chat_lacks_stays_deleted(tmp_path, old, new, head, expected):
    out = Outcome(tmp_path, own_export(tmp_path, "old", old), own_export(tmp_path, "new", new, **head))
    assert out.column("Message") == list(map(str, expected))


@pytest.mark.parametrize("keeps", [False, True])
def test_later_mattermost_export_keeps_a_deleted_message_out_unless_it_is_asked_for(tmp_path, keeps):
    def export(name, *times):
        return bulk(
            tmp_path, team(), channel("harvest"), user("zoe"), *(posted(at, str(at)) for at in times), name=name
        )

    out = Outcome(tmp_path, export("new.jsonl", 1, 3), export("old.jsonl", 1, 2), keeps_deleted=keeps)
    assert (out.column("Message"), len(reported(out, "deleted"))) == (["1", *["2"] * keeps, "3"], 1)


def test_slack_export_that_differs_only_by_a_deletion_counts_as_the_later_one(tmp_path):
    def export(name, *times):
        (folder := tmp_path / name).mkdir()
        return slack(folder, *(said(at, str(at)) for at in times))

    assert Outcome(tmp_path, export("old", 1, 2, 3), export("new", 1, 3)).column("Message") == ["1", "3"]


def test_older_export_brings_back_no_account_and_no_membership(tmp_path):
    def export(name, accounts, members, *ids):
        room = {"Room": "board", "Kind": "private", "Members": [{"User": each} for each in members]}
        posts = (post(id, str(id), "board") for id in ids)
        return jsonl(tmp_path, HEAD, *({"Account": each} for each in accounts), room, *posts, name=name)

    old, new = export("old", ["bob", "eve", "max"], ["bob", "eve"], 1), export("new", ["bob", "eve"], ["bob"], 1, 2)
    assert readable(tmp_path, Outcome(tmp_path, old, new, namesakes=None)) == {"bob": {"1", "2"}, "eve": set()}


def test_empty_private_room_of_two_exports_of_one_chat_comes_once(tmp_path):
    values = HEAD, {"Account": "bob"}, {"Room": "general"}, post(1, "a")
    room = {"Room": "board", "Kind": "private", "Members": [{"User": "bob"}]}
    out = Outcome(tmp_path, *(jsonl(tmp_path, *values, room, name=name) for name in "ab"))
    assert list(out.rooms) == ["board", "general"]


def test_reset_links_are_dated_on_the_day_of_the_import(tmp_path):
    today_ms = time.time() // 86_400 * 86_400_000
    imported(tmp_path / "data", slack(tmp_path, said(1, "in 2020")), address="https://chat.example.org")
    times_ms = [each.time_ms for each in state_of(tmp_path).audit.records() if each.what == "create reset link"]
    assert [today_ms <= each <= time.time() * 1000 for each in times_ms] == [True, True]


def test_slack_export_that_was_split_by_channel_loses_nothing(tmp_path):
    rooms = [{"id": id, "name": name, "members": ["U1"]} for id, name in (("C1", "one"), ("C2", "two"))]

    def part(room, *times):
        files = {"users.json": [{"id": "U1", "name": "zoe"}], "channels.json": rooms}
        files[f"{room}/2020-09-13.json"] = [said(at, str(at)) for at in times]
        return "slack", write_zip(tmp_path / f"{room}.zip", files.items())

    assert Outcome(tmp_path, part("one", 2, 3), part("two", 1, 4)).column("Message") == ["1", "2", "3", "4"]


def decided(folder, sources, cause, choice):
    """Return the imported texts, after the import was refused without a choice."""
    with pytest.raises(BadExport, match=f"{cause}.* --maybe-deleted"):
        imported(folder / "data", *sources)
    return Outcome(folder, *sources, maybe_deleted=choice).column("Message")


@pytest.mark.parametrize(("choice", "expected"), [("keep", ["1", "2", "3"]), ("drop", ["1", "3"])])
def test_day_that_a_later_slack_export_lacks_needs_a_decision(tmp_path, choice, expected):
    rooms = [{"id": id, "name": name, "members": ["U1"]} for id, name in (("C1", "general"), ("C2", "quiet"))]

    def export(name, more):
        (folder := tmp_path / name).mkdir()
        return slack(folder, said(1, "1"), said(3, "3"), more={"channels.json": rooms, **more})

    old, new = export("old", {"quiet/2020-09-13.json": [said(2, "2")]}), export("new", {})
    assert decided(tmp_path, (old, new), "no file for", choice) == expected


def test_mattermost_export_that_may_be_cut_needs_a_decision(tmp_path):
    """Mattermost writes posts in the order of their random IDs."""

    def export(name, *times):
        posts = (posted(at, str(at)) for at in times)
        return bulk(tmp_path, team(), channel("harvest"), user("zoe"), *posts, name=name)

    sources = export("old.jsonl", 5, 4, 1, 2), export("new.jsonl", 5, 1)
    assert decided(tmp_path, sources, "cut", "keep") == ["1", "2", "5"]


def test_day_that_an_earlier_import_may_have_lost_needs_a_decision(tmp_path):
    day_s = 86_400
    own = "jsonl", str(Outcome(tmp_path, slack(tmp_path, said(0, "1"), said(2 * day_s, "3"))).path)
    (folder := tmp_path / "again").mkdir()
    whole = slack(folder, said(0, "1"), said(day_s, "2"), said(2 * day_s, "3"))
    assert decided(folder, (own, whole), "that day", "keep") == ["1", "2", "3"]


def test_cut_export_is_incomplete_and_shows_no_deletion(tmp_path):
    whole = Outcome(tmp_path, own_export(tmp_path, "first", [1, 2, 3])).path
    cut = tmp_path / "cut.jsonl"
    cut.write_text("".join(whole.read_text().splitlines(keepends=True)[:-2]))
    with pytest.raises(Incomplete, match="1 part of an export"):
        imported(tmp_path / "alone", ("jsonl", str(cut)), strict=True)
    (folder := tmp_path / "both").mkdir()
    assert Outcome(folder, ("jsonl", str(whole)), ("jsonl", str(cut))).column("Message") == ["1", "2", "3"]


def test_export_with_an_unreadable_line_needs_a_decision(tmp_path):
    values = HEAD, {"Account": "bob"}, {"Room": "general"}, post(1, "1"), post(2, "2", PostedAt="?"), post(3, "3")
    sources = own_export(tmp_path, "old", [1, 2, 3]), jsonl(tmp_path, *values)
    assert decided(tmp_path, sources, "unreadable", "keep") == ["1", "2", "3"]


@pytest.mark.parametrize("reader", ["", "eve"])
def test_later_export_of_one_reader_removes_no_account_and_no_message(tmp_path, reader):
    people = {"Account": "bob"}, {"Account": "max"}, {"Account": "eve", "Role": "external"}
    rooms = [
        {"Room": name, "Kind": "private", "Members": [{"User": each} for each in members]}
        for name, members in (("board", ["max"]), ("client", ["bob", "eve"]))
    ]
    posts = post(1, "1"), post(2, "2", "board", "max"), post(3, "3", "client"), post(4, "4"), post(5, "5", "client")
    first = Outcome(tmp_path, jsonl(tmp_path, HEAD, *people, {"Room": "general"}, *rooms, *posts))
    earlier = first.path.read_text().splitlines()[:-2]
    old = jsonl(tmp_path, HEAD, *map(json.loads, earlier[1:]), name="old")
    (folder := tmp_path / "both").mkdir()
    out = Outcome(folder, old, ("jsonl", str(exported(tmp_path / "data", seen_by=reader))))
    assert (readable(folder, out)["max"] >= {"1", "2"}, "3" in out.column("Message")) == (True, True)


def test_older_slack_export_fills_a_day_that_is_unreadable_in_the_later_one(tmp_path):
    def export(name, days):
        (folder := tmp_path / name).mkdir()
        return slack(folder, said(1, "1"), more={f"general/2020-09-{day}.json": each for day, each in days.items()})

    old, new = export("old", {14: [said(2, "2")]}), export("new", {14: {}, 15: [said(3, "3")]})
    assert Outcome(tmp_path, old, new).column("Message") == ["1", "2", "3"]

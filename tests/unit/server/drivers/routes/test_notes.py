"""A room's note: editing together, rights, frames, search, and what ends it."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace
from typing import Any

import httpx2
import pytest

from raftchat.chat import commands
from raftchat.chat.accounts import account_commands
from raftchat.chat.keyspaces import Space
from raftchat.chat.rooms.notes import NOTE_MAX_BYTES, SetNote
from raftchat.chat.rooms.settings import ChangeSettings
from raftchat.chat.rooms.trash import RestoreRoom, TrashRoom
from raftchat.table.keyspace import Keyspace
from tests.support.server.people import FAST, member
from tests.support.server.team import ADMIN, NAME
from tests.support.server.waits import Wait, during
from tests.support.server.worker import running
from tests.unit.server.social_team import People
from tests.unit.server.social_team import team as team

NONE = {"Text": "", "Version": 0}


def put(team: People, token: str, text: str, base: str = "", room: str = "hall") -> httpx2.Response:
    return team.ask("PUT", f"/rooms/{room}/note", token, {"Text": text, "Base": base})


def note(team: People, token: str = "", room: str = "hall") -> dict[str, Any]:
    return team.ask("GET", f"/rooms/{room}/note", token).json()


def found(team: People, token: str, query: str) -> list[tuple[str, bool]]:
    """The texts of all pages, each with whether it is a note."""
    rows, path = [], f"/search?notes=true&{query}"
    while path:
        page = team.ask("GET", path, token).raise_for_status()
        rows += [(row["Post"]["Message"], row.get("IsNote", False)) for row in page.json()]
        path = page.links.get("next", {}).get("url")
    return rows


def is_stored(team: People, word: str) -> bool:
    return word.encode() in team.worker.call(team.state.encode)


# Editing


def test_note_shows_its_last_editor_and_is_nobodys_message(team):
    before = team.set("hall", Joined=True).json()
    assert note(team) == NONE
    first = put(team, team.zoe, "@yan @all\r\nPlan \n\n").json()
    assert (first["Text"], first["User"]) == ("@yan @all\nPlan", "zoe")
    second = put(team, team.bob, "@yan", first["Text"]).json()
    assert (note(team), second["User"]) == (second, "bob")
    assert second["Version"] > first["Version"]
    assert team.set("hall", Joined=True).json() == before | {"NoteVersion": second["Version"]}
    assert team.ask("GET", "/me/inbox", team.yan).json() == []
    put(team, team.zoe, " ", "@yan")
    assert team.set("hall", Joined=True).json() == before


def test_removed_note_tells_who_removed_it_until_that_account_is_deleted(team):
    put(team, team.zoe, "plan")
    removed = put(team, team.bob, "", "plan").json()
    assert put(team, team.yan, "", "plan").json() == note(team) == removed
    assert removed == NONE | {"User": "bob", "ChangedAt": removed["ChangedAt"]}
    team.commit(account_commands.delete(team.account("bob"), ADMIN))
    assert note(team) == NONE | {"ChangedAt": removed["ChangedAt"]}


def test_changes_of_different_lines_are_merged_and_a_repeated_request_changes_nothing(team):
    put(team, team.zoe, base := "a\nb")
    put(team, team.yan, "A\nb", base)
    merged = put(team, team.bob, "a\nB\nc", base).json()
    assert merged["Text"] == "A\nB\nc"
    assert put(team, team.bob, "a\nB\nc", base).json() == put(team, team.yan, "A\nb", base).json() == merged


def test_conflict_saves_nothing_and_answers_with_both_versions(team):
    put(team, team.zoe, base := "a\nb\nc")
    theirs = put(team, team.yan, "A\nyan\nc", base).json()
    refusal = put(team, team.bob, "a\nbob\nC", base)
    assert (refusal.status_code, refusal.json()["code"], note(team)) == (409, "note_conflict", theirs)
    assert refusal.json()["values"] == {
        **{"their_lines": "yan", "your_lines": "bob", "current": "A\nyan\nc"},
        **{"with_both": "A\nyan\nbob\nC", "with_yours": "A\nbob\nC", "with_theirs": "A\nyan\nC"},
    }


def test_change_that_another_node_commits_first_is_merged_too(team):
    version = put(team, team.zoe, base := "a\nb").json()["Version"]
    with during(team.worker, Wait.COMMIT, SetNote("A\nb", version).command(b"hall")):
        assert put(team, team.bob, "a\nB", base).json()["Text"] == "A\nB"


def test_eight_who_add_a_line_at_once_all_keep_it(team):
    lines = [f"line {number}" for number in range(8)]
    with ThreadPoolExecutor(8) as pool:
        assert {answer.status_code for answer in pool.map(lambda line: put(team, team.bob, line), lines)} == {200}
    assert sorted(note(team)["Text"].split("\n")) == lines


def test_overwriting_has_to_be_asked_for(team):
    put(team, team.zoe, "old")
    bodies = [{}, {"Overwrite": False}, {"Base": "", "Overwrite": True}, {"Overwrite": True}]
    answers = [team.ask("PUT", "/rooms/hall/note", team.bob, {"Text": "new"} | body).json() for body in bodies]
    assert [each.get("code") or each["Text"] for each in answers] == ["base_missing"] * 2 + ["base_invalid", "new"]


def test_note_is_limited_in_bytes_also_after_a_merge(team):
    assert put(team, team.zoe, "ü" * (NOTE_MAX_BYTES // 2) + "a").json()["code"] == "note_too_long"
    assert put(team, team.zoe, "a\x1b[2J").json()["code"] == "note_control_character"
    assert put(team, team.zoe, full := "ü" * (NOTE_MAX_BYTES // 2)).json()["Text"] == full
    refusal = put(team, team.bob, "more").json()
    assert (refusal["code"], refusal["values"]) == ("note_too_long", {"max_bytes": NOTE_MAX_BYTES})
    assert note(team)["Text"] == full


def test_note_waits_for_feature_level_7(tmp_path):
    with running(tmp_path, config=FAST, level=6) as worker:
        headers = {"Authorization": f"Bearer {member(worker, 'zoe')}"}
        worker.client.post("/rooms/hall", json={"Message": "m"}, headers=headers)
        refusal = worker.client.put("/rooms/hall/note", json={"Text": "a", "Base": ""}, headers=headers)
        assert refusal.json()["code"] == "upgrade_pending"
        assert worker.client.get("/rooms/hall/note").json() == NONE


# Rights


def test_guest_reads_a_public_note_but_cannot_edit_it(team):
    put(team, team.zoe, "open")
    assert (note(team)["Text"], put(team, "", "x").status_code) == ("open", 401)
    assert put(team, team.zoe, "x", room="nowhere").json()["code"] == "room_not_found"


def test_private_note_is_hidden_from_others_and_keeps_its_room_private(team):
    team.put(team.zoe, "den")
    with team.socket(team.bob, "?conversation=true") as outside, team.socket(team.zoe, "?conversation=true") as inside:
        team.wait_subscribed(2)
        version = put(team, team.zoe, "secret", room="den").json()["Version"]
        assert (team.told(inside, "NoteVersion"), team.told(outside, "NoteVersion")) == ([version], [])
    for token in ("", team.bob):
        assert note(team, token, "den")["code"] == "room_not_found"
        assert found(team, token, "q=secret") == []
    assert put(team, team.bob, "guess", "other", "den").json()["code"] == "room_not_found"
    team.commit(account_commands.set_role(team.account("bob"), account_commands.Role.ADMIN, ADMIN))
    listed = {room["Name"]: room for room in team.ask("GET", "/rooms?details=true&all=true", team.bob).json()}
    assert "NoteVersion" not in listed["den"]
    assert team.put(team.zoe, "den", private=False).json()["code"] == "room_not_empty"


def test_direct_room_has_a_note_for_its_people_only(team):
    room = team.direct(team.zoe, "yan").json()["Name"]
    put(team, team.yan, "agenda", room=room)
    assert (note(team, team.zoe, room)["Text"], note(team, team.bob, room)["code"]) == ("agenda", "room_not_found")


@pytest.mark.parametrize(
    ("settings", "codes"),
    [({"archived": True}, ["room_archived"] * 2), ({"announcements": True}, ["announcements_only", None])],
)
def test_only_those_who_may_post_edit_the_note(team, settings, codes):
    put(team, team.yan, "first", room=NAME)
    team.commit(ChangeSettings(**settings).command(NAME.encode()))
    assert [put(team, each, "new", "first", NAME).json().get("code") for each in (team.yan, team.zoe)] == codes
    assert note(team, team.yan, NAME)["Text"] == ("first" if codes[1] else "new")


def test_log_refuses_a_members_change_that_follows_the_switch_to_announcements(team):
    with during(team.worker, Wait.COMMIT, ChangeSettings(announcements=True).command(b"hall")):
        assert put(team, team.bob, "late").json()["code"] == "announcements_only"


def test_resumed_stream_is_told_of_a_removed_note(team):
    version = put(team, team.zoe, "a").json()["Version"]
    put(team, team.zoe, "", "a")
    with team.socket(team.bob, f"?conversation=true&since={version}") as stream:
        assert team.told(stream, "NoteVersion") == [0]


# What ends it


def test_replaced_text_leaves_the_state(team):
    put(team, team.zoe, long := "filler " * 100 + "oldword")
    assert is_stored(team, "oldword")
    put(team, team.zoe, "short", long)
    assert not is_stored(team, "oldword")


def test_note_outlasts_the_last_message_of_its_room(team):
    put(team, team.zoe, "standing")
    team.commit(commands.remove_room(b"hall", team.state.rooms[b"hall"].last_id))
    assert (team.texts(room="hall"), note(team)["Text"]) == ([], "standing")
    assert "hall" in team.mine("Name")


def test_note_comes_back_from_the_trash_and_ends_with_its_room(team):
    put(team, team.zoe, "roomword")
    last_id = team.state.rooms[b"hall"].last_id
    team.commit(TrashRoom(0).command(b"hall"), commands.remove_room(b"hall", last_id))
    assert (note(team, team.zoe)["code"], found(team, team.zoe, "q=roomword")) == ("room_not_found", [])
    team.commit(RestoreRoom().command(b"hall"))
    assert note(team)["Text"] == "roomword"
    team.commit(commands.remove_room(b"hall"))
    team.say("hall", "another room")
    assert (note(team), is_stored(team, "roomword")) == (NONE, False)


def test_deleted_editor_leaves_the_text_and_no_name_to_a_namesake(team):
    version = put(team, team.bob, "stays").json()["Version"]
    with team.socket(team.zoe, "?conversation=true") as stream:
        team.wait_subscribed(1)
        team.commit(account_commands.delete(team.account("bob"), ADMIN), account_commands.register("bob", "hash"))
        assert team.told(stream, "NoteVersion") == [version]
    assert note(team).keys() == {"Text", "Version", "ChangedAt"}
    assert (found(team, "", "q=stays"), found(team, "", "q=stays from:bob")) == ([("stays", True)], [])


def test_damaged_table_loses_only_the_notes_whose_rows_are_gone(team):
    put(team, team.zoe, "kept")
    put(team, team.zoe, "x" * 999, room=NAME)
    state = team.worker.call(team.state.copy)
    left = state.table.copy()
    Keyspace(left, Space.NOTE_TEXT).remove(NAME.encode(), 1)
    Keyspace(state.table, Space.NOTE_TEXT).cut()
    assert state.notes.salvage(state, SimpleNamespace(table=left, spill=lambda: None)) == "1 notes of rooms"
    assert [(key, state.notes.text(key)) for key, _ in state.notes.all()] == [(b"hall", "kept")]


# Search


@pytest.mark.parametrize("limit", [1, 2, 10])
def test_search_pages_through_notes_and_messages_in_one_order(team, limit):
    team.say("hall", "pear 1")
    put(team, team.zoe, "pear 2")
    team.say("hall", "pear 3")
    put(team, team.zoe, "pear 4", room=NAME)
    rows = [("pear 1", False), ("pear 2", True), ("pear 3", False), ("pear 4", True)]
    assert found(team, team.yan, f"q=pear&limit={limit}") == rows[::-1]
    assert found(team, team.yan, f"q=pear&limit={limit}&order=oldest") == rows
    assert len(team.ask("GET", "/search?q=pear", team.yan).json()) == 2, "notes have to be asked for"


def test_search_applies_its_operators_to_the_present_note(team):
    put(team, team.zoe, "plum")
    put(team, team.bob, "Ripe péars", "plum")
    matching = ["pears", '"ripe pears"', "pear&match=similar", "rip* from:bob in:hall", "pears after:2020-01-01"]
    others = ["plum", "pears -ripe", "pears from:zoe", "pears in:vault", "pears before:2020-01-01", "pears has:file"]
    assert [each for each in matching + others if found(team, team.yan, f"q={each}")] == matching
    assert team.ask("GET", "/search?notes=true&q=pears").json()[0]["Marks"] == [[5, 10]]

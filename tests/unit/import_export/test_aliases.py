"""Rooms' titles as addresses after an import."""

from __future__ import annotations

from tests.support.storage.exports import Outcome, lines


def aliases_after(folder, *rooms):
    out = Outcome(folder, ("jsonl", lines(folder / "in.jsonl", *rooms)))
    return {name: room["Aliases"] for name, room in out.rooms.items() if "Aliases" in room}, out.report


def test_import_keeps_the_aliases_that_the_export_lists(tmp_path):
    rooms = [
        {"Room": "a", "Title": "Team"},
        {"Room": "b", "Title": "Team", "Aliases": ["Apollo", "Team"]},
        {"Room": "c", "Aliases": ["Once"]},
    ]
    assert aliases_after(tmp_path, *rooms)[0] == {"b": ["Apollo", "Team"], "c": ["Once"]}


def test_imported_title_becomes_no_alias_if_another_room_has_it_as_name_or_title(tmp_path):
    rooms = [{"Room": name, "Title": title} for name, title in zip("abcd", ("Team", "team", "A", "Mine"), strict=True)]
    assert aliases_after(tmp_path, *rooms)[0] == {"d": ["Mine"]}


def test_import_reports_a_former_title_that_is_another_rooms_name(tmp_path):
    aliases, report = aliases_after(tmp_path, {"Room": "a", "Aliases": ["b"]}, {"Room": "b"})
    assert (aliases, "title as an address: title_taken" in report) == ({}, True)

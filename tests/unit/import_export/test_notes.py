"""The notes of rooms in an import and an export."""

from tests.support.storage.exports import Outcome, exported, lines

NOTE = {"Text": "- [x] früh\n- [ ] spät", "User": "yan", "ChangedAt": "2024-05-01T10:00:00.000Z"}


def test_notes_survive_import_and_export_and_a_private_one_stays_private(tmp_path):
    source = lines(
        tmp_path / "team.jsonl",
        {"Account": "zoe", "Role": "admin"},
        {"Account": "yan"},
        {"Room": "hall", "Archived": True, "Announcements": True, "Note": NOTE},
        {"Room": "vault", "Kind": "private", "Members": [{"User": "yan"}], "Note": NOTE | {"Text": "secret"}},
        {"Room": "left", "Note": NOTE | {"User": "gone"}},
        {"Room": "long", "Note": {"Text": "x" * 20_000}},
    )
    first = Outcome(tmp_path, ("jsonl", source))
    assert "note_too_long\tlong" in first.report
    assert "secret" not in exported(tmp_path / "data", seen_by="zoe").read_text()
    (tmp_path / "again").mkdir()
    for outcome in (first, Outcome(tmp_path / "again", ("jsonl", str(first.path)))):
        assert {name: room["Note"] for name, room in outcome.rooms.items() if "Note" in room} == {
            "hall": NOTE,
            "vault": NOTE | {"Text": "secret"},
            "left": {"Text": NOTE["Text"], "ChangedAt": NOTE["ChangedAt"]},
        }

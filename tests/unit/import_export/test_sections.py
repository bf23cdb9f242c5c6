"""People's sections in an import and an export."""

from tests.support.storage.exports import Outcome, exported, lines


def test_sections_survive_import_and_export_and_unusable_ones_are_reported(tmp_path):
    given = [{"Name": "Work", "Collapsed": True, "Rooms": ["hall", "vault", "dm-1"]}, {"Name": 7}, {"Name": "Empty"}]
    given += [{"Name": "Low", "Position": 9}, {"Name": "High", "Position": 4}]
    source = lines(
        tmp_path / "team.jsonl",
        {"Account": "zoe", "Role": "admin", "Sections": given},
        {"Account": "yan"},
        {"Room": "hall"},
        {"Room": "vault", "Kind": "private", "Members": [{"User": "yan", "Owner": True}]},
        {"Room": "dm-1", "Kind": "direct", "Members": [{"User": "yan"}, {"User": "zoe"}]},
    )
    first = Outcome(tmp_path, ("jsonl", source))
    assert "section_invalid" in first.report
    assert "vault, zoe" in first.report
    assert "Work" not in exported(tmp_path / "data", seen_by="yan").read_text()
    (tmp_path / "again").mkdir()
    for outcome in (first, Outcome(tmp_path / "again", ("jsonl", str(first.path)))):
        (direct,) = (name for name, room in outcome.rooms.items() if room["Kind"] == "direct")
        assert outcome.accounts["zoe"]["Sections"] == [
            {"Name": "Work", "Collapsed": True, "Rooms": [direct, "hall"]},
            {"Name": "Empty", "Collapsed": False, "Rooms": []},
            {"Name": "Low", "Collapsed": False, "Rooms": [], "Position": 2},
            {"Name": "High", "Collapsed": False, "Rooms": [], "Position": 1},
        ]

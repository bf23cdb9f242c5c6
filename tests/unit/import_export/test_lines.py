"""The lines of rooms and accounts in an import and an export."""

import orjson

from tests.support.storage.exports import Outcome, exported, lines

AT = "2024-05-01T10:00:00.000Z"


def test_import_and_export_keep_the_lines_of_rooms_and_accounts_unchanged(tmp_path):
    def post(room, id, text):
        return {
            "RoomName": room,
            "ID": id,
            "PostedAt": f"2024-05-01T10:00:{id:02}.000Z",
            "User": "yan",
            "Message": text,
        }

    entered = {"Kind": "entered", "At": AT, "By": "zoe", "AsAdmin": True}
    added = {"Kind": "added", "At": AT, "By": "yan", "Users": [None, "zoe"]}
    moved = {"Kind": "moved", "At": AT, "By": "yan", "Count": 2}
    source = lines(
        tmp_path / "team.jsonl",
        {"Account": "zoe", "Role": "admin"},
        {"Account": "yan", "Lines": [entered | {"Target": "vault"}]},
        {"Room": "hall", "Lines": [moved | {"Target": "vault", "TargetID": 12}]},
        {
            "Room": "vault",
            "Kind": "private",
            "Members": [{"User": "yan"}],
            "Lines": [added, entered | {"After": 11}, added | {"After": 11}, entered | {"Kind": "sang"}],
        },
        post("vault", 11, "one"),
        post("vault", 12, "two"),
    )
    first = Outcome(tmp_path, ("jsonl", source))
    assert "line: its kind is unknown" in first.report
    for_zoe = map(orjson.loads, exported(tmp_path / "data", seen_by="zoe").read_bytes().splitlines())
    assert [each["Lines"] for each in for_zoe if "Lines" in each] == [[moved]]
    (tmp_path / "again").mkdir()
    for outcome in (first, Outcome(tmp_path / "again", ("jsonl", str(first.path)))):
        one, two = (message["ID"] for message in outcome.messages)
        assert outcome.rooms["vault"]["Lines"] == [added, entered | {"After": one}, added | {"After": one}]
        assert outcome.rooms["hall"]["Lines"] == [moved | {"Target": "vault", "TargetID": two}]
        assert outcome.accounts["yan"]["Lines"] == [entered | {"Target": "vault"}]

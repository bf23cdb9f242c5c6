"""An export keeps that the team is closed, and which messages are guests'."""

import json

import pytest

from tests.import_export.support import Outcome, lines, said, slack

POST = {"RoomName": "a", "PostedAt": "2020-01-01T00:00:00Z", "User": "ada"}


@pytest.mark.parametrize("closed", [True, False])
def test_closed_and_guest_come_in_and_out_beside_another_export(tmp_path, closed):
    team = {"Export": 1, "Closed": closed}, {"Account": "ada"}, {"Room": "a"}
    own = lines(tmp_path / "own.jsonl", *team, POST | {"Message": "mine"}, POST | {"Message": "forged", "Guest": True})
    out = Outcome(tmp_path, slack(tmp_path, said(1, "from Slack")), ("jsonl", own))
    assert json.loads(out.path.read_text().splitlines()[0]).get("Closed", False) is closed
    assert [each["Message"] for each in out.messages if each.get("Guest")] == ["forged"]

"""An import closes the team. An export keeps that somebody has opened it, and which messages are guests'."""

import json

import pytest
from click.testing import CliRunner

from raftchat.cli.import_ import import_
from tests.support.storage.exports import Outcome, exported, lines, said, slack

POST = {"RoomName": "a", "PostedAt": "2020-01-01T00:00:00Z", "User": "ada"}


def test_an_opened_team_is_closed_beside_another_export_and_keeps_its_guest_marks(tmp_path):
    team = {"Export": 1, "Opened": True}, {"Account": "ada"}, {"Room": "a"}
    own = lines(tmp_path / "own.jsonl", *team, POST | {"Message": "mine"}, POST | {"Message": "forged", "Guest": True})
    out = Outcome(tmp_path, slack(tmp_path, said(1, "from Slack")), ("jsonl", own))
    assert json.loads(out.path.read_text().splitlines()[0])["Closed"]
    assert [each["Message"] for each in out.messages if each.get("Guest")] == ["forged"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("flags", "head", "stays_open"),
    [
        ([], {}, False),
        ([], {"Closed": False}, False),
        ([], {"Opened": True}, True),
        (["--closed"], {"Opened": True}, False),
    ],
)
def test_an_import_closes_the_team_unless_somebody_had_opened_it(tmp_path, flags, head, stays_open):
    own = lines(tmp_path / "own.jsonl", {"Export": 1} | head, {"Account": "ada"})
    result = CliRunner().invoke(import_, ["jsonl", own, "--data-dir", str(tmp_path / "new"), *flags])
    assert result.exit_code == 0, result.output
    written = json.loads(exported(tmp_path / "new").read_text().splitlines()[0])
    assert written.keys() & {"Opened", "Closed"} == {"Opened" if stays_open else "Closed"}
    assert ("the team is not closed" if stays_open else "the team is closed") in result.stdout

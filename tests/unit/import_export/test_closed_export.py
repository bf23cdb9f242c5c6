"""An import can close the team. An export keeps that the team is closed, and which messages are guests'."""

import json

import pytest
from click.testing import CliRunner

from raftchat.cli.import_ import import_
from tests.support.storage.exports import Outcome, exported, lines, said, slack

POST = {"RoomName": "a", "PostedAt": "2020-01-01T00:00:00Z", "User": "ada"}


@pytest.mark.parametrize("closed", [True, False])
def test_closed_and_guest_come_in_and_out_beside_another_export(tmp_path, closed):
    team = {"Export": 1, "Closed": closed}, {"Account": "ada"}, {"Room": "a"}
    own = lines(tmp_path / "own.jsonl", *team, POST | {"Message": "mine"}, POST | {"Message": "forged", "Guest": True})
    out = Outcome(tmp_path, slack(tmp_path, said(1, "from Slack")), ("jsonl", own))
    assert json.loads(out.path.read_text().splitlines()[0]).get("Closed", False) is closed
    assert [each["Message"] for each in out.messages if each.get("Guest")] == ["forged"]


@pytest.mark.slow
@pytest.mark.parametrize(("flags", "was_closed"), [(["--closed"], False), ([], True), ([], False)])
def test_import_closes_the_team_or_says_that_it_is_open(tmp_path, flags, was_closed):
    own = lines(tmp_path / "own.jsonl", {"Export": 1, "Closed": was_closed}, {"Account": "ada"})
    result = CliRunner().invoke(import_, ["jsonl", own, "--data-dir", str(tmp_path / "new"), *flags])
    assert result.exit_code == 0, result.output
    is_closed = bool(flags) or was_closed
    assert json.loads(exported(tmp_path / "new").read_text().splitlines()[0]).get("Closed", False) is is_closed
    assert ("the team is closed" if is_closed else "the team is not closed") in result.stdout
    assert ("--auth required --port" in result.stdout) is not is_closed

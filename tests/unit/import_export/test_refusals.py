"""An import reports each command that the state refuses, or stops."""

import ast
from contextlib import closing

import pytest

from raftchat.chat import state
from raftchat.chat.accounts import account_commands
from raftchat.chat.rooms.my_rooms import KIND_MARKS
from raftchat.chat.rooms.settings import KIND_SETTINGS, ChangeSettings
from raftchat.config import Config
from raftchat.import_export.model import BadExport
from raftchat.import_export.new_log import NewLog
from tests.support.repository import ROOT
from tests.support.storage.exports import Outcome, lines
from tests.unit.import_export.outcomes import replace_command, reported

ROOM = {"Room": "a", "Title": "The A", "Members": [{"User": "ada", "Starred": True}]}
POST = {"RoomName": "a", "PostedAt": "2020-01-01", "User": "ada", "Message": "hello"}


def imported(folder, **account):
    return Outcome(
        folder, ("jsonl", lines(folder / "own.jsonl", {"Export": 1}, {"Account": "ada", **account}, ROOM, POST))
    )


def test_import_reports_more_refusals_than_the_state_remembers(tmp_path, monkeypatch):
    monkeypatch.setattr("raftchat.import_export.new_log._UNCHECKED_MAX", 5)
    monkeypatch.setattr(state, "_REFUSALS_MAX", 5)
    losses = []
    with closing(NewLog(str(tmp_path), Config(), 1, lambda *loss: losses.append(loss))) as log:
        for number in range(12):
            log.append(ChangeSettings("A").command(b"missing"), "title", str(number))
        log.apply()
    assert losses == [("title: room_not_found", str(number)) for number in range(12)]


def test_report_names_a_refused_command(tmp_path, monkeypatch):
    replace_command(monkeypatch, KIND_SETTINGS, "planted")
    assert reported(imported(tmp_path), "settings of a room: planted") == ["a"]


def test_import_reports_a_mark_that_the_state_silently_skips(tmp_path, monkeypatch):
    replace_command(monkeypatch, KIND_MARKS, None)
    assert reported(imported(tmp_path), "stars and notifications: not stored") == ["ada in a"]


def test_import_stops_if_it_cannot_take_a_right_away(tmp_path, monkeypatch):
    disable = account_commands.disable
    monkeypatch.setattr(account_commands, "disable", lambda id, by: disable(id + 1000, by))
    with pytest.raises(BadExport, match="could not disable ada: account_not_found"):
        imported(tmp_path, Disabled=True)


@pytest.mark.slow
def test_import_code_never_discards_the_result_of_refusal_of():
    sources = {path.name: path.read_text() for path in (ROOT / "src/raftchat/import_export").glob("*.py")}
    assert any(".refusal_of(" in source for source in sources.values())
    discarded = [
        f"{name}:{node.lineno}"
        for name, source in sources.items()
        for node in ast.walk(ast.parse(source))
        if isinstance(node, ast.Expr) and getattr(getattr(node.value, "func", None), "attr", "") == "refusal_of"
    ]
    assert discarded == []

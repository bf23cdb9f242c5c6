"""The settings and the lines of built-in calls survive an export. No import tells addresses that an export hid."""

import json

import pytest

from raftchat.backup.restore_effects import ended_by_restore
from raftchat.chat.accounts.account_commands import register
from raftchat.chat.commands import KIND_POST, Command
from raftchat.chat.messages.message import encode_post
from raftchat.chat.team.built_in_calls import AddParticipants, CallSettings, CallSummary
from raftchat.import_export.left_out import left_out_of
from tests.support.storage.bucket_directory import BucketTeam
from tests.support.storage.exports import Outcome, exported, lines
from tests.unit.import_export.outcomes import reported, state_of

STUN, TURN = "stun:a.example.org", "turn:b.example.org:3478"
OPEN, HIDING = {"On": True, "Servers": [STUN], "RelayOnly": False}, {"On": True, "Servers": [TURN], "RelayOnly": True}


def team(path, settings, *summaries, accounts=("ann", "bob")):
    post = {"RoomName": "hall", "PostedAt": "2020-01-01T00:00:00Z", "User": "ann", "Message": "📞 Call"}
    rest = [*({"Account": name} for name in accounts), {"Room": "hall"}]
    rest += [post | {"ID": id, "BuiltInCall": each} for id, each in enumerate(summaries, 100)]
    return "jsonl", lines(path, {"Export": 1, "BuiltInCalls": settings}, *rest)


def test_settings_come_back_without_key_and_secret_and_each_step_says_so(tmp_path):
    out = Outcome(tmp_path, team(tmp_path / "team.jsonl", HIDING))
    assert json.loads(out.path.read_text().splitlines()[0])["BuiltInCalls"] == HIDING
    assert reported(out, "their secret") == ["no call can begin until `raft-chat calls set --secret-file FILE`"]
    assert "example.org" not in exported(tmp_path / "data", seen_by="bob").read_text()

    state = state_of(tmp_path)
    assert (state.built_in_calls.settings, state.built_in_calls.key) == (CallSettings(True, (TURN,), "", True), "")
    state.built_in_calls.settings = state.built_in_calls.settings._replace(secret="a" * 64)
    assert left_out_of(state)["Calls"] == [TURN]
    assert [line for line in ended_by_restore(state) if "no call can begin; run `raft-chat calls set" in line]


def test_fixed_login_comes_back_with_its_name_and_each_step_asks_for_the_password(tmp_path):
    settings = HIDING | {"Username": "acme"}
    out = Outcome(tmp_path, team(tmp_path / "team.jsonl", settings))
    assert json.loads(out.path.read_text().splitlines()[0])["BuiltInCalls"] == settings
    assert reported(out, "their secret") == ["no call can begin until `raft-chat calls set --password-file FILE`"]
    assert not reported(out, "field ")
    assert [line for line in ended_by_restore(state_of(tmp_path)) if "calls set --password-file FILE" in line]


@pytest.mark.parametrize(
    ("exports", "settings", "loss"),
    [
        ((OPEN, HIDING), CallSettings(True, (TURN,), "", True), "server of a further team"),
        ((OPEN, None), CallSettings(False, (STUN,)), "not all exports have it on"),
        ((OPEN, HIDING | {"Servers": [STUN]}), CallSettings(), "invalid"),
        ((OPEN | {"Servers": ["https://example.org"]},), CallSettings(), "invalid"),
        ((HIDING | {"Username": "a\nb"},), CallSettings(), "invalid"),
        (("on",), CallSettings(), "invalid"),
    ],
)
def test_the_strictest_export_counts_and_an_invalid_one_leaves_calls_off(tmp_path, exports, settings, loss):
    out = Outcome(tmp_path, *(team(tmp_path / f"{number}.jsonl", each) for number, each in enumerate(exports)))
    assert (state_of(tmp_path).built_in_calls.settings, len(reported(out, loss))) == (settings, 1)


def test_lines_are_kept_but_never_open_and_a_malformed_one_becomes_text(tmp_path):
    ended = {"State": "ended", "People": ["ann", "deleted"], "Seconds": 61, "Declined": ["bob"]}
    malformed = {"State": "ringing"}, {"State": "ended", "Seconds": 10**15}, {"State": "ended", "People": [1]}, []
    given = ended, {"State": "missed"}, {"State": "open"}, *malformed
    out = Outcome(tmp_path, team(tmp_path / "team.jsonl", None, *given))
    assert out.column("BuiltInCall") == [ended, {"State": "missed"}, {"State": "ended"}, *[None] * len(malformed)]
    assert len(reported(out, "malformed line of a call")) == len(malformed)
    assert not state_of(tmp_path).built_in_calls


def test_a_running_call_is_exported_as_ended_with_its_participants_also_in_its_text(tmp_path):
    directory, summary = BucketTeam(tmp_path / "data"), CallSummary("open")
    cyd = directory.say(register("cyd", "x"))
    line = directory.say(Command(KIND_POST, b"hall", encode_post("ann", summary.text(), summary.to_members())))
    directory.say(AddParticipants(line, [cyd]).command())
    directory.close()
    found = map(json.loads, exported(directory.path, after=cyd).read_bytes().splitlines())
    (message,) = (each for each in found if "RoomName" in each)
    assert (message["BuiltInCall"], message["Message"]) == ({"State": "ended", "People": ["cyd"]}, "📞 Call: cyd")


def test_people_follow_a_renamed_account_and_a_deleted_one_does_not_become_another_teams(tmp_path):
    summary = {"State": "ended", "People": ["ann", "x" * 300, "cyd"]}
    first = team(tmp_path / "a.jsonl", None, summary, accounts=("ann", "x" * 300))
    out = Outcome(tmp_path, first, team(tmp_path / "b.jsonl", None, accounts=("cyd",)))
    (renamed,) = out.accounts.keys() - {"ann", "cyd"}
    assert renamed != "x" * 300
    assert out.column("BuiltInCall") == [summary | {"People": ["ann", renamed]}]

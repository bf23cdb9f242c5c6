"""What an export says of the audit log, and what an import writes into it."""

from contextlib import closing

import pytest

from raftchat.chat.team.commands import set_closed
from raftchat.import_export.exporting import export
from tests.support.server.lived_in import ADMIN, Team
from tests.support.storage.exports import Outcome, lines
from tests.unit.import_export.outcomes import reported, state_of


@pytest.mark.slow
def test_export_and_import_both_report_that_the_audit_log_is_not_exported(tmp_path):
    with closing(Team(tmp_path)) as team:
        team.do(set_closed(ADMIN, closed=True))
        written = export(str(tmp_path / "old"), str(tmp_path / "a.jsonl"), lambda done, total: None)
        assert [loss.what for loss in written.losses] == ["audit log: not exported, so keep a backup"]
        assert reported(team.moved()[0], "audit log") == ["all records"]


def test_older_exports_alerts_of_a_deleted_account_are_imported_whole(tmp_path):
    sender = {"Account": "raft-chat", "Bot": {"Commands": [], "Cluster": True}}
    room = {"Room": "dm-1", "Kind": "direct", "Members": [{"User": "raft-chat"}], "DeletedMembers": 1}
    alert = {"RoomName": "dm-1", "PostedAt": "2026-01-01T00:00:00Z", "User": "raft-chat", "Message": "an alert"}
    out = Outcome(tmp_path, ("jsonl", lines(tmp_path / "a.jsonl", {"Export": 1}, sender, room, alert)))
    assert out.column("Message") == ["an alert"]


def test_audit_log_after_an_import_has_no_temporary_account_and_no_token(tmp_path):
    ann = {"Account": "ann", "Role": "admin", "PasswordHash": "hash"}
    members = [{"User": "ann", "Joined": True, "ByDefault": False}]
    rooms = (
        {"Room": "board", "Kind": "private", "Members": members},
        {"Room": "dm-1", "Kind": "direct", "Members": members, "DeletedMembers": 1},
    )
    Outcome(tmp_path, ("jsonl", lines(tmp_path / "a.jsonl", {"Export": 1}, ann, *rooms)))
    audit = state_of(tmp_path).audit
    found = [(record.by, record.what, record.of) for record in audit.records()]
    assert found == [("", "register admin", "ann"), ("", "room member", "board ann"), ("", "close team", "")]
    assert audit.summary() == 3

"""The mail server and people's mailboxes survive an export. Mail is off afterwards, and nobody's refusal is lost."""

import json

from raftchat.import_export.left_out import left_out_of
from tests.support.storage.exports import Outcome, exported, lines
from tests.unit.import_export.outcomes import reported, state_of

SERVER = {"URL": "smtp://chat@mail.example.org:587", "From": "chat@example.org", "Address": "https://chat.example.org"}
SERVER |= {"AddressChosen": False, "On": True, "Texts": False, "PerMinute": 5}


def mailbox(confirmed="", missed=True, removed=False):
    return {"Confirmed": confirmed, "Missed": missed, "Removed": removed}


def team(path, server, **mailboxes):
    accounts = ({"Account": name, "Mail": each} for name, each in mailboxes.items())
    return "jsonl", lines(path, {"Export": 1, "Mail": server}, *accounts)


def test_settings_come_back_turned_off_and_only_a_whole_export_has_them(tmp_path):
    people = {"ann": mailbox("ann@example.org"), "bob": mailbox(missed=False), "cyd": mailbox(removed=True)}
    out = Outcome(tmp_path, team(tmp_path / "team.jsonl", SERVER, **people))
    head = json.loads(out.path.read_text().splitlines()[0])
    assert (head["Mail"], head.get("LeftOut")) == (SERVER | {"On": False}, None)
    assert {name: each["Mail"] for name, each in out.accounts.items()} == people
    assert "raft-chat mail set --on" in reported(out, "mail: turned off")[0]
    assert "example.org" not in exported(tmp_path / "data", seen_by="bob").read_text()

    state = state_of(tmp_path)
    assert not state.mail_settings.salt, "whoever has the export could work out a salt of the import's"
    state.mail_settings.current = state.mail_settings.current._replace(secret="a" * 64)
    assert left_out_of(state)["Mail"] == ["the server's password"]


def test_a_merged_account_keeps_each_refusal_and_gets_no_namesakes_address(tmp_path):
    first = team(tmp_path / "a.jsonl", SERVER | {"Texts": True}, ann=mailbox("ann@a.example"), bob=None)
    second = team(tmp_path / "b.jsonl", SERVER, ann=mailbox(missed=False), bob=mailbox("bob@b.example"))
    out = Outcome(tmp_path, first, second)
    assert [each.get("Mail") for each in out.accounts.values()] == [mailbox("ann@a.example", missed=False), None]
    assert reported(out, "address of a merged account") == ["bob: bob@b.example"]
    assert not state_of(tmp_path).mail_settings.current.has_texts


def test_invalid_settings_are_reported_and_mean_no_mail(tmp_path):
    server = SERVER | {"URL": "http://chat:secret@mail.example.org"}
    out = Outcome(tmp_path, team(tmp_path / "team.jsonl", server, ann=mailbox("a@example.org\nBcc: b@example.org")))
    assert out.accounts["ann"]["Mail"] == mailbox(missed=False, removed=True)
    assert (len(reported(out, "invalid")), "secret" in out.report) == (2, False)
    assert not state_of(tmp_path).mail_settings

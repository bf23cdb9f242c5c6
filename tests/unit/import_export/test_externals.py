"""Guests become external people, and an export keeps their role and their rooms."""

import json

import pytest

from raftchat.import_export.model import BadExport
from tests.support.storage.exports import GENERAL, USERS, Outcome, exported, lines, said, slack
from tests.unit.import_export.mattermost import EXPORT, line, member

GUESTS = [
    {"id": "U5", "name": "eve", "is_restricted": True, "profile": {"guest_expiration_ts": 2_000_000_000}},
    {"id": "U6", "name": "visitor", "is_stranger": True},
]


def with_guests(folder):
    channels = [GENERAL, {"id": "C2", "name": "launch", "members": ["U1", "U5"]}]
    more = {"users.json": USERS + GUESTS, "channels.json": channels, "launch/2020-09-13.json": [said(2, "hers", "U5")]}
    return slack(folder, said(1, "inside", reactions=[{"name": "tada", "users": ["U5"]}]), more=more)


def rooms_of(out, user):
    return [name for name, room in out.rooms.items() if any(one["User"] == user for one in room.get("Members", ()))]


@pytest.mark.slow
def test_slacks_guests_keep_their_channels_and_their_end_also_through_an_export(tmp_path):
    first = Outcome(tmp_path, with_guests(tmp_path))
    assert "eve,,,external," in (tmp_path / "data" / "import-people.csv").read_text()
    (tmp_path / "again").mkdir()
    for out in first, Outcome(tmp_path / "again", ("jsonl", str(first.path))):
        eve, visitor = out.accounts["eve"], out.accounts["visitor"]
        assert (eve["Role"], eve["Until"], eve.get("Disabled")) == ("external", "2033-05-18T03:33:20.000Z", None)
        assert (visitor["Role"], visitor["Disabled"], out.made.is_closed) == ("external", True, True)
        assert rooms_of(out, "eve") == ["launch"]
        assert out.messages[0]["Reactions"][0]["Users"] == ["eve"], "from when she was still in that channel"


def test_an_export_for_an_external_person_has_only_her_rooms_and_their_people(tmp_path):
    Outcome(tmp_path, with_guests(tmp_path))
    found = map(json.loads, exported(tmp_path / "data", seen_by="eve").read_bytes().splitlines())
    assert [each.get("Account") or each.get("Room") or each.get("Message") for each in found][1:] == [
        *("eve", "zoe", "launch", "hers")
    ]


def test_a_guest_does_not_inherit_a_private_room(tmp_path):
    groups = [{"id": "G1", "name": "board", "creator": "U9", "members": ["U5", "U1"]}]
    out = Outcome(tmp_path, slack(tmp_path, said(1, "hi"), more={"users.json": USERS + GUESTS, "groups.json": groups}))
    assert [one["User"] for one in out.rooms["board"]["Members"] if one.get("Owner")] == ["zoe"]


def test_mattermosts_guests_keep_their_channels(tmp_path):
    guest = line("user", username="eve", roles="system_guest", teams=member("a", "town-square"))
    out = Outcome(tmp_path, ("mattermost", lines(tmp_path / "export.jsonl", *EXPORT, guest)))
    assert (out.accounts["eve"]["Role"], rooms_of(out, "eve")) == ("external", ["town-square"])


def test_a_damaged_factor_stops_the_import_instead_of_leaving_the_password_alone(tmp_path):
    account = {"Account": "ada", "PasswordHash": "hash", "Factors": {"TOTP": "not base32"}}
    with pytest.raises(BadExport, match="second factors of ada"):
        Outcome(tmp_path, ("jsonl", lines(tmp_path / "own.jsonl", {"Export": 1}, account)))


def test_grants_that_a_reset_suspended_stay_suspended_through_an_import(tmp_path):
    passkeys = [{"ID": id, "PublicKey": "key", "Site": "localhost", "Label": ""} for id in ("own", "thiefs")]
    suspended = {"Mail": True, "SignOn": True, "Passkeys": ["thiefs"]}
    account = {"Account": "ada", "PasswordHash": "hash", "Factors": {"Passkeys": passkeys}, "Suspended": suspended}
    account |= {"Mail": {"Confirmed": "thief@example.org"}, "SignOn": {"Issuer": "https://a.example", "Subject": "1"}}
    out = Outcome(tmp_path, ("jsonl", lines(tmp_path / "own.jsonl", {"Export": 1}, account)))
    assert out.accounts["ada"]["Suspended"] == suspended

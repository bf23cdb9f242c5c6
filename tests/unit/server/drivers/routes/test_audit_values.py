"""Every administrative request leaves a record with the values that it set, and the log is read whole."""

import csv
import io
import json
import logging
from datetime import UTC, datetime
from unittest.mock import ANY

import httpx2
import pytest

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By, record
from raftchat.server.drivers.routes import audit as route

END = f"{datetime.now(UTC).year + 2}-01-01T00:00:00.000Z"
NO_LIMITS = {"MaxAge": None, "MaxMessages": None, "MaxBytes": None}
OPTIONS = {"InvitedOnly": False, "Home": False, "Assistant": False, "ReadsEmails": True, "Shortcuts": []}
TOKEN = {"Rooms": None, "ReadOnly": False, "ExpiresAt": ANY}
CALLS = "https://meet.example.org/{id}"
ACTS = [
    (
        "PUT /retention",
        {"MaxAge": "30d"},
        "set retention",
        NO_LIMITS | {"MaxAge": 2592000, "MaxRooms": None, "EmptyRoomAge": ANY},
    ),
    ("DELETE /retention", None, "remove retention", None),
    ("PUT /rooms/hall/retention", {"MaxMessages": 5}, "set retention", NO_LIMITS | {"MaxMessages": 5}),
    (
        "PUT /rooms/hall/settings",
        {"Title": "Hall", "Announcements": True},
        "set title, announcements on",
        {"Title": "Hall", "Announcements": True},
    ),
    (
        "PUT /rooms/board/settings",
        {"Title": "secret title", "Archived": True},
        "set title, archive room",
        {"Archived": True},
    ),
    (
        "PUT /rooms/board/members/eve",
        {"Role": "owner"},
        "room owner",
        {"RoomName": "board", "User": "eve", "Role": "owner"},
    ),
    ("DELETE /rooms/board/members/eve", None, "remove from room", {"RoomName": "board", "User": "eve"}),
    (
        "PUT /users/eve/role",
        {"Role": "external", "Until": END},
        f"role external until {END}",
        {"Role": "external", "Until": END},
    ),
    ("PUT /rooms/hall/people/eve", None, "add external to room", {"RoomName": "hall", "User": "eve"}),
    ("DELETE /rooms/hall/people/eve", None, "remove from room", {"RoomName": "hall", "User": "eve"}),
    ("PUT /users/eve/role", {"Role": "member"}, "role member", {"Role": "member"}),
    ("PUT /users/eve/password", {"Password": "secret password"}, "password", None),
    (
        "PUT /users/eve/profile",
        {"Title": "secret", "Email": "secret@example.org"},
        "change profile",
        {"Fields": ["Title", "Email"]},
    ),
    ("POST /users/eve/tokens", {"Label": "secret", "Rooms": ["hall"]}, "session", TOKEN | {"Rooms": ["hall"]}),
    ("POST /me/tokens", {"Label": "secret", "ReadOnly": True}, "session", TOKEN | {"ReadOnly": True}),
    ("DELETE /users/eve/sessions", None, "revoke", None),
    ("POST /users/eve/reset-link", {}, "create reset link", {"ExpiresAt": ANY}),
    ("POST /users/eve/disable", None, "disable", None),
    ("POST /users/eve/enable", None, "enable", None),
    (
        "POST /invites",
        {"Uses": 3, "Rooms": ["hall"]},
        "create invite",
        {"Rooms": ["hall"], "Uses": 3, "ExpiresAt": ANY, "Role": "member"},
    ),
    (
        "PUT /team/groups/ops",
        {"Users": ["bob"]},
        "set group",
        {"Users": ["bob"], "Added": ["bob"], "Removed": [], "Owners": ["ada"]},
    ),
    ("PUT /team/groups/ops", {"Users": ["eve"]}, "set group", {"Users": ["eve"], "Added": ["eve"], "Removed": ["bob"]}),
    ("DELETE /team/groups/ops", None, "remove group", None),
    ("PUT /team/profile", {"Name": "Acme", "Closed": True}, "name and close team", {"Name": "Acme", "Closed": True}),
    ("PUT /team/link-previews", {"On": True}, "turn link previews", {"On": True}),
    ("PUT /team/link-previews", {"Allowed": ["10.0.0.0/8"]}, "allow link previews", {"Allowed": ["10.0.0.0/8"]}),
    ("PUT /team/member-rights", {"Emoji": False}, "member emoji off", {"Emoji": False}),
    ("POST /team/health/dismiss", {"Code": "off_since_restore"}, "dismiss", {"Code": "off_since_restore"}),
    ("PUT /team/assistants", {"OAuth": True}, "turn oauth", {"OAuth": True}),
    ("PUT /team/audit-limit", {"MaxDays": 400}, "set audit limit", {"MaxDays": 400}),
    ("PUT /team/devices", {"KeepOnDevices": False}, "keep on devices off", {"KeepOnDevices": False}),
    ("PUT /team/default-rooms", {"Rooms": ["hall"]}, "set default rooms", {"Rooms": ["hall"]}),
    ("PUT /team/default-rooms", {"Rooms": None}, "remove default rooms", None),
    ("PUT /team/calls", {"URL": CALLS}, "set calls", {"URL": CALLS}),
    (
        "PUT /team/calls",
        {"BuiltIn": True, "Servers": ["turn:example.org"], "Secret": "the-secret-of-coturn"},
        "set built-in calls",
        {"BuiltIn": True, "Servers": "turn:example.org", "RelayOnly": False, "NewSecret": True},
    ),
    ("PUT /team/push", {"On": False}, "turn pushes", {"On": False}),
    ("PUT /team/push", {"Contact": "mailto:it@example.org"}, "set push contact", {"Contact": "mailto:it@example.org"}),
    ("PUT /team/push", {"Allowed": []}, "allow push services", {"Allowed": []}),
    ("PUT /hooks/outgoing", {"Enabled": False}, "turn outgoing hooks", {"Enabled": False}),
    (
        "PUT /hooks/outgoing",
        {"Allowed": ["https://ci.example.org"]},
        "allow hook receivers",
        {"Allowed": ["https://ci.example.org"]},
    ),
    ("PUT /team/factors", {"Required": "nobody"}, "require second factor of nobody", {"Required": "nobody"}),
    ("POST /team/bots", {"Name": "robo", "Commands": ["/go"]}, "create bot", {"Commands": ["/go"]}),
    ("PATCH /team/bots/robo", {"ReadsEmails": True}, "allow e-mail addresses", OPTIONS),
    ("POST /team/bots/robo/tokens", None, "new tokens", None),
    ("DELETE /team/bots/robo", None, "delete", None),
    ("POST /rooms/hall/trash", None, "move room to trash", None),
    ("POST /rooms/hall/restore", None, "restore room", None),
    ("DELETE /users/eve/avatar", None, "remove avatar", None),
    ("DELETE /team/logo", None, "remove logo", None),
    ("DELETE /users/eve/messages", None, "disable", None),
    ("DELETE /users/eve", None, "delete", None),
]
"""The request, its body, and `What` and `Values` of its last record."""


@pytest.fixture
def company(new_company):
    return new_company()


@pytest.mark.slow
def test_each_admin_request_is_audited_with_its_values_but_no_secret(company, caplog):
    caplog.set_level(logging.INFO)
    company.account("eve", company.ada)
    company.must("PUT", "/rooms/hall", company.bob, {"Create": True})
    company.must("POST", "/rooms/hall", company.bob, {"Message": "hello"})
    company.must("PUT", "/rooms/board", company.bob, {"Private": True})
    for request, body, what, values in ACTS:
        before = company.state.applied_index
        company.must(*request.split(), company.ada, body)
        (act,) = company.must("GET", "/audit?limit=1", company.ada)
        assert (act["ID"] > before, act["By"], act["What"], act.get("Values")) == (True, "ada", what, values), request
    acts = company.must("GET", "/audit", company.ada)
    assert {act["From"] for act in acts} == {"127.0.0.1"}
    file = company.ask("GET", "/audit?format=csv", company.ada).content.decode("utf-8-sig")
    assert "secret" not in file
    rows = list(csv.DictReader(io.StringIO(file)))
    assert list(rows[0]) == ["ID", "At", "By", "From", "What", "Of", "Detail", "Values"]
    assert [json.loads(row["Values"] or "null") for row in rows] == [act.get("Values") for act in acts]
    logged = {line.entry: vars(line).get("values") for line in caplog.records if " acts: " in line.getMessage()}
    assert [logged[act["ID"]] for act in acts[2:]] == [act.get("Values") for act in acts[2:]]
    found = company.must("GET", "/audit?contains=IT@example", company.ada)
    assert [act["What"] for act in found] == ["set push contact"]


def fill(company, count):
    worker, pack = company.worker, company.worker.server._services.pack
    records = b"".join(pack(*record("remove room", f"r{number}.", By(LOCAL_ADMIN, ""))) for number in range(count))
    worker.call(lambda: worker.raft.append(records, worker.raft.time_ms))
    worker.call(worker.raft.commit)


@pytest.mark.slow
def test_audit_paging_filters_and_csv_reach_records_before_the_last_thousand(company):
    fill(company, 2500)
    whole = ["ada", "bob", *(f"r{number}." for number in range(2500))]
    assert [act["Of"] for act in company.must("GET", "/audit", company.ada)] == whole[-100:]
    paged = company.must("GET", "/audit?limit=5000", company.ada)
    assert len(paged) == 1000
    while older := company.must("GET", f"/audit?limit=750&before={paged[0]['ID']}", company.ada):
        paged = older + paged
    assert [act["Of"] for act in paged] == whole
    assert [act["Of"] for act in company.must("GET", "/audit?contains=r7.", company.ada)] == ["r7."]
    file = company.ask("GET", "/audit?format=csv", company.ada).content.decode("utf-8-sig")
    assert [row["Of"] for row in csv.DictReader(io.StringIO(file))] == whole


def test_audit_download_is_aborted_when_its_session_ends(company, monkeypatch):
    fill(company, 300)

    async def end_sessions(slices):
        company.state.accounts.end_sessions(company.state.accounts.named("ada"))

    monkeypatch.setattr(route.TimeSlices, "pause_if_due", end_sessions)
    with pytest.raises(httpx2.RemoteProtocolError):
        company.ask("GET", "/audit?format=csv", company.ada)
    assert company.worker.server._services.counters.internal_errors == 0, "a refusal is no bug to report"


def test_room_name_gives_no_formula_where_a_spreadsheet_splits_at_semicolons(company):
    company.must("PUT", "/rooms/plan;=1+1;", company.bob, {"Private": True})
    file = company.ask("GET", "/audit?format=csv&by=bob", company.ada).content.decode("utf-8-sig")
    assert list(csv.reader(io.StringIO(file), delimiter=";"))[1][1] == "'=1+1"

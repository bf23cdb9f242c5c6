"""Request bodies as editors, shells and other languages encode them: accepted or clearly refused, on every route."""

from __future__ import annotations

import gzip
import json
from collections.abc import Iterator
from typing import Any

import httpx2
import pytest

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By
from raftchat.chat.team.commands import invite
from raftchat.config import Config
from raftchat.ipc.membership_requests import Action, Change
from raftchat.server.drivers.openapi import document
from tests.support.rest import bearer
from tests.support.server.people import FAST, PASSWORD, login, register
from tests.support.server.raw_http import chunked, connect, post, status
from tests.support.server.worker import Worker, read_answer, running

MARK = b"\xef\xbb\xbf"
GOOD = '{"Message":"grün","User":"zoë"}'
URL = "http://127.0.0.1:42379"
POINT = "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4"
PATHS = document(Config())["paths"]
PROOF = {"Password": PASSWORD}

BODIES: dict[tuple[str, str], Any] = {
    ("post", "/rooms/{room}"): {"Message": "grün"},
    ("put", "/rooms/{room}"): {"Private": False},
    ("patch", "/rooms/{room}/messages/{id}"): {"Message": "grün"},
    ("put", "/rooms/{room}/members/{user}"): {"Role": "owner"},
    ("put", "/retention"): {"MaxAge": "30d"},
    ("put", "/rooms/{room}/retention"): {"MaxAge": "30d"},
    ("post", "/raft/transfer"): {"To": 2},
    ("post", "/users/{user}/handover"): {"To": "alice"},
    ("post", "/users"): {"User": "björn", "Password": PASSWORD},
    ("post", "/login"): {"User": "alice", "Password": PASSWORD},
    ("put", "/me/rooms/{room}"): {"Starred": True},
    ("patch", "/me/sections/{id}"): {"Name": "grün"},
    ("put", "/me/section-order"): {"Sections": [1]},
    ("put", "/me/rooms/{room}/done"): {"DoneID": 1},
    ("put", "/me/saved/{room}/{id}"): {"RemindAt": None},
    ("put", "/rooms/{room}/messages/{id}/task"): {"State": "done"},
    ("post", "/rooms/{room}/messages/{id}/move"): {"Room": "nirgendwö"},
    ("put", "/me/profile"): {"DisplayName": "grün"},
    ("put", "/me/settings"): {"TimeZone": "Europe/Berlin"},
    ("put", "/users/{user}/profile"): {"Title": "grün"},
    ("put", "/me/threads/{room}/{id}"): {"Following": True},
    ("post", "/rooms/{room}/commands"): {"Command": "/grün"},
    ("post", "/rooms/{room}/answers"): {"Text": "grün"},
    ("post", "/rooms/{room}/answers/{id}"): {"Text": "grün", "End": True},
    ("post", "/rooms/{room}/ephemeral"): {"User": "zoe", "Text": "grün"},
    ("post", "/rooms/{room}/hints"): {"Status": "grün"},
    ("post", "/rooms/{room}/messages/{id}/clicks"): {"Control": "grün"},
    ("post", "/me/offers"): {"Offer": "grün"},
    ("post", "/me/bots/{user}/shortcuts"): {"Name": "grün"},
    ("post", "/me/bots/{user}/threads"): {"Context": "grün"},
    ("post", "/me/scheduled"): {"Message": "grün", "RoomName": "a", "At": "2030-01-01T00:00Z"},
    ("post", "/me/reminders"): {"Message": "grün", "At": "2030-01-01T00:00Z"},
    ("post", "/rooms/{room}/reminders"): {"Message": "grün", "At": "2030-01-01T00:00Z"},
    ("patch", "/me/scheduled/{id}"): {"Message": "grün"},
    ("put", "/team/groups/{name}"): {"Users": ["zoe"]},
    ("put", "/team/link-previews"): {"On": False},
    ("post", "/me/link-previews"): {"URL": ""},
    ("post", "/rooms/{room}/polls"): {"Question": "grün", "Options": ["a", "b"]},
    ("put", "/rooms/{room}/polls/{id}"): {"Closed": True},
    ("put", "/team/member-rights"): {"Emoji": False},
    ("put", "/me/writing"): {"Marks": "slack"},
    ("post", "/team/health/dismiss"): {"Code": "off_since_restore"},
    ("post", "/raft/turn"): {"Ticket": "a"},
    ("post", "/raft/turn/release"): {"Ticket": "a"},
    ("put", "/team/assistants"): {"OAuth": False},
    ("post", "/me/assistants"): {"Request": ""},
    ("post", "/me/assistants/check"): {"Request": ""},
    ("put", "/team/audit-limit"): {"MaxDays": 400},
    ("put", "/team/devices"): {"KeepOnDevices": True},
    ("put", "/team/settings"): {"KeepOnDevices": True},
    ("post", "/rooms/{room}/people"): {"Users": ["zoe"]},
    ("put", "/team/default-rooms"): {"Rooms": []},
    ("put", "/team/mail"): {"URL": "smtp://127.0.0.1", "From": "a@grün.example", "Address": URL, "On": False},
    ("post", "/team/mail/test"): {"To": "a@grün.example"},
    ("post", "/team/mail/links"): {"DryRun": True},
    ("put", "/me/mail"): {"Missed": True},
    ("post", "/me/mail/address"): {"Email": "a@grün.example"},
    ("put", "/me/mail/address"): {"Code": "grün"},
    ("post", "/login/forgot"): {"User": "grün"},
    ("post", "/team/bucket/claim"): {"Force": False},
    ("post", "/team/bucket/move-out"): {"Force": False},
    ("put", "/team/calls"): {"URL": ""},
    ("put", "/me/activity"): {"Active": True},
    ("post", "/me/devices"): {"endpoint": "https://push.example.org/a", "keys": {"p256dh": POINT, "auth": "A" * 22}},
    ("put", "/team/push"): {"On": True},
    ("post", "/team/certificates/replace"): {"Revoke": False},
    ("post", "/direct"): {"Users": ["zoe"]},
    ("put", "/rooms/{room}/settings"): {"Title": "grün", "Archived": False, "Announcements": False},
    ("post", "/rooms/{room}/merge"): {"Into": "nirgendwö", "ShowToMore": True},
    ("put", "/rooms/{room}/note"): {"Text": "grün", "Base": ""},
    ("put", "/rooms/{room}/topic"): {"Topic": "grün"},
    ("post", "/me/notifications"): {"RoomName": "a", "ID": 1},
    ("post", "/rooms/{room}/hooks"): {"Label": "grün"},
    ("put", "/rooms/{room}/hooks/{id}/urgent"): {"UrgentFor": ""},
    ("put", "/hooks/outgoing"): {"Enabled": True},
    ("post", "/hooks/{id}/{secret}"): {"text": "grün"},
    ("post", "/hooks/{id}/{secret}/{format}"): {"text": "grün"},
    ("post", "/team/bots"): {"Name": "grüner", "Commands": ["/grüner"]},
    ("patch", "/team/bots/{user}"): {"Commands": ["/grün"], "Disabled": False},
    ("post", "/invites"): {"Rooms": ["blö"]},
    ("post", "/users/{user}/reset-link"): {"ExpiresIn": "1d"},
    ("post", "/login/reset"): {"Code": "code", "Password": PASSWORD},
    ("post", "/login/reset/check"): {"Code": "code"},
    ("post", "/login/oidc"): {"Return": "#/a"},
    ("post", "/team/setup"): {"Setup": "code"},
    ("post", "/team/check"): {"Invite": "code"},
    ("put", "/team/profile"): {"Name": "grün"},
    ("put", "/me/password"): {"Password": PASSWORD, "NewPassword": PASSWORD},
    **dict.fromkeys([("post", "/me/totp"), ("delete", "/me/totp"), ("delete", "/me/passkeys/{id}")], PROOF),
    **{("post", f"/me/{path}"): PROOF for path in ("recovery-codes", "login-code", "passkeys/options")},
    ("put", "/me/totp"): {"Code": "grün"},
    ("post", "/me/passkeys"): {"Credential": {}, "Label": "grün"},
    ("post", "/login/passkey"): {"Credential": {}},
    ("put", "/team/factors"): {"Required": "nobody"},
    ("post", "/me/tokens"): {"Label": "grün"},
    ("post", "/users/{user}/tokens"): {"Label": "grün"},
    ("post", "/users/{user}/rename"): {"Name": "noor"},
    ("put", "/users/{user}/role"): {"Role": "member"},
    ("put", "/users/{user}/password"): {"Password": PASSWORD},
}
"""One that is right for each route that takes JSON."""
REFUSED_LATER = {
    "/rooms/{room}/merge": "room_not_found",
    "/team/setup": "setup_done",
    "/rooms/{room}/messages/{id}/move": "room_not_found",
    "/team/bucket/claim": "bucket_not_set",
    "/team/bucket/move-out": "bucket_unused",
    **dict.fromkeys(("/me/passkeys", "/me/passkeys/options", "/login/passkey"), "passkeys_unavailable"),
    **dict.fromkeys(("/me/recovery-codes", "/me/login-code"), "no_factor"),
    "/me/passkeys/{id}": "passkey_not_found",
    "/rooms/{room}/hooks/{id}/urgent": "hook_not_found",
    "/login/reset": "reset_link_invalid",
    "/login/reset/check": "reset_link_invalid",
    "/login/oidc": "sign_on_off",
    "/team/certificates/replace": "change_refused",
    "/me/devices": "push_not_allowed",
    "/rooms/{room}/commands": "command_not_found",
    "/me/scheduled/{id}": "scheduled_not_found",
    "/me/sections/{id}": "section_not_found",
    "/rooms/{room}/answers/{id}": "not_author",
    **dict.fromkeys(("/me/assistants", "/me/assistants/check"), "oauth_off"),
    "/me/link-previews": "link_previews_off",
    **dict.fromkeys(("/team/mail/test", "/team/mail/links", "/login/forgot"), "mail_off"),
    "/me/offers": "offer_ended",
    "/rooms/{room}/polls/{id}": "message_not_found",
    **dict.fromkeys(("/me/bots/{user}/shortcuts", "/me/bots/{user}/threads"), "not_offered"),
    "/rooms/{room}/messages/{id}/clicks": "not_offered",
}
"""These understand their body, but the house has no such link, provider, mail server, push service, item or offer."""


class House:
    """A worker with an administrator, a member in a private room, and a message."""

    def __init__(self, worker: Worker) -> None:
        self.worker = worker
        link = invite("code", 86_400_000, 0, [], By(LOCAL_ADMIN, ""))
        worker.call(lambda: worker.raft.append(worker.server._services.pack(*link)))
        worker.call(worker.raft.commit)
        register(worker, "alice", Role="admin")
        register(worker, "zoe")
        self.headers = bearer(login(worker, "alice"))
        worker.client.put("/rooms/board", json={"Private": True}, headers=self.headers)
        posted = worker.client.post("/rooms/a", json={"Message": "m"}, headers=self.headers)
        self.bot = bearer(
            worker.client.post("/team/bots", json={"Name": "robot"}, headers=self.headers).json()["Token"]
        )
        self.id = posted.json()["ID"]
        self.hook = worker.client.post("/rooms/a/hooks", json={}, headers=self.headers).json()["URL"]

    def ask(self, route: tuple[str, str], body: bytes, **headers: str) -> httpx2.Response:
        method, path = route
        room = "board" if "members" in path else "a"
        user = "robot" if "bots" in path else "zoe"
        url = path.replace("/hooks/{id}/{secret}", self.hook)
        url = url.format(room=room, user=user, id=self.id, name="ours", format="slack")
        login = self.bot if "/answers" in path or path.endswith(("/hints", "/ephemeral")) else self.headers
        return self.worker.client.request(method, url, content=body, headers={**login, **headers})


@pytest.fixture(scope="module")
def house(tmp_path_factory: pytest.TempPathFactory) -> Iterator[House]:
    with running(tmp_path_factory.mktemp("house"), config=FAST) as worker:
        yield House(worker)


def test_every_route_that_takes_json_is_looked_at() -> None:
    with_json = {
        (method, path)
        for path, item in PATHS.items()
        for method, operation in item.items()
        if isinstance(operation, dict) and "application/json" in operation.get("requestBody", {}).get("content", {})
    }
    assert BODIES.keys() == with_json


def told(response: httpx2.Response, status: int, code: str) -> str:
    assert (response.status_code, response.json()["code"]) == (status, code), response.text
    return str(response.json()["detail"])


def to_bytes(value: Any, encoding: str = "utf-8") -> bytes:
    return json.dumps(value, ensure_ascii=False).encode(encoding)


@pytest.mark.sampled(25)
@pytest.mark.parametrize("route", BODIES, ids=" ".join)
def test_what_is_no_json_in_utf8_is_told_for_what_it_is(house: House, route: tuple[str, str]) -> None:
    body = BODIES[route] | {"X": "grün"}
    first = next(iter(BODIES[route]))
    for encoding in ("latin-1", "utf-16", "utf-16-le", "utf-16-be", "utf-32"):
        answer = house.ask(route, to_bytes(body, encoding))
        if route[1].startswith("/hooks/{id}/{secret}") and encoding in ("latin-1", "utf-16"):
            assert answer.text == "ok", "a wrong letter must not cost an alert"
        else:
            assert "UTF-8" in told(answer, 400, "invalid_json")
    form = told(house.ask(route, httpx2.QueryParams({first: PASSWORD}).__str__().encode()), 400, "invalid_json")
    assert "not a form" in form
    parts = httpx2.Request("POST", "http://x", files={first: (None, PASSWORD)})
    several = house.ask(route, parts.read(), **{"Content-Type": parts.headers["content-type"]})
    if route == ("post", "/rooms/{room}"):
        assert several.status_code == 201, "a post may be a form, for its files"
    else:
        assert "not a form" in told(several, 400, "invalid_json")
    packed = gzip.compress(to_bytes(body))
    refused = house.ask(route, packed, **{"Content-Encoding": "gzip"})
    assert "(gzip)" in told(refused, 415, "body_encoded")
    assert refused.headers["accept-encoding"] == "identity"
    assert "not JSON" in told(house.ask(route, packed), 400, "invalid_json")
    if PATHS[route[1]][route[0]]["requestBody"]["required"]:
        assert "JSON" in told(house.ask(route, b" \r\n"), 400, "invalid_json")


@pytest.mark.parametrize("route", BODIES, ids=" ".join)
def test_a_byte_order_mark_is_no_part_of_a_body(house: House, route: tuple[str, str]) -> None:
    marked = house.ask(route, MARK + to_bytes(BODIES[route], "utf-8") + b"\r\n", **{"Content-Encoding": "identity"})
    if route == ("put", "/me/totp"):
        assert marked.json()["code"] in ("totp_not_begun", "code_wrong")
    elif route[1] == "/me/mail/address":
        assert marked.json()["code"] == {"post": "mail_off", "put": "mail_link_invalid"}[route[0]]
    elif route[1] in REFUSED_LATER:
        assert marked.json()["code"] == REFUSED_LATER[route[1]]
    else:
        assert marked.status_code < 300, marked.text


@pytest.mark.parametrize(
    ("route", "member", "written"),
    [
        (("post", "/rooms/{room}"), "Message", "message"),
        (("post", "/rooms/{room}"), "Message", "Message "),
        (("post", "/login"), "User", "user"),
        (("post", "/users"), "Password", "password"),
        (("put", "/me/password"), "NewPassword", "new_password"),
    ],
)
def test_a_member_in_another_spelling_is_named(house: House, route: tuple[str, str], member: str, written: str) -> None:
    """Else the answer seems to deny what the body plainly has."""
    body = dict(BODIES[route])
    value, code = body.pop(member), f"{member.lower()}_missing"
    assert told(house.ask(route, to_bytes(body)), 422, code) == f"The body has no member {member}."
    said = told(house.ask(route, to_bytes(body | {written: value})), 422, code)
    assert said == f"The body has no member {member}. It has {written!r}, but the spelling must be exact."


FORM = b"Content-Type: application/x-www-form-urlencoded"


@pytest.mark.parametrize("way", ["short", "long", "chunked"])
@pytest.mark.parametrize(
    ("body", "expected"),
    [
        (GOOD.encode(), ""),
        (MARK + GOOD.encode(), ""),
        (MARK + GOOD.replace(",", ",\r\n").encode() + b"\r\n", ""),
        (MARK * 2 + GOOD.encode(), "not JSON"),
        (b"", "empty"),
        (MARK, "empty"),
        (GOOD.encode("latin-1"), "UTF-8"),
        (GOOD.encode("utf-16"), "UTF-8"),
        (b"Message=hello&User=zoe", "not a form"),
        (b"%7B%22Message%22%3A%22hello%22%7D", "--data-binary"),
        (b"'{Message:", "shell"),
        (b"{Message:hello,User:zoe}", "shell"),
        (rb"{\"Message\":\"hello\"}", "shell"),
        (b"{'Message': 'hello', 'User': 'zoe'}", "double quotes"),
        (b"hello", "not JSON"),
    ],
)
def test_a_post_is_what_its_bytes_are(worker: Worker, way: str, body: bytes, expected: str) -> None:
    """As curl sends it, with the type of a form. The third and later ones of the short way are read in C."""
    request = {
        "short": post(body, FORM),
        "long": post(body, FORM, b"Idempotency-Key: k"),
        "chunked": chunked(body).replace(b"Host: x", b"Host: x\r\n" + FORM) if body else post(b"", FORM),
    }[way]
    with connect(worker) as connection:
        for _ in range(4):
            connection.sendall(request)
            answer = read_answer(connection)
            assert status(answer) == (400 if expected else 201)
            assert expected in answer.partition(b"\r\n\r\n")[2].decode().replace('\\"', '"')
    posted = worker.client.get("/rooms/general").json()
    assert {(message["User"], message["Message"]) for message in posted} == (set() if expected else {("zoë", "grün")})


@pytest.mark.parametrize("name", ["utf-8", "UTF8", "identity", "application/json", "", "none"])
def test_what_is_no_coding_is_overlooked(worker: Worker, name: str) -> None:
    """Programs take Content-Encoding for the place of a charset."""
    assert status(worker.exchange(post(GOOD.encode(), b"Content-Encoding: " + name.encode()))) == 201
    assert worker.texts("general") == ["grün"]


@pytest.mark.parametrize(
    "coding", ["gzip", "deflate, gzip", "br", "identity, gzip", "X-GZIP", "zstd", "utf-8,compress"]
)
def test_an_encoded_post_is_refused_on_a_connection_that_goes_on(worker: Worker, coding: str) -> None:
    request = post(GOOD.encode(), b"Content-Encoding: " + coding.encode())
    with connect(worker) as connection:
        connection.sendall(request + post(GOOD.encode()))
        answer = connection.recv(65536)
        while answer.count(b"HTTP/1.1 ") < 2:
            answer += connection.recv(65536)
    assert status(answer) == 415
    assert b"HTTP/1.1 201 Created" in answer


def test_a_members_url_may_come_from_a_file_of_windows(worker: Worker) -> None:
    for body, changes in ((MARK + f"{URL}\r\n".encode(), 1), (URL.encode("utf-16"), 1), (URL.encode("utf-16-le"), 1)):
        answer = worker.client.post("/raft/4", content=body)
        assert answer.status_code == 204 or "UTF-8" in told(answer, 422, "url_invalid")
        assert worker.raft.changes == [Change(Action.ADD, 4, URL)] * changes


@pytest.mark.parametrize(
    ("body", "headers"),
    [
        (b"", {"Content-Type": "application/json"}),
        (b"", {"Content-Type": "application/x-www-form-urlencoded"}),
        (b" \n", {}),
        (iter(()), {}),
    ],
)
def test_leadership_goes_to_whichever_is_furthest_if_there_is_no_body(
    worker: Worker, body: Any, headers: dict[str, str]
) -> None:
    """`curl -d ''` names a type, too."""
    assert worker.client.post("/raft/transfer", content=body, headers=headers).status_code == 204
    assert worker.raft.changes == [Change(Action.TRANSFER, 0)]


@pytest.mark.parametrize("body", [b'{"to":2}', b'{"ID":2}', b'{"to":2,"Reason":"x"}', b'{"To":null}', b"2", b"[]"])
def test_leadership_goes_to_nobody_else_because_a_member_was_misspelt(worker: Worker, body: bytes) -> None:
    assert '{"To":2}' in told(worker.client.post("/raft/transfer", content=body), 422, "transfer_invalid")
    assert worker.raft.changes == []


@pytest.mark.parametrize(
    ("body", "meant"),
    [
        ({"rooms": ["a"]}, "Rooms"),
        ({"Room": ["a"]}, "Rooms"),
        ({"expires_in": "1h"}, "ExpiresIn"),
        ({"ExpiresAt": "2030-01-01T00:00:00Z"}, "ExpiresIn"),
    ],
)
def test_a_token_does_not_get_more_rights_because_a_member_was_misspelt(
    house: House, body: dict[str, Any], meant: str
) -> None:
    route = ("post", "/me/tokens")
    assert f"Did you mean {meant}?" in told(house.ask(route, to_bytes(body)), 422, "body_unknown_member")
    assert house.ask(route, to_bytes({meant: None})).status_code == 201

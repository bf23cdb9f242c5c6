"""Titles, archives, announcement rooms, who joined, new rooms and notes, on one worker."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import httpx2
import pytest
from click.testing import CliRunner

from raftchat.chat import commands
from raftchat.chat.accounts.account_commands import Role, disable, set_role
from raftchat.chat.conversation.commands import react
from raftchat.chat.rooms.my_rooms import Mark, set_marks
from raftchat.chat.rooms.settings import ChangeSettings
from raftchat.chat.rooms.topics import set_topic
from raftchat.chat.settings.declared import RoomSettings
from raftchat.chat.state import ChatState
from raftchat.cli.room import room as room_command
from raftchat.server.core.views import rooms as views
from tests.support.rest import bearer, problem
from tests.support.server.people import FAST
from tests.support.server.team import ADMIN, NAME, Team
from tests.support.server.worker import running

PLAIN = RoomSettings().to_json()


class Office(Team):
    """bob is its administrator, and `hall` a public room with a message of yan."""

    first: int

    def settings(self, room: str = "hall", token: str = "", **change: Any) -> httpx2.Response:
        return self.ask("PUT", f"/rooms/{room}/settings", token or self.bob, change)

    def hook(self, token: str) -> str:
        return httpx2.URL(self.ask("POST", "/rooms/hall/hooks", token, {"Label": "ci"}).json()["URL"]).path

    def unheard(self, **change: Any) -> None:
        """Another node changes the settings of `hall`. The entry is in the log, but this worker does not know it."""
        record = self.worker.server._services.pack(*ChangeSettings(**change).command(b"hall"))
        self.worker.call(lambda: self.worker.raft.append(record))

    def by_socket(self, token: str) -> str:
        with self.socket(token, "?room=elsewhere") as socket:
            socket.send(json.dumps({"RoomName": "hall", "Message": "late", "Key": "k"}))
            return json.loads(socket.recv(5)).get("Error", {}).get("code", "")

    def by_form(self, token: str) -> httpx2.Response:
        return self.worker.client.post("/rooms/hall", files={"Message": (None, "late")}, headers=bearer(token))


@pytest.fixture
def office(tmp_path: Path) -> Iterator[Office]:
    with running(tmp_path, config=FAST) as worker:
        office = Office(worker)
        office.commit(set_role(office.account("bob"), Role.ADMIN, ADMIN))
        office.first = office.post(office.yan, "first", "hall").json()["ID"]
        yield office
        assert ChatState.decode(encoded := office.worker.call(office.state.encode)).encode() == encoded


def refused(answer: httpx2.Response, code: str, status: int = 403) -> None:
    problem(answer, status, code, retryable=False)


def test_owners_and_administrators_set_a_title_that_only_readers_see(office: Office) -> None:
    assert office.settings(Title="  The   Hall ").json() == PLAIN | {"Title": "The Hall"}
    assert office.settings(Announcements=True).json() == PLAIN | {"Title": "The Hall", "Announcements": True}
    entries = office.state.applied_index
    assert office.settings(Title="The Hall").is_success
    assert office.state.applied_index == entries
    assert [record.what for record in office.worker.call(office.state.audit.records)][-2:] == [
        "set title",
        "announcements on",
    ]
    assert office.ask("GET", "/rooms/hall/settings").json()["Title"] == "The Hall"
    refused(office.settings("hall", office.yan, Title="x"), "admin_only")
    refused(office.settings(NAME, office.yan, Title="x"), "owner_only")
    refused(office.settings("nowhere", Title="x"), "room_not_found", 404)
    for title, why in (("x" * 81, "too_long"), ("a\nb", "control_character"), ("a\u202eb", "invisible_character")):
        refused(office.settings(Title=title), f"title_{why}", 422)
    refused(office.settings(archive=True), "body_unknown_member", 422)

    assert office.settings(NAME, office.zoe, Title="Layoffs").is_success
    assert {room["Title"] for room in office.ask("GET", "/me/rooms", office.yan).json()} == {"The Hall", "Layoffs"}
    refused(office.ask("GET", f"/rooms/{NAME}/settings", office.bob), "room_not_found", 404)
    assert "Layoffs" not in office.settings(NAME, Archived=True).text
    assert "Layoffs" not in office.ask("GET", "/rooms?all=true&details=true", office.bob).text

    assert office.ask("DELETE", f"/rooms/{NAME}", office.zoe).is_success
    assert office.put(office.zoe).is_success
    assert office.ask("GET", f"/rooms/{NAME}/settings", office.zoe).json() == PLAIN


def test_the_command_line_changes_settings_and_lists_them(office: Office) -> None:
    def run(*arguments: str, token: str = office.bob) -> Any:
        url = f"http://127.0.0.1:{office.worker.port}"
        return CliRunner().invoke(room_command, [*arguments, "--url", url], env={"RAFTCHAT_TOKEN": token})

    shown = run("set", "hall", "--title", "The Hall", "--archived").output
    assert shown.splitlines() == ["title:         The Hall", "archived:      yes", "announcements: no"]
    assert "hall  (The Hall, archived)" in run("list").output
    assert run("set", "hall", "--not-archived", token=office.yan).exit_code == 1


def test_an_archived_room_is_read_but_no_driver_writes_in_it(office: Office) -> None:
    hook, message = office.hook(office.bob), f"/rooms/hall/messages/{office.first}"
    assert office.settings(Archived=True).is_success
    entries = office.state.applied_index
    for answer in (
        office.post(office.bob, "late", "hall"),
        office.post("", "late", "hall"),
        office.post(office.yan, "late", "hall", **{"Idempotency-Key": "k"}),
        office.by_form(office.yan),
        office.ask("POST", hook, body={"text": "late"}),
        office.ask("PATCH", message, office.yan, {"Message": "late"}),
        office.ask("PUT", f"{message}/reactions/👍", office.yan),
        office.ask("PUT", f"/rooms/hall/pins/{office.first}", office.yan),
        office.ask("PUT", "/rooms/hall/topic", office.yan, {"Topic": "late"}),
    ):
        refused(answer, "room_archived")
    assert office.by_socket(office.yan) == "room_archived"
    assert office.state.applied_index == entries

    # As if a node that lags had proposed them.
    yan, before = office.account("yan"), office.ask("GET", message).json()
    edit = commands.edit_message(b"hall", office.first, yan, "yan", "late", FAST)
    office.commit(edit, react(b"hall", office.first, yan, "👍"), set_topic(b"hall", "late"))
    assert (office.ask("GET", message).json(), office.state.topics.text(b"hall")) == (before, "")

    assert office.ask("GET", "/search?q=first", office.yan).json()[0]["Post"] == before
    assert office.ask("DELETE", message, office.yan).status_code == 204, "what was said can still be erased"
    assert office.settings(Archived=False).is_success
    assert office.post(office.yan, "again", "hall").is_success


def test_only_owners_administrators_and_their_hooks_begin_an_announcement(office: Office) -> None:
    hooks = office.hook(office.bob), office.hook(office.yan)
    assert office.settings(Announcements=True).is_success
    for answer in (
        office.post(office.yan, "no", "hall"),
        office.post("", "no", "hall"),
        office.by_form(office.yan),
        office.ask("POST", hooks[1], body={"text": "no"}),
        office.ask("POST", "/rooms/hall", office.yan, {"Message": "no", "ReplyTo": None}),
    ):
        refused(answer, "announcements_only")
    assert office.by_socket(office.yan) == "announcements_only"
    news = office.post(office.bob, "news", "hall").json()["ID"]
    assert office.ask("POST", hooks[0], body={"text": "build"}).is_success
    assert office.ask("POST", "/rooms/hall", office.yan, {"Message": "reply", "ReplyTo": news}).is_success
    assert office.ask("PUT", f"/rooms/hall/messages/{news}/reactions/👍", office.yan).is_success
    assert office.texts(room="hall") == ["first", "news", "build", "reply"]
    assert office.ask("POST", "/rooms/hall", office.bob, {"Message": "more", "ReplyTo": news}).is_success
    assert [each.get("ThreadOnly") for each in office.ask("GET", "/rooms/hall").json()[-2:]] == [True, None]

    assert office.settings(NAME, office.zoe, Announcements=True).is_success
    assert office.post(office.zoe).is_success
    refused(office.post(office.yan), "announcements_only")


@pytest.mark.parametrize(("setting", "code"), [("archived", "room_archived"), ("announcements", "announcements_only")])
def test_a_worker_that_lags_posts_nothing_that_the_settings_forbid(office: Office, setting: str, code: str) -> None:
    keyed = {"Idempotency-Key": "once"}
    office.worker.call(office.worker.raft.know_keys)
    with office.socket(office.zoe, "?room=hall") as listener:
        office.wait_subscribed(1)
        for headers in ({}, keyed, None):
            office.unheard(**{setting: True})
            if headers is None:
                assert office.by_socket(office.yan) == code
            else:
                refused(office.post(office.yan, "late", "hall", **headers), code)
            assert office.state.changes.is_void(office.state.applied_index), "it reached the log"
            office.commit(ChangeSettings(**{setting: False}).command(b"hall"))
        assert office.texts(room="hall") == ["first"]
        assert office.ask("GET", "/search?q=late", office.yan).json() == []
        assert office.mine("Unread", office.zoe)["hall"] == 1
        again = office.post(office.yan, "late", "hall", **keyed).json()["ID"]
        assert json.loads(listener.recv(5))["Post"]["ID"] == again
    assert office.texts(room="hall") == ["first", "late"]


def test_a_lagging_post_that_is_refused_deletes_itself(office: Office) -> None:
    office.unheard(archived=True)
    refused(office.post(office.yan, "late", "hall"), "room_archived")
    assert office.state.changes.is_void(office.state.applied_index)


def test_a_guests_cached_permission_ends_with_the_archive(tmp_path: Path) -> None:
    with running(tmp_path, config=FAST) as worker:
        team = Team(worker)
        assert all(team.post("", "hi", "hall").is_success for _ in range(3))
        team.commit(ChangeSettings(archived=True).command(b"hall"))
        entries = team.state.applied_index
        refused(team.post("", "hi", "hall"), "room_archived")
        assert team.state.applied_index == entries


def test_only_sockets_that_ask_and_may_read_hear_of_settings_also_after_a_pause(office: Office) -> None:
    since = office.state.applied_index
    with office.socket(office.bob, "?settings=true") as asking, office.socket(office.bob) as plain:
        office.wait_subscribed(2)
        office.settings(NAME, office.zoe, Title="Layoffs")
        office.settings(Title="Hall")
        office.post(office.yan, "next", "hall")
        frame = {"RoomName": "hall", "Settings": PLAIN | {"Title": "Hall"}, "Aliases": ["Hall"]}
        assert json.loads(asking.recv(5)) == frame
        assert "Post" in json.loads(plain.recv(5))
    with office.socket(office.bob, f"?settings=true&since={since}") as resumed:
        assert frame in [json.loads(resumed.recv(5)) for _ in range(3)]


def test_a_public_room_tells_who_joined_it(office: Office) -> None:
    def people(room: str = "hall", query: str = "") -> Any:
        return office.ask("GET", f"/rooms/{room}/people{query}", office.yan).json()

    assert people(query="?limit=1&after=bob") == {"Count": 3, "Users": ["yan"]}
    assert people(NAME)["Users"] == ["yan", "zoe"]
    office.set("hall", Joined=False)
    office.commit(disable(office.account("zoe"), ADMIN))
    assert people() == {"Count": 1, "Users": ["bob"]}
    refused(office.ask("GET", f"/rooms/{NAME}/people", office.bob), "room_not_found", 404)
    refused(office.ask("GET", "/rooms/hall/people"), "login_required", 401)


def test_anybody_adds_a_colleague_to_a_public_room(office: Office) -> None:
    def add(user: str, room: str = "hall", token: str = office.bob) -> Any:
        return office.ask("PUT", f"/rooms/{room}/people/{user}", token)

    office.set("hall", Joined=False, Starred=True)
    office.commit(disable(office.account("zoe"), ADMIN))
    for user in ("nobody", "zoe"):
        refused(add(user), "account_not_found", 404)
    refused(add("yan", token=""), "login_required", 401)
    refused(add("bob", NAME), "room_not_found", 404)
    refused(add("bob", NAME, office.yan), "room_private", 403)
    assert not office.mine("Joined")["hall"]
    assert [add("yan").status_code for _ in range(2)] == [204, 204]
    assert office.mine("Joined")["hall"] is office.mine("Starred")["hall"] is True
    office.set("hall", Joined=False)
    office.commit(ChangeSettings(archived=True).command(b"hall"))
    refused(add("yan"), "room_archived", 403)


def test_adding_has_no_effect_once_the_colleague_or_the_session_is_gone(office: Office) -> None:
    office.set("hall", Joined=False)
    (bob, yan), rooms = map(office.account, ("bob", "yan")), office.state.my_rooms
    session = office.ask("GET", "/me/sessions", office.bob).json()[0]["ID"]
    for account, in_session in ((999, session), (yan, 998)):
        office.commit(set_marks([Mark(account, in_session, "hall", joined=True, added_by=bob)]))
    assert (rooms.stored(999, b"hall"), rooms.record(yan, b"hall").joined) == (None, False)


def test_a_direct_room_is_closed_for_one_person_until_its_next_message(office: Office) -> None:
    room = office.ask("POST", "/direct", office.zoe, {"Users": ["yan"]}).json()["Name"]

    def is_closed(token: str) -> bool:
        return any(each.get("Closed") for each in office.ask("GET", "/me/rooms", token).json())

    office.post(office.zoe, "hello", room)
    office.set(room, Joined=False)
    assert (is_closed(office.yan), is_closed(office.zoe)) == (True, False)
    office.post(office.zoe, "again", room)
    assert not is_closed(office.yan)


def test_a_room_is_new_to_the_others_until_they_decide_or_it_ages(
    office: Office, monkeypatch: pytest.MonkeyPatch
) -> None:
    def new() -> list[str]:
        return [room["Name"] for room in office.ask("GET", "/me/rooms", office.yan).json() if room.get("New")]

    office.set("hall", Starred=True)
    office.create("created", office.zoe), office.post(office.zoe, "hi", "posted"), office.create("own", office.yan)
    assert new() == ["created", "posted"]
    office.set("created", Joined=False)
    assert new() == ["posted"]
    monkeypatch.setattr(views, "NEW_DAYS", -1)
    assert new() == []


def test_a_direct_room_with_oneself_holds_notes(office: Office) -> None:
    notes = office.ask("POST", "/direct", office.yan, {"Users": ["yan"]}).json()
    assert notes == office.ask("POST", "/direct", office.yan, {"Users": ["YAN"]}).json()
    assert notes["Direct"] == ["yan"]
    assert office.post(office.yan, "milk", notes["Name"]).is_success
    assert (office.texts(office.yan, notes["Name"]), office.texts(office.bob, notes["Name"])) == (["milk"], [])
    assert office.ask("GET", "/me/rooms?prefix=dm-", office.yan).json()[0]["Notes"] is True
    refused(office.settings(notes["Name"], Title="x"), "room_direct")

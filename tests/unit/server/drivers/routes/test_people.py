"""Profiles, the list of people, leavers and spammers, over REST and sockets on one worker."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest

from raftchat.chat.accounts import account_commands
from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By, Role
from raftchat.chat.accounts.profiles import set_profile
from raftchat.chat.state import ChatState
from raftchat.server.core.views import directory
from raftchat.server.core.views.directory import Directory
from raftchat.server.jobs import purging
from tests.support.rest import problem
from tests.support.server.people import FAST
from tests.support.server.team import NAME, Team
from tests.support.server.worker import running
from tests.support.waiting import wait_for


class Office(Team):
    """Bob is the administrator."""

    def profile(self, token: str, **texts: str) -> Any:
        return self.ask("PUT", "/me/profile", token, texts)

    def people(self, token: str, contains: str = "") -> dict[str, dict[str, Any]]:
        return {each["User"]: each for each in self.ask("GET", f"/me/people?contains={contains}", token).json()}

    def hook(self, token: str, room: str, label: str) -> tuple[int, str]:
        made = self.ask("POST", f"/rooms/{room}/hooks", token, {"Label": label}).json()
        return made["ID"], made["URL"][made["URL"].index("/hooks/") :]

    def tick(self) -> None:
        self.worker.call(Directory.of(self.worker.server._services).tick)


@pytest.fixture
def office(tmp_path: Path) -> Iterator[Office]:
    with running(tmp_path, config=FAST) as worker:
        office = Office(worker)
        office.commit(account_commands.set_role(office.account("bob"), Role.ADMIN, By(LOCAL_ADMIN, "")))
        yield office
        assert ChatState.decode(encoded := office.worker.call(office.state.encode)).encode() == encoded


def test_people_are_shown_and_found_by_their_profile_and_the_address_stays_private(office: Office) -> None:
    assert office.profile(office.zoe, DisplayName="Zoë Adams", Title="Cook", Email="own@example.org").status_code == 200
    assert "Email" not in office.profile(office.zoe, Status="🌴 Away").json()
    assert office.ask("PUT", "/me/settings", office.zoe, {"TimeZone": "Asia/Calcutta"}).status_code == 200
    assert office.ask("PUT", "/users/zoe/profile", office.bob, {"Email": "zoe@example.org"}).status_code == 200
    zoe = {"ID": office.account("zoe"), "User": "zoe", "Role": "member", "DisplayName": "Zoë Adams", "Title": "Cook"}
    zoe |= {"Status": "🌴 Away", "TimeZone": "Asia/Calcutta"}
    assert office.people(office.yan, "oe%20ADA") == office.people(office.yan, "cook") == {"zoe": zoe}
    for token in (office.zoe, office.bob):
        assert office.people(token)["zoe"] == zoe | {"Email": "zoe@example.org"}
    everybody = office.ask("GET", "/team/people", office.bob)
    assert (everybody.json()["People"][0], everybody.headers["content-encoding"]) == (zoe, "gzip")
    assert office.post(office.zoe, "soup", "hall").status_code == 201

    def found(query: str, token: str = office.yan) -> list[str]:
        return [each["Post"]["User"] for each in office.ask("GET", f"/search?q=in:hall {query}", token).json()]

    office.profile(office.yan, DisplayName="zoe")
    office.post(office.yan, "soup", "hall")
    assert found('from:"zoe adams"') == found("from:Adams") == found("from:zoe") == ["zoe"]
    assert found("from:Adams", "") == [], "a guest learns no display name"

    problem(office.profile(office.zoe, DisplayName="a\u202eb"), 422, "profile_character", retryable=False)
    problem(office.profile(office.zoe, Title="x" * 101), 422, "profile_too_long", retryable=False)
    zone = office.ask("PUT", "/me/settings", office.zoe, {"TimeZone": "Mars/Base"})
    problem(zone, 422, "time_zone_unknown", retryable=False)
    problem(office.ask("PUT", "/users/zoe/profile", office.yan, {"Title": "x"}), 403, "admin_only", retryable=False)
    limited = office.ask("POST", "/me/tokens", office.zoe, {"Rooms": ["hall"]}).json()["Token"]
    for method, path in (("GET", "/team/people"), ("PUT", "/me/profile"), ("PUT", "/me/settings")):
        problem(office.ask(method, path, limited, {}), 403, "room_forbidden", retryable=False)


def test_a_socket_gets_only_the_rows_that_changed_and_both_namesakes_are_marked(office: Office) -> None:
    office.profile(office.zoe, DisplayName="Zoe Adams")
    limited = office.ask("POST", "/me/tokens", office.zoe, {"Rooms": ["hall"]}).json()["Token"]

    def version() -> str:
        return str(office.ask("GET", "/team/people", office.bob).json()["Version"])

    with (
        office.socket(office.bob, "?people=true") as socket,
        office.socket("", "?people=true") as guest,
        office.socket(limited, "?people=true&room=hall") as narrow,
    ):

        def changed() -> dict[str, bool]:
            office.tick()
            frame = json.loads(socket.recv(5))["People"]
            assert frame["Version"] == version()
            return {each["User"]: "Ambiguous" in each for each in frame["Changed"]} | dict.fromkeys(
                frame["Removed"], False
            )

        assert json.loads(socket.recv(5))["People"]["Version"] == version()
        office.profile(office.yan, DisplayName="ZOE АDAMS")
        assert changed() == {"yan": True, "zoe": True}
        office.hook(office.zoe, NAME, "Grafana")
        office.profile(office.yan, DisplayName="Grafana")
        assert changed() == {"yan": False, "zoe": False}, "a private room's hook stays secret"
        office.hook(office.zoe, "hall", "Grafana")
        assert changed() == {"yan": True}
        office.ask("DELETE", "/users/yan", office.bob)
        assert changed() == {"yan": False}
        office.post(office.zoe, "the first frame", "hall")
        assert "Post" in json.loads(guest.recv(5))
        assert "Post" in json.loads(narrow.recv(5))


def test_a_change_of_one_person_renders_only_their_row(office: Office, monkeypatch: pytest.MonkeyPatch) -> None:
    office.profile(office.zoe, DisplayName="Zoe Adams")
    monkeypatch.setattr(directory, "row_of", rendering := Mock(wraps=directory.row_of))
    for command in (
        set_profile(yan := office.account("yan"), status="away"),
        set_profile(yan, display_name="Yan Li"),
        account_commands.disable(yan, By(LOCAL_ADMIN, "")),
    ):
        office.commit(command)
        assert len(office.ask("GET", "/team/people", office.bob).json()["People"]) == 3
    assert [call.args[1].name for call in rendering.call_args_list] == ["yan"] * 3


def test_with_more_accounts_than_are_listed_all_display_names_are_ambiguous_until_one_is_deleted(
    office: Office, monkeypatch: pytest.MonkeyPatch
) -> None:
    def listed() -> dict[str, bool]:
        return {
            row["User"]: "Ambiguous" in row for row in office.ask("GET", "/team/people", office.bob).json()["People"]
        }

    monkeypatch.setattr(directory, "LISTED_MAX", 3)
    office.profile(office.zoe, DisplayName="Zoe Adams")
    assert listed() == {"zoe": False, "yan": False, "bob": False}
    office.commit(account_commands.register("eve", "hash"))
    assert listed() == {"zoe": True, "yan": False, "bob": False}
    office.ask("DELETE", "/users/yan", office.bob)
    assert list(listed().items()) == [("zoe", False), ("bob", False), ("eve", False)]


def test_a_leaver_gets_no_direct_messages_and_an_administrator_takes_over_the_hooks(office: Office) -> None:
    pair, group = (
        office.ask("POST", "/direct", office.yan, {"Users": u}).json()["Name"] for u in (["zoe"], ["zoe", "bob"])
    )
    (public, path), (private, _) = office.hook(office.zoe, "hall", "CI"), office.hook(office.zoe, NAME, "Alerts")
    assert office.post(office.yan, "before", pair).status_code == 201
    office.ask("POST", "/users/zoe/disable", office.bob)
    problem(office.post(office.yan, "after", pair), 403, "recipient_disabled", retryable=False)
    assert (office.texts(office.yan, pair), office.post(office.yan, "after", group).status_code) == (["before"], 201)
    assert "zoe" not in office.people(office.yan)
    assert office.ask("GET", "/team/people", office.yan).json()["People"][0]["Disabled"] is True

    listed = office.ask("GET", "/users/zoe/hooks", office.bob).json()
    assert [(each["ID"], each["MayTake"]) for each in listed] == [(public, True), (private, False)]
    assert office.ask("POST", path, "", {"text": "built"}).status_code == 403
    problem(office.ask("POST", f"/users/zoe/hooks/{public}/take-over", office.yan), 403, "admin_only", retryable=False)
    problem(
        office.ask("POST", f"/users/zoe/hooks/{private}/take-over", office.bob), 403, "room_private", retryable=False
    )
    for _ in range(2):
        assert office.ask("POST", f"/users/zoe/hooks/{public}/take-over", office.bob).status_code == 204
    office.ask("DELETE", "/users/zoe", office.bob)
    assert office.ask("POST", path, "", {"text": "built"}).status_code == 200


def test_one_act_deletes_all_of_a_spammers_messages_and_nobody_elses(
    office: Office, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("raftchat.server.jobs.message_walk._BATCH", 4)
    monkeypatch.setattr(purging, "_POLL_S", 0.01)
    office.say("hall", *["spam"] * 9, user="yan")
    office.say("hall", "by another", user="yán")
    edited = office.post(office.yan, "harmless").json()["ID"]
    office.ask("PATCH", f"/rooms/{NAME}/messages/{edited}", office.yan, {"Message": "spam"})
    office.ask("POST", office.hook(office.yan, "hall", "Offers")[1], "", {"text": "spam"})
    office.ask("POST", office.hook(office.zoe, "hall", "CI")[1], "", {"text": "built"})
    office.post(office.zoe, "kept", "hall")

    problem(office.ask("DELETE", "/users/yan/messages", office.zoe), 403, "admin_only", retryable=False)
    problem(office.ask("DELETE", "/users/bob/messages", office.bob), 409, "last_admin", retryable=False)
    assert office.ask("DELETE", "/users/yan/messages", office.bob).status_code == 204
    assert office.ask("GET", "/me", office.yan).status_code == 401
    assert ChatState.decode(office.worker.call(office.state.encode)).purges.is_purging(office.account("yan"))
    wait_for("deleted", lambda: "DeletingMessages" not in office.ask("GET", "/users/yan", office.bob).json())
    assert sorted(office.texts(office.zoe, "hall")) == ["built", "by another", "kept"]
    assert len(office.texts(office.zoe)) == 1

"""A room's present and former titles as its addresses: where they work, who learns of them, and who may take them."""

from __future__ import annotations

import json
from typing import Any

import httpx2
import pytest

from raftchat.chat import commands
from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.rooms import access_commands, my_rooms
from raftchat.chat.rooms.aliases import ALIASES_MAX, address
from raftchat.chat.rooms.settings import ChangeSettings
from raftchat.chat.rooms.trash import TrashRoom
from raftchat.chat.team.commands import set_closed
from tests.support.bots import make_bot
from tests.support.server.mcp import request
from tests.support.server.team import ADMIN, NAME, TEXT
from tests.support.server.upgrades import before_upgrade
from tests.support.server.waits import Wait, during
from tests.unit.server.social_team import People
from tests.unit.server.social_team import team as team


@pytest.fixture
def office(team: People) -> People:
    """bob is an administrator. The room `hall` was "Project Apollo", and is "Sales / EMEA"."""
    team.commit(accounts.set_role(team.account("bob"), accounts.Role.ADMIN, ADMIN))
    for text in ("Project Apollo", "Sales / EMEA"):
        retitle(team, text).raise_for_status()
    return team


def retitle(team: People, text: str, room: str = "hall", token: str = "") -> httpx2.Response:
    return team.ask("PUT", f"/rooms/{room}/settings", token or team.bob, {"Title": text})


def titled(text: str, room: str) -> commands.Command:
    return ChangeSettings.of({"Title": text}).command(room.encode())


def code(answer: httpx2.Response) -> tuple[int, str]:
    return answer.status_code, answer.json()["code"]


def call_tool(team: People, token: str, name: str, **arguments: Any) -> dict[str, Any]:
    answer = team.ask("POST", "/mcp", token, request("tools/call", name=name, arguments=arguments)).json()
    assert "result" in answer, answer
    return answer["result"]


@pytest.mark.parametrize(
    ("title", "expected"),
    [("#Sales / EMEA ", "sales-emea"), ("GROẞE Straße", "groẞe-strasse"), ("Ｑ３ É", "q3-é"), ("@bob", ""), ("..", "")],
)
def test_address_ignores_case_width_and_separators(title, expected):
    assert address(title) == expected


# Where they work


@pytest.mark.parametrize("name", ["Project%20Apollo", "project-apollo", "%23sales-emea", "SALES%20EMEA"])
def test_title_in_a_post_or_read_reaches_its_room_and_creates_no_new_one(office, name):
    ids = [office.post(office.yan, f"n{n}", name).raise_for_status().json()["ID"] for n in range(3)]
    reply = office.ask("POST", f"/rooms/{name}", office.yan, {"Message": "re", "ReplyTo": ids[0]})
    assert reply.status_code == 201
    assert office.texts(office.zoe, name) == office.texts(office.zoe, "hall") == ["hello", "n0", "n1", "n2", "re"]
    assert office.ask("GET", f"/rooms/{name}/messages/{ids[0]}", office.zoe).json()["Message"] == "n0"
    assert office.topic(office.yan, name, "plans").is_success
    record = office.set(name, Starred=True).json()
    assert (record["Name"], record["Topic"]) == ("hall", "plans")
    assert record["Aliases"] == ["Project Apollo", "Sales / EMEA"]
    assert office.ask("GET", "/rooms").json() == ["hall"]


def test_token_and_hook_created_by_a_title_still_work_after_the_title_changes(office):
    made = office.ask("POST", "/me/tokens", office.yan, {"Rooms": ["sales-emea", "hall"]}).json()
    hook = httpx2.URL(office.ask("POST", "/rooms/sales-emea/hooks", office.yan, {}).json()["URL"]).path
    retitle(office, "Growth", "sales-emea").raise_for_status()
    assert made["Rooms"] == ["hall"]
    assert [office.post(made["Token"], "t", name).status_code for name in ("hall", "sales-emea", "growth")] == [201] * 3
    assert office.ask("POST", hook, body={"text": "h", "channel": "#project-apollo"}).is_success
    assert office.texts(made["Token"], "Growth") == ["hello", "t", "t", "t", "h"]


def test_socket_watches_posts_and_marks_by_a_title_and_hears_of_new_ones(office):
    with office.socket(office.yan, "?room=project-apollo&settings=true") as socket:
        socket.send(json.dumps({"RoomName": "Sales EMEA", "Message": "by socket"}))
        assert json.loads(socket.recv(timeout=20))["RoomName"] == "hall"
        retitle(office, "Growth")
        assert office.told(socket, "Aliases") == [["Project Apollo", "Sales / EMEA", "Growth"]]


def test_socket_that_logs_in_by_a_frame_watches_a_private_room_by_its_title(office):
    retitle(office, "Board", NAME, office.zoe).raise_for_status()
    token = office.ask("POST", "/me/tokens", office.yan, {"Rooms": ["board"]}).json()["Token"]
    with office.socket(query="?room=board&login=true") as socket:
        socket.send(json.dumps({"Token": token}))
        office.wait_subscribed(1)
        office.post(office.zoe, "secret").raise_for_status()
        assert [post["Message"] for post in office.told(socket, "Post")] == ["secret"]


def test_slack_bot_posts_by_a_title_and_cannot_create_a_channel_with_it(office):
    bot = make_bot(office.worker.client, token=office.bob)
    posted = office.ask("POST", "/slack/api/chat.postMessage", bot.token, {"channel": "#project-apollo", "text": "hi"})
    created = office.ask("POST", "/slack/api/conversations.create", bot.token, {"name": "project-apollo"})
    assert (posted.json()["ok"], created.json()["error"]) == (True, "name_taken")
    assert office.texts(room="hall") == ["hello", "hi"]


def test_search_finds_by_a_title_and_names_an_unknown_room_or_person_on_request(office):
    def search(query: str) -> Any:
        answer = office.worker.client.get(
            "/search", params={"q": query, "check_names": "true"}, headers={"Authorization": f"Bearer {office.bob}"}
        )
        return len(answer.json()) if answer.is_success else answer.json()["detail"]

    assert [search(each) for each in ('in:"project apollo"', "in:#sales-emea", "from:guest")] == [1, 1, 1]
    assert [search(each) for each in ("in:HALL nothing", "from:zoe", "-in:nowhere nothing")] == [0, 0, 0]
    assert [search("in:nowhere"), search(f"in:{NAME}")] == ["No room is called nowhere.", f"No room is called {NAME}."]
    assert search("from:nobody") == "Nobody is called nobody."
    assert office.ask("GET", "/search?q=in:nowhere", office.bob).json() == []


def test_assistant_posts_by_a_title_and_learns_of_an_unknown_room(office):
    token = office.ask("POST", "/me/tokens", office.yan, {}).json()["Token"]
    assert not call_tool(office, token, "post", RoomName="#Project Apollo", Message="hi").get("isError")
    assert office.texts(room="hall") == ["hello", "hi"]
    assert "No room is called nowhere" in call_tool(office, token, "search", Query="in:nowhere")["content"][0]["text"]


def test_default_rooms_and_invites_take_titles(office):
    chosen = office.ask("PUT", "/team/default-rooms", office.bob, {"Rooms": ["project-apollo"]})
    invite = office.ask("POST", "/invites", office.bob, {"Rooms": ["project-apollo"]})
    assert chosen.json()["Rooms"] == invite.json()["Rooms"] == ["hall"]


def test_lagging_worker_catches_up_before_it_resolves_an_unknown_room_name(office):
    with during(office.worker, Wait.READ_ROUND, titled("Growth", "hall")):
        assert office.ask("GET", "/rooms/growth/settings", office.yan).json()["Title"] == "Growth"
    with during(office.worker, Wait.READ_ROUND, titled("Profit", "hall")):
        assert office.post(office.yan, "late", "profit").status_code == 201
    assert office.texts(room="hall") == ["hello", "late"]


# Who may take them


def test_taken_name_or_title_is_refused_with_the_remedy(office):
    office.say("Other", "x")
    former = office.create("project apollo", office.yan)
    assert code(former) == code(office.put(office.yan, "project-apollo")) == (409, "name_is_title")
    assert "DELETE /rooms/hall/aliases/project-apollo" in former.json()["detail"]
    for text in ("PROJECT-APOLLO", "sales emea", "Hall", NAME):
        assert code(retitle(office, text, "Other")) == (409, "title_taken")
    assert code(retitle(office, "other")) == (409, "title_taken")
    assert retitle(office, "project apollo").is_success
    assert office.state.aliases.of(b"hall") == ["Sales / EMEA", "project apollo"]


def test_manager_frees_a_former_title_which_then_leads_to_its_new_room(office):
    def free(title: str, token: str) -> httpx2.Response:
        return office.ask("DELETE", f"/rooms/hall/aliases/{title}", token)

    assert [office.post(office.yan, "old", "project-apollo").status_code for _ in range(2)] == [201, 201]
    assert free("project-apollo", office.yan).status_code == 403
    assert code(free("sales-emea", office.bob)) == (409, "title_in_use")
    assert [free("Project%20Apollo", office.bob).status_code for _ in range(2)] == [204, 204]
    assert office.create("project-apollo", office.yan).status_code == 201
    office.post(office.yan, "new", "project-apollo").raise_for_status()
    assert (office.texts(room="hall")[-1], office.texts(room="project-apollo")) == ("old", ["new"])


def test_log_refuses_a_new_room_whose_name_has_just_become_a_title(office):
    with during(office.worker, Wait.COMMIT, titled("Growth", "hall")):
        assert code(office.post(office.yan, "crossing", "growth")) == (404, "room_not_found")
    zoe = ADMIN._replace(account=office.account("zoe"))
    office.commit(my_rooms.create_room(b"growth"), access_commands.make_private(b"GROWTH", zoe))
    assert not any(map(office.state.is_listed, (b"growth", b"GROWTH")))


def test_log_refuses_a_title_that_has_just_become_a_rooms_name(office):
    with during(office.worker, Wait.COMMIT, my_rooms.create_room(b"growth")):
        assert code(retitle(office, "Growth")) == (409, "title_taken")
    assert office.state.room_settings.get(b"hall").title == "Sales / EMEA"


def test_room_keeps_a_limited_number_of_titles(office):
    office.commit(*(titled(f"t{n}", "hall") for n in range(ALIASES_MAX - 2)))
    assert code(retitle(office, "One more")) == (409, "too_many_titles")
    assert retitle(office, "Project Apollo").is_success


def test_titles_stay_reserved_in_the_trash_and_end_with_their_room(office):
    office.commit(TrashRoom(0).command(b"hall"))
    assert code(office.post(office.yan, "x", "project-apollo"))[1] == "room_in_trash"
    assert code(office.create("project-apollo", office.yan)) == (409, "name_is_title")
    office.commit(commands.remove_room(b"hall"))
    assert office.create("project-apollo", office.yan).status_code == 201


# Who learns of them


def test_title_of_a_private_room_resolves_only_for_its_members(office):
    retitle(office, "Layoffs", NAME, office.zoe).raise_for_status()
    assert office.texts(office.yan, "layoffs") == [TEXT]
    for path in ("/rooms/{}", "/rooms/{}/settings", "/rooms/{}/members", "/me/rooms/{}", "/search?q=in:{}"):
        seen, unknown = (office.ask("GET", path.format(name), office.bob) for name in ("layoffs", "nowhere"))
        assert (seen.status_code, seen.text) == (unknown.status_code, unknown.text.replace("nowhere", "layoffs"))
    refused = [
        office.post(office.bob, "x", "layoffs"),
        office.create("layoffs", office.bob),
        retitle(office, "Layoffs"),
    ]
    assert [each.status_code for each in refused] == [404, 409, 409]
    assert not any(NAME in each.text for each in refused)
    assert "Layoffs" not in office.ask("GET", "/rooms?all=true&details=true", office.bob).text
    assert office.ask("DELETE", f"/rooms/{NAME}/aliases/layoffs", office.bob).status_code == 404


def test_external_owner_learns_of_no_other_room_by_a_title(office):
    office.commit(
        set_closed(ADMIN, closed=True), accounts.set_role(office.account("zoe"), accounts.Role.EXTERNAL, ADMIN)
    )
    assert office.post(office.zoe, "x", "project-apollo").text == office.post(office.zoe, "x", "nowhere").text
    assert retitle(office, "Project Apollo", NAME, office.zoe).is_success
    assert office.state.aliases.room_titled("Project Apollo") == b"hall"


# The upgrade


def test_upgrade_makes_no_alias_of_a_title_that_another_active_room_has(team):
    titles = {"a": "Design", "b": "Team", "c": "team", "d": "Ops", "e": "Ops", "f": "Only Mine", "DESIGN": ""}
    with before_upgrade(team.worker, 6):
        for room in titles:
            team.say(room, "x")
        team.commit(*(titled(text, room) for room, text in titles.items()))
        team.commit(ChangeSettings.of({"Archived": True}).command(b"d"))
        assert not team.state.aliases
    assert {room: own for room in titles if (own := team.state.aliases.of(room.encode()))} == {
        "e": ["Ops"],
        "f": ["Only Mine"],
    }
    assert code(team.post(team.yan, "x", "team"))[1] == "room_lookalike"

    team.commit(accounts.set_role(team.account("bob"), accounts.Role.ADMIN, ADMIN))
    assert retitle(team, "Crew", "c").is_success
    assert retitle(team, "Team", "b").is_success
    assert team.state.aliases.room_titled("team") == b"b"

"""A socket with `focus=true` gets its account's rooms and what its client shows, live and after a resume."""

from __future__ import annotations

import json
from contextlib import ExitStack

import pytest

from raftchat.chat.commands import KIND_POST, Command
from raftchat.chat.messages.message import encode_post
from raftchat.server.drivers.websocket import claims
from tests.support.server.team import NAME
from tests.unit.server.social_team import team

__all__ = ["team"]

FLAGS = "?focus=true&compact=true&conversation=true&presence=true&me=true"


@pytest.fixture
def yan(team):
    """Has joined `hall` from the start, left `left`, and never joined `later`."""
    team.say("left", "hello")
    team.set("left", Joined=False)
    team.say("later", "hello")
    with team.socket(team.yan, FLAGS) as socket:
        assert team.told(socket, "Hello")[0]["Focus"] is True
        yield socket


def texts(team, socket):
    return [post["Message"] for post in team.told(socket, "Post")]


def write(team, room, text, **more):
    return team.ask("POST", f"/rooms/{room}", team.zoe, {"Message": text, **more}).json()["ID"]


def talk_everywhere(team):
    for room in ("hall", "left", NAME, "later", "hall"):
        write(team, room, room)


def show(socket, *rooms, people=()):
    socket.send(json.dumps({"Show": {"Rooms": rooms, "People": people}}))


def test_it_gets_joined_starred_and_private_rooms_and_follows_their_changes(team, yan):
    talk_everywhere(team)
    assert texts(team, yan) == ["hall", NAME, "hall"]
    team.set("hall", Joined=False)
    team.set("left", Joined=True)
    team.set("later", Starred=True)
    team.take_out("yan")
    talk_everywhere(team)
    assert texts(team, yan) == ["left", "later"]


def test_one_slice_keeps_its_order_across_public_and_private_rooms(team, yan):
    def post():
        for room in ("hall", NAME, "later", "hall", NAME):
            team.worker.raft.append(team.worker.server._services.pack(16, room.encode(), b'"User":"a","Message":"b"'))
        team.worker.raft.commit()

    team.worker.call(post)
    assert team.told(yan, "RoomName") == ["hall", NAME, "hall", NAME]


def test_a_shown_room_comes_for_as_long_as_it_is_shown_unless_it_is_hidden(team, yan):
    team.put(team.bob, "secret")
    show(yan, "hall", "later", "secret", "nowhere")
    assert team.told(yan, "Missed") == [{"Rooms": ["later"], "AsOf": team.state.applied_index}]
    team.post(team.bob, room="secret")
    talk_everywhere(team)
    assert texts(team, yan) == ["hall", NAME, "later", "hall"]
    show(yan, "left")
    assert [room["Name"] for room in team.told(yan, "MyRoom")] == ["left"]
    talk_everywhere(team)
    assert texts(team, yan) == ["hall", "left", NAME, "hall"]


@pytest.mark.parametrize("how", ["mention", "edit", "thread"])
@pytest.mark.parametrize("resumes", [False, True])
def test_a_message_for_the_account_brings_its_room(team, yan, how, resumes):
    root, since = write(team, "later", "root"), team.state.applied_index
    write(team, "later", '"Mentions":["yan"] is only text, and @all is for those who joined')
    if how == "thread":
        team.ask("PUT", f"/me/threads/later/{root}", team.yan, {"Following": True})
        write(team, "later", "for you", ReplyTo=root, ThreadOnly=True)
    elif how == "edit":
        team.ask("PATCH", f"/rooms/later/messages/{root}", team.zoe, {"Message": "@yan"})
    else:
        write(team, "later", "@yan")
    write(team, "left", "never")
    write(team, "later", "afterwards")
    with team.socket(team.yan, f"{FLAGS}&since={since}") as resumed:
        if resumes:
            team.wait_subscribed(2)
        got = texts(team, resumed if resumes else yan)
    assert got == [*{"mention": ["@yan"], "edit": [], "thread": ["for you"]}[how], "afterwards"]
    listed = {room["Name"]: room.get("Invited") for room in team.ask("GET", "/me/rooms", team.yan).json()}
    assert (listed["later"], listed["hall"]) == (None if how == "thread" else True, None)


def test_a_resume_brings_the_changes_of_the_rooms_that_its_url_shows(team, yan):
    ids, since = {room: write(team, room, "x") for room in ("later", "left")}, team.state.applied_index
    for room, number in ids.items():
        team.ask("DELETE", f"/rooms/{room}/messages/{number}", team.zoe)
    with team.socket(team.yan, f"{FLAGS}&since={since}&show=later&show=no+valid%00name") as resumed:
        team.wait_subscribed(2)
        assert [deleted["ID"] for deleted in team.told(resumed, "Deleted")] == [ids["later"]]
        show(resumed, "later", "left")
        assert [missed["Rooms"] for missed in team.told(resumed, "Missed")] == [["left"]]


def test_a_scheduled_message_brings_its_writer_the_room_that_they_have_left(team, yan):
    team.commit(Command(KIND_POST, b"left", encode_post("yan", "as planned", {"Scheduled": 1})))
    write(team, "left", "an answer")
    assert texts(team, yan) == ["as planned", "an answer"]


def test_everybody_hears_the_first_message_of_a_new_room(team, yan):
    team.say("new", "first")
    team.told(yan, "Hello")
    with team.socket(team.yan, f"{FLAGS}&since={team.state.applied_index - 1}") as resumed:
        team.wait_subscribed(2)
        team.say("newer", "first of another")
        team.say("new", "second")
        assert texts(team, resumed) == ["first", "first of another"]


def test_reactions_come_only_of_its_rooms(team, yan):
    for room in ("later", "hall"):
        team.ask("PUT", f"/rooms/{room}/messages/{(last := write(team, room, 'x'))}/reactions/👍", team.zoe)
    write(team, "hall", "Held reactions go ahead of this.")
    assert [reacted["ID"] for reacted in team.told(yan, "Reacted")] == [last]


def test_presence_and_typing_come_only_of_what_is_shown(team, yan):
    with ExitStack() as stack:
        zoe, bob = (stack.enter_context(team.socket(token, "?presence=true")) for token in (team.zoe, team.bob))
        team.wait_subscribed(3)
        team.wait(2)
        assert team.told(yan, "Present") == []
        show(yan, NAME, people=["zoe", "nobody"])
        assert team.told(yan, "Present") == [{"Online": ["zoe"], "Offline": ["nobody"]}]
        for socket, room in ((zoe, NAME), (bob, "hall")):
            socket.send(json.dumps({"Typing": {"RoomName": room}}))
            assert len(team.told(socket, "Typing")) >= 1
        assert team.told(yan, "Typing") == [{"RoomName": NAME, "User": "zoe"}]
    team.wait_subscribed(1)
    team.wait(8)
    assert team.told(yan, "Present") == [{"Online": [], "Offline": ["zoe"]}]


def test_a_show_may_leave_out_a_list_and_spell_a_name_in_any_case(team, yan):
    yan.send(json.dumps({"Show": {"People": ["YAN"]}}))
    team.wait(2)
    assert "yan" in [name for lists in team.told(yan, "Present") for name in lists["Online"]]
    yan.send(json.dumps({"Show": {"Rooms": "hall"}}))
    assert "flag of /ws" in json.loads(yan.recv(timeout=20))["Error"]["detail"]


def test_a_guest_gets_everything_until_it_logs_in_and_a_closed_socket_leaves_nothing(team, yan):
    with team.socket("", FLAGS) as socket:
        show(socket, "hall", people=["yan"])
        assert team.told(socket, "Present") == []
        talk_everywhere(team)
        assert texts(team, socket) == ["hall", "left", "later", "hall"]
        socket.send(json.dumps({"Token": team.yan}))
        assert team.told(socket, "Login")
        talk_everywhere(team)
        assert texts(team, socket) == ["hall", NAME, "hall"]
    yan.close()
    team.wait_subscribed(0)
    services = team.worker.server._services
    kept = team.worker.call(lambda: [*vars(services.focuses).values(), services.hub._narrow])
    assert not any(each for each in kept if isinstance(each, list | dict))


def test_of_an_accounts_sockets_one_wins_each_claim(team):
    ids = [write(team, NAME, "@all") for _ in range(3)]
    team.signal("claim", team.account("yan"), ids[0], "of another worker")
    with ExitStack() as stack:
        tokens = team.yan, team.yan, team.bob, ""
        sockets = [stack.enter_context(team.socket(token, f"?claims=true&room={NAME}")) for token in tokens]
        for socket in sockets:
            assert json.loads(socket.recv(timeout=20))["Hello"]["Claims"] is True
            for number in ids:
                socket.send(json.dumps({"Claim": {"RoomName": NAME, "ID": number, "IfMeant": True}}))
        first, second, bob, guest = (
            [json.loads(socket.recv(timeout=20))["Claimed"]["Notify"] for _ in ids] for socket in sockets
        )
    assert [one + other for one, other in zip(first, second, strict=True)] == [0, 1, 1]
    assert (bob, guest) == ([False] * 3, [None] * 3)
    claim = {"RoomName": NAME, "ID": ids[1]}
    assert team.ask("POST", "/me/notifications", team.yan, claim).json() == {"Show": False}


def test_one_socket_cannot_take_the_places_of_other_claims(team, monkeypatch):
    monkeypatch.setattr(claims, "_WAITING_MAX", 20)
    monkeypatch.setattr(claims, "_GATHER_S", 1)
    claim = json.dumps({"Claim": {"RoomName": NAME, "ID": write(team, NAME, "@all")}})
    with team.socket(team.zoe, "?claims=true") as flood, team.socket(team.yan, "?claims=true") as other:
        for socket, count in ((flood, 100), (other, 1)):
            socket.recv(timeout=20)
            for _ in range(count):
                socket.send(claim)
            answer = json.loads(socket.recv(timeout=20))["Claimed"]["Notify"]
        for _ in range(99):  # With unread frames, closing would wait for its timeout.
            flood.recv(timeout=20)
    assert answer is True

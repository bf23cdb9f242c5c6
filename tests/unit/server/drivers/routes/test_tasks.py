"""Tasks over REST and sockets, on one worker."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from unittest.mock import patch

import pytest
from websockets.sync.client import ClientConnection

from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.accounts.externals import AddToRoom, RemoveFromRoom
from raftchat.chat.accounts.names import guards
from raftchat.chat.cluster.health import CreateSender
from raftchat.chat.commands import KIND_POST, Command
from raftchat.chat.messages.message import encode_post
from raftchat.chat.rooms.access_commands import remove_member
from raftchat.chat.rooms.settings import ChangeSettings
from raftchat.chat.rooms.trash import RestoreRoom, TrashRoom
from raftchat.chat.tasks.commands import SetTask
from raftchat.chat.team.commands import set_closed
from raftchat.server.core.feeds import tasks as feed
from raftchat.server.core.views.tasks import COUNT_MAX, count_own
from tests.support.rest import problem
from tests.support.server.people import FAST, member
from tests.support.server.tasks import ROOM, Helpdesk, running_helpdesk
from tests.support.server.team import ADMIN, NAME
from tests.support.server.waits import Wait, during
from tests.support.server.worker import running

OPEN, DONE = {"State": "open"}, {"State": "done"}


@pytest.fixture
def desk(tmp_path: Path) -> Iterator[Helpdesk]:
    with running_helpdesk(tmp_path) as desk:
        yield desk


def next_with(socket: ClientConnection, field: str) -> dict[str, Any]:
    while field not in (frame := json.loads(socket.recv(10))):
        pass
    return frame


def test_a_task_is_served_with_its_message_and_moves_between_the_lists(desk: Helpdesk) -> None:
    before, id, after = (desk.write(desk.zoe, '},{"ID":1,"PostedAt"', "hall") for _ in range(3))
    assert desk.marks("hall") == {}, "the page is cached now"
    assert desk.task(desk.bob, id, "hall").json() == OPEN | {"By": "bob"}
    assert desk.task(desk.bob, id, "hall", Assignee="yan").json() == OPEN | {"Assignee": "yan", "By": "bob"}
    assert desk.marks("hall") == {id: OPEN | {"Assignee": "yan", "By": "bob"}}
    assert [desk.lists(each) for each in (desk.yan, desk.zoe, desk.bob)] == [([id], []), ([], [id]), ([], [id])]
    assert (desk.in_room("hall"), desk.open_count("hall")) == ([id], 1)

    entries = desk.state.applied_index
    assert desk.task(desk.bob, id, "hall", Assignee="yan", **OPEN).is_success
    assert desk.ask("DELETE", f"/rooms/hall/messages/{after}/task", desk.bob).status_code == 204
    assert desk.state.applied_index == entries, "a repeat writes nothing"

    assert desk.task(desk.yan, id, "hall", **DONE).json() == DONE | {"Assignee": "yan", "By": "bob"}
    assert (desk.lists(desk.yan), desk.in_room("hall"), desk.open_count("hall")) == (([], []), [], None)
    assert (desk.lists(desk.yan, "done"), desk.in_room("hall", "done")) == (([id], []), [id])

    for each in (before, after):
        desk.task(desk.zoe, each, "hall")
    assert desk.ask("DELETE", f"/rooms/hall/messages/{id}/task", desk.zoe).status_code == 204
    assert (list(desk.marks("hall")), desk.lists(desk.yan, "done")) == ([before, after], ([], []))


def test_lists_of_tasks_keep_their_filter_on_later_pages(desk: Helpdesk) -> None:
    ids = [desk.question() for _ in range(4)]
    for id in ids[:3]:
        desk.task(desk.yan, id, **DONE)
    for path in ("/me/tasks?by=me&state=done&limit=2", f"/rooms/{ROOM}/tasks?state=done&limit=2"):
        first = desk.ask("GET", path, desk.zoe)
        rest = desk.ask("GET", first.links["next"]["url"], desk.zoe)
        assert [row.get("Post", row)["ID"] for row in (*first.json(), *rest.json())] == ids[2::-1]
        assert "link" not in rest.headers
    for query in ("by=yan", "state=closed"):
        problem(desk.ask("GET", f"/me/tasks?{query}", desk.zoe), 400, "invalid_query", retryable=False)


def test_of_two_people_who_take_a_task_at_once_the_second_learns_who_has_it(desk: Helpdesk) -> None:
    id, yan = desk.question(), desk.account("yan")
    with during(desk.worker, Wait.COMMIT, SetTask(id, yan, assignee=yan).command(ROOM.encode())):
        lost = desk.task(desk.bob, id, Assignee="bob", **DONE)
    problem(lost, 409, "task_taken", retryable=False)
    assert (lost.json()["values"], desk.marks()[id]) == ({"assignee": "yan"}, OPEN | {"Assignee": "yan"})

    for change in ({"Assignee": None}, {"Assignee": "bob", "Replaces": "zoe"}, {"Assignee": "bob", "Replaces": "x"}):
        problem(desk.task(desk.bob, id, **change), 409, "task_taken", retryable=False)
    assert desk.task(desk.bob, id, Assignee="bob", Replaces="yan").json()["Assignee"] == "bob"
    assert desk.task(desk.bob, id, Assignee=None).json() == OPEN, "its assignee may give it away"
    assert desk.task(desk.zoe, id, Assignee="zoe", Replaces="bob").is_success, "nobody loses it"


def test_a_disabled_account_keeps_its_task_only_until_somebody_takes_it(desk: Helpdesk) -> None:
    desk.task(desk.bob, id := desk.question(), Assignee="bob")
    desk.commit(accounts.disable(desk.account("bob"), ADMIN))
    assert desk.marks()[id] == OPEN | {"Assignee": "bob"}, "the account may be enabled again"
    assert desk.task(desk.yan, id, Assignee="yan").json() == OPEN | {"Assignee": "yan"}


def test_a_task_needs_a_first_message_a_reader_and_an_assignee_who_can_work_on_it(desk: Helpdesk) -> None:
    id = desk.question()
    problem(desk.task(desk.yan, desk.reply(desk.yan, id, room=ROOM)), 409, "task_on_reply", retryable=False)
    problem(desk.task("", id), 401, "login_required", retryable=False)
    problem(desk.task(desk.bob, desk.message, NAME), 404, "message_not_found", retryable=False)
    problem(desk.task(desk.yan, desk.message), 404, "message_not_found", retryable=False)
    problem(desk.task(desk.yan, id, Assignee="nobody"), 404, "account_not_found", retryable=False)
    problem(desk.task(desk.yan, desk.message, NAME, Assignee="bob"), 409, "assignee_unfit", retryable=False)
    desk.commit(accounts.disable(desk.account("bob"), ADMIN))
    problem(desk.task(desk.yan, id, Assignee="bob"), 409, "assignee_unfit", retryable=False)
    assert (desk.marks(), desk.marks(NAME)) == ({id: OPEN}, {}), "no refusal was carried out in part"


def test_in_a_room_for_announcements_a_member_changes_only_their_own_task(desk: Helpdesk) -> None:
    desk.commit(ChangeSettings(announcements=True).command(NAME.encode()))
    problem(desk.task(desk.yan, desk.message, NAME), 403, "announcements_only", retryable=False)
    assert desk.task(desk.zoe, desk.message, NAME, Assignee="yan").is_success
    assert desk.task(desk.yan, desk.message, NAME, **DONE).is_success


def test_tasks_of_a_room_are_hidden_from_those_who_cannot_read_it(desk: Helpdesk) -> None:
    id = desk.write(desk.yan, "mine", NAME)
    desk.task(desk.zoe, desk.message, NAME, Assignee="yan")
    desk.task(desk.zoe, id, NAME)
    limited = desk.ask("POST", "/me/tokens", desk.yan, {"Rooms": [ROOM]}).json()["Token"]
    assert (desk.lists(desk.yan), desk.lists(limited)) == (([desk.message], [id]), ([], []))
    assert desk.in_room(NAME, token=desk.bob) == []

    assert desk.take_out("yan").is_success
    assert desk.lists(desk.yan) == ([], [])
    assert desk.marks(NAME)[desk.message] == OPEN | {"By": "zoe"}, "it is free for the others"
    assert desk.ask("DELETE", f"/rooms/{NAME}/messages/{id}/task", desk.yan).status_code == 204
    assert id in desk.marks(NAME)


def test_a_change_has_no_effect_if_its_writer_loses_the_room_meanwhile(desk: Helpdesk) -> None:
    with during(desk.worker, Wait.COMMIT, remove_member(NAME.encode(), desk.account("yan"), ADMIN)):
        problem(desk.task(desk.yan, desk.message, NAME), 404, "message_not_found", retryable=False)
    assert desk.marks(NAME) == {}


def test_the_numbers_of_own_tasks_stop_at_their_limit_but_a_rooms_does_not(desk: Helpdesk) -> None:
    desk.say(ROOM, *["help"] * (COUNT_MAX + 1), user="zoe")
    assert desk.open_count() == COUNT_MAX + 1
    with desk.socket(desk.zoe, "?tasks=true") as socket:
        assert next_with(socket, "MyTasks")["MyTasks"] == {"ForMe": 0, "Waiting": COUNT_MAX}


def test_an_administrator_who_is_not_in_a_private_room_gets_no_count_of_its_tasks(desk: Helpdesk) -> None:
    desk.task(desk.zoe, desk.message, NAME)
    desk.commit(accounts.set_role(desk.account("bob"), accounts.Role.ADMIN, ADMIN))
    rooms = {room["Name"]: room for room in desk.ask("GET", "/rooms?all=true&details=true", desk.bob).json()}
    assert (desk.open_count(NAME), "OpenTasks" in rooms[NAME]) == (1, False)


def test_an_external_person_has_tasks_only_in_their_rooms_and_names_only_people_they_see(desk: Helpdesk) -> None:
    lost, bob, key = desk.question(), desk.account("bob"), ROOM.encode()
    desk.task(desk.bob, lost, Assignee="bob")
    desk.commit(set_closed(ADMIN, closed=True), accounts.set_role(bob, accounts.Role.EXTERNAL, ADMIN))
    assert (desk.marks(), desk.in_room(token=desk.bob)) == ({lost: OPEN}, [])

    desk.commit(AddToRoom(bob, *ADMIN).command(key))
    problem(desk.task(desk.bob, id := desk.question(), Assignee="yan"), 404, "account_not_found", retryable=False)
    assert desk.task(desk.bob, id, Assignee="bob").is_success
    desk.commit(RemoveFromRoom(bob, *ADMIN).command(key))
    assert (desk.marks()[id], desk.lists(desk.bob)) == (OPEN, ([], []))


@pytest.mark.parametrize("room", [ROOM, NAME])
def test_archived_and_trashed_rooms_leave_the_lists_until_they_return(desk: Helpdesk, room: str) -> None:
    id, key = desk.write(desk.zoe, "help", room), room.encode()
    desk.task(desk.yan, id, room, Assignee="yan")
    archive, unarchive = (ChangeSettings(archived=value).command(key) for value in (True, False))
    with desk.socket(desk.yan, "?tasks=true") as socket:
        assert next_with(socket, "MyTasks")["MyTasks"] == {"ForMe": 1, "Waiting": 0}
        for away, back in ((archive, unarchive), (TrashRoom(0).command(key), RestoreRoom().command(key))):
            desk.commit(away)
            assert (desk.lists(desk.yan), next_with(socket, "MyTasks")["MyTasks"]["ForMe"]) == (([], []), 0)
            assert desk.task(desk.yan, id, room, **DONE).json()["code"] in ("room_archived", "message_not_found")
            desk.commit(back)
            assert (desk.lists(desk.yan), next_with(socket, "MyTasks")["MyTasks"]["ForMe"]) == (([id], []), 1)


def test_a_change_of_members_makes_only_their_own_tasks_be_counted_again(desk: Helpdesk) -> None:
    desk.task(desk.zoe, desk.write(desk.yan, "mine", NAME), NAME)
    with desk.socket(desk.yan, "?tasks=true") as socket, patch.object(feed, "count_own", wraps=count_own) as counting:
        assert next_with(socket, "MyTasks")["MyTasks"]["Waiting"] == 1
        counting.reset_mock()
        assert desk.let_in("bob").is_success
        assert counting.call_count == 0
        for change, waiting in ((desk.take_out, 0), (desk.let_in, 1)):
            assert change("yan").is_success
            assert next_with(socket, "MyTasks")["MyTasks"]["Waiting"] == waiting


def test_a_room_opens_a_task_for_each_thread_but_not_for_calls_or_automatic_mails(desk: Helpdesk) -> None:
    question, guests, mail = desk.question(), desk.say(ROOM, "help"), desk.mail()
    desk.reply(desk.yan, question, room=ROOM)
    desk.mail(Automatic=True)
    desk.commit(CreateSender("raft-chat", guards("raft-chat")).command())
    desk.say(ROOM, "a notice of the chat's own", user="raft-chat")
    desk.commit(Command(KIND_POST, ROOM.encode(), encode_post("zoe", "join", {"Call": "https://meet.example/a"})))
    assert desk.marks() == dict.fromkeys((question, guests, mail), OPEN)
    assert (desk.lists(desk.zoe), desk.open_count()) == (([], [question]), 3)

    desk.commit(ChangeSettings.of({"TaskPerThread": False}).command(ROOM.encode()))
    assert desk.question() not in desk.marks()


def test_only_a_reply_of_the_one_who_asked_reopens_a_task(desk: Helpdesk) -> None:
    asked, own, mailed = desk.question(), desk.question(), desk.mail()
    for id, assignee in ((asked, "yan"), (own, "zoe"), (mailed, "bob")):
        desk.task(desk.yan, id, Assignee=assignee, **DONE)
    desk.reply(desk.yan, asked, room=ROOM)
    desk.reply(desk.zoe, own, room=ROOM)
    desk.mail(mailed, Automatic=True)
    assert desk.in_room() == []

    desk.commit(accounts.disable(desk.account("bob"), ADMIN))
    desk.reply(desk.zoe, asked, room=ROOM)
    desk.mail(mailed)
    assert [desk.marks()[id] for id in (asked, mailed)] == [OPEN | {"Assignee": "yan"}, OPEN]
    assert desk.open_count() == 2


def test_sockets_get_a_new_task_in_its_post_and_each_change_also_after_a_break(desk: Helpdesk) -> None:
    query, since = "?conversation=true&tasks=true", desk.state.applied_index
    with desk.socket(desk.zoe, query) as live, desk.socket(desk.zoe, query) as counts:
        assert next_with(counts, "MyTasks") == {"MyTasks": {"ForMe": 0, "Waiting": 0}}
        desk.wait_subscribed(2)
        first = desk.question()
        assert next_with(live, "Post")["Post"]["Task"] == OPEN
        assert next_with(counts, "MyTasks") == {"MyTasks": {"ForMe": 0, "Waiting": 1}}
        assert next_with(counts, "OpenTasks") == {"RoomName": ROOM, "OpenTasks": 1}
        desk.task(desk.yan, first, Assignee="yan")
        assert next_with(live, "Changed")["Changed"]["Task"] == OPEN | {"Assignee": "yan"}
        assert next_with(counts, "MyTasks") == {"MyTasks": {"ForMe": 0, "Waiting": 1}}
    second = desk.question()
    with desk.socket(desk.zoe, f"?conversation=true&since={since}") as resumed:
        assert next_with(resumed, "Post")["Post"]["ID"] == first
        assert next_with(resumed, "Changed")["Changed"]["Task"]["Assignee"] == "yan"
        post = next_with(resumed, "Post")["Post"]
        assert (post["ID"], post["Task"]) == (second, OPEN)
    with desk.socket(desk.zoe, f"?tasks=true&since={since}") as resumed:
        assert next_with(resumed, "OpenTasks")["OpenTasks"] == 2


def test_a_socket_gets_no_count_of_a_room_that_it_cannot_read(desk: Helpdesk) -> None:
    with desk.socket(desk.bob, "?tasks=true") as socket:
        desk.wait_subscribed(1)
        desk.task(desk.zoe, desk.message, NAME)
        desk.question()
        assert next_with(socket, "OpenTasks")["RoomName"] == ROOM


def test_a_token_that_is_limited_to_other_rooms_gets_no_frame_for_its_accounts_task(desk: Helpdesk) -> None:
    limited = desk.ask("POST", "/me/tokens", desk.zoe, {"Rooms": [ROOM]}).json()["Token"]
    with desk.socket(limited, f"?tasks=true&room={ROOM}") as socket:
        assert next_with(socket, "MyTasks")["MyTasks"]["Waiting"] == 0
        desk.task(desk.zoe, desk.message, NAME)
        desk.question()
        assert next_with(socket, "MyTasks")["MyTasks"]["Waiting"] == 1


def test_a_task_goes_with_its_message_and_forgets_a_deleted_account(desk: Helpdesk) -> None:
    deleted, kept = desk.question(), desk.write(desk.zoe, "later", "hall")
    desk.task(desk.bob, deleted, Assignee="bob")
    desk.task(desk.bob, kept, "hall", Assignee="bob")
    assert desk.ask("DELETE", f"/rooms/{ROOM}/messages/{deleted}", desk.zoe).is_success
    assert (desk.in_room(), desk.open_count(), desk.lists(desk.bob)) == ([], None, ([kept], []))
    assert desk.marks("hall")[kept]["Assignee"] == "bob"
    desk.commit(accounts.delete(desk.account("bob"), ADMIN))
    assert desk.marks("hall") == {kept: OPEN}


@pytest.mark.slow
def test_tasks_wait_for_feature_level_7(tmp_path: Path) -> None:
    with running(tmp_path, config=FAST, level=6) as worker:
        headers = {"Authorization": f"Bearer {member(worker, 'zoe')}"}
        id = worker.client.post("/rooms/hall", json={"Message": "hello"}, headers=headers).json()["ID"]
        answer = worker.client.put(f"/rooms/hall/messages/{id}/task", headers=headers)
        assert (answer.json()["code"], worker.client.get("/me/tasks", headers=headers).json()) == (
            "upgrade_pending",
            [],
        )

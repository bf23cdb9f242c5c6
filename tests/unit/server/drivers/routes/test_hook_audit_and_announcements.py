"""Hooks leave audit records, and an announcements-only room belongs to those who may post there."""

from unittest.mock import ANY

import pytest

from raftchat.chat.accounts.account_commands import bind_to_session
from raftchat.chat.conversation.commands import Pin
from raftchat.chat.rooms.topics import set_topic
from tests.support.server.hooks import Office
from tests.support.server.people import member
from tests.support.server.team import NAME


@pytest.fixture
def office(worker):
    root = member(worker, "root", Role="admin")
    office = Office(worker)
    office.root = root
    return office


def records(office, word):
    found = office.worker.call(office.state.audit.records)
    return [(each.by, each.what, each.of, dict(each.values)) for each in found if word in each.what]


def announcing(office, room, token):
    id = office.post(token, room=room).json()["ID"]
    office.ask("PUT", f"/rooms/{room}/settings", token, {"Announcements": True}).raise_for_status()
    return id


def test_each_act_on_a_hook_leaves_one_audit_record_without_secrets(office):
    office.policy(Allowed=["https://bot.example"])
    incoming = office.hook(Label="secret")["ID"]
    outgoing = office.hook(NAME, Target="https://bot.example/secret?key=secret")["ID"]
    office.ask("POST", f"/rooms/{NAME}/hooks/{outgoing}/retry", office.yan).raise_for_status()
    office.ask("DELETE", f"/rooms/{NAME}/hooks/{outgoing}", office.yan).raise_for_status()
    office.ask("DELETE", f"/rooms/ops/hooks/{incoming}", office.root).raise_for_status()
    created = {"CreatedBy": "yan", "CreatedAt": ANY}
    sending = {"Outgoing": True, "Receiver": "https://bot.example"}
    assert records(office, " hook")[-5:] == [
        ("yan", "create hook", "ops", {"Outgoing": False}),
        ("yan", "create hook", NAME, sending),
        ("yan", "retry hook", f"{NAME} {outgoing}", sending | created),
        ("yan", "remove hook", f"{NAME} {outgoing}", sending | created),
        ("root", "remove hook", f"ops {incoming}", {"Outgoing": False} | created),
    ]
    assert all(each.address for each in office.worker.call(office.state.audit.records)[-5:])


def test_first_edit_of_the_receivers_is_not_recorded_as_turning_hooks_on(office):
    office.policy(Allowed=["https://bot.example"])
    assert [what for _, what, _, _ in records(office, "hook")] == ["allow hook receivers"]


@pytest.mark.parametrize(("room", "name"), [("news", "root"), (NAME, "zoe")])
def test_only_announcers_change_topic_and_pins_and_each_change_is_recorded(office, room, name):
    announcer = getattr(office, name)
    id = announcing(office, room, announcer)
    pin = f"/rooms/{room}/pins/{id}"
    for method, path, body in (
        ("PUT", f"/rooms/{room}/topic", {"Topic": "new"}),
        ("PUT", pin, None),
        ("DELETE", pin, None),
    ):
        assert office.ask(method, path, office.yan, body).json()["code"] == "announcements_only"
        office.ask(method, path, announcer, body).raise_for_status()
    assert records(office, "topic") + records(office, "pin") == [
        (name, "set topic", room, {}),
        (name, "pin message", f"{room} {id}", {}),
        (name, "unpin message", f"{room} {id}", {}),
    ]


def test_the_log_refuses_topic_and_pin_from_a_worker_that_did_not_know_of_the_restriction(office):
    id, yan = announcing(office, "news", office.root), office.account("yan")
    (session,) = office.state.accounts.by_id[yan].sessions
    for command in (set_topic(b"news", "mine"), Pin(id, yan, True).command(b"news")):
        office.commit(bind_to_session(command, yan, session))
    assert office.state.topics.text(b"news") == ""
    assert office.ask("GET", "/rooms/news/pins", office.yan).json() == []


def test_the_reply_of_a_members_hook_stays_in_its_thread_in_an_announcement_room(office):
    id = announcing(office, "ops", office.root)
    assert office.send(office.hook(), text="look", thread_ts=id).get("ThreadOnly") is True
    assert office.send(office.hook(token=office.root), text="look", thread_ts=id).get("ThreadOnly") is None

"""What programs rely on: a repeated alert is posted once, and only the leader sends, only for hooks that exist."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from raftchat.server.jobs.outgoing import sender
from tests.support.server.hooks import Office
from tests.support.server.people import FAST, member
from tests.support.server.team import NAME
from tests.support.server.worker import running
from tests.support.stand_ins.hook_receiver import Receiver
from tests.support.waiting import wait_for


@pytest.fixture
def office(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Office]:
    monkeypatch.setattr(sender, "_REPORT_INTERVAL_S", 0.02)
    with Receiver() as receiver, running(tmp_path, config=FAST) as worker:
        root = member(worker, "root", Role="admin")
        office = Office(worker)
        office.root, office.receiver = root, receiver
        office.policy(Allowed=[receiver.url])
        yield office


def test_a_post_to_a_hook_that_is_repeated_under_its_key_is_posted_once(office: Office) -> None:
    office.worker.call(office.worker.raft.know_keys)
    url = office.hook()["URL"]
    for key in ("first", "first", "second", "first"):
        assert office.ask("POST", url, body={"text": "pong"}, **{"Idempotency-Key": key}).text == "ok"
    assert office.texts(room="ops") == ["pong", "pong"]


@pytest.mark.parametrize("end", ["hook removed", "room removed", "account deleted", "taken out and let in again"])
def test_an_outgoing_hook_that_has_ended_sends_nothing(office: Office, end: str) -> None:
    room = NAME if end == "taken out and let in again" else "ops"
    hook = office.hook(room, Target=f"{office.receiver.url}/ended")
    office.say(room, "before")
    office.arrives("before")
    if end == "hook removed":
        assert office.ask("DELETE", f"/rooms/ops/hooks/{hook['ID']}", office.yan).is_success
    elif end == "room removed":
        assert office.ask("DELETE", "/rooms/ops", office.root).is_success
    elif end == "account deleted":
        assert office.ask("DELETE", "/users/yan", office.root).is_success
    else:
        assert office.take_out("yan").is_success
        assert office.let_in("yan").is_success
    # Hooks take turns. So once this one has sent several messages, the ended one would have sent its first.
    office.hook(room, office.zoe, Target=f"{office.receiver.url}/witness")
    office.say(room, "1", "2", "3", "4", "5")
    office.arrives("5")
    assert [each.text for each in office.receiver.got if each.path == "/ended"] == ["before"]


def test_a_follower_sends_nothing_until_it_leads(office: Office, monkeypatch: pytest.MonkeyPatch) -> None:
    """Every node has the hooks and the messages. If all sent, a receiver would get each message once from each."""
    worker, rounds = office.worker, []
    hooks, start_and_end = worker.server._sender._lanes[0], sender._Lane._start_and_end
    office.hook(Target=office.receiver.url)
    worker.call(lambda: worker.raft.lead(2))
    message = office.say("ops", "hello")
    wait_for("the message", lambda: office.state.applied_index >= message)
    # Nothing tells that a request will not come, so the test counts the sender's chances to begin one.
    monkeypatch.setattr(hooks, "_start_and_end", lambda tasks: rounds.append(start_and_end(hooks, tasks)))
    wait_for("the sender's rounds", lambda: len(rounds) >= 10)
    assert office.receiver.texts == []
    worker.call(worker.raft.lead)
    office.arrives("hello")

"""Moving a long thread on real nodes, while people answer in it and the leader is killed."""

from __future__ import annotations

import json
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from itertools import count
from threading import Event
from typing import Any

import pytest

from raftchat.client import SyncClient
from tests.support.nodes.cluster import Cluster, Node
from tests.support.nodes.files import Person
from tests.support.nodes.people import account, ask, asked
from tests.support.stand_ins.hook_receiver import Receiver
from tests.support.stand_ins.push_service import Phone, PushService
from tests.support.waiting import wait_for


def write_thread(node: Node, token: str, replies: int) -> list[int]:
    """Post a first message and its replies, which mention eve. Each fifth has a file, and answers the one before."""
    with Person(node, token) as writer:
        ids = [writer.post("/rooms/general", json={"Message": "old question @eve"}).raise_for_status().json()["ID"]]
        for number in range(replies):
            body = {"Message": f"old reply {number} @eve", "ReplyTo": ids[0], "ThreadOnly": number % 3 > 0}
            if number % 5 == 0:
                body |= {"ReplyTo": ids[-1], "Files": [writer.upload(f"content{number}".encode(), f"{number}.txt")]}
            ids.append(writer.post("/rooms/general", json=body).raise_for_status().json()["ID"])
            if number % 7 == 0:
                writer.put(f"/rooms/general/messages/{ids[-1]}/reactions/👍").raise_for_status()
    return ids


def content(message: dict[str, Any]) -> list[Any]:
    kept = [message.get(name) for name in ("User", "Message", "Mentions", "Files", "Reactions", "ThreadOnly")]
    return [*kept, message.get("Moved", message)["PostedAt"]]


@pytest.mark.parametrize("replies", [60, pytest.param(500, marks=pytest.mark.deep)])
def test_thread_moves_completely_despite_new_replies_and_a_killed_leader(three_nodes: Cluster, replies: int) -> None:
    leader, (survivor, other) = three_nodes.leader(), three_nodes.followers()
    zoe, yan, eve = (account(leader, name) for name in ("zoe", "yan", "eve"))
    ask(leader, eve, "POST", "/rooms/support", {"Message": "Ask here."})
    root, *_ = old_ids = write_thread(leader, zoe, replies)
    before = leader.history("general")
    late: dict[str, int] = {}
    may_stop = Event()

    with ExitStack() as stack:
        service, receiver = stack.enter_context(PushService()), stack.enter_context(Receiver())
        phone, urls = Phone(service), [survivor.url, other.url]
        mover, answerer = (stack.enter_context(SyncClient(urls, token=token)) for token in (zoe, yan))
        stack.enter_context(SyncClient(urls)).set_push_settings(allowed=[service.url])
        asked(survivor, "PUT", "/hooks/outgoing", body={"Allowed": [receiver.url]}).raise_for_status()
        asked(survivor, "POST", "/rooms/support/hooks", body={"Target": receiver.url}).raise_for_status()
        asked(survivor, "POST", "/me/devices", eve, phone.subscription).raise_for_status()
        repeated = {"reply_to": root, "thread_only": True, "key": "before-the-move"}
        late["late 0"] = answerer.post("general", "late 0", **repeated).id

        def answer() -> None:
            for number in count(1):
                parent = old_ids[number * 7 % len(old_ids)]
                late[f"late {number}"] = answerer.post("general", f"late {number}", reply_to=parent).id
                if may_stop.wait(0.02):
                    return

        answering = stack.enter_context(ThreadPoolExecutor(1)).submit(answer)
        stack.callback(may_stop.set)
        there = mover.move("general", root, to_room="support")
        leader.kill()
        assert there.left > 0, "the move was under way"
        wait_for("the end of the move", lambda: not mover.moved("general", root).left, 120)
        answered = len(late)
        wait_for("answers after the move", lambda: answering.done() or len(late) > answered + 2, 60)
        may_stop.set()
        answering.result()
        assert answerer.post("general", "late 0", **repeated).id == late["late 0"]
        wait_for("the last answers", lambda: not mover.moved("general", root).left, 60)
        mover.post("support", "the end @eve")
        wait_for("the hook and the phone", lambda: "the end @eve" in receiver.texts and phone.texts, 90)
        wait_for("the last push", lambda: "the end" in phone.texts[-1], 90)
        links = {id: mover.moved("general", id) for id in old_ids}
        wait_for("the files' texts", lambda: ask(survivor, eve, "GET", f"/search?q=content{replies - 5}"), 120)

    assert not [each.text for each in receiver.got if "Moved" in json.loads(each.body)["Post"]]
    assert not [text for text in phone.texts if "old" in text]
    leader.start()
    leader.wait_ready()
    wait_for("the old leader has caught up", lambda: "the end @eve" in leader.texts("support"), 60)
    for node in three_nodes:
        assert node.history("general") == []
        thread = [each for each in node.history("support") if each.get("Thread", each["ID"]) == there.id]
        copies = [each for each in thread if each["Message"].startswith("old")]
        assert list(map(content, copies)) == list(map(content, before))
        assert Counter(each["Message"] for each in thread if each not in copies) == Counter(late.keys())
    assert [(links[id].room, links[id].id) for id in old_ids] == [("support", each["ID"]) for each in copies]
    assert [each["ReplyTo"] for each in copies[1:]] == [links[each["ReplyTo"]].id for each in before[1:]]
    with Person(other, eve) as reader:
        assert all(reader.sees(f"content{number}".encode()) for number in range(0, replies, 5))

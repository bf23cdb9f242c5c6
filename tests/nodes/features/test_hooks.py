"""Hooks on real nodes: a killed leader, a restore, and a receiver that is dead for `HOOK_OUTAGE_S`."""

from __future__ import annotations

import os
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import httpx2

from raftchat.server.jobs.outgoing.sender import PAUSE_MAX_S
from tests.support.nodes.aged import also_aged
from tests.support.nodes.cluster import Cluster, Node, command, free_port
from tests.support.nodes.people import asked
from tests.support.stand_ins.hook_receiver import Receiver
from tests.support.stand_ins.hook_senders import github
from tests.support.waiting import wait_for

OUTAGE_S = int(os.environ.get("HOOK_OUTAGE_S", "1"))


def send_to(node: Node, url: str) -> None:
    wait_for("the allow list", lambda: asked(node, "PUT", "/hooks/outgoing", body={"Allowed": [url]}).is_success, 30)
    assert asked(node, "POST", "/rooms/ops/hooks", body={"Target": url}).status_code == 201


def hook_at(node: Node) -> dict[str, Any]:
    return asked(node, "GET", "/rooms/ops/hooks").json()[0]


@also_aged
def test_a_new_leader_repeats_under_the_same_id(three_nodes: Cluster) -> None:
    with Receiver() as receiver:
        send_to(three_nodes[1], receiver.url)
        incoming = urlsplit(asked(three_nodes[1], "POST", "/rooms/ops/hooks", body={}).json()["URL"]).path
        three_nodes[2].must_post("ops", "reported")
        wait_for("the report", lambda: hook_at(three_nodes[3])["Deliveries"], 30)
        receiver.answers.clear()
        reported, texts = len(receiver.got), [f"waiting {number}" for number in range(10)]
        for text in texts:
            three_nodes[2].must_post("ops", text)
        wait_for("a request that hangs", lambda: texts[0] in receiver.texts, 30)
        three_nodes.leader().kill()
        receiver.answers.set()
        assert asked(three_nodes.followers()[0], "POST", incoming, body={"text": "last"}).text == "ok"
        wait_for("the rest", lambda: "last" in receiver.texts, 30)
    assert list(dict.fromkeys(receiver.texts[reported:])) == [*texts, "last"]
    assert receiver.texts.count(texts[0]) > 1
    pairs = {(each.body, each.headers["webhook-id"]) for each in receiver.got}
    assert len(pairs) == len({body for body, _ in pairs}) == len({name for _, name in pairs})


def test_all_nodes_know_a_delivery_and_a_refusal_that_one_of_them_took(three_nodes: Cluster) -> None:
    url = wait_for("a hook", lambda: asked(three_nodes[1], "POST", "/rooms/ops/hooks", body={}).json().get("URL"), 30)
    path, (headers, payload) = urlsplit(url).path, github("push")
    for node in (three_nodes[1], three_nodes[2]):
        answer = httpx2.post(node.url + path, json=payload, headers=headers | {"X-GitHub-Delivery": "a"}, timeout=30)
        assert answer.text == "ok"
    assert asked(three_nodes[3], "POST", path, body={}).status_code == 422
    assert len(three_nodes[3].texts("ops")) == 1

    def logs() -> list[list[str]]:
        return [sorted(row["Result"] for row in hook_at(node)["Requests"]) for node in three_nodes]

    wait_for("the logs", lambda: logs() == [["posted", "refused", "repeated"]] * 3, 30)


@also_aged
def test_a_new_leader_repeats_the_message_that_was_answered_with_500(three_nodes: Cluster) -> None:
    with Receiver() as receiver:
        send_to(three_nodes[1], receiver.url)
        receiver.status = 500
        for text in ("refused", "later"):
            three_nodes[2].must_post("ops", text)
        # Only a failure that the log tells of could be mistaken for progress.
        (failure,) = wait_for("the report", lambda: hook_at(three_nodes[3])["Deliveries"], 30)
        assert failure["Status"] == 500
        three_nodes.leader().kill()
        # In this order, no request that is taken can count as one from before.
        before, receiver.status = len(receiver.got), 200
        wait_for("the rest", lambda: "later" in receiver.texts[before:], 60)
    assert list(dict.fromkeys(receiver.texts[before:])) == ["refused", "later"]
    assert len({each.headers["webhook-id"] for each in receiver.got if each.text == "refused"}) == 1


def test_a_dead_receiver_catches_up_and_a_restored_copy_is_silent(
    new_cluster: Callable[..., Cluster], tmp_path: Path
) -> None:
    node, port = new_cluster(1).start()[1], free_port()
    send_to(node, f"http://127.0.0.1:{port}")
    texts = [str(second) for second in range(OUTAGE_S)]
    for text in texts:
        node.must_post("ops", text)
        time.sleep(1)
    (failure,) = wait_for("the report", lambda: hook_at(node)["Deliveries"], 30)
    assert "Connection refused" in failure["Error"]
    print(f"{failure['Attempts']} attempts while {len(texts)} messages waited")
    command("backup", tmp_path / "backup", "--data-dir", node.data_dir)
    with Receiver(port=port) as receiver:
        wait_for("the backlog", lambda: len(receiver.got) == len(texts), PAUSE_MAX_S + OUTAGE_S)
        node.stop()
        node.data_dir.rename(node.directory / "before")
        peers = node.command[node.command.index("--cluster") + 1]
        command("restore", tmp_path / "backup", "--data-dir", node.data_dir, "--cluster", peers)
        node.start()
        node.wait_ready()
        node.must_post("ops", "in the copy")
        assert hook_at(node)["Status"] == "off"
        command("hook", "outgoing", "--on", "--url", node.url)
        node.must_post("ops", "on again")
        wait_for("a message", lambda: "on again" in receiver.texts, 30)
        assert receiver.texts == [*texts, "on again"]

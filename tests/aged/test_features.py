"""Each feature on one aged cluster. They share a test, because ageing takes longer than all of them."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import httpx2
import pytest

from raftchat.client import SyncClient
from tests.support.bots import MadeBot, make_bot
from tests.support.nodes.aged import AUTHOR, FILE, PASSWORD, ROOM, TEXTS, age, compact
from tests.support.nodes.cluster import Cluster, Node, command
from tests.support.server.socket_mode import Socket, gists
from tests.support.stand_ins.hook_receiver import Receiver
from tests.support.stand_ins.push_service import Phone, PushService
from tests.support.waiting import wait_for

pytestmark = pytest.mark.process


@pytest.mark.timeout(600)
def test_features_work_on_an_aged_cluster(
    new_cluster: Callable[..., Cluster], subtests: pytest.Subtests, tmp_path: Path
) -> None:
    cluster = age(new_cluster(1))
    with subtests.test("a wiped member follows the leader that has moved"):
        cluster.replace_disk(cluster[1])
    with subtests.test("history and search"):
        for node in cluster:
            check_history(node)
    with subtests.test("pushes, hooks and bots"):
        check_backlogs(cluster)
    for out, back in (["backup"], ["restore"]), (["export"], ["import", "jsonl"]):
        with subtests.test(out[0]):
            copy = new_cluster(1)
            command(*out, tmp_path / out[0], "--data-dir", cluster[1].data_dir)
            command(*back, tmp_path / out[0], "--data-dir", copy[1].data_dir, "--cluster", copy.peers[0])
            check_history(copy.start()[1])


def check_history(node: Node) -> None:
    _, edited, reply = messages = node.history(ROOM)
    assert [message["Message"] for message in messages] == TEXTS
    assert (edited["Reactions"][0]["Emoji"], reply["Thread"]) == ("👍", edited["ID"])
    assert node.get(f"/files/{reply['Files'][0]['Hash']}/a.txt").content == FILE
    assert [found["Post"]["Message"] for found in node.get("/search", q="relic").json()] == TEXTS[::-1]
    assert node.get("/search", q="draft").json() == []


def check_backlogs(cluster: Cluster) -> None:
    """What waits for a phone, a hook and a bot is compacted, and then another node leads."""
    node, waiting, fresh = cluster[1], f"@{AUTHOR} waiting", f"@{AUTHOR} fresh"
    with PushService() as service, Receiver() as receiver, SyncClient(node.url) as chat:
        with httpx2.Client(base_url=node.url) as http:
            bot, phone = make_bot(http), Phone(service)
        node.must_post("news", "first")
        chat.set_push_settings(allowed=[service.url])
        chat.set_hook_policy(allowed=[receiver.url])
        chat.create_hook("news", target=receiver.url)
        chat.login(AUTHOR, PASSWORD)
        chat.add_device(phone.subscription)
        socket_of(bot, node).raw.close()
        service.status = receiver.status = 500
        node.must_post("news", "for the bot")
        compact(cluster, node.must_post("news", waiting))
        command("member", "transfer", "--url", node.url)
        pushed, sent = len(phone.texts), len(receiver.got)
        service.status = receiver.status = 201
        node.must_post("news", fresh)
        wait_for("both pushes", lambda: {waiting, fresh} <= set(phone.texts[pushed:]), 60, 0.1)
        wait_for("both requests", lambda: {waiting, fresh} <= set(receiver.texts[sent:]), 60)
    node.must_post("news", "last")
    with socket_of(bot, node) as socket:
        assert "message for the bot" in gists(socket.until("last"))


def socket_of(bot: MadeBot, node: Node) -> Socket:
    headers = {"Authorization": f"Bearer {bot.app_token}"}
    return Socket(httpx2.post(f"{node.url}/slack/api/apps.connections.open", headers=headers, timeout=30).json()["url"])

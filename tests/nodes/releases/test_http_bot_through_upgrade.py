"""A bot by HTTP from the fifth release, while old and new leaders take turns and the feature level rises."""

from __future__ import annotations

import itertools

import pytest

from raftchat.config import FEATURE_LEVEL
from tests.support import released
from tests.support.bolt_programs import team_of
from tests.support.nodes.cluster import Cluster, Node, raft_chat, tell_the_same
from tests.support.stand_ins.http_bot import HttpBot, Reply, Request
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.deep, pytest.mark.timeout(600)]


def test_a_bot_loses_no_event_and_an_old_leader_sends_the_retries_of_a_new_one() -> None:
    def reply(request: Request) -> Reply:
        if request.text == "lost":
            return Reply(500, "", "X-Slack-No-Retry: 1\r\n")
        if request.text in refused:
            return Reply(401)
        taken.add(request.text)
        return Reply()

    def restart_as_new(node: Node) -> None:
        assert node.stop() == 0
        node.command = [*raft_chat(), *node.command[list(node.command).index("--id") :]]
        node.start()
        node.wait_ready()

    def write(*texts: str) -> None:
        for text in texts:
            once = {"json": {"Message": text}, "headers": {"Idempotency-Key": str(next(keys))}}
            wait_for("a post", lambda once=once: zoe.post("/rooms/hall", **once).is_success, 60)

    def status() -> dict:
        return wait_for("the status", lambda: (got := zoe.get("/team/bots/robot/status")).is_success and got.json(), 60)

    def takes_the_lead(node: Node) -> bool:
        zoe.post("/raft/transfer", json={"To": node.id})
        return zoe.get(f"{node.url}/raft").json().get("Role") == "leader"

    refused, taken, keys = {"retried"}, set[str | None](), itertools.count()
    with Cluster(3, command=released.FIFTH.command()) as cluster, HttpBot() as program:
        first, *others = cluster.start()
        zoe, program.reply = team_of(first.url), reply
        events = {"request_url": program.url, "bot_events": ["app_mention"]}
        deploy = {"Manifest": {"display_information": {}, "settings": {"event_subscriptions": events}}}
        made = zoe.post("/team/bots", json={"Name": "robot", **deploy}).json()
        program.secret, as_bot = made["SigningSecret"], {"Authorization": f"Bearer {made['Token']}"}
        assert zoe.put("/hooks/outgoing", json={"Allowed": [program.url]}).is_success
        write("old")
        wait_for("the event from an old leader", lambda: "old" in taken, 60)

        restart_as_new(first)
        wait_for("a new leader", lambda: takes_the_lead(first), 60, 0.5)
        assert zoe.patch("/team/bots/robot", json=deploy).is_success
        assert zoe.post("/rooms/hall", json={"Message": "unmarked"}, headers=as_bot).is_success
        write("lost", "retried", "mixed")
        wait_for("the event behind a refused one", lambda: "mixed" in taken and status()["Unacknowledged"], 60)
        assert first.stop() == 0
        refused.clear()
        wait_for("the retry from an old leader", lambda: "retried" in taken, 60)
        first.start()
        first.wait_ready()
        tell_the_same(cluster.nodes)

        for node in others:
            write(f"before {node.id}")
            restart_as_new(node)
        wait_for("the new level", lambda: zoe.get("/raft").json()["FeatureLevel"] == FEATURE_LEVEL, 60)
        assert "Subscriptions" not in zoe.patch("/team/bots/robot", json=deploy).raise_for_status().json()
        assert zoe.post("/rooms/hall", json={"Message": "marked"}, headers=as_bot).is_success
        write("lost", "new")
        wait_for("all events", lambda: {"new", *(f"before {node.id}" for node in others)} <= taken, 60)
        wait_for("the count", lambda: "given up" in "".join(status()["Warnings"]), 60)
        restart_as_new(first)
        assert "given up" in "".join(status()["Warnings"])
        assert [each["Message"] for each in zoe.get("/rooms/hall").json() if each.get("Bot")] == ["marked"]
        tell_the_same(cluster.nodes)
        zoe.close()

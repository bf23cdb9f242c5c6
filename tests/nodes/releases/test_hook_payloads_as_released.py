"""A payload that a hook of the last release took gives the same message after the upgrade, whatever it resembles."""

from __future__ import annotations

import json
from typing import Any

import httpx2

from raftchat.config import FEATURE_LEVEL
from tests.support import released
from tests.support.nodes.cluster import Cluster, Node, change_version, raft_chat
from tests.support.nodes.people import asked
from tests.support.stand_ins.hook_senders import Sent, alertmanager, github, gitlab
from tests.support.stand_ins.slack_senders import SAMPLES
from tests.support.waiting import wait_for

OTHERS = [
    github("push"),
    github("star", "created"),
    gitlab("tag_push", ref="refs/tags/v2"),
    alertmanager("firing"),
    Sent({}, {"content": "@everyone", "embeds": [{"title": "Down"}], "avatar_url": "https://a.example/a.png"}),
]
SLACKS = [
    {"text": "*bold*, ~gone~, *12:30*, 2*3*4, rm *.a *.b and <!here>", "username": "CI", "icon_emoji": ":fire:"},
    {"title": "[FIRING:1] Disk", "message": "**Firing**\n\nValue: 2", "state": "alerting"},
    {"message": "The second release, @all"},
    {"attachments": [{"fallback": "only this", "filename": "a.txt"}]},
    {"markdown_text": "# Up"},
    {"fallback": 0},
    {"text": "Your build", "channel": "@bob"},
]


def requests() -> list[dict[str, Any]]:
    mixed = [Sent(other.headers, other.payload | members) for other in OTHERS for members in SLACKS]
    same_delivery = {"X-GitHub-Delivery": "a", "X-Gitlab-Event-UUID": "a"}
    field = json.dumps(SLACKS[0])
    return [
        *({"json": sample.payload} for sample in SAMPLES.values()),
        *({"json": sent.payload, "headers": sent.headers | same_delivery} for sent in (*mixed, mixed[0])),
        {"data": {"content": "Discord's", "payload": field}},
        {"files": {"payload_json": (None, '{"content":"a"}'), "payload": (None, field)}},
        {"content": "{'text': 'mended &content=a',}"},
    ]


def results(node: Node, url: str) -> list[Any]:
    first = node.must_post("ops", "first")
    with httpx2.Client(timeout=30, params={"wait": "true", "thread_id": first}) as client:
        answers = [client.post(url, **request) for request in requests()]
    assert {(answer.status_code, answer.text) for answer in answers} == {(200, "ok")}
    posts = [post for post in asked(node, "GET", "/rooms/ops?limit=100").json() if post["ID"] > first]
    return [
        (post["User"], post["Message"], post.get("Mentions"), post.get("ReplyTo"), post["Hook"] | {"ID": 0})
        for post in posts
    ]


def test_payloads_with_slacks_members_give_the_same_messages() -> None:
    with Cluster(1, command=released.LATEST.command()) as cluster:
        node = cluster.start()[1]
        url = wait_for("a hook", lambda: asked(node, "POST", "/rooms/ops/hooks", body={}).json().get("URL"), 30)
        before = results(node, url)
        assert len(before) == len(requests())
        assert node.stop() == 0
        change_version(node, raft_chat())
        node.start()
        node.wait_ready()
        wait_for("the new level", lambda: node.get("/raft").json()["FeatureLevel"] == FEATURE_LEVEL, 30)
        assert results(node, url) == before

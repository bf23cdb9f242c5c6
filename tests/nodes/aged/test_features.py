"""Each feature on one aged cluster. They share a test, because ageing takes longer than all of them."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import httpx2
import pytest

from raftchat.client import RequestUrls, SyncClient
from tests.support.bots import MadeBot, make_bot
from tests.support.nodes.aged import AUTHOR, FILE, PASSWORD, ROOM, TEXTS, age, compact
from tests.support.nodes.cluster import Cluster, Node, command
from tests.support.nodes.files import PNG
from tests.support.nodes.people import token_of
from tests.support.server.oauth import Assistant
from tests.support.server.socket_mode import Socket, gists
from tests.support.stand_ins.hook_receiver import Receiver
from tests.support.stand_ins.http_bot import HttpBot
from tests.support.stand_ins.push_service import Phone, PushService
from tests.support.waiting import wait_for


@pytest.mark.sampled(1, group="longest")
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
    with subtests.test("an open answer and buttons"):
        check_answer(cluster)
    with subtests.test("habits"):
        habits = take_up_habits(cluster)
    for out, back in (["backup"], ["restore"]), (["export"], ["import", "jsonl"]):
        with subtests.test(out[0]):
            copy = new_cluster(1)
            command(*out, tmp_path / out[0], "--data-dir", cluster[1].data_dir)
            command(*back, tmp_path / out[0], "--data-dir", copy[1].data_dir, "--cluster", copy.peers[0])
            check_history(copy.start()[1])
            check_habits(copy[1], held_back(habits) if back == ["restore"] else habits)


def check_history(node: Node) -> None:
    _, edited, reply = messages = node.history(ROOM)
    assert [message["Message"] for message in messages] == TEXTS
    assert (edited["Reactions"][0]["Emoji"], reply["Thread"]) == ("👍", edited["ID"])
    assert node.get(f"/files/{reply['Files'][0]['Hash']}/a.txt").content == FILE
    for q, match in (("relic", "exact"), ("relics", "similar"), ("relci", "fuzzy")):
        assert [found["Post"]["Message"] for found in node.get("/search", q=q, match=match).json()] == TEXTS[::-1]
        assert node.get("/search", q="draft", match=match).json() == []


def check_backlogs(cluster: Cluster) -> None:
    """What waits for a phone, a hook and both kinds of bots is compacted, and then another node leads."""
    node, waiting, fresh = cluster[1], f"@{AUTHOR} waiting", f"@{AUTHOR} fresh"
    with PushService() as service, Receiver() as receiver, HttpBot() as program, SyncClient(node.url) as chat:
        with httpx2.Client(base_url=node.url) as http:
            bot, phone = make_bot(http), Phone(service)
        node.must_post("news", "first")
        chat.set_push_settings(allowed=[service.url])
        chat.set_hook_policy(allowed=[receiver.url, program.url])
        called = chat.create_bot("called", request_urls=RequestUrls(events=program.url))
        with SyncClient(node.url, token=called.token) as own:
            own.set_my_room("news", joined=True)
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
        program.secret = called.signing_secret  # Without it, the program has refused all requests.
        node.must_post("news", fresh)
        wait_for("both pushes", lambda: {waiting, fresh} <= set(phone.texts[pushed:]), 60, 0.1)
        wait_for("both requests", lambda: {waiting, fresh} <= set(receiver.texts[sent:]), 60)
        wait_for("the bot's backlog", lambda: "for the bot" in [each.text for each in program.got], 60)
    node.must_post("news", "last")
    with socket_of(bot, node) as socket:
        assert "message for the bot" in gists(socket.until("last"))


def check_answer(cluster: Cluster) -> None:
    """Its beginning is compacted, and one node gets it with a snapshot."""
    layout = ({"Type": "controls", "Controls": [{"Type": "button", "Name": "go", "Label": "Go"}]},)
    with SyncClient(cluster[1].url) as admin:
        token = admin.create_bot("agent", invited_only=True).token
        admin.create_room("answers")
    with SyncClient([node.url for node in cluster], token=token) as bot:
        id = bot.start_answer("answers", "a")
        for piece in ("b" * 600, "c"):
            bot.add_to_answer("answers", id, piece)
        compact(cluster, cluster[1].must_post("news", "meanwhile"))
        bot.add_to_answer("answers", id, "d")
        cluster.replace_disk(cluster[1])
        bot.add_to_answer("answers", id, "e", end=True, layout=layout)
    (answer,) = cluster[1].history("answers")
    assert (answer["Message"], answer["Streaming"], answer["Layout"]) == (f"a{'b' * 600}cde", "ended", [*layout])


def take_up_habits(cluster: Cluster) -> dict[str, Any]:
    """They are compacted, and one node gets them with a snapshot. Returns `habits_of`."""
    at = datetime.now(UTC).replace(microsecond=0) + timedelta(days=30)
    with SyncClient(cluster[1].url) as chat:
        chat.set_group("team", [AUTHOR])
        chat.set_emoji("ship-it", PNG)
        chat.set_emoji("承知", PNG)
        chat.set_assistant_settings(oauth=True)
        chat.set_call_service("https://meet.example.org/{id}")
        chat.login(AUTHOR, PASSWORD)
        first = chat.post("plans", "first").id
        chat.react("plans", first, ":ship-it:")
        chat.react("plans", first, ":承知:")
        chat.schedule("plans", "@team look", at, reply_to=first, files=[chat.upload(b"the plan", name="plan.txt")])
        chat.save("plans", first, remind_at=datetime.now(UTC) + timedelta(hours=1))
        chat.change_scheduled(list(chat.scheduled())[-1].id, at="now")
        wait_for("the reminder", lambda: len(list(chat.scheduled())) == 1, 30)
        chat.save("plans", first, remind_at=at)
        chat.start_call("calls")
        chat.remind("a note", at)
        chat.set_profile(status="away", status_until=at)
        chat.set_settings(quiet_days=["sunday"], language="ja")
    habits = habits_of(cluster[1])
    assert (habits["reminded"], all(habits["calls"])) == ([True], True)
    with httpx2.Client(base_url=cluster[1].url, timeout=30) as http:
        helper = Assistant(http)
        tokens = helper.connect(token_of(cluster[1], AUTHOR))
        compact(cluster, cluster[1].must_post("news", "after the habits"))
        cluster.replace_disk(cluster[1])
        assert helper.works(helper.refresh(tokens))
    assert habits_of(cluster[1]) == habits
    return habits


def habits_of(node: Node) -> dict[str, Any]:
    """Without IDs, which an import changes."""
    with SyncClient(node.url) as chat:
        service = chat.call_service(), chat.assistant_settings().oauth
        chat.login(AUTHOR, PASSWORD)
        (first,) = chat.history("plans")
        return {
            "team": (chat.groups(), chat.emoji(), service, first.reactions),
            "calls": [each.call for each in chat.history("calls")],
            "reminded": [each.message.reminder["ID"] == first.id for each in chat.inbox() if each.message.reminder],
            "own": (chat.profile().status_until, chat.settings().quiet_days, chat.settings().language),
            "scheduled": [
                (
                    replace(item, error_detail=None, id=0, reply_to=0, saved_id=0),
                    item.reply_to == first.id,
                    item.saved_id == first.id,
                )
                for item in chat.scheduled()
            ],
        }


def held_back(habits: dict[str, Any]) -> dict[str, Any]:
    """Return the habits after a restore, which posts no scheduled message until its writer confirms it."""
    scheduled = [
        (replace(item, error="restored") if item.room and not is_of_saved else item, is_reply, is_of_saved)
        for item, is_reply, is_of_saved in habits["scheduled"]
    ]
    return habits | {"scheduled": scheduled}


def check_habits(node: Node, habits: dict[str, Any]) -> None:
    assert habits_of(node) == habits
    with SyncClient(node.url) as chat:
        chat.login(AUTHOR, PASSWORD)
        chat.change_scheduled(next(iter(chat.scheduled())).id, at="now")
        (reply,) = wait_for("the reply", lambda: node.history("plans")[1:], 30)
    assert (reply["Mentions"], node.get(f"/files/{reply['Files'][0]['Hash']}/a").content) == ([AUTHOR], b"the plan")
    assert node.get(f"/files/{habits['team'][1]['ship-it']}/a").content == PNG


def socket_of(bot: MadeBot, node: Node) -> Socket:
    headers = {"Authorization": f"Bearer {bot.app_token}"}
    return Socket(httpx2.post(f"{node.url}/slack/api/apps.connections.open", headers=headers, timeout=30).json()["url"])

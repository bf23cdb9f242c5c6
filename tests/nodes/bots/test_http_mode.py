"""Bots with request URLs on real nodes: Slack's own frameworks, a failover, a slow bot, and a restore."""

from __future__ import annotations

import json
import shutil
from collections.abc import Callable
from pathlib import Path
from typing import Any

import httpx2
import pytest
from websockets.sync.client import connect

from raftchat.client import RequestUrls, SyncClient
from raftchat.datadir.signing_secrets import FOLDER
from tests.support.blocks import next_frame
from tests.support.bolt_programs import bolt, team_of
from tests.support.bots import MadeBot
from tests.support.nodes.cluster import Cluster, Node, command, free_port
from tests.support.nodes.disaster import lose_all_but
from tests.support.server.oauth import Assistant
from tests.support.stand_ins.http_bot import HttpBot, Reply, Request
from tests.support.waiting import wait_for


def create(admin: httpx2.Client, name: str, origin: str, *commands: str) -> tuple[MadeBot, str]:
    """Make a bot that is in `hall`, and allow its origin. Returns its signing secret too."""
    urls = dict.fromkeys(("Events", "Interactivity"), f"{origin}/slack/events")
    made = admin.post("/team/bots", json={"Name": name, "Commands": commands, "RequestURLs": urls}).json()
    bot = MadeBot(made["ID"], name, made["Token"], made["AppToken"])
    assert admin.put("/me/rooms/hall", json={"Joined": True}, headers=bot.headers).is_success
    allowed = [origin, *admin.get("/hooks/outgoing").json()["Allowed"]]
    assert admin.put("/hooks/outgoing", json={"Allowed": allowed}).is_success
    return bot, made["SigningSecret"]


def write(person: httpx2.Client, text: str) -> None:
    once = {"Idempotency-Key": text}
    wait_for("a post", lambda: person.post("/rooms/hall", json={"Message": text}, headers=once).is_success, 30)


def problems(admin: httpx2.Client) -> dict[str, str]:
    return {each["Code"]: each["Detail"] for each in admin.get("/team/health").json()["Problems"]}


@pytest.mark.parametrize("program", ["http_bot.py", "http_bot.mjs"])
def test_a_bolt_program_greets_and_serves_a_button_a_command_and_a_form(node: Node, program: str) -> None:
    def said(text: str) -> dict[str, Any]:
        return wait_for(text, lambda: [m for m in zoe.get("/rooms/hall").json() if text in m["Message"]], 60, 0.1)[0]

    def order(dish: str) -> str:
        body = {"Offer": shown["View"]["Offer"], "Operation": "submit", "State": {"dish": {"dish": [dish]}}}
        return zoe.post("/me/offers", json=body).raise_for_status().text

    with team_of(node.url) as zoe:
        bot, secret = create(zoe, "robot", f"http://127.0.0.1:{(port := free_port())}", "/order", "/unserved")
        write(zoe, "no-listener")
        write(zoe, "hello")
        address, login = f"ws{node.url[4:]}/ws?ephemeral=true&interactions=true", zoe.headers["Authorization"]
        with (
            bolt(Path(__file__).with_name(program), node.url, bot, port, SLACK_SIGNING_SECRET=secret),
            connect(address, additional_headers={"Authorization": login}, proxy=None) as page,
        ):
            clicks = f"/rooms/hall/messages/{said('Welcome, @zoe')['ID']}/clicks"
            assert zoe.post(clicks, json={"Block": "row", "Control": "wave"}).status_code == 204
            said("@zoe waved")

            assert zoe.post("/rooms/hall/commands", json={"Command": "/order", "Trigger": "tab"}).is_success
            shown: dict[str, Any] = {}
            while not {"View", "Ephemeral"} <= shown.keys():
                shown |= json.loads(page.recv(30))
            assert (shown["Ephemeral"]["Text"], said("Taking orders")["User"]) == ("One moment", "robot")
            assert "Sold out" in order("fish")
            order("crème brûlée")
            said("Ordered crème brûlée")

            assert zoe.post("/rooms/hall/commands", json={"Command": "/unserved"}).is_success
            assert "got no answer" in next_frame(page, "Ephemeral")["Text"]
            status = wait_for(
                "the report", lambda: (s := zoe.get("/team/bots/robot/status").json())["Connected"] and s, 30
            )
            assert [(each["Call"], each["Error"]) for each in status["Refused"]] == [("/unserved", "not_acknowledged")]


@pytest.mark.sampled(3, group="features in a failover")
def test_waiting_events_arrive_in_order_through_a_failover_and_beside_a_hanging_bot(three_nodes: Cluster) -> None:
    """The node that made the secrets is the one that fails."""
    leader, follower, texts = three_nodes.leader(), three_nodes.followers()[0], list(map(str, range(30)))
    with team_of(leader.url) as zoe, HttpBot() as slow:
        slow.answers.clear()
        with HttpBot(free_port()) as before:
            slow.secret = create(zoe, "slow", slow.url, "/slow")[1]
            before.secret = create(zoe, "robot", before.url, "/quick")[1]
            write(zoe, "up")
            before.texts_until("up")
            wait_for("the report", lambda: not zoe.get("/team/bots/robot/status").json()["Waiting"], 30)
        zoe.base_url = follower.url
        for text in texts[:15]:
            write(zoe, text)
        wait_for("the problem", lambda: "robot: It does not take" in problems(zoe).get("bots_failing", ""), 30, 0.2)
        leader.kill()
        for text in texts[15:]:
            write(zoe, text)
        with HttpBot(before.server_port, before.secret) as after:
            assert after.texts_until(texts[-1]) == texts
            assert not any("X-Slack-Retry-Num" in each.headers for each in after.got)
            for name in ("/slow", "/quick"):
                assert zoe.post("/rooms/hall/commands", json={"Command": name}).is_success
            wait_for("the command", lambda: after.got[-1].payload.get("command") == "/quick", 30)
            wait_for("the problem's end", lambda: "robot:" not in problems(zoe).get("bots_failing", ""), 30, 0.2)
        assert texts[-1] not in slow.texts_until("up"), "each event hangs for 15 seconds"
        slow.answers.set()
        assert list(dict.fromkeys(slow.texts_until(texts[-1]))) == ["up", *texts]


@pytest.mark.sampled(3, group="features in a failover")
def test_refused_events_delay_no_mention_and_outlast_a_failover(three_nodes: Cluster) -> None:
    def take(request: Request) -> Reply:
        taken.append(request.text)
        return Reply()

    leader, texts, taken = three_nodes.leader(), list(map(str, range(20))), list[str | None]()
    with team_of(three_nodes.followers()[0].url) as zoe, HttpBot() as program:
        program.reply = lambda request: (
            take(request) if request.payload["event"]["type"] == "app_mention" else Reply(400)
        )
        program.secret = create(zoe, "robot", program.url)[1]
        for text in (*texts, "@robot"):
            write(zoe, text)
        wait_for("the mention", lambda: taken, 10)
        wait_for("the report", lambda: zoe.get("/team/bots/robot/status").json()["Unacknowledged"] >= len(texts), 30)
        leader.kill()
        program.reply = take
        wait_for("the retries", lambda: set(texts) <= set(taken), 60)


@pytest.mark.deep
@pytest.mark.parametrize("program", ["oauth_bot.py", "oauth_bot.mjs"])
def test_events_wait_for_a_bolt_program_that_has_no_installation(node: Node, program: str) -> None:
    def detail() -> str:
        return zoe.get("/team/bots/robot/status").json()["HTTP"]["Detail"]

    here = Path(__file__).with_name
    with team_of(node.url) as zoe:
        bot, secret = create(zoe, "robot", f"http://127.0.0.1:{(port := free_port())}")
        write(zoe, "hello")
        for given, words in ((secret, "has no installation"), ("wrong", "SLACK_SIGNING_SECRET")):
            with bolt(here(program), node.url, bot, port, SLACK_SIGNING_SECRET=given):
                wait_for(words, lambda words=words: words in detail(), 60, 0.2)
        with bolt(here(program.replace("oauth", "http")), node.url, bot, port, SLACK_SIGNING_SECRET=secret):
            wait_for("the greeting", lambda: "Welcome" in zoe.get("/rooms/hall").text, 60, 0.2)


@pytest.mark.deep
def test_a_node_that_was_down_fetches_the_secret_and_a_lost_one_is_a_problem(three_nodes: Cluster) -> None:
    late = three_nodes.followers()[0]
    with team_of(three_nodes.leader().url) as zoe, HttpBot() as program:
        late.kill()
        program.secret = create(zoe, "robot", program.url)[1]
        late.start()
        wait_for("the secret", lambda: [each for each in (late.data_dir / FOLDER).glob("*") if not each.suffix], 30)
        for keeper in (late, None):
            for each in three_nodes:
                each.kill()
                if each is not keeper:
                    shutil.rmtree(each.data_dir / FOLDER, ignore_errors=True)
            three_nodes.start()
            if keeper:
                write(zoe, "restarted")
                program.texts_until("restarted")
        assert "signing secret" in problems(zoe)["bots_failing"]


@pytest.mark.deep
def test_no_copy_has_the_secret_and_a_restored_chat_calls_nobody_unasked(
    new_cluster: Callable[..., Cluster], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def cli(*words: str) -> str:
        return command(*words, "--url", node.url)

    def log_in() -> httpx2.Client:
        token = httpx2.post(f"{node.url}/login", json={"User": "zoe", "Password": "correct horse"}).json()["Token"]
        monkeypatch.setenv("RAFTCHAT_TOKEN", token)
        return httpx2.Client(base_url=node.url, headers={"Authorization": f"Bearer {token}"}, timeout=30)

    def secret_in(variables: str) -> str:
        return variables.partition("SLACK_SIGNING_SECRET=")[2].split()[0]

    (node,) = new_cluster(1, "--workers", "1").start()
    with team_of(node.url) as zoe, log_in(), HttpBot() as program:
        program.secret = secret_in(cli("bot", "create", "robot", "--request-url", program.url))
        assert f"raft-chat hook outgoing --allow {program.url}" in cli("bot", "status", "robot")
        cli("hook", "outgoing", "--allow", program.url)
        cli("bot", "events", "robot", "message.channels")
        cli("bot", "urls", "robot", "--command", "go", f"{program.url}/go")
        write(zoe, "before")
        program.texts_until("before")
        command("backup", tmp_path / "backup", "--data-dir", node.data_dir)
        node.stop()
        files = [path.read_bytes() for path in (tmp_path / "backup").rglob("*") if path.is_file()]
        command("export", export := tmp_path / "team.jsonl", "--data-dir", node.data_dir)
        for copy in (b"".join(files), export.read_bytes()):
            assert (program.url.encode() in copy, program.secret.encode() in copy) == (True, False)

        calls, (node,) = program.calls, (again := new_cluster(1, "--workers", "1"))
        shutil.rmtree(node.data_dir, ignore_errors=True)
        command("restore", tmp_path / "backup", "--cluster", again.peers[0], "--data-dir", node.data_dir)
        again.start()
        with log_in() as restored, SyncClient(node.url, token=restored.headers["Authorization"][7:]) as admin:
            write(restored, "drill")
            assert "hooks, bots (robot)" in problems(restored)["off_since_restore"]
            program.secret = secret_in(cli("bot", "new-tokens", "robot"))
            write(restored, "after")
            assert (admin.bot_status("robot").http["State"], program.calls) == ("off", calls)
            cli("hook", "outgoing", "--on")
            assert program.texts_until("after") == ["before", "after"]
            bot = admin.set_bot("robot")
            assert bot.subscriptions == ("message.channels",)
            assert bot.request_urls == RequestUrls(program.url, program.url, {"/go": f"{program.url}/go"})
            assert (bot.address, admin.set_bot("robot", request_urls=RequestUrls()).request_urls) == (node.url, None)


@pytest.mark.deep
def test_a_bot_and_an_assistant_go_on_after_recover(three_nodes: Cluster) -> None:
    survivor = three_nodes.followers()[0]
    with team_of(survivor.url) as zoe, HttpBot() as program:
        program.secret = create(zoe, "robot", program.url)[1]
        zoe.put("/team/assistants", json={"OAuth": True}).raise_for_status()
        helper = Assistant(zoe)
        tokens = helper.connect(zoe.headers["Authorization"].removeprefix("Bearer "))
        lose_all_but(three_nodes, survivor)
        write(zoe, "recovered")
        assert program.texts_until("recovered") == ["recovered"]
        assert helper.works(helper.refresh(tokens))

"""Unchanged programs on Slack's own frameworks, against real nodes."""

from __future__ import annotations

import json
import shutil
import signal
import ssl
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from pathlib import Path
from typing import Any
from unittest.mock import ANY

import httpx2
import pytest
from websockets.sync.client import connect

from tests.support.bolt_programs import bolt, team_of, use_when_connected
from tests.support.bots import make_bot
from tests.support.certificates import Authority
from tests.support.nodes.aged import also_aged
from tests.support.nodes.cluster import HOST, Cluster, free_port
from tests.support.nodes.proxies import Site, nginx
from tests.support.nodes.third_party import require, running
from tests.support.server.socket_mode import Socket, gists
from tests.support.waiting import wait_for

pytestmark = pytest.mark.deep

HERE = Path(__file__).parent
EDITS = 500
MESSAGES = 1000
KILL_EVERY_S = 10
STOPPED_S = 60


@pytest.mark.parametrize("program", ["bolt_bot.py", "bolt_bot.mjs"])
def test_a_bolt_program_serves_a_command_answers_reacts_uploads_and_edits(three_nodes: Cluster, program: str) -> None:
    """The bot, the person's requests and the person's socket are on three different nodes."""

    def said(text: str) -> dict[str, Any]:
        def found() -> dict[str, Any] | None:
            return next((each for each in zoe.get("/rooms/hall").json() if each["Message"] == text), None)

        return wait_for(text, found, 120, 0.2)

    def write(text: str) -> int:
        return zoe.post("/rooms/hall", json={"Message": text}).json()["ID"]

    zoe, address = team_of(three_nodes[1].url), f"ws{three_nodes[2].url.removeprefix('http')}/ws?ephemeral=true"
    login = {"Authorization": zoe.headers["Authorization"]}
    bot = make_bot(zoe, "robot", "/deploy")
    assert zoe.put("/me/rooms/hall", json={"Joined": True}, headers=bot.headers).is_success
    with closing(zoe), bolt(HERE / program, three_nodes[3].url, bot):
        with connect(address, additional_headers=login, proxy=None) as page:
            use_when_connected(zoe, "hall", "/deploy", "it")
            while "Ephemeral" not in (frame := json.loads(page.recv(30))):
                pass
        assert frame["Ephemeral"] == {"RoomName": "hall", "User": "robot", "Text": "Deploying it", "ID": ANY}
        assert said("Deployed")["User"] == "robot"

        mention = write("@robot go")
        assert said("On it, **boss**")["Thread"] == mention
        assert wait_for("a reaction", lambda: said("@robot go").get("Reactions"), 30)[0]["Emoji"] == "👀"

        write("report")
        (file,) = said("here")["Files"]
        assert zoe.get(f"/files/{file['Hash']}/a.txt").text == "all is well"

        write(f"count to {EDITS}")
        said("counted")
        assert "EditedAt" in said(str(EDITS))


def test_a_program_that_acknowledges_after_its_listeners_loses_no_backlog_when_it_is_killed(
    new_cluster: Callable[..., Cluster], tmp_path: Path
) -> None:
    def handled() -> set[str]:
        return set(record.read_text().split())

    url, texts = new_cluster(1).start()[1].url, set(map(str, range(200)))
    (record := tmp_path / "texts").touch()
    with team_of(url) as zoe:
        program = HERE / "slow_bot.py", url, make_bot(zoe, "robot", "/ping"), record
        with bolt(*program):
            use_when_connected(zoe, "hall", "/ping")
        assert all(zoe.post("/rooms/hall", json={"Message": text}).is_success for text in texts)
    with bolt(*program):
        wait_for("a part of the backlog", lambda: len(handled()) >= 30, 60)
    assert handled() < texts
    with bolt(*program):
        wait_for("the rest", lambda: handled() == texts, 60)


@also_aged
def test_a_second_socket_takes_over_when_the_first_ones_node_is_killed(three_nodes: Cluster) -> None:
    """Each URL is given by one node, and used at another."""

    def socket_at(node: int) -> Socket:
        answer = zoe.post("/slack/api/apps.connections.open", headers={"Authorization": f"Bearer {bot.app_token}"})
        return Socket(answer.json()["url"].replace(three_nodes[1].url[4:], three_nodes[node].url[4:]))

    def write(text: str) -> None:
        once = {"Idempotency-Key": text}
        wait_for("a post", lambda: zoe.post("/rooms/hall", json={"Message": text}, headers=once).is_success, 30)

    with team_of(three_nodes[1].url) as zoe:
        bot = make_bot(zoe)
        with socket_at(2) as waiting, socket_at(3) as holder:
            write("unacknowledged")
            first = holder.next()
            with pytest.raises(TimeoutError):
                waiting.next(2)
            three_nodes[3].kill()
            write("end")
            again = waiting.until("end")
    assert (gists(again), again[0]["payload"]) == (["message unacknowledged"], first["payload"])


def test_a_bot_behind_the_proxy_misses_nothing_while_nodes_are_killed_and_it_is_stopped(
    new_cluster: Callable[..., Cluster], tmp_path: Path, figure: Callable[[str], None]
) -> None:
    """In JavaScript, because Slack's client for Python speaks TLS only to port 443."""
    require("nginx")
    authority = Authority(tmp_path)
    own = authority.issue()
    shutil.copy(own.cert, tmp_path / "fullchain.pem")
    shutil.copy(own.key, tmp_path / "privkey.pem")
    cluster = new_cluster(3, "--trusted-proxies", HOST).start()
    site = Site(cluster, tmp_path, free_port(), free_port(), ssl.create_default_context(cafile=authority.path))
    with team_of(cluster[1].url) as direct:
        bot = make_bot(direct, "robot", "/ping")
        assert direct.put("/me/rooms/hall", json={"Joined": True}, headers=bot.headers).is_success
    zoe = httpx2.Client(base_url=f"{site.url}/chat", verify=site.trust, headers=direct.headers, timeout=30)
    (record := tmp_path / "events").touch()
    duration_s = STOPPED_S + 5 * KILL_EVERY_S

    def received() -> list[list[str]]:
        return [line.split() for line in record.read_text().split("\n")[:-1]]

    def post(number: int) -> bool:
        with suppress(httpx2.TransportError):
            once = {"Idempotency-Key": f"message-{number}"}
            return zoe.post("/rooms/hall", json={"Message": str(number)}, headers=once).is_success
        return False

    def post_all() -> None:
        for number in range(MESSAGES):
            time.sleep(max(0, began_s + number * duration_s / MESSAGES - time.monotonic()))
            wait_for("a post", lambda number=number: post(number), 60, 0.1)

    with (
        zoe,
        running(nginx(site), tmp_path, lambda: zoe.get("/readyz")),
        bolt(
            HERE / "recorder.mjs", f"{site.url}/chat", bot, record, NODE_EXTRA_CA_CERTS=str(authority.path)
        ) as program,
        ThreadPoolExecutor(1) as pool,
    ):
        use_when_connected(zoe, "hall", "/ping")
        began_s = time.monotonic()
        posting = pool.submit(post_all)
        for kill in range(1, duration_s // KILL_EVERY_S + 1):
            time.sleep(max(0, began_s + kill * KILL_EVERY_S - time.monotonic()))
            if kill in (3, 3 + STOPPED_S // KILL_EVERY_S):
                program.send_signal(signal.SIGSTOP if kill == 3 else signal.SIGCONT)
            node = cluster[kill % 3 + 1]
            node.kill()
            node.start()
            node.wait_ready()
        posting.result()
        wait_for("the last message", lambda: any(text == str(MESSAGES - 1) for _, text in received()), 120, 0.5)
    events = received()
    assert list(dict.fromkeys(text for _, text in events)) == list(map(str, range(MESSAGES)))
    assert len({tuple(event) for event in events}) == len({event_id for event_id, _ in events}) == MESSAGES
    figure(f"{MESSAGES} messages, {kill} kills: {len(events) - MESSAGES} events came again")

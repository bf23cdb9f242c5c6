"""Message edits and deletions on three real nodes, with the leader killed between the steps.

Every node shows the same, a resumed stream gets every change, and the old text ends up in no file of any node.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator
from pathlib import Path

import httpx2
import pytest
from websockets.sync.client import connect

from tests.nodes.edited_room import SMALL, Chat, ask, files_with
from tests.support.blocks import actions, button
from tests.support.bots import bot_client, make_bot
from tests.support.nodes.cluster import Cluster, command
from tests.support.waiting import wait_for


def steps(chat: Chat) -> Iterator[None]:
    """Each yield is a moment at which the leader may die."""
    ids = [chat.post(number, f"text-{number}") for number in range(5)]
    yield
    chat.edit(0, ids[1], "better-1")
    yield
    chat.delete(1, ids[3])
    yield
    chat.edit(2, ids[1], "best-1")
    chat.check()
    yield
    answer = ask(chat.cluster, 1, "PATCH", f"/rooms/{chat.room}/messages/{ids[3]}", {"Message": "late"}, chat.token)
    assert answer.json()["code"] == "message_not_found"
    chat.check()
    assert resumed(chat, 0, ids[0] - 1) == chat.said


def resumed(chat: Chat, which: int, since: int) -> dict[int, str]:
    """What a stream from `since` on tells of the room, as a client would keep it: ID → text. Posts what ends it."""
    running = [node for node in chat.cluster if node.running()]
    url = running[which % len(running)].url.replace("http", "ws", 1)
    said: dict[int, str] = {}
    last, behind = chat.post(which, "the end"), since
    with connect(f"{url}/ws?room={chat.room}&since={since}", open_timeout=15) as socket:
        while last not in said:
            frame = json.loads(socket.recv(timeout=30))
            assert "Reset" not in frame
            if "Post" in frame or "Edited" in frame:
                message = frame.get("Post") or frame["Edited"]
                said[message["ID"]] = message["Message"]
            elif "Deleted" in frame:
                said.pop(frame["Deleted"]["ID"], None)
            position = frame.get("Index") or frame.get("Post", {}).get("ID", 0)
            assert not position or position > behind, "in order, each once"
            behind = max(behind, position)
    return said


@pytest.mark.sampled(2)
@pytest.mark.parametrize("moment", range(4))
def test_the_leader_may_die_between_any_two_steps(shared_cluster: Cluster, moment: int) -> None:
    for number, _ in enumerate(steps(Chat(shared_cluster, f"room{moment}", f"user{moment}x"))):
        if number == moment:
            (dead := shared_cluster.leader()).kill()
    dead.start()
    dead.wait_ready()


def eventually(what: str, probe: Callable[[], bool]) -> None:
    wait_for(what, probe, 90, 0.5)


@pytest.mark.sampled(1, group="longest")
def test_the_old_text_is_in_no_file_of_any_node_and_copies_show_what_is_left(tmp_path: Path) -> None:
    with Cluster(3, *SMALL) as cluster:
        cluster.start()
        chat = Chat(cluster, "general", "zoe")
        ids = [chat.post(number, f"secret-{number}-" + "x" * 3000) for number in range(60)]
        for number in ids[:10]:
            chat.edit(number, number, f"draft-{number}")
            chat.edit(number, number, f"final-{number}")
        for number in ids[10:20]:
            chat.delete(number, number)
        with httpx2.Client(base_url=cluster[1].url) as http:
            bot = bot_client(cluster[1].url, make_bot(http).token)
        cluster[1].must_post("bots", "first")
        blocks = [actions(button("go", "of-a-bot", value="of-a-bot"))]
        streamed = bot.chat_startStream(channel="bots", thread_ts=None)
        bot.chat_appendStream(channel=streamed["channel"], ts=streamed["ts"], markdown_text="of-a-bot " * 100)
        for posted in (streamed, bot.chat_postMessage(channel="bots", text="hi", blocks=blocks)):
            bot.chat_delete(channel=posted["channel"], ts=posted["ts"])
        assert files_with(cluster.leader().data_dir, [b"of-a-bot"])
        # One that was away gets it like the others.
        away = cluster.followers()[0]
        away.stop()
        for number in ids[20:30]:
            chat.edit(0, number, f"draft-{number}")
            chat.delete(0, number)
        away.start()
        away.wait_ready()
        chat.check()
        # So that it is sealed, and covered by two snapshots, without the time that this takes where nothing is posted.
        for number in range(80):
            assert cluster[1 + number % 3].post("filler", "f" * 30_000).status_code == 201
        old = [b"secret-%d-" % number for number in range(30)] + [b"draft-%d" % number for number in ids[:30]]
        old.append(b"of-a-bot")

        def gone() -> bool:
            return not any(files_with(node.data_dir, old) for node in cluster)

        eventually("the old text is gone", gone)
        for node in cluster:
            assert files_with(node.data_dir, [b"secret-30-"]), "and nothing else is"
            assert files_with(node.data_dir, [b"final-%d" % ids[0]])
        chat.check()
        for which in range(3):
            assert resumed(chat, which, 0) == chat.said
            told = resumed(chat, which, ids[-1])
            assert {id for id, text in told.items() if text != "the end"} == set(ids[:10]), "the edits alone"
        # All of it again after a start, and from a backup.
        leader = cluster.leader()
        leader.kill()
        leader.start()
        leader.wait_ready()
        chat.check()
        backup = tmp_path / "backup"
        command("backup", backup, "--data-dir", leader.data_dir)
        command("verify", backup)
        assert not files_with(backup, old)
        restored = tmp_path / "restored"
        command("restore", backup, "--data-dir", restored)
        command("verify", restored)
        assert not files_with(restored, old)
        assert files_with(restored, [b"final-%d" % ids[9]])

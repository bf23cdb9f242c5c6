"""Room settings on real nodes: posts that race an archive, a failover, and a restore."""

from __future__ import annotations

import shutil
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import httpx2
import pytest

from raftchat.client import Refused, RoomSettings, SyncClient
from tests.support.nodes.cluster import Cluster, command
from tests.support.nodes.people import PASSWORD, account
from tests.support.plain import NO_TLS
from tests.support.waiting import wait_for

pytestmark = pytest.mark.deep


def test_no_node_shows_a_post_that_follows_the_archive(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(3, "--workers", "1").start()
    leader, (one, other) = cluster.leader(), cluster.followers()
    token = account(leader, "zoe")
    headers = {"Authorization": f"Bearer {token}"}
    taken: list[int] = []

    def post_until_refused(url: str) -> str:
        with httpx2.Client(headers=headers, verify=NO_TLS, timeout=30) as client:
            for _ in range(2000):
                if (answer := client.post(f"{url}/rooms/a", json={"Message": "racing"})).status_code != 201:
                    return str(answer.json()["code"])
                taken.append(answer.json()["ID"])
        return "never refused"

    with SyncClient([leader.url, one.url], token=token) as chat, SyncClient(other.url, token=token) as phone:
        chat.set_private("a")
        with phone.stream(settings=True) as stream, ThreadPoolExecutor() as pool:
            # A refused post that reached the log raises the room's last ID. Nearly every round has one.
            for _ in range(20):
                chat.set_room_settings("a", archived=False)
                enough = len(taken) + 20
                posters = [pool.submit(post_until_refused, node.url) for node in (one, other, one, other)]
                wait_for("posts", lambda enough=enough: len(taken) > enough, 30)
                archived = chat.set_room_settings("a", title="A room", archived=True)
                assert {poster.result() for poster in posters} == {"room_archived"}
                if chat.rooms().rooms[0].last_id > max(taken):
                    break
            assert archived == RoomSettings("a", "A room", archived=True, announcements=False)
            assert next(event for event in stream if isinstance(event, RoomSettings)) == archived
        (room,) = phone.rooms().rooms
        assert (room.title, room.archived, phone.room_people("a")) == ("A room", True, ("zoe",))
        assert room.last_id > max(taken), "no post raced the archive, so this run shows nothing"
        leader.kill()
        for client in (chat, phone):
            assert sorted(message.id for message in client.history("a")) == sorted(taken)
    for node in (one, other):
        node.kill()

    command("verify", one.data_dir)
    (single,) = again = new_cluster(1, "--workers", "1")
    shutil.rmtree(single.data_dir, ignore_errors=True)
    command("restore", one.data_dir, "--cluster", again.peers[0], "--data-dir", single.data_dir)
    again.start()
    with SyncClient(single.url) as chat:
        chat.login("zoe", PASSWORD)
        assert sorted(message.id for message in chat.history("a")) == sorted(taken)
        with pytest.raises(Refused, match="archived"):
            chat.post("a", "late")
        chat.set_room_settings("a", archived=False)
        chat.post("a", "again")

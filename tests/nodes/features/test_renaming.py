"""Renaming an account on three real nodes, whose leader is killed while it amends the messages."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor

import httpx2
import pytest

from tests.nodes.edited_room import SMALL
from tests.support.nodes.cluster import command
from tests.support.nodes.people import asked, register, token_of
from tests.support.rest import bearer
from tests.support.waiting import wait_for

POSTS = 1500


@pytest.mark.deep
def test_a_new_leader_finishes_a_rename(new_cluster, monkeypatch):
    cluster = new_cluster(3, *SMALL).start()
    leader, other = cluster.leader(), cluster.followers()[0]
    register(leader, "ada", Role="admin")
    admin = token_of(leader, "ada")
    register(leader, "quentin", token=admin)
    own = token_of(leader, "quentin")
    assert asked(leader, "PUT", "/rooms/vault", admin, {"Private": True}).is_success
    # These end up in a sealed segment, where the search has only its index.
    assert asked(leader, "POST", "/rooms/vault", admin, {"Message": "ask @quentin"}).is_success
    with httpx2.Client(base_url=leader.url, headers=bearer(own)) as client, ThreadPoolExecutor(8) as posters:
        posts = posters.map(lambda _: client.post("/rooms/general", json={"Message": "word " * 200}), range(POSTS))
        assert all(each.is_success for each in posts)

    monkeypatch.setenv("RAFTCHAT_DATA_DIR", str(leader.data_dir))
    command("user", "rename", "quentin", "noor")

    def progress():
        return asked(other, "GET", "/users/noor", admin).json().get("Renaming")

    wait_for("the first messages are amended", lambda: progress() != {"Amended": 0})
    print("PROGRESS", progress())
    leader.kill()
    wait_for("the new leader is done", lambda: progress() is None, 120)
    assert asked(other, "GET", "/search?q=from:noor&limit=1", admin).json()
    assert [each["Message"] for each in asked(other, "GET", "/rooms/vault", admin).json()] == ["ask @noor"]
    path, authors = "/rooms/general?limit=1000&after=0", []
    while page := asked(other, "GET", path, own).json():
        authors += [(each["User"], each.get("EditedAt")) for each in page]
        path = f"/rooms/general?limit=1000&after={page[-1]['ID']}"
    assert authors == [("noor", None)] * POSTS

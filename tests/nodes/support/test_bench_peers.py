"""The loads of `make bench-peers` do the work that they claim, on real servers."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

import httpx2
import pytest

from bench import wrk
from bench.peers import client_posts, postgres, read_marks
from tests.support.nodes.cluster import Cluster
from tests.support.waiting import wait_for


@pytest.mark.deep
def test_each_request_of_the_mixed_load_is_committed_and_marks_move(new_cluster: Callable[..., Cluster]) -> None:
    """A repeated reaction would be answered without an entry."""
    url = new_cluster(1).start()[1].url
    tokens = client_posts.set_up_team(url)
    requests, more = (
        client_posts.mixed(tokens, "text", client_posts.post_roots(url, tokens, "root")) for _ in range(2)
    )
    reactions = [request for request in more if wrk.EMOJI in request]
    # The second list is short, so that wrk passes through it several times.
    for listed in (requests, reactions[:200]):
        before = client_posts.raft_status(url, tokens)["CommitIndex"]
        rate = wrk.run([url], seconds=3, connections=1, requests=listed)
        assert not rate.errors
        assert client_posts.raft_status(url, tokens)["CommitIndex"] - before >= round(rate.per_s * rate.seconds)

    def is_read() -> bool:
        rooms = httpx2.get(f"{url}/me/rooms", headers={"Authorization": f"Bearer {tokens['person0']}"}).json()
        return any(room["Name"] == "room-0" and room["ReadID"] >= newest for room in rooms)

    login = {"Authorization": f"Bearer {tokens['person1']}"}
    newest = httpx2.post(f"{url}/rooms/room-0", json={"Message": "unread"}, headers=login).json()["ID"]
    assert not is_read()
    read_marks.beside(partial(wrk.run, [url], path="/readyz"), url, tokens, seconds=1, connections=1)
    wait_for("the mark has moved", is_read, 30)


@pytest.mark.deep
def test_postgres_stores_each_insert_with_two_standbys_in_quorum() -> None:
    text = client_posts.typical_text("it's a text")
    with postgres.cluster() as server:
        rate = server.insert(message=text, seconds=2, connections=2)
        stored = server.query("SELECT count(*), message FROM messages GROUP BY message")
        assert stored == f"{round(rate.per_s * rate.seconds)}|{text}"
        assert server.query("SELECT sync_state FROM pg_stat_replication").split() == ["quorum", "quorum"]
        assert server.query("SHOW fsync; SHOW synchronous_commit; SHOW listen_addresses") == "on\non\n127.0.0.1"
        server.reset()
        assert server.query("SELECT count(*) FROM messages") == "0"
        rate = server.insert(message=text, seconds=2, connections=2, work="mixed")
        counts = (
            "count(*) FROM messages",
            "count(*) FROM reactions",
            "count(*) FROM replies",
            "sum(replies) FROM roots",
        )
        messages, reactions, replies, in_threads = (int(server.query(f"SELECT {each}")) for each in counts)
        assert messages + reactions == round(rate.per_s * rate.seconds)
        assert 0 < int(server.query("SELECT count(*) FROM followers")) <= replies == in_threads

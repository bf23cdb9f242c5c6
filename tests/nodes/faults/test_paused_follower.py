"""A follower that was paused while a right was revoked accepts no post that needs that right."""

from __future__ import annotations

import httpx2
import pytest

from tests.support.nodes.cluster import Cluster, tell_the_same
from tests.support.nodes.people import account, asked
from tests.support.rest import bearer
from tests.support.waiting import later, wait_for

ENDS = [("POST", "/logout", 401), ("DELETE", "/rooms/vault/members/yan", 403)]


@pytest.mark.deep
def test_paused_follower_refuses_posts_whose_right_was_revoked_meanwhile() -> None:
    with Cluster(3) as cluster:
        cluster.start()
        leader = cluster.leader()
        wait_for("the feature level", lambda: leader.level_settled)
        zoe = account(leader, "zoe")
        assert asked(leader, "PUT", "/rooms/vault", zoe, {"Private": True}).is_success
        statuses = []
        for method, path, _ in ENDS * 3:
            leader, follower = cluster.leader(), cluster.followers()[0]
            yan = account(leader, "yan")
            assert asked(leader, "PUT", "/rooms/vault/members/yan", zoe, {"Role": "member"}).is_success
            assert asked(follower, "GET", "/rooms/vault", yan).is_success
            with httpx2.Client(base_url=follower.url, headers=bearer(yan), timeout=30) as client:
                for _ in range(3):
                    assert client.post("/rooms/vault", json={"Message": "in time"}).status_code == 201
                raft = follower.processes().raft
                raft.suspend()
                try:
                    assert asked(leader, method, path, yan).is_success
                    late = later(lambda client=client: client.post("/rooms/vault", json={"Message": "too late"}))
                    with pytest.raises(TimeoutError):
                        late.result(0.3)
                finally:
                    raft.resume()
                statuses.append(late.result(30).status_code)
        assert statuses == [status for _, _, status in ENDS * 3]
        for node in cluster:
            assert {each["Message"] for each in asked(node, "GET", "/rooms/vault", zoe).json()} == {"in time"}
        tell_the_same(cluster.nodes)

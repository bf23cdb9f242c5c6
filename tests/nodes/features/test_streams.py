"""A WebSocket stream gets every message once, in order, while other nodes stop and start."""

from __future__ import annotations

import asyncio

import httpx2
import pytest
from websockets.exceptions import ConnectionClosed
from websockets.sync.client import connect

from tests.nodes.frames import next_frame
from tests.support.nodes.checker import check
from tests.support.nodes.cluster import Cluster
from tests.support.nodes.history import Outcome
from tests.support.nodes.load import Load
from tests.support.plain import NO_TLS


@pytest.mark.sampled(1)
@pytest.mark.parametrize("victim", ["follower", "leader"])
def test_a_stream_sees_everything_once_while_another_node_dies_and_returns(
    shared_cluster: Cluster, victim: str
) -> None:
    cluster = shared_cluster
    leader = cluster.leader()
    follower, other = (node for node in cluster if node is not leader)
    dies = other if victim == "follower" else leader
    load = Load([node for node in cluster if node is not dies], ["general", "ops"], seed=5)

    async def scenario() -> None:
        watchers = [asyncio.create_task(load.watch(follower)) for _ in range(3)]
        async with load.running(posters=4, pause_s=0.005):
            await load.acknowledges(50)
            await asyncio.to_thread(dies.kill)
            await load.acknowledges(100)
            dies.start()
            await asyncio.to_thread(dies.wait_ready)
            await load.acknowledges(50)
        load.nodes.append(dies)  # it is asked for its story, too
        await load.finish()
        async with asyncio.timeout(60):
            await asyncio.gather(*watchers)

    asyncio.run(scenario())
    assert not check(load.history)
    assert len(load.history.streams) == 3, "a stream broke although its own node stayed up"
    assert all(stream.drained for stream in load.history.streams)
    assert load.history.count(Outcome.OK) >= 200


def test_a_removed_node_closes_its_websockets_with_1001(shared_cluster: Cluster) -> None:
    """1001, where a node that is only stopped says 1012 (RFC 6455, 7.4.1)."""
    leader = shared_cluster.leader()
    goes = shared_cluster.followers()[0]
    with connect(f"{goes.url.replace('http', 'ws', 1)}/ws", compression=None) as stream:
        assert httpx2.delete(f"{leader.url}/raft/{goes.id}", timeout=30, verify=NO_TLS).status_code == 204
        with pytest.raises(ConnectionClosed) as closed:
            next_frame(stream, 30)
    assert closed.value.rcvd is not None
    assert closed.value.rcvd.code == 1001

"""`raft-chat post` and `raft-chat tail` through the failure of a real node."""

from __future__ import annotations

import json

from tests.support.command_line import tailing
from tests.support.nodes.cluster import Cluster, raft_chat
from tests.support.nodes.starts import run_command


def test_both_go_on_when_their_node_is_killed() -> None:
    with Cluster(3) as cluster:
        leader = cluster.start().leader()
        urls = ",".join(node.url for node in (leader, *cluster.followers()))

        def post(text: str) -> None:
            run_command([*raft_chat(), "post", "general", text, "--url", urls, "--key", text], check=True)

        post("a")
        with tailing(urls, "--json") as tail:
            lines = [tail.stdout.readline()]
            leader.kill()
            for text in "bac":
                post(text)
            lines += [tail.stdout.readline(), tail.stdout.readline()]
        assert [json.loads(line)["Post"]["Message"] for line in lines] == ["a", "b", "c"]

"""`raft-chat post` and `raft-chat tail` through the failure of a real node."""

from __future__ import annotations

import contextlib
import json
import subprocess
from collections.abc import Iterator
from typing import Any

from tests.support.nodes.cluster import Cluster, raft_chat


@contextlib.contextmanager
def tailing(urls: str, *arguments: str) -> Iterator[Any]:
    # Whoever runs these tests in the background has SIGINT ignored, and children inherit that.
    command = ["env", "--default-signal=INT", *raft_chat(), "tail", "--url", urls, *arguments]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as tail:
        try:
            yield tail
        finally:
            tail.kill()


def test_both_go_on_when_their_node_is_killed() -> None:
    with Cluster(3) as cluster:
        leader = cluster.start().leader()
        urls = ",".join(node.url for node in (leader, *cluster.followers()))

        def post(text: str) -> None:
            subprocess.run([*raft_chat(), "post", "general", text, "--url", urls, "--key", text], check=True)

        post("a")
        with tailing(urls, "--json") as tail:
            lines = [tail.stdout.readline()]
            leader.kill()
            for text in "bac":
                post(text)
            lines += [tail.stdout.readline(), tail.stdout.readline()]
        assert [json.loads(line)["Post"]["Message"] for line in lines] == ["a", "b", "c"]

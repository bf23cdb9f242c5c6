"""Environment variables that a node's libraries would read, set for other programs, do not affect the node."""

from __future__ import annotations

import importlib.util
import re
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from websockets.sync.client import connect

from tests.support.nodes.cluster import Cluster

pytestmark = pytest.mark.no_fork
LIBRARIES = ("anyio", "click", "h11", "httptools", "prometheus_client", "starlette", "uvicorn", "uvloop", "websockets")
IN_C = {"UV_THREADPOOL_SIZE", "UV_USE_IO_URING"}
"""Of libuv, which is in uvloop."""
OF_TERMINALS = {"LESS", "PAGER", "TERM"}
"""What click asks for its help, and a shell knows."""


def read_by_libraries() -> Iterator[str]:
    """Every variable that their sources name."""
    for library in LIBRARIES:
        found = importlib.util.find_spec(library)
        assert found is not None
        assert found.submodule_search_locations is not None
        for directory in found.submodule_search_locations:
            for path in Path(directory).rglob("*.py"):
                yield from re.findall(r"""environ(?:\.get)?[\[(]\s*["'](\w+)["']""", path.read_text())


def test_no_variable_of_a_library_reaches_a_node(new_cluster: Callable[..., Cluster]) -> None:
    names = ({*read_by_libraries()} | IN_C) - OF_TERMINALS
    assert names >= {"WEB_CONCURRENCY", "FORWARDED_ALLOW_IPS", "WEBSOCKETS_MAX_LINE_LENGTH"}
    cluster = new_cluster(1, "--workers", "2")
    node = cluster[1]
    node.environment |= dict.fromkeys(names, "no value of any kind")
    (node.directory / ".env").write_text("WEB_CONCURRENCY=x\nRAFTCHAT_WORKERS=x\n")
    cluster.start()
    workers = node.wait_processes(2).workers
    node.must_post("general", "hello")
    assert node.texts("general") == ["hello"]
    assert node.metrics()["raftchat_raft_up"] == 1
    with connect(node.url.replace("http", "ws") + "/ws?since=0") as stream:
        assert "Hello" in str(stream.recv(10))
    assert {process.pid for process in node.wait_processes(2).workers} == {process.pid for process in workers}

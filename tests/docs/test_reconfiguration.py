"""Dynamic cluster reconfiguration: the commands as they are given, through a shell, with the ports that they name."""

from __future__ import annotations

import pytest

from tests.support.documents import POST_HELLO, README, THREE, posts
from tests.support.nodes.terminal import Terminal, terminal
from tests.support.waiting import wait_for

__all__ = ["terminal"]

ADD = "curl -L http://127.0.0.1:12380/raft/4 -d http://127.0.0.1:42379"
JOIN = (
    "raft-chat --id 4 --cluster http://127.0.0.1:12379,http://127.0.0.1:22379,http://127.0.0.1:32379,"
    "http://127.0.0.1:42379 --port 42380 --join"
)
REMOVE = "curl -L http://127.0.0.1:12380/raft/3 -X DELETE"


def done(terminal: Terminal, command: str) -> None:
    """Fails unless curl succeeds and prints nothing, as of a 204."""
    ended = terminal.run(command)
    assert (ended.returncode, ended.stdout) == (0, ""), command


@pytest.mark.sampled(1, group="long")
def test_a_node_joins_and_another_is_removed(terminal: Terminal) -> None:
    nodes = [terminal.start(command) for command in THREE]
    terminal.wait_ready()
    terminal.curl(POST_HELLO)
    done(terminal, ADD)
    terminal.start(JOIN)
    terminal.wait_ready()
    assert set(terminal.curl(POST_HELLO.replace("12380", "42380").replace("hello", "from 4"))) == {"ID", "PostedAt"}
    assert posts(terminal.curl("curl -L http://127.0.0.1:42380/rooms/general")) == [
        ("username", "hello"),
        ("username", "from 4"),
    ]
    # Node 4 may be promoted just now, by itself: that is no conflict that a user would hear of.
    done(terminal, REMOVE)
    assert nodes[2].wait(20) == 0, "node 3 shuts itself down"
    assert set(terminal.curl(POST_HELLO.replace("hello", "without 3"))) == {"ID", "PostedAt"}

    def roles() -> dict[int, str]:
        members = terminal.curl("curl -L http://127.0.0.1:42380/raft")["Members"]
        return {member["ID"]: member["Role"] for member in members}

    # What a follower tells is what it has heard so far.
    wait_for("node 4 has its place", lambda: roles() == {1: "voter", 2: "voter", 4: "voter"}, 60)
    again = terminal.run(THREE[2])
    assert again.returncode == 3
    assert "was removed from its cluster" in again.stderr
    assert "`raft-chat member invite`" in again.stderr


@pytest.mark.parametrize("command", [ADD, JOIN, REMOVE])
def test_the_readme_shows_what_is_tested_here(command: str) -> None:
    assert command in README.read_text()

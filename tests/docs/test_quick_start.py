"""The quick start's commands, verbatim, through a shell, with the ports that they name."""

from __future__ import annotations

import signal

import pytest

from tests.support.documents import ONE, POST_HELLO, README, THREE, posts
from tests.support.nodes.terminal import Terminal, terminal

__all__ = ["terminal"]


READ_ROOM = "curl -L http://127.0.0.1:12380/rooms/general"
READ_ROOMS = "curl -L http://127.0.0.1:12380/rooms"
POST_FOO = """curl -L http://127.0.0.1:12380/rooms/general -d '{"Message": "foo", "User": "username"}'"""
POST_BAR = """curl -L http://127.0.0.1:22380/rooms/general -d '{"Message": "bar", "User": "username"}'"""
READ_GENERAL = "curl -L http://127.0.0.1:12380/general"


@pytest.mark.smoke
def test_single_node(terminal: Terminal) -> None:
    terminal.start(ONE)
    terminal.wait_ready()
    posted = terminal.curl(POST_HELLO)
    assert set(posted) == {"ID", "PostedAt"}
    (message,) = terminal.curl(READ_ROOM)
    assert message == posted | {"User": "username", "Message": "hello"}
    assert terminal.curl(READ_ROOMS) == ["general"]


@pytest.mark.smoke
def test_three_nodes_take_and_show_messages_on_any_member(terminal: Terminal) -> None:
    for command in THREE:
        terminal.start(command)
    terminal.wait_ready()
    for port in (12380, 22380, 32380):
        terminal.curl(POST_HELLO.replace("12380", str(port)).replace("hello", f"hello from {port}"))
    for port in (12380, 22380, 32380):
        assert posts(terminal.curl(READ_ROOM.replace("12380", str(port)))) == [
            ("username", f"hello from {p}") for p in (12380, 22380, 32380)
        ]


@pytest.mark.smoke
def test_cluster_recovery(terminal: Terminal) -> None:
    nodes = [terminal.start(command) for command in THREE]
    terminal.wait_ready()
    terminal.curl(POST_FOO)
    nodes[0].send_signal(signal.SIGINT)  # what Ctrl-C does
    assert nodes[0].wait(15) == 0
    assert set(terminal.curl(POST_BAR)) == {"ID", "PostedAt"}
    terminal.start(THREE[0])
    terminal.wait_ready()
    assert posts(terminal.curl(READ_GENERAL)) == [("username", "foo"), ("username", "bar")]


@pytest.mark.parametrize("command", [ONE, *THREE, POST_HELLO, READ_ROOM, READ_ROOMS, POST_FOO, POST_BAR, READ_GENERAL])
def test_the_readme_shows_what_is_tested_here(command: str) -> None:
    assert command in README.read_text()

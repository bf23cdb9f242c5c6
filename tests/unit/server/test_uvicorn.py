"""Lists every undocumented name of uvicorn's classes that a worker uses, and checks that it exists.

Any 0.x release of uvicorn may change these, so pyproject.toml allows only tested versions. To allow the next one, run
`make package-test` with it. If a name is gone, find its replacement in uvicorn.
"""

from __future__ import annotations

import ast
import inspect
import re
import textwrap
from pathlib import Path

import pytest
import uvicorn
from uvicorn.protocols.http.flow_control import FlowControl
from uvicorn.protocols.http.httptools_impl import HttpToolsProtocol, RequestResponseCycle
from uvicorn.protocols.websockets.websockets_sansio_impl import WebSocketsSansIOProtocol
from uvicorn.server import ServerState

from raftchat.server import http_server
from raftchat.server.drivers.fast_path import http_protocol
from raftchat.server.drivers.fast_path._fast_posts import FastPost
from raftchat.server.drivers.fast_path._fast_reads import FastRead
from raftchat.server.drivers.fast_path.cycle import FastCycle
from raftchat.server.drivers.websocket import protocol

TAKEN: dict[type, str] = {
    uvicorn.Server: "capture_signals config main_loop serve server_state servers should_exit shutdown started startup",
    ServerState: "connections default_headers tasks total_requests",
    HttpToolsProtocol: """
        _should_upgrade _start_asgi_task client connection_lost connection_made cycle data_received eof_received
        expect_100_continue flow handle_websocket_upgrade headers loop on_body on_header on_headers_complete
        on_message_begin on_message_complete on_response_complete parser pause_writing pipeline resume_writing scheme
        scope server server_state shutdown transport url
    """,
    FlowControl: "pause_reading read_paused resume_reading write_paused",
    RequestResponseCycle: """
        body disconnected keep_alive message_event more_body response_complete response_started
    """,
    WebSocketsSansIOProtocol: """
        client close_sent close_timer conn connection_lost curr_msg_data_type data_received disconnected frames
        handle_close handle_connect handle_cont handle_parser_exception handle_pong handshake_complete
        handshake_initiated keepalive_timeout loop pause_writing queue read_paused resume_writing scope send
        send_receive_event_to_app shutdown stop_keepalive transport writable
    """,
}
BUILT_ON = {
    http_protocol.HttpProtocol: HttpToolsProtocol,
    http_protocol._Flow: FlowControl,
    protocol.SocketProtocol: WebSocketsSansIOProtocol,
    http_server.HttpServer: uvicorn.Server,
}
WORKER = Path(http_server.__file__).parent


def source(of: type) -> str:
    return textwrap.dedent(inspect.getsource(of))


def provided(by: type) -> set[str]:
    """Its methods, and what they set."""
    methods = {name for name in vars(by) if not name.startswith("__")}
    return methods | set(re.findall(r"\bself\.(\w+)(?:: [^=\n]+)? = ", source(by)))


@pytest.mark.parametrize("of", TAKEN, ids=lambda of: of.__name__)
def test_uvicorn_has_what_a_worker_takes(of: type) -> None:
    gone = set(TAKEN[of].split()) - provided(of)
    assert not gone, f"uvicorn {uvicorn.__version__}: {of.__name__} has no {', '.join(sorted(gone))}"


@pytest.mark.parametrize("ours", BUILT_ON, ids=lambda ours: ours.__name__)
def test_all_that_our_classes_take_is_named_here(ours: type) -> None:
    base = BUILT_ON[ours]
    used = {
        node.attr
        for node in ast.walk(ast.parse(source(ours)))
        if isinstance(node, ast.Attribute) and ast.unparse(node.value) in ("self", "super()")
    }
    unnamed = (used | set(vars(ours))) & provided(base) - set(TAKEN[base].split())
    assert not unnamed, unnamed


@pytest.mark.slow
@pytest.mark.parametrize("name", ["protocol", "server_state", "flow", "cycle"])
def test_all_that_is_taken_elsewhere_is_named_here(name: str) -> None:
    of = {
        "protocol": HttpToolsProtocol,
        "server_state": ServerState,
        "flow": FlowControl,
        "cycle": RequestResponseCycle,
    }
    taken = set()
    for path in [*WORKER.rglob("*.py"), *WORKER.rglob("*.pyx")]:
        taken |= set(re.findall(rf"\b{name}\.(\w+)", path.read_text()))
    unnamed = taken & provided(of[name]) - set(TAKEN[of[name]].split())
    assert not unnamed, unnamed


@pytest.mark.parametrize("ours", [FastCycle, FastPost, FastRead], ids=lambda ours: ours.__name__)
def test_our_cycles_have_what_uvicorn_looks_at(ours: type) -> None:
    """They take the place of its own, so whatever its protocol asks of that they are asked, too."""
    asked = set(re.findall(r"\bself\.cycle\.(\w+)", source(HttpToolsProtocol)))
    have = set(dir(ours)) | set(re.findall(r"\bself\.(\w+) = ", source(ours) if ours is FastCycle else ""))
    assert not asked - have, f"uvicorn {uvicorn.__version__} asks for {asked - have}"

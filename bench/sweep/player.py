"""Runs the scripts of `tests/nodes/releases/day` on a generated team, and measures each step that succeeds."""

from __future__ import annotations

import contextlib
import json
import socket
import sys
import time
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

import httpx2
import psutil
from starlette.routing import compile_path
from websockets.sync.client import connect

from bench.decade.build import History, linked_copy
from bench.decade.probe import cpu_s
from bench.decade.team import ADMIN, token_of
from bench.sweep.team import wait_until_idle
from raftchat import __version__
from raftchat.client import SyncClient
from raftchat.server.core.feeds.feed import declared_feeds
from raftchat.server.drivers.mcp.methods import TOOLS
from raftchat.server.drivers.routing import declared_routes
from raftchat.server.drivers.slack.dispatch import METHODS
from tests.nodes.releases.day.player import TIMEOUT_S, Day
from tests.support.command_line import every_command
from tests.support.plain import NO_TLS
from tests.support.rest import bearer
from tests.support.server.socket_mode import Socket
from tests.support.waiting import later
from tests.unit.client.calls import CALLS

ROUTES = {route.request: compile_path(route.path)[0] for route, _ in declared_routes()}
COMMANDS = sorted(every_command(), key=len, reverse=True)
PAGE = "/ws?" + "&".join(f"{flag}=true" for flag in sorted({"compact", *(feed.flag for feed in declared_feeds())}))
"""The path of a WebSocket that subscribes to every feed."""


def everything() -> set[str]:
    """Return the names of all routes, Slack methods, MCP tools, commands and client calls."""
    kinds = {"Slack's": METHODS, "MCP's": TOOLS, "raft-chat": COMMANDS, "client's": CALLS}
    return {*ROUTES, *(f"{kind} {name}" for kind, names in kinds.items() for name in names)}


class Cost(NamedTuple):
    cpu_s: float
    """The CPU time of the node, plus that of the command or the client."""
    stall_s: float
    answer_bytes: int


class Measures(NamedTuple):
    """The measurements of one run. A step's key is its name and its number among the steps of that name."""

    costs: dict[tuple[str, int], Cost]
    titles: dict[tuple[str, int], str]
    other_stalls: list[tuple[float, str]]
    """The worker's longest stall between each step and the one before it."""


class Step:
    """One measured request, command or client call. It gets a name if it succeeds, and is otherwise ignored."""

    name, answer_bytes, own_cpu_s = "", 0, 0.0


class MeasuredDay(Day):
    def __init__(self, stack: contextlib.ExitStack, history: History) -> None:
        super().__init__(stack, [sys.executable], __version__, first_id=0)
        self.costs, self.titles, self.other_stalls = Measures({}, {}, [])
        self.reached: set[str] = set()
        self._turns: Counter[str] = Counter()
        self._is_waiting = False
        self.tokens["boss"] = token_of(ADMIN)
        linked_copy(history, self.folder)
        command = self.node.command
        self.node.command = [command[0], "-m", "bench.sweep.probed_node", *command[3:], "--workers", "1"]
        self.node.set_option("--cluster", history.peer_url)

    def begin(self) -> None:
        self.node.environment = {"TZ": "UTC", "PYTHONPATH": str(Path(__file__).parents[2])}
        self.cluster.start()
        self._processes = self.node.wait_processes()
        self._probe = self.stack.enter_context(socket.socket(socket.AF_UNIX))
        self._probe.connect(str(self.folder / "probe"))
        self.http = self.stack.enter_context(_Http(self))
        self.start_commands()
        # Keep a WebSocket open, because the node does some work only for connected clients.
        page = self.socket("boss", PAGE)
        later(lambda: sum(map(len, page)))
        wait_until_idle(self.node)
        self._stall_s()

    @contextlib.contextmanager
    def acknowledging(self, url: str) -> Iterator[None]:
        """Connect as a Slack bot in Socket Mode, and acknowledge every event."""
        with Socket(url) as bot:
            later(lambda: [bot.ack(json.loads(envelope)) for envelope in bot.raw])
            yield

    def socket(self, who: str, path: str) -> Any:
        options = {"additional_headers": bearer(self.tokens[who]), "proxy": None, "max_size": None}
        return self.stack.enter_context(connect(f"ws{self.url[4:]}{path}", **options))

    def _node_cpu_s(self) -> float:
        """Return the CPU time of the worker and the Raft process's main thread. Other threads would only add noise."""
        raft_ns = Path(f"/proc/{self._processes.raft.pid}/schedstat").read_text().split()[0]
        return cpu_s(self._processes.workers[0].pid) + int(raft_ns) / 1e9

    def _stall_s(self) -> float:
        self._probe.sendall(b"?")
        return float(self._probe.recv(100))

    @contextlib.contextmanager
    def measured(self, title: str) -> Iterator[Step]:
        self.other_stalls.append((self._stall_s(), f"before {title}"))
        step, before_s = Step(), self._node_cpu_s()
        yield step
        stall_s, spent_s = self._stall_s(), self._node_cpu_s() - before_s
        if step.name:
            self._turns[step.name] += 1
            self.costs[key := (step.name, self._turns[step.name])] = Cost(
                spent_s + step.own_cpu_s, stall_s, step.answer_bytes
            )
            self.titles[key] = title
            self.reached.add(step.name)

    def name_of(self, request: httpx2.Request, response: httpx2.Response) -> str:
        """Return the name of the Slack method, MCP tool or route that a request used, or "" if it was refused."""
        method, path = request.method.replace("HEAD", "GET"), request.url.raw_path.decode().partition("?")[0]
        route = next((name for name in ROUTES if name.startswith(f"{method} ") and ROUTES[name].match(path)), "")
        name, worked = route, response.status_code < 400
        if route.endswith("/api/{method}"):
            name, worked = f"Slack's {path.rpartition('/')[2]}", response.json()["ok"]
        elif worked and route == "POST /mcp" and (call := json.loads(request.content))["method"] == "tools/call":
            name, worked = f"MCP's {call['params']['name']}", response.json().get("result", {}).get("isError") is False
        if worked:
            self.reached.add(route)
        return name if worked else ""

    def note(self, title: str, answer: Any, varies: str = "") -> None:
        """Record only the last answer, for the error message if a step fails."""
        self.recording.steps.clear()
        super().note(title, str(answer)[-1000:])

    def refuse(self, *_: Any, **__: Any) -> None:
        """Skip a request that is meant to be refused, because its cost says nothing."""

    def wait(self, *arguments: Any) -> None:
        """Poll without measuring, because the number of polls differs between runs."""
        self._is_waiting = True
        super().wait(*arguments)
        self._is_waiting = False

    def request(self, who: str, line: str, body: Any = None, headers: Any = None) -> httpx2.Response:
        is_founding = who == "guest" and line == "POST /users" and "Role" in body
        return super().request("boss" if is_founding else who, line, body, headers)

    def run(self, who: str, line: str, *, refused: bool = False, **more: Any) -> str:
        if refused:
            return ""
        with self.measured(f"{who}: {line}") as step:
            before_s = self._commands_cpu_s()
            output = super().run(who, line, **more)
            step.own_cpu_s, step.answer_bytes = self._commands_cpu_s() - before_s, len(output)
            if f"raft-chat {line}" in self.succeeded:
                step.name = f"raft-chat {next((name for name in COMMANDS if f'{line} '.startswith(f'{name} ')), line)}"
                self.reached.add(f"raft-chat {line.split()[0]}")
        return output

    def _commands_cpu_s(self) -> float:
        times = psutil.Process(self._commands.pid).cpu_times()
        return times.children_user + times.children_system


class _Http(httpx2.Client):
    def __init__(self, day: MeasuredDay) -> None:
        super().__init__(base_url=day.url, timeout=TIMEOUT_S, verify=NO_TLS)
        self._day = day

    def send(self, request: httpx2.Request, **options: Any) -> httpx2.Response:
        if self._day._is_waiting:
            return super().send(request, **options)
        with self._day.measured(f"{request.method} {request.url.raw_path.decode()}") as step:
            response = super().send(request, **options)
            step.name, step.answer_bytes = self._day.name_of(request, response), len(response.content)
        return response


class MeasuredClient(httpx2.AsyncHTTPTransport):
    """Wraps a `SyncClient`, and measures each call as a step. An iterator is read to its end."""

    def __init__(self, day: MeasuredDay, who: str) -> None:
        super().__init__(verify=NO_TLS)
        self._day, self._who, self._step = day, who, Step()
        client = SyncClient(day.url, token=day.tokens[who] or None, transport=self, timeout_s=TIMEOUT_S)
        self.plain = day.stack.enter_context(client)

    async def handle_async_request(self, request: httpx2.Request) -> httpx2.Response:
        response = await super().handle_async_request(request)
        self._step.answer_bytes += len(await response.aread())
        self._day.name_of(request, response)
        return response

    def __getattr__(self, name: str) -> Any:
        def call(*arguments: Any, **keywords: Any) -> Any:
            with self._day.measured(f"{self._who}: {name}{(*arguments, *keywords.values())}") as step:
                self._step, before_s = step, time.process_time()
                result = getattr(self.plain, name)(*arguments, **keywords)
                result = list(result) if isinstance(result, Iterator) and name != "stream" else result
                step.name, step.own_cpu_s = f"client's {name}", time.process_time() - before_s
            return result

        return call

"""A team on one worker, and its requests to `/mcp`."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import httpx2
import jsonschema_rs

from raftchat.config import Config
from raftchat.server.drivers.mcp.methods import TOOLS
from tests.support.rest import bearer
from tests.support.server.mcp import META, MODERN, request
from tests.support.server.people import FAST
from tests.support.server.replay import administrator
from tests.support.server.team import Team
from tests.support.server.worker import Worker, running


class Office(Team):
    """As a `House`, with the administrator root."""

    def __init__(self, worker: Worker) -> None:
        self.root = administrator(worker, "root")
        super().__init__(worker)

    def token(self, login: str, **wish: Any) -> str:
        return self.ask("POST", "/me/tokens", login, wish).json()["Token"]

    def send(self, token: str, body: Any, headers: dict[str, str] | None = None) -> httpx2.Response:
        content = body if isinstance(body, bytes) else json.dumps(body)
        return self.worker.client.post("/mcp", content=content, headers=bearer(token) | (headers or {}))

    def rpc(self, token: str, method: str, **params: Any) -> httpx2.Response:
        headers = {"MCP-Protocol-Version": MODERN, "Mcp-Method": method, "Mcp-Name": params.get("name", "")}
        return self.send(token, request(method, _meta=META, **params), headers)

    def call(self, token: str, tool: str, **arguments: Any) -> Any:
        """The tool's result, which has the declared shape."""
        result = self.rpc(token, "tools/call", name=tool, arguments=arguments).json()["result"]
        assert not result["isError"], result
        assert json.loads(result["content"][0]["text"]) == result["structuredContent"]
        jsonschema_rs.validate(TOOLS[tool].result, result["structuredContent"])
        return result["structuredContent"]

    def refusal(self, token: str, tool: str, **arguments: Any) -> str:
        result = self.rpc(token, "tools/call", name=tool, arguments=arguments).json()["result"]
        assert result["isError"], result
        return result["content"][0]["text"]

    def found(self, token: str, tool: str, member: str = "Message", **arguments: Any) -> list[Any]:
        return [message[member] for message in self.call(token, tool, **arguments)["Messages"]]


@contextlib.contextmanager
def office_in(directory: Path, config: Config = FAST) -> Iterator[Office]:
    with running(directory, config=config) as worker:
        yield Office(worker)

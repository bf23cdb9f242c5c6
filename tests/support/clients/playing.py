"""Plays `scenarios.yaml` with a runner: a process that makes the calls with one of the two clients.

A step has `who` makes the `call`, and its arguments in `with`. Its result must contain what `gives` has, or it `fails`
with that `code`, these `values` and a text that `says` so. `keep` names the result, and later steps use it as `$name`.
A step's `nodes` replace the server's URL. The step `restart` kills the runner, and starts another in the same
folder.
"""

from __future__ import annotations

import json
import select
import shutil
import socket
import subprocess
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from pathlib import Path
from string import Template
from typing import Any

import httpx2
import yaml

from tests.support.rest import bearer

HERE = Path(__file__).parent
SCENARIOS: dict[str, list[Any]] = yaml.safe_load((HERE / "scenarios.yaml").read_text("utf-8"))
_STEP_MAX_S = 30


def make_team(url: str) -> dict[str, str | None]:
    """Create the scenarios' accounts on an empty server, and return their tokens. ada administers."""

    def post(path: str, body: object, token: str | None = None) -> Any:
        return httpx2.post(url + path, json=body, headers=bearer(token or ""), timeout=60).raise_for_status().json()

    tokens: dict[str, str | None] = {"guest": None, "revoked": "no-such-token"}
    for name in ("bob", "eve", "ada"):
        credentials = {"User": name, "Password": "correct horse battery"}
        post("/users", credentials | ({"Role": "admin"} if name == "ada" else {}))
        tokens[name] = post("/login", credentials)["Token"]
    tokens["limited"] = post("/me/tokens", {"Rooms": ["general"]}, tokens["bob"])["Token"]
    tokens["bot"] = post("/team/bots", {"Name": "helper"}, tokens["ada"])["Token"]
    # Only a post by REST still creates a room whose name begins with #.
    for room in ("%23twin", "%23board"):
        post(f"/rooms/{room}", {"Message": "first"}, tokens["ada"])
    alone = {"Private": True, "Keep": []}
    httpx2.put(f"{url}/rooms/%23board", json=alone, headers=bearer(tokens["ada"]), timeout=60).raise_for_status()
    return tokens


class Runner:
    def __init__(self, command: Sequence[object], folder: Path, environment: Mapping[str, str] | None) -> None:
        self._command, self._folder, self._environment = list(map(str, command)), folder, environment
        self._process: subprocess.Popen[bytes] | None = None

    def ask(self, step: Mapping[str, Any]) -> dict[str, Any]:
        self._process = process = self._process or subprocess.Popen(
            self._command, cwd=self._folder, env=self._environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE
        )
        process.stdin.write(json.dumps(step).encode() + b"\n")
        process.stdin.flush()
        if not select.select([process.stdout], [], [], _STEP_MAX_S)[0]:
            self.kill()  # Its late answer must not count for the next scenario.
            raise TimeoutError(f"no answer to {step}")
        return json.loads(process.stdout.readline())

    def kill(self) -> None:
        if self._process is not None:
            with self._process as process:
                process.kill()
        self._process = None


class Player:
    def __init__(self, runner: Runner, url: str, dead_url: str) -> None:
        self._runner, self._tokens = runner, make_team(url)
        self._urls = {"url": url, "dead": dead_url}

    def play(self, name: str) -> None:
        kept: dict[str, Any] = dict(self._urls)
        for written in SCENARIOS[name]:
            if written == "restart":
                self._runner.kill()
                continue
            step = _filled({"nodes": ["$url"], "with": {}} | written, kept)
            answer = self._runner.ask(step | {"token": self._tokens[step["who"]]})
            context = f"{name}: {written} gave {answer}"
            assert ("fails" in answer) == ("fails" in step), context
            if expected := step.get("fails"):
                assert expected.get("code") in (None, answer["fails"].get("code")), context
                assert expected.get("values") in (None, answer["fails"].get("values")), context
                assert expected.get("says", "") in answer["fails"]["says"], context
            if "gives" in step:
                assert _contains(answer["gives"], step["gives"]), context
            if "keep" in step:
                kept[step["keep"]] = answer["gives"]


@contextmanager
def player(
    program: object, runner: str, folder: Path, url: str, environment: Mapping[str, str] | None = None
) -> Iterator[Player]:
    """`program` runs a copy of the file `runner` in `folder`, so it imports the client that is installed for there."""
    shutil.copy(HERE / runner, folder)
    (folder / "report.txt").write_text("all tests passed")
    with ExitStack() as stack:
        dead = stack.enter_context(socket.socket())
        dead.bind(("127.0.0.1", 0))  # It does not listen, and nobody else can take its port.
        running = Runner([program, runner], folder, environment)
        stack.callback(running.kill)
        yield Player(running, url, f"http://127.0.0.1:{dead.getsockname()[1]}")


def _filled(value: Any, kept: Mapping[str, Any]) -> Any:
    if isinstance(value, dict):
        return {name: _filled(each, kept) for name, each in value.items()}
    if isinstance(value, list):
        return [_filled(each, kept) for each in value]
    if isinstance(value, str) and value.startswith("$"):
        return kept[value[1:]] if value[1:] in kept else Template(value).substitute(kept)
    return value


def _contains(found: Any, expected: Any) -> bool:
    """An object may have more members than expected. A list has exactly the expected items."""
    if isinstance(expected, dict):
        return isinstance(found, dict) and all(_contains(found.get(name), each) for name, each in expected.items())
    if isinstance(expected, list):
        return (
            isinstance(found, list)
            and len(found) == len(expected)
            and all(map(_contains, found, expected, strict=True))
        )
    return found == expected

"""Plays steps against one real node, and records the answers. The stories in this folder say which steps."""

import json
import os
import re
import shlex
import subprocess
import sys
import time
from pathlib import Path

import httpx2
from websockets.sync.client import connect

from tests.nodes.releases.day.comparison import Recording, Step
from tests.support.nodes import run_with_limits
from tests.support.nodes.cluster import Cluster
from tests.support.plain import NO_TLS
from tests.support.waiting import wait_for

ENTRIES_MAX = 900
"""The maximum number of entries that a day may add to the log."""
TIMEOUT_S = 60
_NO_WAITING = '{"password_memory_kib": 8, "mail_delay_ms": 0}'
_UNCOMPARED_HEADERS = ("date", "content-length")
_CALL_SECONDS = re.compile(r'(Seconds\\*": ?|\\u00b7 )\d(?=[,}]| s\b)')
"""Matches a call's duration below ten seconds in JSON, as a field and in its text. It depends on the machine's load."""


class Day:
    """One node, and the recording of its answers to the steps that are played against it.

    A step's `varies` names the fields whose values depend on the machine or the moment. Only their types are compared.
    `refused` says that the release refuses the step. A story that is wrong about that fails, since it would otherwise
    go on comparing two refusals.
    """

    def __init__(self, stack, python, version, first_id):
        """`python`: the command that runs an interpreter with the version's package."""
        self.stack = stack
        command = [*python, "-P", run_with_limits.__file__, _NO_WAITING]
        self.cluster = stack.enter_context(Cluster(1, "--registrations", "0", command=command))
        self.node, self.folder = self.cluster[1], self.cluster.directory
        self.url = self.node.url
        self.recording = Recording(range(first_id, first_id + ENTRIES_MAX), time.time(), {version: "version"})
        self.tokens = {"guest": ""}
        self.succeeded = set()
        """The requests, methods, tools, commands, flags and frames that worked."""
        self.surprises = []
        self._python = python
        self.is_main = python == [sys.executable]
        self.name_port(self.url, "node")
        self.name_port(self.cluster.peers[0], "peer")
        self.spare_peer = self.name_port(self.cluster.new_peer_url(), "spare peer")
        """A peer URL whose port is reserved for this test. Nothing listens there."""

    def begin(self):
        """Start the node, and fill its log up to the first ID with posts to a room that is then removed."""
        self.node.environment = {"TZ": "UTC"}
        self.cluster.start()
        self.http = self.stack.enter_context(httpx2.Client(base_url=self.url, timeout=TIMEOUT_S, verify=NO_TLS))
        with connect(f"ws{self.url[4:]}/ws?room=none", proxy=None, max_queue=None) as socket:
            for _ in range(self.recording.ids.start):
                socket.send('{"RoomName":"filler","Message":"x","User":"x"}')
            for _ in range(self.recording.ids.start):
                assert "Ack" in socket.recv(TIMEOUT_S)
        self.http.delete("/rooms/filler").raise_for_status()
        self.start_commands()

    def start_commands(self):
        environment = {name: value for name, value in os.environ.items() if not name.startswith("RAFTCHAT_")}
        environment |= {"RAFTCHAT_URL": self.url, "TZ": "UTC", "COLUMNS": "120"}
        server = [*self._python, "-P", Path(__file__).with_name("command_server.py")]
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True, "bufsize": 1}
        self._commands = self.stack.enter_context(subprocess.Popen(server, cwd=self.folder, env=environment, **pipes))
        self.stack.callback(self._commands.kill)

    def name_port(self, url, name):
        self.recording.names[url.rpartition(":")[2]] = f"port of {name}"
        return url

    def stand_in(self, server, name):
        self.name_port(self.stack.enter_context(server).url, name)
        return server

    def note(self, title, answer, varies=""):
        title = re.sub(r"(?=[\w-]*[\dA-Z])(?<![.\w])[\w-]{22,}|C0\w{9}|\d{4,}", "…", title)
        answer = json.loads(_CALL_SECONDS.sub(r"\g<1>0", json.dumps(answer)).replace(str(self.folder), "FOLDER"))
        self.recording.steps.append(Step(title, _blurred(answer, varies.split()), time.time()))

    def outcome(self, what, *, worked, refused):
        if worked and what:
            self.succeeded.add(what)
        if worked == refused:
            step = self.recording.steps[-1]
            self.surprises.append(f"{step.title} was {'not ' * refused}refused: {str(step.answer)[-400:]}")

    def request(self, who, line, body=None, headers=None):
        """Send a request without recording it. `body` is JSON, unless it is bytes."""
        method, path = line.split(" ", 1)
        token = self.tokens[who]
        headers = ({"Authorization": f"Bearer {token}"} if token else {}) | (headers or {})
        self.http.cookies.clear()
        content = {"content": body} if isinstance(body, bytes) else {"json": body}
        return self.http.request(method, path, headers=headers, **content)

    def record(self, title, response, varies=""):
        """Record a response, and return its body."""
        is_json = "json" in response.headers.get("content-type", "") and response.content
        body = response.json() if is_json else response.text
        headers = {name: value for name, value in response.headers.items() if name not in _UNCOMPARED_HEADERS}
        if cookies := headers.get("set-cookie"):  # They last for what is left of the login.
            headers["set-cookie"] = re.sub(r"(?<=Max-Age=)\d{4,}", lambda age: f"{round(int(age[0]) / 3600)}h", cookies)
        self.note(title, {"status": response.status_code, "headers": headers, "body": body}, varies)
        if response.status_code < 400:
            self.succeeded.add(f"{response.request.method} {response.request.url.raw_path.decode().split('?')[0]}")
        return body

    def ask(self, who, line, body=None, *, headers=None, refused=False, varies="", **fields):
        """Send a request such as `GET /rooms`, with `fields` as its JSON body. Return the answer's body."""
        response = self.request(who, line, fields or body, headers)
        answer = self.record(f"{who}: {line}", response, varies)
        self.outcome("", worked=response.status_code < 400, refused=refused)
        return answer

    def refuse(self, who, line, body=None, **more):
        return self.ask(who, line, body, refused=True, **more)

    def read(self, who, *paths):
        for path in paths:
            self.ask(who, f"GET {path}")

    def wait(self, who, path, is_done):
        """Wait, without recording, until the node has done something in the background."""
        wait_for(f"{who}: GET {path}", lambda: is_done(self.request(who, f"GET {path}").json()), TIMEOUT_S)

    def run(self, who, line, *, stdin="", refused=False, varies="(?!)"):
        """Run `raft-chat` with these arguments, and return its output. `varies`: a regular expression."""
        (self.folder / "stdin").write_text(stdin)
        environment = {"RAFTCHAT_TOKEN": self.tokens[who]} if self.tokens[who] else {}
        print(json.dumps([shlex.split(line), environment]), file=self._commands.stdin)
        code = int(self._commands.stdout.readline())
        said = {name: (self.folder / name).read_text() for name in ("stdout", "stderr")}
        stderr = re.sub(r'(?<="Pid":)\d+|(?<=process )\d+', "0", said["stderr"])
        shown = {"stdout": re.sub(varies, "…", said["stdout"]), "stderr": stderr}
        self.note(f"{who}: raft-chat {line}", {"exit code": code, **shown})
        self.outcome(f"raft-chat {line}", worked=code == 0, refused=refused)
        return said["stdout"]


def _blurred(value, names, *, varies=False):
    if isinstance(value, dict):
        return {key: _blurred(each, names, varies=varies or key in names) for key, each in value.items()}
    if varies:
        return type(value).__name__
    return [_blurred(each, names) for each in value] if isinstance(value, list) else value

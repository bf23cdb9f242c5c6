"""An operator's worst day: three servers with their own networks, disks and clocks, and people who keep posting."""

import contextlib
import json
import os
import re
import shlex
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from itertools import count
from pathlib import Path

import httpx2

from tests.support.nodes import small_disk
from tests.support.nodes.administrator import QUICK
from tests.support.nodes.clocks import set_clock, with_settable_clock
from tests.support.nodes.cluster import raft_chat, with_limits
from tests.support.nodes.namespaces import NetworkCluster
from tests.support.nodes.notices import INBOX
from tests.support.nodes.people import PASSWORD, token_of
from tests.support.plain import NO_TLS
from tests.support.rest import bearer

ROOM = "ops"
_DISK_BYTES = 64 << 20
_FLAGS = ("--segment-size", "1MiB", "--max-upload", "1MiB", "--request-timeout", "4s")
_RUN_INSTALLED = [sys.executable, "-P", str(Path(__file__).with_name("run_installed.py"))]


class Day:
    def __init__(self, stack):
        self.cluster = cluster = NetworkCluster(3, *_FLAGS)
        stack.callback(cluster.close)
        self.transcript, self._numbers = [], count()
        self.acknowledged = {}
        """The ID of each acknowledged message, by its text."""
        self.restored = {}
        """By the id of a restored node: the last entry that it has kept, as the command printed that."""
        self.installed = set()
        """The ids of the nodes whose commands see an installation on their disk."""
        self.remedies = []
        """Health's remedies that made the administrator stop a chat, perhaps before they were posted as notices."""
        for node in cluster:
            disk = stack.enter_context(small_disk.mounted(cluster.directory / f"disk-{node.id}", _DISK_BYTES))
            inside = cluster.inside(node.id)
            node.command = [*node.command[len(inside) :], "--data-dir", str(disk / "data")]
            with_limits(node, **QUICK)
            node.command = [*inside, *node.command]
            with_settable_clock(node)
            stack.callback(node.kill)
        cluster.start()
        (password := cluster.directory / "password").write_text(PASSWORD)
        assert self.type(cluster[1], "user", "add", "ada", "--admin", "--password-file", password)
        self._tokens = dict.fromkeys((node.id for node in cluster), token_of(cluster[1], "ada"))

    def directory(self, node):
        return self.cluster.directory / f"disk-{node.id}" / "data"

    def type(self, node, *arguments):
        """Run a command as root on that node's server. It may be refused, but only with a message, not a traceback."""
        program = [*_RUN_INSTALLED, str(self.directory(node).parent)] if node.id in self.installed else raft_chat()
        command = [*self.cluster.inside(node.id), *program, *map(str, arguments)]
        environment = os.environ | node.environment
        done = subprocess.run(
            command, cwd=self.cluster.directory, env=environment, input="", capture_output=True, text=True, timeout=120
        )
        said = done.stdout + done.stderr
        self.transcript.append(f"[{node.id}] $ {shlex.join(map(str, arguments))}\n{said}exit {done.returncode}")
        assert done.returncode in (0, 1, 3, 4), said
        assert "Traceback" not in said, said
        assert done.returncode == 0 or said.strip(), "it failed without a word"
        return said if done.returncode == 0 else ""

    def stop(self, node):
        if node.running():
            node.stop()

    def start(self, node):
        if not node.running():
            node.start()

    def _ask(self, node, method, path, body=None):
        """Ask as the administrator, who logs in again if she must. Returns None unless the request succeeds."""
        with contextlib.suppress(httpx2.TransportError), httpx2.Client(timeout=8, verify=NO_TLS) as client:
            answer = client.request(method, node.url + path, json=body, headers=bearer(self._tokens[node.id]))
            if answer.status_code == 401:
                assert node.id in self.restored, f"node {node.id} has ended the administrator's login"
                login = client.post(f"{node.url}/login", json={"User": "ada", "Password": PASSWORD})
                self._tokens[node.id] = token = login.json().get("Token", self._tokens[node.id])
                answer = client.request(method, node.url + path, json=body, headers=bearer(token))
            return answer.json() if answer.is_success else None
        return None

    def post_everywhere(self):
        """Post a message through each node. Returns the texts that were acknowledged, by node id."""

        def post(node):
            text = f"message {next(self._numbers)} through node {node.id}"
            if answer := self._ask(node, "POST", f"/rooms/{ROOM}", {"Message": text}):
                self.acknowledged[text] = answer["ID"]
                return text
            return None

        with ThreadPoolExecutor() as pool:
            texts = {node.id: text for node, text in zip(self.cluster, pool.map(post, self.cluster), strict=True)}
        return {id: text for id, text in texts.items() if text}

    def messages(self, node):
        return self._ask(node, "GET", f"/rooms/{ROOM}?after=0&limit=1000") or []

    def chats(self):
        """Return the nodes that take posts, grouped by whether they show each other's."""
        posted, groups = self.post_everywhere(), {}
        for id in posted:
            shown = {message["Message"] for message in self.messages(self.cluster[id])}
            groups.setdefault(frozenset(shown & set(posted.values())), []).append(self.cluster[id])
        return sorted(groups.values(), key=len, reverse=True)

    def health(self, node):
        return self._ask(node, "GET", "/team/health")

    def named_messages(self, node):
        """Run each export that `remedies` and the notices at that node advise, and return the texts that these write.

        Where a notice leaves the directory to the administrator, she names those of the nodes that are stopped.
        """
        notices = "\n".join(item["Post"]["Message"] for item in self._ask(node, "GET", INBOX) or ())
        texts = set()
        stopped = [str(self.directory(each)) for each in self.cluster if not each.running()]
        advised = re.findall(r"`raft-chat (export .*?)`", "\n".join([notices, *self.remedies]))
        for advice in {each.replace("DIRECTORY", path) for each in advised for path in stopped}:
            _, name, *flags = shlex.split(advice)
            path = self.cluster.directory / f"{next(self._numbers)}-{name}"
            if self.type(node, "export", path, *flags):
                texts |= {json.loads(line).get("Message") for line in path.read_text().splitlines()}
        return texts

    # The wrong moments. Each lasts until `mend`.

    def cut_off(self, node):
        for other in self.cluster:
            if other is not node:
                self.cluster.cut_both(node, other)

    def behind(self, node):
        self.stop(node)

    def full(self, node):
        with contextlib.suppress(OSError), (self.directory(node).parent / "filler").open("wb", 0) as file:
            while file.write(bytes(4096)):
                pass

    def wrongly_dated(self, node):
        self.stop(node)
        set_clock(node, "+366d")
        node.start()
        node.wait_ready()

    def mend(self):
        """Mend networks, disks and clocks, and start each node once, as its service would."""
        self.cluster.heal()
        for node in self.cluster:
            (self.directory(node).parent / "filler").unlink(missing_ok=True)
            set_clock(node, "+0")
            self.start(node)

    def report(self):
        return "\n\n".join([*self.transcript, *(f"--- {title}\n{text}" for title, text in self.cluster.transcript())])

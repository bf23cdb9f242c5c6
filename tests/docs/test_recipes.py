"""The procedures in docs/admin/cluster.md and in error messages, run verbatim, each on the machine that it names."""

from __future__ import annotations

import contextlib
import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.nodes.cluster import START_TIMEOUT_S, STOP_TIMEOUT_S, new_key, raft_chat
from tests.support.nodes.namespaces import AVAILABLE, NamedCluster
from tests.support.waiting import wait_for

pytestmark = [
    pytest.mark.skipif(not AVAILABLE, reason="network namespaces need root and iproute2"),
]
MANUAL = Path(__file__).resolve().parents[2] / "docs/admin/cluster.md"
API = "http://127.0.0.1:12380"
ACCOUNT = shlex.quote(json.dumps({"User": "operator", "Password": "correct horse"}))
_OPTIONS = "--cluster-key-file cluster.key --port 12380"
_THREE = "http://alpha:12379,http://beta:12379,http://gamma:12379"
GROW_BY_HAND = f"""
# stop node 1, then on alpha
raft-chat --id 1 --cluster http://alpha:12379 --data-dir ./raft-chat-1 {_OPTIONS}
raft-chat member add 2 http://beta:12379
raft-chat member add 3 http://gamma:12379
# on beta
raft-chat --id 2 --join --cluster {_THREE} {_OPTIONS}
# on gamma
raft-chat --id 3 --join --cluster {_THREE} {_OPTIONS}
"""
"""The manual's "Add a node by hand" without systemd. tests/packaging/test_manual.py types it as it stands."""


def recipe(heading: str, number: int = 1) -> str:
    """The commands in the manual's `number`-th block below a heading."""
    section = MANUAL.read_text().split(f"\n## {heading}\n")[1].split("\n## ")[0]
    return section.split("```sh\n")[number].split("```")[0]


class Machines:
    """An operator's, each with a directory of its own and terminals in which nodes run."""

    def __init__(self) -> None:
        self._network = NamedCluster(len(NamedCluster.NAMES))
        key = new_key(self._network.directory, "for-all.key")
        for name in NamedCluster.NAMES:
            self.home(name).mkdir()
            shutil.copy2(key, self.home(name) / "cluster.key")
        self._nodes: dict[int, subprocess.Popen[bytes]] = {}
        self._curl = "curl -sfL"

    def home(self, machine: str) -> Path:
        return self._network.directory / machine

    def command(self, machine: str, line: str) -> list[str]:
        """The line, as a shell on that machine takes it."""
        return [*self._network.inside(NamedCluster.NAMES.index(machine) + 1), *shlex.split(line)]

    def run(self, machine: str, line: str) -> str:
        """What it says. A node goes on running; it has to become ready."""
        node = re.search(r"--id (\d+)", line) if line.startswith("raft-chat --id") else None
        environment = {**os.environ, "PATH": f"{Path(raft_chat()[0]).parent}:{os.environ['PATH']}"}
        home = self.home(machine)
        if node is None:
            done = subprocess.run(
                self.command(machine, line), cwd=home, env=environment, capture_output=True, text=True, timeout=60
            )
            assert done.returncode == 0, f"{machine}$ {line}\n{done.stdout}{done.stderr}"
            return done.stdout
        number, output = int(node[1]), home / "terminal"
        with output.open("wb") as terminal:
            self._nodes[number] = subprocess.Popen(
                self.command(machine, line), cwd=home, env=environment, stdout=terminal, stderr=terminal
            )

        def ready() -> bool:
            ended = self._nodes[number].poll() is not None
            assert not ended, f"{machine}$ {line}\n{output.read_text()}"
            return b" is ready on " in output.read_bytes()

        try:
            wait_for(f"node {number} on {machine}", ready, START_TIMEOUT_S)
        except TimeoutError:
            print(output.read_text(), file=sys.stderr)
            raise
        return ""

    def type(self, commands: str) -> None:
        """Whole blocks, with comments that say what to stop and where to go on."""
        machine = ""
        for line in commands.splitlines():
            if line.startswith("#"):
                self.stop([int(number) for number in re.findall(r"stop node (\d+)", line)])
                if "stop all nodes" in line:
                    self.stop(list(self._nodes))
                machine = re.findall(r"\bon (\w+)", line)[-1]
            elif line:
                self.run(machine, line)

    def stop(self, nodes: list[int]) -> None:
        for node in nodes:
            process = self._nodes.pop(node)
            process.send_signal(signal.SIGTERM)
            assert process.wait(STOP_TIMEOUT_S) == 0

    def post(self, machine: str, text: str) -> None:
        self.run(
            machine,
            f"{self._curl} {API}/rooms/general -d {shlex.quote(json.dumps({'Message': text, 'User': 'operator'}))}",
        )

    def log_in(self, machine: str) -> None:
        token = json.loads(self.run(machine, f"curl -sf {API}/login -d {ACCOUNT}"))["Token"]
        self._curl = f"curl -sfL -H 'Authorization: Bearer {token}'"

    def require_closed(self, *machines: str) -> None:
        for machine in machines:
            as_stranger = f"curl -s -H 'X-Forwarded-For: 192.0.2.1' {API}/rooms/general"
            assert json.loads(self.run(machine, as_stranger))["status"] == 401

    def texts(self, machine: str) -> list[str]:
        return [message["Message"] for message in json.loads(self.run(machine, f"{self._curl} {API}/rooms/general"))]

    def wait_voters(self, machine: str, **urls: str) -> None:
        """Until these are the voters and no one else is a member: `node3="delta:12379"`."""
        wanted = {(name.removeprefix("node"), f"http://{url}", "voter") for name, url in urls.items()}

        def so() -> bool:
            members = json.loads(self.run(machine, f"raft-chat member list --json --url {API}"))
            return {(str(member["ID"]), member["URL"], member["Role"]) for member in members} == wanted

        wait_for(f"voters {wanted}", so, 60, interval_s=0.3)

    def close(self) -> None:
        for process in self._nodes.values():
            process.send_signal(signal.SIGTERM)
        for process in self._nodes.values():
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(STOP_TIMEOUT_S)
            process.kill()
        self._network.close()


@pytest.fixture
def machines() -> Iterator[Machines]:
    made = Machines()
    yield made
    made.close()


@pytest.mark.sampled(1, group="long")
def test_from_one_node_to_three_to_another_machine_and_to_other_addresses_for_all(machines: Machines) -> None:
    """Beginning with the node of the README's first example, which others cannot reach. No message is lost."""
    machines.run("alpha", "raft-chat --id 1 --cluster http://127.0.0.1:12379 --port 12380")
    machines.run("alpha", f"curl -sf {API}/users -d {ACCOUNT}")
    machines.log_in("alpha")
    machines.post("alpha", "alone")

    machines.type(GROW_BY_HAND)
    machines.wait_voters("gamma", node1="alpha:12379", node2="beta:12379", node3="gamma:12379")
    machines.post("gamma", "as three")
    assert machines.texts("beta") == ["alone", "as three"]
    machines.require_closed("alpha", "beta", "gamma")

    machines.type(recipe("Another host, address or port"))
    machines.wait_voters("beta", node1="alpha:12379", node2="beta:12379", node3="delta:12379")
    machines.post("delta", "from delta")
    machines.require_closed("delta")
    assert machines.texts("alpha") == ["alone", "as three", "from delta"]

    machines.type(recipe("Another host, address or port", 2))
    machines.wait_voters("alpha", node1="alpha:22379")
    machines.require_closed("alpha")
    machines.log_in("alpha")
    assert machines.texts("alpha") == ["alone", "as three", "from delta"]


@pytest.mark.sampled(1, group="long")
def test_the_refusals_lead_to_what_was_wanted(machines: Machines) -> None:
    """One node is given three, then one of the three another port: what each refusal says is typed."""
    alpha = "--port 12380 --cluster-key-file cluster.key"
    machines.run("alpha", f"raft-chat --id 1 --cluster http://alpha:12379 {alpha}")
    machines.post("alpha", "alone")
    machines.stop([1])
    three = "http://alpha:12379,http://beta:12379,http://gamma:12379"

    said = refusal(machines, "alpha", f"raft-chat --id 1 --cluster {three} {alpha}")
    alone = re.search(r"start this node with\n  (--cluster \S+)\n", said)
    assert alone is not None
    machines.run("alpha", f"raft-chat --id 1 {alone[1]} {alpha}")
    for line in re.findall(r"\n  (raft-chat member .*)", said):
        machines.run("alpha", line)
    for machine, line in zip(("beta", "gamma"), re.findall(r"\n  (raft-chat --id .*) …", said), strict=True):
        machines.run(machine, f"{line} {alpha}")
    machines.wait_voters("alpha", node1="alpha:12379", node2="beta:12379", node3="gamma:12379")
    assert machines.texts("gamma") == ["alone"]

    machines.stop([3])
    moved = f"raft-chat --id 3 --cluster {three.replace('gamma:12379', 'gamma:22379')} {alpha}"
    said = refusal(machines, "gamma", moved)
    for line in re.findall(r"\n  (raft-chat member .*)", said):
        machines.run("alpha", line)
    machines.run("gamma", moved)
    machines.wait_voters("gamma", node1="alpha:12379", node2="beta:12379", node3="gamma:22379")
    machines.post("gamma", "at another port")
    assert machines.texts("beta") == ["alone", "at another port"]


def refusal(machines: Machines, machine: str, line: str) -> str:
    command = machines.command(machine, line)
    environment = {**os.environ, "PATH": f"{Path(raft_chat()[0]).parent}:{os.environ['PATH']}"}
    done = subprocess.run(
        [*command, "--log-format", "text"],
        cwd=machines.home(machine),
        env=environment,
        capture_output=True,
        text=True,
        timeout=60,
    )
    assert done.returncode == 3, done.stderr
    return re.sub(r"^[\d:.]+ CRITICAL node {7}", "", done.stderr, flags=re.MULTILINE)

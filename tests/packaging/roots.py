"""Other systems for tests, without a container engine: root directories made by debootstrap, and a network for them.

Needs root. Mounts, addresses and processes live in namespaces of their own, so the machine sees none of them.
"""

from __future__ import annotations

import asyncio
import contextlib
import fcntl
import json
import os
import platform
import shlex
import shutil
import subprocess
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

import pytest

from scripts.release import cpython
from tests.packaging.installing import run
from tests.support.nodes.third_party import require
from tests.support.repository import ROOT
from tests.support.waiting import wait_for

KEPT = ROOT / "build" / "roots"
ENVIRONMENT = {
    "PATH": "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
    "HOME": "/root",
    "LANG": "C.UTF-8",
    "DEBIAN_FRONTEND": "noninteractive",
    # Packages come the way that they come to this machine.
    **{name: value for name, value in os.environ.items() if name.lower().endswith(("_proxy", "pip_index_url"))},
    **({"PIP_CERT": "/etc/pip-ca.pem"} if "PIP_CERT" in os.environ else {}),
}


def require_root() -> None:
    if os.geteuid() != 0:
        pytest.skip("only root can enter other root directories")


def debian(suite: str, directory: Path) -> Path:
    """The least that is a Debian: no Python, no compiler. The original is kept until `make clean`."""
    require_root()
    require("debootstrap")
    KEPT.mkdir(parents=True, exist_ok=True)
    with (KEPT / f"{suite}.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (KEPT / suite).exists():
            made = KEPT / f"{suite}.incomplete"
            shutil.rmtree(made, ignore_errors=True)
            (made / "etc/dpkg/dpkg.cfg.d").mkdir(parents=True)
            (made / "etc/dpkg/dpkg.cfg.d/no-flushes").write_text("force-unsafe-io\n")
            run("unshare", "--mount", "debootstrap", "--variant=minbase", suite, made)
            made.rename(KEPT / suite)
    run("cp", "-a", KEPT / suite, directory)
    (directory / "etc/apt/apt.conf.d/no-translations").write_text('Acquire::Languages "none";\n')
    connect(directory)
    return directory


def add_python(root: Path, folder: str = "usr/local/bin") -> None:
    """Install conda-forge's Python 3.14 in `root`, and link it into `folder`. Debian 12 and 13 have no such package."""
    asyncio.run(cpython.install(root / "opt/conda", platform.machine(), seen_at="/opt/conda"))
    (root / folder / "python3.14").symlink_to("/opt/conda/bin/python3.14")


def connect(root: Path) -> None:
    """Let it find the package indexes."""
    for name in ("hosts", "resolv.conf"):
        shutil.copy(f"/etc/{name}", root / "etc")
    if "PIP_CERT" in os.environ:
        shutil.copy(os.environ["PIP_CERT"], root / "etc/pip-ca.pem")


def inside(
    root: Path,
    *,
    user: str = "0:0",
    environment: Mapping[str, str] = ENVIRONMENT,
    mounts: Sequence[tuple[Path, str, str]] = (),
) -> list[str]:
    """What is put in front of a command so that it runs there, as process 1. `mounts`: source, target, rw or ro."""
    steps = [["mount", "--bind", "-o", mode, str(source), f"{root}{target}"] for source, target, mode in mounts]
    steps += [["mount", "-t", "proc", "proc", f"{root}/proc"], ["mount", "--rbind", "/dev", f"{root}/dev"]]
    return [
        *("unshare", "--mount", "--pid", "--kill-child"),
        *("sh", "-ec", "; ".join([*map(shlex.join, steps), 'exec "$@"']), "sh"),
        *("env", "-i", *(f"{name}={value}" for name, value in environment.items())),
        *(str(shutil.which("chroot")), f"--userspec={user}", str(root)),
    ]


class Network:
    """Hosts 10.0.0.N on a bridge that leads nowhere else. `tests/support/nodes/namespaces.py` cleans these names."""

    def __init__(self) -> None:
        self.spaces: list[str] = []

    def _space(self, number: int) -> str:
        return f"rc{os.getpid()}n{number}"

    def add(self, number: int) -> str:
        """Return its address. The first one holds the bridge."""
        space, device = self._space(number), "eth0"
        run("ip", "netns", "add", space)
        self.spaces.append(space)
        first = ("ip", "-n", self.spaces[0], "link")
        if len(self.spaces) == 1:
            run(*first, "add", device, "address", "02:00:00:00:00:01", "type", "bridge")
        else:
            run(*first, "add", f"to{number}", "type", "veth", "peer", "name", device, "netns", space)
            run(*first, "set", f"to{number}", "master", device, "up")
        run("ip", "-n", space, "addr", "add", f"10.0.0.{number}/24", "dev", device)
        for name in ("lo", device):
            run("ip", "-n", space, "link", "set", name, "up")
        return f"10.0.0.{number}"

    def on(self, number: int) -> list[str]:
        """What is put in front of a command so that it has this host's address."""
        return ["nsenter", f"--net=/run/netns/{self._space(number)}"]


@contextlib.contextmanager
def network() -> Iterator[Network]:
    made = Network()
    try:
        yield made
    finally:
        for space in made.spaces:
            run("ip", "netns", "del", space)


class Visitor:
    """Somebody at another machine of the network, who becomes the first administrator."""

    ACCOUNT: Mapping[str, str] = {"User": "alice", "Password": "correct horse"}

    def __init__(self, hosts: Network, *curl_options: str) -> None:
        hosts.add(100)
        self._curl = [*hosts.on(100), "curl", "-sS", "--noproxy", "*", "--max-time", "30", *curl_options]
        self._login: list[str] = []

    def ask(self, url: str, body: object = None, *options: str) -> Any:
        """The answer's JSON; None unless the request succeeds."""
        data = [] if body is None else ["-H", "Content-Type: application/json", "-d", json.dumps(body)]
        command = [*self._curl, "--fail-with-body", *self._login, *data, *options, url]
        done = subprocess.run(command, capture_output=True, text=True)
        if done.returncode:
            print(url, done.stderr, done.stdout)
            return None
        return json.loads(done.stdout)

    def set_up(self, url: str, code: str) -> None:
        assert self.ask(f"{url}/users", {**self.ACCOUNT, "Setup": code})
        self.log_in(url)
        assert self.ask(f"{url}/rooms/ops", {"Create": True}, "-X", "PUT")

    def log_in(self, url: str) -> None:
        self._login = []
        self._login = ["-H", f"Authorization: Bearer {self.ask(f'{url}/login', self.ACCOUNT)['Token']}"]

    def post(self, url: str, text: str) -> None:
        """Repeats it as the clients do."""
        key = ("-H", f"Idempotency-Key: {text}")
        wait_for(f"{text!r} is posted", lambda: self.ask(f"{url}/rooms/ops", {"Message": text}, *key), 60, 0.2)

    def texts(self, url: str) -> list[str]:
        return [message["Message"] for message in self.ask(f"{url}/rooms/ops") or ()]

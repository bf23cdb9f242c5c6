"""Podman on a host of a test's network, and Docker's Compose as its client.

The engine has namespaces of its own for mounts and processes. So its storage, networks and firewall rules are the
test's, and its containers end with it.
"""

from __future__ import annotations

import asyncio
import contextlib
import functools
import json
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import psutil

from tests.packaging.installing import run
from tests.packaging.roots import Network, require_root
from tests.support.nodes.third_party import DEPLOY, require
from tests.support.repository import ROOT
from tests.support.waiting import wait_for

_SOCKET = "/run/podman.sock"
# Podman's own limits may exceed the machine's. crun does not support machines with both versions of control groups.
_SETTINGS = """\
[containers]
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
log_driver = "k8s-file"
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
[network]
network_backend = "netavark"
network_config_dir = "/run/networks"
"""
_START = f"""
mount -t tmpfs none /run
mount -t tmpfs none /dev/shm
mount --bind "$0" /var/lib/containers
exec catatonit -- podman system service --time=0 unix://{_SOCKET}
"""


@functools.cache
def _compose() -> Path:
    """Download Compose from conda-forge, once. Debian 12 has only its retired first version."""
    import rattler  # Late, because only these tests need the extra `wheels`.

    async def install() -> None:
        records = await rattler.solve(["conda-forge"], ["docker-compose"])
        await rattler.install(records, prefix, cache_dir=prefix.with_name("compose-downloads"), show_progress=False)

    prefix = ROOT / "build/compose"
    if not (prefix / "bin/docker-compose").exists():
        asyncio.run(install())
    return prefix / "bin/docker-compose"


class Engine:
    def __init__(self, pid: int, address: str, environment: list[str]) -> None:
        self.address = address
        """Where other hosts reach the published ports."""
        self._enter, self._environment = ["nsenter", f"--target={pid}", "--mount", "--pid"], environment

    def on_host(self, *command: object) -> str:
        return run(*self._enter, "--net", *self._environment, *command).strip()

    def podman(self, *arguments: object) -> str:
        return self.on_host("podman", *arguments)

    def build(self, *arguments: object) -> None:
        """Build with this machine's network, which leads to the package indexes."""
        options = ("--isolation=chroot", "--format=docker", "--pull-never", "--layers=false")
        run(*self._enter, *self._environment, "podman", "build", *options, *arguments)

    def inspect(self, name: str) -> dict[str, Any]:
        return json.loads(self.podman("inspect", name))[0]

    def is_healthy(self, container: str) -> bool:
        """Run the image's check now. Without systemd, Podman has no timer for it."""
        with contextlib.suppress(AssertionError):
            self.podman("healthcheck", "run", container)
        return self.inspect(container)["State"]["Health"]["Log"][-1]["ExitCode"] == 0

    def wait_until_ready(self, container: str, starts: int = 1) -> None:
        wait_for(
            f"{container} is ready", lambda: self.podman("logs", container).count(" is ready on ") >= starts, 90, 1
        )

    def stop(self, container: str) -> int:
        """Return the exit code, which is 137 if the engine's 10 s were not enough."""
        self.podman("stop", "--time=10", container)
        return self.inspect(container)["State"]["ExitCode"]

    def compose(self, file: str, *arguments: object) -> str:
        """`file`: in deploy/, unless the path is absolute."""
        return self.on_host(_compose(), "--host", f"unix://{_SOCKET}", "--file", DEPLOY / file, *arguments)

    def clear(self) -> None:
        """Print the containers' logs, and remove them with their control groups, volumes and networks."""
        for name in self.podman("ps", "--all", "--format={{.Names}}").split():
            print(name, self.podman("logs", name), sep="\n")
        self.podman("rm", "--all", "--force", "--time=0")
        for kind in ("volume", "network"):
            self.podman(kind, "prune", "--force")


@contextlib.contextmanager
def podman(hosts: Network, directory: Path) -> Iterator[Engine]:
    """Run an engine on host 1, with its storage in `directory`."""
    require_root()
    require("podman", "runc", "catatonit", "iptables")
    (directory / "storage").mkdir(parents=True)
    (directory / "containers.conf").write_text(_SETTINGS)
    Path("/var/lib/containers").mkdir(exist_ok=True)
    environment = ["env", f"CONTAINERS_CONF={directory}/containers.conf", f"HOME={directory}", f"TMPDIR={directory}"]
    address = hosts.add(1)
    isolated = [*hosts.on(1), "unshare", "--mount", "--pid", "--kill-child", "--mount-proc", *environment]
    with subprocess.Popen([*isolated, "sh", "-ec", _START, directory / "storage"]) as outer:
        (first,) = wait_for("the namespaces", psutil.Process(outer.pid).children, 30)
        try:
            wait_for("the engine's socket", Path(f"/proc/{first.pid}/root{_SOCKET}").exists, 60)
            yield Engine(first.pid, address, environment)
        finally:
            with contextlib.suppress(psutil.NoSuchProcess):
                first.kill()

"""Debian servers for tests: root directories in which systemd-nspawn boots a real systemd."""

from __future__ import annotations

import contextlib
import os
import re
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path

import psutil

from tests.packaging.installing import run
from tests.packaging.roots import ENVIRONMENT
from tests.support.waiting import wait_for


class Server:
    def __init__(self, root: Path, on_network: list[str]) -> None:
        self.root = root
        self.home = root / "root"
        self._on_network = on_network
        self._cleanup = contextlib.ExitStack()
        self._init = 0

    def boot(self) -> None:
        command = ["systemd-nspawn", "--boot", "--register=no", "--link-journal=no", "--resolv-conf=off"]
        command += ["--console=passive", "--capability=CAP_NET_ADMIN", f"--directory={self.root}"]
        if not Path("/run/systemd/system").exists():
            groups = self._cleanup.enter_context(_control_groups(f"raft-chat-test-{os.getpid()}-{self.root.name}"))
            enter = "".join(f"echo $$ >{group}/cgroup.procs; " for group in groups)
            command = ["sh", "-ec", f'{enter}exec "$@"', "sh", *command, "--keep-unit"]
        environment = os.environ | {"SYSTEMD_NSPAWN_UNIFIED_HIERARCHY": "1"}
        process = subprocess.Popen([*self._on_network, "unshare", "--mount", *command], env=environment)
        self._cleanup.callback(process.wait, 120)
        self._cleanup.callback(process.send_signal, signal.SIGTERM)

        def booted() -> int | None:
            assert process.poll() is None
            for child in psutil.Process(process.pid).children():
                with contextlib.suppress(psutil.NoSuchProcess):
                    if child.name() == "systemd" and os.path.exists(f"/proc/{child.pid}/root" + "/run/sshd.pid"):
                        return child.pid
            return None

        self._init = wait_for("systemd has started sshd", booted, 120, 0.2)

    def shut_down(self) -> None:
        self._cleanup.close()
        self._init = 0

    @property
    def is_up(self) -> bool:
        return self._init != 0

    def on_network(self, script: str) -> str:
        """Run it with this machine's programs, at the server's address."""
        return run(*self._on_network, "sh", "-c", script)

    def type(self, script: str) -> str:
        """Run it in root's shell. The test network leads nowhere, so what fetches packages uses this machine's."""
        fetches = "apt-get" in script or "pip install" in script
        acts = re.search(r"(^|&& )(nft|raft-chat) ", script, re.M)
        assert not (fetches and acts), "type this apart from the download, or it acts on this machine's network"
        return run(
            *("nsenter", f"--target={self._init}", "--mount", "--pid", "--uts", *([] if fetches else ["--net"])),
            *("env", "-i", *(f"{name}={value}" for name, value in ENVIRONMENT.items())),
            *("bash", "-c", "cd\n" + "".join(f"{line} || exit\n" for line in script.splitlines())),
        )


@contextlib.contextmanager
def _control_groups(name: str) -> Iterator[list[Path]]:
    """Each systemd needs its own. Where none runs the machine, they are made here, below those of this process."""
    top = Path("/sys/fs/cgroup")
    mounts = {"": top / "unified" if (top / "unified").exists() else top, "name=systemd": top / "systemd"}
    own = [line.split(":", 2)[1:] for line in Path("/proc/self/cgroup").read_text().splitlines()]
    groups = [mounts[kind] / path.lstrip("/") / name for kind, path in own if kind in mounts]
    for group in groups:
        group.mkdir()
    try:
        yield groups
    finally:
        for group in groups:
            for directory, _, _ in os.walk(group, topdown=False):
                os.rmdir(directory)

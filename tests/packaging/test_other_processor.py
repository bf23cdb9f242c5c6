"""The .deb and the image of the other processor, under emulation: `make wheels-test`."""

from __future__ import annotations

import json
import os
import platform
import re
import shutil
import signal
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest

from tests.packaging import debs, image
from tests.packaging.containers import podman
from tests.packaging.installing import run
from tests.packaging.roots import Visitor, debian, inside, network
from tests.support.nodes.cluster import Cluster, command
from tests.support.nodes.third_party import require
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.wheels, pytest.mark.timeout(3600)]

MACHINE, ARCHITECTURE = ("aarch64", "arm64") if platform.machine() == "x86_64" else ("x86_64", "amd64")
PEERS = [f"http://127.0.0.1:{number}2379" for number in (1, 2, 3, 4)]
EMULATED_S = 600


@pytest.fixture
def emulation(tmp_path: Path) -> Iterator[None]:
    """Let the kernel start the other processor's programs, by the rule that comes with qemu-user-static."""
    require(f"qemu-{MACHINE}-static")
    rule = Path(f"/usr/lib/binfmt.d/qemu-{MACHINE}.conf").read_text().split(":", 2)[2]
    (rules := tmp_path / "binfmt").mkdir()
    with ExitStack() as cleanup:
        run("mount", "-t", "binfmt_misc", "none", rules)
        cleanup.callback(run, "umount", rules)
        (rules / "register").write_text(f":raft-chat-test-{os.getpid()}:{rule}")
        cleanup.callback((rules / f"raft-chat-test-{os.getpid()}").write_text, "-1")
        yield


class Transcript:
    """Types the commands of the project's first description, in a network of their own."""

    def __init__(self, root: Path, on_network: list[str], cleanup: ExitStack) -> None:
        self._root, self._on_network, self._cleanup = root, on_network, cleanup
        self.nodes: dict[int, subprocess.Popen[bytes]] = {}

    def start(self, number: int, size: int, *flags: str) -> None:
        options = ["--id", str(number), "--cluster", ",".join(PEERS[:size]), "--port", f"{number}2380", *flags]
        self.nodes[number] = subprocess.Popen(
            [*self._on_network, *inside(self._root), "raft-chat", *options], start_new_session=True
        )
        self._cleanup.callback(self.kill, number)

    def kill(self, number: int) -> None:
        if self.nodes[number].poll() is None:
            os.killpg(self.nodes[number].pid, signal.SIGKILL)
            self.nodes[number].wait()

    def curl(self, number: int, path: str, *options: str) -> str:
        """Repeat it until it succeeds."""
        url = f"http://127.0.0.1:{number}2380{path}"
        command = [*self._on_network, "curl", "-fsL", "--noproxy", "*", url, *options]
        attempts = iter(lambda: subprocess.run(command, capture_output=True, text=True), None)
        return wait_for(path, lambda: (done := next(attempts)).returncode == 0 and done, EMULATED_S, 1).stdout

    def post(self, number: int, text: str) -> None:
        body = json.dumps({"Message": text, "User": "username"})
        self.curl(number, "/rooms/general", "-d", body, "-H", f"Idempotency-Key: {text}")

    def texts(self, number: int, path: str = "/rooms/general") -> list[str]:
        return [each.get("Post", each)["Message"] for each in json.loads(self.curl(number, path))]


def test_package_installs_opens_this_machines_directory_and_runs_a_cluster(tmp_path: Path, emulation: None) -> None:
    root = debian("bookworm", tmp_path / "root")
    shutil.copy(debs.built(ARCHITECTURE), root / "package.deb")
    steps = f"dpkg --add-architecture {ARCHITECTURE}; apt-get update; apt-get install -y --no-install-recommends"
    assert "raft-chat service install" in run(*inside(root), "sh", "-ec", f"{steps} /package.deb")
    question = "import platform; print(platform.machine())"
    assert run(*inside(root), "/usr/lib/raft-chat/python", "-c", question).strip() == MACHINE

    texts = [f"{number} grün 上海 {'m' * 20_000}" for number in range(70)]
    with Cluster(1, "--segment-size", "1MiB") as native:
        node = native.start()[1]
        for text in texts:
            node.must_post("general", text)
        node.stop()
        run("cp", "-a", node.data_dir, root / "native")
        command("trust", root / "native")
        peer = native.peers[0]

    with network() as hosts, ExitStack() as cleanup:
        hosts.add(1)
        typed = Transcript(root, hosts.on(1), cleanup)
        typed.start(1, 1, "--data-dir", "native", "--cluster", peer)
        typed.post(1, "hello")
        assert typed.texts(1, "/rooms/general?limit=100") == [*texts, "hello"]
        assert typed.texts(1, "/search?q=69+GRUN") == texts[69:]
        assert "general" in typed.curl(1, "/rooms")
        typed.kill(1)

        for number in (1, 2, 3):
            typed.start(number, 3)
        typed.post(1, "foo")
        typed.kill(1)
        typed.post(2, "bar")
        typed.start(1, 3)
        assert typed.texts(1, "/general") == ["foo", "bar"]
        typed.curl(1, "/raft/4", "-d", PEERS[3])
        typed.start(4, 4, "--join")
        assert typed.texts(4) == ["foo", "bar"]
        typed.curl(1, "/raft/3", "-X", "DELETE")
        assert typed.nodes[3].wait(EMULATED_S) == 0


def test_image_serves_a_chat_and_is_healthy(tmp_path: Path, emulation: None) -> None:
    with network() as hosts, podman(hosts, tmp_path / "engine") as engine, ExitStack() as cleanup:
        cleanup.callback(engine.clear)
        image.load(engine, ARCHITECTURE)
        assert engine.inspect("raft-chat")["Architecture"] == ARCHITECTURE
        # The image's entry point without `-s`, whose system call Debian 12's QEMU lacks.
        entry_point = '--entrypoint=["tini", "--", "raft-chat"]'
        engine.podman("run", "--detach", "--name=node", "--publish=12380:12380", entry_point, "raft-chat", "serve")
        link = r"/#//setup/([\w-]+)\s"
        code = wait_for("the setup link", lambda: re.search(link, engine.podman("logs", "node")), EMULATED_S, 1)[1]
        visitor, url = Visitor(hosts), f"http://{engine.address}:12380"
        visitor.set_up(url, code)
        visitor.post(url, "hello")
        assert visitor.texts(url) == ["hello"]
        assert engine.is_healthy("node")

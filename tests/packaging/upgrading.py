"""An operator who upgrades the package on servers with systemd, and a team that posts meanwhile."""

from __future__ import annotations

import contextlib
import itertools
import shutil
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import httpx2

from raftchat.config import FEATURE_LEVEL
from tests.packaging.manual import lines
from tests.packaging.servers import Server
from tests.support.nodes.internet import Internet
from tests.support.waiting import wait_for

NEXT = "9.0.0"
DONE, FAILED = "The upgrade is done", "NOT in service"
PATIENT = "export RAFTCHAT_UPGRADE_WAIT=900\n"


def bring(package: Path, *servers: Server) -> None:
    """Copy a package to the servers, and move the one that they had into `previous`."""
    for server in servers:
        server.type("rm -rf previous\nmkdir previous\nmv raft-chat_*.deb previous")
        shutil.copy(package, server.home)


def at_once(script: str, *servers: Server) -> list[str]:
    """Type it on all these servers in the same second. dpkg must be in order afterwards."""
    with ThreadPoolExecutor(len(servers)) as pool:
        said = list(
            pool.map(lambda server: server.type(f'{PATIENT}{script.strip()}\ntest -z "$(dpkg --audit)"'), servers)
        )
    print(time.strftime("%X"), *(each.rpartition("Unpacking")[2] for each in said), sep="\n")
    return said


def upgrade(package: Path, *servers: Server) -> list[str]:
    bring(package, *servers)
    return at_once(lines("Upgrades"), *servers)


def process(server: Server) -> str:
    return server.type("systemctl show --value --property=MainPID raft-chat").strip()


def program(server: Server) -> str:
    """Wait until the node is ready, and return its command line."""
    status = "systemctl show --property=StatusText,SubState raft-chat"
    wait_for("the node", lambda: "Serving" in (said := server.type(status)) and "=running" in said, 120, 0.5)
    return server.type(f"cat /proc/{process(server)}/cmdline")


def reboot(server: Server) -> None:
    server.shut_down()
    server.boot()


class Team:
    """A client that posts numbered messages, and goes to the next server when one fails."""

    def __init__(self, net: Internet, count: int = 3) -> None:
        self._net, self._machines = net, itertools.cycle(net.machines[:count])
        self._posted: list[str] = []

    def ask(self, method: str, path: str, **arguments: object) -> httpx2.Response:
        def attempt() -> httpx2.Response | None:
            with contextlib.suppress(httpx2.TransportError):
                if (answer := self._net.request(next(self._machines), method, path, **arguments)).is_success:
                    return answer
            return None

        return wait_for(path, attempt, 120, 0.01)

    def post(self) -> float:
        """Return how many seconds it took."""
        began_s, text = time.monotonic(), str(len(self._posted))
        self.ask("POST", "/rooms/ops", json={"Message": text}, headers={"Idempotency-Key": text})
        self._posted.append(text)
        return time.monotonic() - began_s

    @contextlib.contextmanager
    def posting(self) -> Iterator[list[float]]:
        """Post during the block. Yields the list of the posts' durations."""
        waits_s, ended = list[float](), threading.Event()

        def post_on() -> None:
            while not ended.wait(0.1):
                waits_s.append(self.post())

        with ThreadPoolExecutor(1) as pool:
            poster = pool.submit(post_on)
            try:
                yield waits_s
            finally:
                ended.set()
        poster.result()
        self.check_history()

    def check_history(self) -> None:
        found = [{"ID": 0}]
        while page := self.ask("GET", f"/rooms/ops?limit=1000&after={found[-1]['ID']}").json():
            found += page
        assert [each["Message"] for each in found[1:]] == self._posted

    def wait_for_newest_level(self) -> None:
        wait_for("the level", lambda: self.ask("GET", "/raft").json()["FeatureLevel"] == FEATURE_LEVEL, 60, 0.5)

    def notices(self) -> str:
        return "\n".join(item["Post"]["Message"] for item in self.ask("GET", "/me/inbox?limit=100").json())

"""Rented Debian servers with systemd, and an operator who types the manual's lines on them."""

from __future__ import annotations

import contextlib
import fcntl
import re
import shutil
import time
import zlib
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from tests.packaging import debs
from tests.packaging.installing import run
from tests.packaging.roots import KEPT, Visitor, connect, debian, inside, network, require_root
from tests.packaging.servers import Server
from tests.support.certificates import Authority
from tests.support.nodes.internet import HUB, Internet
from tests.support.nodes.third_party import require
from tests.support.released import FOURTH, Release
from tests.support.repository import ROOT
from tests.support.waiting import wait_for

NODES, PROXY = (1, 2, 3), 9
NAME = "chat.example.org"
URL = f"https://{NAME}"
AS_RENTED = """
printf '#!/bin/sh\\nexit 101\\n' >/usr/sbin/policy-rc.d; chmod +x /usr/sbin/policy-rc.d
apt-get update
apt-get install -y --no-install-recommends systemd-sysv dbus openssh-server python3 ca-certificates
rm /usr/sbin/policy-rc.d
ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/id_ed25519
cp ~/.ssh/id_ed25519.pub ~/.ssh/authorized_keys
echo "* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >~/.ssh/known_hosts
"""
"""What a server has when its operator first logs in."""


def section(heading: str) -> str:
    """The text up to the next heading, from the one page for administrators that has this heading."""
    (text,) = filter(None, (page.read_text().partition(f"# {heading}\n")[2] for page in ROOT.glob("docs/admin/*.md")))
    return text.split("\n##")[0]


def blocks(heading: str) -> list[str]:
    return re.findall(r"```sh\n(.*?)```", section(heading).replace("\\\n", ""), re.S)


def on(where: str, heading: str) -> str:
    """Return the first block of a section for one server, with the comment that makes `Operator` type it `where`."""
    return f"# on {where}\n{blocks(heading)[0]}"


class Operator:
    def __init__(self, servers: dict[int, Server], visitor: Visitor) -> None:
        self.servers = servers
        self.visitor = visitor
        self._posted: list[str] = []

    def follow(self, *some: str) -> str:
        """Type blocks where their comments say. Returns the last output."""
        for where, script in re.findall(r"# on (.*)\n([^#]*)", "".join(some)):
            for number in NODES if "each server" in where else [int(where.split(",")[0].rpartition(".")[2])]:
                began_s = time.monotonic()
                said = self.servers[number].type(script.replace("--id 1", f"--id {number}"))
                print(f"10.0.0.{number}, {time.monotonic() - began_s:.0f} s:\n{script}{said[-700:]}")
        return said

    def check_chat(self, after: str) -> None:
        self.visitor.post(URL, after)
        self._posted.append(after)
        wait_for("all messages are there", lambda: self.visitor.texts(URL) == self._posted, 60, 0.5)

    def wait_ready(self) -> None:
        for number in NODES:
            self.servers[number].type("timeout 90 sh -c 'until systemctl is-active raft-chat; do sleep 0.5; done'")


def released_lines(release: Release, heading: str) -> str:
    """Return the first commands of a section in a release's manual."""
    page = run("git", "show", f"{release.commit}:docs/deploy.md", cwd=ROOT)
    return re.findall(rf"# {heading}\n.*?```sh\n#.*?\n(.*?)```", page, re.S)[0]


def _rented_root(suite: str = "bookworm", wheel_of: Release | None = None) -> Path:
    """Return the root directory of which each server gets a copy. It is kept until `make clean`."""
    require_root()
    require("systemd-nspawn")
    kept = KEPT / f"rented-{suite}-{zlib.crc32(AS_RENTED.encode()):08x}{f'-{wheel_of.commit}' if wheel_of else ''}"
    KEPT.mkdir(parents=True, exist_ok=True)
    with kept.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not kept.exists():
            shutil.rmtree(made := kept.with_suffix(".incomplete"), ignore_errors=True)
            if wheel_of:
                run("cp", "-a", _rented_root(), made)
                connect(made)
                debs.write_released_dist(wheel_of, made / "root/dist")
                heading = "Install the program" if wheel_of == FOURTH else "Without the package"
                run(*inside(made), "sh", "-ec", f"cd\n{released_lines(wheel_of, heading)}")
            else:
                run(*inside(debian(suite, made)), "sh", "-ec", AS_RENTED)
            run(*inside(made), "apt-get", "clean")
            made.rename(kept)
    return kept


@contextlib.contextmanager
def rented(
    root: Path,
    on_network: list[str],
    suite: str = "bookworm",
    package: Path | None = None,
    *,
    wheel_of: Release | None = None,
    bare: bool = False,
) -> Iterator[Server]:
    """Boot a new server, to which the operator has copied the package.

    `wheel_of`: a release whose wheel is installed. `bare`: the server is for another program, and gets no package.
    """
    server = Server(root, on_network)
    run("cp", "-a", _rented_root(suite, wheel_of), root)
    connect(root)
    if not bare:
        shutil.copy(package or debs.built(), server.home)
    with contextlib.ExitStack() as running:
        running.callback(server.shut_down)
        server.boot()
        running.callback(lambda: server.is_up and print(server.type("journalctl -n 40 -u 'raft-chat*' || true")))
        yield server


@contextlib.contextmanager
def behind_a_proxy(directory: Path) -> Iterator[Operator]:
    """Boot three empty servers, and a fourth that has the certificate for a proxy."""
    authority = Authority(directory)
    with network() as hosts, contextlib.ExitStack() as running:
        visitor = Visitor(hosts, "--cacert", str(authority.path), "--resolve", f"{NAME}:443:10.0.0.{PROXY}")
        servers = {}
        for number in (*NODES, PROXY):
            hosts.add(number)
            servers[number] = running.enter_context(rented(directory / f"server{number}", hosts.on(number)))
        certificate, place = authority.issue("proxy", NAME), servers[PROXY].root / "etc/ssl/chat"
        place.mkdir(parents=True)
        shutil.copy(certificate.cert, place / "fullchain.pem")
        shutil.copy(certificate.key, place / "privkey.pem")
        yield Operator(servers, visitor)


def lines(heading: str, number: int = 0) -> str:
    """Return the commands of one of a section's blocks, without the comments that say where to type them."""
    return re.sub(r"(?m)^#.*\n", "", blocks(heading)[number])


@contextlib.contextmanager
def on_the_internet(
    directory: Path, install: str = "", count: int = 3, *, wheel_of: Release | None = None, **system: Any
) -> Iterator[tuple[Internet, list[Server]]]:
    """Boot servers beside a DNS and an authority, and install the program by the manual, or by `install`.

    `system`: the `suite` and the `package` of `rented`.
    """
    require("pebble")
    with Internet() as net, contextlib.ExitStack() as running:
        servers = []
        for machine in net.machines[:count]:
            on_network = ["nsenter", f"--net=/run/netns/{machine.space}"]
            servers.append(
                server := running.enter_context(
                    rented(directory / machine.name, on_network, wheel_of=wheel_of, **system)
                )
            )
            if not wheel_of:
                server.type(install or lines("Install the program"))
            (server.root / "etc/resolv.conf").write_text(f"nameserver {HUB}\n")
        yield net, servers


def start_team(net: Internet, first: Server, commands: str = "") -> None:
    """Follow "Start the chat", or type `commands`, and open the setup link. `net.token` is then the administrator's."""
    shutil.copy(net.directory / "acme-ca.pem", first.root / "etc")
    authority = "--acme-directory https://acme.test:14000/dir --ca-file /etc/acme-ca.pem"
    net.dns.records[NAME] = [net.machines[0].address]
    said = first.type((commands or lines("Start the chat")).replace("--domain", f"{authority} --domain"))
    code = re.findall(rf"{URL}/#//setup/(\S+)", said)[-1]
    wait_for("HTTPS", lambda: net.is_served(net.machines[0]), 60)
    assert net.request(net.machines[0], "POST", "/users", json={**Visitor.ACCOUNT, "Setup": code}).is_success
    net.token = net.request(net.machines[0], "POST", "/login", json=Visitor.ACCOUNT).json()["Token"]
    assert net.request(net.machines[0], "PUT", "/rooms/ops", json={"Create": True}).is_success


def grow(net: Internet, servers: list[Server], login: str = "") -> None:
    """Follow docs/admin/cluster.md. `login`: the line that gives the commands of 0.5.0 or older a token."""
    net.put_first(net.machines[0])
    if not login:  # Their manuals gave the first server its `--cluster` from the start.
        servers[0].type(lines("Make the first server reachable"))
    for server in servers[1:]:
        join = re.findall("^raft-chat .*", servers[0].type(login + lines("Add servers")), re.M)[0]
        assert "setup link" not in server.type(join)
    servers[0].type(f"{login}raft-chat status --wait")

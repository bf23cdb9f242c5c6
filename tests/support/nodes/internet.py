"""Three machines, a DNS server and Debian's `pebble` in network namespaces that have no way out.

The hub is the namespace of the bridge, the DNS, the authority and all clients. Needs root, `ip` and `pebble`.
"""

from __future__ import annotations

import contextlib
import ctypes
import json
import os
import shutil
import signal
import socket
import ssl
import subprocess
import tempfile
from pathlib import Path

import httpx2
import pytest
import trustme

from tests.support.nodes import namespaces
from tests.support.nodes.cluster import Node, raft_chat
from tests.support.nodes.namespaces import HOSTS_FILES, _ip, _remove
from tests.support.nodes.people import PASSWORD, setup_link
from tests.support.nodes.starts import run_command
from tests.support.stand_ins.dns import Dns
from tests.support.waiting import wait_for

DOMAIN = "chat.example.org"
HUB, FLOATING = "10.0.0.200", "10.0.0.100"
LOCAL_URL = "http://127.0.0.1:9121"
FAULTS = ("killed", "dark", "hanging", "cut off")
_CLONE_NEWNET = 0x40000000

needs_internet = pytest.mark.skipif(
    not (namespaces.AVAILABLE and shutil.which("pebble")), reason="this needs root, iproute2 and pebble"
)


def _set_namespace(file):
    assert ctypes.CDLL(None, use_errno=True).setns(file.fileno(), _CLONE_NEWNET) == 0


class Place:
    def __init__(self, number, address):
        self.space, self.address = f"rc{os.getpid()}n{10 + number}", address
        self.mac = f"02:00:00:00:01:{number:02x}"
        self.inside = ["ip", "netns", "exec", self.space]
        _ip("netns", "add", self.space)
        self.ip("link", "set", "lo", "up")
        # A link-local address would appear seconds after its link, and Chromium would then abort its requests.
        with self.entered(), contextlib.suppress(FileNotFoundError):  # The kernel may lack IPv6.
            Path("/proc/sys/net/ipv6/conf/default/addr_gen_mode").write_text("1")
        (HOSTS_FILES / self.space).mkdir(parents=True)
        (HOSTS_FILES / self.space / "resolv.conf").write_text(f"nameserver {HUB}\n")

    def ip(self, *arguments):
        _ip("-n", self.space, *arguments)

    def knows(self, other, device, mac=None):
        """Without this, packets to a dark machine would be refused for lack of an ARP answer, and not dropped."""
        self.ip("neigh", "replace", other.address, "lladdr", mac or other.mac, "dev", device, "nud", "permanent")

    @contextlib.contextmanager
    def entered(self):
        """Sockets that this thread opens meanwhile are in this namespace. Names are resolved as before."""
        with open("/proc/thread-self/ns/net") as own, open(f"/run/netns/{self.space}") as there:
            _set_namespace(there)
            try:
                yield
            finally:
                _set_namespace(own)


class Machine(Place):
    def __init__(self, number, directory):
        super().__init__(number, f"10.0.0.{number}")
        self.number, self.name, self.link = number, f"n{number}.{DOMAIN}", f"to{number}"
        self.node = Node(number, [], LOCAL_URL, directory)
        self.token = ""

    def serve(self, *options, program=None):
        data = ["--data-dir", self.node.data_dir]
        self.node.command = [*self.inside, *(program or raft_chat()), *map(str, (*data, *options))]
        self.start()

    def start(self):
        self.node.start()
        with self.entered():
            self.node.wait_ready()

    def run(self, *arguments):
        """A subcommand, as its administrator types it there."""
        environment = os.environ | ({"RAFTCHAT_TOKEN": self.token} if self.token else {})
        command = [*self.inside, *raft_chat(), *map(str, arguments)]
        done = run_command(command, env=environment, timeout=60)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    def ask(self, path):
        headers = {"Authorization": f"Bearer {self.token}"} if self.token else {}
        with self.entered():
            return httpx2.get(LOCAL_URL + path, headers=headers, verify=self.node.verify).raise_for_status().json()

    def problems(self):
        return {(each["Code"], each["Node"]): each["Detail"] for each in self.ask("/team/health")["Problems"]}


class Internet:
    """A context manager. DNS has all records, and the authority runs. `lifetime_s`: of its certificates."""

    def __init__(self, lifetime_s=7_776_000):
        _remove(None)
        self._lifetime_s = lifetime_s
        self._cleanup = contextlib.ExitStack()
        self.token = ""

    def __enter__(self):
        with self._cleanup as cleanup:
            self.directory = Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="raft-chat-test-")))
            cleanup.callback(_remove, os.getpid())
            self._wire()
            with self.hub.entered():
                self.dns = cleanup.enter_context(contextlib.closing(Dns(HUB)))
            self.dns.records = {"acme.test": [HUB]} | {each.name: [each.address] for each in self.machines}
            self.put_first(self.machines[0])
            self._authority = trustme.CA()
            self._authority.cert_pem.write_to_path(self.directory / "acme-ca.pem")
            self.roots = self.directory / "roots.pem"
            cleanup.callback(self.stop_authority)
            self.start_authority()
            for machine in self.machines:
                cleanup.callback(machine.node.kill)
            self._cleanup = cleanup.pop_all()
        return self

    def __exit__(self, kind, error, traceback):
        for machine in self.machines if error else ():
            error.add_note(f"--- machine {machine.number}\n{machine.node.tail(25)}")
        self._cleanup.close()

    def _wire(self):
        self.hub = hub = Place(0, HUB)
        self.machines = [Machine(number, self.directory) for number in (1, 2, 3)]
        hub.ip("link", "add", "bridge", "address", hub.mac, "up", "type", "bridge")
        hub.ip("addr", "add", f"{HUB}/24", "dev", "bridge")
        for machine in self.machines:
            far = ("peer", "name", "eth0", "address", machine.mac, "netns", machine.space)
            hub.ip("link", "add", machine.link, "up", "master", "bridge", "type", "veth", *far)
            machine.ip("addr", "add", f"{machine.address}/24", "dev", "eth0")
            machine.ip("link", "set", "eth0", "up")
            hub.knows(machine, "bridge")
            for other in self.machines:
                machine.knows(other, "eth0")

    def put_first(self, first):
        others = [each.address for each in self.machines if each is not first]
        self.dns.records[DOMAIN] = [first.address, *others]

    # The authority

    def start_authority(self):
        """It forgets all accounts and orders, and has a new root."""
        own, settings = self.directory / "acme.pem", self.directory / "pebble.json"
        self._authority.issue_cert("acme.test", HUB).private_key_and_cert_chain_pem.write_to_path(own)
        pebble = {"listenAddress": f"{HUB}:14000", "managementListenAddress": f"{HUB}:15000", "httpPort": 80}
        pebble |= {"certificate": str(own), "privateKey": str(own), "certificateValidityPeriod": self._lifetime_s}
        settings.write_text(json.dumps({"pebble": pebble}))
        with (self.directory / "pebble.log").open("ab") as output:
            self._pebble = subprocess.Popen(
                [*self.hub.inside, "pebble", "-config", settings, "-dnsserver", f"{HUB}:53"],
                env=os.environ | {"PEBBLE_VA_NOSLEEP": "1"},
                stdout=output,
                stderr=output,
            )
        trusting = ssl.create_default_context(cafile=self.directory / "acme-ca.pem")

        def fetched(what):
            with self.hub.entered(), contextlib.suppress(httpx2.TransportError):
                return httpx2.get(f"https://{HUB}:15000/{what}/0", verify=trusting, trust_env=False).text
            return None

        with self.roots.open("a") as file:
            file.write(wait_for("the authority", lambda: fetched("roots")))
        self.intermediate = fetched("intermediates")

    def stop_authority(self):
        self._pebble.kill()
        self._pebble.wait()

    def issued(self):
        return (self.directory / "pebble.log").read_text().count("Issued certificate")

    # The cluster

    def first_options(self):
        authority = ["--acme-directory", "https://acme.test:14000/dir", "--ca-file", self.directory / "acme-ca.pem"]
        return ["--domain", DOMAIN, "--cluster", "http://10.0.0.1:12379", *authority]

    def grow(self):
        """Join the two other machines, and wait until all three serve their names."""
        first, *others = self.machines
        for machine in others:
            machine.token = first.token
            machine.serve(*first.run("member", "invite").split()[3:])
        self.wait_until_whole()

    def wait_until_whole(self):
        self.machines[0].run("status", "--wait")
        for machine in self.machines:
            wait_for(f"HTTPS at {machine.name}", lambda machine=machine: self.is_served(machine, machine.name), 90)

    def set_up(self, user="ada"):
        """Use the setup link. Commands then have that administrator's token."""
        body = {"User": user, "Password": PASSWORD}
        first = self.machines[0]
        code = setup_link(first.node).rpartition("/")[2]
        self.request(first, "POST", "/users", json=body | {"Setup": code, "Closed": True}).raise_for_status()
        self.token = self.request(first, "POST", "/login", json=body).json()["Token"]
        for machine in self.machines:
            machine.token = self.token

    def three(self):
        self.dns.records[DOMAIN] = [self.machines[0].address]
        self.machines[0].serve(*self.first_options())
        wait_for("HTTPS", lambda: self.is_served(self.machines[0]), 60)
        self.set_up()
        self.put_first(self.machines[0])
        self.grow()
        return self

    def request(self, machine, method, path, name=DOMAIN, headers=(), **arguments):
        """Over HTTPS to that machine, with the certificate checked for that name."""
        login = {"Authorization": f"Bearer {self.token}"} if self.token else {}
        trusting = ssl.create_default_context(cafile=self.roots)
        with self.hub.entered(), httpx2.Client(verify=trusting, trust_env=False, timeout=15) as client:
            url, headers = f"https://{machine.address}{path}", {"Host": name, **login, **dict(headers)}
            return client.request(method, url, headers=headers, extensions={"sni_hostname": name}, **arguments)

    def is_served(self, machine, name=DOMAIN):
        with contextlib.suppress(httpx2.TransportError):
            return self.request(machine, "GET", "/readyz", name).is_success
        return False

    def refuses(self, machine):
        with self.hub.entered(), socket.socket() as sock:
            return sock.connect_ex((machine.address, 443)) != 0

    def leader(self):
        number = wait_for("a leader", lambda: self.machines[0].ask("/raft")["Leader"])
        return self.machines[number - 1]

    @contextlib.contextmanager
    def fault(self, kind, machine):
        """One of `FAULTS`, for the time of the block."""
        processes, others = machine.node.processes().all(), [each for each in self.machines if each is not machine]

        def set_fault(is_on):
            if kind == "killed":
                machine.node.kill() if is_on else machine.start()
            elif kind == "dark":
                self.hub.ip("link", "set", machine.link, *(["nomaster"] if is_on else ["master", "bridge"]))
            elif kind == "hanging":
                for process in processes:
                    process.send_signal(signal.SIGSTOP if is_on else signal.SIGCONT)
            else:
                for other in others:
                    for one, to in ((machine, other), (other, machine)):
                        one.knows(to, "eth0", "02:00:00:00:00:fe" if is_on else None)

        set_fault(True)
        yield
        set_fault(False)
        self.wait_until_whole()

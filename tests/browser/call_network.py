"""A small internet for calls, in network namespaces without a way out: nodes, people's machines, NATs and coturn.

Its addresses are not from a range for documentation, because the relay's recipe refuses those.
"""

import contextlib
import itertools
import os
import re
import shutil
import socket
import subprocess

import pytest

from tests.support.nodes import namespaces
from tests.support.nodes.cluster import Cluster, with_limits
from tests.support.nodes.internet import Place
from tests.support.nodes.nat import nft
from tests.support.nodes.people import asked, register, setup_link, token_of
from tests.support.nodes.starts import SCRIPT
from tests.support.nodes.third_party import require
from tests.support.repository import ROOT
from tests.support.waiting import wait_for

PUBLIC = "11.0.0"
HUB, RELAY = f"{PUBLIC}.200", f"{PUBLIC}.201"
NAME = "chat.localhost"
"""Of the hub. Chromium allows the microphone at such a name without HTTPS."""
RELAY_INSIDE, SERVER_INSIDE = "10.0.0.7", "10.0.0.1"
"""In the servers' private network."""
PUBLIC_6, PRIVATE_6 = "2a00::", "fd00::"
"""Both are on that network, where the server is 1 and the relay 7."""
NATS = {"strict": "masquerade fully-random", "lenient": "masquerade"}
"""A strict NAT takes a new port for each destination, so two of them allow no direct path."""

needs_namespaces = pytest.mark.skipif(not namespaces.AVAILABLE, reason="this needs root and iproute2")


def page_url(node):
    return node.url.replace(HUB, NAME)


def _join(one, device, address, other, other_device, other_address):
    one.ip("link", "add", device, "up", "type", "veth", "peer", "name", other_device, "netns", other.space)
    other.ip("link", "set", other_device, "up")
    one.ip("addr", "add", f"{address}/24", "dev", device)
    other.ip("addr", "add", f"{other_address}/24", "dev", other_device)


def _forward(router, rules):
    subprocess.run([*router.inside, "sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward"], check=True)
    nft(router, rules)


class Network(contextlib.ExitStack):
    """While it is entered, the test's thread is in the hub, where the nodes run."""

    def __init__(self, directory):
        super().__init__()
        self.directory = directory
        self._numbers = itertools.count()

    def __enter__(self):
        namespaces._remove(None)
        self.callback(namespaces._remove, os.getpid())
        self.hub = self._place(HUB)
        self.hub.ip("link", "add", "bridge", "address", self.hub.mac, "up", "type", "bridge")
        self.hub.ip("addr", "add", f"{HUB}/24", "dev", "bridge")
        self.enter_context(self.hub.entered())
        return self

    def start_nodes(self, size, *users, **limits):
        """With built-in calls, the administrator ada, these members, and the room `general`."""
        self.cluster = cluster = self.enter_context(Cluster(size, "--host", HUB))
        for node in cluster:
            node.url = node.url.replace("127.0.0.1", HUB)
        for node in cluster:
            with_limits(node, password_memory_kib=8, password_passes=1, brotli_delay_ms=10**9, **limits)
            urls = ["--public-urls", ",".join(map(page_url, cluster))] if size > 1 else []
            node.command = [*self.hub.inside, *node.command, *urls]
        cluster.start()
        register(cluster[1], "ada", Setup=setup_link(cluster[1]).rpartition("/")[2])
        self.token = token_of(cluster[1], "ada")
        for user in users:
            register(cluster[1], user)
        self.ask("POST", "/rooms/general", {"Message": "Hello"})
        self.ask("PUT", "/team/calls", {"BuiltIn": True})
        return cluster

    def ask(self, method, path, body=None):
        """As ada, at a node that runs."""
        node = next(node for node in self.cluster if node.running())
        answer = asked(node, method, path, self.token, body).raise_for_status()
        return answer.json() if answer.content else None

    def leader(self):
        return self.cluster[wait_for("a leader", lambda: self.ask("GET", "/raft")["Leader"])]

    def _place(self, address=None):
        number = next(self._numbers)
        place = Place(number, address or f"{PUBLIC}.{number}")
        # Nothing listens there, so no program waits for DNS.
        (namespaces.HOSTS_FILES / place.space / "resolv.conf").write_text("nameserver 127.0.0.1\n")
        return place

    def _plug(self, place, device):
        far = ("peer", "name", device, "netns", place.space)
        self.hub.ip("link", "add", f"to{place.mac[-2:]}", "up", "master", "bridge", "type", "veth", *far)
        place.ip("link", "set", device, "up")
        self._address(place, device)
        return place

    def _address(self, place, device):
        place.ip("addr", "add", f"{place.address}/24", "dev", device)
        place.ip("route", "add", "default", "via", HUB)

    def machine(self, nat=None):
        """`nat`: one of `NATS`. The machine's `addresses` are all that would tell who it is."""
        outer = self._plug(self._place(), "wan" if nat else "eth0")
        outer.addresses = [outer.address]
        if not nat:
            return outer
        home = f"192.168.{outer.address.rpartition('.')[2]}"
        machine = self._place(f"{home}.2")
        machine.addresses = [machine.address, outer.address]
        _join(outer, "lan", f"{home}.1", machine, "eth0", machine.address)
        machine.ip("route", "add", "default", "via", f"{home}.1")
        rules = f"""table ip nat {{
            chain out {{ type nat hook postrouting priority srcnat; oif wan {NATS[nat]}; }}
            chain in {{ type filter hook input priority 0; iif wan drop; }}
        }}"""
        _forward(outer, rules)
        return machine

    def move(self, machine):
        """Give a machine without NAT another address, as a change from one Wi-Fi to the next does."""
        machine.ip("addr", "flush", "dev", "eth0")
        machine.address = f"{PUBLIC}.{next(self._numbers)}"
        self._address(machine, "eth0")

    @contextlib.contextmanager
    def dropping(self, place, match=""):
        """Meanwhile the packets that match, in the words of nft, neither arrive there nor leave."""
        chain = "chain {0} {{ type filter hook {0} priority 0; {1} != lo {2} drop; }};".format
        nft(place, f"table inet cut {{ {chain('input', 'iif', match)} {chain('output', 'oif', match)} }}")
        yield
        nft(place, "delete table inet cut")

    def start_relay(self, *options, in_cloud=False, skips_external_ip=False, environment=None, login=None):
        """Follow the manual on a machine that also reaches `self.private`, with only the manual's ports open.

        `in_cloud`: it has only its private address, behind a 1:1 NAT without hairpinning.
        `options`, `environment`: more for coturn.
        `login`: "NAME:PASSWORD". It then takes only that, as a hosted service does, and the team does not know it yet.
        """
        require("turnserver", "nft", "openssl")
        manual = (ROOT / "docs/admin/calls.md").read_text()
        self.relay, self.private = relay, private = self._place(RELAY), self._place(SERVER_INSIDE)
        _join(relay, "inside", RELAY_INSIDE, private, "eth0", SERVER_INSIDE)
        for prefix in (PUBLIC_6, PRIVATE_6):
            relay.ip("addr", "add", f"{prefix}7/64", "dev", "inside", "nodad")
            private.ip("addr", "add", f"{prefix}1/64", "dev", "eth0", "nodad")
        if in_cloud:
            private.address = RELAY
            self._plug(private, "wan")
            relay.ip("route", "add", "default", "via", SERVER_INSIDE)
            rules = f"""table ip nat {{
                chain in {{ type nat hook prerouting priority dstnat; iif wan dnat to {RELAY_INSIDE}; }}
                chain out {{ type nat hook postrouting priority srcnat; oif wan snat to {RELAY}; }}
            }}"""
            _forward(private, rules)
        else:
            self._plug(relay, "eth0")
        port, low, high = re.search(r"Open port (\d+) for UDP and TCP, and (\d+)\W(\d+) for UDP", manual).groups()
        opened = f"iif lo accept; tcp dport {port} accept; udp dport {{ {port}, {low}-{high} }} accept;"
        nft(relay, f"table ip wall {{ chain in {{ type filter hook input priority 0; policy drop; {opened} }}; }}")

        settings = self.directory / "turnserver.conf"
        steps = re.search(r"apt-get install coturn\n(.*?)```", manual, re.S)[1]
        steps = steps.replace("/etc/turnserver.conf", str(settings)).replace("deploy/", f"{ROOT}/deploy/")
        steps = steps.replace("turn.example.org", RELAY).replace("raft-chat ", f"{SCRIPT} ")
        before, _, after = steps.partition("systemctl restart coturn\n")
        subprocess.run(["sh", "-ec", before], cwd=self.directory, check=True)
        if in_cloud and not skips_external_ip:
            line = f"external-ip={RELAY}/{RELAY_INSIDE}"
            settings.write_text(re.sub("(?m)^#external-ip=.*", line, settings.read_text()))
        if login:
            settings.write_text(re.sub("(?m)^(use|static)-auth-secret.*", "", settings.read_text()))
            options = (*options, "--lt-cred-mech", f"--user={login}")
        self._run_coturn(settings, int(port), options, environment)
        admin = {"RAFTCHAT_URL": self.cluster[1].url, "RAFTCHAT_TOKEN": self.token, "no_proxy": HUB}
        subprocess.run(["sh", "-ec", after], cwd=self.directory, env=os.environ | admin, check=True)

    def _run_coturn(self, settings, port, options, environment):
        files = ["--pidfile=", f"--db={self.directory / 'turndb'}"]
        command = [*self.relay.inside, shutil.which("turnserver"), "-c", settings, *files, *options]
        process = self.enter_context(subprocess.Popen(command, stdout=subprocess.DEVNULL, env=environment))
        self.callback(process.kill)

        def listens():
            with socket.socket() as probe:
                return probe.connect_ex((RELAY, port)) == 0

        wait_for("coturn", listens)

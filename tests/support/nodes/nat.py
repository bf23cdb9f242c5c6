"""An `Internet` in which each machine is behind a router of its own, with 1:1 NAT and without hairpinning."""

from __future__ import annotations

import subprocess

from tests.support.nodes.internet import HUB, Internet, Machine, Place
from tests.support.nodes.third_party import require

PRIVATE, _GATEWAY = "192.168.0.2", "192.168.0.1"
"""All machines have the same private address, so a node that dials another's reaches itself."""


def nft(place: Place, rules: str) -> None:
    require("nft")
    subprocess.run([*place.inside, "nft", "-f", "-"], input=rules, text=True, check=True)


def close_peer_port(machine: Machine) -> None:
    """Drop what arrives for the peer port from other machines, as a cloud's firewall does."""
    nft(machine, "table ip wall { chain in { type filter hook input priority 0; iif eth0 tcp dport 12379 drop; }; }")


def open_peer_port(machine: Machine) -> None:
    nft(machine, "delete table ip wall")


class BehindNat(Internet):
    """A machine's `address` is the public one, 203.0.113.N."""

    def _wire(self) -> None:
        self.hub = hub = Place(0, HUB)
        self.machines = [Machine(number, self.directory) for number in (1, 2, 3)]
        hub.ip("link", "add", "bridge", "address", hub.mac, "up", "type", "bridge")
        for address in (HUB, "203.0.113.200"):
            hub.ip("addr", "add", f"{address}/24", "dev", "bridge")
        for machine in self.machines:
            machine.address = public = f"203.0.113.{machine.number}"
            router = Place(20 + machine.number, public)
            far = ("peer", "name", "wan", "netns", router.space)
            hub.ip("link", "add", machine.link, "up", "master", "bridge", "type", "veth", *far)
            router.ip("link", "add", "lan", "type", "veth", "peer", "name", "eth0", "netns", machine.space)
            for place, link, address in (
                (router, "wan", public),
                (router, "lan", _GATEWAY),
                (machine, "eth0", PRIVATE),
            ):
                place.ip("addr", "add", f"{address}/24", "dev", link)
                place.ip("link", "set", link, "up")
            router.ip("route", "add", "default", "via", "203.0.113.200")
            machine.ip("route", "add", "default", "via", _GATEWAY)
            subprocess.run([*router.inside, "sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward"], check=True)
            rules = f"""table ip nat {{
                chain in {{ type nat hook prerouting priority dstnat; iif wan dnat to {PRIVATE}; }}
                chain out {{ type nat hook postrouting priority srcnat; oif wan snat to {public}; }}
                chain hairpin {{ type filter hook input priority 0; drop; }}
            }}"""
            nft(router, rules)

    def first_options(self) -> list[str]:
        return [str(each).replace("//10.0.0.1:", f"//{self.machines[0].address}:") for each in super().first_options()]

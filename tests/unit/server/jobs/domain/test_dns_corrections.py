"""Which records `GET /team/dns` advises to add, change or delete. No address here is ever connected to."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import product
from typing import Any

import pytest

from raftchat.chat.cluster.domain_names import DnsVerdict
from raftchat.server.jobs.domain.corrections import Corrections, DnsRecord
from raftchat.server.jobs.domain.probes import SILENT, STRANGER, View
from raftchat.server.jobs.domain.records import Members, judge
from raftchat.server.jobs.domain.survey import Survey

ALL = (1, 2, 3)
A, B, C, DEAD, FLOATING, FOREIGN = (f"11.0.0.{number}" for number in range(1, 7))
A6, DEAD6 = "2a00::1", "2a00::4"
OWNERS = {A: 1, B: 2, C: 3, A6: 1, FLOATING: 2, FOREIGN: STRANGER, "10.0.0.1": 1, "10.0.0.2": 2}
RIGHT = {"chat": [A, B, C], "n1.chat": [A], "n2.chat": [B], "n3.chat": [C]}
PUBLIC = {"peers": "11.0.0.{}"}
Zone = Mapping[str, Sequence[str] | None]


def checked(
    zone: Zone,
    *,
    peers: str = "10.0.0.{}",
    nodes: Sequence[int] = ALL,
    up: Sequence[int] = ALL,
    hidden: Sequence[str] = (),
    domain: str = "chat",
) -> tuple[list[DnsRecord], DnsVerdict]:
    """`zone` is what differs from a healthy cluster's. No probe arrives at the `hidden` addresses."""
    addresses = {**RIGHT, **zone}
    owners = {each: who for each, who in OWNERS.items() if each not in hidden and who in (*up, STRANGER)}
    answers = {each: owners.get(each, SILENT) for found in addresses.values() for each in found or ()}
    found = Survey(addresses, dict.fromkeys(up, View("chat", answers)))
    urls = {node: f"http://{peers.format(node)}:1" for node in nodes}
    members = Members(nodes, nodes, nodes, urls)
    verdict = judge(found, members, DnsVerdict("chat", nodes=ALL), 0)
    return list(Corrections(found, members, verdict, urls).of_domain(domain)), verdict


WITHOUT_3 = {"chat": [A, B], "n3.chat": []}
CASES: dict[str, tuple[Zone, dict[str, Any], list[str]]] = {
    "all is well": ({}, {}, []),
    "NAT hides all addresses": ({}, {"hidden": OWNERS}, []),
    "the majority is down": ({}, {"up": [1]}, []),
    "a failed lookup": ({"n2.chat": None}, {}, ["check n2.chat"]),
    "an address from the shared name": ({"n2.chat": []}, {}, [f"add n2.chat {B}"]),
    "an address from the node's name": ({"chat": [A, B]}, {}, [f"add chat {C}"]),
    "a public peer URL": (WITHOUT_3, PUBLIC, [f"add chat {C}", f"add n3.chat {C}"]),
    "a private peer URL": (WITHOUT_3, {}, ["add chat", "add n3.chat"]),
    "a peer URL of IPv6": (WITHOUT_3, {"peers": "[2a00::{}]"}, ["add chat", "add n3.chat"]),
    "one peer address for all": (WITHOUT_3, {"peers": DEAD}, ["add chat", "add n3.chat"]),
    "an intranet": (
        {"chat": ["10.0.0.1", "10.0.0.2"], "n1.chat": ["10.0.0.1"], "n2.chat": ["10.0.0.2"], "n3.chat": []},
        {},
        ["add chat 10.0.0.3", "add n3.chat 10.0.0.3"],
    ),
    "a floating address is not its holder's": ({"chat": [FLOATING], "n2.chat": []}, {}, ["add n2.chat"]),
    "a hidden address may be the missing one": ({"n2.chat": []}, {"hidden": OWNERS}, ["add n2.chat"]),
    "another node's address": ({"n2.chat": [C]}, {}, [f"change n2.chat {C} {B}"]),
    "a replaced server": (
        {"chat": [A, B, DEAD], "n3.chat": [DEAD]},
        PUBLIC,
        [f"change chat {DEAD} {C}", f"change n3.chat {DEAD} {C}"],
    ),
    "a closed port 80": ({}, PUBLIC | {"hidden": [C]}, [f"check chat {C}", f"check n3.chat {C}"]),
    "a removed server": ({}, {"nodes": [1, 2], "up": [1, 2]}, [f"delete chat {C}", f"delete n3.chat {C}"]),
    "a stale AAAA record": ({"n1.chat": [A, A6], "n3.chat": [C, DEAD6]}, {}, [f"delete n3.chat {DEAD6}"]),
    "a stale record of a former domain": (
        {"n3.chat": [DEAD], "old": [A, DEAD], "n3.old": [DEAD]},
        {"domain": "old"},
        [f"delete old {DEAD}", f"change n3.old {DEAD} {C}"],
    ),
    "a former domain that was given away": ({"old": [FOREIGN]}, {"domain": "old"}, [f"check old {FOREIGN}"]),
}


@pytest.mark.parametrize("case", CASES)
def test_advice_names_only_addresses_that_are_known(case: str) -> None:
    zone, situation, expected = CASES[case]
    records = [each for each in checked(zone, **situation)[0] if each.action != "keep"]
    assert [" ".join(filter(None, (r.action, r.name, r.address, r.new_address))) for r in records] == expected


@pytest.mark.slow
@pytest.mark.parametrize("peers", ["10.0.0.{}", "11.0.0.{}"])
@pytest.mark.parametrize("up", [ALL, (1, 2), (1,)])
def test_there_is_advice_exactly_when_health_finds_a_fault_and_it_mends_that(peers: str, up: Sequence[int]) -> None:
    shared = [[], [A], [A, B], [A, B, C], [A, B, DEAD], [FLOATING], [FOREIGN], [A, B, C, FOREIGN]]
    for chat, second, third in product(shared, [[], [A], [B], [B, DEAD]], [[], [B], [C], [DEAD], [FOREIGN]]):
        zone = {"chat": [*chat], "n1.chat": [A], "n2.chat": [*second], "n3.chat": [*third]}
        # A correction can reveal another fault, as when an address turns out not to be a floating one.
        for _ in range(3):
            records, verdict = checked(zone, peers=peers, up=up)
            advised = [each for each in records if each.action != "keep"]
            assert bool(advised) == bool(verdict.faults), zone
            for each in advised:
                if each.address:
                    zone[each.name].remove(each.address)
                if each.action != "delete":
                    (right,) = RIGHT[f"n{each.node}.chat"]
                    assert each.new_address in (None, right), zone
                    zone[each.name].append(right)
        assert not advised, (chat, second, third)

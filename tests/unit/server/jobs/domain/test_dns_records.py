"""What a survey calls wrong with DNS. An address is a letter here, and one of IPv6 begins with a colon."""

import pytest

from raftchat.chat.cluster.domain_names import DnsVerdict
from raftchat.server.jobs.domain.probes import SILENT, STRANGER, View
from raftchat.server.jobs.domain.records import Members, judge
from raftchat.server.jobs.domain.survey import Survey

ALL = (1, 2, 3)
RIGHT = {"chat": "a b c", "n1": "a", "n2": "b", "n3": "c"}
DUAL = {"chat": "a b c :a :b :c", "n1": "a :a", "n2": "b :b", "n3": "c :c"}
OWNERS = {"a": 1, "b": 2, "c": 3, ":a": 1, ":b": 2, ":c": 3}
REPLACED = {"c": SILENT, ":c": SILENT, "d": 3}
FIRST = DnsVerdict("chat", nodes=ALL)


def everything(node, address, owner):
    return True


def only_others(node, address, owner):
    return node != owner


def nothing(node, address, owner):
    return False


def verdict(
    records=(), answers=(), *, sees=everything, up=ALL, members=ALL, certified=ALL, last=FIRST, urls=(), checksum=0
):
    """`records` and `answers` are what differs from a healthy cluster. `sees` says whether a node's probe arrives."""
    addresses = {
        name if name == "chat" else f"{name}.chat": None if each is None else each.split()
        for name, each in (RIGHT | dict(records)).items()
    }
    owners = {each: (OWNERS | dict(answers))[each] for found in addresses.values() for each in found or ()}
    views = {
        node: View("chat", {each: who if sees(node, each, who) else SILENT for each, who in owners.items()})
        for node in up
    }
    return judge(Survey(addresses, views), Members(members, members, certified, dict(urls)), last, checksum)


HARMLESS = {
    "all is well": {},
    "no node reaches its own address": {"sees": only_others},
    "no node reaches any public address": {"sees": nothing},
    "a floating address": {"records": {"chat": "f"}, "answers": {"f": 2}},
    "a floating address that moves": {"records": {"chat": "f"}, "answers": {"f": SILENT}},
    "the resolver fails": {"records": {"chat": None, "n1": None}},
    "a member is down": {"answers": {"c": SILENT}, "up": (1, 2)},
    "a dead member was taken out of DNS": {"records": {"chat": "a b"}, "answers": {"c": SILENT}, "up": (1, 2)},
    "only one node has IPv6, behind NAT": {"records": {"chat": "a b c :c", "n3": "c :c"}, "answers": {":c": SILENT}},
    "a node cannot dial IPv6": {"records": DUAL, "sees": lambda node, address, _: node != 1 or ":" not in address},
    "a wildcard covers a removed name": {"records": {"chat": "a b", "n3": "a"}, "members": (1, 2), "sees": nothing},
}


@pytest.mark.parametrize("case", HARMLESS)
def test_no_false_alarm(case):
    assert verdict(**HARMLESS[case]).faults == ()


@pytest.mark.parametrize(
    ("records", "answers", "expected"),
    [
        ({"n2": ""}, {}, [(2, "n2.chat has no DNS record")]),
        ({"n2": "b c"}, {}, [(2, "leads to c, where node 3 answers")]),
        ({"chat": "a"}, {}, [(0, "lacks the address of node 2, b")]),
        ({"chat": "a", "n2": "c"}, {}, [(2, "where node 3 answers"), (0, "address of node 3, c")]),
        ({"chat": "a b c d"}, {"d": SILENT}, [(0, "record of chat leads to d, where no node")]),
        ({"chat": "d"}, {"d": STRANGER}, [(0, "where another program answers")]),
        ({}, REPLACED, [(0, "The A records of chat and n3.chat lead to c,")]),
        (DUAL, {":c": SILENT}, [(0, "The AAAA records of chat and n3.chat lead to :c,")]),
        ({"n3": "d"}, REPLACED, [(0, "to c, where no node of this chat answers. chat lacks the address of node 3, d")]),
    ],
)
@pytest.mark.parametrize("sees", [everything, only_others])
def test_wrong_records_are_named(records, answers, expected, sees):
    found = verdict(records, answers, sees=sees).faults
    assert [fault.node for fault in found] == [node for node, _ in expected]
    assert all(words in fault.detail for fault, (_, words) in zip(found, expected, strict=True))


@pytest.mark.parametrize("sees", [everything, only_others, nothing])
@pytest.mark.parametrize("shared", ["a b", "a b d"])
def test_dead_address_is_never_asked_for_and_the_new_one_never_called_stale(sees, shared):
    [fault] = verdict({"chat": shared}, REPLACED, sees=sees).faults
    assert ("n3.chat" in fault.detail, "lacks" in fault.detail, "to d" in fault.detail) == (True, False, False)


@pytest.mark.parametrize("sees", [everything, only_others, nothing])
def test_stale_record_is_one_fault_from_the_removal_until_it_is_mended(sees):
    first = last = verdict({}, REPLACED, sees=sees, members=(1, 2), up=(1, 2))
    assert first.stale == (("chat", "c"), ("n3.chat", "c"))
    for step in ({"up": (1, 2)}, {}, {"up": (1, 3)}, {"records": {"n3": None}}, {"answers": {"c": STRANGER}}):
        last = verdict(**{"answers": REPLACED} | step, sees=sees, certified=(1, 2), last=last)
        assert last.faults == first.faults, step
    assert verdict({"chat": "a b d", "n3": "d"}, REPLACED, sees=sees, last=last)._replace(ip_versions=()) == FIRST
    assert verdict(sees=sees, last=last)._replace(ip_versions=()) == FIRST, (
        "the old address was moved to the new server"
    )


def test_dead_address_is_also_named_in_the_records_of_a_former_domain():
    last = verdict({"old": "a b c"}, REPLACED)
    last = verdict({"old": "a b c", "chat": "a b d", "n3": "d"}, REPLACED, last=last)
    assert last.stale == (("old.chat", "c"),)


def test_name_of_a_removed_member_is_watched_until_its_record_is_deleted():
    two = {"answers": REPLACED, "members": (1, 2), "up": (1, 2)}
    last = verdict({"chat": "a b"}, **two)
    assert last.stale == (("n3.chat", "c"),)
    assert verdict({"chat": "a b", "n3": ""}, **two, last=last) == DnsVerdict("chat", nodes=(1, 2), ip_versions=(4,))


@pytest.mark.parametrize("sees", [everything, only_others, nothing])
def test_records_of_a_member_on_another_host_are_judged_once_it_listens(sees):
    moved = {"answers": REPLACED, "sees": sees, "certified": (1, 2), "urls": {3: "http://new:1"}}
    last = verdict(**moved, up=(1, 2), last=verdict(sees=sees, urls={3: "http://old:1"}))
    assert (last.faults, last.moved(moved["urls"]), last.moved({3: "https://old:2"})) == ((), [3], [])
    last = verdict(**moved, last=last)
    assert (last.stale, last.moved(moved["urls"])) == ((("chat", "c"), ("n3.chat", "c")), [])


def single(addresses, last=None, **more):
    return verdict({"chat": addresses}, REPLACED, members=(1,), up=(1,), last=last or DnsVerdict("chat"), **more)


def test_silent_address_of_a_single_server_is_stale_only_if_it_has_reached_itself_by_that_version_of_ip():
    assert single("c").stale == single("a :c").stale == ()
    assert dict(single("a c").stale)["chat"] == dict(single("c", single("a")).stale)["chat"] == "c"


def test_new_certificate_clears_a_single_servers_stale_address_warning():
    last = single("c", single("c", single("a")), checksum=1)
    assert last.faults == single("c", last, checksum=1).faults == ()


def test_with_dns_01_and_port_80_closed_only_a_name_at_which_its_own_node_is_silent_is_stale():
    def stale(third):
        addresses = {"chat": ["a", "b", "c"], "n1.chat": ["a"], "n2.chat": ["b"], "n3.chat": [third]}
        views = {node: View("chat", {each: node * (OWNERS.get(each) == node) for each in "abcx"}) for node in ALL}
        return judge(Survey(addresses, views, needs_port=False), Members(ALL, ALL, ALL, {}), FIRST, 0).stale

    assert (stale("c"), stale("x")) == ((), (("n3.chat", "x"),))

"""What health says about the DNS records and the former domains that are in the state."""

from types import SimpleNamespace

import pytest

from raftchat.chat.cluster.domain import Certificate, Name
from raftchat.chat.cluster.domain_names import DnsFault, DnsVerdict, Use
from raftchat.chat.state import ChatState
from raftchat.server.jobs.health.causes import is_consequence
from raftchat.server.jobs.health.checks import certificates, dns, former_domains
from raftchat.server.jobs.health.facts import DAY_MS, Facts
from raftchat.server.jobs.health.members import ClusterStatus, Member

GOOD = Name(Certificate("chain", "key", 0, 90 * DAY_MS, "https://ca.example"))
CONFIG = SimpleNamespace(domain="chat", oidc_issuer="", election_timeout_ms=1000)


def told(state, now_ms=0, nodes=(1,)):
    """The code of each finding that administrators would be told, and whether it is critical."""
    status = ClusterStatus(1, 1, [Member(node, "voter", f"http://host{node}:1") for node in nodes])
    facts = Facts(CONFIG, status, state, now_ms, {}, [], state.domain_names.dns.faults)
    checks = (*certificates.OF_CLUSTER, *dns.OF_CLUSTER, *former_domains.OF_CLUSTER)
    found = [each for check in checks for each in check(facts)]
    return {each.code: each.is_critical for each in found if not is_consequence(each, found)}


@pytest.mark.parametrize(
    ("cause", "wrong", "expected"),
    [
        ("dns", {"lost": (("chat", "No record."),)}, {"dns_wrong": True}),
        ("port", {"stale": (("chat", "10.0.0.3"),)}, {"dns_wrong": True}),
        ("unreachable", {"lost": (("chat", "No record."),)}, {"dns_wrong": True, "certificate_failing": True}),
        ("port", {"stale": (("n3.chat", "10.0.0.3"),)}, {"dns_wrong": False, "certificate_failing": True}),
    ],
)
def test_failed_order_is_told_unless_a_wrong_record_explains_it(cause, wrong, expected):
    state = ChatState()
    state.domain.names["chat"] = Name(error="It failed.", cause=cause)
    state.domain_names.dns = DnsVerdict("chat", (DnsFault(0, "It is wrong."),), **wrong)
    assert told(state) == expected


@pytest.mark.parametrize(("url", "expected"), [("http://host2:1", []), ("http://lost:1", ["dns_wrong"])])
def test_member_that_was_replaced_since_the_last_survey_is_a_problem(url, expected):
    state = ChatState()
    state.domain.names = dict.fromkeys(("chat", "n1.chat", "n2.chat"), GOOD)
    state.domain_names.dns = DnsVerdict("chat", urls=((2, url),))
    assert list(told(state, nodes=(1, 2))) == expected


@pytest.mark.parametrize(("kind", "days"), [("browser", 7), ("program", 10)])
def test_former_domain_is_a_problem_for_a_week_after_the_change_or_a_programs_last_use(kind, days):
    state = ChatState()
    state.domain.names = dict.fromkeys(("chat", "old"), GOOD)
    state.domain_names.present, state.domain_names.uses = "chat", {Use("old", kind, 0): 3 * DAY_MS}
    assert [list(told(state, days * DAY_MS - early_ms)) for early_ms in (1, 0)] == [["former_domain"], []]

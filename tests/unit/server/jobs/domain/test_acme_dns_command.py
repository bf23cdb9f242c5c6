"""The program of `--acme-dns-command`: how it is called and installed, and what health says about it."""

import asyncio
import sys
import tempfile
from pathlib import Path
from types import SimpleNamespace

import pytest

from raftchat.chat.cluster.domain import Certificate, Name, SetChallenge, TxtRecord
from raftchat.chat.state import ChatState
from raftchat.cli import dns_command_options, systemd
from raftchat.common import shell_command
from raftchat.config import Config
from raftchat.net import dns_command
from raftchat.server.jobs.domain import dns_challenge
from raftchat.server.jobs.health.checks import certificates
from raftchat.server.jobs.health.checks import dns_command as checks
from raftchat.server.jobs.health.facts import DAY_MS, Facts
from raftchat.server.jobs.health.members import ClusterStatus, DnsCommand, Member
from tests.support.service_command import commands, invoke, options_of_the_node

__all__ = ["commands"]

PYTHON = sys.executable
BOTH = (DnsCommand(), DnsCommand())
DOWN = object()
GOOD = Name(Certificate("chain", "key", 0, 90 * DAY_MS, "https://ca.example"))


@pytest.fixture(autouse=True)
def programs(commands, monkeypatch):
    """Work below /tmp, where `service install` refuses a program."""
    with tempfile.TemporaryDirectory(dir="/tmp") as folder:
        monkeypatch.chdir(folder)
        monkeypatch.setattr(shell_command, "sys", SimpleNamespace(executable=PYTHON))  # `commands` replaces it.
        yield


def configured(script, variables="export TOKEN='the secret'\n# a comment\n", mode=0o600, **more):
    program, file = Path("program").absolute(), Path("variables").absolute()
    for path, text, path_mode in ((program, f"#!/bin/sh\n{script}\n", 0o755), (file, variables, mode)):
        path.write_text(text)
        path.chmod(path_mode)
    return Config(acme_dns_command=str(program), acme_dns_env_file=str(file), **more)


def present(config):
    dns_command.run(config, ".", "present", "_acme-challenge.chat.", "-value", lambda: False)


@pytest.mark.slow
def test_program_gets_legos_arguments_and_its_output_stays_in_a_private_file(monkeypatch):
    monkeypatch.setenv("RAFTCHAT_PING_URL", "of the node")
    with pytest.raises(dns_command.CommandFailed, match="exit code 3") as failed:
        present(configured('echo "got $# $* $TOKEN$RAFTCHAT_PING_URL."; exit 3'))
    kept = Path("dns-command-output.present")
    assert kept.read_text().endswith("got 3 present _acme-challenge.chat. -value [hidden].\n")
    assert (kept.stat().st_mode & 0o777, "got" in str(failed.value)) == (0o600, False)


@pytest.mark.slow
def test_secret_is_hidden_also_if_it_is_one_word_of_a_variable():
    with pytest.raises(dns_command.CommandFailed):
        present(configured('echo "bad key ${DNS_KEY#* }"; exit 1', "DNS_KEY=hmac-sha256:name c2VjcmV0\r\n"))
    assert Path("dns-command-output.present").read_text().endswith("bad key [hidden]\n")


@pytest.mark.parametrize(
    ("content", "mode", "said"),
    [
        (b"#!/bin/sh\n", 0o644, "chmod 755"),
        (b"#!/bin/sh\r\nexit\r\n", 0o755, "line ends of Windows"),
        (b"#! /no/python -u\n", 0o755, "needs /no/python,"),
        (b"#!/usr/bin/env sh\n", 0o755, ""),
        (b"\x7fELF\0\r\n", 0o755, ""),
    ],
)
def test_program_that_cannot_start_is_explained(content, mode, said):
    config = configured("")
    Path("program").write_bytes(content)
    Path("program").chmod(mode)
    fault = dns_command.fault(config)
    assert (said in fault, bool(fault)) == (True, bool(said))


@pytest.mark.slow
def test_program_that_hangs_is_ended():
    with pytest.raises(dns_command.CommandFailed, match="did not end within"):
        present(configured("exec sleep 300", acme_dns_timeout_ms=50))


@pytest.mark.parametrize(
    ("variables", "mode", "said"),
    [("A=1\nthe secret\n", 0o600, "line 2"), ("A=1", 0o644, "open to all"), ("EXEC_MODE=RAW", 0o600, "default mode")],
)
def test_unusable_variables_are_named_without_their_content(variables, mode, said):
    fault = dns_command.fault(configured("", variables, mode))
    assert (said in fault, "the secret" in fault) == (True, False)


def test_service_gets_a_private_copy_of_the_variables_and_a_program_that_it_can_see(monkeypatch):
    program = configured("", mode=0o644).acme_dns_command
    install = "service install --domain chat.example.org --acme-dns-env-file variables --acme-dns-command"
    assert "cannot see" in invoke(f"{install} program", 2).output
    assert "the-secret" not in invoke(f"{install} 'TOKEN=the-secret program'", 2).output
    monkeypatch.setattr(dns_command_options, "_PRIVATE_FOLDERS", [])
    invoke(f"{install} program")
    assert (
        options_of_the_node().items()
        >= {"acme_dns_command": program, "acme_dns_env_file": str(systemd.DNS_ENV)}.items()
    )
    assert systemd.DNS_ENV.stat().st_mode & 0o777 == 0o600
    invoke("service install --acme-dns-command ''")
    assert options_of_the_node()["acme_dns_command"] == ""


def told(own=BOTH, row=GOOD, records=(), domain="chat"):
    """The details of the findings by code and node. `own`: what nodes 1, which leads, and 2 report."""
    state = SimpleNamespace(domain=ChatState().domain, domain_names=ChatState().domain_names)
    state.domain.uses_dns, state.domain.txt_records = True, dict(records)
    state.domain.names = {"chat": row, "n1.chat": GOOD, "n2.chat": GOOD}
    members = [
        Member(node, "voter") if each is DOWN else Member(node, "voter", version="1", dns_command=each)
        for node, each in enumerate(own, 1)
    ]
    facts = Facts(
        SimpleNamespace(domain=domain, election_timeout_ms=1), ClusterStatus(1, 1, members), state, 0, {}, [], []
    )
    found = [each for check in (*certificates.OF_CLUSTER, *checks.OF_CLUSTER) for each in check(facts)]
    found += [each for check in checks.OF_MEMBER for member in members for each in check(facts, member)]
    return {each.id: each.detail for each in found}


def test_health_names_a_node_without_the_program_before_it_leads():
    assert told() == {}
    assert list(told((DnsCommand(), None))) == list(told((DnsCommand(), DnsCommand("gone")))) == [(checks.CODE, 2)]


def test_health_no_longer_asks_for_the_program_once_the_domain_or_all_nodes_have_dropped_it():
    # The log still says that DNS-01 is used: no leader changes that without a domain, or while orders are paused.
    left = {"value": TxtRecord("chat", "txt.chat.", error="It fails")}
    assert told((None, None), records=left) == told((None, DOWN), records=left, domain="") == {}
    assert list(told((None, DOWN))) == [(checks.CODE, 1)]


@pytest.mark.parametrize(
    ("program", "used_dns", "other", "uses_dns", "may_order"),
    [
        ("program", False, {"Version": "1"}, True, True),
        ("", True, {"Version": "1", "DnsCommand": {}}, True, False),
        ("", True, {}, True, False),
        ("", True, {"Version": "1"}, False, True),
    ],
    ids=["turned on", "only the leader lacks it", "the other node is down", "turned off on all"],
)
def test_leader_begins_dns_01_and_ends_it_only_if_all_nodes_lack_the_program(
    monkeypatch, program, used_dns, other, uses_dns, may_order
):
    state = SimpleNamespace(domain=SimpleNamespace(uses_dns=used_dns))

    async def commit(services, command):
        state.domain.uses_dns = command == SetChallenge(uses_dns=True).command()

    async def status(timeout_ms, view):
        return {"Members": [{"Version": "1"}, other]}

    monkeypatch.setattr(dns_challenge, "commit_change", commit)
    services = SimpleNamespace(
        config=Config(acme_dns_command=program),
        replica=SimpleNamespace(state=state),
        link=SimpleNamespace(status=status),
    )
    assert (asyncio.run(dns_challenge.DnsChallenge(services).may_order()), state.domain.uses_dns) == (
        may_order,
        uses_dns,
    )


def test_health_says_why_a_leader_orders_nothing():
    assert "Node 1 leads" in told((None, DnsCommand()), Name())["certificate_failing", 0]


def test_health_tells_at_once_of_a_program_that_fails_in_a_renewal_or_a_cleanup():
    assert "It fails." in told(row=GOOD._replace(error="It fails.", cause="command"))["certificate_failing", 0]
    assert list(told(records={"value": TxtRecord("chat", "txt.chat.", error="It fails")})) == [(checks.CODE, 0)]

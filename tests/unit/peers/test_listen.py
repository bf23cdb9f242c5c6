"""Binding a port: errors name the cause and the remedy only where these apply."""

from __future__ import annotations

import logging
import socket

import pytest

from raftchat.console.exits import CANNOT_START, NodeFailed
from raftchat.peers import listen
from raftchat.peers.listen import bind, is_name, shown
from tests.support.stand_ins.resolver import NOBODYS, Names


def refused(host: str, port: int = 0) -> str:
    with pytest.raises(NodeFailed) as failed:
        bind(host, port, what="HTTP port", remedy="stop that")
    assert failed.value.code == CANNOT_START
    return str(failed.value)


def test_only_a_port_that_is_taken_is_answered_with_stopping_who_has_it() -> None:
    with socket.create_server(("127.0.0.1", 0)) as taken:
        assert refused("127.0.0.1", taken.getsockname()[1]).endswith("is in use by another program; stop that")
    assert refused(NOBODYS) == (f"HTTP port: this machine has no address {NOBODYS} (`ip addr` shows those it has)")


def test_the_name_of_another_machine_is_told_with_its_address(names: Names) -> None:
    names["beta"] = [NOBODYS]
    said = refused("beta")
    assert f"beta is {NOBODYS}, and this machine has no address {NOBODYS}" in said
    assert "is this the machine that it names? If so, correct the name in /etc/hosts or DNS" in said


@pytest.mark.parametrize("found", [[NOBODYS, "127.0.1.1"], ["127.0.1.1", NOBODYS], ["2001:db8::1", "127.0.1.1"]])
def test_of_a_names_addresses_those_count_that_this_machine_has(names: Names, found: list[str]) -> None:
    """As of a name with IPv6 on a machine without: which comes first is the system's choice."""
    names["alpha"] = found
    (sock,) = bind("alpha", 0, what="peer port", remedy="")
    with sock:
        assert sock.getsockname()[0] == "127.0.1.1"


def test_a_name_that_is_not_known_yet_is_waited_for(
    names: Names, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    def sleep(seconds: float) -> None:
        slept.append(seconds)
        if len(slept) == 3:
            names["alpha"] = ["127.0.0.1"]

    slept: list[float] = []
    monkeypatch.setattr(listen.time, "sleep", sleep)
    for sock in bind("alpha", 0, what="peer port", remedy=""):
        sock.close()
    assert len(slept) == 3
    (said,) = [record.getMessage() for record in caplog.records if record.levelno == logging.WARNING]
    assert said.startswith("peer port: alpha has no address on this machine (Name or service not known) yet")


def test_a_name_that_stays_unknown_ends_the_wait_with_what_to_do(names: Names, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(listen, "RESOLVE_TIMEOUT_S", 0.01)
    monkeypatch.setattr(listen, "RETRY_INTERVAL_S", 0.001)
    assert refused("alpha").endswith("correct the name, or add it to /etc/hosts or DNS")


def test_what_a_machine_may_decide_about() -> None:
    assert [host for host in ("alpha", "a.example.org", "localhost.example.org") if not is_name(host)] == []
    assert [host for host in ("localhost", "a.localhost", "127.0.0.1", "::1", "10.0.0.1") if is_name(host)] == []


def test_addresses_are_shown_as_they_are_written() -> None:
    with socket.create_server(("127.0.0.1", 0)) as one:
        port = one.getsockname()[1]
        assert shown([one]) == f"127.0.0.1:{port}"
    assert listen.address_text(("::1", 12379, 0, 0)) == "[::1]:12379"

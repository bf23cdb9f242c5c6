"""The dialler logs why a peer is unreachable, with a remedy, within a minute."""

from __future__ import annotations

import asyncio
import logging
import socket
from collections.abc import Callable, Sequence

import pytest

from raftchat.peers import dialler, peer_port
from raftchat.peers.connection import Outgoing
from raftchat.peers.dialler import Dialler
from raftchat.peers.peer_port import LoopbackWarning
from tests.support.steady_loop import run_steadily


class Unreachable:
    """`Peers`, of which nobody is there."""

    def __init__(self, addresses: list[str], error: Exception) -> None:
        self._addresses = addresses
        self._error = error
        self.attempts = 0

    async def dial(self, peer: int, url: str, found: Callable[[Sequence[str]], None]) -> Outgoing:
        self.attempts += 1
        if self._addresses:
            found(self._addresses)
        raise self._error

    def broken(self, peer: int) -> None: ...

    def not_member(self, peer: int, index: int) -> None: ...

    def redial_delay_s(self, attempt: int) -> float:
        return 0.001


REFUSED = ConnectionRefusedError(111, "Connection refused")
UNKNOWN = socket.gaierror(socket.EAI_NONAME, "Name or service not known")
WHY = {
    "nothing listens": (["10.0.0.2"], REFUSED, "is node 2 running? If it is, the line `Listening` of its log"),
    "a firewall": (["10.0.0.2"], TimeoutError(), "does its firewall let port 12379 through?"),
    "no route": (["10.0.0.2"], OSError(113, "No route to host"), "Is that the machine of node 2, is it up"),
    "an unknown name": ([], UNKNOWN, "Add beta to DNS, or to /etc/hosts on this machine"),
    "its name is this machine": (["127.0.0.1", "::1"], REFUSED, "beta is 127.0.0.1 on this machine, which is this"),
}


@pytest.mark.parametrize(("addresses", "error", "advice"), WHY.values(), ids=WHY.keys())
def test_what_lasts_is_told_with_what_to_look_at(
    addresses: list[str],
    error: Exception,
    advice: str,
    monkeypatch: pytest.MonkeyPatch,
    caplog: pytest.LogCaptureFixture,
) -> None:
    monkeypatch.setattr(dialler, "ADVICE_AFTER_S", 0.05)

    async def scenario() -> None:
        peers = Unreachable(addresses, error)
        dials = Dialler(peers, 2, "http://beta:12379")
        async with asyncio.timeout(30):
            while not any(record.levelno == logging.WARNING for record in caplog.records):  # noqa: ASYNC110
                await asyncio.sleep(0.005)
        more = peers.attempts + 10
        while peers.attempts < more:  # noqa: ASYNC110
            await asyncio.sleep(0.005)
        dials.stop()

    with caplog.at_level(logging.INFO):
        run_steadily(scenario())
    first, later = caplog.records
    assert first.levelno == logging.INFO
    assert advice not in first.getMessage()
    assert advice in later.getMessage()
    assert vars(later).get("address", "").startswith(addresses[0] if addresses else "")


def told_by(url: str, listens_on: list[str], found: list[str], *, authenticates: bool = False) -> LoopbackWarning:
    here = LoopbackWarning(url, listens_on, authenticates=authenticates)
    here.found(2, found, 0.0)
    return here


def test_who_listens_for_its_own_machine_alone_says_so_once_a_member_is_elsewhere(
    caplog: pytest.LogCaptureFixture,
) -> None:
    here = told_by("http://alpha:12379", ["127.0.1.1"], ["127.0.0.1", "10.0.0.2"])
    (said,) = [record.getMessage() for record in caplog.records]
    assert said.startswith(
        "Other machines, such as that of node 2 (10.0.0.2), cannot connect to this node: it listens on "
    )
    assert "(`raft-chat key new cluster.key` makes one): then it listens on all addresses" in said
    assert "\n" not in said
    here.found(3, ["10.0.0.3"], 1.0)
    assert len(caplog.records) == 1
    here.found(3, ["10.0.0.3"], peer_port.LOG_INTERVAL_S + 1)
    assert len(caplog.records) == 2


def test_and_what_to_do_if_its_url_is_loopback_or_the_port_is_taken(caplog: pytest.LogCaptureFixture) -> None:
    told_by("http://127.0.0.1:12379", ["127.0.0.1"], ["10.0.0.2"])
    told_by("http://alpha:12379", ["127.0.1.1"], ["10.0.0.2"], authenticates=True)
    literal, taken = [record.getMessage() for record in caplog.records]
    assert "give it one with a name or address that the others reach" in literal
    assert "another program has the port" in taken


@pytest.mark.parametrize(
    ("listens_on", "found"),
    [(["0.0.0.0", "::"], ["10.0.0.2"]), (["127.0.1.1", "10.0.0.1"], ["10.0.0.2"]), (["127.0.0.1"], ["127.0.0.1"])],
)
def test_who_can_be_reached_says_nothing(
    listens_on: list[str], found: list[str], caplog: pytest.LogCaptureFixture
) -> None:
    told_by("http://alpha:12379", listens_on, found)
    assert not caplog.records

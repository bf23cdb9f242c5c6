"""The address on which a node listens for peers, however its machine resolves its own name."""

from __future__ import annotations

import contextlib
import socket
from collections.abc import Iterator

import pytest

from raftchat.console.exits import CANNOT_START, NodeFailed
from raftchat.peers import peer_port
from tests.support.stand_ins.resolver import NOBODYS, Names

OTHERS = ["http://beta:12379", "http://gamma:12379"]
EVERYWHERE = {"0.0.0.0", "::"}

LOOPBACK = {
    "Debian": ["127.0.1.1"],
    "the name behind localhost": ["127.0.0.1"],
    "IPv6": ["::1"],
    "both": ["127.0.0.1", "::1"],
    "systemd-resolved without a network": ["127.0.0.2", "::1"],
}


@contextlib.contextmanager
def listening(
    url: str = "http://alpha:0", others: list[str] = OTHERS, *, authenticates: bool = True, shares_port: bool = False
) -> Iterator[set[str]]:
    sockets = peer_port.listen(url, others, authenticates=authenticates, shares_port=shares_port)
    assert len({sock.getsockname()[1] for sock in sockets}) == 1
    yield {sock.getsockname()[0] for sock in sockets}
    for sock in sockets:
        sock.close()


@pytest.fixture(autouse=True)
def others(names: Names) -> None:
    names |= {"beta": ["10.0.0.2"], "gamma": [NOBODYS, "2001:db8::3"]}


@pytest.mark.parametrize("own", LOOPBACK.values(), ids=LOOPBACK.keys())
def test_a_name_that_is_loopback_only_here_is_reached_all_the_same(names: Names, own: list[str]) -> None:
    names["alpha"] = own
    with listening() as addresses:
        assert addresses == EVERYWHERE


@pytest.mark.parametrize("own", LOOPBACK.values(), ids=LOOPBACK.keys())
def test_but_not_by_strangers_who_need_prove_nothing(names: Names, own: list[str]) -> None:
    names["alpha"] = own
    with listening(authenticates=False) as addresses:
        assert addresses == set(own)


def test_others_whose_names_are_not_known_yet_may_be_elsewhere(names: Names) -> None:
    names["alpha"] = ["127.0.1.1"]
    del names["beta"], names["gamma"]
    with listening() as addresses:
        assert addresses == EVERYWHERE


def test_so_may_those_that_are_still_to_be_added(names: Names) -> None:
    names["alpha"] = ["127.0.1.1"]
    with listening(others=[]) as addresses:
        assert addresses == EVERYWHERE


def test_nodes_of_one_machine_listen_there_alone(names: Names) -> None:
    names |= {"alpha": ["127.0.1.1"], "beta": ["127.0.1.2"], "gamma": ["::1"]}
    with listening() as addresses:
        assert addresses == {"127.0.1.1"}


@pytest.mark.parametrize("url", ["http://127.0.0.1:0", "http://localhost:0", "http://[::1]:0"])
def test_who_asks_for_loopback_gets_it(names: Names, url: str) -> None:
    names["localhost"] = ["127.0.0.1"]
    with listening(url) as addresses:
        assert addresses <= {"127.0.0.1", "::1"}


def test_a_name_with_another_address_besides_is_taken_at_its_word(names: Names) -> None:
    names["alpha"] = ["127.0.1.1", NOBODYS]
    with listening() as addresses:
        assert addresses == {"127.0.1.1"}


def test_a_tunnel_that_has_the_port_on_another_address_keeps_it(names: Names) -> None:
    names["alpha"] = ["127.0.1.1"]
    with socket.create_server(("127.0.0.9", 0)) as tunnel:
        port = tunnel.getsockname()[1]
        with listening(f"http://alpha:{port}") as addresses:
            assert addresses == {"127.0.1.1"}


def test_an_http_api_at_the_same_port_keeps_its_address(names: Names) -> None:
    names["alpha"] = ["127.0.1.1"]
    with listening(shares_port=True) as addresses:
        assert addresses == {"127.0.1.1"}


def test_the_url_of_another_machine_may_come_from_a_wrong_id(names: Names) -> None:
    names["beta"] = ["127.0.0.1"]
    with pytest.raises(NodeFailed, match=f"gamma is {NOBODYS}.*--id selects this node's URL in --cluster, and .*beta"):
        peer_port.listen("http://gamma:0", OTHERS[:1], authenticates=True)


def test_an_address_that_others_reach_needs_a_key(names: Names) -> None:
    for url in ("http://0.0.0.0:0", "http://alpha:0"):
        names["alpha"] = ["0.0.0.0"]
        with pytest.raises(NodeFailed, match="--cluster-key-file") as refused:
            peer_port.listen(url, OTHERS, authenticates=False)
        assert refused.value.code == CANNOT_START

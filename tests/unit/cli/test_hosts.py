"""The addresses on which --host makes a node listen."""

from __future__ import annotations

from contextlib import ExitStack

import pytest

from raftchat.cli.node_ports import bind_http


@pytest.mark.parametrize(
    ("hosts", "bound"), [("::", "::,0.0.0.0"), ("0.0.0.0,::", "0.0.0.0,::"), ("::,127.0.0.1", "::,127.0.0.1")]
)
def test_two_colons_alone_mean_both_families(hosts: str, bound: str) -> None:
    with ExitStack() as stack:
        names = [stack.enter_context(sock).getsockname() for sock in bind_http(hosts.split(","), 0)]
    assert [name[:2] for name in names] == [(host, names[0][1]) for host in bound.split(",")]

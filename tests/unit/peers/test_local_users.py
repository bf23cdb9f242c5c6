"""A peer port without a key trusts only root and the node's own user."""

import os
import socket

import pytest

from raftchat.net import socket_owner
from raftchat.peers import handshake, local_users
from raftchat.peers.handshake_messages import HandshakeFailed

REQUEST = f"GET {handshake.CLUSTER} HTTP/1.1\r\nHost: x\r\n\r\n".encode()


@pytest.fixture
def ends():
    with socket.create_server(("127.0.0.1", 0)) as port, socket.create_connection(port.getsockname()) as dialled:
        accepted, _ = port.accept()
        with accepted:
            yield dialled, accepted


def outcome(sock):
    accepted = handshake.Accepted("cluster", 1, lambda: (1, 2))
    accepted.examine(sock)
    return accepted.feed(REQUEST)


def test_the_nodes_own_user_is_answered(ends):
    local_users.require_own_listener(ends[0])
    assert isinstance(outcome(ends[1]), handshake.Answered)


def test_another_user_is_refused_with_the_remedy(ends, monkeypatch):
    monkeypatch.setattr(local_users, "owner_of_peer", lambda sock: os.geteuid() + 1)
    refusal = outcome(ends[1])
    assert isinstance(refusal, handshake.Refused)
    assert b"--cluster-key-file" in refusal.reply


def test_a_connection_that_was_closed_before_its_owner_was_asked_is_refused(ends):
    ends[0].close()
    assert isinstance(outcome(ends[1]), handshake.Refused)


def test_a_node_does_not_talk_to_another_users_listener(ends, monkeypatch):
    monkeypatch.setattr(local_users, "owner_of_listener", lambda sock: os.geteuid() + 1)
    with pytest.raises(HandshakeFailed, match="--cluster-key-file"):
        local_users.require_own_listener(ends[0])


@pytest.mark.parametrize("without", ["_ask_sock_diag", "_read_tables"])
def test_the_kernel_names_a_listeners_owner_in_both_ways(ends, monkeypatch, without):
    monkeypatch.setattr(socket_owner, without, lambda *ends: None)
    assert socket_owner.owner_of_listener(ends[0]) == os.geteuid()

"""TLS by the cluster key lets in exactly the nodes that have one of the keys."""

import pytest

from raftchat.peers.key_tls import SERVER_NAME, KeyTls
from raftchat.peers.tls import Tls, TlsFailed

OLD, NEW = b"o" * 32, b"n" * 32


def received(dials, accepts):
    one, other, text = Tls(dials, SERVER_NAME), Tls(accepts), b""
    one.send([b"secret"])
    for _ in range(2):
        sent = one.outgoing()
        assert b"secret" not in sent
        text += other.receive(sent)
        one.receive(other.outgoing())
    return text


@pytest.mark.parametrize(("one", "other"), [([OLD], [OLD, NEW]), ([OLD, NEW], [NEW, OLD]), ([NEW, OLD], [NEW])])
def test_nodes_meet_at_each_step_of_a_change_of_the_key(one, other):
    assert received(KeyTls(one).dials, KeyTls(other).accepts) == b"secret"
    assert received(KeyTls(other).dials, KeyTls(one).accepts) == b"secret"


@pytest.mark.parametrize(("dialling", "accepting"), [([OLD], [NEW, OLD]), ([NEW, OLD], [OLD])])
def test_each_side_refuses_a_key_that_it_does_not_have(dialling, accepting):
    with pytest.raises(TlsFailed, match="verify failed"):
        received(KeyTls(dialling).dials, KeyTls(accepting).accepts)


def test_all_nodes_with_a_key_have_the_same_fingerprint():
    assert KeyTls([OLD]).fingerprint == KeyTls([OLD, NEW]).fingerprint != KeyTls([NEW, OLD]).fingerprint


@pytest.mark.parametrize("step", [7, 16_406, 1 << 20])
def test_all_complete_records_are_decrypted_however_they_arrive(step):
    keys, parts = KeyTls([OLD]), [b"a", b"b" * 40_000, b"c", b"d"]
    one, other = Tls(keys.dials, SERVER_NAME), Tls(keys.accepts)
    other.receive(one.outgoing())
    one.receive(other.outgoing())
    for part in parts:
        one.send([part])
    wire = one.outgoing()
    assert b"".join(other.receive(wire[at : at + step]) for at in range(0, len(wire), step)) == b"".join(parts)

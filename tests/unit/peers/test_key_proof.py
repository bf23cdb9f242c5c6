"""Proofs of the cluster key and a session's MACs: standard constructions, checked against published test vectors."""

from __future__ import annotations

import hmac
import random

import pytest

from raftchat.peers.key_proof import ACCEPTED, DIALLED, ClusterKey, ClusterKeys, Mac, _derive, transcript

ONE, OTHER = bytes(range(32)), bytes(range(1, 33))


def test_keys_are_derived_as_rfc_5869_has_it() -> None:
    """A.1, the first 32 of its 42 bytes; and A.3, with neither salt nor info."""
    secret = bytes([0x0B] * 22)
    made = _derive(secret, bytes(range(0x0D)), bytes(range(0xF0, 0xFA)))
    assert made.hex() == "3cb25f25faacd57a90434f64d0362f2a2d2d0a90cf1a5a4c5db02d56ecc4c5bf"
    assert _derive(secret, b"", b"").hex() == "8da4e775a563c18f715f802a063c5a31b8a11f5c5ee1879ec3454e5f3c738d2d"


def test_a_mark_is_hmac_sha_256_over_number_and_bytes() -> None:
    mac = Mac(ONE)
    for number in range(3):
        expected = hmac.digest(ONE, number.to_bytes(8, "little") + b"what is sent", "sha256")[:16]
        assert mac.of(b"what is ", memoryview(b"sent")) == expected


def test_what_was_left_out_put_in_repeated_or_exchanged_is_noticed() -> None:
    sent = [b"one", b"two", b"three", b"four"]
    sender = Mac(ONE)
    marked = [(sender.of(part), part) for part in sent]

    def heard(order: list[int]) -> list[bool]:
        receiver = Mac(ONE)
        return [receiver.verify(*marked[at]) for at in order]

    assert heard([0, 1, 2, 3]) == [True] * 4
    assert heard([0, 2]) == [True, False]
    assert heard([0, 0]) == [True, False]
    assert heard([1, 0]) == [False, False]
    assert not Mac(OTHER).verify(*marked[0])


def test_the_two_directions_and_other_words_have_other_keys() -> None:
    said = transcript([b"what was said"])
    made = [ClusterKey(key).session(words) for key in (ONE, OTHER) for words in (said, said + b".")]
    marks = {mac.of(b"x") for session in made for mac in (session.dialled, session.accepted)}
    assert len(marks) == 8


def test_a_proof_is_of_one_key_one_role_and_these_words_alone() -> None:
    keys = ClusterKeys([OTHER, ONE])
    proof = ClusterKey(ONE).prove(DIALLED, b"words")
    found = keys.proved(proof, DIALLED, b"words")
    assert found is not None
    assert found.prove(ACCEPTED, b"x") == ClusterKey(ONE).prove(ACCEPTED, b"x"), "the answer is proved by the same key"
    assert keys.first.prove(ACCEPTED, b"x") == ClusterKey(OTHER).prove(ACCEPTED, b"x")
    assert keys.proved(proof, ACCEPTED, b"words") is None
    assert keys.proved(proof, DIALLED, b"word") is None
    assert ClusterKeys([OTHER]).proved(proof, DIALLED, b"words") is None
    assert keys.proved(b"\xff not a proof", DIALLED, b"words") is None
    assert keys.proved(b"", DIALLED, b"words") is None


def test_no_two_lists_of_parts_make_the_same_words() -> None:
    rng = random.Random(3)
    seen: dict[bytes, list[bytes]] = {}
    for _ in range(2000):
        parts = [bytes(rng.choices(b"\0\1a", k=rng.randrange(4))) for _ in range(rng.randrange(4))]
        assert seen.setdefault(transcript(parts), parts) == parts


@pytest.mark.parametrize("size", [0, 16, 31, 33])
def test_a_key_of_another_size_is_none(size: int) -> None:
    with pytest.raises(ValueError, match="32 bytes"):
        ClusterKey(bytes(size))


def test_a_key_is_in_no_text_about_it() -> None:
    key = ClusterKey(ONE)
    assert ONE.hex()[:8] not in f"{key!r} {key} {ClusterKeys([ONE])!r}"
    assert not hasattr(key, "__dict__")

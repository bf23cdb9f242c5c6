"""Identity: stored whole or not at all, checked against the flags, and refused with the remedy."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from raftchat.datadir import identity
from raftchat.datadir.errors import CorruptFile, StorageError

URLS = ["http://127.0.0.1:12379", "http://127.0.0.1:22379", "http://127.0.0.1:32379"]


def test_all_members_compute_the_same_cluster_id() -> None:
    assert {identity.bootstrap(member, URLS).cluster_id for member in (1, 2, 3)} == {
        identity.bootstrap(1, URLS).cluster_id
    }
    assert identity.bootstrap(1, URLS).cluster_id != identity.bootstrap(1, URLS[::-1]).cluster_id
    assert identity.bootstrap(2, URLS).members == {1: URLS[0], 2: URLS[1], 3: URLS[2]}


def test_stored_and_loaded(tmp_path: Path) -> None:
    assert identity.load(str(tmp_path)) is None
    mine = identity.bootstrap(2, URLS)
    identity.store(str(tmp_path), mine)
    assert identity.load(str(tmp_path)) == mine
    assert os.listdir(tmp_path) == ["identity"]


def test_damage_anywhere_is_detected(tmp_path: Path) -> None:
    data = identity.encode(identity.bootstrap(2, URLS))
    for bit in range(8 * len(data)):
        flipped = bytearray(data)
        flipped[bit // 8] ^= 1 << bit % 8
        with pytest.raises(CorruptFile, match="some/identity"):
            identity.decode(bytes(flipped), "some/identity")
    for size in range(len(data)):
        with pytest.raises(CorruptFile):
            identity.decode(data[:size], "some/identity")


def test_a_newer_format_says_so(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(identity, "FORMAT", identity._TAKEOVER_FORMAT + 1)
    data = identity.encode(identity.bootstrap(1, URLS))
    monkeypatch.undo()
    with pytest.raises(StorageError, match="newer version") as caught:
        identity.decode(data, "some/identity")
    assert not isinstance(caught.value, CorruptFile)


def test_wrong_id_is_refused_with_the_remedy() -> None:
    with pytest.raises(StorageError, match=r"belongs to node 2.*use --id 2, or another --data-dir"):
        identity.check(identity.bootstrap(2, URLS), "data", 1)


def test_a_cluster_of_one_that_begins_anew_is_another_one() -> None:
    """Those that were added to it before must not take it for theirs."""
    first, second = (identity.bootstrap(1, URLS[:1], only) for only in ("4711", "4712"))
    assert first.cluster_id != second.cluster_id


def test_a_member_at_another_url_says_as_of_when() -> None:
    mine = identity.moved(identity.bootstrap(2, URLS), "http://elsewhere:1", 57)
    assert identity.decode(identity.encode(mine), "x") == mine
    assert (mine.own_url, mine.joined_at, mine.members) == ("http://elsewhere:1", 57, dict(enumerate(URLS, start=1)))
    assert identity.moved(mine, "http://there:1").joined_at == 57

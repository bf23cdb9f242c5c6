"""Who raises the cluster's feature level, and when."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace

from raftchat.chat.cluster.feature_level import FIRST, KNOWN, raise_level
from raftchat.maintenance.feature_level import FeatureLevel
from tests.support.storage.store import open_store, small_config


def test_it_rises_once_every_member_understands_it_and_only_by_the_leader(tmp_path: Path) -> None:
    store = open_store(tmp_path, small_config())
    for leads, level in ((True, 0), (True, FIRST), (False, KNOWN)):
        store.owner.leads, store.owner.level = leads, level
        store.rounds(3, ms=60_000)
        assert store.owner.proposed == []
    store.owner.leads = True
    store.rounds(3)
    assert store.owner.proposed == [raise_level(KNOWN)]
    assert store.state.level == KNOWN
    store.close()


def test_no_pause_of_maintenance_delays_the_level_of_a_new_cluster(tmp_path: Path) -> None:
    store = open_store(tmp_path, small_config())
    store.owner.leads, store.owner.level = False, KNOWN
    store.rounds(1)
    assert store.upkeep.pause_ms == 0
    store.owner.leads = True
    store.rounds(3)
    assert store.upkeep.pause_ms == store.config.store_interval_ms
    store.close()


def test_a_cluster_that_has_its_level_but_no_setup_code_gets_one(tmp_path: Path) -> None:
    store = open_store(tmp_path, small_config())
    store.owner.level = KNOWN
    store.rounds(3)
    for code in ("first", "second"):
        level = FeatureLevel(store.config, store.owner, store.clock, code)
        level.round(SimpleNamespace(leads=True, level=KNOWN), store.state)
        store.rounds(2)
    assert store.owner.proposed == [raise_level(KNOWN), raise_level(KNOWN, "first")]
    assert store.state.team.setup_code == "first"
    store.close()


def test_a_proposal_that_got_lost_is_made_again_in_time(tmp_path: Path) -> None:
    store = open_store(tmp_path, small_config())
    store.owner.takes_proposals = False
    store.owner.level = KNOWN
    store.rounds(2, ms=0)
    assert store.state.level == FIRST
    store.owner.takes_proposals = True
    store.rounds(2, ms=store.config.request_timeout_ms)
    assert store.state.level == KNOWN
    store.close()

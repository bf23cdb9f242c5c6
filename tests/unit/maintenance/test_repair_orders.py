"""Maintenance replaces a damaged segment by the compaction of a temporary copy, as soon as its snapshots allow that."""

from __future__ import annotations

from pathlib import Path

from raftchat import _log
from raftchat.datadir import segment_gaps
from raftchat.datadir.segment_files import read_header
from raftchat.maintenance.repairs import Rewrite
from tests.support.storage.data_dir import flip
from tests.support.storage.store import open_store, small_config
from tests.unit.maintenance.edits import say


def test_a_rewrite_waits_until_no_snapshot_refers_to_what_it_lacks(tmp_path):
    store = open_store(tmp_path, small_config(delete_grace_ms=3_600_000))
    kept = say(store, "kept", "kept")
    say(store, "<gone>", "gone")
    for _ in range(3):
        store.fill()
        store.rounds()
    damaged, following = store.opened.log.segments()[:2]
    flip(damaged.path, Path(damaged.path).read_bytes().index(b"<gone>"))
    # The other members have compacted the removal already, so they have nothing to give.
    removal, _ = store.owner.append(_log.pack(_log.KIND_REMOVE_ROOM, b"gone", b""))
    found = segment_gaps.survey(read_header(damaged.path), damaged.last_index)
    source = segment_gaps.write_compaction_source(found, [b""], read_header(following.path))
    repairs = store.upkeep.repairs
    repairs.rewrites[damaged.path] = Rewrite(source, removal)
    store.rounds()
    assert store.opened.log.segments()[0] == damaged

    repairs.want_snapshots(removal)
    store.rounds(8, ms=store.config.full_disk_retry_ms)
    assert store.opened.log.segments()[0].revision
    assert min(int(name.partition("-")[0]) for name in store.snapshots()[-2:]) >= removal
    assert store.page("kept") == [kept]
    assert (repairs.rewrites, Path(source.path).exists()) == ({}, False)
    snapshots = store.snapshots()
    store.rounds(8, ms=store.config.full_disk_retry_ms)
    assert store.snapshots() == snapshots, "then it rests"
    store.close()

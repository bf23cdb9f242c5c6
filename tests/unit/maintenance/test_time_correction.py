"""How setting the log's time back affects the log, retention and idempotency keys."""

from contextlib import closing

import pytest

from raftchat import _log
from raftchat.backup import verify
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.cluster.time_corrections import SetTimeBack
from raftchat.chat.messages.keys import Keys, meta_of
from raftchat.chat.retention.policy import Policy
from raftchat.config import FEATURE_LEVEL, Config
from tests.support.storage.store import DAY_MS, Clock, again, open_store, post, set_policy

YEAR_MS = 366 * DAY_MS
SETTLE_MS = Config().clock_settle_ms


def new_store(path):
    clock = Clock()
    clock.wall_offset_ms = 60 * YEAR_MS
    store = open_store(path, clock=clock)
    store.owner.append(_log.pack(*raise_level(FEATURE_LEVEL)))
    return store


def restarted(store, set_by_ms):
    store.clock.wall_offset_ms += set_by_ms
    return again(store)


def post_for_days(store, days):
    ids = []
    for _ in range(days):
        store.clock.now_ms += DAY_MS
        ids += store.post("a")
    return ids


def set_back(store, *, is_certain):
    store.owner.propose([SetTimeBack(is_certain).command()])
    store.rounds()


@pytest.mark.parametrize("behind_ms", [DAY_MS // 2, 10 * DAY_MS, YEAR_MS, 3 * YEAR_MS])
def test_clock_that_is_behind_changes_nothing_even_if_it_falls_into_a_gap_of_the_log(tmp_path, behind_ms):
    store = restarted(new_store(tmp_path), 2 * YEAR_MS)
    store.post("a")
    with closing(restarted(store, -behind_ms)) as store:
        store.rounds(5, ms=SETTLE_MS)
        assert not store.state.time_corrections


def test_retention_removes_nothing_early_after_an_uncertain_correction_of_release_0_6(tmp_path):
    store = new_store(tmp_path)
    ids = post_for_days(store, 20)
    set_policy(store, Policy(max_age_ms=5 * DAY_MS + DAY_MS // 2))
    store = restarted(store, -10 * DAY_MS - DAY_MS // 2)
    set_back(store, is_certain=False)
    assert [each.is_certain for each in store.state.time_corrections.all] == [False]
    ids += store.post("a")
    with closing(restarted(store, 10 * DAY_MS + DAY_MS // 2)) as store:
        store.rounds(5, ms=SETTLE_MS)
        assert store.page("a")[-7:] == ids[-7:]


@pytest.mark.slow
def test_messages_dated_ahead_age_from_the_correction_and_survive_compaction(tmp_path):
    store = new_store(tmp_path)
    store = restarted(store, YEAR_MS)
    ahead, kept = store.post("a", 2), store.post("kept")
    store = restarted(store, -YEAR_MS)
    set_back(store, is_certain=True)
    set_policy(store, Policy(max_age_ms=3 * DAY_MS + DAY_MS // 2), b"a")
    set_policy(store, Policy(max_messages=1), b"filler")
    store.rounds()
    kept += store.post("kept")
    ids = post_for_days(store, 3)
    store.rounds(ms=1000)
    assert store.page("a") == ahead + ids
    ids += post_for_days(store, 2)
    for _ in range(4):
        store.fill()
        store.rounds(5, ms=SETTLE_MS)
    assert store.page("a") == ids[1:]
    assert store.opened.log.segments()[0].revision
    with closing(again(store)) as store:
        store.rounds()
        assert store.page("kept") == kept
        first, second = (store.reader.entries(id, id)[0].time_ms for id in kept)
        assert first - second == YEAR_MS
    report = verify.verify(str(tmp_path))
    assert not report.corrupt + report.unreadable


def test_follower_accepts_an_earlier_timestamp_only_in_a_set_back_entry(tmp_path):
    logs = []
    for name in "ab":
        (tmp_path / name).mkdir()
        logs.append(_log.Log(str(tmp_path / name), new_segment_id=lambda: 7, segment_size_bytes=1 << 16))
    leader, follower = logs
    back = _log.pack(*SetTimeBack(is_certain=True).command())
    for records, time_ms in ((post("a", "x"), 900), (back + back, 5), (back, 100), (post("a", "x"), 50)):
        leader.append(records, 1, time_ms)
    follower.append_batch(leader.slice(1, 1 << 16), 1)
    assert [entry.time_ms for entry in follower.entries(1, 5)] == [900, 900, 900, 100, 100]
    follower.truncate_suffix(4)
    follower.reset(4, 1, 900)
    with pytest.raises(_log.BadBatch, match="time goes back"):
        follower.append_batch(leader.slice(5, 1 << 16), 5)
    for log in logs:
        log.close()


def test_idempotency_keys_dated_ahead_work_for_a_day_and_are_then_forgotten():
    keys, metas = Keys(Config()), [meta_of(b"%d" % number, b"a", b"") for number in range(3)]
    keys.add(1, 2 * YEAR_MS, metas[0])
    keys.add(2, YEAR_MS, metas[1])
    keys = Keys.decode(keys.encode(2), Config())
    assert keys.find(metas[0], YEAR_MS).post_id == 1
    keys.add(3, YEAR_MS + Config().key_age_ms + 1, metas[2])
    assert len(keys) == 1

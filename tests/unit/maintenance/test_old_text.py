"""The old text of edited and deleted messages leaves a node's directory in time, and nothing else does."""

from __future__ import annotations

from pathlib import Path

import orjson
import pytest

from raftchat import _log
from raftchat.backup.verify import verify
from raftchat.chat.commands import remove_room
from raftchat.chat.state import ChatState
from raftchat.datadir import snapshot as snapshots
from raftchat.maintenance.reclaim import EMPTY_TRIM
from tests.support.storage.store import Store, again, open_store, small_config
from tests.unit.maintenance.edits import delete, edit, on_disk, say


@pytest.fixture
def store(tmp_path: Path) -> Store:
    return open_store(tmp_path)


def later(store: Store) -> None:
    """Two seals, each after its time, and the grace of what was replaced."""
    store.rounds(40, ms=1000)


def test_old_text_is_gone_once_compaction_had_its_time_though_nothing_else_is_posted(store: Store) -> None:
    edited, deleted, kept = say(store, "before-edit"), say(store, "before-delete"), say(store, "before-nothing")
    store.fill("other")
    edit(store, edited, "edited-once")
    last = edit(store, edited, "edited-twice")
    edit(store, deleted, "edited-in-vain")
    delete(store, deleted)
    edit(store, deleted, "edited-too-late")
    later(store)
    disk = on_disk(store)
    for gone in (b"before-edit", b"before-delete", b"edited-once", b"edited-in-vain", b"edited-too-late"):
        assert gone not in disk
    assert b"before-nothing" in disk
    assert store.opened.log.retired() == []
    (entry,) = store.upkeep._reader.entries(last, last)
    assert orjson.loads(entry.value) == {"ID": edited, "By": 1, "User": "u", "Message": "edited-twice"}
    assert store.page("r") == [edited, deleted, kept], "each place is counted until retention passes it"
    room = store.state.room(b"r")
    assert room is not None
    assert room.count == 3
    report = verify(str(store.path))
    assert not report.corrupt
    assert not report.unreadable
    # Then it rests.
    compactions = store.upkeep.counters.compactions
    store.rounds(20, ms=10_000)
    assert store.upkeep.counters.compactions == compactions
    opened = again(store)
    opened.rounds(20, ms=10_000)
    assert opened.upkeep.counters.compactions == 0, "after a start it is found out that all is done"


GRACE_MS, ROLL_MS = 60_000, 1000


def quiet(tmp_path: Path, *, leads: bool) -> Store:
    """A message was deleted, and nobody posts any more."""
    store = open_store(tmp_path, small_config(delete_grace_ms=GRACE_MS, roll_interval_ms=ROLL_MS))
    for _ in range(2):  # With two snapshots there is no hurry.
        store.fill("other")
        store.rounds(2)
    store.owner.leads = leads
    deleted = say(store, "before-delete")
    say(store, "before-nothing")
    delete(store, deleted)
    return store


@pytest.mark.parametrize("leads", [True, False])
def test_old_text_is_gone_on_a_quiet_cluster_once_the_grace_has_passed_three_times(tmp_path: Path, leads: bool) -> None:
    """Until the first seal, until the second, and until the replaced file goes. To ask for a trim took one more."""
    store = quiet(tmp_path, leads=leads)
    store.rounds(3 * GRACE_MS // ROLL_MS + 10, ms=ROLL_MS)
    assert b"before-delete" not in on_disk(store)
    assert store.owner.proposed == [EMPTY_TRIM]


def test_a_follower_that_got_deletion_and_trim_together_asks_for_another_and_rests_then(tmp_path: Path) -> None:
    """It was down meanwhile. The text stayed until somebody posted, as the leader had no need of a trim any more."""
    store = quiet(tmp_path, leads=False)
    store.owner.append(_log.pack(*EMPTY_TRIM))
    store.rounds(6 * GRACE_MS // ROLL_MS, ms=ROLL_MS)
    assert b"before-delete" not in on_disk(store)
    assert store.owner.proposed == [EMPTY_TRIM]
    rolls = store.owner.rolls
    for _ in range(3):
        store.owner.append(_log.pack(*EMPTY_TRIM))  # Another follower asked.
        store.rounds(3, ms=GRACE_MS)
    assert store.owner.proposed == [EMPTY_TRIM], "none answers a trim with a trim"
    assert store.owner.rolls == rolls


def test_a_follower_leaves_it_to_the_leader_to_propose_a_trim_first(tmp_path: Path) -> None:
    store = quiet(tmp_path, leads=False)
    store.rounds(2 * GRACE_MS // ROLL_MS + 1, ms=ROLL_MS)
    assert store.owner.rolls == 1
    store.owner.append(_log.pack(*EMPTY_TRIM))
    store.rounds(3, ms=ROLL_MS)
    assert store.owner.rolls == 2
    assert store.owner.proposed == []


def test_old_text_that_stayed_while_the_disk_was_full_goes_once_there_is_room(store: Store) -> None:
    edited = say(store, "before-edit")
    store.fill("other")
    edit(store, edited, "edited")
    store.owner.pause_posts = lambda wait: None  # type: ignore[method-assign]  # It stays as full as it is.
    store.owner.full = True
    later(store)
    assert b"before-edit" in on_disk(store), "nothing is written to a full disk for the sake of text alone"
    store.owner.full = False
    later(store)
    assert b"before-edit" not in on_disk(store)


@pytest.mark.slow
def test_either_of_the_two_newest_snapshots_leads_to_the_same_state(store: Store) -> None:
    for round_ in range(6):
        ids = [say(store, f"text-{round_}-{number}") for number in range(20)]
        edit(store, ids[3], f"better-{round_}")
        delete(store, ids[5])
        store.fill("other")
        store.rounds(3, ms=1000)
        edit(store, ids[3], f"best-{round_}")
        store.rounds(2, ms=6000)
    later(store)
    expected = store.state.state_hash()
    assert store.upkeep.counters.compactions
    for taken in store.owner.taken[-2:]:
        state = ChatState.decode(snapshots.load(taken.path).state)
        assert ChatState.decode(state.encode()).state_hash() == state.state_hash()
    Path(store.owner.taken[-1].path).unlink()
    opened = again(store)
    opened.rounds()
    assert opened.state.state_hash() == expected
    for entry in opened.state.changes.edits_between(0, opened.state.applied_index):
        (found,) = opened.upkeep._reader.entries(entry, entry)
        assert b'"best-' in found.value


def test_a_segment_that_holds_edits_alone_is_not_dropped_while_their_messages_live(store: Store) -> None:
    ids = [say(store, f"old-{number}") for number in range(30)]
    store.fill("filler")
    for number in ids:
        edit(store, number, f"new-{number}-" + "x" * 80)
    store.owner.append(_log.pack(*remove_room(b"filler")))
    later(store)
    for number in ids:
        entry = store.state.changes.of(number).entry
        (found,) = store.upkeep._reader.entries(entry, entry)
        assert b"new-%d-" % number in found.value
    assert b"old-" not in on_disk(store)
    store.owner.append(_log.pack(*remove_room(b"r")))
    later(store)
    assert b"new-" not in on_disk(store)


def test_a_kept_snapshot_finds_the_edits_it_shows_although_their_messages_are_gone_since(store: Store) -> None:
    """Who begins from it, or installs it, shows them until it has applied what removed them (simulator, seed 29257)."""
    number = say(store, "before")
    place = edit(store, number, "after")
    store.post("filler", 40)
    store.owner.append(_log.pack(*remove_room(b"filler")))
    store.fill("other")
    store.rounds(1)
    store.fill("other")
    store.owner.append(_log.pack(*remove_room(b"r")))
    store.rounds(3, ms=1000)
    assert store.upkeep.counters.compactions
    assert store.state.room(b"r") is None
    (older, _) = store.owner.taken
    shown = ChatState.decode(snapshots.load(older.path).state)
    assert shown.changes.of(number).entry == place
    assert len(store.upkeep._reader.entries(number, number)) == 1
    (found,) = store.upkeep._reader.entries(place, place)
    assert b"after" in found.value

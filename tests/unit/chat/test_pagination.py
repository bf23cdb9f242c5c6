"""Pagination: walking in either direction finds every ID once, for any cursor and any floor."""

from array import array
from random import Random

import pytest
from hypothesis import given
from hypothesis import strategies as st

from raftchat.chat.messages import pagination, sparse_ranges
from raftchat.chat.messages.pagination import Page
from raftchat.chat.rooms.room import Room

KEY = b"a"
LAST_INDEX = 130


class Ids:
    """Look-ups in the IDs that a room has and had."""

    def __init__(self, ids):
        self.ids = sorted(ids)

    def below(self, key, index, limit, floor):
        assert key == KEY
        assert limit > 0
        return array("Q", [i for i in self.ids if floor <= i < index][-limit:])

    def above(self, key, index, limit, last_index):
        assert key == KEY
        assert limit > 0
        return array("Q", [i for i in self.ids if index < i <= last_index][:limit])


def room_of(ids, floor=1):
    ids = sorted(ids)
    room = Room("a", floor)
    live = [i for i in ids if i >= floor]
    room.count = len(live)
    room.first_id = live[0] if live else 0
    room.last_id = ids[-1] if ids else 0
    return room


def page(ids, how, cursor=0, limit=100, floor=1):
    found = pagination.select(Ids(ids), room_of(ids, floor), KEY, LAST_INDEX, how, cursor, limit)
    return list(found.ids), found.older, found.newer


IDS = [3, 5, 8, 13, 21]


def test_newest():
    assert page(IDS, "newest", limit=2) == ([13, 21], 13, None)
    assert page(IDS, "newest", limit=5) == (IDS, None, None)


def test_a_room_without_messages_has_empty_pages_that_lead_nowhere():
    for how in ("newest", "before", "after", "around"):
        assert page(IDS, how, 8, 5, floor=22) == ([], None, None)


def test_before_and_after_exclude_the_cursor_which_need_not_exist():
    assert page(IDS, "before", 13, 2) == ([5, 8], 5, 8)
    assert page(IDS, "before", 14, 9) == ([3, 5, 8, 13], None, 13)
    assert page(IDS, "before", 2**64, 9) == (IDS, None, None)
    assert page(IDS, "after", 5, 2) == ([8, 13], 8, 13)
    assert page(IDS, "after", 4, 9) == ([5, 8, 13, 21], 5, None)


def test_an_empty_page_points_back_to_what_there_is():
    assert page(IDS, "before", 3, 2) == ([], None, 2)
    assert page(IDS, "after", 2, 1)[0] == [3]
    assert page(IDS, "after", 21, 2) == ([], 22, None)
    assert page(IDS, "after", 2**64, 2) == ([], 2**64 + 1, None)
    assert page(IDS, "before", 22, 1)[0] == [21]
    assert page(IDS, "before", 0, 2) == ([], None, 0)


def test_around_has_the_cursor_in_the_middle_and_is_full_at_the_ends():
    assert page(IDS, "around", 8, 3) == ([5, 8, 13], 5, 13)
    assert page(IDS, "around", 9, 2) == ([8, 13], 8, 13)
    assert page(IDS, "around", 3, 3) == ([3, 5, 8], None, 8)
    assert page(IDS, "around", 99, 3) == ([8, 13, 21], 8, None)
    assert page(IDS, "around", 8, 9) == (IDS, None, None)
    assert page(IDS, "around", 0, 1) == ([3], None, 3)
    assert page(IDS, "around", 2**64, 1) == ([21], 21, None)


def test_what_lies_below_the_floor_is_not_there():
    assert page(IDS, "newest", limit=9, floor=8) == ([8, 13, 21], None, None)
    assert page(IDS, "before", 13, 9, floor=8) == ([8], None, 8)
    assert page(IDS, "before", 8, 9, floor=8) == ([], None, 7)
    assert page(IDS, "after", 0, 2, floor=8) == ([8, 13], None, 13)
    assert page(IDS, "around", 3, 2, floor=8) == ([8, 13], None, 13)


def test_what_lies_beyond_the_state_is_not_there():
    """Entries that are committed but not applied must not show: their page would say that nothing newer is there."""
    room = room_of(IDS)
    for how, cursor in (("newest", 0), ("before", 99), ("after", 0), ("around", 30)):
        found = pagination.select(Ids([*IDS, 30, 31]), room, KEY, 29, how, cursor, 100)
        assert found == Page(found.ids, None, None)
        assert list(found.ids) == IDS


@pytest.mark.slow
@given(st.sets(st.integers(1, 99), min_size=1), st.integers(1, 120), st.integers(1, 7))
def test_walking_either_way_finds_every_id_once(ids, floor, limit):
    live = sorted(i for i in ids if i >= floor)
    found, older, _ = page(ids, "newest", 0, limit, floor)
    back = list(found)
    while older is not None:
        found, older, _ = page(ids, "before", older, limit, floor)
        back = found + back
    assert back == live
    forth, _, newer = page(ids, "after", 0, limit, floor)
    while newer is not None:
        found, _, newer = page(ids, "after", newer, limit, floor)
        forth += found
    assert forth == live


@pytest.mark.slow
@given(
    st.sets(st.integers(1, 99), min_size=1),
    st.sampled_from(["newest", "before", "after", "around"]),
    st.integers(0, 120),
    st.integers(1, 7),
    st.integers(1, 120),
)
def test_every_page_is_a_window_and_says_what_lies_beside_it(ids, how, cursor, limit, floor):
    live = sorted(i for i in ids if i >= floor)
    found, older, newer = page(ids, how, cursor, limit, floor)
    if not live:
        assert (found, older, newer) == ([], None, None)
        return
    candidates = {
        "before": [i for i in live if i < cursor],
        "after": [i for i in live if i > cursor],
    }.get(how, live)
    assert len(found) == min(limit, len(candidates))
    assert set(found) <= set(candidates)
    if how == "around":
        assert cursor not in live or cursor in found
    if found:
        start = live.index(found[0])
        assert found == live[start : start + len(found)]
        assert older == (found[0] if start else None)
        assert newer == (found[-1] if found[-1] != live[-1] else None)
    elif how == "before":
        assert (older, newer) == (None, max(0, cursor - 1))
        assert page(ids, "after", newer, limit, floor)[0][0] == live[0]
    else:
        assert (older, newer) == (cursor + 1, None)
        assert page(ids, "before", older, limit, floor)[0][-1] == live[-1]


def test_around_splits_evenly():
    ids = range(1, 100)
    for limit in range(1, 9):
        found, _, _ = page(ids, "around", 50, limit)
        assert found[0] == 50 - limit // 2
        assert len(found) == limit


def test_an_unknown_way_is_a_fault():
    with pytest.raises(AssertionError):
        page(IDS, "beside")


class Deleted:
    """Messages that were deleted, of which nothing else is known."""

    def __init__(self, ids):
        self.is_deleted = frozenset(ids).__contains__

    def undeleted_among(self, key, ids):
        return [number for number in ids if not self.is_deleted(number)]


@pytest.mark.slow
@given(
    st.sets(st.integers(1, 99), min_size=1),
    st.sets(st.integers(1, 99)),
    st.sampled_from(["newest", "before", "after", "around"]),
    st.integers(0, 120),
    st.integers(1, 7),
    st.integers(1, 120),
)
def test_a_page_names_no_neighbour_of_which_everything_was_deleted(ids, deleted, how, cursor, limit, floor):
    """As if what was deleted had never been there."""
    source = pagination.Undeleted(Ids(ids), Deleted(deleted))
    found = pagination.select(source, room_of(ids, floor), KEY, LAST_INDEX, how, cursor, limit)
    assert (list(found.ids), found.older, found.newer) == page(ids - deleted, how, cursor, limit, floor)


class CountedIds(Ids):
    """How many IDs were looked up."""

    found = 0

    def below(self, key, index, limit, floor):
        ids = super().below(key, index, limit, floor)
        self.found += len(ids)
        return ids

    def above(self, key, index, limit, last_index):
        ids = super().above(key, index, limit, last_index)
        self.found += len(ids)
        return ids


@pytest.mark.parametrize(
    ("how", "cursor"), [("newest", 0), ("before", 9_000), ("after", 9_000), ("around", 9_000), ("after", 10_000)]
)
@pytest.mark.parametrize("deleted", [range(1, 5_001), range(5_001, 8_001)], ids=["first", "between"])
def test_a_page_looks_up_no_deleted_messages_that_are_far_from_it(deleted, how, cursor):
    """Of rooms with deleted messages no page is remembered: each costs this again, on the loop."""
    ids = CountedIds(range(1, 10_001))
    found = pagination.select(
        pagination.Undeleted(ids, Deleted(deleted)), room_of(ids.ids), KEY, 10_000, how, cursor, 50
    )
    assert found.older is not None
    assert ids.found <= 400


def test_deleted_messages_beside_a_page_are_looked_up_once():
    ids = CountedIds(range(1, 10_001))
    source = pagination.Undeleted(ids, Deleted(range(1, 9_991)))
    found = pagination.select(source, room_of(ids.ids), KEY, 10_000, "newest", 0, 50)
    assert found == Page(list(range(9_991, 10_001)), None, None)
    assert ids.found <= 10_000


@pytest.mark.parametrize("live_every", [20_000, 100])
@pytest.mark.parametrize(("how", "cursor"), [("newest", 0), ("after", 50)])
def test_a_later_page_does_not_walk_over_deleted_messages_again(live_every, how, cursor):
    ids, known = CountedIds(range(1, 10_001)), sparse_ranges.SparseRanges()
    source = pagination.Undeleted(ids, Deleted(n for n in range(60, 9_990) if n % live_every), known)
    first = pagination.select(source, room_of(ids.ids), KEY, 10_000, how, cursor, 50)
    ids.found = 0
    assert pagination.select(source, room_of(ids.ids), KEY, 10_000, how, cursor, 50) == first
    assert ids.found <= 200


@pytest.mark.parametrize("seed", range(10))
def test_what_earlier_pages_found_changes_no_later_page(seed, monkeypatch):
    monkeypatch.setattr(pagination, "_STEP_MIN", 3)
    monkeypatch.setattr(sparse_ranges, "_DELETED_MIN", 2)
    monkeypatch.setattr(sparse_ranges, "_NUMBERS_MAX", (8, 100)[seed % 2])
    random, known, ids, deleted, floor = Random(seed), sparse_ranges.SparseRanges(), {1}, set(), 1
    for last_index in range(2, LAST_INDEX + 1):
        ids |= {last_index} if random.random() < 0.8 else set()
        deleted |= set(random.sample(sorted(ids), min(len(ids), random.choice((0, 3)))))
        floor += random.random() < 0.1
        for how in ("newest", "before", "after", "around"):
            cursor, limit = random.randrange(LAST_INDEX), random.randint(1, 7)
            source = pagination.Undeleted(Ids(ids), Deleted(deleted), known)
            found = pagination.select(source, room_of(ids, floor), KEY, last_index, how, cursor, limit)
            assert (list(found.ids), found.older, found.newer) == page(ids - deleted, how, cursor, limit, floor)


def test_part_of_a_page_leads_to_the_rest_and_to_what_the_page_led_to():
    whole = Page([5, 8, 13], None, 13)
    assert pagination.part(whole, 0, 3) == whole
    assert pagination.part(whole, 0, 2) == Page([5, 8], None, 8)
    assert pagination.part(whole, 1, 3) == Page([8, 13], 8, 13)

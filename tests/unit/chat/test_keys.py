"""The table of idempotency keys against a plain model of it."""

from __future__ import annotations

import dataclasses

import pytest
from hypothesis import given
from hypothesis import strategies as st

from raftchat.chat.messages._keys import KeyRows
from raftchat.chat.messages.keys import META_SIZE_BYTES, Keys, Known, meta_of
from raftchat.config import Config

CONFIG = dataclasses.replace(Config(), key_age_ms=100, key_age_min_ms=20, keys_max=8)


def meta(key: str, text: str = "text", room: str = "room") -> bytes:
    return meta_of(key.encode(), room.encode(), text.encode())


def test_a_key_is_known_with_its_post_and_the_digest_tells_another_post_or_room() -> None:
    keys = Keys(CONFIG)
    keys.add(7, 1000, meta("k"))
    assert len(meta("k")) == META_SIZE_BYTES
    assert keys.find(meta("k"), 1000) == Known(7, 1000, True)
    assert keys.find(meta("k", "other"), 1000) == Known(7, 1000, False)
    assert keys.find(meta("k", room="other"), 1000) == Known(7, 1000, False)
    assert keys.find(meta("K"), 1000) is None
    # Room and text are told apart, not run together.
    assert meta_of(b"k", b"ab", b"c") != meta_of(b"k", b"a", b"bc")


def test_a_key_is_forgotten_after_its_time_and_may_then_be_used_again() -> None:
    keys = Keys(CONFIG)
    keys.add(7, 1000, meta("k"))
    assert keys.find(meta("k"), 1100) == Known(7, 1000, True)
    assert keys.find(meta("k"), 1101) is None
    keys.add(9, 1101, meta("k", "new"))
    assert len(keys) == 1
    assert keys.find(meta("k", "new"), 1101) == Known(9, 1101, True)


def test_what_is_no_table_is_refused() -> None:
    keys = Keys(CONFIG)
    keys.add(7, 1000, meta("a"))
    keys.add(8, 1000, meta("b"))
    data = b"".join(keys.encode(8))
    assert Keys.decode([], CONFIG).encode(9) == []
    for bad in ([data[:-1]], [data[40:], data[:40]], [data, data]):
        with pytest.raises(ValueError, match="keys"):
            Keys.decode(bad, CONFIG)


def test_beyond_the_bound_the_oldest_go_once_they_had_their_shortest_time() -> None:
    """Nothing is refused for the sake of a key: a million posts closed a cluster to its clients for a day."""
    keys = Keys(CONFIG)
    for number in range(12):
        keys.add(number + 1, 1000, meta(f"k{number}"))
    assert (len(keys), keys.forgotten_early) == (12, 0)
    keys.add(20, 1021, meta("new"))
    assert (len(keys), keys.forgotten_early) == (CONFIG.keys_max, 5)
    assert keys.find(meta("k4"), 1021) is None
    assert keys.find(meta("k5"), 1021) == Known(6, 1000, True)


@pytest.mark.slow
def test_what_a_snapshot_takes_is_neither_copied_nor_changed_by_what_follows() -> None:
    """The loop hands out views: its work does not grow with the number of keys."""
    keys = Keys(dataclasses.replace(CONFIG, keys_max=40_000))
    for number in range(30_000):
        keys.add(number + 1, 1000, meta(f"k{number}"))
    views = keys.encode(25_000)
    assert len(views) <= 1 + 25_000 // 8192
    before = b"".join(views)
    assert len(before) == 25_000 * 40
    keys.cut(25_000)
    for number in range(40_000):
        keys.add(30_000 + number, 1090, meta(f"n{number}"))
    assert keys.find(meta("k24999"), 1090) is None
    assert b"".join(views) == before
    again = Keys.decode(views, CONFIG)
    assert again.find(meta("k0"), 1000) == Known(1, 1000, True)
    assert again.find(meta("k24999"), 1000) == Known(25_000, 1000, True)
    assert again.find(meta("k25000"), 1000) is None


@pytest.mark.slow
def test_keys_are_found_beyond_four_billion() -> None:
    """A busy node gets there within days."""
    rows = KeyRows(2**32 - 20_000)
    for number in range(60_000):
        rows.add(number + 1, 1000 + number, meta(f"k{number}"))
        rows.forget(1000 + number, 10_000, 1)
        if number % 997 == 0:
            assert rows.find(meta(f"k{number}")) == (number + 1, 1000 + number, True)
            oldest = max(0, number - 9_999)
            assert rows.find(meta(f"k{oldest}")) == (oldest + 1, 1000 + oldest, True)
            assert oldest == 0 or rows.find(meta(f"k{oldest - 1}")) is None
    assert len(rows) == 10_000
    rows.cut(55_000)
    assert [rows.find(meta(f"k{number}")) is None for number in (49_999, 50_000, 54_999, 55_000)] == [
        True, False, False, True,
    ]  # fmt: skip


def test_old_keys_go_little_by_little() -> None:
    """After a quiet day one post would otherwise hold the loop up for all of yesterday's."""
    keys = Keys(dataclasses.replace(CONFIG, keys_max=10_000))
    for number in range(5_000):
        keys.add(number + 1, 1000, meta(f"k{number}"))
    keys.add(6_000, 2000, meta("next day"))
    assert 4_900 < len(keys) < 5_000
    assert keys.find(meta("k4999"), 2000) is None
    for number in range(100):
        keys.add(6_001 + number, 2000, meta(f"n{number}"))
    assert len(keys) == 101
    assert keys.forgotten_early == 0


@pytest.mark.slow
@given(
    st.lists(
        st.one_of(
            st.tuples(st.just("add"), st.integers(0, 60), st.sampled_from("abcdefghijkl")),
            st.tuples(st.just("cut"), st.integers(0, 5), st.just("")),
            st.tuples(st.just("reload"), st.integers(0, 3), st.just("")),
        ),
        max_size=60,
    )
)
def test_it_does_what_a_plain_list_does(steps: list[tuple[str, int, str]]) -> None:
    keys, model = Keys(CONFIG), list[tuple[int, int, str]]()
    index, time_ms = 0, 0
    for step, number, name in steps:
        if step == "add":
            index, time_ms = index + 1 + number % 3, time_ms + number
            if keys.find(meta(name), time_ms) is not None:
                continue  # A leader does not append it again.
            keys.add(index, time_ms, meta(name))
            model.append((index, time_ms, name))
            model = [known for known in model if known[1] + CONFIG.key_age_ms >= time_ms]
            while len(model) > CONFIG.keys_max and model[0][1] + CONFIG.key_age_min_ms < time_ms:
                del model[0]
        elif step == "cut":
            keys.cut(max(0, index - number))
            model = [known for known in model if known[0] <= index - number]
        else:
            keys = Keys.decode(keys.encode(max(0, index - number)), CONFIG)
            model = [known for known in model if known[0] <= index - number]
        assert len(keys) == len(model)
        newest = {name: (at, when) for at, when, name in model}
        for name in "abcdefghijkl":
            found = keys.find(meta(name), time_ms)
            expected = newest.get(name)
            if expected is not None and expected[1] + CONFIG.key_age_ms < time_ms:
                expected = None
            assert (found and (found.post_id, found.time_ms)) == expected, name

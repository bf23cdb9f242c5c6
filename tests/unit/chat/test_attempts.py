"""Failed logins are counted by name, by address, and by both together."""

from __future__ import annotations

from collections import defaultdict

import pytest
from hypothesis import given
from hypothesis import strategies as st

from raftchat.chat.accounts import attempts
from raftchat.chat.accounts.attempts import AGGREGATE_FACTOR, Attempts, LoginSource, Window

LIMIT, WINDOW_S = 10, 60.0


def who(account: int | str, address: int | str = "here", *, near: bool = False) -> LoginSource:
    return LoginSource(str(account).encode(), str(address).encode(), near)


def tried(book: Attempts, whom: LoginSource, now_s: float) -> bool:
    """Whether another attempt was let through; it was wrong."""
    if book.wait_s(whom, now_s) > 0:
        return False
    book.count(whom, now_s)
    return True


def test_ten_a_minute_and_then_it_is_told_how_long_to_wait() -> None:
    book = Attempts(LIMIT, WINDOW_S)
    assert [tried(book, who("zoe"), second) for second in range(11)] == [True] * 10 + [False]
    assert book.wait_s(who("zoe"), 11.0) == 49.0, "until the first is a minute old"
    assert not tried(book, who("zoe"), 59.9)
    assert tried(book, who("zoe"), 60.0)
    assert not tried(book, who("zoe"), 60.5)
    assert tried(book, who("zoe"), 61.0)


def test_neither_another_name_nor_another_address_is_kept_out() -> None:
    """Who tries a name cannot keep its owner out, unless they have one address."""
    book = Attempts(LIMIT, WINDOW_S)
    while tried(book, who("zoe", "attacker"), 0.0):
        pass
    assert tried(book, who("zoe", "home"), 0.0)
    assert tried(book, who("max", "attacker"), 0.0)


def test_an_address_may_not_go_on_with_ever_other_names_but_a_near_one_may() -> None:
    for near, limit in ((False, AGGREGATE_FACTOR * LIMIT), (True, 1000)):
        book = Attempts(LIMIT, WINDOW_S)
        assert sum(tried(book, who(name, "there", near=near), 0.0) for name in range(1000)) == limit


def test_a_name_may_not_be_tried_from_ever_other_addresses_but_its_owner_gets_in() -> None:
    book = Attempts(LIMIT, WINDOW_S)
    book.count(who("zoe", "home"), 0.0)
    book.succeeded(who("zoe", "home"))
    assert sum(tried(book, who("zoe", address), 0.0) for address in range(1000)) == AGGREGATE_FACTOR * LIMIT
    assert book.wait_s(who("zoe", "elsewhere"), 1.0) == 59.0
    # From where she was right before she has ten of her own.
    assert sum(tried(book, who("zoe", "home"), 1.0) for _ in range(20)) == LIMIT


def test_what_was_right_does_not_count() -> None:
    book = Attempts(LIMIT, WINDOW_S)
    for _ in range(500):
        assert tried(book, who("zoe"), 0.0)
        book.succeeded(who("zoe"))
    # What was wrong before is forgiven for that name, not for the address.
    for name in range(12):
        for _ in range(9):
            tried(book, who(name), 1.0)
        if tried(book, who(name), 1.0):
            book.succeeded(who(name))
    assert book.wait_s(who("somebody else"), 1.0) > 0


def test_many_at_a_time_are_no_way_round() -> None:
    """They count before it is known whether they are right."""
    book = Attempts(LIMIT, WINDOW_S)
    begun = [tried(book, who("zoe"), 0.0) for _ in range(50)]
    assert sum(begun) == LIMIT


def test_no_limit_means_none_and_nothing_is_kept() -> None:
    book = Attempts(0, WINDOW_S)
    assert all(tried(book, who("zoe"), 0.0) for _ in range(1000))
    book.succeeded(who("zoe"))
    assert [len(kept) for kept in (book._pairs, book._addresses, book._accounts, book._familiar)] == [0] * 4


def test_what_is_remembered_is_bounded(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(attempts, "FAMILIAR_MAX", 5)
    window = Window(2, 60.0, keys_max=100)
    for key in range(1000):
        window.count(key, key / 1000)
    assert len(window) == 100
    for key in range(1000, 1010):
        window.count(key, 1000.0)
    for _ in range(100):
        window.count("often", 1000.0)
    assert len(window._times_s["often"]) == 2
    assert len(window) == 11, "those of long ago are gone"
    book = Attempts(LIMIT, WINDOW_S)
    for name in range(20):
        book.succeeded(who(name))
    assert len(book._familiar) == 5


@pytest.mark.slow
@given(st.lists(st.tuples(st.integers(0, 3), st.floats(0, 30)), max_size=200), st.integers(1, 4))
def test_never_more_than_the_limit_in_any_minute_and_no_longer_than_needed(
    asked: list[tuple[int, float]], limit: int
) -> None:
    window, now_s = Window(limit, 60.0), 0.0
    counted: dict[int, list[float]] = defaultdict(list)
    for key, later_s in asked:
        now_s += later_s
        wait_s = window.wait_s(key, now_s)
        recent = [at_s for at_s in counted[key] if at_s + 60.0 > now_s]
        assert (wait_s == 0) == (len(recent) < limit)
        if wait_s:
            assert wait_s == pytest.approx(recent[-limit] + 60.0 - now_s)
        else:
            window.count(key, now_s)
            counted[key].append(now_s)


@pytest.mark.parametrize("arguments", [(0, 1.0, 1), (1, 0.0, 1), (1, 1.0, 0)])
def test_a_window_that_lets_nothing_through_is_a_mistake(arguments: tuple[int, float, int]) -> None:
    with pytest.raises(ValueError, match="a limit of at least 1"):
        Window(*arguments)

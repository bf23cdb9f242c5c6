"""Searching from the oldest message on, compared with the usual order."""

from __future__ import annotations

from random import Random

import pytest

from raftchat.search.oldest_first import OldestFirst
from raftchat.search.query import parse
from tests.support.storage.search_history import History


def begin(history: History, text: str, after: int = 0, limit: int = 10**6) -> OldestFirst:
    query = parse(text, history.state)
    query.first_id = after + 1
    return OldestFirst(history.reader, history.state, query, b"vault".__ne__, before=2**62, limit=limit)


def pages(history: History, text: str, limit: int, *, cut_short: bool = False) -> list[list[int]]:
    found, after = [], 0
    while after is not None:
        search = begin(history, text, after, limit)
        any(cut_short and search.has_advanced for _ in search.steps())
        found.append([one.id for one in search.found()])
        after = found[-1][-1] if len(found[-1]) == limit else search.cursor
    return found


@pytest.mark.sampled(1)
@pytest.mark.parametrize("seed", range(3))
def test_pages_are_the_usual_results_reversed_through_edits_and_compaction(history: History, seed: int) -> None:
    random, said = Random(seed), []
    for step in range(1, 601):
        text, room = " ".join(random.choices("abcdefgh", k=3)) + " hay" * 30, random.choice(("hall", "vault"))
        if (chance := random.random()) < 0.7 or not said:
            said.append((history.post(text, room), room))
        else:
            number, room = random.choice(said)
            history.edit(number, text, room) if chance < 0.95 else history.delete(number, room)
        if step % 70 == 0:
            random.choice((history.index, history.seal, history.compact))()
        for cut_short in (False, True) if step % 100 == 0 else ():
            expected = history.find("a -b", sees=b"vault".__ne__)[::-1]
            found = pages(history, "a -b", random.randint(2, 9), cut_short=cut_short)
            assert [number for page in found for number in page] == expected != []


def test_first_page_of_a_long_run_stops_early_and_later_pages_miss_nothing(tmp_path) -> None:
    history = History(tmp_path, step_bytes=1 << 20, segment_size_bytes=1 << 20)
    ids = [history.post("needle") for _ in range(3000)]
    history.seal()
    assert pages(history, "needle", 700) == [ids[start : start + 700] for start in range(0, 3000, 700)]
    assert 3 * len([*begin(history, "needle", limit=5).steps()]) < len([*begin(history, "needle").steps()])


def test_damaged_index_loses_no_result(history: History) -> None:
    ids = [history.post("needle " + "hay " * 100) for _ in range(40)]
    history.seal()
    data = history.files()[0].read_bytes()
    history.files()[0].write_bytes(data[:-40] + bytes(255 - byte for byte in data[-40:]))
    assert pages(history, "needle", 100) == [ids]


def test_first_page_finds_a_late_edit_of_an_old_message_and_skips_the_edits_between(history: History) -> None:
    ids = [history.post("hay") for _ in range(300)]
    for number in (*ids[1:], ids[0]):
        history.edit(number, "needle " + "hay " * 200)
    history.seal()
    search = begin(history, "needle", limit=3)
    assert 3 * len([*search.steps()]) < len([*begin(history, "needle").steps()]) // 2
    assert [one.id for one in search.found()] == ids[:3]

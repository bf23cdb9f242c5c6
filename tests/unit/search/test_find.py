"""Search results compared with a plain scan, while messages and files change."""

from __future__ import annotations

from random import Random

import pytest

from raftchat.chat.commands import remove_room
from tests.support.storage.search_history import History

WORDS = [f"{stem}{number}" for number in range(100) for stem in ("a", "слово", "averyveryverylongword")]
WEIGHTS = [1 / (rank + 1) for rank in range(len(WORDS))]


def compare(history: History, random: Random, said: dict[int, tuple[str, str]]) -> int:
    one, other = random.choices(WORDS, WEIGHTS, k=2)
    query, holds = random.choice(
        [
            (f"{one} {other}", lambda text: f" {one} " in text and f" {other} " in text),
            (f'"{one} {other}"', lambda text: f" {one} {other} " in text),
            (f"{one[:-1]}* -{other}", lambda text: f" {one[:-1]}" in text and f" {other} " not in text),
        ]
    )
    expected = [number for number, (room, text) in reversed(said.items()) if room != "vault" and holds(f" {text} ")]
    found, before, limit = [], 2**62, random.randint(3, 30)
    while page := history.find(query, before=before, limit=limit, sees=b"vault".__ne__):
        found, before = found + page, page[-1]
    assert found == expected, query
    return len(found)


@pytest.mark.deep
@pytest.mark.parametrize("seed", range(4))
def test_pages_are_those_of_a_plain_scan(history: History, seed: int) -> None:
    random, found = Random(seed), 0
    said: dict[int, tuple[str, str]] = {}
    for _ in range(1500):
        text, room = " ".join(random.choices(WORDS, WEIGHTS, k=8)), random.choice(("hall", "yard", "vault"))
        chance, number = random.random(), random.choice([*said] or [0])
        if chance < 0.7 or not said:
            said[history.post(text, room)] = room, text
        elif chance < 0.85:
            said[number] = said[number][0], text
            history.edit(number, text, said[number][0])
        elif chance < 0.9:
            room, _ = said.pop(number)
            history.delete(number, room)
            history.edit(number, text, room)
        elif chance < 0.902:
            history.commit(remove_room(room.encode()))
            said = {number: message for number, message in said.items() if message[0] != room}
        elif chance < 0.904:
            history.compact()
        elif chance < 0.93:
            history.index()
        else:
            found += compare(history, random, said)
    assert found > 1000


def test_what_changes_during_a_search_counts_as_it_is_at_the_end(history: History) -> None:
    ids = [history.post("needle " + "hay " * 200) for _ in range(20)]
    history.seal()
    search = history.begin("needle")
    steps = search.steps()
    while len(search.found()) < 3:
        next(steps)
    for deleted, reworded, kept in (ids[:3], ids[-3:]):
        history.delete(deleted)
        history.edit(reworded, "pin")
        history.edit(kept, "a needle")
    history.compact()
    list(steps)
    assert [found.id for found in search.found() if search.is_current(found)] == [*ids[2:-3], ids[-1]][::-1]


def test_a_search_that_is_cut_short_can_be_resumed(history: History) -> None:
    ids = [history.post("needle " + "hay " * 200) for _ in range(30)]
    history.index()
    ids += [history.post("needle " + "hay " * 200) for _ in range(100)]
    history.edit(ids[0], "needle")
    pages, before = [], 2**62
    while before is not None:
        search = history.begin("needle", before)
        any(search.has_advanced for _ in search.steps())
        pages.append([found.id for found in search.found()])
        before = search.cursor
    assert len(pages) > 10
    assert [number for page in pages for number in page] == ids[::-1]

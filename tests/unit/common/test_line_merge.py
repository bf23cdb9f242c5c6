"""Merging two changes of a text. In the tables, each character is a line."""

from __future__ import annotations

from random import Random

import pytest

from raftchat.common import line_merge
from raftchat.common.line_merge import Conflict, Merged, merge


def merged(*texts: str) -> Merged:
    return merge(*("\n".join(text) for text in texts))


@pytest.mark.parametrize(
    ("base", "theirs", "yours", "result"),
    [
        pytest.param("abc", "Abc", "abC", "AbC", id="different lines"),
        pytest.param("abc", "Abc", "aBc", "ABc", id="neighbouring lines"),
        pytest.param("abc", "ABc", "aBC", "ABC", id="one line in the same way"),
        pytest.param("ab", "abx", "aby", "abxy", id="additions at one place"),
        pytest.param("", "x", "y", "xy", id="two beginnings"),
        pytest.param("ab", "aB", "aby", "aBy", id="addition after a changed line"),
        pytest.param("ab", "aB", "ayb", "ayB", id="addition before a changed line"),
        pytest.param("abc", "ac", "abC", "aC", id="deletion beside a change"),
        pytest.param("abc", "ac", "ac", "ac", id="the same deletion"),
        pytest.param("abc", "bca", "aBc", "Bca", id="a moved line"),
        pytest.param("ab", "abxy", "aby", "abxy", id="repeated addition"),
        pytest.param("ab", "aBy", "aby", "aBy", id="repeated addition beside a change"),
        pytest.param("ab", "ABc", "aBc", "ABc", id="repeated change within a larger one"),
        pytest.param("ab", "aby", "abyz", "abyz", id="continued addition"),
        pytest.param("abc", "axbc", "axc", "axc", id="added line that also replaces one"),
    ],
)
def test_changes_that_do_not_collide_are_all_kept(base, theirs, yours, result):
    found = merged(base, theirs, yours)
    assert (found.conflicts, found.text()) == ([], "\n".join(result))


@pytest.mark.parametrize(
    ("theirs", "yours", "conflict", "results"),
    [
        ("AXcd", "aYcD", ("X", "Y"), ("AXYcD", "AYcD", "AXcD")),
        ("acd", "aYcd", ("", "Y"), ("aYcd", "aYcd", "acd")),
        ("aXcd", "acd", ("X", ""), ("aXcd", "acd", "aXcd")),
        ("ad", "abYcd", ("", "bYc"), ("abYcd", "abYcd", "ad")),
    ],
)
def test_conflict_has_only_the_lines_that_both_changed(theirs, yours, conflict, results):
    found = merged("abcd", theirs, yours)
    assert found.conflicts == [Conflict(*map(tuple, conflict))]
    assert tuple(found.text(side).replace("\n", "") for side in ("both", "yours", "theirs")) == results


def test_no_new_line_of_either_side_is_lost_or_doubled():
    random = Random(1)

    def changed(lines: list[str], name: str) -> list[str]:
        lines = list(lines)
        for number in range(random.randint(0, 4)):
            at = random.randint(0, len(lines))
            lines[at : at + random.randint(0, 2)] = [f"{name}{number}"] * random.randint(0, 1)
        return lines

    for _ in range(500):
        base = [random.choice(("", "- [ ] x", f"line {number}")) for number in range(random.randint(0, 10))]
        theirs, yours = changed(base, "their"), changed(base, "your")
        texts = ["\n".join(each) for each in (base, theirs, yours)]
        lines = merge(*texts).text().split("\n")
        assert all(lines.count(line) == 1 for line in {*theirs, *yours} - {*base}), texts
        assert merge(texts[0], texts[0], texts[2]).text() == merge(texts[0], texts[2], texts[2]).text() == texts[2]


def test_many_scattered_changes_of_a_long_text_are_merged():
    def text(*changed: range) -> str:
        marked = {at for each in changed for at in each}
        return "\n".join("" if at % 3 == 2 else f"{at} {at in marked}" for at in range(900))

    theirs, yours = range(0, 900, 30), range(1, 900, 45)
    assert merge(text(), text(theirs), text(yours)).text() == text(theirs, yours)


def test_comparison_that_runs_out_of_steps_gives_a_conflict_and_loses_nothing(monkeypatch):
    texts = "abcde", "AbcdEF", "abCde"
    assert not merged(*texts).conflicts
    monkeypatch.setattr(line_merge, "STEPS_MAX", 4)
    assert merged(*texts).conflicts == [Conflict(tuple("AbcdEF"), tuple("abCde"))]

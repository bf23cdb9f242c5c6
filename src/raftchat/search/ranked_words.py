"""Divides a query into the words that a ranking weighs, and the conditions that stay strict."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from itertools import pairwise

from raftchat.search._passages import WORDS_MAX
from raftchat.search._terms import words_of
from raftchat.search.query import Clause, Query

PLAIN_WORDS_MAX = 32
"""The most unquoted words that count, because each is looked up in each run. A longer question loses short ones."""
_OPENING_WORDS, _OPENING = 8, 1.5
"""The weights of a query's first `_OPENING_WORDS` words are multiplied by `_OPENING`."""
_REPEATS_MAX, _REPEATED = 4, 0.5
"""A repeated word's weight is multiplied by its count, up to `_REPEATS_MAX`, to the power of `_REPEATED`."""
_PIECE_MIN = 3
"""The letters that a part of a word such as `visa/permit` needs to count by itself."""


@dataclass(frozen=True, slots=True)
class RankedWords:
    """A query as a ranking sees it. A set of its words is a number, with a bit for each place in `words`."""

    words: list[Clause]
    """The plain words in the order of typing, then the quoted words, then the parts of words such as `ink/toner`."""
    emphasis: list[float]
    """For each word, a factor of its weight. A question repeats what it is about, and mostly begins with it."""
    required: int
    """The set of the quoted words, which a conversation must have."""
    typed: dict[str, int]
    """For each plain word as it was typed, the set of words that it stands for."""
    filters: list[Clause]
    """The clauses, such as `from:zoe`, that a message must satisfy for its words to count."""
    exclusions: list[Clause]
    """The excluded words, which no message or file of a conversation may have."""

    @classmethod
    def of(cls, query: Query) -> RankedWords:
        strict = query.strict_clauses
        quoted = [each for each in strict if each.is_text and not each.negated][: WORDS_MAX - PLAIN_WORDS_MAX]
        exclusions = [each for each in strict if each.is_text and each.negated]
        # "The" and "the," are one word.
        text = words_of(query.text)
        plain = _chosen(
            {each.patterns: each for clauses in query.words.values() for each in clauses}, text, PLAIN_WORDS_MAX
        )
        pieces = {
            each.patterns: each for word in plain.values() for each in _pieces(word) if each.patterns not in plain
        }
        bits = {patterns: 1 << place for place, patterns in enumerate(plain)}
        words = [*plain.values(), *quoted, *_chosen(pieces, text, PLAIN_WORDS_MAX - len(plain)).values()]
        return cls(
            words,
            [_emphasis(each, text) for each in words],
            (1 << len(quoted)) - 1 << len(plain),
            {word: sum({bits.get(each.patterns, 0) for each in clauses}) for word, clauses in query.words.items()},
            [each for each in strict if each not in quoted and each not in exclusions],
            exclusions,
        )

    @property
    def whole(self) -> int:
        """The set of all typed words, without the parts of words. A search by time needs them all in one message."""
        return self.required | (1 << max(self.typed.values(), default=0).bit_length()) - 1

    def lacking(self, words: int) -> list[str]:
        """Return the query's plain words, as they were typed, that a set of words lacks."""
        return [typed for typed, needed in self.typed.items() if needed & ~words]


type _ByPatterns = dict[tuple[bytes, ...], Clause]


def _emphasis(word: Clause, text: bytes) -> float:
    """Return the factor by which a word's place and repetitions in the query's folded `text` raise its weight."""
    pattern = word.patterns[0]
    is_opening = text.count(b" ", 0, max(0, text.find(pattern))) < _OPENING_WORDS
    return float(min(max(1, text.count(pattern)), _REPEATS_MAX) ** _REPEATED) * (_OPENING if is_opening else 1)


def _chosen(words: _ByPatterns, text: bytes, count: int) -> _ByPatterns:
    """Return the `count` words that probably tell most, which are the long and the emphasised ones."""
    kept = set(sorted(words, key=lambda each: -len(each[0]) * _emphasis(words[each], text))[:count])
    return {patterns: word for patterns, word in words.items() if patterns in kept}


def _pieces(word: Clause) -> Iterator[Clause]:
    """Yield the parts of a word that has several terms. A Chinese question is one word, with pairs of letters."""
    terms = word.patterns[0].decode().split()
    if len(terms) > 1:
        yield from (Clause((f" {term} ".encode(),)) for term in terms if len(term) >= _PIECE_MIN and term.isalpha())
    for pair in pairwise(terms) if len(terms) > 2 else ():
        if not any(term.isascii() or len(term) >= _PIECE_MIN for term in pair):
            yield Clause((f" {pair[0]} {pair[1]} ".encode(),))

"""Lists the other spellings of a typed word: without its signs, with a half space, or with another nasal.

A text that has "Wi-Fi" also has the term `wifi` (`_terms.pyx`), so a plain word needs no other spelling and costs one
look-up. This module lets a typed "Wi-Fi" find "wifi". All patterns here are whole words.
"""

from __future__ import annotations

import unicodedata
from collections.abc import Iterator, Sequence
from itertools import pairwise, product

from raftchat.chat.invisible import ZWNJ
from raftchat.chat.patterns import lazy_pattern
from raftchat.search._terms import joined_words, words_of

_ARABIC_OR_DEVANAGARI = lazy_pattern(r" [\u0620-\u06d5\u0900-\u0963]+ ")
_PERSIAN_AFFIX = lazy_pattern(r"(?<= مي)(?=\w\w)|(?<= نمي)(?=\w\w)|(?<=\w\w)(?=(?:ها|هاي|هايي|تر|ترين) )")
"""Where a folded word has a prefix or an ending that many write after a space."""

_ANUSVARA = "\u0902"
_NASALS_BEFORE = {
    consonant: (_ANUSVARA, *nasals.split())
    for consonants, nasals in (
        ("कखगघ", "ङ्"),
        ("चछजझ", "ञ् न्"),
        ("टठडढ", "ण् न्"),
        ("तथदधशस", "न्"),
        ("पफबभ", "म्"),
    )
    for consonant in consonants
}
_GLIDES = {each: pair for pair in (("यी", "ई"), ("ये", "ए")) for each in pair}
_HINDI_CHOICE = lazy_pattern(
    rf"((?:{_ANUSVARA}|[ङञणनम]\u094d)(?=[{''.join(_NASALS_BEFORE)}])|(?<=[\u0904-\u094c])(?:{'|'.join(_GLIDES)}))"
)
_HINDI_CHOICES_MAX = 2
"""How many places of one word are varied. Each multiplies the look-ups."""


def joined_spellings(typed: str) -> list[bytes]:
    """Return the patterns of a text without the signs inside its words: ` wifi ` for "Wi-Fi"."""
    if typed.isascii() and typed.isalnum():
        return []
    text = unicodedata.normalize("NFKC", typed)
    return [words_of(text[:start])[:-1] + words + words_of(text[end:])[1:] for words, start, end in joined_words(text)]


def script_spellings(typed: str) -> list[bytes]:
    """Return the patterns of a text's other spellings in Persian and Hindi."""
    if typed.isascii():
        return []
    folded = words_of(typed).decode()
    spellings = {words_of(typed.replace(ZWNJ, " ")).decode(), _PERSIAN_AFFIX.sub(" ", folded), *_in_hindi(folded)}
    return sorted(each.encode() for each in spellings - {folded})


def _in_hindi(folded: str) -> Iterator[str]:
    """Return a text's Hindi spellings: a nasal is a dot or a half letter, and a y between vowels may be left out."""
    pieces = _HINDI_CHOICE.split(folded, _HINDI_CHOICES_MAX)
    choices = [[piece] for piece in pieces]
    for at in range(1, len(pieces), 2):
        choices[at] += _GLIDES.get(pieces[at]) or _NASALS_BEFORE[pieces[at + 1][0]]
    return map("".join, product(*choices))


def spellings_across(typed: Sequence[str]) -> dict[bytes, list[bytes]]:
    """Map the patterns of typed words to those of the one word that they may make with their neighbours.

    Neighbours are the groups of a number, as in `1 250`, or words in Arabic script or Devanagari, whose compounds are
    written with and without a space.
    """
    found: dict[bytes, list[bytes]] = {}
    text = " ".join(typed)
    for words, start, end in joined_words(text):
        if len(groups := text[start:end].split()) > 1:
            for group in groups:
                found.setdefault(words_of(group), []).append(words)
    for first, second in () if text.isascii() else pairwise(map(words_of, typed)):
        if all(_ARABIC_OR_DEVANAGARI.fullmatch(each.decode()) for each in (first, second)):
            for each in (first, second):
                found.setdefault(each, []).append(first[:-1] + second[1:])
    return found

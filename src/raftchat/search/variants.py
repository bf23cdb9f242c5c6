"""Which other words a typed word stands for: its forms, its spellings, compounds with it, and corrections of a typo.

The variants of a word are a rule, not a list, so their number needs no limit. All words here are folded unless they
are called `typed`. The minimum lengths, in letters, keep short words from matching half of the dictionary.

Variants are decided at search time, because messages have no known language, and stems in the index would tie its
format to a version of Snowball. A suggested spelling comes from the results of a search that allows typos, and never
from the index's terms, which include those of hidden rooms and deleted messages.
"""

from __future__ import annotations

import unicodedata
from collections.abc import Callable, Iterable, Iterator
from functools import lru_cache
from itertools import islice
from string import ascii_lowercase

from raftchat.chat.patterns import lazy_pattern
from raftchat.search._terms import words_of
from raftchat.search.stems import SPELLED_UMLAUT, languages_of, stems_of

_WORD_MIN = 3
_LOOSE_MIN = 4
"""For what is more often a coincidence: a typo, a one-letter Arabic prefix, a form that is not English."""
_PART_MIN = 5
"""For a part of a compound: "ring" must not find "monitoring"."""
_ENDING_MAX = 9
_WORD_MAX_BYTES = 128
_CACHED_WORDS = 1024
_UMLAUTS_MAX = 3
JUDGED_MAX = 200
"""The words of one text that are judged for one typed word. Each may need five stemmers, and a text has thousands."""

_ELISION = lazy_pattern(r"(?i)\A(?:[cdjlmnst]|(?:jus|lors|puis)?qu)['\u2019\u02bc](?=\w{3})")
_CHANGING_END = lazy_pattern(r"(?:[ei]|(?<=...)ao?|(?<=..[ae])[lm])\Z")
"""The end of a stem that some forms lack: "polici" and "policy", "make" and "making", "local" and "locais"."""
SPELL_UMLAUTS = str.maketrans({"ä": "ae", "ö": "oe", "ü": "ue"})
_ARTICLES = ("ال", "ٱل", "وال", "بال", "فال", "كال", "لل", "ولل", "وبال")
_PARTICLES = dict.fromkeys("بلفك", _LOOSE_MIN) | {"و": _WORD_MIN}
"""The Arabic words of one letter, which are joined to the next word, and how long that must be."""
_ALEF, _ALEF_WASLA, _TEH_MARBUTA, _HEH = "\u0627", "\u0671", "\u0629", "\u0647"
TO_KATAKANA = {code: code + 0x60 for code in range(0x3041, 0x3097)}
_TO_HIRAGANA = {katakana: hiragana for hiragana, katakana in TO_KATAKANA.items()}


class Variants:
    """The words that contain one of the `needles`, and that `accepts`. A space in front ties a needle to the start.

    The index and the matcher look for the needles in C, so few words reach `accepts`.
    """

    def __init__(self, needles: Iterable[str], accepts: Callable[[str], bool], typo: str = "") -> None:
        """`typo`: a word from which all variants differ by one typo. The index then passes over the others."""
        given = set(needles)
        needed = sorted(one.encode() for one in given if not any(each in one for each in given - {one}))
        self.needles = tuple(sorted(needed, key=len, reverse=True))  # A long one has the likeliest candidates.
        self.accepts = lru_cache(_CACHED_WORDS)(lambda word: accepts(word.decode(errors="replace")))
        self.looks_inside = not all(needle.startswith(b" ") for needle in self.needles)
        self.typo = typo.encode()
        self.max_bytes = len((typo + max(typo)).encode()) if typo else _WORD_MAX_BYTES

    def among(self, terms: bytes) -> Iterator[bytes]:
        """Return the matching words of a text's terms (`_terms.pyx`). A word may come several times."""
        words = islice(self._candidates(terms), JUDGED_MAX)
        return (word for word in words if len(word) <= self.max_bytes and word[:1] != b":" and self.accepts(word))

    def _candidates(self, terms: bytes) -> Iterator[bytes]:
        for needle in self.needles:
            end = 0
            while (at := terms.find(needle, end)) >= 0:
                end = terms.index(b" ", at + 1)
                yield terms[terms.rindex(b" ", 0, at + 1) + 1 : end]


def kana_spellings(typed: str) -> list[str]:
    """Return a Japanese word in katakana and in hiragana, without a final long vowel mark: サーバー is also サーバ."""
    word = unicodedata.normalize("NFKC", typed).strip("*")
    if len(word) > _WORD_MIN:
        word = word.removesuffix("ー")
    spellings = [word, word.translate(TO_KATAKANA), word.translate(_TO_HIRAGANA)]
    return spellings if len(word) >= _WORD_MIN and spellings[1] != spellings[2] else []


def similar_to(typed: str, *, open_start: bool, open_end: bool) -> Variants | None:
    """Return a word's forms, spellings and compounds, or None if it has none. `open_*`: a star stood on that side."""
    typed = _ELISION.sub("", unicodedata.normalize("NFKC", typed).strip("*")).lower()
    if not (word := _one_word(typed)) or not (word.isalpha() or open_start):
        return None
    languages = languages_of(word)
    rules = [_Rule(word, languages, open_start, open_end)]
    if languages == ("arabic",):
        others = arabic_spellings(word)
    else:
        others, languages = _german_spellings(typed, word), ("german",)
    # "guest" may be "güst", but is not the start of "gustav".
    rules += [_Rule(each, languages, open_start, open_end and len(each) >= _PART_MIN) for each in others - {word, ""}]
    return Variants(
        (needle for rule in rules for needle in rule.needles()),
        lambda found: any(rule.accepts(found) for rule in rules),
    )


def _one_word(typed: str) -> str:
    """Return the folded word. Empty if it is too short or too long to have variants, or is several words."""
    word = words_of(typed).decode().strip()
    least = 2 if languages_of(word) == ("arabic",) else _WORD_MIN  # Arabic writes no short vowels.
    return word if " " not in word and len(word) >= least and len(word.encode()) <= _WORD_MAX_BYTES else ""


def _german_spellings(typed: str, word: str) -> set[str]:
    """Spell ü as ue, and ue as ü. Not every ue is one, as in "Manuellpruefung", so each is also tried alone."""
    spellings = {_one_word(typed.translate(SPELL_UMLAUTS))}
    if len(word) >= _PART_MIN or not word.endswith(("e", "es")):  # "does" is not "dös"
        places = [found.start() for found in SPELLED_UMLAUT.finditer(word)][:_UMLAUTS_MAX]
        spellings |= {SPELLED_UMLAUT.sub("", word), *(word[:at] + word[at + 1 :] for at in places)}
    return spellings


def arabic_spellings(word: str) -> set[str]:
    """Drop the article, and exchange the final letters that writers mix up."""
    word = word.replace(_ALEF_WASLA, _ALEF)
    bare = {rest for article in _ARTICLES if len(rest := word.removeprefix(article)) >= _WORD_MIN}
    finals = _TEH_MARBUTA, _HEH
    return bare | {each[:-1] + final for each in bare if each.endswith(finals) for final in finals}


def arabic_starts(word: str) -> tuple[str, ...]:
    """Return what may be joined to the front of a word: nothing, an article, or a word of one letter."""
    return "", *_ARTICLES, *(each for each, least in _PARTICLES.items() if len(word) >= least)


class _Rule:
    """Matches the words that consist of an allowed start, perhaps empty, and a form of one word."""

    def __init__(self, word: str, languages: tuple[str, ...], open_start: bool, open_end: bool) -> None:
        self._word, self._open_start, self._open_end = word, open_start, open_end
        self._stems: dict[str, set[str]] = {}
        self._root = word
        """What all of its forms begin with."""
        for language in languages if word.isalpha() else ():
            for stem in stems_of(word, language):
                root = _CHANGING_END.sub("", stem)
                while not self._root.startswith(root):
                    root = root[:-1]
                if len(stem) >= _WORD_MIN and len(root) >= _WORD_MIN - 1:
                    self._stems.setdefault(language, set()).add(stem)
                    self._root = root
        self._starts = arabic_starts(word) if languages == ("arabic",) else ("",)
        self._compounds = word.isascii() and word.isalpha() and len(word) >= _PART_MIN
        self._part = word[: max(len(self._root), _PART_MIN)] if self._compounds or open_start else ""
        """What is looked for inside other words."""

    def needles(self) -> list[str]:
        return [f" {start}{self._root}" for start in self._starts] + ([self._part] if self._part else [])

    def accepts(self, found: str) -> bool:
        if any(found.startswith(start) and self._is_form(found[len(start) :]) for start in self._starts):
            return True
        at = found.rfind(self._part, 1 if self._open_start else _WORD_MIN) if self._part else -1
        return at > 0 and self._is_form(found[at:], is_part=True)

    def _is_form(self, found: str, *, is_part: bool = False) -> bool:
        """Whether this is a form of the word, or a compound that begins with the word."""
        rest = len(found) - len(self._word)
        if found.startswith(self._word) and (not rest or self._open_end or (self._compounds and rest >= _LOOSE_MIN)):
            return True
        if not (found.startswith(self._root) and rest <= _ENDING_MAX and found.isalpha()):
            return False
        languages, (shorter, longer) = set(self._stems), sorted((len(found), len(self._word)))
        if found.isascii() and (shorter < _LOOSE_MIN or longer == _LOOSE_MIN):
            languages &= {"english"}  # To the German stemmer, "offer" is a form of "off", and "care" one of "cars".
        elif is_part:
            languages -= {"spanish", "french", "portuguese"}  # They have few compounds: "frecuente" has no "cuenta".
        return any(self._stems[language] & stems_of(found, language) for language in languages)


def corrections_of(typed: str) -> Variants | None:
    """Return the words with one letter more, less, changed or swapped. None if the word is too short to tell."""
    if len(word := _one_word(typed)) < _LOOSE_MIN or not word.isalpha():
        return None
    # A typo leaves one half intact, unless it swaps the letters where they meet. The index needs a long second half.
    cut = max(1 if word.isascii() else 2, min(len(word) // 2, len(word) - _LOOSE_MIN))
    halves = [word[cut:]]
    if word.isascii() and len(word) == _LOOSE_MIN:
        halves = [word, *(f" {first}{word[1:]}" for first in ("", *ascii_lowercase))]
    needles = f" {word[:cut]}", *halves, f" {word[: cut - 1]}{word[cut]}{word[cut - 1]}"
    return Variants(needles, lambda found: _is_one_typo(word, found), word)


def _is_one_typo(word: str, found: str) -> bool:
    if abs(len(word) - len(found)) > 1 or word == found:
        return False
    while word[:1] == found[:1]:
        word, found = word[1:], found[1:]
    return word[1:] in (found, found[1:]) or found[1:] == word or word[1::-1] + word[2:] == found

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
from itertools import chain, islice
from string import ascii_lowercase

from raftchat.chat.patterns import lazy_pattern
from raftchat.search._terms import words_of
from raftchat.search.stems import SPELLED_UMLAUT, languages_of, stems_of

_WORD_MIN = 3
_LOOSE_MIN = 4
"""The shortest word for matches that are often a coincidence: a typo, a one-letter prefix, a non-English form."""
_PART_MIN = 5
"""The shortest word that is found as a part of a compound: "ring" must not find "monitoring"."""
_ENDING_MAX = 9
_WORD_MAX_BYTES = 128
_CACHED_WORDS = 2048
_UMLAUTS_MAX = 3
_WITH_FEW_COMPOUNDS = "spanish", "french", "portuguese"
"""The languages whose forms are not looked for inside longer words: "frecuente" has no "cuenta"."""
JUDGED_MAX = 200
"""How many words of one text are judged for one typed word. Each may need five stemmers, and a text has thousands."""

_ELISION = lazy_pattern(r"(?i)\A(?:[cdjlmnst]|(?:jus|lors|puis)?qu)['\u2019\u02bc](?=\w{3})")
_CHANGING_END = lazy_pattern(r"(?:[ei]|(?<=...)ao?|(?<=..[ae])[lm])\Z")
"""The end of a stem that some forms lack: "polici" and "policy", "make" and "making", "local" and "locais"."""
_CHANGED_LETTERS = {"e": "i", "i": "y"}
"""The letter that replaces a stem's last one in some forms: "use" and "using", "tri" and "try"."""
SPELL_UMLAUTS = str.maketrans({"ä": "ae", "ö": "oe", "ü": "ue"})
_ARTICLES = ("ال", "ٱل", "وال", "بال", "فال", "كال", "لل", "ولل", "وبال")
_PARTICLES = dict.fromkeys("بلفك", _LOOSE_MIN) | {"و": _WORD_MIN}
"""The Arabic words of one letter, which are joined to the next word, and how long that must be."""
_ALEF, _ALEF_WASLA, _TEH_MARBUTA, _HEH = "\u0627", "\u0671", "\u0629", "\u0647"
TO_KATAKANA = {code: code + 0x60 for code in range(0x3041, 0x3097)}
_TO_HIRAGANA = {katakana: hiragana for hiragana, katakana in TO_KATAKANA.items()}


class _Verdicts(dict[bytes, bool]):
    """Remembers which words are variants. A search asks thousands of times, and `lru_cache` is slow for bytes."""

    def __init__(self, accepts: Callable[[str], bool]) -> None:
        self._accepts = accepts

    def __missing__(self, word: bytes) -> bool:
        if len(self) == _CACHED_WORDS:
            self.clear()
        verdict = self[word] = self._accepts(word.decode(errors="replace"))
        return verdict


class Variants:
    """A set of words: those that contain one of the `needles`, and for which `accepts` is true.

    A space in front ties a needle to a word's start. Needles are looked for in C, so few words reach `accepts`.
    """

    def __init__(self, needles: Iterable[str], accepts: Callable[[str], bool], typo: str = "") -> None:
        """`typo`: a word from which all variants differ by one typo. The index then passes over the others."""
        given = set(needles)
        needed = sorted(one.encode() for one in given if not any(each in one for each in given - {one}))
        self.needles = tuple(sorted(needed, key=len, reverse=True))  # A long one has the likeliest candidates.
        self.accepts = _Verdicts(accepts).__getitem__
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
        (lambda found: any(rule.accepts(found) for rule in rules)) if len(rules) > 1 else rules[0].accepts,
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


def _roots_of(word: str, stem: str) -> list[str]:
    """Return what the words with this stem of a word begin with. Return nothing if the stem is too short to count."""
    root = _CHANGING_END.sub("", stem)
    while not word.startswith(root):
        root = root[:-1]
    if len(stem) < _WORD_MIN or len(root) < _WORD_MIN - 1:
        return []
    if len(root) >= _WORD_MIN or not word.isascii():
        return [root]
    # Thousands of words begin with the same two letters.
    return [root + third for third in {word[2:3], stem[2], _CHANGED_LETTERS.get(stem[2], stem[2])}]


class _Rule:
    """Matches the words that consist of an allowed start, perhaps empty, and a form of one word."""

    def __init__(self, word: str, languages: tuple[str, ...], open_start: bool, open_end: bool) -> None:
        self._word, self._open_start, self._open_end = word, open_start, open_end
        self._stems: dict[str, set[str]] = {}
        self._roots: dict[str, tuple[str, ...]] = {}
        """What the word's forms begin with, by language. A stemmer is slow, and is asked only about such words."""
        for language in languages if word.isalpha() else ():
            for stem in stems_of(word, language):
                if roots := _roots_of(word, stem):
                    self._stems.setdefault(language, set()).add(stem)
                    self._roots[language] = *self._roots.get(language, ()), *roots
        self._any_root = word, *chain.from_iterable(self._roots.values())
        self._starts = arabic_starts(word) if languages == ("arabic",) else ("",)
        self._compounds = word.isascii() and word.isalpha() and len(word) >= _PART_MIN
        self._part = word[: max(min(map(len, self._any_root)), _PART_MIN)] if self._compounds or open_start else ""
        """What is looked for inside other words."""

    def needles(self) -> list[str]:
        beginnings = [f" {start}{root}" for start in self._starts for root in self._any_root]
        return beginnings + ([self._part] if self._part else [])

    def accepts(self, found: str) -> bool:
        for start in self._starts:
            if found.startswith(start) and self._is_form(found[len(start) :]):
                return True
        at = found.rfind(self._part, 1 if self._open_start else _WORD_MIN) if self._part else -1
        return at > 0 and self._is_form(found[at:], is_part=True)

    def _is_form(self, found: str, *, is_part: bool = False) -> bool:
        """Whether this is a form of the word, or a compound that begins with the word."""
        rest = len(found) - len(self._word)
        if found.startswith(self._word) and (not rest or self._open_end or (self._compounds and rest >= _LOOSE_MIN)):
            return True
        if not (found.startswith(self._any_root) and rest <= _ENDING_MAX and found.isalpha()):
            return False
        # To the German stemmer, "offer" is a form of "off", and "care" one of "cars".
        lengths = len(found), len(self._word)
        is_short = found.isascii() and (min(lengths) < _LOOSE_MIN or max(lengths) == _LOOSE_MIN)
        for language, roots in self._roots.items():
            is_possible = language == "english" if is_short else not (is_part and language in _WITH_FEW_COMPOUNDS)
            if is_possible and found.startswith(roots) and self._stems[language] & stems_of(found, language):
                return True
        return False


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

"""Lists the forms of a word that ring for a keyword: plurals, cases, tenses, and Arabic's articles.

Search judges a text's word by stemmers (`variants.py`), which is too slow for every post and too generous for a bell:
it finds "plane" for `plan`, and "Paula" for `Paul`. These tables list the safer part of what it finds. They need no
library, so all nodes of one version agree. A word has no known language, so all tables of its script apply.
All words here are folded.
"""

from __future__ import annotations

import re
from functools import cache

from raftchat.search.stems import languages_of
from raftchat.search.variants import arabic_spellings, arabic_starts

_WORD_MIN, _WORD_MAX = 3, 40

_Table = tuple[tuple[str, str], ...]
"""Each row has a pattern for a whole word, and the endings that may follow its group. A dash is no ending."""

_SHORT_SYLLABLE = "[^aeiou][aeiou][bdglmnprt]"
_LATIN: _Table = (
    # Plurals of English, French, Spanish and Portuguese.
    ("(.*[^sxz])", "s"),
    ("(.*(?:ss|us|[xz]|[cs]h)|.{4,}[dlnor])", "es"),
    ("(.+[^aeiou])y", "ies ied"),
    ("(.{2,}[aeiou])z", "ces"),
    ("(.{3,})ao", "oes"),
    ("(.{3,}[ae])l", "is"),
    ("(.{3,}a)l", "ux"),
    ("(.+eau)", "x"),
    ("(.+e)m", "ns"),
    # English verbs. A short syllable doubles its consonant, so "caring" is no form of "car".
    ("(.{2,}[^e])e", "ed ing"),
    (
        f"(?![^aeiou]*{_SHORT_SYLLABLE}$|.*(?:ion|ung|ing)$)(.*[aeiouy].*(?:[^aeiousy]|ss|[aeo]y)|.*[aeiouy][^aeiousy])",
        "ed ing",
    ),
    ("(.+[^aeiou]y)", "ing"),
    # German. After fewer letters, these endings often make another word: "plane", "linen", "humane".
    ("(.{2,}(?:ung|heit|keit|schaft|ion))", "en"),
    ("(.{3,}[^v]e[lr]?)", "n"),
    ("(?!.*(?:ung|ing|ion|e[lnr])$)(.{5,}[^aeiousy])", "e en es"),
)
_DOUBLING = f".*{_SHORT_SYLLABLE}"
_SINGULARS: _Table = (
    ("(.{2,}(?:ung|heit|keit|schaft|ion))e[ns]", "-"),
    ("(.{3,}[^aeiou])ies", "y ie"),
    ("(.{3,}(?:ss|x|[cs]h))es", "-"),
    ("(?!.*(?:ic|ie|sse)s$)(.{4,}[^isu])s", "-"),
)
_RUSSIAN: _Table = (
    ("(.{2,}[^аеиоуыьэюя])", "а у е ом ов ам ами ах"),
    ("(.{2,}[^аеиоуыьэюягкхжчшщ])[аы]?", "ы"),
    ("(.{2,}[гкхжчшщ])а?", "и"),
    ("(.{2,}[жчшщц])а?", "еи ем"),
    ("(.{3,})а", "у е ои ам ами ах"),
    ("(.{4,})а", "-"),
    ("(.{2,}[^аеиоуыьэюя])ка", "ок ек"),
    ("(.{3,})о", "а у е ом ам ами ах"),
    ("(.{3,})ь", "я ю е и ью ем еи ям ями ях"),
    ("(.{3,})я", "ю е и еи ям ями ях"),
    ("(.{3,}и)е", "я ю и ем ям ями ях"),
    ("(.{3,})ыи", "ая ое ые ого ому ои ую ым ом ых ыми"),
    ("(.{3,}[гкх])ии", "ая ое ие ого ому ои ую им ом их ими"),
    ("(.{3,}[^аеиоуыьэюя])ы|(.{4,}[гкхжчшщ])и", "- а у е ом ои ов ам ами ах"),
)  # fmt: skip
_OTHER_WORDS = frozenset(
    "news https lens goods means canvas atlas alias bias series species evening herring earring inning outing morning"  # noqa: SIM905
    " ceiling wedding pudding marketing united wicked broken spoken chosen stolen threaten regimen"
    " does called calling telling eastern bereits etwas dans mais sans"
    " andreas carlos christiane daniele frances james jonas juliane lucas marcos martine nicolas".split()
)
"""Words and first names that only look like forms of "new", "http", "Luca" and so on."""
_NOT_OF_NAMES = ("ed", "ing", "ов")
"""These endings make other words of a name: "marked", "willing", "Иванов"."""
_TEH_MARBUTA, _HEH = "\u0629", "\u0647"
_ARABIC_PLURAL = "ات"
_ARABIC_OWNERS = ("ي", "ك", "ه", "ها", "نا", "كم", "هم")
_USUAL_STARTS = ("", "ال", "وال", "بال", "لل", "و")
"""The Arabic prefixes that a word's rarer forms get. All prefixes would double the size of the keyword index."""


def forms_of(word: str, *, may_be_name: bool = False) -> set[str]:
    """Return the word and its forms. What may be a name has no tenses."""
    return {word, *(each for each in _forms(word) if not (may_be_name and each.endswith(_NOT_OF_NAMES)))}


def _forms(word: str) -> set[str]:
    languages = languages_of(word)
    if not (languages and word.isalpha() and _WORD_MIN <= len(word) <= _WORD_MAX):
        return set()
    if languages == ("arabic",):
        return _arabic_forms(word)
    if not word.isascii():
        return _by_table(_RUSSIAN, word)
    forms = _by_table(_LATIN, word)
    if re.fullmatch(_DOUBLING, word) and not word.endswith(("er", "or", "en", "on")):
        forms |= {f"{word}{word[-1]}ed", f"{word}{word[-1]}ing"}
    return forms - _OTHER_WORDS


def singulars_of(word: str) -> set[str]:
    """Return the words of which this one in Latin letters looks like the plural."""
    return _by_table(_SINGULARS, word) if word.isascii() and word.isalpha() and word not in _OTHER_WORDS else set()


def _by_table(table: _Table, word: str) -> set[str]:
    matches = ((pattern.fullmatch(word), endings) for pattern, endings in _compiled(table))
    return {found[found.lastindex or 0] + ending for found, endings in matches if found for ending in endings}


@cache
def _compiled(table: _Table) -> list[tuple[re.Pattern[str], list[str]]]:
    return [(re.compile(pattern), [each.strip("-") for each in endings.split()]) for pattern, endings in table]


def _arabic_forms(word: str) -> set[str]:
    spellings = arabic_spellings(word)
    bare = min(spellings, key=lambda each: (len(each), each[-1] != word[-1]))
    is_feminine = bare.endswith((_TEH_MARBUTA, _HEH))
    stem = bare[:-1] if is_feminine else bare
    rarer = {each for each in spellings if len(each) == len(bare)}
    owned: set[str] = set()
    if len(stem) >= _WORD_MIN:
        rarer.add(stem + _ARABIC_PLURAL)
    if len(bare) > _WORD_MIN:
        owned = {stem + "ت" * is_feminine + owner for owner in _ARABIC_OWNERS}
    return {
        *(start + bare for start in arabic_starts(bare)),
        *(start + each for start in _USUAL_STARTS for each in rarer),
        *owned,
    }

"""What each character counts as in a search: case, accents, width and the script of digits are folded away.

Scripts without spaces between words have one term for each character. A word in them is searched as a phrase, which
needs no dictionary. A change of these rules needs a new `index_file.VERSION`. For speed, `put_ascii` in
its twin repeats those for ASCII; a test compares the two.

Cython twin: `search/_terms.pyx`.
"""

from __future__ import annotations

import unicodedata

from raftchat.chat.patterns import lazy_pattern

BREAK = " "
JOIN = "\b"
"""In a result of `fold`, removes the `BREAK` before it, so that the letters join the previous term."""

_IGNORED = lazy_pattern(
    "["
    r"\u0300-\u036f\u1ab0-\u1aff\u1dc0-\u1dff\u20d0-\u20ff"  # accents
    r"\u0591-\u05bd\u05bf\u05c1\u05c2\u05c7\u0640\u064b-\u065f\u0670"  # Hebrew points, Arabic vowel signs and tatweel
    r"\u093c"  # Devanagari's nukta, which many writers leave out
    r"\u00ad\u200c-\u200f\u2060\ufe00-\ufe0f\U0001f3fb-\U0001f3ff"  # soft hyphen, joiners, variants, skin tones
    "]"
)
_UNSPACED = lazy_pattern(
    "["
    r"\u0e00-\u0eff\u1000-\u109f\u1780-\u17ff"  # Thai, Lao, Burmese, Khmer
    r"\u1100-\u11ff\u2e80-\u9fff\uf900-\ufaff\U00020000-\U0003ffff"  # decomposed Korean, Japanese, Chinese
    "]"
)
_SYLLABLE_REST = lazy_pattern(r"[\u1160-\u11ff]")
"""The vowel and the last consonant of a Korean syllable."""
_LONE_JAMO = lazy_pattern(r"[\u3131-\u318e]")
"""Korean letters outside a syllable, as in the emoticon ㅠㅠ. They decompose to the same as those inside one."""
_UNDECOMPOSED = str.maketrans(
    {"ø": "o", "ł": "l", "đ": "d", "ħ": "h", "\u0131": "i", "æ": "ae", "œ": "oe"}
    | {"\u02bb": "'", "\u02bc": "'"}  # apostrophes that count as letters, in Uzbek and Ukrainian
    | {"\u06a9": "\u0643", "\u06cc": "\u064a", "\u0649": "\u064a"}  # kaf and yeh of Persian and Arabic keyboards
    | {"\u06c1": "\u0647", "\u06d5": "\u0647"}  # heh of Urdu keyboards, and in Persian's heh with a hamza
    | {"\u0901": "\u0902"}  # Hindi's candrabindu, for which most writers type the anusvara
)


def fold(character: str) -> str:
    """Return the letters that a character counts as, with `BREAK` between terms. An ignored character has none."""
    if character.isascii():  # `_terms.pyx` folds these at its import, which should not compile the patterns.
        return character.lower() if character.isalnum() else BREAK
    plain = unicodedata.normalize("NFKD", unicodedata.normalize("NFKD", character).casefold())
    folded = "".join(map(_classified, plain.translate(_UNDECOMPOSED))).replace(BREAK + JOIN, "")
    # "™" becomes "tm", which is no part of the word before it.
    stands_alone = unicodedata.category(character) == "So" or _LONE_JAMO.match(character)
    return BREAK + folded.strip(BREAK + JOIN) + BREAK if stands_alone else folded


def _classified(character: str) -> str:
    if _IGNORED.match(character):
        return ""
    category = unicodedata.category(character)
    if category in ("So", "Cn"):  # Emoji, also those that are newer than this Python.
        return BREAK + character + BREAK
    if category == "Nd":
        return str(unicodedata.decimal(character))
    if category[0] not in "LNM":
        return BREAK
    if _UNSPACED.match(character):
        return (JOIN if category[0] == "M" or _SYLLABLE_REST.match(character) else BREAK) + character + BREAK
    return character

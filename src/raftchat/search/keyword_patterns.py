"""Turns a keyword into the patterns that a text must match to notify its owner.

A word has forms and spellings unless it stands in quotation marks. A star at an end stands for more letters. Accents
matter only where leaving them out often makes another word.

This is the only place with that rule. The page gets its results in the frame `Notifications`.
"""

from __future__ import annotations

import unicodedata
from typing import NamedTuple

from raftchat.chat.conversation.emoji_names import with_emoji
from raftchat.chat.patterns import lazy_pattern
from raftchat.search._terms import words_of
from raftchat.search.inflection import forms_of, singulars_of
from raftchat.search.orthography import joined_spellings, script_spellings
from raftchat.search.variants import SPELL_UMLAUTS, kana_spellings

_INFLECTED_WORDS_MAX = 4
_UMLAUTS_MAX = 2
_JOINED_MIN_BYTES = 4
"""A keyword also matches without its signs if this much is left: `U.S.` must not ring for "us"."""
_SIGNED = lazy_pattern(r"\A[-#$.@]|[#+]\Z")
_QUOTED = lazy_pattern(r'["“”„«»「].*["“”«»」]')
_EMOJI_CODE = lazy_pattern(r"(?<!\w):[\w+'-]+:(?!\w)")
_SPELLED_UMLAUT = lazy_pattern(r"(?<=[^aeiouq][aou])e(?=[a-z]{4})")
"""The e of "Pruefung" and "Mueller". Nearer to a word's end it is seldom an umlaut: "Michael", "guests"."""
_STARRED_MIN_BYTES = 3
_ACCENTED = lazy_pattern("(?![æœ÷ı])[à-ɏḀ-ỹ]")
_OWN_LETTER = lazy_pattern("[åäöøüñ]")
"""Accented letters that their languages count as letters of their own, so writers seldom leave the mark out."""
_WORD = lazy_pattern(r"\w+")


class Pattern(NamedTuple):
    """A keyword in the form in which it is searched for."""

    words: bytes
    """The folded keyword. A space at its start or end means that a word of the text must start or end there."""
    literal: str = ""
    """What the `lowered` text must also contain. By its words alone, `C++` would match "plan C", and `får` "far"."""
    spellings: tuple[bytes, ...] = ()
    """The keyword's spellings. Each also matches with the other forms of its last word."""
    may_be_name: bool = False
    """The keyword begins with a capital."""

    @classmethod
    def exact(cls, keyword: str) -> Pattern:
        return cls(words_of(keyword), lowered(keyword) if _SIGNED.search(keyword) else "")

    @property
    def is_part(self) -> bool:
        """Whether it also matches inside longer words."""
        return not (self.words.startswith(b" ") and self.words.endswith(b" "))

    def without_literal(self) -> Pattern:
        return self._replace(literal="") if self.literal else self

    def phrases(self) -> set[bytes]:
        """Return the phrases of which a text must have one."""
        found = {self.words}
        for start, _, last in (each.decode().rstrip().rpartition(" ") for each in self.spellings):
            found.update(f"{start} {form} ".encode() for form in forms_of(last, may_be_name=self.may_be_name))
        return found


def lowered(text: str) -> str:
    """Return the text in which a `literal` is looked for."""
    return unicodedata.normalize("NFC", text).lower()


def has_misplaced_star(keyword: str) -> bool:
    """Whether a star outside quotation marks is inside the keyword, or beside too few letters to stand for more."""
    if "*" not in keyword or _QUOTED.fullmatch(keyword):
        return False
    bare = keyword.strip("*")
    return "*" in bare or len(words_of(bare).strip()) < _STARRED_MIN_BYTES


def patterns_for(keyword: str) -> list[Pattern]:
    """Return the patterns of which a text must match one. An import may have stored a keyword that has none."""
    bare = keyword.strip("*")
    if bare == keyword or has_misplaced_star(keyword):
        return _whole_words_for(keyword)
    whole = _whole_words_for(bare)
    kept = slice(int(keyword[0] == "*"), -1 if keyword[-1] == "*" else None)
    return whole + [Pattern(words[kept], each.literal) for each in whole for words in each.spellings or [each.words]]


def _whole_words_for(keyword: str) -> list[Pattern]:
    exact = Pattern.exact(keyword)
    if not exact.words.strip():
        return []
    if exact.literal:
        return [exact]
    if _QUOTED.fullmatch(keyword):
        exact = Pattern.exact(quoted := keyword[1:-1].strip())
        return [exact] if exact.literal else _with_accents(exact, lowered(quoted))
    if _EMOJI_CODE.search(typed := lowered(keyword)):
        # Programs post the code as it is, and the team's own emoji have nothing else.
        as_code, shown = Pattern(exact.words, typed), with_emoji(typed)
        return [as_code, Pattern(words_of(shown))] if shown != typed and words_of(shown).strip() else [as_code]
    # Sharing the bytes of `words` saves memory.
    spellings = tuple(exact.words if each == exact.words else each for each in sorted(_spellings_of(keyword)))
    pattern = Pattern(exact.words, "", spellings, keyword[0].isupper())
    return _with_accents(pattern, typed) if _is_other_word_without_accents(typed, pattern.may_be_name) else [pattern]


def _is_other_word_without_accents(typed: str, may_be_name: bool) -> bool:
    """Guess by length whether dropping the accents makes another word: "schon" is not `schön`, but "cafe" is `café`."""
    if _OWN_LETTER.search(typed):
        return len(typed) <= (3 if may_be_name else 5)
    return len(typed) <= 3 and not may_be_name


def _with_accents(pattern: Pattern, typed: str) -> list[Pattern]:
    """Return the pattern so that it needs the keyword's accents, and another for spellings such as "schoen"."""
    # Between words a text may have any sign, and ß may be ss.
    pieces = _WORD.findall(typed.replace("ß", " ").replace("ss", " "))
    if not (literal := max(filter(_ACCENTED.search, pieces), key=len, default="")):
        return [pattern]
    accented = pattern._replace(literal=literal, spellings=(pattern.words,) if pattern.spellings else ())
    others = tuple(each for each in pattern.spellings if each != pattern.words)
    return [accented, pattern._replace(words=others[0], spellings=others)] if others else [accented]


def _spellings_of(keyword: str) -> set[bytes]:
    typed = unicodedata.normalize("NFKC", keyword)
    words = words_of(typed)
    # Hiragana would also match across the ends of words: トマト in ちょっとまとめ.
    spellings = {words_of(each) for each in kana_spellings(typed)[:2]}
    if words.count(b" ") - 1 > _INFLECTED_WORDS_MAX:
        return spellings
    joined = (each for each in joined_spellings(typed) if len(each.strip()) >= _JOINED_MIN_BYTES)
    spellings.update([words], joined, script_spellings(typed))
    if words.isascii():
        spelled = typed.lower().translate(SPELL_UMLAUTS)
        if len(spelled) - len(typed) <= _UMLAUTS_MAX:
            spellings |= {words_of(spelled), _SPELLED_UMLAUT.sub("", words.decode()).encode()}
        start, _, last = words.decode().rstrip().rpartition(" ")
        # With a capital it may be a name: Andreas is not Andrea, and Windows is no window.
        singulars = (each for each in singulars_of(last) if typed.islower() or last != f"{each}s")
        spellings.update(f"{start} {each} ".encode() for each in singulars)
    return spellings

"""What rings for a keyword. As in a search, a word has forms and spellings unless it stands in quotation marks.

This is the only place with that rule. The page gets its results in the frame `Notifications`.
"""

from __future__ import annotations

import unicodedata
from typing import NamedTuple

from raftchat.chat.conversation.emoji_names import with_emoji
from raftchat.chat.patterns import lazy_pattern
from raftchat.search._terms import words_of
from raftchat.search.inflection import forms_of, singulars_of
from raftchat.search.variants import SPELL_UMLAUTS, kana_spellings

_INFLECTED_WORDS_MAX = 4
_UMLAUTS_MAX = 2
_SIGNED = lazy_pattern(r"\A[-#$.@]|[#+]\Z")
_QUOTED = lazy_pattern(r'["“”„«»「].*["“”«»」]')
_EMOJI_CODE = lazy_pattern(r"(?<!\w):[\w+'-]+:(?!\w)")
_SPELLED_UMLAUT = lazy_pattern(r"(?<=[^aeiouq][aou])e(?=[a-z]{4})")
"""The e of "Pruefung" and "Mueller". Nearer to a word's end it is seldom an umlaut: "Michael", "guests"."""


class Pattern(NamedTuple):
    """A keyword in the form in which it is searched for."""

    words: bytes
    literal: str = ""
    """The keyword in lower case if its signs matter, else empty. By its words alone, `C++` would match "plan C"."""
    spellings: tuple[bytes, ...] = ()
    """The phrases that count together with the forms of their last word. A pattern with a `literal` has none."""
    may_be_name: bool = False
    """The keyword begins with a capital."""

    @classmethod
    def exact(cls, keyword: str) -> Pattern:
        return cls(words_of(keyword), keyword.lower() if _SIGNED.search(keyword) else "")

    def phrases(self) -> set[bytes]:
        """Return the phrases of which a text must have one."""
        found = {self.words}
        for start, _, last in (each.decode().rstrip().rpartition(" ") for each in self.spellings):
            found.update(f"{start} {form} ".encode() for form in forms_of(last, may_be_name=self.may_be_name))
        return found


def patterns_for(keyword: str) -> list[Pattern]:
    """Return the patterns of which a text must match one. An import may have stored a keyword that has none."""
    exact = Pattern.exact(keyword)
    if not exact.words.strip():
        return []
    if exact.literal:
        return [exact]
    if _QUOTED.fullmatch(keyword):
        return [Pattern.exact(keyword[1:-1].strip())]
    if _EMOJI_CODE.search(typed := keyword.lower()):
        # Programs post the code as it is, and the team's own emoji have nothing else.
        as_code, shown = Pattern(exact.words, typed), with_emoji(typed)
        return [as_code, Pattern(words_of(shown))] if shown != typed and words_of(shown).strip() else [as_code]
    # Sharing the bytes of `words` saves memory.
    spellings = tuple(exact.words if each == exact.words else each for each in sorted(_spellings_of(keyword)))
    return [Pattern(exact.words, "", spellings, keyword[0].isupper())]


def _spellings_of(keyword: str) -> set[bytes]:
    typed = unicodedata.normalize("NFKC", keyword)
    words = words_of(typed)
    # Hiragana would also match across the ends of words: トマト in ちょっとまとめ.
    spellings = {words_of(each) for each in kana_spellings(typed)[:2]}
    if words.count(b" ") - 1 > _INFLECTED_WORDS_MAX:
        return spellings
    spellings.add(words)
    if words.isascii():
        spelled = typed.lower().translate(SPELL_UMLAUTS)
        if len(spelled) - len(typed) <= _UMLAUTS_MAX:
            spellings |= {words_of(spelled), _SPELLED_UMLAUT.sub("", words.decode()).encode()}
        start, _, last = words.decode().rstrip().rpartition(" ")
        # With a capital it may be a name: Andreas is not Andrea, and Windows is no window.
        singulars = (each for each in singulars_of(last) if typed.islower() or last != f"{each}s")
        spellings.update(f"{start} {each} ".encode() for each in singulars)
    return spellings

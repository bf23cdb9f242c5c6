"""The stems of folded words, from Snowball's stemmers. A message has no known language, so all of its script are tried.

It is not thread-safe, because the stemmers are not.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import cache

from raftchat.chat.patterns import lazy_pattern
from raftchat.search._terms import words_of

SPELLED_UMLAUT = lazy_pattern(r"(?<=[aou])(?<![aeq]u)e")
"""The e of ae, oe and ue, except in words such as "Bauer", "Steuer" and "Quelle"."""
_ACCENTED_ENDINGS = {
    "french": {"ee": "ée", "ees": "ées", "ite": "ité", "ites": "ités", "iere": "ière", "ieres": "ières"},
    "spanish": {"io": "ió", "ia": "ía", "ias": "ías", "ian": "ían"},
    "portuguese": {"acao": "ação", "acoes": "ações", "oes": "ao", "ais": "al", "veis": "vel", "ens": "em"},
    "russian": {"и": "й", "ите": "йте", "ися": "йся"},
}
"""Endings that a stemmer knows only with the accents that folding removes, and plurals that it does not know."""
_PLAIN_ENDINGS = {language: tuple(endings) for language, endings in _ACCENTED_ENDINGS.items()}
_VOWELS = frozenset("aeiouy")


def languages_of(word: str) -> tuple[str, ...]:
    """Return the stemmers' languages that are written in the word's script."""
    if word.isascii():
        return "english", "german", "spanish", "french", "portuguese"
    return ("russian",) if "\u0400" <= word < "\u0500" else ("arabic",) if "\u0600" <= word < "\u0700" else ()


def stems_of(word: str, language: str) -> set[str]:
    """Return the folded stem of each word that this folded one may stand for."""
    stem = _stemmer(language)
    if language == "arabic":
        # The stemmer would take the first letter of many nouns for a preposition. Meem is none.
        # It also leaves a part of the regular plural ending on long words.
        return {word[0] + stem("\u0645" + rest)[1:] for rest in (word[1:], word[1:].removesuffix("ات"))}
    if language == "german":
        # The stemmer would shorten "ue" to "u", and a stem must begin as its word does.
        return {stem(SPELLED_UMLAUT.sub("E", word)).lower()}
    if language == "english" and _VOWELS.isdisjoint(word):
        return {word.removesuffix("s")}  # The stemmer does not know the plurals of abbreviations, such as PDFs.
    stems = [stem(word)]
    if word.endswith(_PLAIN_ENDINGS.get(language, ())):
        endings = _ACCENTED_ENDINGS[language]
        stems += [stem(word.removesuffix(plain) + endings[plain]) for plain in endings if word.endswith(plain)]
    return {each if each.isascii() and each.islower() else words_of(each).decode().strip() for each in stems}


@cache
def _stemmer(language: str) -> Callable[[str], str]:
    import Stemmer  # Only a worker that searches needs it.

    stem: Callable[[str], str] = Stemmer.Stemmer(language, 0).stemWord
    return stem

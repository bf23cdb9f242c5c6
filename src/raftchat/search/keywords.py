"""Finds people's keywords in texts. A keyword matches as a phrase in a search does: whole words, folded (`folding.py`).

`web/text/keywords.js` has the same rules, and a test compares the two.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from functools import lru_cache
from typing import NamedTuple

from raftchat.chat.attention.preferences import KEYWORD_MAX_CHARACTERS, KEYWORDS_MAX, Choices, Preferences
from raftchat.chat.entries import Entry
from raftchat.chat.errors import Refused
from raftchat.search._phrases import Phrases
from raftchat.search._terms import words_of

_REMEMBERED_MAX = 50_000
_SIGNED = re.compile(r"\A[-#$.@]|[#+]\Z")
_cached_words_of = lru_cache(maxsize=1)(words_of)
"""`words_of` with a cache, because one message is matched for many accounts in a row."""


class Pattern(NamedTuple):
    """A keyword in the form in which it is searched for."""

    words: bytes
    literal: str
    """The keyword in lower case if its signs matter, else empty. By its words alone, `C++` would match "plan C"."""

    @classmethod
    def of(cls, keyword: str) -> Pattern:
        return cls(words_of(keyword), keyword.lower() if _SIGNED.search(keyword) else "")

    def has_signs_in(self, text: str) -> bool:
        return not self.literal or self.literal in text.lower()


def checked_keywords(keywords: Sequence[str]) -> list[str]:
    """Return the keywords, trimmed and deduplicated. Raises Refused `too_many_keywords` and `keyword_invalid`."""
    if len(keywords) > KEYWORDS_MAX:
        advice = f"Remove {len(keywords) - KEYWORDS_MAX:,} of these {len(keywords):,}."
        raise Refused("too_many_keywords", f"You can have at most {KEYWORDS_MAX} keywords. {advice}")
    distinct: dict[Pattern, str] = {}
    for keyword in (" ".join(each.split()) for each in keywords):
        if len(keyword) > KEYWORD_MAX_CHARACTERS:
            limit = f"{KEYWORD_MAX_CHARACTERS} characters"
            raise Refused("keyword_invalid", f"The keyword “{keyword[:20]}…” is longer than {limit}.")
        if not (pattern := Pattern.of(keyword)).words.strip():
            raise Refused("keyword_invalid", f"The keyword “{keyword}” has no letter, digit or emoji.")
        if "," in keyword:
            raise Refused("keyword_invalid", f"The keyword “{keyword}” has a comma. Give each keyword by itself.")
        distinct.setdefault(pattern, keyword)
    return list(distinct.values())


class KeywordIndex:
    """Everybody's keywords as patterns. It follows `preferences` only when it is asked, so posts pay nothing for it."""

    def __init__(self, preferences: Preferences) -> None:
        self.preferences = preferences
        self._revision = 0
        self._own: dict[int, tuple[Choices, dict[Pattern, int]]] = {}
        self._owners: dict[bytes, list[int]] = {}
        """The accounts that have a pattern, by the pattern's words."""
        self._literals: dict[bytes, list[str]] = {}
        """The non-empty `literal` of each account's pattern, by the pattern's words."""
        self._phrases = Phrases()
        self._searched = range(0)
        self._remembered: set[int] = set()
        """The `candidates` among the entries in `_searched`."""

    def patterns_of(self, account: int) -> dict[Pattern, int]:
        """Return an account's patterns, each with the ID above which it counts."""
        choices = self.preferences.of(account)
        known, patterns = self._own.get(account) or (None, {})
        if known is choices or not (known or choices.keywords):
            return patterns
        for words, literal in patterns:
            self._owners[words].remove(account)
            if literal:
                self._literals[words].remove(literal)
            if not self._owners[words]:
                del self._owners[words]
                self._literals.pop(words, None)
                self._phrases.discard(words)
        # An import, or a node with another version of Unicode, may have stored a keyword without words.
        patterns = {each: after for text, after in choices.keywords if (each := Pattern.of(text)).words.strip()}
        for words, literal in patterns:
            if literal:
                self._literals.setdefault(words, []).append(literal)
            self._owners.setdefault(words, []).append(account)
            self._phrases.add(words)
        self._own[account] = choices, patterns
        return patterns

    def matches(self, account: int, message_id: int, text: str) -> bool:
        """Whether a message has one of the account's keywords."""
        for pattern, after in self.patterns_of(account).items():
            if after < message_id and pattern.words in _cached_words_of(text) and pattern.has_signs_in(text):
                return True
        return False

    def catch_up(self) -> Iterator[None]:
        """Take in everybody's changes, one account at each step. Exhaust it before calling the methods below."""
        while self._revision != (revision := self.preferences.revision):
            for account in self._own.keys() | self.preferences.by_account.keys():
                self.patterns_of(account)
                yield
            self._revision = revision

    def candidates(self, entries: Iterable[Entry]) -> list[int]:
        """Return the indexes of at least those posts and edits whose own text has anybody's keyword."""
        return self._phrases.candidates(entries) if self._owners else []

    def remember(self, searched: range, candidates: list[int]) -> None:
        """Keep the `candidates` of a whole range of the log, which spares unread counts a second search."""
        if searched.start != self._searched.stop or len(self._remembered) > _REMEMBERED_MAX:
            self._searched, self._remembered = searched, set()
        self._searched = range(self._searched.start, searched.stop)
        self._remembered.update(candidates)

    def not_ruled_out(self, ids: Iterable[int]) -> list[int]:
        """Return these IDs, without those that `remember` knows to be no candidates."""
        start, stop, remembered = self._searched.start, self._searched.stop, self._remembered
        return [each for each in ids if not start <= each < stop or each in remembered]

    def owners_in(self, text: str) -> list[int]:
        """Return at least the accounts for which `matches` is true."""
        found = self._phrases.find(_cached_words_of(text)) if self._owners else ()
        return [account for words in found for account in self._owners[words]]

    def patterns_in(self, text: str) -> list[Pattern]:
        """Return everybody's patterns that a text has."""
        found = self._phrases.find(words_of(text))
        patterns = {Pattern(words, literal) for words in found for literal in ("", *self._literals.get(words, ()))}
        return [each for each in patterns if each.has_signs_in(text)]

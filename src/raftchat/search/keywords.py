"""Finds people's keywords in texts. A keyword matches as a phrase in a search does: whole words, folded (`folding.py`).

`web/text/keywords.js` has the same rules, and a test compares the two.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence, Set
from typing import NamedTuple

from raftchat.chat.attention.preferences import KEYWORD_MAX_CHARACTERS, KEYWORDS_MAX, Choices, Preferences
from raftchat.chat.entries import Entry
from raftchat.chat.errors import Refused
from raftchat.search._phrases import Phrases
from raftchat.search._terms import words_of

_REMEMBERED_MAX = 50_000
_SIGNED = re.compile(r"\A[-#$.@]|[#+]\Z")


class Pattern(NamedTuple):
    """A keyword in the form in which it is searched for."""

    words: bytes
    literal: str
    """The keyword in lower case if its signs matter, else empty. By its words alone, `C++` would match "plan C"."""

    @classmethod
    def of(cls, keyword: str) -> Pattern:
        return cls(words_of(keyword), keyword.lower() if _SIGNED.search(keyword) else "")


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
        self._signed: dict[bytes, Counter[Pattern]] = {}
        """How many accounts have each pattern with a `literal`, by that literal in UTF-8."""
        self._phrases = Phrases()
        self._literals = Phrases(by_byte=True)
        self._last: tuple[str, int, set[Pattern]] = "", 0, set()
        """The last text, the `_changes` at that time, and its patterns. One text is matched for many accounts."""
        self._changes = 0
        self._searched = range(0)
        self._remembered: set[int] = set()
        """The `candidates` among the entries in `_searched`."""

    def patterns_of(self, account: int) -> dict[Pattern, int]:
        """Return an account's patterns, each with the ID above which it counts."""
        choices = self.preferences.of(account)
        known, patterns = self._own.get(account) or (None, {})
        if known is choices or not (known or choices.keywords):
            return patterns
        self._changes += 1
        for pattern in patterns:
            self._remove(account, pattern)
        # An import, or a node with another version of Unicode, may have stored a keyword without words.
        patterns = {each: after for text, after in choices.keywords if (each := Pattern.of(text)).words.strip()}
        for pattern in patterns:
            self._add(account, pattern)
        self._own[account] = choices, patterns
        return patterns

    def _add(self, account: int, pattern: Pattern) -> None:
        self._owners.setdefault(pattern.words, []).append(account)
        self._phrases.add(pattern.words)
        if literal := pattern.literal.encode():
            self._signed.setdefault(literal, Counter())[pattern] += 1
            self._literals.add(literal)

    def _remove(self, account: int, pattern: Pattern) -> None:
        self._owners[pattern.words].remove(account)
        if not self._owners[pattern.words]:
            del self._owners[pattern.words]
            self._phrases.discard(pattern.words)
        if literal := pattern.literal.encode():
            self._signed[literal] -= Counter([pattern])
            if not self._signed[literal]:
                del self._signed[literal]
                self._literals.discard(literal)

    def matches(self, account: int, message_id: int, text: str) -> bool:
        """Whether a message has one of the account's keywords."""
        patterns = self.patterns_of(account)
        found = self.patterns_in(text) if patterns else ()
        return bool(found) and any(after < message_id and each in found for each, after in patterns.items())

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
        found = self.patterns_in(text) if self._owners else ()
        return [account for words, literal in found if not literal for account in self._owners[words]]

    def patterns_in(self, text: str) -> Set[Pattern]:
        """Return all accounts' patterns that match the text, plus a pattern without `literal` for each phrase found."""
        if self._last[:2] != (text, self._changes):
            found = self._phrases.find(words_of(text))
            patterns = {Pattern(words, "") for words in found}
            for literal in self._literals.find(text.lower().encode()) if found and self._signed else ():
                patterns.update(each for each in self._signed[literal] if each.words in found)
            self._last = text, self._changes, patterns
        return self._last[2]

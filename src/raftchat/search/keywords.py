"""Finds people's keywords in texts: folded words (`folding.py`), in the forms of `keyword_patterns.py`.

Keywords are matched when a message is read, by the leader, each worker and the page. So a message holds no trace of
them, and the fast path does not know them. A keyword counts only in later messages, which keeps a worker's findings
valid and the inbox from flooding.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence, Set

import orjson

from raftchat.chat.accounts.settings import SettingsOfPeople
from raftchat.chat.entries import Entry
from raftchat.chat.errors import Refused
from raftchat.chat.settings.declared import PersonSettings
from raftchat.chat.settings.texts import KEYWORD_MAX_CHARACTERS, KEYWORDS_MAX
from raftchat.search._phrases import Phrases
from raftchat.search._terms import words_of
from raftchat.search.keyword_patterns import Pattern, has_misplaced_star, lowered, patterns_for

_REMEMBERED_MAX = 50_000


def checked_keywords(keywords: Sequence[str]) -> tuple[str, ...]:
    """Return the keywords, trimmed and deduplicated. Raises Refused `too_many_keywords` and `keyword_invalid`."""
    if len(keywords) > KEYWORDS_MAX:
        advice = f"Remove {len(keywords) - KEYWORDS_MAX:,} of these {len(keywords):,}."
        raise Refused("too_many_keywords", f"You can have at most {{max}} keywords. {advice}", max=KEYWORDS_MAX)
    distinct: dict[tuple[tuple[bytes, str, bool], ...], str] = {}
    for keyword in (" ".join(each.split()) for each in keywords):
        if len(keyword) > KEYWORD_MAX_CHARACTERS:
            raise Refused(
                "keyword_invalid",
                "The keyword “{keyword}” is longer than {max_characters} characters.",
                cause="keyword_too_long",
                keyword=f"{keyword[:20]}…",
                max_characters=KEYWORD_MAX_CHARACTERS,
            )
        if not (patterns := patterns_for(keyword)):
            raise Refused(
                "keyword_invalid",
                "The keyword “{keyword}” has no letter, digit or emoji.",
                cause="keyword_without_letter",
                keyword=keyword,
            )
        if "," in keyword:
            raise Refused("keyword_invalid", f"The keyword “{keyword}” has a comma. Give each keyword by itself.")
        if has_misplaced_star(keyword):
            raise Refused(
                "keyword_invalid",
                "In “{keyword}”, put * at the start or the end, beside at least three letters.",
                cause="keyword_star",
                keyword=keyword,
            )
        # Spellings that ring for the same words are one keyword.
        distinct.setdefault(tuple((each.words, each.literal, bool(each.spellings)) for each in patterns), keyword)
    return tuple(distinct.values())


class KeywordIndex:
    """Everybody's keywords as patterns. It follows `settings` only when it is asked, so posts pay nothing for it."""

    def __init__(self, settings: SettingsOfPeople) -> None:
        self.settings = settings
        self._revision = 0
        self._own: dict[int, tuple[PersonSettings, dict[Pattern, int]]] = {}
        """For each account, the settings from which its patterns were made, and those patterns."""
        self._owners: dict[Pattern, list[int]] = {}
        """The accounts that have a pattern, by the pattern without its `literal`."""
        self._signed: dict[bytes, Counter[Pattern]] = {}
        """How many accounts have each pattern with a `literal`, by that literal in UTF-8."""
        self._phrases = Phrases()
        self._parts = Phrases(by_byte=True)
        self._part_count = 0
        self._literals = Phrases(by_byte=True)
        self._last: tuple[str, int, set[Pattern]] = "", 0, set()
        """The last text, the `_changes` at that time, and its patterns. One text is matched for many accounts."""
        self._changes = 0
        self._searched = range(0)
        self._remembered: set[int] = set()
        """The `candidates` among the entries in `_searched`."""

    def patterns_of(self, account: int) -> dict[Pattern, int]:
        """Return an account's patterns, each with the ID above which it counts."""
        choices = self.settings.of(account)
        known, old = self._own.get(account) or (None, {})
        if not (known or choices.keywords) or known is choices:
            return old
        self._changes += 1
        patterns: dict[Pattern, int] = {}
        for text, after in self.settings.keywords_of(account):
            for each in patterns_for(text):
                patterns[each] = min(after, patterns.get(each, after))
        for pattern in old.keys() - patterns.keys():
            self._remove(account, pattern)
        for pattern in patterns.keys() - old.keys():
            self._add(account, pattern)
        self._own[account] = choices, patterns
        return patterns

    def _add(self, account: int, pattern: Pattern) -> None:
        unsigned = pattern.without_literal()
        if unsigned not in self._owners:
            (self._parts if pattern.is_part else self._phrases).add(unsigned, unsigned.phrases())
            self._part_count += pattern.is_part
        self._owners.setdefault(unsigned, []).append(account)
        if literal := pattern.literal.encode():
            self._signed.setdefault(literal, Counter())[pattern] += 1
            self._literals.add(literal)

    def _remove(self, account: int, pattern: Pattern) -> None:
        unsigned = pattern.without_literal()
        self._owners[unsigned].remove(account)
        if not self._owners[unsigned]:
            del self._owners[unsigned]
            (self._parts if pattern.is_part else self._phrases).discard(unsigned, unsigned.phrases())
            self._part_count -= pattern.is_part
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
        while self._revision != (revision := self.settings.revision):
            for account in self._own.keys() | self.settings.by_account.keys():
                self.patterns_of(account)
                yield
            self._revision = revision

    def candidates(self, entries: Iterable[Entry]) -> list[int]:
        """Return the indexes of at least those posts and edits whose own text has anybody's keyword."""
        if not self._part_count:
            return self._phrases.candidates(entries) if self._owners else []
        entries = list(entries)
        whole = set(self._phrases.candidates(entries))
        return [each.index for each in entries if each.index in whole or self._may_have_part(each.value)]

    def _may_have_part(self, value: bytes) -> bool:
        """Search the folded text of a post or an edit, since the hashes of whole words do not show their parts."""
        try:
            text = orjson.loads(value if value.startswith(b"{") else b"{%b}" % value).get("Message", "")
        except ValueError:
            return True
        return bool(self._parts.find(words_of(str(text))))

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
        return [account for each in found if not each.literal for account in self._owners[each]]

    def patterns_in(self, text: str) -> Set[Pattern]:
        """Return all accounts' patterns that match the text, plus a pattern without `literal` for each phrase found."""
        if self._last[:2] != (text, self._changes):
            found: set[Pattern] = self._phrases.find(words := words_of(text))
            if self._part_count:
                found |= self._parts.find(words)
            for literal in self._literals.find(lowered(text).encode()) if found and self._signed else ():
                found.update([each for each in self._signed[literal] if each.without_literal() in found])
            self._last = text, self._changes, found
        return self._last[2]

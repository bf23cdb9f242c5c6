"""Orders the conversations that a searcher may read by their relevance to a query, in short steps.

1. Read the newest messages as a sample, which tells the commonest words.
2. Collect the texts that have any of the words (`passage_search.py`). The rarer words get the larger quotas.
3. Weigh each word by the number of conversations that have it, and score the conversations by what was collected.
4. Read the best of them whole, a tier at a time, and order each tier again.

Everything that goes into a score comes from live texts in readable rooms. That is why no weight is taken from the
index, whose counts include hidden rooms and deleted messages, and why nothing stops at a limit of time.

Does not know clocks or event loops. State and log may change between two steps.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Generator, Iterable, Iterator
from contextlib import AbstractContextManager
from dataclasses import replace
from itertools import batched
from typing import Any

from raftchat._log import Mapped
from raftchat.chat.state import ChatState
from raftchat.search._passages import Passage
from raftchat.search._scores import Conversations, Scorer
from raftchat.search.conversations import Conversation, ConversationReader, PostReader, RepliesOf
from raftchat.search.index_file import IndexFile, open_index
from raftchat.search.notes import note_record, notes_within
from raftchat.search.passage_search import FileSearch, PassageSearch
from raftchat.search.query import Query
from raftchat.search.ranked_words import RankedWords

QUOTA = 4_000
"""About so many short messages are collected for all words together."""
FILE_QUOTA = 30_000
"""The same for the texts of files. It is about 6 MB."""
SAMPLE = 1_000
TIER = 50
_STEP_ROOMS = 500
_RARITY = 1.5
"""The power of BM25's weight of a word."""
_ANSWERED, _REACTED, _REACTIONS_MAX = 0.1, 0.03, 5
"""What a conversation gains by having replies, and by each reaction to a message that matches."""


def _quotas(words: RankedWords, common: int, total: int) -> dict[int, int]:
    """Return the quota of each word. The `common` ones would use up any, so they get little if there are others.

    The quoted words together, and all together, have quotas of their own. So what a strict search finds is still
    collected after each of its words has used up its quota.
    """
    singles = [1 << word for word in range(len(words.words))]
    others = len(singles) - common.bit_count()
    # Most rare words use only a part of theirs.
    of_rare, of_common = total // max(2, others * 2 // 3), total // (4 if others else 1) // max(2, common.bit_count())
    together = dict.fromkeys(filter(None, (words.required, words.whole)), total // 5)
    return together | {word: of_common if word & common else of_rare for word in singles}


class Ranking:
    """Exhaust or close `steps()`, then take `found` and `next_place`. Everything raises the log's read errors."""

    def __init__(
        self,
        reader: PostReader,
        state: ChatState,
        query: Query,
        keys: Iterable[bytes],
        is_own: Callable[[bytes], bool],
        *,
        replies: RepliesOf,
        before: int,
        with_notes: bool = False,
        index_of: Callable[[Mapped], AbstractContextManager[IndexFile]] = open_index,
    ) -> None:
        """Ranks what has an ID below `before` in the rooms with these keys. `is_own`: the searcher is in it."""
        self._reader, self._state, self._query = reader, state, query
        self._keys, self._is_own, self._before = list(keys), is_own, before
        self._replies, self._with_notes = replies, with_notes
        self.words = RankedWords.of(query)
        self._floors: dict[bytes, int] = {}
        self._messages = 0
        """The live ones in the readable rooms."""
        self._index_of = index_of
        self._collected = Conversations([])
        self._quoted: dict[int, list[Passage]] = {}
        """By conversation: the passages with a quoted word that only reading all of it has found."""
        self._complete_words = 0
        """The words for which no text was passed over."""
        self._scorer = Scorer((), 0, frozenset())
        self.notes: dict[int, dict[str, Any]] = {}
        """The notes that have a word, each in the form of a message, by its ID."""
        self.newest_id = 0
        """The highest ID that counted. With a `before` above it, later pages pass over what is posted meanwhile."""
        self.found: list[tuple[int, int]] = []
        """The place in the order, and the ID, of each conversation. A place may be skipped."""
        self.next_place: int | None = None

    def steps(self, start: int, limit: int) -> Generator[None]:
        """Find the first `limit` conversations from a place on."""
        yield from self._note_rooms()
        everything = replace(self.words, filters=[], exclusions=[])
        sample = self._search(PassageSearch, Query(), everything, {0: min(SAMPLE, self._messages)})
        yield from sample.steps()
        sampled = Conversations(sample.passages)
        # One conversation of the sample stands for so many.
        scale = self._messages / max(1, len(sample.passages))
        estimates = [scale * count for count in sampled.frequencies()[: len(self.words.words)]]
        yield from self._collect(estimates)
        self.newest_id = max(sampled.newest_id, self._collected.newest_id)
        own_rooms = frozenset(filter(self._is_own, self._collected.keys))
        self._scorer = Scorer(self._weights(scale * len(sampled), estimates), sampled.newest_ms, own_rooms)
        yield
        yield from self._order(start, limit)

    def conversation(self, root: int) -> Conversation | None:
        """Return a conversation that was found, as it is now. None: it does not satisfy the query."""
        found = self._read(root)
        return found if self._satisfies(found) else None

    def shown(self, conversation: Conversation) -> list[int]:
        """Return the IDs of the messages that a result shows, the best passage first."""
        return self._conversations.shown(conversation, self._scorer)

    def _read(self, root: int) -> Conversation:
        collected = self._collected.of(root) + self._quoted.get(root, [])
        if root not in self.notes:
            return self._conversations.read(root, collected)
        is_current = self._state.notes.version(collected[0].key) == root
        return Conversation(collected[0].key, root, collected if is_current else [], 0)

    def _satisfies(self, found: Conversation) -> bool:
        is_excluded = any(each.is_excluded for each in found.passages)
        return bool(found.words) and not (is_excluded or self.words.required & ~found.words)

    def _checked(self, root: int) -> Generator[None, None, Conversation | None]:
        """Like `conversation`, but reads all messages and files if an excluded or a quoted word may be in them."""
        found = self._read(root)
        lacking = self.words.required & ~found.words
        if root in self.notes or not (lacking or self.words.exclusions):
            return found if self._satisfies(found) else None
        for passage in self._conversations.rest_of(found):
            if passage.is_excluded:
                return None
            if passage.counts and passage.words & lacking:
                lacking &= ~passage.words
                self._quoted.setdefault(root, []).append(passage)
            yield
        return self.conversation(root)

    def _note_rooms(self) -> Iterator[None]:
        for keys in batched(self._keys, _STEP_ROOMS, strict=False):
            for key in keys:
                if (room := self._state.room(key)) is not None:
                    self._floors[key] = room.floor
                    self._messages += room.count - self._state.changes.deleted_in(key)
            yield

    def _search(
        self, kind: type[PassageSearch], query: Query, words: RankedWords, quotas: dict[int, int]
    ) -> PassageSearch:
        within: dict[str, Any] = {"before": self._before, "quotas": quotas, "index_of": self._index_of}
        return kind(self._reader, self._state, query, words, self._floors, **within)

    def _collect(self, estimates: list[float]) -> Iterator[None]:
        query, words = self._query, self.words
        common = sum(1 << word for word, count in enumerate(estimates) if count > QUOTA / 2)
        messages = self._search(PassageSearch, query, words, _quotas(words, common, QUOTA))
        yield from messages.steps()
        files = self._search(FileSearch, query, words, _quotas(words, common, FILE_QUOTA))
        yield from files.steps()
        passages = messages.passages + files.passages
        if self._with_notes:
            yield from self._add_notes(messages, passages)
        self._collected = Conversations(passages)
        self._complete_words = messages.complete_words & files.complete_words
        self._conversations = ConversationReader(self._reader, self._state, self._replies, messages)
        yield

    def _add_notes(self, search: PassageSearch, passages: list[Passage]) -> Iterator[None]:
        readable, notes = set(self._keys), self._state.notes
        for one in sorted(notes_within(self._state, self._query, self._before)):
            if one.key in readable and (note := notes.get(one.key)) and note.version == one.id:
                post, record = note_record(self._state, one, note.changed_ms)
                passage = search.counter.read(record, one.id, one.id, note.changed_ms)
                if passage.counts and passage.words:
                    self.notes[one.id] = post
                    passages.append(passage)
                yield

    def _weights(self, conversations: float, estimates: list[float]) -> list[float]:
        """Return BM25's weight of each word. The sample's estimate counts for one that has used up its quota."""
        total, weights = max(conversations, len(self._collected)), []
        for word, (counted, estimate) in enumerate(zip(self._collected.frequencies(), estimates, strict=False)):
            count = counted if self._complete_words >> word & 1 else max(counted, estimate)
            rarity = math.log(1 + (total - count + 0.5) / (count + 0.5)) if count else 0.0
            weights.append(rarity**_RARITY * self.words.emphasis[word])
        return weights

    def _order(self, start: int, limit: int) -> Generator[None]:
        candidates = self._collected.ordered(self._scorer, self.words.required & self._complete_words)
        for first_place in range(start - start % TIER, len(candidates), TIER):
            tier = []
            for root in candidates[first_place : first_place + TIER]:
                if conversation := (yield from self._checked(root)):
                    tier.append((self._score(conversation), root))
                yield
            places = enumerate(sorted(tier, reverse=True), first_place)
            self.found += [(place, root) for place, (_, root) in places if place >= start]
            if len(self.found) > limit:
                self.next_place = self.found[limit][0]
                del self.found[limit:]
                return
            yield

    def _score(self, conversation: Conversation) -> float:
        matching = [each for each in conversation.passages if each.counts and each.words][:_REACTIONS_MAX]
        reactions = min(_REACTIONS_MAX, sum(map(self._conversations.reactions, matching)))
        gain = _ANSWERED * bool(conversation.replies) + _REACTED * reactions
        return self._scorer.score(conversation.passages, conversation.replies) * (1 + gain)

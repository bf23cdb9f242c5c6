"""Orders the conversations that a searcher may read by their relevance to a query, in steps of about a millisecond.

1. Collect the texts that have any of the words (`passage_search.py`).
2. Weigh each word by the number of conversations that have it, and score the conversations by what was collected.
3. Read the best of them whole, a tier at a time, and order each tier again.

Everything that goes into a score comes from live texts in readable rooms. That is why no weight is taken from the
index, whose counts include hidden rooms and deleted messages, and why nothing stops at a limit of time.

Does not know clocks or event loops. State and log may change between two steps.
"""

from __future__ import annotations

import heapq
import math
from collections.abc import Callable, Generator, Iterable, Iterator
from contextlib import AbstractContextManager
from dataclasses import replace
from functools import partial
from itertools import batched, chain
from typing import Any

from raftchat._log import Mapped
from raftchat.chat.state import ChatState
from raftchat.search._passages import Passage
from raftchat.search._scores import Scorer, by_conversation, frequencies
from raftchat.search.conversations import Conversation, ConversationReader, PostReader
from raftchat.search.index_file import IndexFile, open_index
from raftchat.search.notes import note_record, notes_within
from raftchat.search.passage_search import FileSearch, PassageSearch
from raftchat.search.query import Query
from raftchat.search.ranked_words import RankedWords

QUOTA = 12_000
"""About so many short messages are collected, in equal shares for the words."""
FILE_QUOTA = 30_000
"""The same for the texts of files. It is about 6 MB."""
SAMPLE = 1_000
"""The newest messages, which tell how many there are to a conversation, and how common the commonest words are."""
TIER = 60
_STEP_ITEMS = 2_000
_RARITY = 1.5
"""The power of BM25's weight of a word."""
_ANSWERED, _REACTED, _REACTIONS_MAX = 0.1, 0.03, 5
"""What a conversation gains by having replies, and by each reaction to a message that matches."""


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
        before: int,
        with_notes: bool = False,
        index_of: Callable[[Mapped], AbstractContextManager[IndexFile]] = open_index,
    ) -> None:
        """Ranks what has an ID below `before` in the rooms with these keys. `is_own`: the searcher is in it."""
        self._reader, self._state, self._query = reader, state, query
        self._keys, self._is_own, self._before = list(keys), is_own, before
        self._with_notes = with_notes
        self.words = RankedWords.of(query)
        self._floors: dict[bytes, int] = {}
        self._messages = 0
        shares = max(2, len(self.words.words))
        within: dict[str, Any] = {"floors": self._floors, "before": before, "index_of": index_of}
        self._search = PassageSearch(reader, state, query, self.words, quota=QUOTA // shares, **within)
        self._files = FileSearch(reader, state, query, self.words, quota=FILE_QUOTA // shares, **within)
        self._sample_of = partial(PassageSearch, reader, state, Query(), of_any_word=False, **within)
        self._conversations = ConversationReader(reader, state, self._search)
        self._collected: dict[int, list[Passage]] = {}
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
        yield from self._search.steps()
        yield from self._files.steps()
        passages = self._search.passages + self._files.passages
        if self._with_notes:
            yield from self._add_notes(passages)
        if passages:
            self._collected = by_conversation(passages)
            yield
            yield from self._weigh(passages)
            yield from self._order(start, limit)

    def conversation(self, root: int) -> Conversation | None:
        """Return a conversation that was found, as it is now. None: it does not satisfy the query."""
        collected, words = self._collected[root], self.words
        if root in self.notes:
            is_current = self._state.notes.version(collected[0].key) == root
            found = Conversation(collected[0].key, root, collected if is_current else [], 0)
        else:
            found = self._conversations.read(root, collected)
        is_refused = words.required & ~found.words or any(each.is_excluded for each in found.passages)
        return found if found.words and not is_refused else None

    def shown(self, conversation: Conversation) -> list[int]:
        """Return the IDs of the messages that a result shows, the best passage first."""
        return self._conversations.shown(conversation, self._scorer)

    @property
    def _complete_words(self) -> int:
        return self._search.complete_words & self._files.complete_words

    def _note_rooms(self) -> Iterator[None]:
        for keys in batched(self._keys, _STEP_ITEMS, strict=False):
            for key in keys:
                if (room := self._state.room(key)) is not None:
                    self._floors[key] = room.floor
                    self._messages += room.count - self._state.changes.deleted_in(key)
            yield

    def _add_notes(self, passages: list[Passage]) -> Iterator[None]:
        readable, notes = set(self._keys), self._state.notes
        for one in sorted(notes_within(self._state, self._query, self._before)):
            if one.key in readable and (note := notes.get(one.key)) and note.version == one.id:
                post, record = note_record(self._state, one, note.changed_ms)
                passage = self._search.counter.read(record, one.id, one.id, note.changed_ms)
                if passage.counts and passage.words:
                    self.notes[one.id] = post
                    passages.append(passage)
                yield

    def _weigh(self, passages: list[Passage]) -> Iterator[None]:
        everything = replace(self.words, filters=[], exclusions=[])
        sample = self._sample_of(everything, quota=min(SAMPLE, self._messages))
        yield from sample.steps()
        self.newest_id = max(each.id for each in chain(passages, sample.passages))
        newest_ms = max((each.time_ms for each in sample.passages), default=0)
        own_rooms = frozenset(filter(self._is_own, {each.key for each in passages}))
        self._scorer = Scorer(self._weights(sample.passages), newest_ms, own_rooms)

    def _weights(self, sample: list[Passage]) -> list[float]:
        """Return BM25's weight of each word. For one that has used up its quota, the sample estimates the count."""
        sampled = by_conversation(sample)
        total = max(len(self._collected), self._messages * len(sampled) / max(1, len(sample)))
        counts, complete = frequencies(self._collected), self._complete_words
        estimates = [total * count / max(1, len(sampled)) for count in frequencies(sampled)]
        weights = []
        for word in range(len(self.words.words)):
            count = counts[word] if complete >> word & 1 else max(counts[word], estimates[word])
            weights.append(math.log(1 + (total - count + 0.5) / (count + 0.5)) ** _RARITY if count else 0.0)
        return weights

    def _order(self, start: int, limit: int) -> Iterator[None]:
        required, candidates = self.words.required & self._complete_words, []
        for some in batched(self._collected.items(), _STEP_ITEMS, strict=False):
            candidates += self._scorer.candidates(some, required)
            yield
        heapq.heapify(candidates)
        for first_place in range(0, len(candidates), TIER):
            roots = [-heapq.heappop(candidates)[1] for _ in range(min(TIER, len(candidates)))]
            tier = []
            for root in roots if start < first_place + TIER else ():
                if conversation := self.conversation(root):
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

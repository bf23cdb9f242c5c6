"""Orders the conversations that a searcher may read by their relevance to a query, in short steps.

1. Read the newest messages as a sample, which tells the commonest words.
2. Collect the newest texts of each word (`passage_search.py`), with larger quotas for the rarer words. Also collect the
   conversations of all history in which the most words come together (`combinations.py`).
3. Weigh each word by the number of conversations that have it, and score the conversations by what was collected.
4. Read the best of them whole, a tier at a time, and order each tier again.
5. If a page reaches the end of these, and a word has used up its quota, go on with what larger quotas add.

Everything that goes into a score comes from live texts in readable rooms. That is why no weight is taken from the
index, whose counts include hidden rooms and deleted messages, and why nothing stops at a limit of time.

Does not know clocks or event loops. State and log may change between two steps.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Generator, Iterable, Iterator
from contextlib import AbstractContextManager
from dataclasses import replace
from itertools import batched, repeat
from typing import Any

from raftchat._log import Mapped
from raftchat.chat.state import ChatState
from raftchat.search._passages import Passage
from raftchat.search._runs import sorted_keys
from raftchat.search._scores import Conversations, Scorer
from raftchat.search._terms import field_term
from raftchat.search.conversations import Conversation, ConversationReader, PostReader, RepliesOf
from raftchat.search.index_file import IndexFile, open_index
from raftchat.search.notes import note_record, notes_within
from raftchat.search.passage_search import FileSearch, MessageSearch, PassageSearch, Source
from raftchat.search.query import Query
from raftchat.search.ranked_words import PLAIN_WORDS_MAX, RankedWords

QUOTA = 1_000
"""About how many short messages the quotas of a query's words add up to. A long message counts as several."""
WIDTHS = 1, 4, 16
"""Each round of collecting multiplies the quotas by one of these. The last bounds the memory and the results."""
FILE_QUOTA = 30_000
"""The quota for the texts of files, which is about 6 MB, or 300 short files."""
SAMPLE = 500
"""How many of the newest short messages are read to estimate how common each word is."""
_LONG_WORDS = 16
"""A query with more words gets a larger sample and larger quotas, or each word would have too small a share."""
TIER = 50
"""How many conversations at a time are read whole, and ordered among themselves."""
COMBINED_MAX = 8
"""At most this many unquoted words are used to find combinations, because each is looked up in the whole index."""
_FILLER_SHARE, _TELLING_MIN = 0.03, 4
"""Combinations leave out a word in over `_FILLER_SHARE` of the conversations, if `_TELLING_MIN` rarer words remain."""
_STEP_ROOMS, _STEP_MESSAGES = 500, 10_000
_RARITY = 1.5
"""BM25's weight of a word is raised to this power, which favours rare words."""
_ANSWERED, _REACTED, _REACTIONS_MAX = 0.1, 0.03, 5
"""The share that a conversation's score gains by having replies, and by each reaction to a matching message."""


def _quotas(is_common: list[bool], total: int, together: Iterable[int]) -> dict[int, int]:
    """Divide a quota among a query's words, and among the sets of words that are also collected `together`.

    The common words would use up any quota, so they get little if there are others.
    """
    others = is_common.count(False)
    # Most rare words use only a part of their quota, so the quotas may add up to more than the total.
    of_rare, of_common = total // max(2, others * 2 // 3), total // (4 if others else 1) // max(2, sum(is_common))
    singles = {1 << word: of_common if each else of_rare for word, each in enumerate(is_common)}
    return dict.fromkeys(filter(None, together), total // 5) | singles


def _rarity(count: float, total: float) -> float:
    """Return the weight of a word that `count` of `total` conversations have."""
    return float(math.log(1 + (total - count + 0.5) / (count + 0.5)) ** _RARITY)


def _combined(words: RankedWords, counts: list[int], total: int) -> dict[int, int]:
    """Choose the words whose combinations are looked for, from their counts in a sample of `total` conversations.

    Return a rough weight for each, by its place in the query.
    """
    weights = [1 + round(100 * _rarity(*each) * factor) for *each, factor in zip(counts, repeat(total), words.emphasis)]
    plain = [word for word in range(len(weights)) if not words.required >> word & 1]
    # Of the words that the sample lacks, the longer ones are probably rarer.
    plain.sort(key=lambda word: (-weights[word], -len(words.words[word].patterns[0])))
    chosen = [word for word in plain if counts[word] <= _FILLER_SHARE * total][:COMBINED_MAX]
    if len(chosen) < _TELLING_MIN:
        chosen = plain[:_TELLING_MIN]
    return {word: weight for word, weight in enumerate(weights) if word in chosen or words.required >> word & 1}


class Ranking:
    """One page of a search by relevance. Exhaust or close `steps()`, then take `found` and `next_place`.

    Everything raises the log's read errors.
    """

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
        """Ranks the messages with an ID below `before` in the rooms with these keys.

        `is_own` tells by a room's key whether the searcher is a member of it.
        """
        self._reader, self._state, self._query = reader, state, query
        self._keys, self._is_own = list(keys), is_own
        # All rounds must see the same posts, or the next page would count its places differently.
        self._before = min(before, state.applied_index + 1)
        self._replies, self._with_notes = replies, with_notes
        self.words = RankedWords.of(query)
        self._length = max(1, min(len(self.words.words), PLAIN_WORDS_MAX) / _LONG_WORDS)
        """How many times longer than `_LONG_WORDS` the query is. It is at least 1."""
        self._messages = 0
        """The number of live messages below `before` in the readable rooms."""
        self._index_of = index_of
        self._passages: dict[int, Passage] = {}
        """The passages that all rounds have collected, by their log index."""
        self._collected = Conversations([])
        self._quoted: dict[int, list[Passage]] = {}
        """The passages with a quoted word that only `_checked` has found, by their conversation's first ID."""
        self._complete_words = 0
        """The words whose texts were all collected, because they did not use up their quotas."""
        self._scorer = Scorer((), 0, frozenset())
        self.notes: dict[int, dict[str, Any]] = {}
        """The rooms' notes that have a word of the query, each in the form of a message, by its ID."""
        self.newest_id = 0
        """The highest ID that was collected. With a `before` just above it, later pages ignore newer posts."""
        self.found: list[tuple[int, int]] = []
        """The page's conversations, each as its place in the whole order and its first ID. Places may have gaps."""
        self.next_place: int | None = None
        """The place at which the next page starts, or None if this is the last."""

    def steps(self, start: int, limit: int) -> Generator[None]:
        """Find up to `limit` conversations, from the place `start` of the order on."""
        source = yield from self._readable()
        everything = replace(self.words, filters=[], exclusions=[])
        sample = PassageSearch(source, Query(), everything, {0: min(round(SAMPLE * self._length), self._messages)})
        yield from sample.steps()
        sampled = Conversations(sample.passages)
        # How many conversations of all history each one in the sample stands for.
        scale = self._messages / max(1, len(sample.passages))
        counts = sampled.frequencies()[: len(self.words.words)]
        estimates = [scale * count for count in counts]
        combined, earlier = _combined(self.words, counts, len(sampled)), set[int]()
        for width in WIDTHS:
            yield from self._collect(source, estimates, combined, width)
            self.newest_id = max(sampled.newest_id, self._collected.newest_id)
            own_rooms = frozenset(filter(self._is_own, self._collected.keys))
            self._scorer = Scorer(self._weights(scale * len(sampled), estimates), sampled.newest_ms, own_rooms)
            yield
            ordered = self._collected.ordered(self._scorer, self.words.required & self._complete_words)
            added = [root for root in ordered if root not in earlier]
            yield from self._order(added, len(earlier), start, limit)
            if self.next_place is not None or self._complete_words.bit_count() == len(self.words.words):
                return
            earlier.update(added)

    def conversation(self, root: int) -> Conversation | None:
        """Read a found conversation again by its first message. Return None if it no longer satisfies the query."""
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
        """Read a conversation, with all its messages and files if an excluded or a quoted word may be in them.

        Return None if it does not satisfy the query.
        """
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

    def _readable(self) -> Generator[None, None, Source]:
        """Count the messages of the readable rooms, and return what the searches look through."""
        floors, terms = {}, []
        for keys in batched(self._keys, _STEP_ROOMS, strict=False):
            for key in keys:
                if (room := self._state.room(key)) is not None:
                    floors[key] = room.floor
                    self._messages += room.count - self._state.changes.deleted_in(key)
                    if room.last_id >= self._before:
                        yield from self._leave_out(key, max(room.floor, self._before), room.last_id)
            yield
        for keys in batched(floors if len(floors) < len(self._state.rooms) else (), _STEP_ROOMS, strict=False):
            terms += [field_term(b":r", key, folds=True)[1:-1] for key in keys]
            yield
        room_terms = sorted_keys(terms) if terms or not floors else None
        return Source(self._reader, self._state, self._index_of, self._before, floors, room_terms)

    def _leave_out(self, key: bytes, first_id: int, last_id: int) -> Iterator[None]:
        """Take a room's live messages in a range out of the count, so that posts between two pages change no weight."""
        while ids := self._reader.above(key, first_id - 1, _STEP_MESSAGES, last_id):
            self._messages -= len(ids) - len(self._state.changes.deleted_between(key, ids[0], ids[-1]))
            first_id = ids[-1] + 1
            yield

    def _collect(self, source: Source, estimates: list[float], combined: dict[int, int], width: int) -> Iterator[None]:
        query, words, quota = self._query, self.words, round(QUOTA * self._length**2)
        is_common = [count > quota / 2 for count in estimates]
        messages = MessageSearch(source, query, words, _quotas(is_common, width * quota, [words.required]), combined)
        yield from messages.steps()
        # Files are too long to be read for combinations. Those that a strict search finds get a quota instead.
        files = FileSearch(source, query, words, _quotas(is_common, width * FILE_QUOTA, [words.required, words.whole]))
        yield from files.steps()
        passages = messages.passages + files.passages
        if self._with_notes:
            yield from self._add_notes(messages, passages)
        self._passages |= {passage.entry: passage for passage in passages}
        self._collected = Conversations(list(self._passages.values()))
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
        """Return the weight of each word, from its count, or from the sample's estimate if it has used up its quota."""
        total, weights = max(conversations, len(self._collected)), []
        for word, (counted, estimate) in enumerate(zip(self._collected.frequencies(), estimates, strict=False)):
            count = counted if self._complete_words >> word & 1 else max(counted, estimate)
            weights.append(_rarity(count, total) * self.words.emphasis[word] if count else 0.0)
        return weights

    def _order(self, candidates: list[int], first_place: int, start: int, limit: int) -> Generator[None]:
        """Fill the page from the place `start` on. The first of these `candidates` has the place `first_place`."""
        for at in range(max(0, start - first_place) // TIER * TIER, len(candidates), TIER):
            tier = []
            for root in candidates[at : at + TIER]:
                if conversation := (yield from self._checked(root)):
                    tier.append((self._score(conversation), root))
                yield
            places = enumerate(sorted(tier, reverse=True), first_place + at)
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

"""Reads a conversation as it is now, and chooses the messages that a result shows of it.

A conversation is a thread with its first message, or a message without replies.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Protocol

from raftchat.chat.entries import Entry
from raftchat.chat.state import ChatState
from raftchat.search._passages import Passage
from raftchat.search._scores import Scorer, words_in
from raftchat.search.index_file import Reader
from raftchat.search.passage_search import PassageSearch

SHOWN_MAX = 3
_REPLIES_READ_MAX = 50
"""Of a longer thread, only the first replies are read, and those that were collected."""
_BYTES_READ_MAX = 64 * 1024
_ANSWER_MIN_WORDS = 4
"""A shorter reply, such as "same here", is rarely an answer."""


class PostReader(Reader, Protocol):
    def posts(self, key: bytes, ids: Sequence[int]) -> Sequence[Entry]: ...


@dataclass(frozen=True, slots=True)
class Conversation:
    key: bytes
    root: int
    """The ID of its first message, which may be gone."""
    passages: list[Passage]
    replies: int

    @property
    def words(self) -> int:
        return words_in(self.passages)


class ConversationReader:
    def __init__(self, reader: PostReader, state: ChatState, search: PassageSearch) -> None:
        """`search` counts the words, and applies the filters."""
        self._reader = reader
        self._state = state
        self._search = search

    def read(self, root: int, collected: list[Passage]) -> Conversation:
        """Complete what was collected of a conversation, and replace what has changed since. Raises read errors."""
        state, key = self._state, collected[0].key
        if (room := state.room(key)) is None:
            return Conversation(key, root, [], 0)
        replies = state.conversation.replies(key, root) if root >= room.floor else ()
        wanted = {root, *replies[:_REPLIES_READ_MAX], *(each.id for each in collected)}
        versions = {id: id for id in sorted(wanted) if id >= room.floor}
        for id, (entry, is_deleted) in state.changes.rows_among(key, list(versions)).items():
            versions[id] = entry
            if is_deleted:
                del versions[id]
        files = [
            each for each in collected if each.is_file and each.id in versions and state.files.texts.at(each.entry)
        ]
        passages = [each for each in collected if versions.get(each.id) == each.entry]
        for each in passages:
            del versions[each.id]
        if versions:
            passages += self._passages(key, versions)
        return Conversation(key, root, passages + files, len(replies))

    def _passages(self, key: bytes, versions: dict[int, int]) -> Iterator[Passage]:
        """Read messages, given as their IDs and the entries with their texts, up to a limit of size."""
        posts = {each.index: each for each in self._reader.posts(key, [id for id in versions if versions[id] == id])}
        left_bytes = _BYTES_READ_MAX
        for id, version in versions.items():
            for entry in (posts[id],) if id in posts else self._reader.entries(version, version):
                left_bytes -= len(entry.value)
                yield self._search.read(id, entry)
            if left_bytes <= 0:
                return

    def reactions(self, passage: Passage) -> int:
        return self._state.conversation.count_reactions(passage.key, passage.id)

    def shown(self, conversation: Conversation, scorer: Scorer) -> list[int]:
        """Return the IDs of the messages to show, the best passage first.

        The others are the first message, those that add words, and the likely answer if no reply is among them.
        """
        counting = [each for each in conversation.passages if each.counts]
        counting.sort(key=lambda each: (-scorer.weight_of(each.words), -scorer.score([each], 0), each.id))
        first = next((each for each in conversation.passages if each.id == conversation.root), None)
        shown = {each.id: None for each in (counting[0], first) if each}
        while len(shown) < SHOWN_MAX:
            lacking = ~words_in([each for each in counting if each.id in shown])
            adding = max(counting, key=lambda each: scorer.weight_of(each.words & lacking))
            if not adding.words & lacking:
                break
            shown[adding.id] = None
        replies = [each for each in conversation.passages if each.id != conversation.root]
        if replies and list(shown) == [conversation.root]:
            shown[max(replies, key=lambda each: self._as_answer(each, first)).id] = None
        return list(shown)

    def _as_answer(self, reply: Passage, question: Passage | None) -> tuple[int, ...]:
        """Return a key by which the likeliest answer is the greatest."""
        is_by_other = question is None or reply.author != question.author
        return self.reactions(reply), is_by_other, reply.length >= _ANSWER_MIN_WORDS, -reply.id

"""Reads a conversation as it is now, and chooses the messages that a result shows of it.

A conversation is a thread with its first message, or a message without replies.
"""

from __future__ import annotations

from collections.abc import Callable, Container, Iterator, Sequence
from dataclasses import dataclass
from itertools import batched, chain
from typing import Protocol

from raftchat.chat.entries import Entry
from raftchat.chat.state import ChatState
from raftchat.search._passages import Passage
from raftchat.search._scores import Scorer, words_in
from raftchat.search.index_file import Reader
from raftchat.search.passage_search import PassageSearch

SHOWN_MAX = 3
_REPLIES_READ_MAX = 50
"""How many of a thread's first replies are scored, besides those that the search has collected."""
_WORDS_READ_MAX = 10_000
_ANSWER_MIN_WORDS = 4
"""A shorter reply, such as "same here", is rarely an answer."""


type RepliesOf = Callable[[bytes, int], Sequence[int]]
"""Returns the IDs of a thread's live replies, ascending, by its room's key and its first message."""


class PostReader(Reader, Protocol):
    def posts(self, key: bytes, ids: Sequence[int]) -> Sequence[Entry]: ...
    def above(self, key: bytes, index: int, limit: int, last_index: int) -> Sequence[int]: ...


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
    """Reads the conversations of one ranking. Everything raises the log's read errors."""

    def __init__(self, reader: PostReader, state: ChatState, replies: RepliesOf, search: PassageSearch) -> None:
        """`search` counts the words, and applies the filters."""
        self._reader = reader
        self._state = state
        self._replies = replies
        self._search = search

    def read(self, root: int, collected: list[Passage]) -> Conversation:
        """Return a conversation with its first message, its first replies and the passages that the search `collected`.

        A collected message that has since been edited is read again, and one that is gone is left out.
        """
        key, texts = collected[0].key, self._state.files.texts
        replies = self._replies(key, root)
        versions = self._versions(key, sorted({root, *replies[:_REPLIES_READ_MAX], *(each.id for each in collected)}))
        files = [each for each in collected if each.is_file and each.id in versions and texts.at(each.entry)]
        passages = [each for each in collected if versions.get(each.id) == each.entry]
        for each in passages:
            del versions[each.id]
        left = _WORDS_READ_MAX
        for passage in self._messages(key, versions) if versions else ():
            passages.append(passage)
            if (left := left - passage.length) <= 0:
                break
        return Conversation(key, root, passages + files, len(replies))

    def rest_of(self, conversation: Conversation) -> Iterator[Passage]:
        """Yield a conversation's messages and files that `read` has left out. The state may change between yields."""
        key, known = conversation.key, {each.entry: each for each in conversation.passages}
        ids = [conversation.root, *self._replies(key, conversation.root)]
        for some in batched(ids, _REPLIES_READ_MAX, strict=False):
            versions = self._versions(key, some)
            unread = {id: version for id, version in versions.items() if version not in known}
            for message in chain(filter(None, map(known.get, versions.values())), self._messages(key, unread)):
                if message.id in unread:
                    yield message
                yield from self._files(message, known)

    def _versions(self, key: bytes, ids: Sequence[int]) -> dict[int, int]:
        """Map each live message among these ascending IDs to the entry that holds its present text."""
        room = self._state.room(key)
        versions = {id: id for id in ids if room is not None and id >= room.floor}
        for id, (entry, is_deleted) in self._state.changes.rows_among(key, list(versions)).items():
            versions[id] = entry
            if is_deleted:
                del versions[id]
        return versions

    def _messages(self, key: bytes, versions: dict[int, int]) -> Iterator[Passage]:
        posts = {each.index: each for each in self._reader.posts(key, [id for id in versions if versions[id] == id])}
        for id, version in versions.items():
            for entry in (posts[id],) if id in posts else self._reader.entries(version, version):
                yield self._search.read(id, entry)

    def _files(self, message: Passage, known: Container[int]) -> Iterator[Passage]:
        for text in self._state.files.texts.of_message(message.id):
            for entry in () if text.entry in known else self._reader.entries(text.entry, text.entry):
                file = self._search.read(message.id, entry)
                file.counts = message.counts
                yield file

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
        """Return a reply's sort key, which is the greatest for the likeliest answer to the question."""
        is_by_other = question is None or reply.author != question.author
        return self.reactions(reply), is_by_other, reply.length >= _ANSWER_MIN_WORDS, -reply.id

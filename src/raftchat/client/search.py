"""The client's calls that list messages of all rooms: search results, mentions and saved messages."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, Literal

from raftchat.client.generated.calls import PlainCalls
from raftchat.client.json_values import only_given
from raftchat.client.lazy import answers
from raftchat.client.paging import Pages, paged


@dataclass(frozen=True, slots=True)
class FoundInFile:
    """A file of a message that has words of the query inside."""

    hash: str
    name: str
    passage: str
    marks: tuple[slice, ...]
    """The parts of the passage that matched: `passage[mark]`."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> FoundInFile:
        return cls(value["Hash"], value["Name"], value["Passage"], tuple(slice(*mark) for mark in value["Marks"]))


@dataclass(frozen=True, slots=True)
class FoundConversation:
    """The thread of a result, or its message if that has no replies."""

    id: int
    """The ID of the conversation's first message."""
    replies: int
    posts: tuple[Found, ...]
    """Up to three, oldest first: the first message, and those that match best or its likely answer."""


@dataclass(frozen=True, slots=True)
class Found:
    room: str
    message: answers.Message
    marks: tuple[slice, ...]
    """The parts of the text that matched: `message.text[mark]`."""
    corrections: Mapping[str, str] = field(default_factory=dict, hash=False)
    """In a fuzzy search: each word of the query that matched as a typo, and the message's word."""
    is_note: bool = False
    """It is the room's note. `message` has its text, its last editor, and its version as the ID."""
    conversation: FoundConversation | None = None
    """In a search by relevance: the thread around `message`, which is its best match."""
    lacks: tuple[str, ...] = ()
    """In a search by relevance: the plain words of the query that the conversation does not have."""
    in_files: tuple[FoundInFile, ...] = ()
    """In a search: the files of `message` whose text matched."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Found:
        marks = tuple(slice(*mark) for mark in value["Marks"])
        message = answers.Message.from_json(value["Post"])
        room, conversation = value["RoomName"], None
        if thread := value.get("Conversation"):
            posts = tuple(cls.from_json({"RoomName": room, **each}) for each in thread["Posts"])
            conversation = FoundConversation(thread["ID"], thread["Replies"], posts)
        corrections, is_note, lacks = value.get("Corrections", {}), value.get("IsNote", False), value.get("Lacks", ())
        in_files = tuple(map(FoundInFile.from_json, value.get("InFiles", ())))
        return cls(room, message, marks, corrections, is_note, conversation, tuple(lacks), in_files)


class SearchCalls(PlainCalls):
    @paged
    def search(
        self,
        query: str,
        *,
        before: int | None = None,
        utc_offset_minutes: int | None = None,
        time_zone: str | None = None,
        oldest_first: bool = False,
        by_relevance: bool = False,
        match: Literal["exact", "similar", "fuzzy"] | None = None,
        notes: bool = False,
    ) -> Pages[Found]:
        """The messages that match, newest first, such as `'deploy* -staging from:zoe'`. `before`: only lower IDs.

        Dates are days in `time_zone`, such as "Europe/Berlin". A node that does not know it uses the offset.
        Without both, they are days in the account's time zone.
        `oldest_first` turns the order around. `match="similar"` also finds other forms of the words and compounds with
        them, and `"fuzzy"` also allows a typo in each word.
        `by_relevance` gives one result for each conversation, the best first, also if it lacks some words. It matches
        similar words unless `match` says otherwise.
        `notes` also searches the notes of rooms.
        """
        if oldest_first and by_relevance:
            raise ValueError("give oldest_first or by_relevance, not both")
        params = {"q": query, "utc_offset": utc_offset_minutes, "time_zone": time_zone, "match": match}
        if notes:
            params["notes"] = "true"
        if oldest_first or by_relevance:
            params["order"] = "oldest" if oldest_first else "relevance"
        return self._found("/search", params, before)

    @paged
    def mentions(self, *, before: int | None = None) -> Pages[Found]:
        """The messages that mention your account, newest first."""
        return self._found("/me/mentions", {}, before)

    @paged
    def saved(self, *, before: int | None = None) -> Pages[Found]:
        """The messages that your account has saved, newest first."""
        return self._found("/me/saved", {}, before)

    async def _found(self, path: str, params: Mapping[str, Any], before: int | None) -> Pages[Found]:
        async for page in self._pages(path, only_given({**params, "before": before})):
            yield map(Found.from_json, page)

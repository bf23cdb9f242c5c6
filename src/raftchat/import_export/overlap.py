"""Finds the messages that several exports share, where no ID tells.

Mattermost's exports have no IDs, and raft-chat gives new ones at each import. Exports of one Slack workspace do not
need this: they are read as one.
"""

from __future__ import annotations

import re
from collections import defaultdict, deque
from collections.abc import Callable, Hashable, Iterable, Iterator
from itertools import groupby

from raftchat.import_export.model import MISSING_FILE, Message

Copies = list[tuple[int, Message]]
"""One message as several exports have it, each with the number of its export. The best copy comes first."""

_COMPARED_CHARACTERS = 1000
"""An earlier import may have split a long message."""
_LINK = re.compile(r"https?://\S+|`?[#~]\S+")
"""Links are not compared, because an earlier import may have rewritten them."""


def distinct(messages: Iterable[tuple[int, Message]], place: Callable[[int, Message], Hashable]) -> Iterator[Copies]:
    """Messages come and go in order of time. `place` is equal for those of one author in one new room.

    Copies have the same time and place, and the same text unless one was edited. One export has no copies of its own.
    """
    for _, same_time in groupby(messages, key=lambda found: found[1].time_ms):
        found: list[Copies] = []
        for source, own in groupby(sorted(same_time, key=lambda found: found[0]), key=lambda found: found[0]):
            found += _unmatched(found, source, [message for _, message in own], place)
        yield from (sorted(copies, key=_worth, reverse=True) for copies in found)


def _unmatched(
    known: list[Copies], source: int, own: list[Message], place: Callable[[int, Message], Hashable]
) -> list[Copies]:
    """Add each of `own` to the message that it is a copy of. Returns the others."""
    by_text: dict[Hashable, deque[Copies]] = defaultdict(deque)
    for copies in known:
        for words in {_words(message) for _, message in copies}:
            by_text[place(*copies[0]), words].append(copies)
    rest = []
    for message in own:
        fitting = by_text.get((place(source, message), _words(message))) if known else None
        while fitting and fitting[0][-1][0] == source:
            fitting.popleft()
        if fitting:
            fitting.popleft().append((source, message))
        else:
            rest.append(message)
    by_place: dict[Hashable, deque[Copies]] = defaultdict(deque)
    for copies in known:
        if copies[-1][0] != source:
            by_place[place(*copies[0])].append(copies)
    new = []
    for message in rest:
        fitting = by_place.get(place(source, message)) if known else None
        if fitting and _is_edit(message, fitting[0][0][1]):
            fitting.popleft().append((source, message))
        else:
            new.append([(source, message)])
    return new


def _is_edit(one: Message, other: Message) -> bool:
    # `place` does not tell programs apart, because their names depend on what the export knew.
    return one.edited_ms != other.edited_ms and (one.hook is None or one.user == other.user)


def _words(message: Message) -> str:
    return _LINK.sub("#", message.text.partition(MISSING_FILE)[0]).strip()[:_COMPARED_CHARACTERS]


def _worth(copy: tuple[int, Message]) -> tuple[int, int, int]:
    """The shorter text wins a tie: if it is the first piece of a long message, the other pieces follow it."""
    message = copy[1]
    return message.edited_ms, sum("Hash" in file for file in message.files), -len(message.text)

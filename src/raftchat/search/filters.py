"""Applies the filters of a search that need the chat state, such as `is:pinned`. A message's record does not tell them.

Does not know who may read which room.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from itertools import product, repeat
from typing import NamedTuple

from raftchat.chat.conversation.commands import is_emoji
from raftchat.chat.conversation.emoji_names import emoji_of
from raftchat.chat.state import ChatState
from raftchat.chat.team.emoji import name_in

_WITHOUT_SELECTOR = {0xFE0F: None}
_WITHOUT_TONE = _WITHOUT_SELECTOR | dict.fromkeys(range(0x1F3FB, 0x1F400))

type Messages = Iterator[tuple[int, bytes]]
"""Yields message IDs, each with the key of its room."""


class Scope(NamedTuple):
    """Which rooms and IDs a condition's `lists` cover, and in which order. Lists may include messages that fail it."""

    state: ChatState
    is_wanted: Callable[[bytes], bool]
    """Tells by a room's key whether its messages are listed."""
    ids: range
    newest_first: bool

    def by_room(self, keys: Iterable[bytes], ids_in: Callable[[bytes], Iterable[int]]) -> Iterator[Messages]:
        return (zip(ids_in(key), repeat(key)) for key in list(keys) if self.is_wanted(key))


@dataclass(frozen=True, slots=True)
class Assigned:
    """The message is an open or done task of one of these accounts."""

    accounts: frozenset[int]

    def holds(self, state: ChatState, key: bytes, id: int) -> bool:
        return (task := state.tasks.rows.get(key, id)) is not None and task.assignee in self.accounts

    def lists(self, scope: Scope) -> Iterator[Messages]:
        for account, is_done in product(self.accounts, (False, True)):
            rows = scope.state.tasks.rows.assigned_to(account, scope.ids, is_done=is_done, reverse=scope.newest_first)
            yield ((id, key) for id, key in rows if scope.is_wanted(key))


@dataclass(frozen=True, slots=True)
class Pinned:
    """The message is pinned in its room."""

    def holds(self, state: ChatState, key: bytes, id: int) -> bool:
        return state.conversation.is_pinned(key, id)

    def lists(self, scope: Scope) -> Iterator[Messages]:
        conversation, step = scope.state.conversation, -1 if scope.newest_first else 1
        return scope.by_room(
            conversation.rooms, lambda key: filter(scope.ids.__contains__, conversation.pins(key)[::step])
        )


@dataclass(frozen=True, slots=True)
class IsTask:
    """The message is a done task, or an open one."""

    is_done: bool

    def holds(self, state: ChatState, key: bytes, id: int) -> bool:
        return (task := state.tasks.rows.get(key, id)) is not None and task.is_done == self.is_done

    def lists(self, scope: Scope) -> Iterator[Messages]:
        tasks = scope.state.tasks
        return scope.by_room(
            tasks.rooms, lambda key: tasks.rows.within(key, scope.ids, is_done=self.is_done, reverse=scope.newest_first)
        )


@dataclass(frozen=True, slots=True)
class HasReaction:
    """Somebody has reacted to the message with one of these emoji."""

    emoji: frozenset[str]

    def holds(self, state: ChatState, key: bytes, id: int) -> bool:
        # A deleted account's reactions are hidden before their rows go.
        return any(map(state.accounts.by_id.__contains__, state.conversation.reactors(key, id, self.emoji)))

    def lists(self, scope: Scope) -> Iterator[Messages]:
        conversation = scope.state.conversation
        return scope.by_room(
            conversation.rooms,
            lambda key: conversation.maybe_with_reaction(key, self.emoji, scope.ids, reverse=scope.newest_first),
        )


@dataclass(frozen=True, slots=True)
class HasReplies:
    """The message begins a thread that has a reply."""

    def holds(self, state: ChatState, key: bytes, id: int) -> bool:
        return bool(state.conversation.replies(key, id))

    def lists(self, scope: Scope) -> Iterator[Messages]:
        conversation = scope.state.conversation
        return scope.by_room(
            conversation.rooms, lambda key: conversation.maybe_with_replies(key, scope.ids, reverse=scope.newest_first)
        )


type Condition = Assigned | Pinned | IsTask | HasReaction | HasReplies
_RAREST_FIRST = Assigned, Pinned, IsTask, HasReaction, HasReplies


class Filter(NamedTuple):
    condition: Condition
    negated: bool = False


def passes(state: ChatState, filters: Iterable[Filter], key: bytes, id: int, root: int = 0) -> bool:
    """Whether a message of the room `key` satisfies all filters.

    Only a thread's first message has replies or a task. Give its ID as `root` to let a reply share them.
    """
    for condition, negated in filters:
        if condition.holds(state, key, root if root and is_of_thread(condition) else id) == negated:
            return False
    return True


def is_of_thread(condition: Condition) -> bool:
    """Whether only the first message of a thread can satisfy the condition, which its replies may then share."""
    return not isinstance(condition, Pinned | HasReaction)


def rarest(filters: Iterable[Filter]) -> Condition | None:
    """Return the required condition that probably lists the fewest messages, or None if all are negated."""
    required = (condition for condition, negated in filters if not negated)
    return min(required, key=lambda condition: _RAREST_FIRST.index(type(condition)), default=None)


def reaction_named(state: ChatState, typed: str) -> HasReaction | None:
    """Return the condition for an emoji or its `:name:`, or None if there is no such emoji.

    An emoji without a skin tone stands for all of its tones.
    """
    wanted = typed if is_emoji(typed) else emoji_of(typed) if typed[:1] == typed[-1:] == ":" else None
    if wanted is None:
        name = name_in(typed.lower())
        return HasReaction(frozenset({f":{name}:"})) if name in state.emoji.by_name else None
    bare = wanted.translate(_WITHOUT_SELECTOR)
    ignored = _WITHOUT_TONE if bare == wanted.translate(_WITHOUT_TONE) else _WITHOUT_SELECTOR
    forms = (each for each in state.conversation.emoji() if each[0] == bare[0] and each.translate(ignored) == bare)
    return HasReaction(frozenset({wanted, *forms}))

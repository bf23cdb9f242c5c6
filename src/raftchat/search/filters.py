"""The filters of a search that ask the chat state, because a message's record does not tell: `is:pinned` and the like.

Does not know who may read which room.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from typing import NamedTuple

from raftchat.chat.conversation.commands import is_emoji
from raftchat.chat.conversation.emoji_names import emoji_of
from raftchat.chat.state import ChatState
from raftchat.chat.team.emoji import name_in

_WITHOUT_SELECTOR = {0xFE0F: None}
_WITHOUT_TONE = _WITHOUT_SELECTOR | dict.fromkeys(range(0x1F3FB, 0x1F400))


@dataclass(frozen=True, slots=True)
class Assigned:
    """The message is an open or done task of one of these accounts."""

    accounts: frozenset[int]

    def holds(self, state: ChatState, key: bytes, id: int) -> bool:
        return (task := state.tasks.rows.get(key, id)) is not None and task.assignee in self.accounts


@dataclass(frozen=True, slots=True)
class Pinned:
    def holds(self, state: ChatState, key: bytes, id: int) -> bool:
        return state.conversation.is_pinned(key, id)


@dataclass(frozen=True, slots=True)
class IsTask:
    is_done: bool

    def holds(self, state: ChatState, key: bytes, id: int) -> bool:
        return (task := state.tasks.rows.get(key, id)) is not None and task.is_done == self.is_done


@dataclass(frozen=True, slots=True)
class HasReaction:
    """Somebody has reacted to the message with one of these emoji."""

    emoji: frozenset[str]

    def holds(self, state: ChatState, key: bytes, id: int) -> bool:
        # A deleted account's reactions are hidden before their rows go.
        return any(map(state.accounts.by_id.__contains__, state.conversation.reactors(key, id, self.emoji)))


@dataclass(frozen=True, slots=True)
class HasReplies:
    def holds(self, state: ChatState, key: bytes, id: int) -> bool:
        return bool(state.conversation.replies(key, id))


type Condition = Assigned | Pinned | IsTask | HasReaction | HasReplies


class Filter(NamedTuple):
    condition: Condition
    negated: bool = False


def passes(state: ChatState, filters: Iterable[Filter], key: bytes, id: int, root: int = 0) -> bool:
    """Whether a message of the room `key` satisfies all filters.

    Only a thread's first message has replies or a task. Give its ID as `root` to let a reply share them.
    """
    for condition, negated in filters:
        is_own = not root or isinstance(condition, Pinned | HasReaction)
        if condition.holds(state, key, id if is_own else root) == negated:
            return False
    return True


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

"""The types in which `team.py` tells the made-up team's week."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple


class Person(NamedTuple):
    name: str
    title: str
    time_zone: str
    status: str = ""


class Earlier(NamedTuple):
    """A time of day, such as "09:30", some working days before the demo was made."""

    days: int
    clock: str


class Today(NamedTuple):
    """A time shortly before the demo was made."""

    minutes_ago: int


class Task(NamedTuple):
    assignee: str | None = None
    state: str = "open"


@dataclass(frozen=True)
class Post:
    when: Earlier | Today
    user: str
    """The author: an account's name, or any other name for a post by a webhook."""
    text: str
    reactions: Mapping[str, str] = field(default_factory=dict)
    """For each emoji, the names of accounts with spaces between them."""
    replies: Sequence[Post] = ()
    votes: Mapping[str, str] = field(default_factory=dict)
    """Makes `text` the question of a poll. For each option, the accounts that chose it."""
    file: tuple[str, str] | None = None
    """A name in the folder `files`, and the description of a picture."""
    pinned: bool = False
    task: Task | None = None


@dataclass(frozen=True)
class Room:
    name: str
    posts: Sequence[Post]
    topic: str = ""
    kind: str = "public"
    members: str = ""
    """The accounts in a private or direct room, with spaces between their names."""
    starred: bool = False

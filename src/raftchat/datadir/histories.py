"""Describes a node's history, and stores its notes on the cluster's other histories (`node/takeover/histories.py`).

| file | content |
|---|---|
| `other-histories` | the nodes of other histories that this one has met, and what it has decided about them |
| `other-histories-dismissed` | a worker asks the Raft process to forget those that no longer run |
| `former-members` | the peer URLs that a takeover has left behind, where another history may appear |
| `member-addresses` | where the members serve people, so that `raft-chat recover` can ask there |
"""

from __future__ import annotations

import shlex
from collections.abc import Callable
from typing import Literal

from msgspec import Struct, field

OTHERS, DISMISSED, FORMER, ADDRESSES = (
    "other-histories",
    "other-histories-dismissed",
    "former-members",
    "member-addresses",
)
NAMED_MAX = 10
"""The most accounts that `Holdings` names."""
_NOUNS = {
    "posts": ("post", "posts"),
    "edits": ("edit", "edits"),
    "deletions": ("deletion of a message", "deletions of messages"),
    "register": ("new account", "new accounts"),
    "disable": ("disabled account", "disabled accounts"),
    "delete": ("deleted account", "deleted accounts"),
    "password": ("changed password", "changed passwords"),
    "role": ("changed role", "changed roles"),
    "revoke": ("ended login or token", "ended logins or tokens"),
    "other": ("other change", "other changes"),
}

Presence = Literal["running", "silent", "stopped", "ended"]
"""The state of another history's node. `stopped`: it may be started again. `ended`: it refuses to start."""


class Fork(Struct, frozen=True):
    """The point in the log at which a takeover ended an epoch."""

    kept_index: int
    kept_term: int
    """The term at `kept_index`. 0: the log no longer has that entry."""
    age_ms: int | None
    """The takeover's age, so that no two clocks are compared. None: the log no longer tells, or is dated ahead."""


class Holdings(Struct):
    """Counts of the posts and changes that only one history has, because they were made after the fork."""

    after: int
    """The last entry that both share."""
    counts: dict[str, int] = field(default_factory=dict)
    accounts: list[tuple[str, int]] = field(default_factory=list)
    """Pairs of a key of `counts` and an affected account's ID. No names, because this is sent unencrypted."""
    last_time_ms: int = 0
    is_partial: bool = False
    """Whether the counts are incomplete, because some entries could not be read."""

    def in_words(self, name_of: Callable[[int], str]) -> str:
        """Return "390 posts and 1 disabled account (bob)", for example. Empty if there is nothing."""
        parts = []
        for key, nouns in _NOUNS.items():
            if count := self.counts.get(key):
                # An account created after the fork has no name here: the other history may have reused its ID.
                names = [name_of(id) for each, id in self.accounts if each == key and id <= self.after]
                named = f" ({', '.join(filter(None, names))})" if any(names) else ""
                parts.append(f"{count} {nouns[count != 1]}{named}")
        if self.is_partial:
            parts.append("older entries that were not counted")
        return " and ".join(filter(None, (", ".join(parts[:-1]), *parts[-1:])))


class History(Struct):
    """A node's description of its own history, which it sends to the nodes of another epoch of its cluster."""

    cluster_id: str
    node: int
    url: str
    epochs: tuple[int, ...]
    """The ended epochs, and then the present one."""
    forks: dict[int, Fork] = field(default_factory=dict)
    """The fork of each ended epoch. It is missing until the node has applied that takeover."""
    served_ms: int = 0
    """For how long the node has had a leader, without a gap that is longer than a few elections. 0: it has none."""
    data_dir: str = ""
    holds: dict[int, Holdings] = field(default_factory=dict)
    """What only this history holds, by the epoch of the history that it is compared with."""
    goes_on: dict[int, bool] = field(default_factory=dict)
    """The other epochs despite which this node has decided to keep running. True: its majority never stopped."""
    presence: Presence = "running"


class OtherNode(Struct, rename="pascal"):
    """The last known state of a node that belongs to another history."""

    epoch: int
    node: int
    url: str = field(name="URL")
    presence: Presence
    holds: str | None = None
    """What only its history has, in words. None: that is not known."""
    posts: int = 0
    after: int = 0
    data_dir: str = ""
    is_count_stale: bool = False
    """The node has vanished without a last count, so it may hold more than `holds`."""
    own_holds: str | None = None
    """What only this node's history has."""


class Others(Struct):
    epoch: int
    """This node's epoch when it wrote the file. A file from another epoch is ignored."""
    nodes: list[OtherNode] = field(default_factory=list)
    goes_on: dict[int, bool] = field(default_factory=dict)


class FormerMembers(Struct):
    time_ms: int
    urls: list[str]


class Addresses(Struct):
    domain: str = ""
    public_urls: list[str] = field(default_factory=list)
    apis: dict[str, str] = field(default_factory=dict)
    """The URL of each member's HTTP API, by its peer URL. The host may be a loopback address."""


def export_command(data_dir: str, epoch: int, after: int) -> str:
    """Return the command that exports the epoch's messages after the entry `after`. With 0, it exports all messages."""
    only = ["--epoch", str(epoch), "--after", str(after)] if after else []
    return shlex.join(["raft-chat", "export", "lost.jsonl", *only, "--data-dir", data_dir])


def what_only_it_holds(data_dir: str, holds: str | None, epoch: int, after: int) -> str:
    """Return log text that says which data only this directory has, and how to export its messages."""
    if holds == "":
        return "This directory has no post or change that the other history lacks"
    known = "This directory may have messages that the chat lacks" if holds is None else f"Only here: {holds}"
    return f"{known}. `{export_command(data_dir, epoch, after)}` writes the messages to a file"

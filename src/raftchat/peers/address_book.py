"""The URL at which each peer is dialled.

The membership in a node's own log is not enough. A node that catches up goes through the memberships of the past, in
which the leader may be missing or have another URL. It gets the entry that corrects this only if it can answer the
leader. So each peer announces its URL in the handshake, and the more recent of the two sources applies.
"""

from __future__ import annotations

from collections.abc import Callable, Container, Mapping

from msgspec import Struct


class Announcement(Struct, frozen=True):
    url: str
    index: int
    """The peer knows its URL as of this entry."""


class AddressBook:
    def __init__(self, members: Callable[[], Mapping[int, str]], members_at: Callable[[], int]) -> None:
        """`members()`: the URLs in this node's log. `members_at()`: the index of its last committed membership."""
        self._members = members
        self._members_at = members_at
        self._announced: dict[int, Announcement] = {}

    def announce(self, peer: int, announcement: Announcement) -> None:
        """It is kept even if it agrees with the log, because the next membership to be replayed may not."""
        self._announced[peer] = announcement

    def has_moved(self, peer: int, announcement: Announcement) -> bool:
        """Whether it names another URL than the dialled one, and is more recent than the source of that."""
        known_at = max(self._members_at(), self._announced[peer].index if peer in self._announced else 0)
        return announcement.index > known_at and announcement.url != self.urls().get(peer)

    def retain(self, connected: Container[int]) -> None:
        """Forget the announcements of all other peers."""
        self._announced = {peer: each for peer, each in self._announced.items() if peer in connected}

    def urls(self) -> dict[int, str]:
        """By node id. An older announcement is ignored: it may come from a removed node whose id was reused."""
        members_at = self._members_at()
        newer = {peer: each.url for peer, each in self._announced.items() if each.index > members_at}
        return {**self._members(), **newer}

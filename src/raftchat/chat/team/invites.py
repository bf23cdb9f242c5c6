"""The team's invites, with indexes, so that applying a log entry need not scan all invites."""

from __future__ import annotations

from bisect import bisect_left, insort
from collections.abc import Callable, ItemsView, Iterator, MutableMapping, ValuesView

from raftchat.chat.accounts.accounts import Accounts
from raftchat.chat.team.invite import Invite
from raftchat.common.multidict import MultiDict


class Invites(MutableMapping[str, Invite]):
    """Maps the digest of an invite's code to the invite, oldest first.

    An invite that is assigned to an existing digest must have the same ID and creator as the one it replaces.
    """

    def __init__(self) -> None:
        self._by_digest: dict[str, Invite] = {}
        self._digests: dict[int, str] = {}
        """Maps an invite's ID to its digest."""
        self._by_creator = MultiDict[tuple[int, bool], str]()
        """Maps (`by`, `by_member`) to digests, oldest first. Only these two fields decide whether an invite is void."""
        self._by_address = MultiDict[str, str]()
        """Maps a case-folded `mailed_to` address to the digests of its invites."""
        self._by_room = MultiDict[str, str]()
        self._ends: list[tuple[int, int]] = []
        """A sorted list with (`ends_ms`, ID) for each invite that is not in `_ended`."""
        self._ended: list[int] = []
        """The sorted IDs of the invites that `oldest_ended` has found used up or expired."""

    def __getitem__(self, digest: str) -> Invite:
        return self._by_digest[digest]

    def __iter__(self) -> Iterator[str]:
        return iter(self._by_digest)

    def __len__(self) -> int:
        return len(self._by_digest)

    def values(self) -> ValuesView[Invite]:
        return self._by_digest.values()

    def items(self) -> ItemsView[str, Invite]:
        return self._by_digest.items()

    def __setitem__(self, digest: str, invite: Invite) -> None:
        if digest in self._by_digest:
            self._unlist(digest)
        self._by_digest[digest], self._digests[invite.id] = invite, digest
        self._by_creator.add((invite.by, invite.by_member), digest)
        insort(self._ends, (invite.ends_ms, invite.id))
        self._by_address.add(invite.mailed_to.casefold(), digest)
        for room in invite.rooms:
            self._by_room.add(room, digest)

    def __delitem__(self, digest: str) -> None:
        self._unlist(digest)
        invite = self._by_digest.pop(digest)
        del self._digests[invite.id]
        self._by_creator.discard((invite.by, invite.by_member), digest)

    def _unlist(self, digest: str) -> None:
        """Remove an invite from the indexes by end time, address and room, because replacing it can change these."""
        invite = self._by_digest[digest]
        at = bisect_left(self._ends, end := (invite.ends_ms, invite.id))
        if self._ends[at : at + 1] == [end]:
            del self._ends[at]
        else:
            del self._ended[bisect_left(self._ended, invite.id)]
        self._by_address.discard(invite.mailed_to.casefold(), digest)
        for room in invite.rooms:
            self._by_room.discard(room, digest)

    def clear(self) -> None:
        self.remove_by_creator(lambda _: True)

    def digest_of(self, id: int | None) -> str | None:
        return None if id is None else self._digests.get(id)

    def created_by(self, account: int) -> Iterator[Invite]:
        return (self[digest] for role in (False, True) for digest in self._by_creator.get((account, role), ()))

    def to_room(self, room: str) -> list[tuple[str, Invite]]:
        return [(digest, self[digest]) for digest in self._by_room.get(room, ())]

    def oldest_ended(self, accounts: Accounts, time_ms: int) -> str | None:
        """Return the digest of the oldest invite that is void, used up or expired at `time_ms`, or None."""
        while self._ends and self._ends[0][0] <= time_ms:
            insort(self._ended, self._ends.pop(0)[1])
        while self._ended and (oldest := self[self._digests[self._ended[0]]]).ends_ms > time_ms:
            insort(self._ends, (oldest.ends_ms, self._ended.pop(0)))  # The log's time was set back.
        void = (each.id for each in self._oldest_of_each_creator() if each.is_void(accounts))
        return self.digest_of(min((*self._ended[:1], *void), default=None))

    def remove_by_creator(self, is_gone: Callable[[Invite], bool]) -> None:
        """Remove the invites for which `is_gone` is true. `is_gone` may read only the fields `by` and `by_member`."""
        for each in list(filter(is_gone, self._oldest_of_each_creator())):
            for digest in list(self._by_creator[each.by, each.by_member]):
                del self[digest]

    def remove_mailed_to(self, address: str) -> None:
        for digest in list(self._by_address.get(address.casefold(), ())):
            del self[digest]

    def _oldest_of_each_creator(self) -> Iterator[Invite]:
        return (self._by_digest[next(iter(own))] for own in self._by_creator.values())

"""The list of all people, from which clients take the names that they show. `feeds/directory.py` sends changes.

Messages carry no display names. A socket that reconnects is told only the list's version, so a node's death causes no
downloads.
"""

from __future__ import annotations

import zlib
from collections.abc import Iterable, Set
from itertools import islice
from typing import Any, NamedTuple

import orjson
import xxhash

from raftchat.chat.accounts.accounts import Account, AccountChanged
from raftchat.chat.accounts.namesakes import Namesakes
from raftchat.chat.accounts.profiles import ProfileChanged
from raftchat.chat.state import ChatState
from raftchat.languages.catalog import Catalog
from raftchat.server.core.services.applying.applied import Slice, Stage
from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.services import Services

LISTED_MAX = 50_000
"""The oldest accounts. Anybody may register, and each page holds the whole list."""

Row = dict[str, Any]


def row_of(state: ChatState, account: Account, *, ambiguous: bool) -> Row:
    """Without what is empty, and without the e-mail address."""
    profile = state.profiles.of(account.id)
    optional = {
        "DisplayName": profile.display_name,
        "Title": profile.title,
        "Status": profile.status,
        "StatusUntil": state.status_ends.text_of(account.id),
        "TimeZone": profile.time_zone,
    }
    return _row_with(account, optional, ambiguous=ambiguous)


def _row_with(account: Account, of_profile: Row, *, ambiguous: bool = False) -> Row:
    optional = of_profile | {"Disabled": account.disabled, "Bot": account.is_bot, "Ambiguous": ambiguous}
    return {"ID": account.id, "User": account.name, "Role": account.role} | {k: v for k, v in optional.items() if v}


class Listed(NamedTuple):
    """A person's row together with its JSON, so that the list can be hashed without encoding every row again."""

    row: Row
    encoded: bytes

    @classmethod
    def of(cls, row: Row) -> Listed:
        return cls(row, bytes(memoryview(orjson.dumps(row))))  # Copy the bytes, because orjson allocates too much.

    @property
    def user(self) -> str:
        return str(self.row["User"])


def _encoded(people: dict[int, Listed]) -> bytes:
    return b"[%b]" % b",".join([each.encoded for each in people.values()])


def version_of(people: dict[int, Listed]) -> str:
    return xxhash.xxh3_64_hexdigest(_encoded(people))


class Directory(Feature):
    """The list of people. Its attributes are as of the last `refresh`, which renders only the rows that may differ."""

    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self.by_id: dict[int, Listed] = {}
        """The listed people by account ID, oldest account first."""
        self.encoded = b"[]"
        """All rows, in JSON."""
        self.version = version_of({})
        self.changed: set[str] = set()
        """The names whose rows have changed. The feed takes them out."""
        self.changed_ids: set[int] = set()
        """The IDs of the accounts that have changed, including unlisted ones. `PeopleFeed` empties this set."""
        self._replica = services.replica
        self._body: dict[bool, bytes] = {}
        """By whether it is compressed."""
        self._stale: set[int] = set()
        """The accounts whose rows the next `refresh` must render."""
        self._others: set[str] | None = None
        """The result of `_other_names` at the last `refresh`. None forces the next `refresh` to do its work."""
        self._namesakes: Namesakes | None = None
        """Finds the ambiguous names. None if no profile exists, there are too many accounts, or comparing failed."""
        services.replica.subscribe(self._note_changes, Stage.FIRST, recover=self._outdate)

    def _outdate(self) -> None:
        self._stale.update(self.by_id)
        self._others = None

    def _note_changes(self, applied: Slice) -> None:
        if not self._replica.replayed:
            self._outdate()  # While the log is replayed at a start, no events say what has changed.
        profiles, accounts = {each.account for each in applied.events(ProfileChanged)}, self._replica.state.accounts
        ids = profiles.union(each.account for each in applied.events(AccountChanged))
        self._stale |= ids
        self.changed_ids |= ids
        # Also if it is changed back before the next frame: a client may have fetched the list in between.
        self.changed.update(accounts.by_id[id].name for id in profiles if id in accounts.by_id)

    def rows(self, accounts: list[Account]) -> list[Row]:
        """Do not change them."""
        self.refresh()
        return [self._find(each).row for each in accounts]

    def part(self, people: Iterable[int]) -> dict[int, Listed]:
        """Return the rows of the given accounts by ID, oldest first, for a reader who may see only these accounts."""
        self.refresh()
        accounts = self._replica.state.accounts.by_id
        return {id: self._find(accounts[id]) for id in sorted(people) if id in accounts}

    def _find(self, account: Account) -> Listed:
        return self.by_id.get(account.id) or self._render(account, ambiguous=bool(self._replica.state.profiles))

    def _render(self, account: Account, *, ambiguous: bool) -> Listed:
        """`row_of`, but without a profile that cannot be rendered: one person must not cost everybody the list."""
        try:
            return Listed.of(row_of(self._replica.state, account, ambiguous=ambiguous))
        except Exception as error:
            self._services.faults.note("listing a person", error, user=account.name)
            return Listed.of(_row_with(account, {}))

    def body(self, *, gzip: bool) -> bytes:
        """The answer of `GET /team/people`."""
        self.refresh()
        if gzip not in self._body:
            plain = orjson.dumps({"Version": self.version, "People": orjson.Fragment(self.encoded)})
            self._body[gzip] = zlib.compress(plain, wbits=16 + zlib.MAX_WBITS) if gzip else plain
        return self._body[gzip]

    def _other_names(self) -> set[str]:
        """Hooks of private rooms are left out, or a mark would reveal their labels."""
        state = self._replica.state
        public = (hook for hook in state.hooks.by_id.values() if not hook.url and hook.key not in state.access.rooms)
        return {state.team.name, *(hook.label for hook in public)}

    def refresh(self) -> None:
        others = self._other_names()
        if not self._stale and others == self._others:
            return
        accounts, listed = self._replica.state.accounts.by_id, self.by_id
        ids = {id for id in self._stale if id in listed}
        # The list holds the oldest `LISTED_MAX` accounts. If it has space, add the next oldest.
        ids.update(islice(accounts, len(listed) - sum(id not in accounts for id in ids), LISTED_MAX))
        self._stale = ids | self._compare_names(ids, others)
        for id in sorted(self._stale):
            self._put(id, self._render(accounts[id], ambiguous=self._is_marked(id)) if id in accounts else None)
        self.encoded = _encoded(listed)
        self._stale, self._others = set(), others  # Reset last, so that after an error the next call tries again.
        if (version := xxhash.xxh3_64_hexdigest(self.encoded)) != self.version:
            self.version = version
            self._body.clear()

    def _compare_names(self, ids: set[int], others: set[str]) -> Set[int]:
        """Compare these accounts' names with all others. Return the accounts whose `Ambiguous` may have changed."""
        state, before, self._namesakes = self._replica.state, self._namesakes, None
        accounts, flipped = state.accounts.by_id, set[int]()
        # An unlisted account could have any name. So unless all are listed, every display name counts as ambiguous.
        if len(accounts) <= LISTED_MAX and (before or state.profiles):
            with self._services.faults.contained("comparing people's names"):
                people = {
                    id: (accounts[id].name, state.profiles.of(id).display_name) if id in accounts else None
                    for id in (ids if before else accounts)
                }
                flipped = (namesakes := before or Namesakes()).update(people, others)
                self._namesakes = namesakes
        return flipped if self._namesakes is before else self.by_id.keys()

    def _is_marked(self, id: int) -> bool:
        state = self._replica.state
        if self._namesakes is not None and id in self._namesakes.marked:
            return True
        # An external person's display name is always ambiguous, or they could try names to learn who else has them.
        is_unchecked = self._namesakes is None or state.accounts.by_id[id].is_external
        return is_unchecked and bool(state.profiles.of(id).display_name)

    def _put(self, id: int, now: Listed | None) -> None:
        if (before := self.by_id.get(id)) == now:
            return
        self.changed.update(each.user for each in (before, now) if each)
        self.changed_ids.add(id)
        if now is None:
            del self.by_id[id]
        else:
            self.by_id[id] = now


def shown_name(services: Services, words: Catalog, account: Account) -> str:
    """An account's name as the page shows it: its display name, and its own too if that could be somebody else's."""
    (row,) = Directory.of(services).rows([account])
    shown: str = row.get("DisplayName", account.name)
    return f"{words.isolated(shown)} ({words.isolated('@' + account.name)})" if row.get("Ambiguous") else shown

"""The list of all people, from which clients take the names that they show. `feeds/directory.py` sends changes.

Messages carry no display names. A socket that reconnects is told only the list's version, so a node's death causes no
downloads.
"""

from __future__ import annotations

import zlib
from itertools import islice
from typing import Any

import orjson
import xxhash

from raftchat.chat.accounts.accounts import Account, AccountChanged
from raftchat.chat.accounts.namesakes import mistakable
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


def version_of(rows: dict[str, Row]) -> str:
    return xxhash.xxh3_64_hexdigest(orjson.dumps(list(rows.values())))


class Directory(Feature):
    """Its attributes are as of the last `refresh`."""

    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self.by_name: dict[str, Row] = {}
        self.encoded = b"[]"
        """All rows, in JSON."""
        self.version = ""
        self.changed: set[str] = set()
        """The names whose rows have changed. The feed takes them out."""
        self._replica = services.replica
        self._body: dict[bool, bytes] = {}
        """By whether it is compressed."""
        self._is_stale = True
        self._others: set[str] = set()
        services.replica.subscribe(self._note_changes, Stage.FIRST, recover=self._outdate)

    def _outdate(self) -> None:
        self._is_stale = True

    def _note_changes(self, applied: Slice) -> None:
        changed, accounts = applied.events(ProfileChanged), self._replica.state.accounts.by_id
        self._is_stale |= bool(changed or applied.events(AccountChanged))
        # Also if it is changed back before the next frame: a client may have fetched the list in between.
        self.changed.update(accounts[each.account].name for each in changed if each.account in accounts)

    def rows(self, accounts: list[Account]) -> list[Row]:
        """Do not change them."""
        self.refresh()
        state = self._replica.state
        return [self.by_name.get(each.name) or self._row(each, ambiguous=bool(state.profiles)) for each in accounts]

    def _row(self, account: Account, *, ambiguous: bool) -> Row:
        """`row_of`, but without a profile that cannot be rendered: one person must not cost everybody the list."""
        try:
            return row_of(self._replica.state, account, ambiguous=ambiguous)
        except Exception as error:
            self._services.faults.note("listing a person", error, user=account.name)
            return _row_with(account, {})

    def part(self, people: frozenset[int]) -> dict[str, Row]:
        """`by_name` for somebody who sees only these accounts."""
        by_id = self._replica.state.accounts.by_id
        return {row["User"]: row for row in self.rows([by_id[id] for id in sorted(people) if id in by_id])}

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
        if not self._is_stale and others == self._others:
            return
        state = self._replica.state
        listed = list(islice(state.accounts.by_id.values(), LISTED_MAX))
        shown = {account.name: state.profiles.of(account.id).display_name for account in listed}
        # An account that is not listed could have any name. So all are marked unless all can be compared.
        is_whole = len(listed) == len(state.accounts)
        marked = {user for user in shown if shown[user]}
        if is_whole and state.profiles:
            with self._services.faults.contained("comparing people's names"):
                marked = mistakable(shown, others)
        # Otherwise an external person could try names, and learn from the mark who else has them.
        marked |= {each.name for each in listed if each.is_external and shown[each.name]}
        rows = {each.name: self._row(each, ambiguous=each.name in marked) for each in listed}
        before = self.by_name
        self.changed.update(user for user in rows.keys() | before.keys() if rows.get(user) != before.get(user))
        self.by_name, self.encoded = rows, orjson.dumps(list(rows.values()))
        self._is_stale, self._others = False, others  # Only now, so that an error leaves it stale.
        if (version := xxhash.xxh3_64_hexdigest(self.encoded)) != self.version:
            self.version = version
            self._body.clear()


def shown_name(services: Services, words: Catalog, account: Account) -> str:
    """An account's name as the page shows it: its display name, and its own too if that could be somebody else's."""
    (row,) = Directory.of(services).rows([account])
    shown: str = row.get("DisplayName", account.name)
    return f"{words.isolated(shown)} ({words.isolated('@' + account.name)})" if row.get("Ambiguous") else shown

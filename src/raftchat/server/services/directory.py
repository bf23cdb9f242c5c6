"""The list of all people, from which clients take the names that they show, and the sockets that follow its changes.

A client fetches the list once. Its socket then gets only the rows that changed, at most one frame a second. A socket
that reconnects is told the list's version, so after a node's death nobody fetches a list that they have already.
"""

from __future__ import annotations

import zlib
from itertools import islice
from typing import Any

import orjson
import xxhash

from raftchat.chat.accounts.accounts import Account, AccountChanged
from raftchat.chat.accounts.namesakes import mistakable
from raftchat.chat.accounts.profiles import Profile, ProfileChanged
from raftchat.server.services.applying.applied import Slice, Stage
from raftchat.server.services.applying.replica import Replica
from raftchat.server.services.fanout.hub import Sink, text_frame

LISTED_MAX = 50_000
"""The oldest accounts. Anybody may register, and each page holds the whole list."""
_CHANGED_MAX = 200
"""Rows in a frame. For more, sockets are told to fetch the list, which is compressed."""
_SMALL_BYTES = 4096
"""A list up to this size comes with a socket's first frame, which saves a small team's pages a request."""

Row = dict[str, Any]


def row_of(account: Account, profile: Profile, *, ambiguous: bool) -> Row:
    """Without what is empty, and without the e-mail address."""
    optional = {
        "DisplayName": profile.display_name,
        "Title": profile.title,
        "Status": profile.status,
        "TimeZone": profile.time_zone,
        "Disabled": account.disabled,
        "Bot": account.is_bot,
        "Ambiguous": ambiguous,
    }
    return {"ID": account.id, "User": account.name, "Role": account.role} | {k: v for k, v in optional.items() if v}


class Directory:
    def __init__(self, replica: Replica) -> None:
        self._replica = replica
        self._sockets: set[Sink] = set()
        self._rows: dict[str, Row] = {}
        """By account name."""
        self._list = b"[]"
        self._version = ""
        self._body: dict[bool, bytes] = {}
        """By whether it is compressed."""
        self._is_stale = True
        self._others: set[str] = set()
        self._unsent: set[str] = set()
        replica.subscribe(self._note_changes, Stage.FIRST)

    def _note_changes(self, applied: Slice) -> None:
        changed, accounts = applied.events(ProfileChanged), self._replica.state.accounts.by_id
        self._is_stale |= bool(changed or applied.events(AccountChanged))
        # Also if it is changed back before the next frame: a client may have fetched the list in between.
        self._unsent.update(accounts[each.account].name for each in changed if each.account in accounts)

    def rows(self, accounts: list[Account]) -> list[Row]:
        """Do not change them."""
        self._refresh()
        profiles = self._replica.state.profiles
        return [
            self._rows.get(each.name) or row_of(each, profiles.of(each.id), ambiguous=bool(profiles))
            for each in accounts
        ]

    def body(self, *, gzip: bool) -> bytes:
        """The answer of `GET /team/people`."""
        self._refresh()
        if gzip not in self._body:
            plain = orjson.dumps({"Version": self._version, "People": orjson.Fragment(self._list)})
            self._body[gzip] = zlib.compress(plain, wbits=16 + zlib.MAX_WBITS) if gzip else plain
        return self._body[gzip]

    def watch(self, socket: Sink) -> None:
        self._refresh()
        if not self._sockets:
            self._unsent.clear()
        self._sockets.add(socket)
        socket.write(self._frame({"All": orjson.Fragment(self._list)} if len(self._list) <= _SMALL_BYTES else {}))

    def unwatch(self, socket: Sink) -> None:
        self._sockets.discard(socket)

    def tick(self) -> None:
        """Call once a second."""
        if not self._sockets:
            self._unsent.clear()
            return
        self._refresh()
        if self._unsent:
            users, self._unsent = sorted(self._unsent), set()
            changed = [self._rows[user] for user in users if user in self._rows]
            changes = {"Changed": changed, "Removed": [user for user in users if user not in self._rows]}
            frame = self._frame(changes if len(users) <= _CHANGED_MAX else {})
            for socket in list(self._sockets):
                socket.write(frame)

    def _frame(self, changes: Row) -> bytes:
        return text_frame(
            orjson.dumps({"People": {"Version": self._version, "AsOf": self._replica.applied_index, **changes}})
        )

    def _other_names(self) -> set[str]:
        """Hooks of private rooms are left out, or a mark would reveal their labels."""
        state = self._replica.state
        public = (hook for hook in state.hooks.by_id.values() if not hook.url and hook.key not in state.access.rooms)
        return {state.team.name, *(hook.label for hook in public)}

    def _refresh(self) -> None:
        others = self._other_names()
        if not self._is_stale and others == self._others:
            return
        self._is_stale, self._others = False, others
        state = self._replica.state
        listed = [(each, state.profiles.of(each.id)) for each in islice(state.accounts.by_id.values(), LISTED_MAX)]
        shown = {account.name: profile.display_name for account, profile in listed}
        # An account that is not listed could have any name.
        is_whole = len(listed) == len(state.accounts)
        marked = mistakable(shown, others) if is_whole and state.profiles else {user for user in shown if shown[user]}
        rows = {each.name: row_of(each, profile, ambiguous=each.name in marked) for each, profile in listed}
        self._unsent.update(user for user in rows.keys() | self._rows.keys() if rows.get(user) != self._rows.get(user))
        self._rows, self._list = rows, orjson.dumps(list(rows.values()))
        if (version := xxhash.xxh3_64_hexdigest(self._list)) != self._version:
            self._version = version
            self._body.clear()

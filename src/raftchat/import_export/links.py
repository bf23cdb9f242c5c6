"""Makes the links in imported texts lead to the new rooms and messages.

A link here contains its room's name, where Slack's has only an ID. So a link to a private room is written only if
everybody who reads the text is a member of that room.
"""

from __future__ import annotations

import re
from collections import defaultdict
from urllib.parse import quote

from raftchat.chat.conversation.escaping import as_room
from raftchat.import_export.model import Link, Lose, RoomName
from raftchat.import_export.new_log import NewLog
from raftchat.import_export.roster import Roster
from raftchat.import_export.staging import Ref, Staging

_RANDOM_KEY = re.compile(rb"dm-[0-9a-f]{24}")
_ENDS_NO_URL = re.compile(r"[._~]\Z")
"""Characters that must be escaped at a URL's end, where the web client would take them for punctuation."""


class Links:
    """Rewrites the links in one import's texts, and remembers the new IDs of the linked messages."""

    def __init__(self, log: NewLog, staging: Staging, roster: Roster, address: str, lose: Lose) -> None:
        """Create it after all rooms and before any message is written. Without an `address`, URLs stay as they are."""
        self._keys, self._address, self._lose = roster.keys, address.rstrip("/"), lose
        self.with_address = 0
        """How many links were rewritten to begin with `address`."""
        # A copy, because former members are let in while their reactions are written.
        self._members = {key: frozenset(room.members) for key, room in log.state.access.rooms.items()}
        self._randomly_named = {key for key in log.state.directs.people if _RANDOM_KEY.fullmatch(key)}
        self._may_name: dict[tuple[bytes, bytes], bool] = {}
        rooms_named = defaultdict(list)
        for source, each in staging.items(RoomName):
            rooms_named[source, each.name].append(each.room)
        self._targets: dict[Ref, tuple[Ref, int]] = {}
        """Maps a link's room and message, as written, to the message's `Ref` and time."""
        for source, room, ref in staging.linked():
            for candidate in (room, *rooms_named.get((source, room), ())):
                if time_ms := staging.time_of(target := (source, candidate, ref)):
                    self._targets[source, room, ref] = target, time_ms
                    break
        self._ids = {target: 0 for target, _ in self._targets.values()}

    def note_message(self, ref: Ref, id: int) -> None:
        if ref in self._ids:
            self._ids[ref] = id

    def awaited_ms(self, source: int, links: list[Link], now_ms: int) -> int:
        """Return the time of the last linked message that is still to be written, or 0 if there is none."""
        targets = filter(None, (self._targets.get((source, link["room"], link["ref"])) for link in links))
        return max((time_ms for ref, time_ms in targets if time_ms >= now_ms and not self._ids[ref]), default=0)

    def rewritten(self, source: int, key: bytes, text: str, links: list[Link], where: str) -> str:
        """Return a text of the room `key` with its new links. Reports those that have to stay as they are."""
        pieces, end = list[str](), 0
        for link in links:
            if (new := self._new_text(source, key, link, where)) is not None:
                pieces += text[end : link["span"][0]], new
                end = link["span"][1]
        return "".join(pieces) + text[end:]

    def _new_text(self, source: int, key: bytes, link: Link, where: str) -> str | None:
        room, form, id = link["room"], link["form"], 0
        if link["ref"]:
            if found := self._targets.get((source, room, link["ref"])):
                room, id = found[0][1], self._ids[found[0]]
            if not id:
                if form == "url" or (source, room) in self._keys:  # Otherwise it leads to another raft-chat.
                    self._lose("link to a message that was not imported: not changed", where)
                return None
        if (target := self._keys.get((source, room))) is None:
            return None
        if not (link["is_named"] or self._is_known_in(key, target)):
            self._lose("link to a private room that not all readers are in: it does not name the room", where)
            return None
        if form in ("tag", "code"):
            return as_room(target.decode()) if form == "tag" else f"#{target.decode()}"
        place = quote(target, safe="") + (f"/{id}" if id else "")
        if form == "place":
            return place
        if not self._address:
            return None
        self.with_address += 1
        return f"{self._address}/#/" + _ENDS_NO_URL.sub(lambda last: f"%{ord(last[0]):X}", place)

    def _is_known_in(self, key: bytes, target: bytes) -> bool:
        """Whether all who read the room `key` may know the name of the room `target`."""
        if target not in self._members or target in self._randomly_named:
            return True
        if (key, target) not in self._may_name:
            self._may_name[key, target] = key in self._members and self._members[key] <= self._members[target]
        return self._may_name[key, target]

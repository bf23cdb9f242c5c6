"""Random talk, and what the manual promises of it: inboxes and badges as a plain scan of all messages."""

from __future__ import annotations

import random
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from tests.support.server.team import Office


@dataclass
class Said:
    id: int
    room: str
    by: str
    mentions: set[str]
    root: int = 0
    is_quiet: bool = False


@dataclass
class Person:
    """What the manual says, as a plain scan of all messages."""

    name: str
    token: str
    muted: set[str] = field(default_factory=set)
    lost: set[str] = field(default_factory=set)
    follows_after: dict[int, int | None] = field(default_factory=dict)
    read: dict[str | int, int] = field(default_factory=dict)
    """By room or thread."""
    all_read: int = 0
    rooms_of: dict[int, str] = field(default_factory=dict)
    """By message, also if it was deleted."""
    marked_unread: set[int] = field(default_factory=set)
    """Threads, since everything was marked as read."""
    left: dict[str, int] = field(default_factory=dict)
    """By room: its last ID at that time."""

    def reason(self, said: Said) -> str | None:
        if said.by == self.name or said.room in self.muted | self.lost:
            return None
        follows = said.id > (self.follows_after.get(said.root) or said.id)
        if said.is_quiet and not follows:
            return None
        if said.room.startswith("dm-"):
            return "direct"
        names = {self.name} if said.room in self.left else {self.name, "all"}
        return "mention" if said.mentions & names else "reply" if follows else None

    def has_read(self, said: Said) -> bool:
        in_room = 0 if said.is_quiet else self.read.get(said.room, 0)
        all_read = 0 if said.is_quiet and said.root in self.marked_unread else self.all_read
        return said.id <= max(all_read, in_room, self.read.get(said.root, 0))


def _join(office: Office, one: Person, room: str) -> None:
    assert office.ask("PUT", f"/me/rooms/{room}", one.token, {"Joined": True}).is_success
    del one.left[room]


def _talk(
    office: Office, choose: random.Random, people: list[Person], talk: list[Said], one: Person, room: str
) -> None:
    in_room = [said for said in talk if said.room == room]
    one.left.pop(room, None)  # Writing joins the room.
    mentions = set(choose.sample([*(each.name for each in people), "all", *"12345678"], 2))
    # Such a mention would join the room only once it is read, which this model does not know.
    for each in (each for each in people if each.name in mentions and room in each.left):
        _join(office, each, room)
    text, parent = " ".join(f"@{name}" for name in mentions), choose.choice([None, None, *in_room[-3:], *in_room[:1]])
    if parent is None:
        talk.append(Said(office.write(one.token, text, room), room, one.name, mentions))
        return
    root, is_quiet = parent.root or parent.id, choose.random() < 0.7
    number = office.write(one.token, text, room, ReplyTo=parent.id, ThreadOnly=is_quiet)
    first = next((said for said in in_room if said.id == root), None)
    for each in (each for each in people if room not in each.lost):
        is_begun = any(said.root == root for said in in_room)
        if first and each.name in {first.by, *first.mentions} and not is_begun and root > each.left.get(room, 0):
            each.follows_after.setdefault(root, root)
        if (each is one or each.name in mentions or room.startswith("dm-")) and not each.follows_after.get(root):
            each.follows_after[root] = number - 1
    if is_quiet:
        one.read[root] = number
    talk.append(Said(number, room, one.name, mentions, root, is_quiet))


def act_at_random(
    office: Office, choose: random.Random, people: list[Person], talk: list[Said], rooms: Sequence[str]
) -> None:
    """Somebody writes, reads, follows, deletes or mutes."""
    for each in people:
        each.rooms_of.update((said.id, said.room) for said in talk)
    one = choose.choice(people)
    room = choose.choice([room for room in rooms if room not in one.lost])
    said, act = choose.choice([said for said in talk if said.room == room][-6:] or [None]), choose.random()
    if said is None or act < 0.65:
        _talk(office, choose, people, talk, one, room)
    elif act < 0.75:
        office.ask("PUT", f"/me/rooms/{room}", one.token, {"ReadID": said.id})
        one.read[room] = max(said.id, one.read.get(room, 0))
    elif act < 0.85 and said.root:
        office.thread(one.token, said.id, room, ReadID=said.id)
        one.read[said.root] = max(said.id, one.read.get(said.root, 0))
    elif act < 0.91:
        root, following = said.root or said.id, choose.random() < 0.5
        office.thread(one.token, said.id, room, Following=following)
        last_id = office.ask("GET", "/me/rooms", one.token).json()
        last_id = next(each["LastID"] for each in last_id if each["Name"] == room)
        one.follows_after[root] = (one.follows_after.get(root) or last_id) if following else None
    elif act < 0.95 and said.by == one.name:
        assert office.ask("DELETE", f"/rooms/{room}/messages/{said.id}", one.token).is_success
        talk.remove(said)
    elif act < 0.99:
        one.muted ^= {room}
        office.ask("PUT", f"/me/rooms/{room}", one.token, {"Notify": "nothing" if room in one.muted else "mentions"})
    else:
        assert office.ask("POST", "/me/read", one.token).status_code == 204
        one.all_read = max(said.id for said in talk)
        one.marked_unread.clear()


def go_back_at_random(office: Office, choose: random.Random, people: list[Person], talk: list[Said]) -> None:
    """Somebody marks a reply as unread, or leaves or joins the public room `a`."""
    one = choose.choice(people)
    replies = [said for said in talk if said.is_quiet and said.room not in one.lost]
    if replies and choose.random() < 0.7:
        said = choose.choice(replies)
        path = f"/me/threads/{said.room}/{said.id}?back=true"
        assert office.ask("PUT", path, one.token, {"ReadID": said.id - 1}).status_code == 200
        one.read[said.root] = said.id - 1
        one.follows_after[said.root] = min(one.follows_after.get(said.root) or said.id, said.id - 1)
        one.marked_unread.add(said.root)
    elif "a" in one.left:
        _join(office, one, "a")
    elif ids := [said.id for said in talk if said.room == "a"]:
        office.ask("PUT", "/me/rooms/a", one.token, {"Joined": False})
        one.left["a"] = ids[-1]
        one.follows_after.update((root, None) for root in list(one.follows_after) if one.rooms_of[root] == "a")


def require_plain_scan(office: Office, one: Person, talk: list[Said]) -> None:
    expected = [(s.id, reason, one.has_read(s)) for s in reversed(talk) if (reason := one.reason(s))]
    unread = [item for item in expected if not item[2]]
    assert office.inbox(one.token, "limit=7") == expected
    assert office.inbox(one.token, "unread=true&limit=3") == unread
    assert office.count(one.token) == min(len(unread), 100)
    shown = [s for s in talk if not s.is_quiet and s.by != one.name and not one.has_read(s)]
    counts = office.mine("Unread", one.token)
    assert counts == {room: sum(s.room == room for s in shown) for room in counts}

"""A random team that reorganises itself through REST, and a plain model of who may read what, and who wrote it.

Each message has a *mark*, a word that no other has. The model knows messages only by their marks, and people and rooms
only as objects, so it does not share the product's reliance on names and IDs.
"""

from dataclasses import dataclass, field
from itertools import count
from random import Random

from tests.support.server.people import PASSWORD
from tests.support.waiting import wait_for

NAMES = ("bob", "cyd", "dan", "eve", "fay", "gus")
"""Few, so that each has several holders in turn."""
ACTS = {
    **{"post": 13, "post_as_guest": 2, "edit": 2, "delete_message": 1, "move": 7},
    **{"create_room": 1, "change_members": 5, "change_privacy": 1, "rename_room": 3, "merge": 1},
    **{"register": 3, "delete_account": 3, "rename_account": 5, "amend": 1},
}
"""The methods of `Team`, and how often each is chosen."""


@dataclass(eq=False)
class Person:
    name: str
    token: str = ""
    """Empty for a guest."""
    former: set[str] = field(default_factory=set)
    is_deleted: bool = False
    is_external: bool = False


@dataclass(eq=False)
class Room:
    name: str
    owner: Person
    members: set[Person] | None
    """None: it is public."""
    titles: list[str] = field(default_factory=list)
    is_archived: bool = False
    externals: set[Person] = field(default_factory=set)
    """Those who were added to it while it is public."""

    def admits(self, person):
        if self.members is not None:
            return person in self.members
        return not person.is_external or person in self.externals


@dataclass(eq=False)
class Message:
    mark: str
    room: Room
    id: int
    author: Person
    """A guest is a person without a token, and with a name of their own."""
    mentioned: Person | None
    root: Message | None = None
    """The first message of its thread, if it is a reply."""
    is_deleted: bool = False


class Team:
    """If the product refuses an act, the model stays as it is.

    Even seeds make a closed team with external people, odd ones an open team with guests.
    """

    def __init__(self, site, seed):
        self.site, self.random = site, Random(seed)
        self.is_closed = seed % 2 == 0
        self.people, self.rooms, self.messages = [], [], []
        self.links = []
        """Room, ID and message of each place that a message was moved from."""
        self.secret_titles = []
        self.history = []
        """The requests that succeeded, for a failure's report."""
        self.may_amend = False
        """Whether the leader works on pending renames. Mostly it does not, so other acts meet them half done."""
        self._numbers = count(1)
        self.admin = self.register("ada", Role="admin", Closed=self.is_closed)
        for _ in range(3):
            self.register()
        for is_private in (False, False, True, True):
            self.create_room(is_private)

    def act(self):
        (name,) = self.random.choices(list(ACTS), ACTS.values())
        getattr(self, name)()

    def _did(self, person, method, path, **body):
        """Send a request as this person. Return its answer (True if that is empty), or None if it was refused."""
        answer = self.site.ask(method, path, person.token, body or None)
        if not answer.is_success:
            return None
        self.history.append(f"{person.name}: {method} {path} {body} → {answer.text[:60]}")
        return (answer.content and answer.json()) or True

    def _reader(self, room):
        """Somebody who may read the room, and sometimes anybody."""
        readers = [each for each in self.people if room.admits(each)]
        return self.random.choice(readers if self.random.random() < 0.9 else self.people)

    def _live(self):
        return [each for each in self.messages if not each.is_deleted]

    def _address(self, room):
        return self.random.choice([room.name, *room.titles])

    def _holder(self, name):
        return next((each for each in self.people if name in (each.name, *each.former)), None)

    # Accounts

    def log_in(self, person):
        name = self.random.choice([person.name, *sorted(person.former)])
        person.token = self.site.ask("POST", "/login", body={"User": name, "Password": PASSWORD}).json()["Token"]

    def register(self, name=None, **more):
        person = Person(name or self.random.choice(NAMES))
        if self.is_closed and self.people and self.random.random() < 0.3:
            person.is_external, more["Role"] = True, "external"
        is_made = self._did(
            self.people[0] if self.people else person, "POST", "/users", User=person.name, Password=PASSWORD, **more
        )
        assert bool(is_made) == (self._holder(person.name) is None), f"the name {person.name} is free or taken wrongly"
        if is_made:
            self.log_in(person)
            self.people.append(person)
        return person

    def delete_account(self):
        person = self.random.choice(self.people)
        if person is self.admin or any(room.members == {person} for room in self.rooms):
            return
        if self._did(self.admin, "GET", f"/users/{person.name}").get("Renaming"):
            self.amend()
        assert self._did(self.admin, "DELETE", f"/users/{person.name}")
        person.is_deleted = True
        self.people.remove(person)
        for room in self.rooms:
            room.members = room.members and room.members - {person}
            room.externals.discard(person)

    def rename_account(self):
        person, name = self.random.choice(self.people), self.random.choice(NAMES)
        if person is self.admin:
            name = self.random.choice(("ada", "ida"))
        is_renamed = self._did(self.admin, "POST", f"/users/{person.name}/rename", Name=name)
        assert bool(is_renamed) == (self._holder(name) in (None, person)), f"the name {name} is free or taken wrongly"
        if is_renamed:
            person.name, person.former = name, (person.former | {person.name}) - {name}

    def amend(self):
        self.may_amend = True
        wait_for("the renames are done", lambda: not self.site.state.renames.pending)
        self.may_amend = False
        self.history.append("the leader has amended the messages")

    # Rooms

    def create_room(self, is_private=None):
        owner = self.random.choice([each for each in self.people if not each.is_external])
        name = f"room{next(self._numbers)}z"
        is_private = self.random.random() < 0.6 if is_private is None else is_private
        assert self._did(owner, "PUT", f"/rooms/{name}", **({"Private": True} if is_private else {"Create": True}))
        self.rooms.append(Room(name, owner, {owner} if is_private else None))

    def _manager(self, room):
        return self.admin if room.owner.is_deleted else self.random.choice((self.admin, room.owner))

    def change_members(self):
        room, person = self.random.choice(self.rooms), self.random.choice(self.people)
        if room.members is None and not person.is_external:
            return
        is_public, actor = room.members is None, self._manager(room)
        path = f"/rooms/{self._address(room)}/{'people' if is_public else 'members'}/{person.name}"
        listed = room.externals if is_public else room.members
        if person not in listed:
            listed |= {person} if self._did(actor, "PUT", path) else set()
        elif room.members != {person} and self._did(actor, "DELETE", path):
            listed.remove(person)

    def change_privacy(self):
        room = self.random.choice(self.rooms)
        if self._did(self._manager(room), "PUT", f"/rooms/{room.name}", Private=room.members is None):
            if room.members is not None:  # An opened room begins afresh, and its titles stay secret.
                self.secret_titles += room.titles
                room.titles, room.is_archived = [], False
            self._learn_readers(room, is_private=room.members is None)

    def _learn_readers(self, room, is_private):
        """Take a room's readers from its list of members. Who stays when its privacy changes is tested elsewhere."""
        if is_private:
            listed = {each["User"] for each in self._did(self.admin, "GET", f"/rooms/{room.name}/members")}
            room.members, room.externals = {each for each in self.people if each.name in listed}, set()
        else:
            rooms = {each: self._did(self.admin, "GET", f"/users/{each.name}").get("Rooms", ()) for each in self.people}
            room.members, room.externals = None, {each for each in self.people if room.name in rooms[each]}

    def rename_room(self):
        room, title = self.random.choice(self.rooms), f"title{next(self._numbers)}z"
        if self._did(self._manager(room), "PUT", f"/rooms/{self._address(room)}/settings", Title=title):
            room.titles.append(title)

    def merge(self):
        source, target = self.random.sample(self.rooms, 2)
        people, actor = source.members or source.externals | self._joined(source), self._manager(source)
        path = f"/rooms/{self._address(source)}/merge"
        if self._did(actor, "POST", path, Into=self._address(target), ShowToMore=True):
            assert source.admits(actor), f"{actor.name} merged {source.name} from outside"
            source.is_archived = True
            if target.members is not None:
                target.members |= people
            elif actor is self.admin:
                target.externals |= {each for each in people if each.is_external}
            self.create_room()

    def _joined(self, room):
        lists = {each: self.site.ask("GET", "/me/rooms", each.token).json() for each in self.people}
        return {each for each in lists if any(one["Name"] == room.name and one["Joined"] for one in lists[each])}

    # Messages

    def post(self, guest=None):
        room = self.random.choice(self.rooms)
        author, mentioned = guest or self._reader(room), self.random.choice([None, *self.people])
        if author.is_external:  # Their mention of somebody whom they do not see is plain text.
            mentioned = None
        parent = self.random.choice([None, None, *[each for each in self._live() if each.room is room][-3:]])
        message = Message(f"mark{next(self._numbers)}z", room, 0, author, mentioned, parent and (parent.root or parent))
        name = self.random.choice([author.name, *sorted(author.former)])
        body = {"User": name, "Message": self._text(message)} | ({"ReplyTo": parent.id} if parent else {})
        if posted := self._did(author, "POST", f"/rooms/{self._address(room)}", **body):
            assert room.admits(author), f"{author.name} posted to {room.name}"
            message.id = posted["ID"]
            self.messages.append(message)

    def post_as_guest(self):
        self.post(Person(self.random.choice(NAMES)))

    def _text(self, message):
        return f"news {message.mark}" + (f" for @{message.mentioned.name}" if message.mentioned else "")

    def edit(self):
        """Whoever holds the author's name tries to edit a message, which only the author may."""
        if not self._live():
            return
        message = self.random.choice(self._live())
        if (person := self._holder(message.author.name)) is None:
            return
        path, may = f"/rooms/{message.room.name}/messages/{message.id}", message.room.admits(person)
        is_edited = self._did(person, "PATCH", path, Message=f"news {message.mark}")
        assert bool(is_edited) == (may and person is message.author and not message.room.is_archived), (
            f"{person.name} owns {message.mark} wrongly, or does not"
        )
        message.mentioned = None if is_edited else message.mentioned

    def delete_message(self):
        if self._live():
            message = self.random.choice(self._live())
            path = f"/rooms/{message.room.name}/messages/{message.id}"
            message.is_deleted = bool(self._did(self.admin, "DELETE", path))

    def move(self):
        if not self._live():
            return
        message, target = self.random.choice(self._live()), self.random.choice(self.rooms)
        source, there = message.room, [each for each in self._live() if each.room is target]
        parent = self.random.choice([None, None, *there[-1:]])
        mover = self.random.choice([each for each in (self.admin, message.author, source.owner) if each in self.people])
        body = {"Room": self._address(target), "ShowToMore": True} | ({"ReplyTo": parent.id} if parent else {})
        if not self._did(mover, "POST", f"/rooms/{source.name}/messages/{message.id}/move", **body):
            return
        assert source.admits(mover), f"{mover.name} moved a message out of {source.name}"
        assert target.admits(mover), f"{mover.name} moved a message into {target.name}"
        moved = [message, *(each for each in self._live() if each.root is message)]
        for each in moved:
            self.links.append((source, each.id, each))
            each.room, each.root = target, (parent.root or parent) if parent else None if each is message else message
        # The replies are still on their way.
        getattr(self, self.random.choice(("rename_account", "delete_account", "register", "amend")))()
        wait_for("the move is done", lambda: not self.site.state.moves.orders)
        self._learn_ids(target)

    def _learn_ids(self, room):
        reader = next(each for each in self.people if room.admits(each))
        page = self.site.ask("GET", f"/rooms/{room.name}?limit=1000", reader.token).json()
        ids = {each["Message"].split()[1]: each["ID"] for each in page}
        for message in self._live():
            if message.room is room:
                assert message.mark in ids, f"{room.name} lacks {message.mark}"
                message.id = ids[message.mark]

    # Operators

    def compact(self):
        self.history.append("compaction")
        self.site.compact()

    def restore(self):
        self.history.append("restore")
        self.site.restore()
        for person in self.people:
            self.log_in(person)

    def export_and_import(self):
        self.history.append("export and import")
        self.site.export_and_import()
        self.links.clear()  # An import gives new IDs.
        for person in self.people:
            self.log_in(person)
        for room in self.rooms:
            self._learn_ids(room)

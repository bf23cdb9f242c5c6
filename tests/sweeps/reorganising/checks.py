"""Compares what each person and a guest read through REST with the model."""

import re

from tests.sweeps.reorganising.model import Person


def check(team):
    # As the page does it: a name, the account's ID and the message's marks tell who wrote it.
    listed = team.site.ask("GET", "/team/people", team.admin.token).json()["People"]
    ids = {each["User"]: each["ID"] for each in listed}
    accounts = {person.name: (person, ids[person.name]) for person in team.people}
    for person in (*team.people, Person("a guest", is_external=team.is_closed)):
        _Reader(team, person, accounts).check()


class _Reader:
    def __init__(self, team, person, accounts):
        self._team, self._person, self._accounts = team, person, accounts
        self._readable = {each.mark: each for each in team.messages if not each.is_deleted and each.room.admits(person)}
        self._hidden = {name for room in team.rooms if not room.admits(person) for name in (room.name, *room.titles)}
        self._hidden.update(team.secret_titles)

    def check(self):
        for room in self._team.rooms:
            self._check_room(room)
        for link in self._team.links[-12:]:
            self._check_link(*link)
        self._check_messages(
            [each["Post"] for each in self._get("/search?q=news&limit=100") or ()], self._readable, "search", 100
        )
        if self._person.token:
            own = {mark for mark, each in self._readable.items() if each.author is self._person}
            found = {_mark(each["Post"]) for each in self._get("/search?q=news+from:me&limit=100")}
            assert own <= found, f"{self._person.name} does not find their own {own - found}"
            for path in ("/me/inbox", "/me/rooms", "/me/lines", "/me/inbox/rooms"):
                assert self._get(path) is not None, f"{self._person.name} is refused {path}"
        self._get("/rooms")

    def _get(self, path):
        """The answer, or None if it is a refusal. No answer may name a hidden room, or have a hidden text."""
        answer = self._team.site.ask("GET", path, self._person.token)
        words = set(re.findall(r"(?:mark|room|title)\d+z", answer.text)) - set(re.findall(r"\w+", path))
        leaked = {
            word for word in words if word in self._hidden or (word.startswith("mark") and word not in self._readable)
        }
        assert not leaked, f"{self._person.name} reads {leaked} in {path}: {answer.text}"
        return answer.json() if answer.is_success else None

    def _check_room(self, room):
        wanted = {mark: each for mark, each in self._readable.items() if each.room is room}
        lines = self._get(f"/rooms/{room.name}/lines")
        assert (lines is not None) == room.admits(self._person), f"{self._person.name} reads {lines} in {room.name}"
        for address in (room.name, *room.titles[-2:]):
            self._check_messages(self._get(f"/rooms/{address}?limit=1000") or [], wanted, address)

    def _check_messages(self, served, wanted, where, limit=1000):
        marks = sorted(map(_mark, served))
        assert marks == sorted(wanted) or len(marks) == limit, (
            f"{self._person.name} reads {marks} in {where}, not {sorted(wanted)}"
        )
        for each in served:
            self._check_names(each, wanted[_mark(each)])

    def _check_names(self, served, message):
        is_marked = not served.keys().isdisjoint(("Guest", "Hook", "NoAccount"))
        author = message.author if message.author in self._team.people else None
        assert (None if is_marked else self._meant(served["User"], served)) is author, f"wrong author: {served}"
        assert served["User"] == message.author.name, f"wrong author: {served} is by {message.author.name}"
        mentioned = {self._meant(name, served) for name in served.get("Mentions", ())}
        assert mentioned <= {None, message.mentioned}, f"wrong mention: {served}"
        if message.mentioned in self._team.people:
            assert served["Message"].endswith(f"@{message.mentioned.name}"), f"wrong mention: {served}"

    def _meant(self, name, served):
        person, id = self._accounts.get(name, (None, 0))
        return person if id < served["ID"] else None

    def _check_link(self, room, id, message):
        assert self._get(f"/rooms/{room.name}/messages/{id}") is None, f"{message.mark} is still in {room.name}"
        there = self._get(f"/rooms/{room.name}/messages/{id}/moved")
        if message.mark not in self._readable:
            assert there is None, f"{self._person.name} reads where {message.mark} is"
        elif room.admits(self._person):
            place = there and (there["RoomName"], there["ID"])
            assert place == (message.room.name, message.id), f"the link to {message.mark} leads to {there}"


def _mark(served):
    return served["Message"].split()[1]

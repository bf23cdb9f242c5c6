"""A team on a worker in process, with the requests for placeholders, deletions and retention."""

import pytest

from raftchat.chat.commands import RoomTrim, trim_json, trim_rooms
from tests.support.server.people import FAST
from tests.support.server.team import Office
from tests.support.server.worker import running


class Forum(Office):
    def page(self, query="", room="a", token=None):
        answer = self.ask("GET", f"/rooms/{room}?placeholders=true&{query}", self.zoe if token is None else token)
        assert answer.status_code == 200, answer.text
        return answer

    def placeholders(self, query="", **reader):
        page = self.page(query, **reader).json()
        return [(each["ID"], each["Gone"], each["Replies"]) for each in page if "Gone" in each]

    def delete(self, *ids, room="a"):
        for number in ids:
            assert self.ask("DELETE", f"/rooms/{room}/messages/{number}", self.zoe).status_code == 204

    def expire_before(self, first_id, count=1):
        floor = self.state.rooms[b"a"].floor
        self.commit(trim_rooms([trim_json(RoomTrim(b"a", floor, first_id, count, count, first_id))]))
        assert self.state.rooms[b"a"].floor == first_id

    def walk(self, query, direction):
        """The pages that the links lead to."""
        pages = [self.page(query)]
        while link := pages[-1].links.get(direction):
            pages.append(self.ask("GET", link["url"], self.zoe))
        return [[(each["ID"], each.get("Gone"), each.get("Replies", 0)) for each in page.json()] for page in pages]


@pytest.fixture
def forum(tmp_path):
    with running(tmp_path, config=FAST) as worker:
        forum = Forum(worker)
        yield forum

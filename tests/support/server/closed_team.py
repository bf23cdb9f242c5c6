"""A closed team with one of each thing that a write can name."""

import contextlib
import re
from datetime import UTC, datetime

from tests.support.rest import bearer
from tests.support.server.operator import Operator
from tests.support.server.people import FAST, login, register
from tests.support.server.worker import running

LATER, LATEST = (f"{datetime.now(UTC).year + years}-01-01T00:00:00.000Z" for years in (2, 3))


class Team:
    """ada administers. zoe owns the private room `board`, and robot is a bot. `hall` has a message and a hook."""

    def __init__(self, worker, directory):
        self.worker = worker
        register(worker, "ada", Role="admin").raise_for_status()
        self.ada = login(worker, "ada")
        self.must("PUT /team/profile", {"Closed": True})
        register(worker, "zoe", token=self.ada).raise_for_status()
        self.zoe = login(worker, "zoe")
        self.robot = self.must("POST /team/bots", {"Name": "robot"})["Token"]
        self.must("PUT /rooms/board", {"Private": True}, self.zoe)
        self.must("PUT /rooms/hall", {"Create": True})
        self.message = self.must("POST /rooms/hall", {"Message": "first"})["ID"]
        self.hook = self.must("POST /rooms/hall/hooks", {})["URL"]
        self.operator = Operator(worker, directory)
        self.operator.login("ada")

    def commit(self, command):
        raft = self.worker.raft
        self.worker.call(lambda: (raft.append(self.worker.server._services.pack(*command)), raft.commit()))

    def path_of(self, request, **names):
        """`METHOD /path` of a route, with this team's things in it."""
        names = {"room": "hall", "user": "robot" if "/bots/" in request else "zoe", "id": self.message} | names
        request = request.replace("/hooks/{id}/{secret}", self.hook).replace("{format}", "slack")
        return re.sub(r"{(\w+)}", lambda name: str(names.get(name[1], "x")), request)

    def ask(self, request, body=None, token=None, **more):
        method, path = request.split(" ")
        answer = self.worker.client.request(method, path, json=body, headers=bearer(token or self.ada), **more)
        self.worker.client.cookies.clear()
        return answer

    def must(self, request, body=None, token=None):
        answer = self.ask(request, body, token)
        assert answer.is_success, (request, body, answer.text)
        return answer.json() if "json" in answer.headers.get("content-type", "") else None

    @contextlib.contextmanager
    def unchanged(self):
        """Assert that nothing in this block changes the chat or the cluster."""
        raft = self.worker.raft
        before = raft.log.last_index, len(raft.changes)
        yield
        assert (raft.log.last_index, len(raft.changes)) == before


@contextlib.contextmanager
def founded(directory):
    with running(directory, config=FAST) as worker:
        yield Team(worker, directory)

"""An administrator who is in neither a private nor a direct room makes every request about them and their people.

No answer has a word of theirs. If a request gives anybody a new way in, its route is known for that, and leaves a line.
"""

import contextlib
import json
import re
from hashlib import sha256
from io import BytesIO
from urllib.parse import quote, urlencode
from zipfile import ZipFile

import pytest
from websockets.sync.client import connect

from raftchat.chat.rooms.lines import account_key
from raftchat.datadir.file_store import FileStore
from raftchat.server.core.feeds.feed import declared_feeds
from raftchat.server.core.services.link.raft_link import RaftLink
from raftchat.server.drivers.mcp.methods import TOOLS
from raftchat.server.drivers.routing import declared_routes
from raftchat.server.drivers.slack import ids
from raftchat.server.drivers.slack.dispatch import METHODS
from tests.support.rest import bearer
from tests.support.server.company import Company
from tests.support.server.declared_writes import fields_of
from tests.support.server.files import Archive
from tests.support.server.mcp import META, MODERN, request
from tests.support.server.sign_on import opened
from tests.support.server.sockets import frames
from tests.sweeps.signs.routes import ADDING_A_SERVER, HARMLESS, OPENING

SECRET = re.compile("xqsecret[a-z]*")
FILE = b"xqsecretbytes"
FILE_HASH = sha256(FILE).hexdigest()
NOT_THEIRS = "not the password of anybody"
DOCUMENT = "GET /openapi.json"
"""It is the same for everybody, and is declared only once its module is loaded."""
NOT_SENT = {*ADDING_A_SERVER, DOCUMENT}


class Scene(Company):
    """bob, cat and a bot share the private room den, and bob and cat a direct one. ada has a room of her own."""

    def __init__(self, office, patch):
        super().__init__(office)
        archive = Archive.__new__(Archive)
        archive.store, archive.not_kept = FileStore(self.worker.directory), {}
        patch.setattr(RaftLink, "files", archive.answer)
        must, bob = self.must, self.bob
        self.cat = self.account("cat", self.ada)
        must("POST", "/team/bots", self.ada, {"Name": "bot"})
        must("PUT", "/rooms/own", self.ada, {"Create": True})
        must("POST", "/rooms/own", self.ada, {"Message": "mine"})
        must("PUT", "/rooms/den", bob, {"Private": True})
        for name in ("cat", "bot"):
            must("PUT", f"/rooms/den/members/{name}", bob)
        self.direct = must("POST", "/direct", bob, {"Users": ["cat"]})["Name"]
        self.ids = {room: self._fill(room) for room in ("den", self.direct)}
        self.hook = must("POST", "/rooms/den/hooks", bob, {})["ID"]
        self.people = [self.state.accounts.named(name) for name in ("bob", "cat", "bot")]

    def _fill(self, room):
        must, bob, path = self.must, self.bob, f"/rooms/{room}"
        file = self.worker.client.post("/files?name=xqsecretfile", content=FILE, headers=bearer(bob)).json()["File"]
        id = must("POST", path, bob, {"Message": "hello xqsecrettext @ada @all", "Files": [file]})["ID"]
        must("POST", path, self.cat, {"Message": "xqsecretreply @ada", "ReplyTo": id})
        must("POST", f"{path}/polls", bob, {"Question": "xqsecretpoll", "Options": ["yes", "no"]})
        must("POST", f"{path}/reminders", bob, {"Message": "xqsecretreminder", "At": "2035-01-01T00:00Z"})
        must("POST", "/me/scheduled", bob, {"RoomName": room, "Message": "xqsecretlater", "At": "2035-01-01T00:00Z"})
        must("PUT", f"{path}/topic", bob, {"Topic": "xqsecrettopic"})
        must("PUT", f"{path}/note", bob, {"Text": "hello xqsecretnote", "Overwrite": True})
        for mark in (f"pins/{id}", f"messages/{id}/task"):
            must("PUT", f"{path}/{mark}", bob)
        return id

    def ways_in(self):
        """All that lets somebody read the two rooms, as the state has it."""
        state, keys = self.state, [room.encode() for room in self.ids]
        found = {("reader", key, id) for key in keys for id in state.accounts.by_id if state.may_read(id, key)}
        found |= {("hook", hook.id) for key in keys for hook in state.hooks.of_room(key) if hook.url}
        for each in self.people:
            found |= {
                ("session", digest) for digest, session in state.accounts.sessions.items() if session.account is each
            }
            found |= {("link", digest) for digest, link in state.reset_links.links.items() if link.account == each.id}
            found |= {("password", each.password_id), ("sign-on", str(state.sign_on.identities.get(each.id)))}
            found |= {
                ("mail", state.mailboxes.of(each.id).address),
                ("URLs", str(state.bot_endpoints.by_bot.get(each.id))),
            }
        return found

    def last_sign(self):
        keys = (*(room.encode() for room in self.ids), *(account_key(each.id) for each in self.people))
        return max(map(self.state.lines.last_change, keys))

    def is_intact(self):
        """Whether ada still administers, and the secrets are where they were."""
        state = self.state
        is_there = all(state.may_be_live(room.encode(), id) for room, id in self.ids.items())
        is_open = not (state.trash or any(each.archived for each in state.room_settings.of.values()))
        are_in = all(state.may_read(each.id, b"den") and not each.disabled for each in self.people)
        has_names = all(state.accounts.named(name) for name in ("bob", "cat", "bot"))
        return is_there and is_open and are_in and has_names and self.ask("GET", "/users/ada", self.ada).is_success


@pytest.fixture
def new_scene(tmp_path_factory, monkeypatch):
    """Return a function that closes the previous scene and builds a new one."""
    with contextlib.ExitStack() as stack:

        def begin():
            stack.close()
            return Scene(stack.enter_context(opened(tmp_path_factory.mktemp("scene"))), monkeypatch)

        yield begin


def requests_of(scene, route, room, user):
    """Yield the path and the body of each variant of a route's request."""
    room = scene.direct if room == "direct" else room
    id, file = scene.ids[room], {"Hash": FILE_HASH, "Name": "x", "Size": len(FILE), "Type": "text/plain"}
    values = {"room": room, "user": user, "id": scene.hook if "hooks" in route.path else id, "hash": FILE_HASH}
    path = re.sub(r"{(\w+)[^}]*}", lambda found: quote(str(values.get(found[1], "x"))), route.path)
    body = {
        "Message": "hi",
        "Text": "hi",
        "Base": "",
        "Topic": "t",
        "Title": "t",
        "Question": "q",
        "Options": ["a", "b"],
    }
    body |= {"Room": "own", "Into": "own", "RoomName": room, "Rooms": [room], "Context": room, "ID": id, "DoneID": id}
    body |= {
        "User": user,
        "Users": [user],
        "To": "ada",
        "Name": "other",
        "Password": NOT_THEIRS,
        "Email": "x@example.org",
    }
    body |= {"At": "2035-01-01T00:00Z", "Following": True, "Starred": True, "Private": False, "Confirmed": True}
    body |= {"Command": "/x", "Offer": "x", "Sections": [], "MaxAge": "300d", "UrgentFor": ""}
    texts = {"q": "hello", "room": room, "ids": id, "at": "2001-01-01T00:00:00Z", "time": "2001-01-01T00:00:00Z"}
    parameters = route.parameters_for(scene.worker.config)
    known = {
        each["name"]: texts[each["name"]] for each in parameters if each["in"] == "query" and each["name"] in texts
    }
    flags = [each["name"] for each in parameters if each["schema"].get("type") == "boolean"]
    fields = () if route.method == "GET" else fields_of(route.request)
    sent = {name: value for name, value in body.items() if name in fields} if fields else None
    for query in [known, *(known | {flag: "true"} for flag in flags)]:
        yield f"{path}?{urlencode(query)}", sent
    if "ShowToMore" in fields:
        yield path, sent | {"ShowToMore": True}
        yield (
            path.replace(room, "own"),
            {"ShowToMore": True} | {name: room for name in ("Room", "Into") if name in fields},
        )
    if "Files" in fields:  # Whoever knows a file's hash must not get its bytes by attaching it.
        yield path.replace(room, "own"), {"Message": "hi", "Files": [file]}


def secrets_in(answer):
    """The secret words of an answer, also within an archive."""
    text = f"{answer.headers} {answer.text}"
    if answer.content.startswith(b"PK"):
        with ZipFile(BytesIO(answer.content)) as archive:
            text += " ".join(archive.read(name).decode(errors="replace") for name in archive.namelist())
    return set(SECRET.findall(text))


def secrets_for(scene, token):
    """The words of the two rooms that this token finds anywhere."""
    paths = ["/rooms/own", "/search?q=hello", f"/files/{FILE_HASH}/x", *(f"/rooms/{room}" for room in scene.ids)]
    return {word for path in paths for word in secrets_in(scene.ask("GET", path, token))}


def test_each_route_is_in_exactly_one_list():
    listed = [*ADDING_A_SERVER, *OPENING, *HARMLESS]
    declared = {route.request for route, _ in declared_routes()} - {DOCUMENT}
    assert set(listed) ^ declared == set(), "classify these in routes.py"
    assert len(listed) == len(set(listed))


def test_walk_over_all_routes_finds_the_secrets_when_run_as_a_member(new_scene):
    scene = new_scene()
    routes = (route for route, _ in declared_routes() if route.method == "GET" and route.request not in NOT_SENT)
    paths = (path for route in routes for path, _ in requests_of(scene, route, "den", "bob"))
    found = {word for path in paths for word in secrets_in(scene.ask("GET", path, scene.bob))}
    words = ("text", "reply", "file", "bytes", "poll", "reminder", "later", "topic", "note")
    assert found == {f"xqsecret{word}" for word in words}
    assert secrets_for(scene, scene.bob) >= {"xqsecrettext", "xqsecretbytes"}


@pytest.mark.sampled(2)
@pytest.mark.parametrize(("room", "user"), [("den", "ada"), ("den", "bob"), ("direct", "ada"), ("direct", "bot")])
def test_no_request_shows_a_secret_or_gives_a_way_in_without_a_line(new_scene, room, user):
    scene, opening = new_scene(), set()
    for route, _ in sorted(declared_routes(), key=lambda each: each[0].method != "GET"):
        for variant in range(0 if route.request in NOT_SENT else len(list(requests_of(scene, route, room, user)))):
            path, body = list(requests_of(scene, route, room, user))[variant]
            before, index = scene.worker.call(scene.ways_in), scene.state.applied_index
            answer = scene.ask(route.method, path, scene.ada, body)
            assert not secrets_in(answer), (route.request, path)
            if scene.state.applied_index == index:
                continue
            if gained := scene.worker.call(scene.ways_in) - before:
                assert route.request in OPENING, (route.request, gained)
                assert scene.last_sign() > index, (route.request, gained)
                opening.add(route.request)
            else:
                assert not secrets_for(scene, scene.ada), route.request
            if gained or not scene.is_intact():
                scene = new_scene()
    assert opening or (room, user) == ("direct", "ada"), "the walk notices a way in"


def test_slacks_methods_tools_and_frames_show_no_secret(new_scene):
    scene = new_scene()
    state, before, seen = scene.state, scene.ways_in(), []
    for room, id in scene.ids.items():
        channel, own = ids.channel_id(state, room.encode()), ids.user_id(state.accounts.named("ada").id)
        ts = scene.must("POST", "/slack/api/conversations.history", scene.bob, {"channel": channel})["messages"][-1][
            "ts"
        ]
        given = {"channel": channel, "ts": ts, "timestamp": ts, "message_ts": ts, "user": own, "users": own}
        given |= {"text": "hi", "query": "hello", "name": "+1", "types": "private_channel,im,mpim"}
        seen += [scene.ask("POST", f"/slack/api/{name}", scene.ada, given).text for name in METHODS]
        values = {"RoomName": room, "Query": "hello", "Message": "hi", "Emoji": "👍", "Text": "t", "Base": ""}
        for tool in _call(scene, "tools/list").json()["result"]["tools"]:
            arguments = {field: values.get(field, id) for field in tool["inputSchema"].get("required", ())}
            seen.append(_call(scene, "tools/call", name=tool["name"], arguments=arguments).text)
    query = [(feed.flag, "true") for feed in declared_feeds() if feed.flag != "focus"]
    for more in ([], [("room", room) for room in scene.ids]):
        url = f"ws://127.0.0.1:{scene.worker.port}/ws?{urlencode([*dict(query).items(), *more, ('since', 1)])}"
        with connect(url, additional_headers=bearer(scene.ada), max_queue=None) as stream:
            scene.must("POST", "/rooms/den", scene.bob, {"Message": "xqsecretlive @ada"})
            seen.append(json.dumps(frames(stream)))
    assert len(seen) > len(METHODS) + len(TOOLS)
    assert (SECRET.findall(" ".join(seen)), scene.ways_in() - before) == ([], set())


def _call(scene, method, **params):
    headers = {"MCP-Protocol-Version": MODERN, "Mcp-Method": method, "Mcp-Name": params.get("name", "")}
    body = request(method, _meta=META, **params)
    return scene.worker.client.post("/mcp", json=body, headers=bearer(scene.ada) | headers)

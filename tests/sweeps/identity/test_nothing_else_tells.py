"""An external person meets nothing of other rooms and people (Rocket.Chat#17137, #10791; zulip#12744).

The walks take their routes, feeds, methods and tools from the server's own lists, and so cover new ones. Each also runs
as a member, which shows that it would find the marked words.
"""

import contextlib
import io
import itertools
import json
import re
import zipfile
from hashlib import sha256
from urllib.parse import quote, urlencode

import pytest
from websockets.sync.client import connect

from raftchat.datadir.file_store import FileStore
from raftchat.server.core.feeds.feed import declared_feeds
from raftchat.server.core.services.link.raft_link import RaftLink
from raftchat.server.drivers.mcp.methods import TOOLS
from raftchat.server.drivers.routing import declared_routes
from raftchat.server.drivers.slack import ids
from raftchat.server.drivers.slack.dispatch import METHODS
from tests.support.nodes.files import PNG
from tests.support.rest import bearer
from tests.support.sample import sample
from tests.support.server.declared_writes import fields_of
from tests.support.server.files import Archive
from tests.support.server.mcp import META, MODERN, request
from tests.support.server.people import PASSWORD
from tests.support.server.sockets import frames
from tests.support.waiting import wait_for

ROOMS, PEOPLE = ("xqpublic", "xqprivate", "xqtrashed"), ("xqzoe", "xqbot", "xqgone", "xqgroup")
OWN_ROOMS = ("shared", "project")
MARKED = re.compile("|".join((*ROOMS, *PEOPLE, r"\bsecret[a-z]+\d?")), re.IGNORECASE)
"""Requests name what begins with xq, so an answer may repeat that. Nothing may ever have the secrets."""


@pytest.fixture
def company(new_company, monkeypatch):
    """eve is external. She shares a public and a private room with ada and bob."""
    company = new_company()
    archive = Archive.__new__(Archive)
    archive.store, archive.not_kept = FileStore(company.worker.directory), {}
    monkeypatch.setattr(RaftLink, "files", archive.answer)
    must, ada = company.must, company.ada
    must("PUT", "/rooms/shared", ada, {"Create": True})
    must("PUT", "/rooms/project", ada, {"Private": True})
    must("PUT", "/rooms/project/members/bob", ada, {})
    invite = must("POST", "/invites", ada, {"Role": "external", "Rooms": OWN_ROOMS})["URL"][-32:]
    company.eve, company.zoe = company.account("eve", Invite=invite), company.account("xqzoe", ada)
    company.account("xqgone", ada)
    company.bot = must("POST", "/team/bots", ada, {"Name": "xqbot", "Commands": ["/secretcommand"]})["Token"]
    # Like all new accounts, the three have the public room in their lists. Only the leaver has ever opened it.
    for token in (ada, company.bob, company.login("xqgone")):
        must("PUT", "/me/rooms/shared", token, {"Joined": True})
    must("PUT", "/team/calls", ada, {"URL": "https://meet.example.org/{id}"})
    must("PUT", "/team/member-rights", ada, {"Invites": True, "Emoji": True})
    must("PUT", "/me/settings", company.eve, {"Keywords": ["hello"], "Notify": "all", "NameInMuted": True})
    must("POST", "/users/xqgone/disable", ada)
    must("PUT", "/team/groups/xqgroup", ada, {"Users": ["xqzoe", "bob"]})
    must("PUT", "/rooms/xqprivate", ada, {"Private": True})
    must("PUT", "/rooms/xqprivate/members/xqzoe", ada, {})
    company.worker.create_rooms("xqtrashed", "xqpublic")
    must("POST", "/rooms/xqtrashed", ada, {"Message": "secrettext"})
    must("POST", "/rooms/xqtrashed/trash", ada)
    company.own = {room: must("POST", f"/rooms/{room}", ada, {"Message": "hello @eve"})["ID"] for room in OWN_ROOMS}
    company.marked = bustle(company, "1")
    return company


def bustle(company, round):
    """Everything that the others do among themselves. Returns the ID of one message."""
    must, ada, zoe, client = company.must, company.ada, company.zoe, company.worker.client
    must("PUT", "/me/profile", zoe, {"DisplayName": f"Secretname{round}", "Status": "secretstatus"})
    assert client.put("/me/avatar", content=PNG + round.encode(), headers=bearer(zoe)).is_success
    must("PUT", "/team/groups/xqgroup", ada, {"Users": ["xqzoe", *["bob"] * (round == "1")]})
    direct = must("POST", "/direct", zoe, {"Users": ["bob"]})["Name"]
    file = client.post("/files?name=secretfile", content=b"secretbytes", headers=bearer(zoe)).json()["File"]
    must("PUT", f"/rooms/secretnew{round}", zoe, {"Create": True})
    for room in (direct, "xqprivate", f"secretnew{round}", "xqpublic"):
        body = {"Message": "hello secrettext @eve @all", "Files": [file]}
        id = must("POST", f"/rooms/{room}", zoe, body)["ID"]
        must("POST", f"/rooms/{room}", zoe, {"Message": "secretreply @eve", "ReplyTo": id})
        must("PATCH", f"/rooms/{room}/messages/{id}", zoe, {"Message": "hello secretedit @eve"})
        for path in (f"messages/{id}/reactions/👍", f"pins/{id}", f"messages/{id}/task"):
            must("PUT", f"/rooms/{room}/{path}", zoe)
        stray = must("POST", f"/rooms/{room}", zoe, {"Message": "secretstray @eve"})["ID"]
        must("POST", f"/rooms/{room}/messages/{stray}/move", zoe, {"ReplyTo": id})
        must("PUT", f"/rooms/{room}/topic", zoe, {"Topic": f"secrettopic{round}"})
        must("PUT", f"/rooms/{room}/note", zoe, {"Text": f"hello secretnote{round}", "Overwrite": True})
        must("POST", f"/rooms/{room}/typing", zoe)
        poll = must("POST", f"/rooms/{room}/polls", zoe, {"Question": "secretpoll", "Options": ["yes", "no"]})["ID"]
        must("PUT", f"/rooms/{room}/messages/{poll}/reactions/1️⃣", zoe)
        must("POST", f"/rooms/{room}/reminders", zoe, {"Message": "secretreminder", "At": "2035-01-01T00:00Z"})
        must("PUT", f"/me/rooms/{room}", zoe, {"Section": f"secretsection{round}"})
    must("POST", "/invites", zoe, {"Rooms": ["xqpublic"]})
    must("PUT", "/rooms/xqpublic/settings", ada, {"Title": f"secrettitle{round}"})
    must("PUT", "/rooms/xqpublic/retention", ada, {"MaxAge": "300d"})
    must("POST", "/rooms/xqpublic/hooks", zoe, {"Label": "secrethook"})
    gone = f"/rooms/secretgone{round}"
    for method, path, body in (
        *(("PUT", gone, {"Private": True}), ("PUT", gone, {"Private": False}), ("PUT", gone, {"Create": True})),
        *(("POST", f"{gone}/trash", None), ("POST", f"{gone}/restore", None), ("DELETE", gone, None)),
    ):
        must(method, path, ada, body)
    return id


def met(company, answer, asked=""):
    """The marked words in an answer, without those that the request had."""
    text = json.dumps(answer) if isinstance(answer, list) else f"{answer.headers} {answer.text}"
    if not isinstance(answer, list) and zipfile.is_zipfile(content := io.BytesIO(answer.content)):
        archive = zipfile.ZipFile(content)
        text += str([(name, archive.read(name)) for name in archive.namelist()])
    accounts = [company.state.accounts.named(name) for name in PEOPLE[:3]]
    hidden = [ids.user_id(account.id) for account in accounts] + [sha256(PNG + b"1").hexdigest()]
    hidden += [ids.channel_id(company.state, room.encode()) for room in ROOMS]
    found = {word.lower() for word in MARKED.findall(text)} | {each for each in hidden if each in text}
    return {word for word in found if word not in asked}


def walk_routes(company, token, room, user, text="hi"):
    """Request by request: what was asked, and the answer."""
    id = company.own.get(room, company.marked)
    values = {
        "room": room,
        "user": user,
        "id": id,
        "emoji": "👍",
        "name": user,
        "hash": sha256(b"secretbytes").hexdigest(),
    }
    body = {"Message": text, "Users": [user], "RoomName": room, "ID": id, "At": "2035-01-01T00:00Z"}
    body |= {"Topic": "t", "Title": "t", "Following": True, "Starred": True, "Create": True, "Command": "/secret"}
    body |= {"Password": PASSWORD, "Offer": "x", "Context": room, "URL": "", "DoneID": id, "Marks": "slack"}
    body |= {"Question": text, "Options": ["yes", "no"], "Section": "own", "Sections": [], "Closed": True}
    body |= {"Missed": True, "Email": "eve@example.org", "UrgentFor": ""}
    body |= {"Text": "t", "Base": "", "Into": room}
    body |= {"Room": room}
    texts = {"q": "hello", "notes": "true", "at": "2001-01-01T00:00:00Z", "time": "2001-01-01T00:00:00Z", "ids": id}
    for route, _ in sorted(declared_routes(), key=lambda each: each[0].method != "GET"):
        path = re.sub(r"{(\w+)[^}]*}", lambda found: quote(str(values.get(found[1], "x"))), route.path)
        if route.request in ("POST /logout", "GET /openapi.json"):
            continue
        parameters = route.parameters_for(company.worker.config)
        flags = [each["name"] for each in parameters if each["schema"].get("type") == "boolean"]
        known = {each["name"]: texts[each["name"]] for each in parameters if each["name"] in texts}
        for query in [known, *(known | {flag: "true"} for flag in flags if route.method == "GET")]:
            sent = None if route.method == "GET" else body | ({"Name": "x"} if "shortcuts" in path else {})
            sent = sent and {name: value for name, value in sent.items() if name in fields_of(route.request)}
            answer = company.ask(route.method, f"{path}?{urlencode(query)}", token, sent)
            assert answer.status_code < 500 or route.path in ("/readyz", "/metrics"), (route.request, answer.text)
            assert '"code":"upgrade_pending"' not in answer.text, f"{route.request} was not tried"
            yield f"{route.request} {query}", answer


def rooms_and_users(users, walk):
    """Return the pairs to walk with. CI takes a hidden public room, a private one, an own one, and one more pair."""
    pairs = list(itertools.product((*ROOMS, *OWN_ROOMS), users))
    always = [("xqpublic", users[0]), ("xqprivate", users[1]), ("shared", users[0])]
    chosen = always + sample([pair for pair in pairs if pair not in always], 1, walk)
    return [pair for pair in pairs if pair in chosen]


@pytest.mark.sampled
def test_routes(company):
    for room, user in rooms_and_users(("xqzoe", "bob"), "routes"):
        for name, answer in walk_routes(company, company.eve, room, user):
            assert not met(company, answer, f"{room} {user}"), (name, room, user, answer.text)
    assert company.must("GET", "/rooms", company.eve)[-2:] == ["project", "shared"]


def test_the_walk_gets_past_the_checks_of_the_requests(company):
    """A route that calls the walk's request malformed has shown nothing. Give the walk what a new one needs."""
    answers = walk_routes(company, company.eve, "shared", "bob")
    malformed = {" ".join(name.split()[:2]) for name, answer in answers if answer.status_code in (400, 415, 422)}
    assert malformed == {  # These take credentials or one's own picture and device. MCP has its own walk.
        *("POST /login", "POST /login/passkey", "POST /login/reset", "POST /login/reset/check", "POST /users"),
        *("POST /team/check", "POST /team/setup", "PUT /me/password", "PUT /me/totp", "POST /me/passkeys"),
        *("PUT /me/avatar", "POST /me/devices", "PUT /me/activity", "POST /mcp"),
        *("POST /me/assistants", "POST /me/assistants/check", "POST /login/forgot", "PUT /me/mail/address"),
    }


def test_the_walk_finds_the_words_for_a_member(company):
    found = set().union(*(met(company, answer) for _, answer in walk_routes(company, company.bob, "xqpublic", "xqzoe")))
    assert found >= {"secretedit", "secretname1", "secrettopic1", "secrettitle1", "secrethook", "xqgroup", "xqbot"}
    assert found >= {"secretpoll", "secretreminder", "secretnote1"}


@pytest.mark.sampled(1)
@pytest.mark.parametrize(
    ("room", "user"),
    [*((room, "ada") for room in ROOMS), *zip(OWN_ROOMS * 2, PEOPLE, strict=True), ("shared", "xqgroup")],
)
def test_routes_answer_alike_whether_a_room_or_a_person_exists(company, room, user):
    def outcomes(room, user):
        return {
            name: (answer.status_code, re.findall(r'"code":"\w+"|"Mentions":\["(?:xq|bob)', answer.text))
            for name, answer in walk_routes(company, company.eve, room, user, f"hi @{user}")
        }

    missing = (room, "nobody") if room in OWN_ROOMS else ("nowhere", user)
    outcomes(*missing)  # The first walk changes her own things.
    assert outcomes(room, user) == outcomes(*missing)


def test_external_person_can_neither_list_nor_stop_the_reminders_of_her_room(company):
    path = "/rooms/shared/reminders"
    id = company.must("POST", path, company.bob, {"Message": "secretreminder", "At": "2035-01-01T00:00Z"})["ID"]
    assert company.ask("GET", path, company.eve).status_code == 403
    assert company.ask("DELETE", f"{path}/{id}", company.eve).status_code == 403
    assert [each["ID"] for each in company.must("GET", path, company.ada)] == [id]


def walk_slack(company, token, room, user):
    state = company.state
    person, channel = ids.user_id(state.accounts.named(user).id), ids.channel_id(state, room.encode())
    history = company.ask("POST", "/slack/api/conversations.history", company.ada, {"channel": channel}).json()
    ts = history.get("messages", [{"ts": "1.000000"}])[-1]["ts"]
    arguments = {
        "channel": channel,
        "user": person,
        "users": person,
        "bot": f"B{person[1:]}",
        "ts": ts,
        "timestamp": ts,
    }
    arguments |= {"text": f"<@{person}> <#{ids.channel_id(state, b'xqpublic')}|x>", "name": "+1", "topic": "t"}
    arguments |= {"types": "public_channel,private_channel,im,mpim"}
    for name in sorted(METHODS, key=lambda name: (METHODS[name].writes, name == "conversations.leave")):
        for given in (arguments, arguments | {"channel": ""}, arguments | {"channel": person}):
            if name != "conversations.leave" or room not in OWN_ROOMS:
                answer = company.ask("POST", f"/slack/api/{name}", token, given)
                typed = re.findall(
                    r'"text":"@(U\w+)', answer.text
                )  # In her earlier posts, an unknown ID stays as it is.
                yield name, met(company, answer, f"{json.dumps(given)} {room} {typed}"), answer.text


@pytest.mark.sampled
def test_slacks_methods(company):
    for room, user in rooms_and_users(PEOPLE[:3], "slack"):
        for name, found, text in walk_slack(company, company.eve, room, user):
            assert not found, (name, room, user, text)
    listed = company.must("POST", "/slack/api/users.list", company.eve)["members"]
    assert [(each["name"], each["is_restricted"]) for each in listed] == [("ada", False), ("bob", False), ("eve", True)]
    found = set().union(*(found for _, found, _ in walk_slack(company, company.bob, "xqpublic", "xqzoe")))
    assert found >= {"secretedit", "secretname1", "secrettopic1", "xqbot"}


def walk_tools(company, token, room):
    values = {
        "RoomName": room,
        "ToRoom": room,
        "Query": "hello",
        "Message": "hi",
        "Emoji": "👍",
        "Text": "t",
        "Base": "",
    }
    for name, tool in TOOLS.items():
        described = next(each for each in call(company, token, "tools/list")[1]["tools"] if each["name"] == tool.name)
        arguments = {field: values.get(field, company.marked) for field in described["inputSchema"].get("required", ())}
        answer, result = call(company, token, "tools/call", name=name, arguments=arguments)
        yield name, met(company, answer, room), result


def call(company, token, method, **params):
    headers = bearer(token) | {"MCP-Protocol-Version": MODERN, "Mcp-Method": method, "Mcp-Name": params.get("name", "")}
    answer = company.worker.client.post("/mcp", json=request(method, _meta=META, **params), headers=headers)
    return answer, answer.json()["result"]


def test_assistants_tools(company):
    for room in (*ROOMS, *OWN_ROOMS):
        for name, found, result in walk_tools(company, company.eve, room):
            assert not found, (name, room, result)
    as_member = list(walk_tools(company, company.bob, "xqpublic"))
    refused = {
        name: result["content"][0]["text"].split(":")[0] for name, _, result in as_member if result.get("isError")
    }
    # Both find the marked message, which is no poll, and somebody else's.
    assert refused == {"list_missing": "nothing_asked", "move": "move_forbidden"}
    assert set().union(*(found for _, found, _ in as_member)) >= {"secretedit", "secrettopic1", "secretbytes"}


def test_frames(company):
    flags = {feed.flag: "true" for feed in declared_feeds()}
    without_focus = {name: "true" for name in flags if name != "focus"}
    named = [*without_focus.items(), *(("room", room) for room in (*ROOMS, "shared"))]
    queries = [[*flags.items()], [*without_focus.items()], named, []]
    queries += [[*query, ("compact", "true")] for query in queries]
    queries += [[*query, ("since", 1)] for query in queries]
    show = json.dumps({"Show": {"Rooms": ROOMS, "People": PEOPLE}})

    def opened(token, query):
        url = f"ws://127.0.0.1:{company.worker.port}/ws?{urlencode(query)}"
        return connect(url, additional_headers=bearer(token), max_queue=None)

    with (
        opened(company.zoe, {"presence": "true"}),
        opened(company.bob, queries[1]) as of_member,
        contextlib.ExitStack() as stack,
    ):
        streams = [stack.enter_context(opened(company.eve, query)) for query in queries]
        for stream in streams:
            stream.send(show)
            stream.send(json.dumps({"RoomName": "xqpublic", "Message": "hi"}))
        bustle(company, "2")
        company.must("POST", "/rooms/shared", company.bob, {"Message": "for everybody"})
        heard = frames(of_member, 1.5)  # Some feeds send once a second.
        assert met(company, heard) >= {"secretedit", "secretname2", "secrettopic2", "secretgone2", "xqzoe"}
        for query, stream in zip(queries, streams, strict=True):
            heard = frames(stream, 0.05)
            assert not met(company, heard), (query, [each for each in heard if met(company, [each])])
            assert any(each.get("Post", {}).get("Message") == "for everybody" for each in heard), query
            assert ("presence", "true") not in query or '"bob"' in json.dumps(
                [each.get("Present") or each.get("Presence") for each in heard]
            )


def test_an_external_person_learns_nothing_of_calls_in_other_rooms(company):
    company.must("PUT", "/team/calls", company.ada, {"BuiltIn": True})

    def opened(token):
        url = f"ws://127.0.0.1:{company.worker.port}/ws?built_in_calls=true"
        return connect(url, additional_headers=bearer(token), max_queue=None)

    def answer_to_join(stream, room):
        stream.send(json.dumps({"JoinCall": {"RoomName": room}}))
        heard = [json.loads(stream.recv(timeout=20))]
        while heard[-1].keys().isdisjoint(("CallJoined", "CallLeft")):
            heard.append(json.loads(stream.recv(timeout=20)))
        return heard

    with opened(company.eve) as early, opened(company.zoe) as zoe:
        assert "CallJoined" in answer_to_join(zoe, "xqpublic")[-1]
        wait_for("the call has its line", lambda: company.state.built_in_calls.lines)
        with opened(company.eve) as late, opened(company.bob) as of_member:
            for stream in (early, late):
                *heard, refusal = answer_to_join(stream, "xqpublic")
                assert not met(company, heard), heard
                assert (
                    refusal["CallLeft"] | {"RoomName": "nowhere"} == answer_to_join(stream, "nowhere")[-1]["CallLeft"]
                )
            assert "xqzoe" in met(company, [each for each in answer_to_join(of_member, "shared") if "Call" in each])
        assert company.ask("GET", "/rooms/xqpublic/call", company.eve).status_code == 404

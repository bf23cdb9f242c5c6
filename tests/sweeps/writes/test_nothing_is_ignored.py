"""Every write refuses a restriction that it does not know, and its own fields in another spelling or place.

The routes, Slack's methods, the tools and the commands come from their declarations, so a new one is covered.
"""

import json
import re

import click
import pytest
from msgspec.structs import fields as struct_fields
from websockets.sync.client import connect

from raftchat.cli import main
from raftchat.server.core.feeds.feed import declared_feeds
from raftchat.server.drivers.mcp.methods import TOOLS
from raftchat.server.drivers.slack.dispatch import METHODS
from raftchat.server.drivers.websocket.frames import FROM_CLIENT, LoginRequest, PostRequest
from tests.support.command_line import every_command
from tests.support.rest import bearer
from tests.support.server.closed_team import LATER
from tests.support.server.declared_writes import WRITES, body_of, fields_of, parameters_of, resolved
from tests.support.server.mcp import request as rpc

RESTRICTIONS = ("Private", "private", "PRIVATE", "is_private", "dry_run", "dryRun", "DRY-RUN", "thread_only")
OWN_TESTS = {
    "POST /slack/api/{method}": "test_slack_methods_refuse_restrictions_that_they_would_ignore",
    "POST /api/{method}": "the same",
}
"""These answer in Slack's form, whatever the query has."""
BODY_IS_NO_REST = {
    *("POST /mcp", "POST /slack/commands/{secret}"),  # Tests below send these their own formats.
    *("POST /slack/upload/{secret}", "POST /login/unsubscribe/{code}"),  # A file, and a mail program's fixed form.
}
OWN_CODES = {
    "PUT /retention": "retention_unknown_member",
    "PUT /rooms/{room}/retention": "retention_unknown_member",
    "POST /raft/transfer": "transfer_invalid",
}
ROUTES = sorted(WRITES.keys() - OWN_TESTS.keys())


def spellings(name):
    words = re.findall("[A-Z]+(?![a-z])|[A-Za-z][a-z]*", name)
    return {name.lower(), name.upper(), "_".join(words).lower(), "".join(map(str.title, words))} - {name}


def refusal(team, request, body=None, query=None):
    is_bots = re.search("/answers|/hints|/ephemeral", request)
    with team.unchanged():
        answer = team.ask(team.path_of(request), body, team.robot if is_bots else None, params=query)
    assert answer.status_code >= 400, (request, body, query)
    return answer.json()["code"]


@pytest.mark.parametrize("request_", ROUTES)
def test_route_refuses_unknown_restrictions_in_its_query(team, request_):
    route, known = WRITES[request_], parameters_of(request_)
    own = route.restrictions if route.is_lenient else [*fields_of(request_), *(s for k in known for s in spellings(k))]
    for name in {*RESTRICTIONS[::2], *own} - {*known}:
        assert refusal(team, request_, query={name: "true"}) == "invalid_query", name


def takes_json_or_nothing(request):
    return request not in BODY_IS_NO_REST and (WRITES[request].body is None or bool(body_of(request)))


@pytest.mark.parametrize("request_", list(filter(takes_json_or_nothing, ROUTES)))
def test_route_refuses_unknown_restrictions_in_its_body(team, request_):
    route, fields, required = WRITES[request_], fields_of(request_), body_of(request_).get("required", ())
    own = route.restrictions if route.is_lenient else fields.keys() - {*required}
    misspelt = {spelling for name in own for spelling in spellings(name)}
    misplaced = () if route.is_lenient else parameters_of(request_)
    text = {"Message": "secret", "text": "secret"} if route.is_lenient else {}
    for name in {*RESTRICTIONS, *misspelt, *misplaced} - fields.keys():
        code = refusal(team, request_, text | {name: True})
        assert code == OWN_CODES.get(request_, "body_unknown_member"), name


def inner_objects():
    for request in ROUTES:
        for name, schema in fields_of(request).items() if not WRITES[request].is_lenient else ():
            inner = resolved(schema.get("items", schema))
            if "properties" in inner and not inner.get("additionalProperties"):
                yield request, name, "items" in schema


@pytest.mark.parametrize(("request_", "name", "is_list"), list(inner_objects()))
def test_route_refuses_unknown_restrictions_inside_an_object(team, request_, name, is_list):
    inner = {"private": True}
    assert refusal(team, request_, {name: [inner] if is_list else inner}) == "body_unknown_member"


@pytest.mark.parametrize(
    ("request_", "body", "advice"),
    [
        ("PUT /rooms/new", {"Create": True, "private": True}, "Did you mean Private?"),
        ("POST /invites", {"role": "external"}, "Did you mean Role?"),
        ("POST /invites?Role=external", {}, "Did you mean Role in the body?"),
        ("DELETE /rooms/hall", {"DryRun": True}, "Did you mean dry_run in the query?"),
        ("POST /rooms/hall/trash?dry_run=true", None, "It takes none."),
        ("POST /me/tokens", {"Comment": "x"}, "It takes Label, ExpiresIn, Rooms, ReadOnly."),
        ("POST /rooms/hall", {"Message": "m", "ThredOnly": True}, "Did you mean ThreadOnly?"),
    ],
)
def test_refusal_names_the_right_spelling(team, request_, body, advice):
    assert team.ask(request_, body).json()["detail"].endswith(advice)


def test_route_without_a_body_takes_an_empty_one_but_no_form(team):
    for content in (b"", b" ", b"{}", b"null"):
        assert team.ask("POST /users/zoe/enable", content=content).is_success
    with team.unchanged():
        assert team.ask("POST /rooms/hall/trash", content=b"dry_run=true").status_code == 422
        assert team.ask("POST /rooms/hall/trash", content=iter([b'{"dry_run":true}'])).status_code == 422


ELSEWHERE = [{"channel": "#board"}, {"RoomName": "board"}, {"to": "zoe"}, {"At": LATER}, {"Thread": 1}]


@pytest.mark.parametrize("more", [*ELSEWHERE, {"private": True}, {"reply_to": 1}], ids=str)
def test_post_that_asks_for_other_readers_is_refused_on_each_way(team, more):
    body = {"Message": "secret", **more}
    with team.unchanged():
        for _ in range(4):  # From the third on, a repeated head is read in C.
            assert team.ask("POST /rooms/hall", body).json()["code"] == "body_unknown_member"
        form = team.ask("POST /rooms/hall", files={name: (None, str(value)) for name, value in body.items()})
        assert form.json()["code"] == "body_unknown_member"
        with connect(f"ws://127.0.0.1:{team.worker.port}/ws", additional_headers=bearer(team.ada)) as socket:
            if "RoomName" not in more:
                socket.send(json.dumps(body | {"RoomName": "hall", "Key": "k"}))
                assert json.loads(socket.recv(30))["Error"]["code"] == "body_unknown_member"


def test_posts_and_hooks_ignore_what_does_not_restrict(new_team):
    team = new_team
    more = {"level": "info", "private": False, "channel": "#hall", "ID": 1}
    for _ in range(4):
        team.must("POST /rooms/hall?source=cron", {"Message": "m", **more})
    reply = team.must("POST /rooms/hall", {"Message": "m", "ReplyTo": team.message})["ID"]
    team.must("POST /rooms/hall", team.must(f"GET /rooms/hall/messages/{reply}"))
    team.must(f"POST {team.hook}?source=cron", {"text": "m", "expires_at": LATER, **more})
    assert len(team.must("GET /rooms/hall")) == 8


NO_PARENT = [{"ReplyTo": 0}, {"ReplyTo": ""}, {"ReplyTo": False}, {"ReplyTo": 0, "Thread": 0, "ThreadOnly": False}]
OFF = [{"private": False}, {"ThreadOnly": "False"}, {"dry_run": "no"}]


@pytest.mark.parametrize("more", [*NO_PARENT, *OFF, {"ReplyCount": 2}, {"ThreadCount": 2}, {"Unread": 1}], ids=str)
def test_post_with_a_field_that_restricts_nothing_goes_to_the_room(team, more):
    body = {"Message": "m", **more}
    answers = [team.ask("POST /rooms/hall", body) for _ in range(4)]
    answers.append(team.ask("POST /rooms/hall", files={name: (None, str(value)) for name, value in body.items()}))
    assert [answer.status_code for answer in answers] == [201] * 5
    assert [list(each) for each in team.must("GET /rooms/hall?limit=5")] == [["ID", "PostedAt", "User", "Message"]] * 5


@pytest.mark.parametrize("more", [{"ThreadOnly": True}, {"RequireThread": True}], ids=str)
def test_post_that_insists_on_a_thread_is_refused_with_an_empty_parent(team, more):
    for parent in (0, "", False):
        assert refusal(team, "POST /rooms/{room}", {"Message": "m", "ReplyTo": parent, **more}) == "message_not_found"


@pytest.mark.parametrize("name", ["Reply", "InReplyTo", "RelpyTo", "reply_id", "reply_to_message_id"])
def test_post_that_misnames_its_parent_is_refused(team, name):
    assert refusal(team, "POST /rooms/{room}", {"Message": "m", name: team.message}) == "body_unknown_member"


def test_post_may_have_any_field_of_a_served_message(team):
    served = team.must("GET /openapi.json")["components"]["schemas"]["Message"]["properties"]
    body = dict.fromkeys(served.keys() - fields_of("POST /rooms/{room}").keys(), 1)
    team.must("POST /rooms/hall", body | {"Message": "m", "ReplyTo": team.message})


@pytest.mark.parametrize("name", ["channel", "Channel", "CHANNEL"])
def test_hook_heeds_its_channel_in_any_letter_case(new_team, name):
    request = f"POST {new_team.hook}"
    for channel, code in (("#hall", None), ("hall", None), ("@zoe", "channel_is_person")):
        for body, query in (({name: channel}, {}), ({}, {name: channel})):
            answer = new_team.ask(request, {"text": "m", **body}, params=query)
            assert (None if answer.is_success else answer.json()["code"]) == code


@pytest.mark.parametrize("more", [{"THREAD_TS": "1"}, {"response_type": "ephemeral"}], ids=str)
def test_hook_refuses_misspelt_restrictions_of_slacks_format(team, more):
    assert refusal(team, "POST /hooks/{id}/{secret}", {"text": "secret", **more}) == "body_unknown_member"


def test_hook_replies_to_the_thread_in_its_query_in_slacks_format_too(new_team):
    new_team.must(f"POST {new_team.hook}?thread_id={new_team.message}", {"text": "m"})
    assert new_team.must("GET /rooms/hall")[-1]["ReplyTo"] == new_team.message


def frames_besides_posts():
    """Each frame's flag and shape. A login changes nothing."""
    yield from (("compact", shape) for shape in FROM_CLIENT if shape not in (PostRequest, LoginRequest))
    yield from ((feed.flag, shape) for feed in declared_feeds() for shape in feed.takes)


@pytest.mark.parametrize(("flag", "shape"), list(frames_besides_posts()))
def test_frame_refuses_unknown_restrictions_inside_and_beside_its_object(team, flag, shape):
    name, inner = shape.name(), struct_fields(struct_fields(shape)[0].type)
    usual = {each.encode_name: True if each.type is bool else "hall" for each in inner if each.required}
    if name in ("Read", "Claim"):
        usual["ID"] = team.message
    misspelt = {spelling for each in inner if not each.required for spelling in spellings(each.encode_name)}
    url = f"ws://127.0.0.1:{team.worker.port}/ws?{flag}=true"
    with team.unchanged(), connect(url, additional_headers=bearer(team.zoe)) as socket:
        for unknown in {*RESTRICTIONS, "Thread", *misspelt}:
            for frame in ({name: usual | {unknown: True}}, {name: usual, unknown: True}):
                socket.send(json.dumps(frame))
                while "Error" not in (answer := json.loads(socket.recv(10))):
                    pass
                assert answer["Error"]["code"] == "body_unknown_member", frame


def test_upload_refuses_a_restriction_in_its_form(team):
    with team.unchanged():
        assert team.ask("POST /files", files={"file": ("a.txt", b"a"), "private": (None, "true")}).status_code == 422


@pytest.mark.parametrize("name", [name for name, method in METHODS.items() if method.writes and not method.own_token])
def test_slack_methods_refuse_restrictions_that_they_would_ignore(team, name):
    for argument in {*RESTRICTIONS, "IS_PRIVATE", "threadTs", "post_at"} - {*METHODS[name].restrictions}:
        with team.unchanged():
            answer = team.ask(f"POST /slack/api/{name}", {argument: True}, team.robot).json()
        assert f"json-pointer:/{argument}]" in str(answer), answer


def test_slack_creates_no_public_room_for_an_unclear_is_private(team):
    with team.unchanged():
        answer = team.ask("POST /api/conversations.create?is_private=yes", {"name": "new"}, team.robot)
    assert answer.json()["error"] == "invalid_arguments"


@pytest.mark.parametrize("tool", [tool.name for tool in TOOLS.values() if tool.writes])
def test_tools_refuse_unknown_restrictions(team, tool):
    for name in RESTRICTIONS:
        with team.unchanged():
            answer = team.ask("POST /mcp", rpc("tools/call", name=tool, arguments={name: True}))
        assert "is no argument" in answer.text


@pytest.mark.parametrize("name", list(every_command()))
def test_commands_refuse_unknown_restrictions_and_other_cases(name):
    command = main
    for word in name.split():
        command = command.get_command(click.Context(command), word)
    own = {option for parameter in command.params for option in parameter.opts if option.startswith("--")}
    for option in {"--private", "--dry-run", "--dry_run", *map(str.upper, own)} - own:
        with pytest.raises(click.NoSuchOption):
            command.make_parser(click.Context(command)).parse_args([option])

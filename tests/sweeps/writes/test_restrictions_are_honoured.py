"""A restriction that a route declares takes effect, or the request is refused, whatever else the request says.

A new field or parameter with one of the names in `RESTRICTING` needs a row in `CASES`.
"""

import pytest

from tests.support.server.closed_team import LATER
from tests.support.server.declared_writes import WRITES, fields_of, parameters_of
from tests.support.server.people import PASSWORD

RESTRICTING = {"Private", "Role", "Until", "ReadOnly", "Rooms", "Uses", "Closed", "ThreadOnly", "Thread", "InvitedOnly"}
ACCOUNT = {"User": "eve", "Password": PASSWORD}
REPLY, GONE = object(), 1
"""They stand for the team's message, and for one that is not in the room."""
GUEST = {"Role": "external", "Rooms": ["hall"]}
TOKEN = {"ReadOnly": True, "Rooms": ["hall"]}


def replies(body):
    return [body | {"ThreadOnly": True} | parent for parent in ({"ReplyTo": REPLY}, {"ReplyTo": GONE}, {})]


CASES = {
    "PUT /rooms/{room}": ("", [{"Private": True, "Create": True}]),
    "PUT /rooms/{room}/members/{user}": ("", [{"Role": "member"}]),
    "PUT /users/{user}/role": (
        "/users/zoe",
        [{"Role": "external", "Until": LATER}, {"Role": "member", "Until": LATER}],
    ),
    "POST /users": (
        "/users/eve",
        [
            ACCOUNT | {"Role": "external", "Until": LATER},
            ACCOUNT | {"Until": LATER},
            ACCOUNT | {"Role": "external", "Invite": "of a member"},
        ],
    ),
    "POST /invites": ("", [GUEST | {"Until": LATER, "Uses": 2}, {"Until": LATER}]),
    "POST /me/tokens": ("", [TOKEN]),
    "POST /users/{user}/tokens": ("", [TOKEN]),
    "POST /team/bots": ("", [{"Name": "other", "InvitedOnly": True}]),
    "POST /rooms/{room}": (
        "/rooms/hall",
        [*replies({"Message": "m"}), {"Message": "m", "ReplyTo": REPLY, "ThreadOnly": "true"}],
    ),
    "POST /rooms/{room}/polls": ("/rooms/hall", replies({"Question": "q", "Options": ["a", "b"]})),
    "POST /rooms/{room}/answers": ("/rooms/hall", replies({"Text": "m"})),
    "POST /me/scheduled": ("/me/scheduled", replies({"Message": "m", "RoomName": "hall", "At": LATER})),
}
"""Where the result is shown, if not in the answer, and the bodies. The first must be accepted."""
ELSEWHERE = {
    *("PUT /team/profile", "PATCH /team/bots/{user}"),  # `test_the_rest_is_kept.py`
    *("PUT /team/default-rooms", "PUT /rooms/{room}/polls/{id}"),  # It is their only field.
    "POST /team/setup",  # It needs a team without an administrator: `tests/unit/server/core/access/`.
    "POST /me/assistants",  # It needs an assistant's request: `tests/unit/server/drivers/oauth/`.
    # `Thread` only places what one person or bot sees.
    *("POST /rooms/{room}/commands", "POST /rooms/{room}/ephemeral", "POST /rooms/{room}/hints"),
    "POST /me/bots/{user}/threads",
}


def test_each_route_with_a_restricting_field_has_a_row():
    assert {request for request in WRITES if RESTRICTING & fields_of(request).keys()} == CASES.keys() | ELSEWHERE


@pytest.mark.parametrize(("request_", "number"), [(each, at) for each in CASES for at in range(len(CASES[each][1]))])
def test_restricting_field_takes_effect_or_is_refused(new_team, request_, number):
    team, read, body = new_team, CASES[request_][0], CASES[request_][1][number]
    body = {name: team.message if value is REPLY else value for name, value in body.items()}
    if "Invite" in body:
        body["Invite"] = team.must("POST /invites", {})["URL"].rpartition("/")[2]
    names = {"room": "board", "user": "ada"} if "members" in request_ else {"room": "new"} if "Private" in body else {}
    answer = team.ask(team.path_of(request_, **names), body, team.robot if "answers" in request_ else None)
    if not answer.is_success:
        assert (answer.status_code in (403, 404, 422), number > 0) == (True, True), answer.text
        return
    found = team.must(f"GET {read}") if read else answer.json()
    found = found[-1] if isinstance(found, list) else found
    restrictions = {name: value == "true" or value for name, value in body.items() if name in RESTRICTING}
    assert {name: found.get(name) for name in restrictions} == restrictions


@pytest.mark.parametrize("request_", [request for request in WRITES if "dry_run" in parameters_of(request)])
def test_dry_run_changes_nothing(team, request_):
    team.must("PUT /retention", {"MaxMessages": 1000})
    team.must("PUT /rooms/hall/retention", {"MaxMessages": 1000})
    body = {"MaxMessages": 1} if request_.startswith("PUT") else None
    if request_.endswith("/merge"):
        body = {"Into": "board", "ShowToMore": True}
    with team.unchanged():
        assert team.ask(team.path_of(request_), body, params={"dry_run": "true"}).status_code == 200
        for value in ("", "1", "True", "yes"):
            assert team.ask(team.path_of(request_), body, params={"dry_run": value}).status_code == 400

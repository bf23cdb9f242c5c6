"""`@name` and `#name` as the `RoomName` of a tool."""

import pytest

from tests.support.server.team import NAME, TEXT
from tests.unit.server.drivers.assistants import office_in


@pytest.fixture
def office(tmp_path):
    with office_in(tmp_path) as office:
        yield office


def test_a_post_to_a_person_begins_their_direct_room_which_the_other_tools_find(office):
    assert "no direct messages with 'bob' yet" in office.refusal(office.zoe, "read_room", RoomName="@bob")
    posted = office.call(office.zoe, "post", RoomName="@Bob", Message="secret")
    assert posted["RoomName"] == office.ask("POST", "/direct", office.bob, {"Users": ["zoe"]}).json()["Name"]
    office.call(office.bob, "post", RoomName="@zoe", Message="thanks", ReplyTo=posted["ID"])
    office.call(office.bob, "react", RoomName="@zoe", ID=posted["ID"], Emoji="👍")
    assert office.found(office.bob, "read_thread", RoomName="@zoe", ID=posted["ID"]) == ["secret", "thanks"]
    assert office.found(office.yan, "search", Query="secret") == []
    assert office.refusal(office.yan, "read_room", RoomName="@bob").startswith("room_not_found")


def test_a_refused_first_message_opens_no_room(office):
    limited = office.token(office.zoe, Rooms=[NAME])
    for token, arguments, code in (
        (office.zoe, {"RoomName": "@bobb"}, "account_not_found"),
        (office.zoe, {"Message": " "}, "message_"),
        (office.zoe, {"ReplyTo": office.message}, "room_not_found"),
        (limited, {}, "room_forbidden"),
        (limited, {"RoomName": "@bobb"}, "room_forbidden"),
    ):
        assert office.refusal(token, "post", **{"RoomName": "@bob", "Message": "hi"} | arguments).startswith(code)
    assert not office.state.directs.people


def test_a_token_for_certain_rooms_reaches_a_direct_room_only_if_it_is_among_them(office):
    room = office.call(office.zoe, "post", RoomName="@bob", Message="hi")["RoomName"]
    assert office.found(office.token(office.zoe, Rooms=[room]), "read_room", RoomName="@bob") == ["hi"]
    other = office.token(office.zoe, Rooms=[NAME])
    assert office.refusal(other, "read_room", RoomName="@bob").startswith("room_forbidden")


def test_a_leading_hash_is_dropped_unless_a_room_has_exactly_that_name(office):
    assert office.call(office.zoe, "post", RoomName=f"#{NAME}", Message="hi")["RoomName"] == NAME
    assert office.found(office.yan, "read_room", RoomName=f"#{NAME}") == [TEXT, "hi"]
    assert office.refusal(office.bob, "read_room", RoomName=f"#{NAME}").startswith("room_not_found")
    for name in (f"#{NAME}", "@bob"):
        office.say(name, "literal")
        assert office.found(office.zoe, "read_room", RoomName=name) == ["literal"]


def test_a_tool_takes_the_same_spellings_for_a_person_as_the_other_apis(office):
    room = office.ask("POST", "/direct", office.bob, {"Users": ["zoe"]}).json()["Name"]
    for name in ("\N{FULLWIDTH COMMERCIAL AT}bob", "@ bob", "#@bob"):
        assert office.call(office.zoe, "post", RoomName=name, Message="hi")["RoomName"] == room
